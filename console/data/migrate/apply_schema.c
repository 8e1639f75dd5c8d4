#include "console/data/migrate/apply_schema.h"

#include "common/crc32c.h"
#include "common/mysql/collation.h"
#include "common/mysql/encoding.h"
#include "console/data/migrate/apply_dialect.h"
#include "console/data/migrate/dictionary_text.h"

#include <inttypes.h>

/* The marker (apply_schema.h): the name of a table, or a suffix of a table's comment. */
#define MARKER MIGRATION_TABLE "_before"
#define MARKER_RENAMED MIGRATION_TABLE "_after"
#define CLUSTER_LOCK_SECONDS "2"
#define SHOWN_SQL_BYTES 80
#define NO_OBJECT 1 /* the fingerprint of an object that does not exist */

struct schema_step {
	struct destination *d;
	const struct source_change *c;
	struct remote session; /* holds the lock, and runs the statement */
	struct ast_memory memory;
	struct ast *statement;
	/* The object whose fingerprint is taken. Without a name the statement is always repeated.
	 */
	enum stored_kind kind;
	char name[REMOTE_NAME_SIZE];
	bool marks_table, marks_comment;
	struct buf comment; /* without the marker */
};

static bool defines_column(const struct ast *action, struct slice name)
{
	if (action->kind == AST_RENAME)
		return my_name_eq(action->first->text, name);
	return ast_has_named(action, AST_COLUMN_DEF, name);
}

/* Whether a column gets the name that another one gives up. */
static bool reuses_column_name(const struct ast *alter)
{
	for (const struct ast *x = alter->first; x; x = x->next) {
		if (x->kind != AST_CHANGE && !(x->kind == AST_RENAME && x->word == W_COLUMN))
			continue;
		for (const struct ast *other = alter->first; other; other = other->next) {
			if (other != x && defines_column(other, x->text))
				return true;
		}
	}
	return false;
}

static const struct ast *find_object(struct schema_step *s)
{
	const struct ast *x = s->statement;

	switch (x->kind) {
	case AST_CREATE_TRIGGER:
		s->kind = STORED_TRIGGER;
		return x;
	case AST_EVENT:
		s->kind = STORED_EVENT;
		return x;
	case AST_CREATE_ROUTINE:
		s->kind = x->word == W_FUNCTION ? STORED_FUNCTION : STORED_PROCEDURE;
		return x;
	case AST_CREATE_VIEW:
		s->kind = STORED_VIEW;
		return ast_find(x, AST_TABLE);
	case AST_CREATE_TABLE:
	case AST_ALTER_TABLE:
	case AST_CREATE_INDEX:
	case AST_DROP_INDEX:
		return ast_find(x, AST_TABLE);
	default:
		return NULL;
	}
}

static int parse(struct schema_step *s, struct err *e)
{
	const struct side *source = s->d->m->source;
	struct parse_options o = dictionary_text_options(s->c->session.sql_mode);
	struct ast *second;
	size_t at = 0;

	if (source->flavor == FLAVOR_MYSQL)
		o.mariadb_version = 0;
	int rc = parse_statement(s->c->sql, &o, &at, &s->memory, &s->statement, e);

	if (rc != 1 || parse_statement(s->c->sql, &o, &at, &s->memory, &second, e))
		return err_set(e, ERR_REFUSED, "drover does not know its syntax");
	const struct ast *x = s->statement, *object = find_object(s);

	s->marks_table = x->kind == AST_RENAME_TABLES;
	s->marks_comment = x->kind == AST_ALTER_TABLE && reuses_column_name(x);
	if (s->marks_table)
		strcpy(s->name, MARKER);
	else if (object && !(x->flags & AST_F_OR_REPLACE))
		apply_dialect_name(s->c, object, s->name);
	return 0;
}

/* A restart can change the AUTO_INCREMENT counter, so that is left out. */
static uint64_t hash_table(const char *sql)
{
	static const char counter[] = " AUTO_INCREMENT=";
	const char *options = strstr(sql, "\n) "), *end = sql + strlen(sql);
	const char *gap = options ? strstr(options, counter) : NULL;
	const char *rest = gap ? strchrnul(gap + 1, ' ') : end;
	size_t before = (size_t)((gap ? gap : end) - sql), after = (size_t)(end - rest);

	return (uint64_t)(before + after) << 32 | crc32c(crc32c(0, sql, before), rest, after);
}

