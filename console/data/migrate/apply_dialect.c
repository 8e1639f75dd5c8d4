#include "console/data/migrate/apply_dialect.h"

#include "common/mysql/encoding.h"
#include "console/text/text.h"

#include <stdlib.h>

#define QUARTER_SECONDS (91 * 86400)

struct adapter {
	struct destination *d;
	const struct source_change *c;
	const struct ast *statement;
	enum flavor from, to;
	char table[REMOTE_NAME_SIZE];
	struct remote source; /* opened when it is needed */
	struct buf *out;
	/* How many bytes of the statement's text have been copied to `out` or left out. */
	size_t copied;
	/* The source's time zone has daylight saving time, and the target's does not. */
	bool zone_varies;
	uint64_t checks;  /* the last number in a check's name */
	struct err error; /* the first one */
};

/* `words` begins and ends with a space. */
static bool is_among(struct slice name, const char *words)
{
	char word[REMOTE_NAME_SIZE];

	snprintf(word, sizeof word, " %.*s ", (int)name.n, (const char *)name.p);
	return strcasestr(words, word);
}

static void refuse(struct adapter *a, const char *reason)
{
	if (!a->error.code)
		err_set(&a->error, ERR_REFUSED, "%s", reason);
}

/* Copies the text up to `at`, and leaves out n bytes. Edits come in the order of the text. */
static struct buf *edit(struct adapter *a, size_t at, size_t n)
{
	if (at > a->copied)
		buf_append(a->out, a->c->sql.p + a->copied, at - a->copied);
	if (at + n > a->copied)
		a->copied = at + n;
	return a->out;
}

static struct buf *after(struct adapter *a, const struct ast *x)
{
	return edit(a, x->at + x->n, 0);
}

static bool has_source(struct adapter *a)
{
	return !a->error.code && (a->source.link.connection ||
				  !remote_open(&a->source, a->d->m->source, NULL, &a->error));
}

/* The format takes the name of the altered table, and may then take that of the column. */
static uint64_t ask_target(struct adapter *a, const char *format, const struct ast *column)
{
	char name[REMOTE_NAME_SIZE] = "";
	uint64_t number = 0;

	if (column)
		apply_dialect_name(a->c, column, name);
	if (!a->error.code && a->statement->kind == AST_ALTER_TABLE)
		remote_count(&a->d->remote, &number, &a->error, format, a->table, name);
	return number;
}

#define OF_TABLE " WHERE table_schema = DATABASE() AND table_name = %Q"

void apply_dialect_name(const struct source_change *c, const struct ast *x,
			char ret_name[REMOTE_NAME_SIZE])
{
	const char *encoding = apply_dialect_encoding(c);
	struct buf name;

	buf_init(&name, REMOTE_SQL_BYTES_MAX);
	if (encoding)
		encoding_read(encoding, x->text, &name);
	slice_copy(encoding ? buf_slice(&name) : x->text, ret_name, REMOTE_NAME_SIZE);
	buf_done(&name);
}

const char *apply_dialect_encoding(const struct source_change *c)
{
	const char *encoding = NULL;

	if (c->session.client_charset)
		encoding_named(slice_str(c->session.client_charset), &encoding);
	return encoding;
}

/* --- the session --- */

static void adapt_modes(struct adapter *a, struct text modes)
{
	static const char common[] =
		" REAL_AS_FLOAT PIPES_AS_CONCAT ANSI_QUOTES IGNORE_SPACE ONLY_FULL_GROUP_BY ANSI "
		"NO_UNSIGNED_SUBTRACTION NO_DIR_IN_CREATE NO_AUTO_VALUE_ON_ZERO TRADITIONAL "
		"NO_BACKSLASH_ESCAPES STRICT_TRANS_TABLES STRICT_ALL_TABLES NO_ZERO_IN_DATE "
		"NO_ZERO_DATE ALLOW_INVALID_DATES ERROR_FOR_DIVISION_BY_ZERO HIGH_NOT_PRECEDENCE "
		"NO_ENGINE_SUBSTITUTION PAD_CHAR_TO_FULL_LENGTH ";
	const char *all = a->c->session.sql_mode ? a->c->session.sql_mode : REMOTE_SQL_MODE;
	const char *comma = "";

	for (const char *p = all; *p; p += *p == ',') {
		struct slice mode = slice_of(p, strcspn(p, ","));
		if (is_among(mode, common) ||
		    (a->to != FLAVOR_MARIADB && slice_is(mode, "TIME_TRUNCATE_FRACTIONAL")) ||
		    (a->to != FLAVOR_MYSQL &&
		     is_among(mode, " NO_AUTO_CREATE_USER SIMULTANEOUS_ASSIGNMENT "))) {
			text_put(&modes, "%s%.*s", comma, (int)mode.n, p);
			comma = ",";
		} else if (is_among(mode, " ORACLE MAXDB EMPTY_STRING_IS_NULL ")) {
			refuse(a, "its sql_mode gives types or literals another meaning");
		}
		p += mode.n;
	}
	/* By default, only MariaDB truncates the values of a column that gets fewer digits. */
	if (a->statement->kind != AST_ALTER_TABLE || strstr(all, "_FRACTIONAL"))
		return;
	if (a->from == FLAVOR_MARIADB)
		text_put(&modes, "%sTIME_TRUNCATE_FRACTIONAL", comma);
	else if (a->to == FLAVOR_MARIADB)
		text_put(&modes, "%sTIME_ROUND_FRACTIONAL", comma);
}

