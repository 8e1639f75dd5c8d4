#include "agent/mysql/wire/reply.h"

#include "agent/mysql/session/prepared.h"
#include "agent/mysql/wire/cursor.h"
#include "agent/mysql/wire/proxied.h"
#include "agent/mysql/wire/track.h"

void reply_ok(struct mysql_session *s, uint64_t affected, uint64_t last_id, bool more)
{
	struct mysql_conn *c = conn_of(s);
	struct buf changes;

	buf_init(&changes, VARIABLES_MAX * VARIABLE_BYTES_MAX);
	if (c->capabilities & CAN_SESSION_TRACK)
		track_write(&s->track, &s->variables, s->database, &changes);
	packet_ok(&c->packets, affected, last_id, conn_status(c, more),
		  warnings_current(&s->warnings), s->info[0] ? s->info : NULL,
		  buf_ok(&changes) ? buf_slice(&changes) : slice_str(""));
	buf_done(&changes);
	s->track = (struct session_track){0};
	s->info[0] = 0;
}

void reply_error(struct mysql_session *s, unsigned number, const char *state, const char *text)
{
	struct mysql_conn *c = conn_of(s);
	struct buf letters;

	if (c->continues) { /* the error takes the place of the remaining rows */
		c->continues = false;
		cursor_abandon(c);
		rows_done(&c->rows);
	}
	buf_init(&letters, 8 * ERR_TEXT_MAX);
	if (c->charsets.results) {
		encoding_write(c->charsets.results, slice_str(text), &letters);
		text = buf_str(&letters);
	}
	packet_error(&c->packets, number, state, text);
	buf_done(&letters);
}

void reply_request_file(struct mysql_session *s, struct slice name)
{
	struct mysql_conn *c = conn_of(s);

	packet_begin(&c->packets);
	wire_u8(&c->out, 0xfb);
	buf_append(&c->out, name.p, name.n);
	packet_end(&c->packets);
	if (c->proxied)
		proxied_request_file(c);
}

/* Sends the statement's id, its parameters and its columns. */
static void put_prepared(struct mysql_conn *c, const struct mysql_prepared *p,
			 const struct wire_rows *rows)
{
	struct packet_column param = {
		.name = slice_str("?"), .type = TYPE_VAR_STRING, .charset = CHARSET_BINARY};
	uint32_t columns_n = rows->columns_n;

	packet_begin(&c->packets);
	wire_u8(&c->out, 0);
	wire_u32(&c->out, p->id);
	wire_u16(&c->out, (uint16_t)columns_n);
	wire_u16(&c->out, (uint16_t)p->params_n);
	wire_u8(&c->out, 0);
	wire_u16(&c->out, 0);
	packet_end(&c->packets);
	for (uint32_t i = 0; i < p->params_n; i++)
		packet_column(&c->packets, &param, false);
	if (p->params_n)
		packet_columns_end(&c->packets, conn_status(c, false));
	if (columns_n) {
		rows_put_columns(rows, &c->packets, false);
		packet_columns_end(&c->packets, conn_status(c, false));
	}
}

/* Makes c->rows of the result. */
static int take_rows(struct mysql_conn *c, const struct client_result *r, struct err *e)
{
	if (c->charsets.results) {
		struct buf converted;
		buf_init(&converted, 4 * (uint64_t)SQL_ANSWER_BYTES_MAX);
		charset_write_rows(c->charsets.results, r->rows, &converted);
		buf_done(&r->answer->bytes);
		r->answer->bytes = converted;
		if (!buf_ok(&converted))
			return err_set(e, ERR_NOMEM, "out of memory while converting the result");
	}
	if (r->continued)
		return rows_continue(&c->rows, r->rows, e);
	int rc = rows_init(&c->rows, r->rows, r->plan, r->binary, e);
	c->rows.charsets = c->charsets;
	c->rows.compat = c->session.variables.defaults.compat;
	return rc;
}

int reply_result(struct mysql_session *s, const struct client_result *r, struct err *e)
{
	struct mysql_conn *c = conn_of(s);
	uint16_t out_status = conn_status(c, true) | STATUS_OUT_PARAMS;

	if (r->kind == RESULT_OUT && !(c->capabilities & CAN_PS_MULTI_RESULTS))
		return 0;
	int rc = r->rows ? take_rows(c, r, e) : 0;
	if (rc < 0)
		return rc;
	c->continues = r->continues;
	switch (r->kind) {
	case RESULT_ROWS:
		c->more = r->more;
		if (!r->continued)
			rows_put_head(&c->rows, &c->packets, conn_status(c, r->in_call));
		return reply_rows(c) ? 0 : 1;
	case RESULT_CURSOR:
		rc = r->continued || r->continues ? cursor_fill(c, e) : 0;
		if (r->continues)
			return rc < 0 ? rc : 1;
		if (rc == 0)
			rc = cursor_open(c, r->prepared, r->answer, e);
		cursor_abandon(c);
		break;
	case RESULT_FIELDS:
		rows_put_columns(&c->rows, &c->packets, true);
		packet_eof(&c->packets, conn_status(c, false), 0);
		break;
	case RESULT_PREPARED:
		put_prepared(c, r->prepared, &c->rows);
		break;
	case RESULT_OUT:
		rows_put_head(&c->rows, &c->packets, out_status);
		rows_put(&c->rows, &c->packets, SIZE_MAX);
		packet_eof(&c->packets, out_status, 0);
		if (!buf_ok(&c->out))
			conn_drop(c); /* not even an error can be sent */
		break;
	}
	rows_done(&c->rows);
	return rc;
}

bool reply_rows(struct mysql_conn *c)
{
	if (c->fetched)
		return cursor_send(c);
	/* A part is finished only at the next call, when its last portion has been written. */
	if (!c->rows.columns || (c->continues && c->rows.left == 0))
		return true;
	if (!rows_put(&c->rows, &c->packets, PORTION_BYTES) || c->continues) {
		if (!buf_ok(&c->out))
			conn_drop(c); /* no memory for a row, so not even an error can be sent */
		return false;
	}
	packet_eof(&c->packets, conn_status(c, c->more), warnings_current(&c->session.warnings));
	rows_done(&c->rows);
	return true;
}