/* Of objects other than tables it only says whether they exist. */
static int read_fingerprint(struct schema_step *s, uint64_t *ret_fingerprint, struct err *e)
{
	enum { NO_TABLE = 1146, NO_ROUTINE = 1305, NO_TRIGGER = 1360, NO_EVENT = 1539 };
	struct remote_rows row;

	*ret_fingerprint = NO_OBJECT;
	if (!s->name[0])
		return 0;
	if (remote_query(&s->d->remote, &row, e, "SHOW CREATE %s %N", dictionary_kind_name(s->kind),
			 s->name)) {
		unsigned n = e->detail.number;
		return n == NO_TABLE || n == NO_ROUTINE || n == NO_TRIGGER || n == NO_EVENT
			       ? 0
			       : e->code;
	}
	*ret_fingerprint =
		s->kind == STORED_TABLE ? hash_table(remote_text(&row, 0, 1)) : NO_OBJECT + 1;
	remote_rows_done(&row);
	return 0;
}

static int lock(struct schema_step *s, struct err *e)
{
	struct destination *d = s->d;
	char name[REMOTE_NAME_SIZE];
	uint64_t granted;

	if (remote_open(&s->session, d->m->target, d->name, e))
		return e->code;
	if (migration_exports(d->m))
		return dictionary_lock(&s->session, d->name, e);
	snprintf(name, sizeof name, MIGRATION_TABLE " %08x", crc32c(0, d->name, strlen(d->name)));
	if (remote_count(&s->session, &granted, e, "SELECT GET_LOCK(%Q, " CLUSTER_LOCK_SECONDS ")",
			 name))
		return e->code;
	if (!granted)
		return err_set(e, ERR_BUSY, "an earlier run is still changing the schema of %s",
			       d->name);
	/* An earlier run's statement may still be pending although its session has ended. It cannot
	 * take effect after another schema change, so this makes a harmless one. */
	if (d->applied.fingerprint)
		return remote_run(
			&s->session, e,
			"CREATE TABLE IF NOT EXISTS %N(id INT PRIMARY KEY); DROP TABLE %N",
			MARKER_RENAMED, MARKER_RENAMED);
	return 0;
}

/* Appends the part of the statement that removes the marker. */
static int put_unmarking(struct schema_step *s, struct buf *b, struct err *e)
{
	const char *encoding = apply_dialect_encoding(s->c);
	struct remote_rows row;
	struct buf literal;

	if (s->marks_table)
		buf_put_text(b, " " MARKER " TO " MARKER_RENAMED ", ");
	if (!s->marks_comment)
		return 0;
	if (remote_query(&s->d->remote, &row, e,
			 "SELECT table_comment FROM information_schema.tables "
			 "WHERE table_schema = %Q AND table_name = %Q",
			 s->d->name, s->name))
		return e->code;
	struct slice comment = slice_str(remote_text(&row, 0, 0));

	comment.n -= slice_ends(comment, MARKER) ? strlen(MARKER) : 0;
	buf_append(&s->comment, comment.p, comment.n);
	buf_init(&literal, REMOTE_SQL_BYTES_MAX);
	struct buf *to = encoding ? &literal : b;

	buf_put_text(b, " COMMENT ");
	if (dictionary_text_options(s->c->session.sql_mode).modes & PARSE_NO_BACKSLASH_ESCAPES)
		buf_put_quoted(to, '\'', comment);
	else
		remote_put_string(to, comment);
	if (encoding)
		encoding_write(encoding, buf_slice(&literal), b);
	buf_put_text(b, ", ");
	buf_done(&literal);
	remote_rows_done(&row);
	return 0;
}

static int set_marker(struct schema_step *s, bool present, struct err *e)
{
	size_t length = s->comment.len;

	if (s->marks_table)
		return remote_run(&s->session, e,
				  present ? "CREATE TABLE IF NOT EXISTS %N(id INT PRIMARY KEY) "
					    "ENGINE = InnoDB"
					  : "DROP TABLE IF EXISTS %N",
				  MARKER);
	if (!s->marks_comment)
		return 0;
	buf_put_text(&s->comment, present ? MARKER : "");
	int rc = remote_run(&s->session, e, "ALTER TABLE %N COMMENT %Q", s->name,
			    buf_str(&s->comment));

	buf_cut(&s->comment, length);
	return rc;
}

static int execute(struct schema_step *s, struct adapted_change *change, struct err *e)
{
	const struct source_session *from = &s->c->session;
	const struct migration *m = s->d->m;
	struct stored_object o = {.kind = s->kind,
				  .name = s->name,
				  .sql = (char *)buf_str(&change->sql),
				  .sql_mode = change->sql_mode,
				  .time_zone = change->time_zone,
				  .client_charset = (char *)from->client_charset,
				  .connection_collation = (char *)from->connection_collation};
	char seconds[32];

	snprintf(seconds, sizeof seconds, "%" PRIu64 ".%06" PRIu64, from->time_us / 1000000,
		 from->time_us % 1000000);
	if (remote_run(
		    &s->session, e, "SET timestamp = %s, foreign_key_checks = %U, %s", seconds,
		    (uint64_t)s->c->checks_foreign_keys,
		    migration_exports(m)
			    ? "explicit_defaults_for_timestamp = 1, default_storage_engine = InnoDB"
			    : "max_statement_time = 600") ||
	    dictionary_use_rules(&s->session, m->source, e))
		return e->code;
	return dictionary_create(&s->session, &o, e);
}

