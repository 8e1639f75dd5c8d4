#include "common/mysql/session_notes.h"

#include <string.h>

#define OPEN "\n/* session"
#define CLOSE " */"
#define NAME_BYTES_MAX 1024

void session_notes_add(struct buf *pairs, struct slice name, struct slice value)
{
	buf_append(pairs, " ", 1);
	buf_put_hex(pairs, name);
	buf_append(pairs, "=", 1);
	buf_put_hex(pairs, value);
}

void session_notes_put(struct slice pairs, struct buf *sql)
{
	if (pairs.n)
		buf_printf(sql, OPEN "%.*s" CLOSE, (int)pairs.n, (const char *)pairs.p);
}

/* A line with a quote could be the end of a string, and is not ours. */
static struct slice pairs_of(struct slice sql)
{
	size_t open = strlen(OPEN), close = strlen(CLOSE);

	while (sql.n > close && memcmp(sql.p + sql.n - close, CLOSE, close) == 0) {
		const uint8_t *line = memrchr(sql.p, '\n', sql.n);
		size_t n = line ? (size_t)(sql.p + sql.n - line) : 0;
		if (n < open || memchr(line, '\'', n))
			break;
		if (memcmp(line, OPEN, open) == 0)
			return slice_of(line + open, n - open);
		sql.n -= n;
	}

	return slice_str("");
}

bool session_notes_find(struct slice sql, struct slice name, struct buf *out)
{
	struct slice pairs = pairs_of(sql);
	struct buf key;

	if (!pairs.n)
		return false;
	buf_init(&key, NAME_BYTES_MAX);
	session_notes_add(&key, name, slice_str(""));
	const char *at = buf_ok(&key) ? memmem(pairs.p, pairs.n, key.data, key.len) : NULL;
	for (size_t i = key.len; at && hex_digit(at[i]) >= 0 && hex_digit(at[i + 1]) >= 0; i += 2)
		buf_append(out, &(uint8_t){(uint8_t)(hex_digit(at[i]) << 4 | hex_digit(at[i + 1]))},
			   1);
	buf_done(&key);
	return at;
}
