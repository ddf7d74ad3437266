/* crc.h - what ISA-L lacks: CRC-64/NVME, and arithmetic on the polynomials of reflected CRCs. */
#ifndef SHERD_CLIENT_GATEWAY_S3_AUTH_CRC_H
#define SHERD_CLIENT_GATEWAY_S3_AUTH_CRC_H

#include <stddef.h>
#include <stdint.h>

struct s3_crc_model {
    uint64_t polynomial; /* reflected: the highest bit is the coefficient of x^0 */
    unsigned bits;
};

extern const struct s3_crc_model s3_crc32_model, s3_crc32c_model, s3_crc64nvme_model;

/* Continues the CRC of earlier bytes, which is 0 if there are none. */
uint64_t s3_crc64nvme(uint64_t crc, const void *data, size_t size);

/* The CRC of two runs of bytes, one after the other. */
uint64_t s3_crc_combine(const struct s3_crc_model *model, uint64_t first, uint64_t second,
                        uint64_t second_size);

#endif
