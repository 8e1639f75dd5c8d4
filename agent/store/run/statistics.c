#include "agent/store/run/statistics.h"

#include "agent/store/namespace/state.h"
#include "agent/store/run/run.h"
#include "agent/store/sqlite/classify.h"
#include "agent/store/sqlite/own_sql.h"
#include "agent/store/sqlite/sample.h"
#include "common/clock.h"
#include "common/mysql/analyze.h"
#include "common/proto/record.h"
#include "common/sql_token.h"

#include <stdlib.h>
#include <string.h>

#define NAME_BYTES 1024
#define ROWS_BYTES_MAX (1u << 20)
#define TABLES_MAX 65536	 /* tables counted; beyond that, all counts are reset */
#define STEP_PAUSE_TIMES 20	 /* the pause after a step, as a multiple of its duration */
#define SWEEP_PAUSE_TIMES 100	 /* the same after the last step */
#define SWEEP_PAUSE_US 2000000u	 /* at least */
#define PAUSE_MAX_US 10000000u	 /* also after a request that was never run */
#define ROWS_FACTOR 1.25	 /* a row count is rewritten if it differs by this factor */
#define ROWS_PER_VALUE_FACTOR 2. /* the same for the other figures */

struct table_changes {
	uint64_t table; /* 0: the slot is free */
	uint64_t rows;	/* since it was sampled */
	uint64_t all;	/* statistics.changes at that time */
	bool sampled;
};

/* One statement's work. */
struct gathering {
	struct run *run;
	struct statistics *s;
	bool stale_only;
	bool exists; /* sqlite_stat1 exists */
	bool began;  /* it has written something */
	struct buf rows;
};

/* --- counting --- */

static struct table_changes *slot_of(struct table_changes *tables, uint32_t slots_n, uint64_t table)
{
	uint32_t at = (uint32_t)(table % slots_n);

	while (tables[at].table && tables[at].table != table)
		at = (at + 1) % slots_n;
	return &tables[at];
}

/* NULL: no memory. */
static struct table_changes *changes_of(struct statistics *s, uint64_t table)
{
	if (s->tables_n == TABLES_MAX)
		s->slots_n = s->tables_n = 0; /* starts again with an empty table */
	if (2 * s->tables_n >= s->slots_n) {
		uint32_t n = 2 * s->slots_n + 7;
		struct table_changes *tables = calloc(n, sizeof *tables);
		if (!tables)
			return NULL;
		for (uint32_t i = 0; i < s->slots_n; i++)
			if (s->tables[i].table)
				*slot_of(tables, n, s->tables[i].table) = s->tables[i];
		free(s->tables);
		s->tables = tables;
		s->slots_n = n;
	}
	struct table_changes *t = slot_of(s->tables, s->slots_n, table | 1);
	s->tables_n += !t->table;
	t->table = table | 1;
	return t;
}

void statistics_count(struct statistics *s, uint64_t table)
{
	struct table_changes *t = changes_of(s, table);

	if (t)
		t->rows++;
}

static bool has_statistics(struct connection *c)
{
	return sqlite3_table_column_metadata(c->db, "main", "sqlite_stat1", NULL, NULL, NULL, NULL,
					     NULL, NULL) == SQLITE_OK;
}

static bool is_wanted(const struct statistics *s)
{
	return s->redefined || s->next || s->changes - s->changes_swept >= STATISTICS_CHANGES;
}

void statistics_commit(struct namespace *ns, bool redefined)
{
	struct statistics *s = &ns->statistics;

	s->changes += ns->rows;
	s->redefined |=
		redefined && (s->changes >= STATISTICS_CHANGES || has_statistics(&ns->connection));
	if (!ns->schema.files && is_wanted(s))
		atomic_store(&s->wanted, true);
}

bool statistics_due(struct store *s, uint64_t after, uint64_t *ret_namespace)
{
	uint64_t now_us = clock_mono_us();
	bool found = false;

	pthread_mutex_lock(&s->lock);
	for (size_t i = 0; i < s->namespaces_n && !found; i++) {
		struct namespace *ns = s->namespaces[i];
		found = ns->id > after && !ns->dropped && ns->statistics.wanted &&
			ns->statistics.pause_until_us <= now_us;
		if (!found)
			continue;
		*ret_namespace = ns->id;
		ns->statistics.wanted = false;
		ns->statistics.pause_until_us = now_us + PAUSE_MAX_US;
	}
	pthread_mutex_unlock(&s->lock);
	return found;
}

