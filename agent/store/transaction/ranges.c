#include "agent/store/transaction/ranges.h"

#include "agent/store/namespace/state.h"
#include "agent/store/run/numbering.h"
#include "agent/store/sqlite/own_sql.h"
#include "agent/store/transaction/generated.h"
#include "common/array.h"
#include "common/sqlite/message.h"

#include <string.h>
#include <sys/param.h>

/* The size of a range. A type's largest value divided by SHARE limits it too. */
#define AHEAD_MIN 4
#define AHEAD_FIRST 32
#define AHEAD_MAX 1024
#define SHARE 256

struct id_range {
	uint64_t table;
	char *name;
	int64_t limit;	 /* of the column's type */
	int64_t ahead;	 /* the size of the last range; 0: there was none */
	int64_t used;	 /* the largest number handed out; 0: the range has ended */
	int64_t ceiling; /* the newest ceiling, which may not be committed yet */
	int64_t safe;	 /* a committed ceiling */
	uint64_t stamp;	 /* of the entry with `ceiling` (lock/history.h); 0: it is not logged */
	int64_t counter; /* for ranges_after_define() */
};

static uint64_t key_of(uint64_t table)
{
	return table >> 2 | RECORD_RANGE_KEY_MIN;
}

static struct id_range *find(const struct id_ranges *x, uint64_t table)
{
	for (size_t i = 0; i < x->n; i++)
		if (x->rows[i].table == table)
			return &x->rows[i];
	return NULL;
}

static void set_ceiling(struct namespace *ns, struct id_range *range, int64_t ceiling)
{
	range->ceiling = ceiling;
	range->safe = MIN(range->safe, ceiling);
	range->stamp = 0;
	ns->ranges.due = ns->store->ranges_due = true;
}

void store_ranges_use(struct store *s, bool reserves)
{
	s->uses_ranges = true;
	s->o.id_ranges = reserves;
}

bool store_ranges_are_due(const struct store *s)
{
	return s->ranges_due;
}

uint64_t store_ranges_take_due(struct store *s)
{
	for (size_t i = 0; i < s->namespaces_n; i++) {
		struct namespace *ns = s->namespaces[i];
		if (ns->ranges.due) {
			ns->ranges.due = false;
			return ns->id;
		}
	}
	s->ranges_due = false;
	return 0;
}

void store_ranges_release(struct store *s)
{
	for (size_t i = 0; i < s->namespaces_n; i++) {
		struct namespace *ns = s->namespaces[i];
		for (size_t k = 0; k < ns->ranges.n; k++)
			if (ns->ranges.rows[k].ceiling > ns->ranges.rows[k].used)
				set_ceiling(ns, &ns->ranges.rows[k], ns->ranges.rows[k].used);
	}
}

void ranges_forget(struct namespace *ns)
{
	for (size_t i = 0; i < ns->ranges.n; i++)
		free(ns->ranges.rows[i].name);
	free(ns->ranges.rows);
	ns->ranges = (struct id_ranges){0};
}

void store_ranges_forget(struct store *s)
{
	for (size_t i = 0; i < s->namespaces_n; i++)
		ranges_forget(s->namespaces[i]);
	s->ranges_due = false;
}

void ranges_rewind(struct namespace *ns)
{
	struct id_ranges *x = &ns->ranges;

	if (x->inherited_stamp > ns->transactions.history.committed)
		x->loaded = false;
	for (size_t i = 0; i < x->n; i++) {
		x->rows[i].safe = 0;
		x->rows[i].stamp = 0;
	}
}

int ranges_load(struct namespace *ns, bool *ret_inherited, struct err *e)
{
	struct id_ranges *x = &ns->ranges;
	int64_t any = 0;

	if (!x->loaded && ns->store->uses_ranges) {
		int code = own_sql_int(&ns->connection, &any, e,
				       "SELECT 1 FROM drover_meta WHERE id>=%llu",
				       RECORD_RANGE_KEY_MIN);
		if (code)
			return code;
		x->loaded = true;
		x->inherited = any;
		x->inherited_stamp = 0;
	}
	*ret_inherited = x->inherited;
	return 0;
}

/* --- entries --- */

static int put_counter(struct namespace *ns, uint64_t key, int64_t ceiling, struct buf *payload,
		       struct err *e)
{
	const struct schema *s = &ns->schema;
	struct value value = value_int(ceiling);
	int64_t counter = 0;
	size_t i = 0;