static long system_offset_minutes(struct adapter *a, uint64_t seconds)
{
	uint64_t minutes = 0;

	if (has_source(a))
		remote_count(&a->source, &minutes, &a->error,
			     "SELECT TIMESTAMPDIFF(MINUTE, FROM_UNIXTIME(%U), "
			     "CONVERT_TZ(FROM_UNIXTIME(%U), '+00:00', 'SYSTEM'))",
			     seconds, seconds);
	return (long)minutes;
}

/* A server does not tell the name of its machine's zone, so that becomes an offset. */
static void adapt_zone(struct adapter *a, struct text zone)
{
	const char *name = a->c->session.time_zone;
	uint64_t seconds = a->c->session.time_us / 1000000;
	long minutes = 0;

	if (name && !is_among(slice_str(name), " SYSTEM UTC ")) {
		text_put(&zone, "%s", name);
		return;
	}
	if (name && a->from != FLAVOR_DROVER && slice_is(slice_str(name), "SYSTEM")) {
		minutes = system_offset_minutes(a, seconds);
		for (unsigned i = 1; i < 4; i++)
			a->zone_varies |=
				minutes != system_offset_minutes(a, seconds + i * QUARTER_SECONDS);
	}
	text_put(&zone, "%c%02ld:%02ld", minutes < 0 ? '-' : '+', labs(minutes) / 60,
		 labs(minutes) % 60);
}

/* --- values that the statement computes --- */

static bool is_unrepeatable(const struct adapter *a, const struct ast *x)
{
	static const char varying[] =
		" rand random_bytes uuid uuid_short uuid_v4 uuid_v7 sys_guid sysdate connection_id "
		"user current_user session_user system_user current_role version encrypt ";
	static const char clocks[] =
		" now current_timestamp localtime localtimestamp curdate current_date curtime "
		"current_time utc_date utc_time utc_timestamp unix_timestamp ";
	bool found =
		x->kind == AST_VARIABLE || x->kind == AST_SYSTEM ||
		(x->kind == AST_CALL && (is_among(x->text, varying) ||
					 (!a->c->session.time_us && is_among(x->text, clocks))));

	for (x = x->first; x && !found; x = x->next)
		found = is_unrepeatable(a, x);
	return found;
}

static bool fills_unrepeatably(struct adapter *a, const struct ast *column, const struct ast *old)
{
	const char *modes = a->c->session.sql_mode;
	const struct ast *value = ast_option(column, W_DEFAULT);
	bool numbered = ast_option(column, W_AUTO_INCREMENT) || ast_option(column, W_SERIAL) ||
			column->first->word == W_SERIAL;

	if (!old)
		return (numbered || (value && is_unrepeatable(a, value))) &&
		       ask_target(a, "SELECT 1 FROM %N LIMIT 1", NULL);
	if (numbered)
		return ask_target(a, "SELECT 1 FROM %N WHERE %N IS NULL LIMIT 1", old) ||
		       (!(modes && strstr(modes, "NO_AUTO_VALUE_ON_ZERO")) &&
			ask_target(a, "SELECT 1 FROM %N WHERE %N = 0 LIMIT 1", old));
	/* A server replaces NULL with the current time here, and drover does not. */
	const struct ast *null = ast_option(column, W_NULL);
	return column->first->word == W_TIMESTAMP && null && null->flags & AST_F_NOT &&
	       ask_target(a, "SELECT 1 FROM %N WHERE %N <=> NULL LIMIT 1", old);
}

