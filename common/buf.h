/* Growing byte buffers, borrowed slices and shared blobs.
 *
 * Invariants of `struct buf`:
 *   - data points to cap bytes (or is NULL with cap 0), len <= cap <= max;
 *   - every buffer has a size limit `max`, chosen where it is created;
 *   - failure is sticky: an append that would exceed the limit, or for which there is no memory,
 *     sets `failed` and appends nothing, and so does every later append. An encoder therefore
 *     writes all its parts and checks once, with buf_ok().
 *
 * A `struct slice` is borrowed; it is valid as long as the memory that it points into. A `struct
 * blob` is immutable bytes with an atomic reference count, shared by the log, the network and the
 * store; any thread may ref and unref. The memory of large ones is used again (large.h).
 */
#ifndef DROVER_COMMON_BUF_H
#define DROVER_COMMON_BUF_H

#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct slice {
	const uint8_t *p;
	size_t n;
};

static inline struct slice slice_of(const void *p, size_t n)
{
	return (struct slice){p, n};
}

static inline struct slice slice_str(const char *s)
{
	return (struct slice){(const uint8_t *)s, strlen(s)};
}

/* Copies as much as fits into a string of `size` bytes with its NUL. The two may overlap. */
void slice_copy(struct slice s, char *ret_text, size_t size);
/* Compares without regard to the case of ASCII letters. */
bool slice_eq_nocase(struct slice a, struct slice b);

/* What follows the first n bytes. */
static inline struct slice slice_from(struct slice s, size_t n)
{
	return n ? slice_of(s.p + n, s.n - n) : s;
}

bool slice_eq(struct slice a, struct slice b);
int slice_compare(struct slice a, struct slice b); /* as strcmp() */
bool slice_begins(struct slice s, const char *prefix);
bool slice_continues_nocase(struct slice s, const char *prefix); /* and has more after it */
bool slice_begins_nocase(struct slice s, const char *prefix);
bool slice_is(struct slice s, const char *word); /* in any case */
bool slice_ends(struct slice s, const char *suffix);
bool slice_has(struct slice s, const char *part);
bool slice_take(struct slice *s, const char *prefix); /* removes it, if *s begins with it */
bool slice_is_ascii(struct slice s);
/* The number of bytes before the first `quote` or backslash. */
size_t slice_before_quote(struct slice s, uint8_t quote);

struct buf {
	uint8_t *data;
	size_t len;
	size_t cap;
	size_t max;
	bool failed;
};

/* Initialises an empty buffer that may grow to max_bytes; allocates nothing yet. */
void buf_init(struct buf *b, size_t max_bytes);
void buf_done(struct buf *b);

/* Clears content and failure; keeps the memory. */
void buf_clear(struct buf *b);
/* The same, but frees the memory if it is more than keep_bytes. */
void buf_trim(struct buf *b, size_t keep_bytes);

static inline bool buf_ok(const struct buf *b)
{
	return !b->failed;
}

static inline struct slice buf_slice(const struct buf *b)
{
	return (struct slice){b->data, b->len};
}

/* Reserves space for n more bytes after len; NULL (and failed) if that exceeds the limit. The
 * caller writes there and adds to len. */
uint8_t *buf_reserve(struct buf *b, size_t n);

void buf_append(struct buf *b, const void *p, size_t n);
void buf_put_text(struct buf *b, const char *text);
void buf_put_number(struct buf *b, uint64_t number); /* in decimal */
/* Costs a few hundred instructions, so prefer the functions above in per-request code. */
void buf_printf(struct buf *b, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void buf_vprintf(struct buf *b, const char *fmt, va_list ap);
/* Appends two hexadecimal digits for each byte. */
void buf_put_hex(struct buf *b, struct slice s);
int hex_digit(int c); /* its value; -1: it is none */
/* Appends an SQL string or name: `s` between two of `quote`, which is doubled inside. */
void buf_put_quoted(struct buf *b, char quote, struct slice s);

/* Truncates to len bytes (an earlier b->len). */
void buf_cut(struct buf *b, size_t len);

/* The content as a NUL-terminated string (the NUL is not counted in len); "" when empty or
 * failed. Borrowed until the next change. */
const char *buf_str(struct buf *b);

struct blob {
	atomic_uint refs;
	uint32_t size_bytes; /* may be reduced by the code that fills the blob */
	uint32_t room_bytes; /* allocated size */
	uint8_t data[];
};

/* Returns one reference; NULL if there is no memory. If `p` is NULL, the caller fills in the
 * content before sharing the blob. */
struct blob *blob_new(const void *p, uint32_t size_bytes);
struct blob *blob_ref(struct blob *b);
void blob_unref(struct blob *b); /* NULL is fine */

static inline struct slice blob_slice(const struct blob *b)
{
	return (struct slice){b->data, b->size_bytes};
}

#endif