/* --- writing --- */

/* Runs a statement here as the other nodes will, and puts it into the log entry. */
static int send(struct gathering *g, const char *sql, struct err *e)
{
	struct run *run = g->run;

	if (!sql)
		return err_set(e, ERR_NOMEM, "no memory for statistics");
	run->schema_changed = true;
	int code = connection_exec(run->c, sql, e);
	if (!code)
		capture_text(&run->ns->capture, slice_str(sql));
	return code ? code : capture_check(&run->ns->capture, e);
}

static int send_taken(struct gathering *g, char *take_sql, struct err *e)
{
	int code = send(g, take_sql, e);

	sqlite3_free(take_sql);
	return code;
}

static const char *next_string(const char *p)
{
	return p + strlen(p) + 1;
}

static int write_rows(struct gathering *g, const char *table, struct err *e)
{
	const char *p = (const char *)g->rows.data;
	int code = g->began ? 0 : run_write_ready(g->run, e);

	if (!code && !g->began)
		code = run_flush_virtual(g->run, e);
	if (!code && !g->began)
		code = send(g, ANALYZE_CREATE, e);
	g->began = g->exists = true;
	if (!code)
		code = send_taken(g, sqlite3_mprintf(ANALYZE_DELETE "=%Q", table), e);
	for (size_t at = 0; !code && at < g->rows.len;) {
		const char *index = p + at, *stat = next_string(index);
		code = send_taken(g,
				  sqlite3_mprintf(ANALYZE_INSERT "(%Q,%Q,%Q)", table,
						  *index ? index : NULL, stat),
				  e);
		at = (size_t)(next_string(stat) - p);
	}
	return code;
}

static int announce(struct gathering *g, struct err *e)
{
	int code = send(g, ANALYZE_VIEW, e);

	if (!code)
		code = send(g, ANALYZE_VIEW_END, e);
	run_schema_changed(g->run, slice_str(ANALYZE_LOAD));
	return code;
}

static int finish(struct gathering *g, struct err *e)
{
	/* SQLite leaves the rows of a renamed table behind. */
	int code = send(g, ANALYZE_DELETE " NOT IN (SELECT name FROM sqlite_schema)", e);

	if (!code)
		code = send(g, ANALYZE_LOAD, e);
	return code ? code : announce(g, e);
}

/* --- choosing --- */

static bool figures_differ(const char *a, const char *b)
{
	for (double factor = ROWS_FACTOR;; factor = ROWS_PER_VALUE_FACTOR) {
		char *a_end, *b_end;
		double x = (double)strtoll(a, &a_end, 10), y = (double)strtoll(b, &b_end, 10);
		if (a_end == a || b_end == b)
			return a_end != a || b_end != b;
		if (x > y * factor || y > x * factor)
			return true;
		a = a_end;
		b = b_end;
	}
}

static int is_news(struct gathering *g, const char *table, bool *ret, struct err *e)
{
	const char *p = (const char *)g->rows.data;
	sqlite3_stmt *stored = NULL;

	*ret = g->rows.len && strtoll(next_string(p), NULL, 10) > SAMPLE_ROWS_MIN;
	if (!g->exists)
		return 0;
	int code = connection_prepare(
		g->run->c, "SELECT stat FROM sqlite_stat1 WHERE tbl=?1 AND ifnull(idx,'')=?2",
		&stored, e);
	*ret = false;
	for (size_t at = 0; !code && !*ret && at < g->rows.len;) {
		const char *index = p + at, *stat = next_string(index);
		sqlite3_bind_text(stored, 1, table, -1, SQLITE_STATIC);
		sqlite3_bind_text(stored, 2, index, -1, SQLITE_STATIC);
		const unsigned char *was =
			sqlite3_step(stored) == SQLITE_ROW ? sqlite3_column_text(stored, 0) : NULL;
		*ret = !was || figures_differ((const char *)was, stat);
		if (sqlite3_reset(stored) != SQLITE_OK)
			code = connection_error(g->run->c, e);
		at = (size_t)(next_string(stat) - p);
	}
	sqlite3_finalize(stored);
	return code;
}

