/* A consumer keeps a copy of all tables from the whole rows of the change feed. Each old row must
 * be in the copy, and after each entry the copy must equal what SELECT returns on a follower.
 *
 * DROVER_SEED=n repeats a random round, DROVER_ROUNDS=n runs more, and DROVER_SHOW=1 prints the
 * statements.
 *
 * Needs: sampled */
#include "agent/store/transaction/offload.h"
#include "common/proto/change.h"
#include "tests/unit/kits/seed.h"
#include "tests/unit/kits/store_random.h"
#include "tests/unit/kits/store_rig.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <sqlite3.h>
#include <stdio.h>
#include <string.h>

#define ROUNDS (getenv("THOROUGH") ? 1000 : 10)
#define STEPS 150
#define CLIENTS 3
#define CELLS_MAX 32

/* For each table a query whose columns are its name, then each stored column's name and value. The
 * rowid is among them, under its first free name, unless it has an alias. */
#define QUERIES                                                                                    \
	"SELECT printf('SELECT %Q%s FROM \"%w\"', t.name, (SELECT group_concat(printf("            \
	"',%Q,\"%w\"', name, name), '') FROM (SELECT name FROM pragma_table_xinfo(t.name) WHERE "  \
	"hidden <> 2 UNION ALL SELECT * FROM (SELECT column1 FROM (VALUES('rowid'), ('_rowid_'), " \
	"('oid')) WHERE NOT t.wr AND column1 NOT IN (SELECT lower(name) FROM "                     \
	"pragma_table_xinfo(t.name)) AND (NOT EXISTS(SELECT 1 FROM pragma_table_xinfo(t.name) "    \
	"WHERE pk) OR EXISTS(SELECT 1 FROM pragma_index_list(t.name) WHERE origin = 'pk')) LIMIT " \
	"1))), t.name) FROM pragma_table_list t WHERE schema = 'main' AND type IN ('table', "      \
	"'shadow') AND t.name NOT LIKE 'sqlite\\_%' ESCAPE '\\' AND t.name NOT LIKE 'drover\\_%' " \
	"ESCAPE '\\'"

struct texts {
	char **of;
	size_t n;
};

static struct rig g;
static struct texts copy;
static bool redefined; /* the current entry has changed rows without events */
static bool is_offloaded;
static uint64_t seed_now, events, offloads;
static const char *last_sql;

static void add(struct texts *t, char *take_text)
{
	t->of = realloc(t->of, (t->n + 1) * sizeof *t->of);
	t->of[t->n++] = take_text;
}

static void clear(struct texts *t)
{
	while (t->n)
		free(t->of[--t->n]);
	free(t->of);
	t->of = NULL;
}

