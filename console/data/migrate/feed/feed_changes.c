/* The cluster's logs as a stream of changes (changes.h).
 *
 * A transaction of the stream is a log entry, or all the parts of a large one. It may consist of
 * several of the clients' transactions, of which only the first can have an origin
 * (common/proto/origin.h). The groups take turns, one page at a time, and only that page is in
 * memory.
 */
#include "common/clock.h"
#include "common/mysql/parse/parse.h"
#include "common/mysql/temporary.h"
#include "common/proto/logged_sql.h"
#include "common/proto/merge.h"
#include "common/proto/origin.h"
#include "console/data/migrate/feed/cluster_log.h"
#include "console/data/migrate/feed/row_decoder.h"

#include <inttypes.h>
#include <stdlib.h>

#define PAGE_ENTRIES 4096
#define CHECK_MS 2000 /* how often the node to read from is chosen */

struct group_cursor {
	uint32_t group;
	uint64_t databases; /* a bit for each database in the group */
	uint64_t next;	    /* the entry to read */
};

struct feed {
	struct changes base;
	const struct migration *m;
	struct positions from;
	changes_describe *describe;
	void *ctx;
	struct row_decoder *rows;

	struct group_cursor groups[MIGRATION_DATABASES_MAX], *group;
	size_t groups_n;
	struct log_reader reader;
	struct log_page page;
	uint64_t check_ms;

	/* The current entry: */
	uint64_t index, time_us;
	size_t database;
	struct record_iter records;
	bool has_records, continues;
	uint64_t uncommitted; /* the databases whose SOURCE_COMMIT is still to come */
	/* Skip SQL text records and row records, because they only implement a statement that has
	 * already been delivered. */
	bool skips_text, skips_rows;

	/* What a change points to: */
	struct buf origin;
	char table[REMOTE_NAME_SIZE], sql_mode[1024], time_zone[128], collation[128];
};

static void feed_close(struct changes *c)
{
	struct feed *f = (struct feed *)c;

	if (!f)
		return;
	row_decoder_free(f->rows);
	log_reader_done(&f->reader);
	buf_done(&f->origin);
	free(f);
}

static void join_group(struct feed *f, size_t database, uint32_t group)
{
	struct group_cursor *g = f->groups;

	while (g < f->groups + f->groups_n && g->group != group)
		g++;
	if (g == f->groups + f->groups_n)
		f->groups[f->groups_n++] =
			(struct group_cursor){.group = group, .next = UINT64_MAX};
	g->databases |= UINT64_C(1) << database;
	if (g->next > f->from.of[database].offset)
		g->next = f->from.of[database].offset + 1;
}

static int feed_open(const struct migration *m, const struct positions *from,
		     changes_describe *describe, void *ctx, struct changes **ret_changes,
		     struct err *e)
{
	struct cluster_database databases[MIGRATION_DATABASES_MAX];

	if (cluster_log_find(m, from, databases, e))
		return e->code;
	struct feed *f = calloc(1, sizeof *f);
	if (!f || !(f->rows = row_decoder_new())) {
		free(f);
		return err_set(e, ERR_NOMEM, "no memory to read the log");
	}
	f->base.kind = &feed_changes;
	f->m = m;
	f->from = *from;
	f->describe = describe;
	f->ctx = ctx;
	f->group = f->groups;
	for (size_t i = 0; i < m->databases_n; i++) {
		f->from.of[i].stamp = databases[i].id;
		join_group(f, i, databases[i].group);
	}
	buf_init(&f->origin, REMOTE_SQL_BYTES_MAX);
	cluster_log_reader_init(&f->reader, m->source);
	*ret_changes = &f->base;
	return 0;
}

/* --- records --- */

static bool concerns_bookmarks(struct slice sql)
{
	const struct parse_options o = {.version = LEXER_VERSION};
	struct ast_memory memory = {0};
	struct err ignored;
	struct ast *x;
	size_t own = 0, all = 0;

	if (parse_statement(sql, &o, &(size_t){0}, &memory, &x, &ignored) == 1) {
		for (x = x->first; x; x = x->next) {
			all += x->kind == AST_TABLE;
			own += x->kind == AST_TABLE && slice_begins(x->text, MIGRATION_TABLE);
		}
	}
	ast_release(&memory);
	return own && own == all;
}

