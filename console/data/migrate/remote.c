#include "console/data/migrate/remote.h"

#include "common/array.h"
#include "console/client/libmariadb.h"
#include "console/data/migrate/login.h"

#include <assert.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

/* A schema change can take hours, so a dead machine is detected by TCP's keepalive instead. */
#define KEEPALIVE_SECONDS 5
#define KEEPALIVE_PROBES 3

#define NO_QUORUM 1290 /* in the cluster */
#define GALERA_NOT_READY 1047
#define DEFINITION_CHANGED 1412

static void keep_alive(int fd)
{
	const int on = 1, seconds = KEEPALIVE_SECONDS, probes = KEEPALIVE_PROBES;

	setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &seconds, sizeof seconds);
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &seconds, sizeof seconds);
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &probes, sizeof probes);
}

/* Overrides every global setting that would change or cut a result. */
static int set_session(struct remote *r, struct err *e)
{
	static const char *const own[] = {
		[FLAVOR_MYSQL] =
			"max_execution_time = 0, information_schema_stats_expiry = 0 "
			"/*!80030 , show_gipk_in_create_table_and_information_schema = 1 */",
		[FLAVOR_MARIADB] = "idle_transaction_timeout = 0, "
				   "idle_readonly_transaction_timeout = 0, max_statement_time = 0",
		[FLAVOR_DROVER] = "drover_read_consistency = 'linearizable', max_execution_time = "
				  "0, max_statement_time = 0",
	};

	if (maria.server_option(r->link.connection, MARIA_MULTI_STATEMENTS)) {
		mysql_error(&r->link, NULL, e);
		return remote_failed(r, e);
	}
	int rc = remote_run(
		r, e,
		"SET NAMES utf8mb4, time_zone = '+00:00', sql_mode = %Q, autocommit = 1, "
		"sql_select_limit = 9223372036854775807, sql_safe_updates = 0, "
		"sql_auto_is_null = 0, wait_timeout = 604800, net_write_timeout = 86400, %s",
		REMOTE_SQL_MODE, own[r->side->flavor]);
	return rc ? rc : remote_count(r, &r->link.packet_bytes, e, "SELECT @@max_allowed_packet");
}

int remote_open(struct remote *r, const struct side *side, const char *database, struct err *e)
{
	*r = (struct remote){.side = side};
	int rc = side->flavor == FLAVOR_DROVER
			 ? login_to_cluster(side->cli, database, REMOTE_RESPONSE_MS, &r->link, e)
			 : mysql_link_connect(&r->link, &side->address, REMOTE_RESPONSE_MS, e);

	if (rc == 0) {
		keep_alive(maria.socket(r->link.connection));
		rc = set_session(r, e);
	}
	if (rc == 0 && database && mysql_choose(&r->link, database, e))
		rc = remote_failed(r, e);
	if (rc)
		remote_close(r);
	return rc;
}

void remote_close(struct remote *r)
{
	mysql_link_close(&r->link);
}

bool remote_may_retry(const struct err *e)
{
	switch (e->code) {
	case ERR_CLOSED:
	case ERR_UNREACHABLE:
	case ERR_TIMEOUT:
	case ERR_UNKNOWN_OUTCOME:
	case ERR_NO_QUORUM:
	case ERR_NOT_LEADER:
	case ERR_STALE:
	case ERR_BUSY:
	case ERR_CONFLICT:
		return true;
	default:
		return false;
	}
}

int remote_failed(const struct remote *r, struct err *e)
{
	unsigned number = r->link.number;

	e->detail.number = (uint16_t)number;
	if (number == (r->side->flavor == FLAVOR_DROVER ? NO_QUORUM : GALERA_NOT_READY))
		e->code = ERR_NO_QUORUM;
	else if (number == DEFINITION_CHANGED)
		e->code = ERR_CONFLICT;
	/* ERR_INVALID would be reported as a usage error. */
	else if (e->code == ERR_INVALID)
		e->code = ERR_REFUSED;
	return err_wrap(e, "%s", r->side->name);
}

void remote_put_string(struct buf *b, struct slice text)
{
	uint8_t *start = buf_reserve(b, 2 * text.n + 2), *to = start;

	if (!to)
		return;
	*to++ = '\'';
	size_t i = text.n ? strnlen((const char *)text.p, slice_before_quote(text, '\'')) : 0;

	if (i)
		to = mempcpy(to, text.p, i);
	for (; i < text.n; i++) {
		uint8_t c = text.p[i];
		if (c == '\'')
			*to++ = '\'';
		else if (c == '\\' || c == 0)
			*to++ = '\\';
		*to++ = c ? c : '0';
	}
	*to++ = '\'';
	b->len += (size_t)(to - start);
}

static void put_formatted(struct buf *b, const char *format, va_list ap)
{
	for (const char *mark; (mark = strchr(format, '%')); format = mark + 2) {
		buf_append(b, format, (size_t)(mark - format));
		switch (mark[1]) {
		case 'N':
			buf_put_quoted(b, '`', slice_str(va_arg(ap, const char *)));
			break;
		case 'Q':
			remote_put_string(b, slice_str(va_arg(ap, const char *)));
			break;
		case 's':
			buf_put_text(b, va_arg(ap, const char *));
			break;
		case 'U':
			buf_put_number(b, va_arg(ap, uint64_t));
			break;
		default:
			assert(mark[1] == '%');
			buf_put_text(b, "%");
		}
	}
	buf_put_text(b, format);
}