/* `known_rows` is 0 if the table or one of its indexes has no figures. */
static int gather(struct gathering *g, const char *name, int64_t known_rows, struct err *e)
{
	struct table_changes *changes = changes_of(g->s, table_hash(name));
	struct schema_table *t = NULL;
	struct record_table def;
	bool news = true;
	int code = schema_table(&g->run->ns->schema, name, &t, e);

	if (code || !t || t->refusal || !record_table_decode(buf_slice(&t->definition), &def))
		return code;
	if (!changes)
		return err_set(e, ERR_NOMEM, "no memory for statistics");
	/* SQLite does not report the changes of tables without rowids. */
	uint64_t changed = t->rowid ? changes->rows : g->s->changes - changes->all;
	if (g->stale_only && changes->sampled && known_rows && changed < (uint64_t)known_rows / 10)
		return 0;
	*changes = (struct table_changes){changes->table, 0, g->s->changes, true};
	char *rowid = sqlite3_mprintf("\"%.*w\"", (int)def.rowid_name.n, def.rowid_name.p);
	if (!rowid)
		return err_set(e, ERR_NOMEM, "no memory for statistics");
	buf_clear(&g->rows);
	code = sample_table(g->run->c, t->name, t->rowid ? rowid : NULL, &g->rows, e);
	sqlite3_free(rowid);
	if (!code && g->stale_only)
		code = is_news(g, t->name, &news, e);
	return code || !news ? code : write_rows(g, t->name, e);
}

/* Lists the tables from rowid ?1 on as strings: their rowid, their known rows and their name. */
static int list_tables(struct gathering *g, int64_t from, struct buf *list, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int code = own_sql_prepare(
		g->run->c, &stmt, e,
		"WITH s AS MATERIALIZED (%s), n AS MATERIALIZED (SELECT tbl,max(0+stat) n FROM s "
		"GROUP BY 1), v AS MATERIALIZED (SELECT name||'_' v FROM sqlite_schema WHERE "
		"type='table' AND rootpage=0) "
		"SELECT t.rowid,iif(name IN (SELECT tbl_name FROM sqlite_schema WHERE type='index' "
		"AND sql NOT LIKE '%%WHERE%%' AND name NOT IN (SELECT ifnull(idx,'') FROM s)),0,"
		"ifnull(n,0)),name FROM sqlite_schema t LEFT JOIN n ON tbl=name WHERE "
		"t.rowid>=%lld "
		"AND type='table' AND rootpage>0 AND lower(substr(name,1,7)) NOT IN "
		"('sqlite_','drover_') AND NOT instr(name,'@') AND NOT EXISTS (SELECT 1 FROM v "
		"WHERE "
		"instr(name,v)=1) ORDER BY 1",
		g->exists ? "SELECT * FROM sqlite_stat1" : "SELECT '' tbl,'' idx,0 stat",
		(long long)from);

	while (own_sql_next(g->run->c, stmt, &code, e)) {
		for (int i = 0; i < 3; i++) {
			buf_printf(list, "%s", sqlite3_column_text(stmt, i));
			buf_append(list, "", 1);
		}
	}
	sqlite3_finalize(stmt);
	return code || buf_ok(list) ? code : err_set(e, ERR_NOMEM, "no memory for statistics");
}

/* Starts at the table with rowid *next in sqlite_schema (0: the first). Sets *next to the table at
 * which to continue, or to 0 if all are done. */
static int gather_all(struct gathering *g, int64_t *next, struct err *e)
{
	struct buf list;

	buf_init(&list, SQL_ANSWER_BYTES_MAX);
	int code = list_tables(g, *next, &list, e);
	uint64_t until_us = clock_mono_us() + STATISTICS_STEP_MS * 1000;

	*next = 0;
	for (size_t at = 0; !code && !*next && at < list.len;) {
		const char *p = (const char *)list.data, *rows = next_string(p + at);
		const char *name = next_string(rows);
		if (g->stale_only && at && clock_mono_us() > until_us)
			*next = strtoll(p + at, NULL, 10);
		else
			code = gather(g, name, strtoll(rows, NULL, 10), e);
		at = (size_t)(next_string(name) - p);
	}
	buf_done(&list);
	return code;
}

