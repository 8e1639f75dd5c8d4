#include "console/data/migrate/binlog/query.h"

#include "common/mysql/packet.h"

#define LOAD_HEADER_BYTES 13
#define TOO_MANY_DATABASES 254

enum status_variable {
	OPTIONS = 0,
	SQL_MODE = 1,
	AUTO_INCREMENT = 3,
	COLLATIONS = 4,
	TIME_ZONE = 5,
	CATALOG = 6,
	LOCALE = 7,
	DATABASE_COLLATION = 8,
	UPDATED_TABLES = 9,
	INVOKER = 11,
	DATABASES = 12,
	MICROSECONDS = 13,
	EXPLICIT_DEFAULTS = 16,
	MARIADB_MICROSECONDS = 128,
	MARIADB_XID = 129,
	MARIADB_PHASE = 130,
	MARIADB_DEFAULT_COLLATIONS = 131,
};

enum { MARIADB_EXPLICIT_DEFAULTS = 1 << 24, NO_FOREIGN_KEY_CHECKS = 1 << 26 };
enum { START_ALTER = 2, ROLLBACK_ALTER = 8 };
enum { ANSI_QUOTES = 1 << 2, NO_BACKSLASH_ESCAPES = 1 << 20 };

static struct slice read_databases(struct rd *r)
{
	unsigned n = rd_u8(r);
	const uint8_t *start = r->p;

	for (unsigned i = 0; i < n && n != TOO_MANY_DATABASES; i++)
		packet_get_terminated(r);
	return slice_of(start, (size_t)(r->p - start));
}

/* Reads one status variable of the event. Returns false when the rest can be skipped: servers write
 * newer variables after those that are needed here. */
static bool read_variable(struct binlog_query *q, struct rd *r, enum flavor source)
{
	static const uint8_t unused_bytes[256] = {[AUTO_INCREMENT] = 4,
						  [LOCALE] = 2,
						  [DATABASE_COLLATION] = 2,
						  [UPDATED_TABLES] = 8,
						  [MARIADB_XID] = 8};
	uint8_t code = rd_u8(r);
	uint32_t options;

	switch (code) {
	case OPTIONS:
		options = rd_u32(r);
		q->checks_foreign_keys = !(options & NO_FOREIGN_KEY_CHECKS);
		q->implicit_timestamp_defaults =
			source == FLAVOR_MARIADB && !(options & MARIADB_EXPLICIT_DEFAULTS);
		return true;
	case SQL_MODE:
		q->sql_mode = rd_u64(r);
		return true;
	case COLLATIONS:
		q->client_collation = rd_u16(r);
		q->connection_collation = rd_u16(r);
		q->server_collation = rd_u16(r);
		return true;
	case TIME_ZONE:
		slice_copy(rd_take(r, rd_u8(r)), q->time_zone, sizeof q->time_zone);
		return true;
	case INVOKER:
		rd_take(r, rd_u8(r));
		[[fallthrough]];
	case CATALOG:
		rd_take(r, rd_u8(r));
		return true;
	case DATABASES:
		q->accessed = read_databases(r);
		return true;
	case MICROSECONDS:
	case MARIADB_MICROSECONDS:
		q->time_us += binlog_little_endian(r, 3);
		return true;
	case EXPLICIT_DEFAULTS:
		q->implicit_timestamp_defaults = !rd_u8(r);
		return true;
	case MARIADB_DEFAULT_COLLATIONS:
		rd_take(r, 4u * rd_u8(r));
		return true;
	case MARIADB_PHASE:
		q->without_effect = rd_u8(r) & (START_ALTER | ROLLBACK_ALTER);
		return false;
	default:
		return rd_take(r, unused_bytes[code]).n;
	}
}

int binlog_query_read(struct binlog_query *q, struct binlog_event *v, const struct side *source,
		      struct err *e)
{
	struct rd *r = &v->body;

	*q = (struct binlog_query){.time_us = v->time_s * UINT64_C(1000000),
				   .checks_foreign_keys = true};
	rd_u64(r); /* the thread and the duration */
	size_t database_bytes = rd_u8(r);
	q->error = rd_u16(r);
	size_t variables_bytes = rd_u16(r);
	if (v->type == BINLOG_EXECUTE_LOAD)
		rd_take(r, LOAD_HEADER_BYTES);
	struct rd variables = rd_of(rd_take(r, variables_bytes));
	q->database = rd_take(r, database_bytes);
	rd_u8(r);
	q->sql = rd_take(r, rd_left(r));
	while (rd_ok(&variables) && rd_left(&variables) &&
	       read_variable(q, &variables, source->flavor))
		continue;
	q->syntax = (struct parse_options){
		.modes = (q->sql_mode & ANSI_QUOTES ? PARSE_ANSI_QUOTES : 0) |
			 (q->sql_mode & NO_BACKSLASH_ESCAPES ? PARSE_NO_BACKSLASH_ESCAPES : 0),
		.version = source->version,
		.mariadb_version = source->flavor == FLAVOR_MARIADB ? source->version : 0,
	};
	return rd_ok(r) && rd_ok(&variables) ? 0 : binlog_malformed("a query event", e);
}

void binlog_put_sql_mode(uint64_t sql_mode, enum flavor source, struct buf *b)
{
	/* By bit of sql_mode. Omitted modes only combine other modes, or change what SHOW
	 * prints. */
	const char *const names[] = {
		"REAL_AS_FLOAT",
		"PIPES_AS_CONCAT",
		"ANSI_QUOTES",
		"IGNORE_SPACE",
		[5] = "ONLY_FULL_GROUP_BY",
		"NO_UNSIGNED_SUBTRACTION",
		"NO_DIR_IN_CREATE",
		[9] = "ORACLE",
		[18] = "ANSI",
		"NO_AUTO_VALUE_ON_ZERO",
		"NO_BACKSLASH_ESCAPES",
		"STRICT_TRANS_TABLES",
		"STRICT_ALL_TABLES",
		"NO_ZERO_IN_DATE",
		"NO_ZERO_DATE",
		"ALLOW_INVALID_DATES",
		"ERROR_FOR_DIVISION_BY_ZERO",
		"TRADITIONAL",
		"NO_AUTO_CREATE_USER",
		"HIGH_NOT_PRECEDENCE",
		"NO_ENGINE_SUBSTITUTION",
		"PAD_CHAR_TO_FULL_LENGTH",
		source == FLAVOR_MYSQL ? "TIME_TRUNCATE_FRACTIONAL" : "EMPTY_STRING_IS_NULL",
		"SIMULTANEOUS_ASSIGNMENT",
		"TIME_ROUND_FRACTIONAL",
	};

	for (size_t i = 0, n = 0; i < sizeof names / sizeof names[0]; i++) {
		if (sql_mode >> i & 1 && names[i])
			buf_printf(b, n++ ? ",%s" : "%s", names[i]);
	}
}