static void check_column(struct adapter *a, const struct ast *column, const struct ast *parent)
{
	const struct ast *null = ast_option(column, W_NULL);
	const struct ast *old = parent->kind == AST_CHANGE   ? parent
				: parent->kind == AST_MODIFY ? column
							     : NULL;
	bool is_timestamp = column->first->word == W_TIMESTAMP;

	if (fills_unrepeatably(a, column, old))
		refuse(a, "it fills rows with values that are not in the log");
	if (is_timestamp && a->c->session.implicit_timestamp_defaults &&
	    (!null || (null->flags & AST_F_NOT && !ast_option(column, W_DEFAULT))))
		refuse(a, "it depends on explicit_defaults_for_timestamp = OFF");
	if (old && a->zone_varies &&
	    is_timestamp != ask_target(a,
				       "SELECT data_type = 'timestamp' FROM "
				       "information_schema.columns" OF_TABLE
				       " AND column_name = %Q",
				       old))
		refuse(a, "it converts values in the time zone SYSTEM, whose rules are not known");
}

/* --- the text --- */

/* Appends the source's default collation for utf8mb4. The other character sets have the same
 * default on all servers. */
static void put_default_collation(struct adapter *a, const struct ast *charset, struct buf *b)
{
	struct remote_rows row;

	if (!charset || !slice_is(charset->first->text, "utf8mb4") || !has_source(a))
		return;
	if (!remote_query(&a->source, &row, &a->error,
			  "SELECT COLLATION(CONVERT('' USING utf8mb4))"))
		remote_format(b, " COLLATE %N ", remote_text(&row, 0, 0));
	remote_rows_done(&row);
}

/* Whether the source names unnamed CHECK constraints as MySQL does, but the target does not. */
static bool names_checks(struct adapter *a)
{
	uint64_t compat = 0;

	if (a->to == FLAVOR_MARIADB && has_source(a))
		remote_count(&a->source, &compat, &a->error, "SELECT VERSION() LIKE '8.4.%%'");
	return compat;
}

static void put_check(struct adapter *a, const struct ast *check)
{
	struct buf name;

	buf_init(&name, REMOTE_SQL_BYTES_MAX);
	if (check->text.n) {
		buf_append(&name, check->text.p, check->text.n);
	} else {
		if (a->checks == 0)
			a->checks = ask_target(
				a,
				"SELECT MAX(SUBSTRING_INDEX(constraint_name, '_', -1) + 0) "
				"FROM information_schema.table_constraints" OF_TABLE
				" AND INSTR(constraint_name, CONCAT(table_name, '_chk_')) = 1",
				NULL);
		buf_append(&name, a->statement->first->text.p, a->statement->first->text.n);
		remote_format(&name, "_chk_%U", ++a->checks);
	}
	remote_format(a->out, " CONSTRAINT %N ", buf_str(&name));
	buf_append(a->out, a->c->sql.p + check->at, check->n);
	buf_done(&name);
}

/* MySQL 8 ignores REFERENCES after a column, and MariaDB takes no name for a CHECK there. */
static bool leaves_column(struct adapter *a, const struct ast *x)
{
	const struct migration *m = a->d->m;
	const struct side *server = migration_exports(m) ? m->target : m->source;

	if (x->kind == AST_REFERENCES)
		return server->flavor == FLAVOR_MYSQL && server->version < 90000;
	return x->kind == AST_CHECK && (x->text.n ? a->to == FLAVOR_MARIADB : names_checks(a));
}

static void adapt_column(struct adapter *a, const struct ast *column, const struct ast *parent)
{
	const struct ast *type = column->first, *last = type;
	bool is_text = type->word == W_JSON && a->from == FLAVOR_MARIADB;
	bool is_action = parent != a->statement && parent->at + parent->n == column->at + column->n;
	char name[REMOTE_NAME_SIZE];

	slice_copy(column->text, name, sizeof name);
	if (is_text)
		buf_put_text(edit(a, type->at, type->n), "LONGTEXT");
	if (is_text && !ast_option(column, W_COLLATE))
		buf_put_text(a->out, " COLLATE utf8mb4_bin");
	else if (!ast_option(column, W_COLLATE) && !(type->flags & AST_F_BINARY))
		put_default_collation(a, ast_option(type, W_CHARSET), after(a, type));
	for (const struct ast *x = type->next; x && x->kind != AST_PLACE; last = x, x = x->next) {
		size_t at = last->at + last->n;
		if (leaves_column(a, x))
			buf_put_text(edit(a, at, x->at + x->n - at), " ");
	}
	if (is_text && !ast_find(column, AST_CHECK))
		remote_format(after(a, last), " CHECK (json_valid(%N))", name);
	for (const struct ast *x = type->next; x && a->from == FLAVOR_DROVER; x = x->next) {
		if (!leaves_column(a, x))
			continue;
		buf_put_text(after(a, column), is_action ? ", ADD" : ",");
		if (x->kind == AST_CHECK) {
			put_check(a, x);
		} else {
			remote_format(a->out, " FOREIGN KEY (%N) ", name);
			buf_append(a->out, a->c->sql.p + x->at, x->n);
		}
	}
}

