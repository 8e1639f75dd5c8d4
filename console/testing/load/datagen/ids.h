/* UUIDs and ULIDs that are made from the number of a row and lead back to it, though they look
 * random. Pure. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DATAGEN_IDS_H
#define DROVER_CONSOLE_TESTING_LOAD_DATAGEN_IDS_H

#include "common/buf.h"

#define UUID_TEXT_BYTES 36
#define ULID_TEXT_BYTES 26

/* A UUID of version 4 (RFC 9562). Different rows have different ones. */
void uuid_make(uint64_t seed, uint64_t row, uint8_t *ret_id);
/* Returns the only row that can have this UUID. To be sure, the caller must compare it with
 * uuid_make of that row. */
uint64_t uuid_row(uint64_t seed, const uint8_t *id);
/* Writes UUID_TEXT_BYTES, without a NUL. */
void uuid_put(char *to, const uint8_t *id);
/* Reads 32 hexadecimal digits, with dashes after any fourth one, and in braces or not. */
bool uuid_read(struct slice text, uint8_t *ret_id);

/* Writes ULID_TEXT_BYTES, without a NUL. ULIDs sort like their rows: each was made a millisecond
 * after the one before it. */
void ulid_put(char *to, uint64_t seed, uint64_t row);
/* The same as uuid_row. Returns false if no row can have it. */
bool ulid_row(struct slice text, uint64_t *ret_row);

#endif