static void take_origin(struct feed *f, const struct origin *o, struct source_change *c)
{
	f->skips_text = true;
	f->skips_rows = !(o->flags & ORIGIN_FILLS);
	if (!o->sql.n || concerns_bookmarks(o->sql))
		return;
	row_decoder_forget(f->rows);
	slice_copy(o->sql_mode, f->sql_mode, sizeof f->sql_mode);
	slice_copy(o->time_zone, f->time_zone, sizeof f->time_zone);
	slice_copy(o->collation, f->collation, sizeof f->collation);
	bool is_utc = !f->time_zone[0] || slice_is(o->time_zone, "SYSTEM") ||
		      slice_is(o->time_zone, "UTC");
	c->kind = SOURCE_SCHEMA;
	c->sql = o->sql;
	c->checks_foreign_keys = o->flags & ORIGIN_CHECKS_FOREIGN_KEYS;
	c->session = (struct source_session){
		.sql_mode = f->sql_mode,
		.time_zone = is_utc ? "+00:00" : f->time_zone,
		.client_charset = "utf8mb4",
		.connection_collation = f->collation[0] ? f->collation : NULL,
		.time_us = o->time_us,
	};
}

/* The first merge of offline writes creates the tables for conflicts. */
static bool is_harmless(struct slice sql)
{
	struct logged_sql s;

	logged_sql_read(sql, &s);
	if (s.verb == VERB_CREATE_TABLE || s.verb == VERB_CREATE_INDEX)
		return slice_ends(slice_str(s.table), MERGE_OWNER);
	return s.verb == VERB_MAINTAIN || s.verb == VERB_PRAGMA;
}

static int take_text(struct feed *f, struct slice text, struct err *e)
{
	if (f->skips_text || temporary_is_defined(text) || is_harmless(text))
		return 0;
	if (f->m->skipped.offset + 1 == f->index)
		return 0;
	return err_set(e, ERR_REFUSED,
		       "a schema change was made in SQLite's dialect, to a per-user table, or "
		       "without FEED_ROWS = "
		       "'FULL' (see 'drover wal'); make it in the target and continue with "
		       "--skip-schema-change 0:%" PRIu64 ", or copy again with --restart",
		       f->index - 1);
}

static bool is_internal(struct slice table)
{
	return temporary_is(table) || merge_is_bookkeeping(table) ||
	       slice_ends(table, MERGE_OWNER) || slice_begins(table, MIGRATION_TABLE);
}

static int take_row(struct feed *f, const struct record *r, struct source_change *c, struct err *e)
{
	if (f->skips_rows || is_internal(r->table->name))
		return 0;
	if (!r->table->whole)
		return err_set(
			e, ERR_REFUSED,
			"it was written without FEED_ROWS = 'FULL'; copy again with --restart");
	slice_copy(r->table->name, f->table, sizeof f->table);
	c->table = f->table;
	int rc = f->describe(f->ctx, f->database, f->table, &c->relation, e);
	if (rc == ERR_NOT_FOUND)
		return err_set(e, ERR_REFUSED,
			       "the target has no table %s. Per-user and virtual tables cannot be "
			       "exported; remove any, and copy again with --restart",
			       f->table);
	if (rc || row_decoder_read(f->rows, &f->records, r, c, e))
		return e->code;
	if (!c->relation || c->before || c->after)
		c->kind = SOURCE_ROW;
	return 0;
}

static int take_record(struct feed *f, struct source_change *c, struct err *e)
{
	struct origin origin;
	struct record r;
	int more = record_next(&f->records, &r);

	if (more < 0)
		return err_set(e, ERR_REFUSED,
			       "it cannot be decoded; use the cluster's version of drover");
	if (more == 0) {
		f->has_records = false;
		return f->continues ? 0 : row_decoder_commit(f->rows, e);
	}
	c->database = f->database;
	if (origin_read(&r, &f->origin, &origin))
		take_origin(f, &origin, c);
	switch (r.kind) {
	case RECORD_END:
		f->skips_text &= f->continues;
		f->skips_rows &= f->continues;
		return 0;
	case RECORD_TEXT:
		return take_text(f, r.text, e);
	case RECORD_INSERT:
	case RECORD_UPDATE:
	case RECORD_DELETE:
		return take_row(f, &r, c, e);
	default:
		return 0;
	}
}

/* --- entries --- */

/* Returns one SOURCE_COMMIT of the current entry. Each database gets its own, because their
 * positions have different stamps. The database that the entry changed comes first. */
