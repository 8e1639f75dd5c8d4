#include "agent/store/sqlite/checksum.h"

#include <endian.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#define RESERVED_AT 20 /* in the file's header */
#define LOCK_BYTES_AT (1u << 30)
#define FIELD_BYTES 8
#define TRAILER_WORDS (CHECKSUM_RESERVED_BYTES / 4)

/* The same hash, with the widest vector instructions that the processor has. Only some builds of
 * the library have it. */
XXH64_hash_t XXH3_64bits_dispatch(const void *bytes, size_t n) __attribute__((weak));

struct checksum_file checksum_file_of(const char *path, uint32_t page_bytes)
{
	const char *slash = strrchr(path, '/'), *name = slash ? slash + 1 : path;

	return (struct checksum_file){XXH3_64bits(name, strcspn(name, ".")), page_bytes};
}

static uint32_t checksum_at(const struct checksum_file *f)
{
	return f->page_bytes - 2 * FIELD_BYTES;
}

#ifdef __x86_64__
/* xxHash 0.8.1 returns with the upper halves of the vector registers in use. Until they are
 * cleared, Intel processors stall at each change between SSE and AVX code, such as a call of
 * memcpy(). */
[[gnu::target("avx")]] static void clear_vectors(void)
{
	__builtin_ia32_vzeroupper();
}
#endif

static uint64_t hash_page(const uint8_t *page, size_t n)
{
	if (!XXH3_64bits_dispatch)
		return XXH3_64bits(page, n);

	uint64_t hash = XXH3_64bits_dispatch(page, n);
#ifdef __x86_64__
	if (__builtin_cpu_supports("avx"))
		clear_vectors();
#endif
	return hash;
}

static uint64_t compute(const struct checksum_file *f, uint32_t number, const uint8_t *page)
{
	uint32_t position = htobe32(number);
	uint64_t contents = hash_page(page, checksum_at(f));

	return htobe64(contents ^ XXH3_64bits_withSeed(&position, sizeof position, f->name));
}

bool checksum_is_lock_page(uint32_t page_bytes, uint32_t number)
{
	return number == LOCK_BYTES_AT / page_bytes + 1;
}

bool checksum_holds(const struct checksum_file *f, uint32_t number, const uint8_t *page)
{
	uint64_t sum = compute(f, number, page);

	return memcmp(page + checksum_at(f), &sum, sizeof sum) == 0 ||
	       checksum_is_lock_page(f->page_bytes, number);
}

bool checksum_is_declared(const uint8_t header[CHECKSUM_FILE_HEADER_BYTES])
{
	return header[RESERVED_AT] == CHECKSUM_RESERVED_BYTES;
}

bool checksum_is_expected(const struct checksum_file *f, const uint8_t *first_page)
{
	if (checksum_is_declared(first_page))
		return true;
	uint8_t *mended = malloc(f->page_bytes);
	if (!mended)
		return false;
	memcpy(mended, first_page, f->page_bytes);
	mended[RESERVED_AT] = CHECKSUM_RESERVED_BYTES;
	bool holds = checksum_holds(f, 1, mended);
	free(mended);
	return holds;
}

/* SQLite adds each pair of words to its two sums: s0 += x0 + s1, s1 += x1 + s0. This follows the
 * difference of the sums through the trailer, and lets the last pair bring it to zero. */
static void balance(const uint32_t before[TRAILER_WORDS], uint8_t *trailer)
{
	uint32_t now[TRAILER_WORDS], s0 = 0, s1 = 0;
	unsigned i = 0;

	memcpy(now, trailer, sizeof now);
	for (; i < TRAILER_WORDS - 2; i += 2) {
		s0 += now[i] - before[i] + s1;
		s1 += now[i + 1] - before[i + 1] + s0;
	}
	now[i] = before[i] - s0 - s1;
	now[i + 1] = before[i + 1] - s1;
	memcpy(trailer, now, sizeof now);
}

void checksum_stamp(const struct checksum_file *f, uint32_t number, uint64_t serial, uint8_t *page)
{
	uint8_t *trailer = page + f->page_bytes - CHECKSUM_RESERVED_BYTES;
	uint32_t before[TRAILER_WORDS];

	memcpy(before, trailer, sizeof before);
	memcpy(trailer, &serial, sizeof serial);
	uint64_t sum = compute(f, number, page);
	memcpy(page + checksum_at(f), &sum, sizeof sum);
	balance(before, trailer);
}

uint64_t checksum_serial(const void *salts, uint32_t count)
{
	return XXH3_64bits(salts, FIELD_BYTES) << 32 | count;
}

bool checksum_has_salts(const struct checksum_file *f, const uint8_t *page, const void *salts)
{
	uint64_t serial;

	memcpy(&serial, page + f->page_bytes - CHECKSUM_RESERVED_BYTES, sizeof serial);
	return serial == checksum_serial(salts, (uint32_t)serial);
}

bool checksum_is_same_write(const struct checksum_file *f, const uint8_t *a, const uint8_t *b)
{
	uint32_t at = f->page_bytes - CHECKSUM_RESERVED_BYTES;

	return memcmp(a + at, b + at, 2 * FIELD_BYTES) == 0;
}