	while (i < s->autoincrement_n && key_of(table_hash(s->autoincrement[i])) != key)
		i++;
	if (i == s->autoincrement_n)
		return 0;
	int code = own_sql_int(&ns->connection, &counter, e,
			       "SELECT seq FROM main.sqlite_sequence WHERE name=%Q",
			       s->autoincrement[i]);
	if (!code && counter < ceiling)
		record_put_sequence(payload, slice_str(s->autoincrement[i]), &value);
	return code;
}

static int put_inherited(struct namespace *ns, struct buf *payload, struct err *e)
{
	struct connection *c = &ns->connection;
	sqlite3_stmt *row = NULL;
	int code = own_sql_prepare(c, &row, e, "SELECT id, applied FROM drover_meta WHERE id>=%llu",
				   RECORD_RANGE_KEY_MIN);

	while (own_sql_next(c, row, &code, e)) {
		uint64_t key = (uint64_t)sqlite3_column_int64(row, 0);
		code = put_counter(ns, key, sqlite3_column_int64(row, 1), payload, e);
		record_put_range(payload, key, 0);
	}
	sqlite3_finalize(row);
	ns->ranges.inherited = false;
	ns->ranges.inherited_stamp = ns->applied + 1;
	ns->transactions.version++;
	return code;
}

static void put_own(struct namespace *ns, struct buf *payload)
{
	struct id_ranges *x = &ns->ranges;

	for (size_t i = x->n; i-- > 0;) {
		struct id_range *range = &x->rows[i];
		if (range->stamp)
			continue;
		record_put_range(payload, key_of(range->table), range->ceiling);
		range->stamp = ns->applied + 1;
		if (range->used == 0) {
			free(range->name);
			*range = x->rows[--x->n];
		}
	}
}

static bool has_news(const struct id_ranges *x)
{
	for (size_t i = 0; i < x->n; i++)
		if (!x->rows[i].stamp)
			return true;
	return x->inherited;
}

int ranges_log(struct namespace *ns, uint64_t now_us, struct buf *payload, struct err *e)
{
	struct store *s = ns->store;
	size_t start = payload->len;
	struct applied done;

	ns->ranges.due = false;
	if (!has_news(&ns->ranges))
		return 0;
	int code = transact_park(ns, e);
	if (code || (code = namespace_begin(ns, e)))
		return code;
	connection_start_clock(&ns->connection);
	ns->hlc_us = s->hlc_us = now_us > s->hlc_us ? now_us : s->hlc_us + 1;
	record_put_batch(payload, ns->id, s->hlc_us);
	record_put_begin(payload, 0, 0, 0);
	if (ns->ranges.inherited && (code = put_inherited(ns, payload, e)))
		return code;
	put_own(ns, payload);
	record_put_end(payload, slice_of("", 1)); /* RECORD_ANSWER_NONE */
	if (!buf_ok(payload))
		return err_set(e, ERR_NOMEM, "no memory for a log entry");
	ns->changed = true;
	sequences_forget(&ns->sequences);
	return namespace_apply(ns, slice_from(buf_slice(payload), start), false, &done, e);
}

/* --- steps --- */

/* Reads the largest value of the column's type from its CHECK. It only bounds a range's size. */
static int64_t limit_of(struct namespace *ns, const char *table)
{
	char *sql = NULL;
	struct err ignored;

	own_sql_string(&ns->connection, &sql, &ignored,
		       "SELECT sql FROM main.sqlite_schema WHERE type='table' AND name=%Q", table);
	const char *check = sql ? strstr(sql, COUNTER_CHECK) : NULL;
	const char *bound = check ? strstr(check, "<=") : NULL;
	int64_t limit = bound ? strtoll(bound + strlen("<="), NULL, 10) : 0;
	sqlite3_free(sql);
	return limit > 0 ? limit : INT64_MAX;
}

static struct id_range *add(struct namespace *ns, uint64_t table, const char *name)
{
	struct id_ranges *x = &ns->ranges;
	char *copy = ARRAY_GROW(x->rows, x->n) ? strdup(name) : NULL;

	if (!copy)
		return NULL;
	x->rows[x->n] = (struct id_range){.table = table, .name = copy};
	return &x->rows[x->n++];
}

/* Logging a ceiling makes the transaction reapply its records, so ranges grow with its size. */
static void extend(const struct transaction *t, struct id_range *range)
{
	if (!range->limit)
		range->limit = limit_of(t->ns, range->name);
	int64_t ahead = range->ahead ? MIN(2 * range->ahead, AHEAD_MAX) : AHEAD_FIRST;
	ahead = MIN(MAX(ahead, (int64_t)t->rows), MAX(range->limit / SHARE, AHEAD_MIN));
	/* A failover must not use up the type's last numbers. */
	range->ahead = MIN(ahead, MAX(range->limit - range->used, 0) / 4);
	set_ceiling(t->ns, range, range->used + range->ahead);
}

