/* The commands of the protocol, one per packet. */
#include "agent/mysql/wire/conn.h"

#include <stdio.h>
#include <string.h>

static void query(struct mysql_conn *c, struct slice sql)
{
	struct run *run = &c->run;

	while (sql.n > 0 && sql.p[sql.n - 1] == 0)
		sql.n--; /* mariadb-slap also sends the terminating NUL of its strings */
	buf_clear(&run->sql);
	if (c->session.charsets.client)
		charset_read(c->session.charsets.client, sql, &run->sql);
	else
		buf_append(&run->sql, sql.p, sql.n);
	if (!buf_ok(&run->sql)) {
		conn_error(c, 1037, "HY001", "Out of memory for the statement");
		return;
	}
	run->binary = false;
	run->prepared = NULL;
	run->at = lexer_of(buf_slice(&run->sql), false);
	query_next(c);
}

/* Lists a table's columns for completion. The payload is a name, a NUL, and a pattern that no
 * client sends. */
static void field_list(struct mysql_conn *c, struct slice payload)
{
	struct rd r = rd_of(payload);
	struct slice table = packet_get_terminated(&r);
	struct run *run = &c->run;

	if (!rd_ok(&r) || table.n >= SQL_NAMESPACE_MAX) {
		conn_error(c, 1105, "HY000", "Malformed packet");
		return;
	}
	buf_clear(&run->sql);
	buf_printf(&run->sql, "SELECT * FROM `");
	for (size_t i = 0; i < table.n; i++)
		buf_append(&run->sql, table.p[i] == '`' ? "``" : (const char *)&table.p[i],
			   table.p[i] == '`' ? 2 : 1);
	buf_printf(&run->sql, "`");
	run->binary = false;
	run->prepared = NULL;
	mysql_list_fields(c);
}

void mysql_list_fields(struct mysql_conn *c)
{
	struct run *run = &c->run;
	struct err e;

	run->at = lexer_of(buf_slice(&run->sql), false);
	run->purpose = FOR_FIELDS;
	int rc = query_translate(c, &e);
	if (rc < 0)
		query_fail(c, rc, e.text);
	else if (rc == 2)
		query_read_catalog(c);
	else
		submit_query(c, SQL_DESCRIBE);
}

static void statistics(struct mysql_conn *c)
{
	struct plan_status s;

	server_status(c->server, &s);
	packet_begin(&c->packets);
	buf_printf(
		&c->out,
		"Uptime: %llu  Threads: %u  Questions: %llu  Slow queries: %llu  Opens: 0  Flush "
		"tables: 0  Open tables: 0  Queries per second avg: %.3f",
		(unsigned long long)s.uptime_s, s.connections, (unsigned long long)s.questions,
		(unsigned long long)s.slow,
		(double)s.questions / (double)(s.uptime_s ? s.uptime_s : 1));
	packet_end(&c->packets);
}

static void set_option(struct mysql_conn *c, struct slice payload)
{
	struct rd r = rd_of(payload);
	uint16_t option = rd_u16(&r);

	if (!rd_ok(&r) || option > 1) {
		conn_error(c, 1047, "08S01", "Unknown command");
		return;
	}
	c->session.multi_statements = option == 0;
	packet_eof(&c->packets, conn_status(c, false), 0);
}

void mysql_reset(struct mysql_conn *c)
{
	struct mysql_session *s = &c->session;

	if (s->open || s->read_views.first) {
		c->run.after = AFTER_RESET;
		transaction_end(c, SQL_STEP_ROLLBACK);
		return;
	}
	s->in_transaction = s->next_read_only = s->next_serializable = s->next_committed = false;
	variables_done(&s->variables);
	variables_init(&s->variables);
	mysql_session_greet(c);
	prepared_free_all(s);
	advisory_leave(server_advisory(c->server), c);
	temporaries_leave(c);
	s->last_id = 0;
	s->changes = s->found_rows = 0;
	conn_ok(c, 0, 0, false);
}

static void use(struct mysql_conn *c, struct slice name)
{
	char database[SQL_NAMESPACE_MAX];

	if (name.n == 0) {
		conn_error(c, 1046, "3D000", "No database selected");
		return;
	}
	if (name.n >= sizeof database || memchr(name.p, 0, name.n)) {
		conn_error(c, 1049, "42000", "Unknown database: its name is too long");
		return;
	}
	memcpy(database, name.p, name.n);
	database[name.n] = 0;
	session_use(c, database);
}

static void kill_process(struct mysql_conn *c, struct slice payload)
{
	char sql[32];
	struct rd r = rd_of(payload);

	snprintf(sql, sizeof sql, "KILL %u", rd_u32(&r));
	query(c, slice_str(sql));
}

void mysql_command(struct mysql_conn *c, struct slice payload)
{
	if (payload.n == 0) {
		conn_error(c, 1047, "08S01", "Unknown command");
		return;
	}
	atomic_fetch_add(&server_traffic(c->server)->questions, 1);
	struct slice rest = slice_of(payload.p + 1, payload.n - 1);
	c->run.at = lexer_of(slice_str(""), false);
	c->run.purpose = FOR_QUERY;
	c->run.step = SQL_STEP_NONE;
	c->run.after = AFTER_OK; /* what should have followed a COMMIT that was not even sent */
	c->run.tries = 0;
	c->run.seeks_duplicate = false;
	c->run.cursor = false;
	atomic_store(&c->stop, false);
	switch (payload.p[0]) {
	case COM_QUIT:
		c->closing = true;
		conn_drop(c);
		break;
	case COM_INIT_DB:
		use(c, rest);
		break;
	case COM_QUERY:
		query(c, rest);
		break;
	case COM_FIELD_LIST:
		field_list(c, rest);
		break;
	case COM_STATISTICS:
		statistics(c);
		break;
	case COM_PROCESS_INFO:
		query(c, slice_str("SHOW PROCESSLIST"));
		break;
	case COM_PROCESS_KILL:
		kill_process(c, rest);
		break;
	case COM_REFRESH: /* there is nothing to flush */
	case COM_PING:
		conn_ok(c, 0, 0, false);
		break;
	case COM_CHANGE_USER:
		login_change_user(c, rest);
		break;
	case COM_STMT_PREPARE:
		prepared_prepare(c, rest);
		break;
	case COM_STMT_EXECUTE:
		prepared_execute(c, rest);
		break;
	case COM_STMT_SEND_LONG_DATA:
		prepared_long_data(c, rest);
		break;
	case COM_STMT_CLOSE:
		prepared_close(c, rest);
		break;
	case COM_STMT_RESET:
		prepared_reset(c, rest);
		break;
	case COM_SET_OPTION:
		set_option(c, rest);
		break;
	case COM_RESET_CONNECTION:
		mysql_reset(c);
		break;
	case COM_STMT_FETCH:
		prepared_fetch(c, rest);
		break;
	default:
		conn_error(c, 1047, "08S01", "Unknown command");
		break;
	}
}
