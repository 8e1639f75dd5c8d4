/* Converts text to the UTF-8 that the source itself would return.
 *
 * The tables of servers differ from iconv's, so they are fetched from the source as they are
 * needed, 256 characters at a time. At most 8 MiB of them are kept.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_BINLOG_CHARSET_H
#define DROVER_CONSOLE_DATA_MIGRATE_BINLOG_CHARSET_H

#include "common/err.h"

#define BINLOG_NO_CHARACTER UINT32_MAX
#define BINLOG_CHARSETS_MAX 64

struct binlog_charsets {
	/* Sets ret_page[b] to the code point of `prefix` + byte b, or to BINLOG_NO_CHARACTER. */
	int (*fetch)(void *ctx, const char *charset, struct slice prefix, uint32_t ret_page[256],
		     struct err *e);
	void *ctx;
	/* Private, and zero at first: a tree for each character set, with a level for each byte. */
	struct {
		char name[32];
		uint32_t page;
	} roots[BINLOG_CHARSETS_MAX];
	uint32_t (*pages)[256];
	size_t roots_n, pages_n;
};

/* Appends the text. Returns the number of bytes that have no equivalent and became '?', or an error
 * of fetch(). */
int binlog_to_utf8(struct binlog_charsets *c, const char *charset, struct slice text,
		   struct buf *to, struct err *e);
void binlog_charsets_done(struct binlog_charsets *c);

/* The most bytes that a character takes. */
unsigned binlog_charset_width(const char *charset);

#endif