int ranges_cover(struct transaction *t, struct store_request *r, struct err *e)
{
	struct namespace *ns = t->ns;
	struct generated_span span;

	if (!ns->store->o.id_ranges)
		return 0;
	for (struct rd ids = rd_of(buf_slice(&r->ids)); generated_next(&ids, &span);) {
		struct id_range *range = find(&ns->ranges, span.table);
		const char *name = range ? range->name : generated_table(&ns->schema, span.table);
		if (!name)
			continue;
		if (!range && !(range = add(ns, span.table, name)))
			return err_set(e, ERR_NOMEM, "no memory for AUTO_INCREMENT numbers");
		if (range->stamp && range->stamp <= ns->transactions.history.committed)
			range->safe = range->ceiling;
		range->used = MAX(range->used, span.last);
		if (range->used > range->ceiling - range->ahead / 2)
			extend(t, range);
		if (span.last <= range->safe)
			continue;
		r->settled = r->early = false;
		if (!range->stamp)
			r->awaits = AWAITS_RANGES;
	}
	return 0;
}

int ranges_skip(struct run *run, struct statement *st, struct err *e)
{
	const struct id_ranges *x = &run->ns->ranges;
	int code = 0;

	for (size_t i = 0; i < x->n && !code; i++) {
		const struct id_range *range = &x->rows[i];
		if (statement_tables_include(&st->counters, 0, range->table) &&
		    statement_tables_include(&st->changes, 0, range->table) &&
		    !numbering_has_skipped(run, st, range->name, range->used))
			code = numbering_skip(run, range->name, range->used, e);
	}
	return code;
}

/* --- schema changes --- */

int ranges_before_define(struct run *run, struct err *e)
{
	struct namespace *ns = run->ns;
	struct write_set *set = ns->capture.write_set;

	if (!ns->ranges.n || run->step || run->online || run->raised_counters)
		return 0;
	run->raised_counters = true;
	int code = run_write_ready(run, e);
	if (!code)
		code = sequences_before(&ns->sequences, run->c, &STATEMENT_TABLES_ALL, e);
	for (size_t i = 0; i < ns->ranges.n && !code; i++)
		code = numbering_skip(run, ns->ranges.rows[i].name, ns->ranges.rows[i].used, e);
	ns->capture.write_set = NULL; /* it must not wait for the locks on other tables */
	if (!code)
		code = sequences_after(&ns->sequences, &ns->capture, e);
	ns->capture.write_set = set;
	return code;
}

static int read_counters(struct namespace *ns, struct err *e)
{
	struct connection *c = &ns->connection;
	sqlite3_stmt *row = NULL;
	int code = own_sql_prepare(c, &row, e, "SELECT name, seq FROM main.sqlite_sequence");

	for (size_t i = 0; i < ns->ranges.n; i++)
		ns->ranges.rows[i].counter = 0;
	while (own_sql_next(c, row, &code, e)) {
		const char *name = (const char *)sqlite3_column_text(row, 0);
		struct id_range *range = name ? find(&ns->ranges, table_hash(name)) : NULL;
		if (range)
			range->counter = sqlite3_column_int64(row, 1);
	}
	sqlite3_finalize(row);
	return code;
}

static bool has_open_rows(const struct namespace *ns, uint64_t table)
{
	for (const struct transaction *t = ns->store->transactions; t; t = t->next)
		if (t->ns == ns && t->changed_tables & table_bit(table) &&
		    (t->owner.by_table || locks_find(&ns->transactions.locks, table, &t->owner)))
			return true;
	return false;
}

void ranges_after_define(struct run *run, const char *online_table)
{
	struct namespace *ns = run->ns;
	struct err ignored;

	if (!ns->ranges.n || !(run->raised_counters || run->defines) || read_counters(ns, &ignored))
		return;
	for (size_t i = 0; i < ns->ranges.n; i++) {
		struct id_range *range = &ns->ranges.rows[i];
		bool is_known = run->raised_counters ||
				(online_table ? table_hash(online_table) == range->table
					      : !generated_table(&ns->schema, range->table));
		range->limit = 0; /* the type may have changed */
		if (!is_known || range->counter >= range->used || has_open_rows(ns, range->table))
			continue;
		range->used = range->ahead = 0;
		set_ceiling(ns, range, 0);
	}
}
