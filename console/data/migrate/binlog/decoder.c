#include "console/data/migrate/binlog/decoder.h"

#include "common/array.h"
#include "common/utf8.h"
#include "console/data/migrate/binlog/rows.h"
#include "console/data/migrate/binlog/statement.h"

#include <xxhash.h>

#define TABLES_MAX 4096	  /* of one statement */
#define PREPARED_MAX 4096 /* the commit of a further XA transaction is refused */
#define TABLE_ID_BYTES 6
#define BIT(database) (UINT64_C(1) << (database))

enum { ENDS_STATEMENT = 1, NO_FOREIGN_KEY_CHECKS = 2 }; /* flags of a row event */

struct mapped_table {
	uint64_t id;
	int database; /* index in the migration; -1: not migrated */
	char name[REMOTE_NAME_SIZE];
	struct binlog_table table;
};

struct binlog_transaction {
	enum { OUTSIDE, ONE_STATEMENT, UNTIL_COMMIT } extent;
	bool ends; /* SOURCE_COMMIT has yet to be returned */
	bool has_changes, xa;
	/* Bit set: databases whose changes were skipped, because the transaction precedes their
	 * start positions. */
	uint64_t skipped;
	uint64_t xid, time_us;
};

struct binlog_decoder {
	const struct migration *m;
	struct positions from;
	struct binlog_source *source;
	changes_describe *describe;
	void *ctx;

	struct binlog_events events;
	struct binlog_event event;
	/* Bit set: databases whose start positions have been reached. */
	uint64_t active;
	/* Bit set: databases that have passed check_isolated() since the last DDL. */
	uint64_t isolated;
	bool logs_temporary_tables;
	struct binlog_transaction transaction;
	struct {
		uint64_t xid, databases;
	} prepared[PREPARED_MAX];
	size_t prepared_n;

	/* The tables mapped for the current statement, and the table of the current row event. */
	struct mapped_table *tables, *table;
	size_t tables_n;
	unsigned row_flags;
	struct binlog_rows rows;

	struct binlog_query query; /* in UTF-8 */
	struct slice sql;	   /* in `charset` */
	const char *charset;
	/* Bit set: databases for which SOURCE_SCHEMA has yet to be returned. */
	uint64_t changed;
	struct buf inflated, converted, text, sql_mode;
};

struct binlog_decoder *binlog_decoder_new(const struct migration *m, const struct positions *from,
					  struct binlog_source *source, changes_describe *describe,
					  void *ctx)
{
	struct binlog_decoder *d = calloc(1, sizeof *d);

	if (!d)
		return NULL;
	d->m = m;
	d->from = *from;
	d->source = source;
	d->describe = describe;
	d->ctx = ctx;
	binlog_rows_init(&d->rows, &source->charsets);
	buf_init(&d->text, BINLOG_BYTES_MAX);
	d->inflated = d->converted = d->sql_mode = d->text;
	return d;
}

static void forget_tables(struct binlog_decoder *d)
{
	while (d->tables_n)
		free(d->tables[--d->tables_n].table.columns);
	d->row_flags = 0;
}

void binlog_decoder_free(struct binlog_decoder *d)
{
	if (!d)
		return;
	forget_tables(d);
	free(d->tables);
	binlog_events_done(&d->events);
	binlog_rows_done(&d->rows);
	buf_done(&d->inflated);
	buf_done(&d->converted);
	buf_done(&d->text);
	buf_done(&d->sql_mode);
	free(d);
}

void binlog_decoder_feed(struct binlog_decoder *d, struct slice event)
{
	d->events.input = event;
}

void binlog_decoder_reconnect(struct binlog_decoder *d)
{
	d->events.checksums = false;
}

struct source_position binlog_decoder_position(const struct binlog_decoder *d)
{
	return d->events.before;
}

static int refuse_xa(struct err *e)
{
	return err_set(e, ERR_REFUSED,
		       "XA transactions cannot be followed; use ordinary transactions");
}

static int in_table(const struct binlog_decoder *d, const struct mapped_table *t, struct err *e)
{
	return err_wrap(e, "table %s.%s", d->m->databases[t->database], t->name);
}

