#include "console/testing/load/drivers/files/files_part.h"

#include "console/testing/load/drivers/files/files_reader.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define WRITE_BYTES ((size_t)1 << 20) /* in one call */

void files_name(char ret_name[FILES_NAME_MAX], const struct files_format *format,
		const struct data_table *t, uint32_t worker)
{
	if (worker)
		snprintf(ret_name, FILES_NAME_MAX, "%s-%u%s", t->name, worker, format->extension);
	else
		snprintf(ret_name, FILES_NAME_MAX, "%s%s", t->name, format->extension);
}

/* --- a file that is there already --- */

static int find_row(struct files_reader *r, struct slice line, struct rows *rows, uint64_t *ret_row,
		    struct err *e)
{
	const struct data_columns *primary = &r->row.table->primary;
	struct cell key[SCHEMA_KEY_MAX];
	int rc = files_reader_parse(r, line, e);

	for (uint32_t i = 0; i < primary->n; i++)
		key[i] = r->row.cells[primary->at[i]];
	if (rc == 0 && !rows_find(rows, key, ret_row))
		rc = err_set(
			e, ERR_EXISTS,
			"%s has rows from another seed or schema; move it away or drop the table",
			r->lines.name);
	return rc;
}

/* Finds out which rows the file has, and where its last whole line ends. */
static int survey(struct files_part *p, struct files_reader *r, struct rows *rows,
		  uint64_t *ret_end, struct err *e)
{
	struct buf last;
	struct slice line;
	uint64_t n = 0;
	int rc;

	buf_init(&last, LINE_BYTES_MAX);
	while ((rc = files_reader_next(r, &line, e)) > 0 && r->lines.complete) {
		if (n++ == 0 && (rc = find_row(r, line, rows, &p->from, e)) < 0)
			break;
		buf_clear(&last);
		buf_append(&last, line.p, line.n);
	}
	*ret_end = r->lines.complete ? r->lines.end : r->lines.begin;
	if (rc >= 0 && !buf_ok(&last))
		rc = err_set(e, ERR_NOMEM, "out of memory for a line of %s", p->name);
	if (rc >= 0 && n) {
		rc = find_row(r, buf_slice(&last), rows, &p->to, e);
		p->to++;
		p->gaps = p->to - p->from != n;
	}
	buf_done(&last);
	return rc < 0 ? rc : 0;
}

/* Checks that the bytes from `end` on are the beginning of the line that is written next. Otherwise
 * they are another program's last line, which only lacks its newline. */
static int check_tail(struct files_part *p, const struct source_batch *b, uint64_t end,
		      struct err *e)
{
	uint64_t n = p->size_bytes - end, row = p->to ? p->to : b->first;
	struct buf *line = p->buf;

	buf_clear(line);
	if (end == 0 && p->format->put_head)
		p->format->put_head(line, p->table);
	else if (row < p->table_rows)
		p->format->put(line, &p->names, rows_make(b->rows, row, 0));
	char *tail = n <= line->len ? malloc(n) : NULL;
	bool ours = tail && pread(p->fd, tail, n, (off_t)end) == (ssize_t)n &&
		    memcmp(tail, line->data, n) == 0;
	free(tail);
	if (ours)
		return 0;
	return err_set(e, ERR_EXISTS,
		       "the last line of %s has no newline and is not from this test; end it with "
		       "a newline or remove it",
		       p->name);
}

static int resume(struct files_part *p, const struct source_batch *b, struct err *e)
{
	struct files_reader r;
	uint64_t end = 0;
	int rc = files_reader_open(&r, p->format, p->table, p->fd, p->name, e);

	if (rc == 0)
		rc = survey(p, &r, b->rows, &end, e);
	files_reader_done(&r);
	if (rc < 0 || end == p->size_bytes)
		return rc;
	rc = check_tail(p, b, end, e);
	if (rc)
		return rc;
	if (ftruncate(p->fd, (off_t)end) < 0)
		return err_sys(e, ERR_IO, errno,
			       "%s ends with a partial line that cannot be truncated", p->name);
	p->size_bytes = end;
	return 0;
}

/* --- opening --- */

/* After a restart the table may have its final name already. */
static bool was_finished(const struct files_part *p, const struct source_batch *b)
{
	char whole[FILES_NAME_MAX];

	files_name(whole, p->format, p->table, 0);
	return b->again && faccessat(p->directory, p->name, F_OK, 0) < 0 &&
	       faccessat(p->directory, whole, F_OK, 0) == 0;
}

