/* Cursors of prepared statements: the node keeps the result, and COM_STMT_FETCH sends a part of it.
 * What is kept counts among the answers that clients have not fetched (server_hold). */
#include "agent/mysql/wire/conn.h"

#include <stdlib.h>

struct cursor {
	struct mysql_server *server;
	struct rows rows;
	struct buf answer; /* which the rows point into */
	size_t held_bytes;
};

void cursor_close(struct mysql_prepared *p)
{
	struct cursor *cursor = p->cursor;

	if (!cursor)
		return;
	server_release(cursor->server, cursor->held_bytes);
	rows_done(&cursor->rows);
	buf_done(&cursor->answer);
	free(cursor);
	p->cursor = NULL;
}

void cursor_open(struct mysql_conn *c)
{
	struct run *run = &c->run;
	struct cursor *cursor = calloc(1, sizeof *cursor);

	if (!cursor) {
		query_fail(c, ERR_NOMEM, "no memory for a cursor");
		return;
	}
	rows_put_head(&run->rows, &c->packets, conn_status(c, false) | STATUS_CURSOR_EXISTS);
	*cursor = (struct cursor){.server = c->server,
				  .rows = run->rows,
				  .answer = run->answer,
				  .held_bytes = run->held_bytes};
	cursor->rows.told = NULL;
	run->prepared->cursor = cursor;
	run->rows = (struct rows){.columns_n = 0};
	run->held_bytes = 0;
	buf_init(&run->answer, cursor->answer.max);
}

void cursor_fetch(struct mysql_conn *c, struct mysql_prepared *p, uint32_t n)
{
	uint16_t status = conn_status(c, false) | STATUS_CURSOR_EXISTS;
	struct cursor *cursor = p->cursor;

	if (!cursor) {
		query_refuse(c, 1421, "HY000", "The statement (%u) has no open cursor.", p->id);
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
