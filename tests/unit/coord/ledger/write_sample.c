/* ledger_sample [SEED] - writes the sample ledger of sample.h to standard output. The seed, a
 * single character, chooses its keys. */
#include <stdio.h>
#include <stdlib.h>

#include "tests/unit/coord/ledger/sample.h"

int main(int argc, char **argv)
{
    struct sample *s = sample_new(argc > 1 ? (uint8_t)argv[1][0] : 1);
    bool is_written = fwrite(s->bytes, s->size, 1, stdout) == 1;

    free(s);
    return is_written ? 0 : 1;
}
