#include "console/testing/load/drivers/files/line_reader.h"

#include "common/encoding.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#define READ_BYTES ((size_t)256 << 10)

void line_reader_init(struct line_reader *r, int fd, const char *name, bool quotes)
{
	*r = (struct line_reader){.fd = fd, .name = name, .quotes = quotes};
	buf_init(&r->buf, LINE_BYTES_MAX + READ_BYTES);
}

void line_reader_done(struct line_reader *r)
{
	buf_done(&r->buf);
}

/* Finds the end of the line that begins at line_at. */
static bool find_end(struct line_reader *r, size_t *ret_newline)
{
	while (r->scanned < r->buf.len) {
		const uint8_t *from = r->buf.data + r->scanned;
		size_t left = r->buf.len - r->scanned;
		const uint8_t *newline = memchr(from, '\n', left);
		size_t n = newline ? (size_t)(newline - from) : left;
		unsigned quotes = 0;

		for (size_t i = 0; r->quotes && i < n; i++)
			quotes += from[i] == '"';
		r->in_quotes ^= quotes & 1;
		r->scanned += n + (newline ? 1 : 0);
		if (newline && !r->in_quotes) {
			*ret_newline = r->scanned - 1;
			return true;
		}
	}
	return false;
}

/* Drops the lines that were returned and reads on. */
static int read_more(struct line_reader *r, struct err *e)
{
	struct buf *b = &r->buf;

	if (r->line_at) {
		memmove(b->data, b->data + r->line_at, b->len - r->line_at);
		b->len -= r->line_at;
		r->buf_at += r->line_at;
		r->scanned -= r->line_at;
		r->line_at = 0;
	}
	uint8_t *to = buf_reserve(b, READ_BYTES);
	if (!to)
		return err_set(e, ERR_LIMIT, "%s, line %llu: longer than %u MiB%s", r->name,
			       (unsigned long long)r->number + 1, LINE_BYTES_MAX >> 20,
			       r->in_quotes ? "; is a quote missing?" : "");
	ssize_t n;
	do {
		n = pread(r->fd, to, READ_BYTES, (off_t)(r->buf_at + b->len));
	} while (n < 0 && errno == EINTR);
	if (n < 0)
		return err_sys(e, ERR_IO, errno, "cannot read %s", r->name);
	b->len += (size_t)n;
	r->at_end = n == 0;
	return 0;
}

static int skip_mark(struct line_reader *r, struct err *e)
{
	size_t n = 0;
	const char *encoding = encoding_mark(buf_slice(&r->buf), &n);

	if (!encoding)
		return 0;
	if (strcmp(encoding, "UTF-8") != 0)
		return err_set(e, ERR_UNSUPPORTED, "%s is %s; save it as UTF-8", r->name, encoding);
	r->line_at = r->scanned = n;
	return 0;
}

int line_reader_next(struct line_reader *r, struct slice *ret_line, struct err *e)
{
	size_t newline = 0;
	bool found;

	while (!(found = find_end(r, &newline)) && !r->at_end) {
		bool first = r->buf_at == 0 && r->buf.len == 0;
		int rc = read_more(r, e);
		if (rc == 0 && first)
			rc = skip_mark(r, e);
		if (rc < 0)
			return rc;
	}
	size_t end = found ? newline : r->buf.len;
	if (!found && end == r->line_at)
		return 0;
	size_t n = end - r->line_at;
	const uint8_t *p = r->buf.data + r->line_at;
	if (found && n && p[n - 1] == '\r')
		n--;
	*ret_line = slice_of(p, n);
	r->number++;
	r->complete = found;
	r->begin = r->buf_at + r->line_at;
	r->line_at = r->scanned = found ? newline + 1 : end;
	r->end = r->buf_at + r->line_at;
	return 1;
}