static struct slice take_name(struct rd *r)
{
	struct slice name = rd_take(r, rd_u8(r));

	rd_u8(r);
	return name;
}

static int on_table_map(struct binlog_decoder *d, struct rd *r, struct err *e)
{
	if (d->row_flags & ENDS_STATEMENT)
		forget_tables(d);
	if (d->tables_n == TABLES_MAX || !ARRAY_GROW(d->tables, d->tables_n))
		return err_set(e, ERR_REFUSED, "a statement changes too many tables");
	struct mapped_table *t = &d->tables[d->tables_n++];
	*t = (struct mapped_table){.id = binlog_little_endian(r, TABLE_ID_BYTES), .database = -1};
	rd_u16(r); /* flags */
	struct slice database = take_name(r), name = take_name(r);
	if (!rd_ok(r) || d->transaction.extent != UNTIL_COMMIT)
		return binlog_malformed("a table map", e);
	slice_copy(name, t->name, sizeof t->name);
	for (size_t i = 0; i < d->m->databases_n && !slice_begins(name, MIGRATION_TABLE); i++) {
		if (binlog_is_database(database, d->m->databases[i], d->source->folds_case))
			t->database = (int)i;
	}
	if (t->database >= 0 && d->active & BIT(t->database) && binlog_table_read(&t->table, r, e))
		return in_table(d, t, e);
	return 0;
}

static int on_rows(struct binlog_decoder *d, struct rd *r, struct err *e)
{
	uint64_t id = binlog_little_endian(r, TABLE_ID_BYTES);
	size_t n = d->tables_n;

	d->row_flags = rd_u16(r);
	while (n && d->tables[n - 1].id != id)
		n--;
	if (!n)
		return binlog_malformed("a row event", e);
	const struct mapped_table *t = d->table = &d->tables[n - 1];
	if (t->database < 0)
		return 0;
	if (!(d->active & BIT(t->database))) {
		d->transaction.skipped |= BIT(t->database);
		return 0;
	}
	if (d->transaction.xa ? refuse_xa(e) : binlog_rows_begin(&d->rows, &t->table, &d->event, e))
		return in_table(d, t, e);
	return 0;
}

static int next_row(struct binlog_decoder *d, struct source_change *c, struct err *e)
{
	struct mapped_table *t = d->table;
	const struct relation *relation = NULL;

	c->kind = SOURCE_ROW;
	c->database = (size_t)t->database;
	c->table = t->name;
	c->checks_foreign_keys = !(d->row_flags & NO_FOREIGN_KEY_CHECKS);
	d->transaction.has_changes = true;
	if (d->describe(d->ctx, c->database, t->name, &relation, e))
		return e->code;
	if (binlog_table_describe(&t->table, relation, d->m->source->flavor, e) ||
	    binlog_rows_next(&d->rows, &t->table, c, e))
		return in_table(d, t, e);
	return BINLOG_HAS_CHANGE;
}

static int read_query(struct binlog_decoder *d, struct err *e)
{
	struct binlog_query *q = &d->query;

	if (binlog_query_read(q, &d->event, d->m->source, e))
		return e->code;
	if (d->event.type == BINLOG_COMPRESSED_QUERY) {
		if (binlog_inflate(q->sql, &d->inflated, e))
			return e->code;
		q->sql = buf_slice(&d->inflated);
	}
	d->sql = q->sql;
	d->charset = d->source->collation(d->source->ctx, q->client_collation, true);
	if (slice_is_ascii(q->sql) || !d->charset || !strncmp(d->charset, "utf8", 4) ||
	    !strcmp(d->charset, "binary"))
		return 0;
	/* The definition for a CREATE TABLE … SELECT is UTF-8, whatever the event says. */
	if (d->transaction.extent == UNTIL_COMMIT && slice_begins(q->sql, "CREATE ") &&
	    utf8_sound(q->sql) == q->sql.n) {
		d->charset = "utf8mb4";
		return 0;
	}
	buf_trim(&d->converted, BINLOG_KEEP_BYTES);
	if (binlog_to_utf8(&d->source->charsets, d->charset, q->sql, &d->converted, e) < 0)
		return e->code;
	q->sql = buf_slice(&d->converted);
	return buf_ok(&d->converted) ? 0 : binlog_too_large(e);
}