const struct ast *apply_dialect_late_rename(const struct destination *d,
					    const struct ast *statement)
{
	const struct ast *rename = NULL;

	if (d->m->target->flavor != FLAVOR_MARIADB || statement->kind != AST_ALTER_TABLE)
		return NULL;
	for (const struct ast *x = statement->first; x; x = x->next)
		if (x->kind == AST_RENAME && x->word == W_TABLE)
			rename = x;
	return rename && statement->first->next->next ? rename : NULL;
}

static void adapt_children(struct adapter *a, const struct ast *parent)
{
	for (const struct ast *x = parent->first; x; x = x->next) {
		enum word option = x->kind == AST_OPTION ? x->word : 0;
		if (x->kind == AST_COLUMN_DEF) {
			check_column(a, x, parent);
			adapt_column(a, x, parent);
		} else if (x->kind == AST_CHECK && !x->text.n && names_checks(a)) {
			edit(a, x->at, x->n);
			put_check(a, x);
		} else if (option == W_CHARSET && !ast_option(parent, W_COLLATE)) {
			put_default_collation(a, x, after(a, x));
		} else if (option == W_ALGORITHM || option == W_LOCK) {
			buf_put_text(edit(a, x->first->at, x->first->n), "DEFAULT");
		} else if (x->kind == AST_RENAME && x->word == W_TABLE &&
			   apply_dialect_late_rename(a->d, parent)) {
			buf_put_text(edit(a, x->at, x->n), "ALGORITHM = DEFAULT"); /* no action */
		} else if (x->kind != AST_CAST && x->kind != AST_PARTITIONED) {
			adapt_children(a, x);
		}
	}
}

static void check_table(struct adapter *a)
{
	const struct ast *x = a->statement, *engine = ast_option(x, W_ENGINE);

	if (ast_find_query(x))
		refuse(a, "it fills rows with values that are not in the log");
	if (x->flags & AST_F_IGNORE && ask_target(a, "SELECT 1 FROM %N LIMIT 1", NULL))
		refuse(a, "the log does not say which rows ALTER IGNORE has removed");
	if (ast_has(x, a->from == FLAVOR_MYSQL ? AST_FOREIGN : AST_REFERENCES) &&
	    (engine ? !slice_is(engine->first->text, "InnoDB")
		    : ask_target(
			      a,
			      "SELECT engine <> 'InnoDB' FROM information_schema.tables" OF_TABLE,
			      NULL)))
		refuse(a, "the table's engine ignores foreign keys, but drover enforces them");
}

static void adapt_text(struct adapter *a, const char *first)
{
	const struct ast *x = a->statement;

	switch (x->kind) {
	case AST_ALTER_TABLE:
	case AST_CREATE_TABLE:
		apply_dialect_name(a->c, x->first, a->table);
		check_table(a);
		if (first[0])
			buf_put_text(edit(a, x->first->next->at, 0), first);
		adapt_children(a, x);
		break;
	case AST_CREATE_INDEX:
	case AST_DROP_INDEX:
	case AST_ALTER_DATABASE:
		adapt_children(a, x);
		break;
	case AST_RENAME_TABLES:
		buf_put_text(edit(a, x->first->at, 0), first);
		break;
	case AST_DROP_OBJECTS: /* MariaDB can stop between two tables */
		if (x->word == W_DATABASE)
			refuse(a, "it drops the database");
		if (!(x->flags & AST_F_IF_EXISTS))
			buf_put_text(edit(a, x->first->at, 0), " IF EXISTS ");
		break;
	case AST_CREATE_DATABASE:
		if (!(x->flags & AST_F_IF_NOT_EXISTS))
			refuse(a, "it replaces the database");
		break;
	case AST_OTHER:
		refuse(a, "drover has no such objects");
		break;
	default:
		break;
	}
	edit(a, a->c->sql.n, 0);
}

int apply_dialect_adapt(struct destination *d, const struct source_change *c,
			const struct ast *statement, const char *first,
			struct adapted_change *ret_change, struct err *e)
{
	struct adapter a = {.d = d,
			    .c = c,
			    .statement = statement,
			    .from = d->m->source->flavor,
			    .to = d->m->target->flavor,
			    .out = &ret_change->sql};

	adapt_modes(&a, text_in(ret_change->sql_mode, sizeof ret_change->sql_mode));
	adapt_zone(&a, text_in(ret_change->time_zone, sizeof ret_change->time_zone));
	adapt_text(&a, first);
	if (strlen(buf_str(a.out)) != a.out->len)
		refuse(&a, "its text is too long or has a zero byte");
	remote_close(&a.source);
	if (a.error.code)
		*e = a.error;
	return a.error.code;
}