static int open_file(struct files_part *p, const struct source_batch *b, struct err *e)
{
	struct stat st;

	if (was_finished(p, b))
		files_name(p->name, p->format, p->table, 0);
	p->fd = openat(p->directory, p->name, O_RDWR | O_CREAT | O_CLOEXEC, 0666);
	if (p->fd < 0)
		return err_sys(e, ERR_IO, errno, "cannot write %s", p->name);
	/* Some file systems have no locks: then there is just no such guard. */
	if (flock(p->fd, LOCK_EX | LOCK_NB) < 0 && errno == EWOULDBLOCK)
		return err_set(
			e, ERR_REFUSED,
			"%s is being written by another process; give each worker its own number",
			p->name);
	if (fstat(p->fd, &st) < 0)
		return err_sys(e, ERR_IO, errno, "cannot read %s", p->name);
	if (!S_ISREG(st.st_mode))
		return err_set(e, ERR_INVALID, "%s is not a regular file", p->name);
	p->size_bytes = (uint64_t)st.st_size;
	return st.st_size ? resume(p, b, e) : 0;
}

int files_part_open(struct files_part **ret_part, const struct files_format *format, int directory,
		    uint32_t worker, const struct source_batch *b, struct buf *buf, struct err *e)
{
	struct files_part *p = calloc(1, sizeof(*p));

	if (!p)
		return err_set(e, ERR_NOMEM, "out of memory for a file");
	*p = (struct files_part){
		.format = format,
		.table = rows_table(b->rows),
		.directory = directory,
		.fd = -1,
		.buf = buf,
		.table_rows = rows_count(b->rows),
	};
	files_name(p->name, format, p->table, worker);
	int rc = json_row_init(&p->names, p->table, e);
	if (rc == 0)
		rc = open_file(p, b, e);
	if (rc < 0) {
		files_part_close(p);
		return rc;
	}
	*ret_part = p;
	return 0;
}

void files_part_close(struct files_part *p)
{
	if (!p)
		return;
	if (p->fd >= 0)
		close(p->fd);
	json_row_done(&p->names);
	free(p);
}

/* --- writing --- */

static int write_out(struct files_part *p, uint64_t *bytes, struct err *e)
{
	struct buf *b = p->buf;
	size_t done = 0;

	if (!buf_ok(b))
		return err_set(e, ERR_LIMIT, "a row of %s does not fit into memory",
			       p->table->name);
	while (done < b->len) {
		ssize_t n = pwrite(p->fd, b->data + done, b->len - done, (off_t)p->size_bytes);
		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return err_sys(e, ERR_IO, errno, "cannot write %s", p->name);
		done += (size_t)n;
		p->size_bytes += (uint64_t)n;
		*bytes += (uint64_t)n;
	}
	buf_clear(b);
	return 0;
}

static int write_rows(struct files_part *p, struct rows *rows, uint64_t from, uint64_t to,
		      uint64_t *bytes, struct err *e)
{
	int rc = 0;

	buf_clear(p->buf);
	if (p->size_bytes == 0 && p->format->put_head)
		p->format->put_head(p->buf, p->table);
	for (uint64_t row = from; row < to && rc == 0; row++) {
		p->format->put(p->buf, &p->names, rows_make(rows, row, 0));
		buf_append(p->buf, "\n", 1);
		if (p->buf->len >= WRITE_BYTES || !buf_ok(p->buf))
			rc = write_out(p, bytes, e);
	}
	return rc == 0 ? write_out(p, bytes, e) : rc;
}

int files_part_write(struct files_part *p, const struct source_batch *b, uint64_t *bytes,
		     struct err *e)
{
	uint64_t from = b->first, to = b->first + b->n;
	uint64_t size = p->size_bytes;

	if (b->again && p->to > from)
		from = p->to < to ? p->to : to;
	if (from == to)
		return 0;
	int rc = write_rows(p, b->rows, from, to, bytes, e);
	if (rc < 0) {
		/* If truncating fails too, a partial line is cut off at the next open. */
		if (ftruncate(p->fd, (off_t)size) == 0)
			p->size_bytes = size;
		return rc;
	}
	if (p->to == 0)
		p->from = from;
	else if (p->to != from)
		p->gaps = true;
	p->to = to;
	return 0;
}

int files_part_finish(struct files_part *p, struct err *e)
{
	char whole[FILES_NAME_MAX];

	if (fsync(p->fd) < 0)
		return err_sys(e, ERR_IO, errno, "cannot sync %s", p->name);
	files_name(whole, p->format, p->table, 0);
	if (!p->gaps && p->from == 0 && p->to == p->table_rows &&
	    faccessat(p->directory, whole, F_OK, 0) < 0 &&
	    renameat(p->directory, p->name, p->directory, whole) < 0)
		return err_sys(e, ERR_IO, errno, "cannot rename %s to %s", p->name, whole);
	if (fsync(p->directory) < 0 && errno != EINVAL)
		return err_sys(e, ERR_IO, errno, "cannot sync the directory entry of %s", whole);
	return 0;
}
