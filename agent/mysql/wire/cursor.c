#include "agent/mysql/wire/cursor.h"

#include <stdlib.h>

struct cursor {
	struct rows rows;
	struct held_answer answer; /* which the rows point into */
};

void cursor_close(struct mysql_prepared *p)
{
	struct cursor *cursor = p->cursor;

	if (!cursor)
		return;
	budget_clear(&cursor->answer);
	rows_done(&cursor->rows);
	buf_done(&cursor->answer.bytes);
	free(cursor);
	p->cursor = NULL;
}

int cursor_open(struct mysql_conn *c, struct mysql_prepared *p, struct held_answer *answer,
		struct err *e)
{
	struct cursor *cursor = malloc(sizeof *cursor);

	if (!cursor)
		return err_set(e, ERR_NOMEM, "no memory for a cursor");
	rows_put_head(&c->rows, &c->packets, conn_status(c, false) | STATUS_CURSOR_EXISTS);
	*cursor = (struct cursor){.rows = c->rows, .answer = budget_take(answer)};
	cursor->rows.told = NULL;
	p->cursor = cursor;
	c->rows = (struct rows){.columns_n = 0};
	return 0;
}

void cursor_fetch(struct mysql_conn *c, struct mysql_prepared *p, uint32_t n)
{
	uint16_t status = conn_status(c, false) | STATUS_CURSOR_EXISTS;
	struct cursor *cursor = p->cursor;

	if (!cursor) {
		query_refuse(&c->session, 1421, "HY000", "The statement (%u) has no open cursor.",
			     p->id);
		return;
	}
	uint64_t left = cursor->rows.left > n ? cursor->rows.left - n : 0;
	cursor->rows.left -= left;
	if (!rows_put(&cursor->rows, &c->packets, SIZE_MAX)) {
		conn_drop(c); /* no memory for a row, so not even an error can be sent */
		return;
	}
	cursor->rows.left = left;
	if (left == 0)
		status |= STATUS_LAST_ROW_SENT;
	packet_eof(&c->packets, status, 0);
}
