#include "agent/mysql/wire/cursor.h"

#include "agent/mysql/wire/reply.h"
#include "agent/mysql/wire/spool.h"

#include <stdlib.h>

struct wire_cursor {
	struct wire_rows rows;
	struct held_answer answer; /* which the rows point into */
	struct spool *spool;	   /* NULL: `rows` has all */
	uint64_t left, wanted;	   /* rows in all; of the current fetch */
};

static void cursor_free(struct wire_cursor *cursor)
{
	if (!cursor)
		return;
	budget_clear(&cursor->answer);
	rows_done(&cursor->rows);
	buf_done(&cursor->answer.bytes);
	spool_free(cursor->spool);
	free(cursor);
}

void cursor_close(struct mysql_prepared *p)
{
	cursor_free(p->cursor);
	p->cursor = NULL;
	p->has_rows = false;
}

void cursor_abandon(struct mysql_conn *c)
{
	cursor_free(c->filled);
	c->filled = NULL;
}

int cursor_fill(struct mysql_conn *c, struct err *e)
{
	struct wire_rows *rows = &c->rows;

	if (!c->filled && !(c->filled = calloc(1, sizeof *c->filled)))
		return err_set(e, ERR_NOMEM, "no memory for a cursor");
	struct wire_cursor *cursor = c->filled;
	int rc = cursor->spool ? 0 : spool_new(&cursor->spool, c->session.shared->conf->data, e);
	if (rc == 0)
		rc = spool_add(cursor->spool, rows->left,
			       slice_of(rows->values.p, rd_left(&rows->values)), e);
	cursor->left += rows->left;
	rows->left = 0;
	return rc;
}

int cursor_open(struct mysql_conn *c, struct mysql_prepared *p, struct held_answer *answer,
		struct err *e)
{
	struct wire_cursor *cursor = c->filled ? c->filled : calloc(1, sizeof *cursor);

	if (!cursor)
		return err_set(e, ERR_NOMEM, "no memory for a cursor");
	rows_put_head(&c->rows, &c->packets, conn_status(c, false) | STATUS_CURSOR_EXISTS);
	cursor->rows = c->rows;
	cursor->rows.planned = NULL;
	cursor->left += c->rows.left;
	cursor->answer = budget_take(answer);
	p->cursor = cursor;
	p->has_rows = true;
	c->filled = NULL;
	c->rows = (struct wire_rows){.columns_n = 0};
	return 0;
}

static int read_spool(struct wire_cursor *cursor, struct err *e)
{
	struct buf *values = &cursor->answer.bytes;
	int rc = spool_next(cursor->spool, values, &cursor->rows.left, e);

	cursor->rows.values = rd_of(buf_slice(values));
	if (rc == 0 && cursor->rows.left == 0)
		return err_set(e, ERR_IO, "the file of a cursor is incomplete");
	return rc;
}

bool cursor_send(struct mysql_conn *c)
{
	struct wire_cursor *cursor = c->fetched;
	struct wire_rows *rows = &cursor->rows;
	struct err e;

	if (cursor->wanted && rows->left == 0 && read_spool(cursor, &e) < 0) {
		c->fetched = NULL;
		reply_error(&c->session, 1024, "HY000", e.text);
		return true;
	}
	uint64_t had = rows->left, now = had < cursor->wanted ? had : cursor->wanted;
	rows->left = now;
	rows_put(rows, &c->packets, PORTION_BYTES);
	now -= rows->left;
	rows->left = had - now;
	cursor->wanted -= now;
	cursor->left -= now;
	if (!buf_ok(&c->out))
		conn_drop(c); /* no memory for a row, so not even an error can be sent */
	if (cursor->wanted)
		return false;
	c->fetched = NULL;
	packet_eof(&c->packets,
		   conn_status(c, false) | STATUS_CURSOR_EXISTS |
			   (cursor->left ? 0 : STATUS_LAST_ROW_SENT),
		   0);
	return true;
}

void cursor_fetch(struct mysql_conn *c, struct mysql_prepared *p, uint32_t n)
{
	struct wire_cursor *cursor = p->cursor;

	if (!cursor) {
		query_refuse(&c->session, 1421, "HY000", "The statement (%u) has no open cursor.",
			     p->id);
		return;
	}
	cursor->wanted = n < cursor->left ? n : cursor->left;
	p->has_rows = n < cursor->left;
	c->fetched = cursor;
	if (!cursor_send(c))
		c->session.state = SESSION_SENDS;
}