static int by_text(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

static void sort(struct texts *t)
{
	if (t->n)
		qsort(t->of, t->n, sizeof *t->of, by_text);
}

/* `v` is the table's name, then pairs of a column's name and value. */
static char *row_text(const struct value *v, unsigned n)
{
	struct texts cells = {0};
	struct buf b;

	buf_init(&b, 64 << 20);
	for (unsigned i = 1; i < n; i += 2) {
		const struct value *x = &v[i + 1];
		buf_clear(&b);
		buf_printf(&b, " %.*s=%d:", (int)v[i].s.n, v[i].s.p, x->type);
		if (x->type == VALUE_INT)
			buf_printf(&b, "%lld", (long long)x->i);
		else if (x->type == VALUE_REAL)
			buf_printf(&b, "%.17g", x->r);
		else if (x->type != VALUE_NULL)
			buf_put_hex(&b, x->s);
		add(&cells, strdup(buf_str(&b)));
	}
	sort(&cells);
	buf_clear(&b);
	buf_append(&b, v[0].s.p, v[0].s.n);
	for (size_t i = 0; i < cells.n; i++)
		buf_printf(&b, "%s", cells.of[i]);
	char *text = strdup(buf_str(&b));
	buf_done(&b);
	clear(&cells);
	return text;
}

static int take_row(void *rows, const struct value *v, unsigned n)
{
	add(rows, row_text(v, n));
	return 0;
}

static int take_query(void *queries, const struct value *v, unsigned n)
{
	assert_int_equal(n, 1);
	add(queries, strndup((const char *)v->s.p, v->s.n));
	return 0;
}

static struct texts select_all(void)
{
	struct texts queries = {0}, rows = {0};
	struct err e;

	if (store_select(g.follower, RIG_NS, QUERIES, take_query, &queries, &e))
		fail_msg("%s", e.text);
	for (size_t i = 0; i < queries.n; i++)
		if (store_select(g.follower, RIG_NS, queries.of[i], take_row, &rows, &e))
			fail_msg("%s: %s", queries.of[i], e.text);
	clear(&queries);
	sort(&rows);
	return rows;
}

static char *event_text(const struct change_line *l, int64_t rowid, const struct value *row)
{
	const struct record_table *t = l->record->table;
	struct value v[2 * CELLS_MAX + 1] = {value_text(l->table)};
	unsigned n = 1;

	assert_true(record_whole_n(t) < CELLS_MAX);
	for (uint32_t i = 0; i < record_whole_n(t); i++) {
		v[n++] = value_text(record_table_column(t, i));
		v[n++] = row[i];
	}
	if (t->rowid_name.n) {
		v[n++] = value_text(t->rowid_name);
		v[n++] = value_int(rowid);
	}
	return row_text(v, n);
}

static void differs(const char *what, const char *row)
{
	fail_msg("DROVER_SEED=%llu: %s: %.600s\nafter %.2000s", (unsigned long long)seed_now, what,
		 row, last_sql ? last_sql : "COMMIT");
}

static bool says(struct slice sql, const char *words)
{
	return sql.n && memmem(sql.p, sql.n, words, strlen(words));
}

static int consume(void *ctx, const struct change_line *l, struct err *e)
{
	(void)ctx, (void)e;
	redefined |= says(l->sql, "ALTER TABLE") || says(l->sql, "DROP TABLE") ||
		     says(l->sql, "CREATE VIRTUAL");
	if (!l->record || l->record->kind == RECORD_SEQUENCE)
		return 0;
	assert_int_equal(l->before != NULL, l->record->kind != RECORD_INSERT);
	assert_int_equal(l->after != NULL, l->record->kind != RECORD_DELETE);
	if (redefined)
		return 0;
	events++;
	if (l->before) {
		char *old = event_text(l, l->record->rowid, l->before);
		size_t at = 0;
		while (at < copy.n && strcmp(copy.of[at], old) != 0)
			at++;
		if (at == copy.n)
			differs("the old row is not in the copy", old);
		free(old);
		free(copy.of[at]);
		copy.of[at] = copy.of[--copy.n];
	}
	if (l->after)
		add(&copy, event_text(l, l->record->new_rowid, l->after));
	return 0;
}

static const char *namespace_name(void *ctx, uint64_t id)
{
	(void)ctx, (void)id;
	return "main";
}

static void follow_last_entry(void)
{
	struct log_entry entry = {g.log_n, 1, LOG_ENTRY_DATA,
				  buf_slice(&g.log[g.log_n - 1].payload)};
	struct change_scope scope = {.group = 1, .name = namespace_name};
	struct change_walk *walk;
	struct err e;

	redefined = false;
	assert_int_equal(change_walk_new(&walk, &scope, &e), 0);
	assert_int_equal(change_walk_entry(walk, &entry, consume, NULL, &e), 0);
	change_walk_free(walk);
	struct texts rows = select_all();
	sort(&copy);
	for (size_t i = 0; !redefined && (i < rows.n || i < copy.n); i++) {
		int order = i == rows.n ? 1 : i == copy.n ? -1 : by_text(&rows.of[i], &copy.of[i]);
		if (order)
			differs(order < 0 ? "the copy lacks" : "only the copy has",
				order < 0 ? rows.of[i] : copy.of[i]);
	}
	clear(&copy);
	copy = rows;
}

/* Client 0 has no transaction. */
static int send(uint64_t client, uint64_t transaction, enum sql_step step, const char *text)
{
	const char *texts[] = {text, NULL};
	size_t entries = g.log_n;
	struct err e;
	int status;

	g.sql = (struct sql_request){.client = client,
				     .step = step,
				     .transaction = transaction,
				     .sequence = step == SQL_STEP_COMMIT ? transaction : 0};
	rig_prepare(&g, texts);
	last_sql = text;
	while ((status = rig_execute(&g)) == ERR_BUSY || g.request.too_slow) {
		if (g.request.awaits == AWAITS_FLUSH)
			assert_int_equal(store_flush(g.leader, 0, &e), 0);
		if (g.request.too_slow && !g.request.offload)
			break; /* a query, whose result does not matter */
		if (g.request.too_slow) {
			store_offload_run(&g.request, 60000);
			offloads++;
		}
		g.request.too_slow = false;
	}
	store_offload_leave(&g.request);
	g.request.offload = NULL;
	g.request.too_slow = g.request.large = false;
	if (getenv("DROVER_SHOW"))
		print_message("%u: %s -> %s\n", (unsigned)client, text ? text : "COMMIT",
			      status ? g.request.err.text : "ok");
	if (g.log_n > entries)
		follow_last_entry();
	return status;
}

static void must(const char *text)
{
	if (send(0, 0, SQL_STEP_NONE, text))
		fail_msg("%s: %s", text, g.request.err.text);
}

static bool is_late(void *ctx)
{
	(void)ctx;
	return is_offloaded;
}

static void tune(struct store_options *o)
{
	o->statement_ms_max = 60000;
	o->entry_bytes_max = 64 << 10; /* stops triggers that feed each other */
	o->busy_ms_max = 60000;
	o->late = is_late;
}

static int set_up(void **state)
{
	(void)state;
	is_offloaded = false;
	rig_open(&g, tune);
	store_set_format(g.leader, (struct store_format){.whole_rows = true});
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	clear(&copy);
	rig_close(&g);
	return 0;
}

static void random_round(void)
{
	static struct random_sql r;
	uint64_t numbers[CLIENTS + 1] = {0};
	bool open[CLIENTS + 1] = {0};
	struct buf sql;

	r = (struct random_sql){.state = seed_now};
	sqlite3_test_control(SQLITE_TESTCTRL_PRNG_SEED, (int)seed_now, NULL);
	buf_init(&sql, 1 << 20);
	must("CREATE TABLE first(a, b)");
	for (unsigned i = 0; i < STEPS; i++) {
		unsigned c = random_chance(&r, 30) ? 1 + random_below(&r, CLIENTS) : 0;
		enum sql_step step = !c			     ? SQL_STEP_NONE
				     : !open[c]		     ? SQL_STEP_FIRST
				     : random_chance(&r, 40) ? SQL_STEP_COMMIT
							     : SQL_STEP_NEXT;
		buf_clear(&sql);
		bool defines = step != SQL_STEP_COMMIT && random_statement(&r, &sql);
		is_offloaded = random_chance(&r, 10);
		numbers[c] += step == SQL_STEP_FIRST;
		int status = send(c, numbers[c], step, sql.len ? buf_str(&sql) : NULL);
		open[c] = status != ERR_CONFLICT && step != SQL_STEP_COMMIT;
		if (defines || step == SQL_STEP_COMMIT)
			random_learn(&r, g.follower, RIG_NS);
	}
	buf_done(&sql);
}

static void random_writes_keep_the_copy_right(void **state)
{
	const char *seed = getenv("DROVER_SEED"), *more = getenv("DROVER_ROUNDS");
	unsigned long rounds = more ? strtoul(more, NULL, 10) : seed ? 1 : ROUNDS;

	seed_now = seed ? strtoull(seed, NULL, 10) : default_seed() * 1000;
	for (unsigned long i = 0; i < rounds; i++, seed_now++) {
		set_up(state);
		random_round();
		tear_down(state);
	}
	print_message("%llu events, %llu offloaded writes\n", (unsigned long long)events,
		      (unsigned long long)offloads);
	assert_true(seed || (events > 0 && offloads > 0));
}

static void numbers_keep_their_types(void **state)
{
	(void)state;
	must("CREATE TABLE w(r REAL, x, k PRIMARY KEY, s REAL AS (r + 1) STORED) WITHOUT ROWID");
	must("CREATE TABLE v(c REAL AS (1), x, r REAL, s AS (x) STORED)");
	must("INSERT INTO w VALUES(1, 2, 3), (4, 5.0, 6.0)");
	must("INSERT INTO v VALUES(9007199254740993, 1), (2.0, 2), (3, 3.5)");
	must("UPDATE w SET k = k + 10, r = 7; UPDATE v SET r = 8, rowid = rowid + 10");
	must("DELETE FROM w; DELETE FROM v");
}

static void old_rows_have_the_defaults_of_added_columns(void **state)
{
	(void)state;
	must("CREATE TABLE t(a); INSERT INTO t VALUES(1), (2), (3)");
	must("ALTER TABLE t ADD b REAL DEFAULT 5; ALTER TABLE t ADD c TEXT DEFAULT 6");
	must("CREATE TABLE u(a, b REAL DEFAULT 5, c TEXT DEFAULT 6); INSERT INTO u SELECT * FROM "
	     "t");
	must("UPDATE t SET a = 0 WHERE a = 1; UPDATE u SET b = NULL WHERE a = 2; DELETE FROM t");
	must("CREATE TABLE s(a INT) STRICT; INSERT INTO s VALUES(1), (2), (3)");
	must("ALTER TABLE s ADD b ANY DEFAULT '5'");
	must("UPDATE s SET b = 5 WHERE a = 1");
	rig_same(&g);
	must("UPDATE s SET a = 0 WHERE a = 2; DELETE FROM s");
}

/* FTS5 writes a blob in place when it is configured. */
static void blob_writes_have_the_old_row(void **state)
{
	(void)state;
	must("CREATE VIRTUAL TABLE f USING fts5(a); INSERT INTO f VALUES('one')");
	must("INSERT INTO f VALUES('two')");
	must("INSERT INTO f(f, rank) VALUES('automerge', 8)");
	must("INSERT INTO f(f, rank) VALUES('automerge', 6), ('pgsz', 500), ('optimize', NULL)");
	rig_same(&g);
}

static void open_transactions_commit_in_the_new_format(void **state)
{
	(void)state;
	must("CREATE TABLE t(a, b); INSERT INTO t VALUES(1, 2)");
	store_set_format(g.leader, (struct store_format){.whole_rows = false});
	assert_int_equal(send(1, 1, SQL_STEP_FIRST, "UPDATE t SET a = 3"), 0);
	store_set_format(g.leader, (struct store_format){.whole_rows = true});
	assert_int_equal(send(1, 1, SQL_STEP_NEXT, "UPDATE t SET b = 4"), 0);
	assert_int_equal(send(1, 1, SQL_STEP_COMMIT, NULL), 0);
	assert_int_equal(g.log_n, 2);

	store_set_format(g.leader, (struct store_format){.whole_rows = false});
	assert_int_equal(send(1, 2, SQL_STEP_FIRST, "CREATE TABLE u AS SELECT * FROM t"), 0);
	store_set_format(g.leader, (struct store_format){.whole_rows = true});
	assert_int_equal(send(1, 2, SQL_STEP_COMMIT, NULL), ERR_CONFLICT);
	assert_non_null(strstr(g.request.err.text, "FEED_ROWS"));
	rig_same(&g);
}

static int format(void *line, const struct change_line *l, struct err *e)
{
	(void)e;
	change_json_line(line, l);
	return 0;
}

static void a_damaged_entry_is_read_or_refused(void **state)
{
	struct change_scope scope = {.group = 1, .name = namespace_name};
	struct change_walk *walk;
	unsigned refused = 0;
	struct buf line;
	struct err e;

	(void)state;
	must("CREATE TABLE w(a, k PRIMARY KEY, s AS (a + 1) STORED) WITHOUT ROWID");
	must("INSERT INTO w VALUES(1, 'x'); UPDATE w SET a = 2.5; DELETE FROM w");
	struct buf *payload = &g.log[g.log_n - 1].payload;
	struct log_entry entry = {1, 1, LOG_ENTRY_DATA, buf_slice(payload)};
	buf_init(&line, 1 << 20);
	assert_int_equal(change_walk_new(&walk, &scope, &e), 0);
	for (size_t bit = 0; bit < 8 * payload->len; bit++) {
		payload->data[bit / 8] ^= (uint8_t)(1u << bit % 8);
		buf_clear(&line);
		int code = change_walk_entry(walk, &entry, format, &line, &e);
		assert_true(code == 0 || code == ERR_PROTOCOL);
		refused += code != 0;
		payload->data[bit / 8] ^= (uint8_t)(1u << bit % 8);
	}
	assert_true(refused > 0);
	change_walk_free(walk);
	buf_done(&line);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(numbers_keep_their_types, set_up, tear_down),
		cmocka_unit_test_setup_teardown(old_rows_have_the_defaults_of_added_columns, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(blob_writes_have_the_old_row, set_up, tear_down),
		cmocka_unit_test_setup_teardown(open_transactions_commit_in_the_new_format, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(a_damaged_entry_is_read_or_refused, set_up,
						tear_down),
		cmocka_unit_test(random_writes_keep_the_copy_right),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