static enum binlog_effect effect_on(struct binlog_decoder *d, size_t database)
{
	return binlog_statement_effect(&d->query, d->m->databases[database], d->source->folds_case,
				       &d->text);
}

static int check_statement(struct binlog_decoder *d, size_t database, struct err *e)
{
	static const char *const refusals[] = {
		[LOGGED_WRITE] = "a write was logged as a statement; set binlog_format = ROW for "
				 "all sessions",
		[LOGGED_DROP_DATABASE] = "it was dropped",
		[LOGGED_ACROSS] = "a schema change involves another database too",
		[LOGGED_MOVES_ROWS] = "a change of a partition or tablespace has added or removed "
				      "rows that are not logged",
	};
	enum binlog_effect effect = effect_on(d, database);

	d->logs_temporary_tables |= effect == LOGGED_TEMPORARY;
	if (!(d->active & BIT(database))) {
		if (effect != LOGGED_NOTHING)
			d->transaction.skipped |= BIT(database);
	} else if (refusals[effect]) {
		return err_set(e, ERR_REFUSED, "%s", refusals[effect]);
	} else if (effect == LOGGED_WRITE_ELSEWHERE && !(d->isolated & BIT(database))) {
		d->isolated |= BIT(database);
		return d->source->check_isolated(d->source->ctx, database, e);
	} else if (effect == LOGGED_SCHEMA) {
		if (d->query.error)
			return err_set(e, ERR_REFUSED,
				       "a schema change failed halfway, with error %u",
				       d->query.error);
		/* A logged DROP always says whether its tables are temporary. */
		if (d->logs_temporary_tables && d->event.flags & BINLOG_USES_TEMPORARY &&
		    !slice_begins(d->sql, "DROP TABLE"))
			return err_set(e, ERR_REFUSED,
				       "a schema change may concern a temporary table; set "
				       "binlog_format = ROW for all sessions");
		d->changed |= BIT(database);
	}
	return 0;
}

static int next_schema_change(struct binlog_decoder *d, struct source_change *c, struct err *e)
{
	const struct binlog_source *s = d->source;
	const struct binlog_query *q = &d->query;

	c->kind = SOURCE_SCHEMA;
	c->database = (size_t)__builtin_ctzll(d->changed);
	d->changed &= ~BIT(c->database);
	d->transaction.has_changes = true;
	forget_tables(d);
	effect_on(d, c->database);
	buf_clear(&d->sql_mode);
	binlog_put_sql_mode(q->sql_mode, d->m->source->flavor, &d->sql_mode);
	c->sql = d->text.len ? buf_slice(&d->text) : d->sql;
	c->checks_foreign_keys = q->checks_foreign_keys;
	c->session = (struct source_session){
		.sql_mode = buf_str(&d->sql_mode),
		.time_zone = q->time_zone[0] ? q->time_zone : NULL,
		.client_charset = d->text.len ? "utf8mb4" : d->charset,
		.connection_collation = s->collation(s->ctx, q->connection_collation, false),
		.server_collation = s->collation(s->ctx, q->server_collation, false),
		.time_us = q->time_us,
		.implicit_timestamp_defaults = q->implicit_timestamp_defaults,
	};
	return buf_ok(&d->text) && buf_ok(&d->sql_mode) ? BINLOG_HAS_CHANGE : binlog_too_large(e);
}

static void prepare_xa(struct binlog_decoder *d, bool one_phase)
{
	d->transaction.ends = true;
	if (one_phase || d->prepared_n == PREPARED_MAX)
		return;
	d->prepared[d->prepared_n].xid = d->transaction.xid;
	d->prepared[d->prepared_n++].databases = d->transaction.skipped;
}

