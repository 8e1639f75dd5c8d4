#include "agent/mysql/wire/command.h"

#include "agent/mysql/session/load.h"
#include "agent/mysql/session/prepared.h"
#include "agent/mysql/wire/cursor.h"
#include "agent/mysql/wire/login.h"
#include "agent/mysql/wire/proxied.h"
#include "agent/mysql/wire/reply.h"

#include <stdio.h>
#include <string.h>

/* The text in UTF-8. */
static struct slice convert(struct mysql_conn *c, struct slice text)
{
	buf_clear(&c->converted);
	if (!c->charsets.client)
		return text;
	charset_read(c->charsets.client, text, &c->converted);
	return buf_slice(&c->converted);
}

static void query(struct mysql_conn *c, struct slice sql)
{
	while (sql.n > 0 && sql.p[sql.n - 1] == 0)
		sql.n--; /* mariadb-slap also sends the terminating NUL of its strings */
	sql = convert(c, sql);
	if (buf_ok(&c->converted))
		session_query(&c->session, sql);
	else
		session_error(&c->session, 1037, "HY001", "Out of memory for the statement");
	conn_release_packet(c);
}

/* Lists a table's columns for completion. The payload is a name, a NUL, and a pattern that no
 * client sends. */
static void field_list(struct mysql_conn *c, struct rd r)
{
	struct slice table = packet_get_terminated(&r);

	if (rd_ok(&r) && table.n < SQL_NAMESPACE_MAX)
		session_list_fields(&c->session, table);
	else
		session_error(&c->session, 1105, "HY000", "Malformed packet");
}

static void statistics(struct mysql_conn *c)
{
	struct plan_status s;

	shared_status(&c->session, &s);
	s.count(&s);
	packet_begin(&c->packets);
	buf_printf(&c->out,
		   "Uptime: %llu  Threads: %u  Questions: %llu  Slow queries: %llu  Opens: %llu  "
		   "Flush tables: 0  Open tables: %u  Queries per second avg: %.3f",
		   (unsigned long long)s.uptime_s, s.connections, (unsigned long long)s.questions,
		   (unsigned long long)s.slow, (unsigned long long)s.opened_tables, s.open_tables,
		   (double)s.questions / (double)(s.uptime_s ? s.uptime_s : 1));
	packet_end(&c->packets);
}

static void set_option(struct mysql_conn *c, struct rd r)
{
	uint16_t option = rd_u16(&r);

	if (!rd_ok(&r) || option > 1) {
		session_error(&c->session, 1047, "08S01", "Unknown command");
		return;
	}
	c->session.multi_statements = option == 0;
	packet_eof(&c->packets, conn_status(c, false), 0);
}

static void reset(struct mysql_conn *c)
{
	if (session_rolls_back(&c->session))
		return;
	session_reset(&c->session);
	login_variables(c);
	reply_ok(&c->session, 0, 0, false);
}

static void use(struct mysql_conn *c, struct slice name)
{
	char database[SQL_NAMESPACE_MAX];

	if (name.n == 0) {
		session_error(&c->session, 1046, "3D000", "No database selected");
		return;
	}
	if (name.n >= sizeof database || memchr(name.p, 0, name.n)) {
		session_error(&c->session, 1049, "42000", "Unknown database: its name is too long");
		return;
	}
	memcpy(database, name.p, name.n);
	database[name.n] = 0;
	session_use(&c->session, database);
}

static void kill_process(struct mysql_conn *c, struct rd r)
{
	char sql[32];

	snprintf(sql, sizeof sql, "KILL %u", rd_u32(&r));
	query(c, slice_str(sql));
}

/* --- prepared statements --- */

/* NULL: it is unknown, and the client has its error. */
static struct mysql_prepared *statement(struct mysql_conn *c, uint32_t id, const char *command)
{
	struct mysql_prepared *p = prepared_find(&c->session, id);

	if (!p)
		query_refuse(&c->session, 1243, "HY000",
			     "Unknown prepared statement handler given to mysqld_stmt_%s", command);
	return p;
}

/* The values point into the packet, which the connection keeps until the statement has ended. */
static void execute(struct mysql_conn *c, struct rd r)
{
	struct mysql_prepared *p = statement(c, rd_u32(&r), "execute");
	bool cursor = rd_u8(&r) & 1; /* READ_ONLY, the only supported type of cursor */

	rd_u32(&r); /* "iterations", always 1 */
	if (!p)
		return;
	prepared_begin(&c->session, p);
	r = rd_of(slice_of(r.p, rd_left(&r)));
	if (!params_decode(&r, p->params, p->params_n, &p->changed)) {
		session_error(&c->session, 1210, "HY000",
			      "Incorrect arguments to mysqld_stmt_execute");
		return;
	}
	if (c->charsets.client) {
		buf_clear(&c->converted);
		charset_read_params(c->charsets.client, p->params, p->params_n, &c->converted);
	}
	prepared_execute(&c->session, p, cursor);
}