static int sweep(struct gathering *g, struct err *e)
{
	struct statistics *s = g->s;
	bool existed = g->exists;

	/* New statistics raise the schema version, which would restart an offloaded write. */
	if (g->run->ns->transactions.offload_n) {
		atomic_store(&s->wanted, true);
		return 0;
	}
	if (!s->next) {
		s->changes_swept = s->changes;
		s->redefined = false;
	}
	g->stale_only = true;
	int code = gather_all(g, &s->next, e);
	/* sqlite_stat1 was just created: start over, since the small tables that were skipped now
	 * need figures too. */
	if (g->exists && !existed)
		s->next = 1;
	atomic_store(&s->wanted, is_wanted(s));
	return code;
}

static void pause_after(struct statistics *s, uint64_t began_us)
{
	uint64_t now_us = clock_mono_us(), took_us = now_us - began_us;
	uint64_t pause_us =
		s->next ? took_us * STEP_PAUSE_TIMES : took_us * SWEEP_PAUSE_TIMES + SWEEP_PAUSE_US;

	s->pause_until_us = now_us + (pause_us < PAUSE_MAX_US ? pause_us : PAUSE_MAX_US);
}

bool statistics_is_analyze(const struct statement *st)
{
	return token_is_word(token_peek(slice_str(sqlite3_sql(st->stmt)), 0), "ANALYZE");
}

static int run_sampled(struct run *run, struct slice sql, struct err *e)
{
	struct gathering g = {.run = run, .s = &run->ns->statistics};
	struct token table = token_peek(sql, strlen("ANALYZE"));
	bool internal = run->c->internal, stale = run->descriptor.traits & TRAIT_SWEEPS;
	uint64_t began_us = clock_mono_us();
	char name[NAME_BYTES];
	int64_t next = 0;
	int code;

	run->c->internal = true;
	g.exists = has_statistics(run->c);
	buf_init(&g.rows, ROWS_BYTES_MAX);
	if (stale)
		code = sweep(&g, e);
	else if (token_name(table, true, name, sizeof name))
		code = classify_reserved(name) ? 0 : gather(&g, name, 0, e);
	else
		code = gather_all(&g, &next, e);
	if (!code && g.began)
		code = finish(&g, e);
	if (stale)
		pause_after(g.s, began_us);
	buf_done(&g.rows);
	run->c->internal = internal;
	return code;
}

/* Each node runs SQLite's ANALYZE, whose versions round differently and count the rows of their own
 * partial indexes. So the leader's figures follow. */
static int send_figures(struct gathering *g, struct err *e)
{
	struct connection *c = g->run->c;
	sqlite3_stmt *rows = NULL;

	if (!has_statistics(c))
		return 0;
	int code =
		connection_prepare(c,
				   "SELECT printf('" ANALYZE_INSERT "(%Q,%Q,%Q)', tbl, idx, stat) "
				   "FROM sqlite_stat1",
				   &rows, e);
	if (!code) {
		/* A replica with filters skips the ANALYZE, and so may lack the table. */
		capture_text(&g->run->ns->capture, slice_str(ANALYZE_CREATE));
		capture_text(&g->run->ns->capture, slice_str(ANALYZE_DELETE " NOT NULL"));
	}
	while (code >= 0 && (code = own_sql_step(c, rows, e)) == 1)
		capture_text(&g->run->ns->capture, value_of_column(rows, 0).s);
	sqlite3_finalize(rows);
	return code ? code : send(g, ANALYZE_LOAD, e);
}

int statistics_run(struct run *run, struct statement *st, struct err *e)
{
	if (run->descriptor.traits & (TRAIT_SAMPLES | TRAIT_SWEEPS))
		return run_sampled(run, slice_str(sqlite3_sql(st->stmt)), e);
	struct gathering g = {.run = run};
	int code = run_schema(run, st, e);
	if (!code)
		code = send_figures(&g, e);
	return code ? code : announce(&g, e);
}
