/* The checksum of a database page.
 *
 * A file with checksums reserves the last CHECKSUM_RESERVED_BYTES of each page, which SQLite
 * records in the file's header and otherwise ignores. So any SQLite can read the file.
 *
 *   serial    8 bytes  differs for each write of a page, so a copy can be told from a rewrite;
 *                      its upper half identifies the salts of the WAL that it was written to
 *   checksum  8 bytes  of all bytes before it, the page's number and the file's name; big-endian
 *   balance   8 bytes  see below
 *
 * SQLite computes the checksum of a WAL frame before the VFS sees the page, and its recovery would
 * drop a frame whose page was changed afterwards. That checksum is linear in the page's 32-bit
 * words (https://sqlite.org/fileformat2.html#checksum_algorithm). So the balance is chosen to
 * cancel the change of the other two fields, and the frame's checksum stays valid.
 *
 * Threads: no state.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_CHECKSUM_H
#define DROVER_AGENT_STORE_SQLITE_CHECKSUM_H

#include <stdint.h>

#define CHECKSUM_RESERVED_BYTES 24
#define CHECKSUM_FILE_HEADER_BYTES 100

/* What the checksums of one file have in common. */
struct checksum_file {
	uint64_t name;
	uint32_t page_bytes;
};

/* Only the base name up to its first dot counts, so "ns-7.db.copy" can replace "ns-7.db". */
struct checksum_file checksum_file_of(const char *path, uint32_t page_bytes);

/* Whether the file's header reserves the space for checksums. */
bool checksum_is_declared(const uint8_t header[CHECKSUM_FILE_HEADER_BYTES]);
/* The same from all of page 1. It is also true if that part of the header is damaged. */
bool checksum_is_expected(const struct checksum_file *f, const uint8_t *first_page);

void checksum_stamp(const struct checksum_file *f, uint32_t number, uint64_t serial, uint8_t *page);
bool checksum_holds(const struct checksum_file *f, uint32_t number, const uint8_t *page);
/* The serial for a connection's write number `count` to a WAL with these 8 bytes of salts. */
uint64_t checksum_serial(const void *salts, uint32_t count);
bool checksum_has_salts(const struct checksum_file *f, const uint8_t *page, const void *salts);
/* Whether two valid pages come from the same write. */
bool checksum_is_same_write(const struct checksum_file *f, const uint8_t *a, const uint8_t *b);

/* SQLite never writes the page that holds its lock bytes, at 1 GiB. It always counts as valid. */
bool checksum_is_lock_page(uint32_t page_bytes, uint32_t number);

#endif