void remote_format(struct buf *b, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	put_formatted(b, format, ap);
	va_end(ap);
}

int remote_script(struct remote *r, struct slice sql, void (*done)(void *ctx, uint64_t changes),
		  void *ctx, struct err *e)
{
	void *connection = r->link.connection;
	int next = 0;

	if (mysql_run(&r->link, sql, e))
		return remote_failed(r, e);
	for (; next == 0; next = maria.next_result(connection)) {
		if (maria.field_count(connection))
			maria.free_result(maria.use_result(connection));
		if (maria.number(connection))
			break;
		r->changes = maria.changes(connection);
		if (done)
			done(ctx, r->changes);
	}
	if (next < 0)
		return 0;
	mysql_error(&r->link, NULL, e);
	return remote_failed(r, e);
}

/* Each value is followed by a NUL, and NULL takes no space. `offsets` has where each one ends. */
static bool add_row(struct remote_rows *rows, char **values, const unsigned long *lengths)
{
	for (size_t i = 0, at = rows->n * rows->columns_n; i < rows->columns_n; i++, at++) {
		if (!ARRAY_GROW(rows->offsets, at))
			return false;
		if (values[i]) {
			buf_append(&rows->text, values[i], lengths[i]);
			buf_append(&rows->text, "", 1);
		}
		rows->offsets[at] = rows->text.len;
	}
	rows->n++;
	return buf_ok(&rows->text);
}

static int fetch(struct remote *r, struct slice sql, struct remote_rows *rows, struct err *e)
{
	unsigned long *lengths;
	char **values;
	void *result;
	int rc = mysql_ask(&r->link, sql, &result, e);

	if (rc)
		return remote_failed(r, e);
	buf_init(&rows->text, REMOTE_SQL_BYTES_MAX);
	rows->columns_n = maria.columns(result);
	while (rc == 0) {
		if (mysql_next(&r->link, result, &values, &lengths, e))
			rc = remote_failed(r, e);
		else if (!values)
			break;
		else if (!add_row(rows, values, lengths))
			rc = err_set(e, ERR_LIMIT, "%s: a result is too large", r->side->name);
	}
	maria.free_result(result);
	if (rc)
		remote_rows_done(rows);
	return rc;
}

/* `rows` is NULL for a statement without a result. */
static int send_formatted(struct remote *r, struct remote_rows *rows, const char *format,
			  va_list ap, struct err *e)
{
	struct buf sql;
	int rc;

	buf_init(&sql, REMOTE_SQL_BYTES_MAX);
	put_formatted(&sql, format, ap);
	if (!buf_ok(&sql))
		rc = err_set(e, ERR_LIMIT, "a statement for %s is too large", r->side->name);
	else if (rows)
		rc = fetch(r, buf_slice(&sql), rows, e);
	else
		rc = remote_script(r, buf_slice(&sql), NULL, NULL, e);
	buf_done(&sql);
	return rc;
}

int remote_run(struct remote *r, struct err *e, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	int rc = send_formatted(r, NULL, format, ap, e);
	va_end(ap);
	return rc;
}

int remote_query(struct remote *r, struct remote_rows *ret_rows, struct err *e, const char *format,
		 ...)
{
	va_list ap;

	*ret_rows = (struct remote_rows){0};
	va_start(ap, format);
	int rc = send_formatted(r, ret_rows, format, ap, e);
	va_end(ap);
	return rc;
}

int remote_count(struct remote *r, uint64_t *ret_number, struct err *e, const char *format, ...)
{
	struct remote_rows rows = {0};
	va_list ap;

	va_start(ap, format);
	int rc = send_formatted(r, &rows, format, ap, e);
	va_end(ap);
	if (rc == 0)
		*ret_number = remote_number(&rows, 0, 0);
	remote_rows_done(&rows);
	return rc;
}

void remote_rows_done(struct remote_rows *rows)
{
	buf_done(&rows->text);
	free(rows->offsets);
	*rows = (struct remote_rows){0};
}

struct slice remote_cell(const struct remote_rows *rows, size_t row, size_t column)
{
	if (row >= rows->n || column >= rows->columns_n)
		return slice_of(NULL, 0);
	size_t at = row * rows->columns_n + column;
	size_t start = at ? rows->offsets[at - 1] : 0, end = rows->offsets[at];
	return start < end ? slice_of(rows->text.data + start, end - start - 1) : slice_of(NULL, 0);
}

const char *remote_text(const struct remote_rows *rows, size_t row, size_t column)
{
	struct slice value = remote_cell(rows, row, column);

	return value.p ? (const char *)value.p : "";
}

uint64_t remote_number(const struct remote_rows *rows, size_t row, size_t column)
{
	return strtoull(remote_text(rows, row, column), NULL, 10);
}