static int finish_xa(struct binlog_decoder *d, bool commits, struct err *e)
{
	uint64_t xid = XXH3_64bits(d->text.data, d->text.len);

	d->transaction.ends = true;
	for (size_t i = 0; i < d->prepared_n; i++) {
		if (d->prepared[i].xid != xid)
			continue;
		if (commits && d->prepared[i].databases & d->active)
			return refuse_xa(e);
		d->prepared[i] = d->prepared[--d->prepared_n];
		return 0;
	}
	return commits && d->active ? BINLOG_NEEDS_HISTORY : 0;
}

static int deliver(const struct binlog_decoder *d, enum source_change_kind kind,
		   struct source_change *c)
{
	c->kind = kind;
	return d->active ? BINLOG_HAS_CHANGE : 0;
}

static int on_query(struct binlog_decoder *d, struct source_change *c, struct err *e)
{
	struct binlog_transaction *t = &d->transaction;

	if (read_query(d, e))
		return e->code;
	enum binlog_effect effect = effect_on(d, 0);
	if (effect == LOGGED_BEGIN || effect == LOGGED_XA_START) {
		t->extent = UNTIL_COMMIT;
		t->xa = effect == LOGGED_XA_START;
		return 0;
	}
	t->ends = t->extent != UNTIL_COMMIT || effect == LOGGED_COMMIT || effect == LOGGED_ROLLBACK;
	switch (effect) {
	case LOGGED_COMMIT:
		return 0;
	case LOGGED_ROLLBACK:
		return deliver(d, SOURCE_ROLLBACK_TO, c);
	case LOGGED_SAVEPOINT:
	case LOGGED_ROLLBACK_TO:
		if (!d->text.len) /* an empty name is valid, but would mean the whole transaction */
			buf_put_text(&d->text, MIGRATION_TABLE);
		c->sql = slice_str(buf_str(&d->text));
		return deliver(
			d, effect == LOGGED_SAVEPOINT ? SOURCE_SAVEPOINT : SOURCE_ROLLBACK_TO, c);
	case LOGGED_XA_END:
		t->xid = XXH3_64bits(d->text.data, d->text.len);
		return 0;
	case LOGGED_XA_COMMIT:
	case LOGGED_XA_ROLLBACK:
		return finish_xa(d, effect == LOGGED_XA_COMMIT, e);
	case LOGGED_ACCOUNTS:
		return deliver(d, SOURCE_ACCOUNTS, c);
	default:
		if (t->ends)
			d->isolated = 0;
		for (size_t i = 0; i < d->m->databases_n; i++) {
			if (check_statement(d, i, e))
				return err_wrap(e, "database %s", d->m->databases[i]);
		}
		return 0;
	}
}

static int on_gtid(struct binlog_decoder *d, struct rd *r, struct err *e)
{
	enum { FLAGS_OFFSET = 12, STANDALONE = 1, PREPARES_XA = 64 }; /* MariaDB logs no BEGIN */
	enum { COMMIT_TIME_OFFSET = 42, COMMIT_TIME_BITS = 55 };
	struct binlog_transaction *t = &d->transaction;

	if (t->has_changes)
		return binlog_malformed("a transaction", e);
	*t = (struct binlog_transaction){.extent = ONE_STATEMENT};
	if (d->event.type == BINLOG_MARIADB_GTID) {
		rd_take(r, FLAGS_OFFSET);
		unsigned flags = rd_u8(r);
		t->extent = flags & STANDALONE ? ONE_STATEMENT : UNTIL_COMMIT;
		t->xa = flags & PREPARES_XA;
	} else if (d->event.type != BINLOG_TAGGED_GTID) {
		rd_take(r, COMMIT_TIME_OFFSET);
		t->time_us = binlog_little_endian(r, 7) % BIT(COMMIT_TIME_BITS);
	}
	return 0;
}

