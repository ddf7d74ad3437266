#include "server/upkeep/code_pages.h"

#include <link.h>
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

static int release_library(struct dl_phdr_info *library, size_t, void *)
{
    uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE);

    /* The program has no name. It is left alone, because it holds a debugger's breakpoints. */
    if (library->dlpi_name[0] == '\0') return 0;
    for (size_t i = 0; i < library->dlpi_phnum; i++) {
        const ElfW(Phdr) *segment = &library->dlpi_phdr[i];
        uintptr_t start = library->dlpi_addr + segment->p_vaddr;
        /* Only whole pages, because the last one may be shared with a writable segment. */
        uintptr_t first = (start + page - 1) / page * page;
        uintptr_t end = (start + segment->p_filesz) / page * page;

        if (segment->p_type != PT_LOAD || (segment->p_flags & PF_W) || first >= end) continue;
        /* NOLINTNEXTLINE(performance-no-int-to-ptr): the loader gives addresses as numbers. */
        (void)madvise((void *)first, end - first, MADV_DONTNEED);
    }
    return 0;
}

void sherd_code_pages_release(void) { (void)dl_iterate_phdr(release_library, nullptr); }