/* This command has no response: errors are reported when the statement is executed. */
static void long_data(struct mysql_conn *c, struct rd r)
{
	struct mysql_prepared *p = prepared_find(&c->session, rd_u32(&r));
	uint16_t at = rd_u16(&r);

	if (p && rd_ok(&r) && at < p->params_n &&
	    !prepared_long_data(&c->session, p, at, slice_of(r.p, rd_left(&r))))
		conn_drop(c);
}

static void reset_statement(struct mysql_conn *c, struct rd r)
{
	struct mysql_prepared *p = statement(c, rd_u32(&r), "reset");

	if (!p)
		return;
	prepared_reset(&c->session, p);
	reply_ok(&c->session, 0, 0, false);
}

static void fetch(struct mysql_conn *c, struct rd r)
{
	uint32_t id = rd_u32(&r), n = rd_u32(&r);
	struct mysql_prepared *p = statement(c, rd_ok(&r) ? id : 0, "fetch"); /* id 0 is unused */

	if (p)
		cursor_fetch(c, p, n);
}

/* --- packets --- */

static void dispatch(struct mysql_conn *c, struct slice payload)
{
	struct slice rest = slice_from(payload, 1);
	struct rd r = rd_of(rest);

	switch (payload.p[0]) {
	case COM_QUIT:
		c->session.closing = true;
		conn_drop(c);
		break;
	case COM_INIT_DB:
		use(c, rest);
		break;
	case COM_QUERY:
		query(c, rest);
		break;
	case COM_FIELD_LIST:
		field_list(c, r);
		break;
	case COM_STATISTICS:
		statistics(c);
		break;
	case COM_PROCESS_INFO:
		query(c, slice_str("SHOW PROCESSLIST"));
		break;
	case COM_PROCESS_KILL:
		kill_process(c, r);
		break;
	case COM_REFRESH:
		query(c, slice_str("FLUSH LOGS"));
		break;
	case COM_PING:
		reply_ok(&c->session, 0, 0, false);
		break;
	case COM_CHANGE_USER:
		login_change_user(c, rest);
		break;
	case COM_STMT_PREPARE:
		prepared_prepare(&c->session, convert(c, rest));
		break;
	case COM_STMT_EXECUTE:
		execute(c, r);
		break;
	case COM_STMT_SEND_LONG_DATA:
		long_data(c, r);
		break;
	case COM_STMT_CLOSE:
		prepared_remove(&c->session, rd_u32(&r));
		break;
	case COM_STMT_RESET:
		reset_statement(c, r);
		break;
	case COM_SET_OPTION:
		set_option(c, r);
		break;
	case COM_RESET_CONNECTION:
		reset(c);
		break;
	case COM_STMT_FETCH:
		fetch(c, r);
		break;
	default:
		session_error(&c->session, 1047, "08S01", "Unknown command");
		break;
	}
}

void command_take(struct mysql_conn *c)
{
	struct slice payload = buf_slice(&c->in.payload);

	if (c->session.load) {
		load_packet(&c->session, payload);
	} else if (c->phase != PHASE_READY || c->changing) {
		if (!proxied_hello(c, payload))
			login_packet(c, payload);
		explicit_bzero(c->in.payload.data, payload.n); /* it may be a password */
	} else if (payload.n == 0) {
		session_error(&c->session, 1047, "08S01", "Unknown command");
	} else {
		atomic_fetch_add(&c->session.loop->counters.questions, 1);
		session_new_command(&c->session);
		dispatch(c, payload);
	}
}

void command_repeat(struct mysql_session *s)
{
	dispatch(conn_of(s), buf_slice(&conn_of(s)->in.payload));
}

void command_refuse(struct mysql_conn *c, int why)
{
	static struct log_limit limit;
	uint64_t left_out;

	if (log_allowed(&limit, &left_out))
		log_info("mysql", "closed connection %u from %s: %s (%llu similar suppressed)",
			 c->session.id, c->session.host,
			 why == ERR_LIMIT ? "a packet is too large" : "packets out of order",
			 (unsigned long long)left_out);
	if (why == ERR_LIMIT)
		session_error(&c->session, 1153, "08S01", PACKET_TOO_LARGE);
	else if (why == ERR_NOMEM)
		session_error(&c->session, 1037, "HY001", "Out of memory for a packet");
	else
		session_error(&c->session, 1156, "08S01", "Got packets out of order");
	c->session.closing = true;
}