static int run_marked(struct schema_step *s, struct adapted_change *change, struct err *e)
{
	struct destination *d = s->d;
	struct err rejection;

	if (set_marker(s, true, e) || read_fingerprint(s, &d->applied.fingerprint, e) ||
	    destination_store(d, e))
		return e->code;
	if (!execute(s, change, &rejection))
		return 0;
	/* The statement was rejected, so clear the fingerprint. Otherwise the next run would take a
	 * manual change by the operator for the statement's effect. */
	if (!remote_may_retry(&rejection)) {
		d->applied.fingerprint = 0;
		if (destination_store(d, e) || set_marker(s, false, e))
			return e->code;
	}
	*e = rejection;
	return e->code;
}

static int run_once(struct schema_step *s, struct err *e)
{
	struct destination *d = s->d;
	struct adapted_change change;
	struct buf unmarking;
	uint64_t fingerprint = 0;

	if (parse(s, e) || (d->applied.fingerprint && read_fingerprint(s, &fingerprint, e)))
		return e->code;
	if (fingerprint != d->applied.fingerprint)
		return 0;
	d->applied.fingerprint = 0;
	if (fingerprint && destination_store(d, e))
		return e->code;
	buf_init(&change.sql, REMOTE_SQL_BYTES_MAX);
	buf_init(&unmarking, REMOTE_SQL_BYTES_MAX);
	bool failed = put_unmarking(s, &unmarking, e) ||
		      apply_dialect_adapt(d, s->c, s->statement, buf_str(&unmarking), &change, e) ||
		      run_marked(s, &change, e);

	buf_done(&unmarking);
	buf_done(&change.sql);
	return failed ? e->code : 0;
}

/* An earlier run may have done it already, and then the old name is gone. */
static int rename_late(struct schema_step *s, struct err *e)
{
	const struct ast *rename = apply_dialect_late_rename(s->d, s->statement);
	char name[REMOTE_NAME_SIZE];
	uint64_t fingerprint = NO_OBJECT;

	if (rename && read_fingerprint(s, &fingerprint, e))
		return e->code;
	if (fingerprint == NO_OBJECT)
		return 0;
	apply_dialect_name(s->c, rename->first, name);
	return remote_run(&s->session, e, "ALTER TABLE %N RENAME TO %N", s->name, name);
}

static int explain(const struct schema_step *s, struct err *e)
{
	struct source_position at = s->d->applied.position;
	struct slice sql = s->c->sql;
	const struct err cause = *e;

	if (remote_may_retry(e))
		return e->code;
	return err_set(e, ERR_REFUSED,
		       "cannot apply the schema change of %s after %s (%.*s%s): %.180s; make an "
		       "equivalent change and continue with --skip-schema-change %" PRIu64
		       ":%" PRIu64 ", or copy again with --restart",
		       s->d->name, bookmark_position_text(at).text,
		       (int)(sql.n < SHOWN_SQL_BYTES ? sql.n : SHOWN_SQL_BYTES),
		       (const char *)sql.p, sql.n > SHOWN_SQL_BYTES ? "..." : "", cause.text,
		       at.file, at.offset);
}

int apply_schema_clean_up(struct destination *d, struct err *e)
{
	return remote_run(&d->remote, e, "DROP TABLE IF EXISTS %N", MARKER_RENAMED);
}

int apply_schema_change(struct destination *d, const struct source_change *c, struct err *e)
{
	struct schema_step s = {.d = d, .c = c};
	bool skipped =
		d->m->skipped.offset && !position_compare(d->m->skipped, d->applied.position);
	/* Writing the bookmark checks that this command still has the claim. It is done under the
	 * lock, so that a command that takes over later cannot change the schema meanwhile. */
	int rc = lock(&s, e) ? e->code : destination_store(d, e);

	buf_init(&s.comment, REMOTE_SQL_BYTES_MAX);
	if (rc == 0 && !skipped && (run_once(&s, e) || rename_late(&s, e)))
		rc = explain(&s, e);
	if (rc == 0 && (skipped || s.kind >= STORED_TRIGGER))
		rc = dictionary_guard(&s.session, d->name, e);
	if (rc == 0) {
		d->applied.parts++;
		d->applied.fingerprint = 0;
		rc = destination_store(d, e);
	}
	if (rc == 0 && s.marks_table)
		rc = apply_schema_clean_up(d, e);
	remote_close(&s.session);
	ast_release(&s.memory);
	buf_done(&s.comment);
	return rc;
}