/* A position must lie between two transactions of the file in which it was taken. */
static int pass_positions(struct binlog_decoder *d, struct err *e)
{
	const struct binlog_events *s = &d->events;

	for (size_t i = 0; i < d->m->databases_n; i++) {
		struct source_position from = d->from.of[i];
		bool passes = !(d->active & BIT(i)) && position_compare(from, s->after) < 0;
		if ((passes &&
		     (position_compare(from, s->before) || d->transaction.extent != OUTSIDE)) ||
		    (d->event.type == BINLOG_FORMAT && from.file == s->after.file &&
		     from.stamp != s->after.stamp))
			return err_set(e, ERR_REFUSED,
				       "the log was reset or replaced after %s was copied",
				       d->m->databases[i]);
		if (passes)
			d->active |= BIT(i);
	}
	return 0;
}

static bool is_harmless(const struct binlog_event *v)
{
	static const uint8_t types[] = {BINLOG_STOP,	       BINLOG_ROTATE,
					BINLOG_FORMAT,	       BINLOG_INTVAR,
					BINLOG_RAND,	       BINLOG_USER_VAR,
					BINLOG_BEGIN_LOAD,     BINLOG_APPEND_BLOCK,
					BINLOG_DELETE_FILE,    BINLOG_ROWS_QUERY,
					BINLOG_PREVIOUS_GTIDS, BINLOG_VIEW_CHANGE,
					BINLOG_ANNOTATE_ROWS,  BINLOG_CHECKPOINT,
					BINLOG_GTID_LIST,      BINLOG_START_ENCRYPTION};

	return v->flags & BINLOG_IGNORABLE || memchr(types, (int)v->type, sizeof types);
}

static int on_event(struct binlog_decoder *d, struct source_change *c, struct err *e)
{
	struct binlog_transaction *t = &d->transaction;
	struct binlog_event *v = &d->event;

	if (pass_positions(d, e))
		return e->code;
	if (binlog_is_row_event(v->type))
		return on_rows(d, &v->body, e);
	switch (v->type) {
	case BINLOG_TABLE_MAP:
		return on_table_map(d, &v->body, e);
	case BINLOG_QUERY:
	case BINLOG_COMPRESSED_QUERY:
	case BINLOG_EXECUTE_LOAD:
		return on_query(d, c, e);
	case BINLOG_GTID:
	case BINLOG_ANONYMOUS_GTID:
	case BINLOG_TAGGED_GTID:
	case BINLOG_MARIADB_GTID:
		return on_gtid(d, &v->body, e);
	case BINLOG_XID:
		t->ends = true;
		return 0;
	case BINLOG_XA_PREPARE:
		prepare_xa(d, rd_u8(&v->body));
		return 0;
	case BINLOG_INCIDENT:
		t->ends = true;
		return d->active ? err_set(e, ERR_REFUSED,
					   "the server reports an incident: changes are missing "
					   "from its log")
				 : 0;
	default:
		break;
	}
	if (!is_harmless(v) && d->active)
		return err_set(e, ERR_REFUSED, "an event has the unknown type %u", v->type);
	/* A transaction never spans files. This one was cut off by a crash, and rolled back. */
	if (v->type == BINLOG_FORMAT && t->extent != OUTSIDE) {
		t->ends = true;
		return deliver(d, SOURCE_ROLLBACK_TO, c);
	}
	t->ends = t->extent == OUTSIDE && !(v->flags & BINLOG_ARTIFICIAL);
	return 0;
}

static int commit(struct binlog_decoder *d, struct source_change *c)
{
	c->databases = d->active;
	c->position = d->events.after;
	c->time_us = d->transaction.time_us ? d->transaction.time_us
					    : d->event.time_s * UINT64_C(1000000);
	d->transaction = (struct binlog_transaction){0};
	forget_tables(d);
	return deliver(d, SOURCE_COMMIT, c);
}

int binlog_decoder_next(struct binlog_decoder *d, struct source_change *c, struct err *e)
{
	int rc = 0;

	while (rc == 0) {
		*c = (struct source_change){.kind = SOURCE_IDLE};
		if (rd_left(&d->rows.unread))
			rc = next_row(d, c, e);
		else if (d->changed)
			rc = next_schema_change(d, c, e);
		else if (d->transaction.ends)
			rc = commit(d, c);
		else if ((rc = binlog_events_next(&d->events, &d->event, e)) > 0)
			rc = on_event(d, c, e);
		else
			break;
	}
	return rc;
}