static void take_commit(struct feed *f, struct source_change *c)
{
	size_t i = f->uncommitted >> f->database & 1 ? f->database
						     : (size_t)__builtin_ctzll(f->uncommitted);

	c->kind = SOURCE_COMMIT;
	c->databases = UINT64_C(1) << i;
	c->position = (struct source_position){.offset = f->index, .stamp = f->from.of[i].stamp};
	c->time_us = f->time_us;
	f->uncommitted &= ~c->databases;
}

static int begin_entry(struct feed *f, const struct log_entry *entry, struct err *e)
{
	struct cluster_database databases[MIGRATION_DATABASES_MAX];
	struct record_head head = {0};

	if (entry->index != f->group->next++ ||
	    (entry->kind == LOG_ENTRY_DATA && entry->payload.n &&
	     !record_head_decode(entry->payload, &head)))
		return err_set(e, ERR_REFUSED,
			       "log entry %" PRIu64
			       " cannot be decoded; use the cluster's version of drover",
			       entry->index);
	/* Such a mark may be due to a DROP DATABASE, so check that the databases still exist. */
	if (head.mark & RECORD_MARK_OPTIONS && cluster_log_find(f->m, &f->from, databases, e))
		return e->code;
	f->index = entry->index;
	f->time_us = head.hlc_us;
	f->continues = record_continues(&head);
	for (size_t i = 0; i < f->m->databases_n; i++) {
		if (!(f->group->databases >> i & 1) || entry->index <= f->from.of[i].offset)
			continue;
		f->uncommitted |= (uint64_t)!f->continues << i;
		if (head.namespace == f->from.of[i].stamp) {
			f->database = i;
			f->has_records = record_iter_init(&f->records, entry->payload);
		}
	}
	return 0;
}

/* Leaves the page empty if no group has an entry in time. */
static int fetch_page(struct feed *f, uint32_t wait_ms, struct err *e)
{
	size_t n = f->continues ? 1 : f->groups_n;

	/* A quiet group must not delay a busy one, so the first round does not wait. */
	for (size_t i = n == 1; i < 2 * n; i++) {
		if (n > 1 && ++f->group == f->groups + n)
			f->group = f->groups;
		f->reader.group = f->group->group;
		if (log_reader_fetch(&f->reader, f->group->next, PAGE_ENTRIES,
				     i < n ? 0 : (uint32_t)((wait_ms + n - 1) / n), &f->page, e))
			return e->code;
		if (f->page.first_index > f->group->next)
			return err_set(e, ERR_REFUSED,
				       "no running node still has log entry %" PRIu64
				       " of group %u; copy again with --restart. The setting "
				       "wal.unshipped_mb limits what is kept for an export",
				       f->group->next, f->group->group);
		if (f->page.count)
			break;
	}
	return 0;
}

/* A node that is cut off or removed would seem idle for ever. */
static int prefer_recent_node(struct feed *f, struct err *e)
{
	struct recent recent;

	if (clock_mono_ms() < f->check_ms)
		return 0;
	f->check_ms = clock_mono_ms() + CHECK_MS;
	if (cluster_log_recent(f->m, (size_t)__builtin_ctzll(f->group->databases), &recent, e))
		return e->code;
	if (!log_reader_prefer(&f->reader, recent.node)) {
		log_reader_renew(&f->reader);
		log_reader_prefer(&f->reader, recent.node);
	}
	return 0;
}

static int feed_next(struct changes *c, uint32_t wait_ms, struct source_change *ret_change,
		     struct err *e)
{
	struct feed *f = (struct feed *)c;
	struct source_change change;
	struct log_entry entry;
	int rc = 0;

	do {
		change = (struct source_change){.kind = SOURCE_IDLE};
		if (f->has_records) {
			if (take_record(f, &change, e))
				return err_wrap(e, "%s, log entry %" PRIu64,
						f->m->databases[f->database], f->index);
		} else if (f->uncommitted) {
			take_commit(f, &change);
		} else if ((rc = log_page_next(&f->page, &entry, e)) == 1) {
			rc = begin_entry(f, &entry, e);
		} else if (rc || (rc = prefer_recent_node(f, e)) ||
			   (rc = fetch_page(f, wait_ms, e)) || !f->page.count) {
			break;
		}
	} while (rc == 0 && change.kind == SOURCE_IDLE);
	if (rc == 0)
		*ret_change = change;
	return rc;
}

const struct changes_kind feed_changes = {
	.identify = cluster_log_identify,
	.end = cluster_log_end,
	.snapshot = cluster_log_snapshot,
	.retain = cluster_log_retain,
	.open = feed_open,
	.next = feed_next,
	.close = feed_close,
};
