/* Catalogs that are updated from a store's journal, and the writer's listing of sqlite_schema,
 * equal ones that are read afresh: after random schema changes in SQLite's and in MySQL's SQL,
 * failures, transactions, lost entries, leader changes, restarts and snapshots. */
#include "agent/store/namespace/journal.h"

#include "agent/store/namespace/state.h"
#include "agent/store/snapshot/snapshot.h"
#include "tests/unit/kits/plan_kit.h"
#include "tests/unit/kits/store_bench.h"
#include "tests/unit/kits/store_random.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NS 7
#define STEPS 250
#define TEXT_BYTES_MAX (16u << 20)

struct node {
	struct store_bench *b;
	struct catalog *catalog; /* NULL: the node has just started */
	uint64_t applied;
};

struct world {
	struct random_sql r;
	struct node nodes[2], *leader, *follower;
	struct session *planner;
	struct buf log[STEPS * 4];
	uint64_t log_n, transactions;
	unsigned seed, snapshots;
	unsigned changed, read_whole; /* how often a catalog was brought up to date in each way */
};

/* --- catalogs --- */

static void put_text(struct buf *b, struct slice text)
{
	buf_append(b, text.p, text.n);
	buf_put_text(b, "|");
}

static void put_table(const struct catalog_table *t, struct buf *b)
{
	buf_printf(b, "\ntable %d%d%d%d%d %s ", t->ours, t->numbers, t->keyed, t->table.legacy,
		   t->table.is_view, t->lacks ? t->lacks : "");
	put_text(b, t->table.name);
	put_text(b, t->sql);
	if (t->table.columns_n && !t->table.is_view)
		my_table_print(&t->table, MY_FORM_STORED, b);
	for (uint32_t i = 0; i < t->table.columns_n; i++) {
		put_text(b, t->table.columns[i].name);
		put_text(b, t->table.columns[i].sqlite);
		buf_printf(b, "%u,", t->table.columns[i].flags);
	}
}

static void describe(const struct catalog *c, struct buf *b)
{
	buf_init(b, TEXT_BYTES_MAX);
	buf_printf(b, "%u %d%d%d%d", c->collation, c->has_collation, c->reads_user,
		   c->reads_variables, c->tells_cascades);
	for (uint32_t i = 0; i < c->tables_n; i++)
		put_table(&c->tables[i], b);
	for (uint32_t i = 0; i < c->triggers_n; i++) {
		buf_put_text(b, "\ntrigger ");
		put_text(b, c->triggers[i].table);
		put_text(b, c->triggers[i].sql);
	}
	for (uint32_t i = 0; i < c->indexes_n; i++) {
		buf_put_text(b, "\nindex ");
		put_text(b, c->indexes[i].table);
		put_text(b, c->indexes[i].sql);
	}
	for (uint32_t i = 0; i < c->routines_n; i++) {
		buf_printf(b, "\nroutine %u ", c->routines[i].collation);
		put_text(b, c->routines[i].sql);
	}
	assert_true(buf_ok(b));
}

static void encode(struct store_bench *b, struct sql_request head, const struct slice *texts,
		   uint32_t n)
{
	struct sql_writer writer;

	buf_clear(&b->message);
	buf_clear(&b->request.results);
	sql_request_begin(&writer, &b->message, &head, n);
	for (uint32_t i = 0; i < n; i++)
		sql_request_add(&writer, texts[i], NULL, 0);
	assert_true(sql_request_decode(buf_slice(&b->message), &b->sql));
	b->request.sql = &b->sql;
}

/* From the file, on a new connection. */
static struct catalog *read_afresh(struct node *n)
{
	struct reader_options o = {.statements_max = 8, .answer_bytes_max = TEXT_BYTES_MAX};
	struct slice sql = slice_str(CATALOG_SQL);
	struct store_request *r = &n->b->request;
	struct catalog *c = NULL;
	struct reader *reader;
	uint64_t applied;
	struct err e;
	bool writes;

	bench_flush(n->b);
	encode(n->b, (struct sql_request){0}, &sql, 1);
	assert_int_equal(reader_new(&reader, &o, &e), 0);
	assert_int_equal(reader_execute(reader, n->b->dir, NS, r, &writes, &applied, &e), 0);
	if (r->status)
		fail_msg("reading the catalog: %s", r->err.text);
	struct sql_answer a = {.index = applied, .results_n = 1, .results = buf_slice(&r->results)};
	assert_int_equal(catalog_new(&c, "main", &a, &e), 0);
	reader_free(reader);
	return c;
}

static void check_catalog(struct world *w, struct node *n)
{
	struct catalog *fresh = read_afresh(n);
	struct buf changes, got, want;
	uint64_t index;
	struct err e;

	buf_init(&changes, TEXT_BYTES_MAX);
	if (!n->catalog || !journal_read(n->b->store, NS, n->catalog->index, &changes, &index)) {
		catalog_free(n->catalog);
		n->catalog = fresh;
		w->read_whole++;
		buf_done(&changes);
		return;
	}
	assert_int_equal(index, n->applied);
	assert_int_equal(catalog_update(n->catalog, buf_slice(&changes), &e), 0);
	n->catalog->index = index;
	w->changed += changes.len > 0;
	describe(n->catalog, &got);
	describe(fresh, &want);
	if (!slice_eq(buf_slice(&got), buf_slice(&want))) {
		fprintf(stderr, "updated:\n%s\nread:\n%s\n", buf_str(&got), buf_str(&want));
		fail_msg("seed %u: the catalogs differ at entry %u", w->seed, (unsigned)index);
	}
	buf_done(&got);
	buf_done(&want);
	buf_done(&changes);
	catalog_free(fresh);
}

static void check_listing(struct world *w, struct node *n)
{
	struct namespace *ns = state_find(n->b->store, NS);
	struct listing fresh = {0};
	struct err e;

	if (!ns || !ns->open)
		return;
	const struct listing *l = &ns->schema.listing;
	assert_int_equal(schema_load(&ns->schema, &e), 0);
	assert_int_equal(listing_update(&fresh, &ns->connection, &e), 0);
	bool same = l->n == fresh.n && l->flags == fresh.flags;
	for (size_t i = 0; same && i < l->n; i++)
		same = l->rows[i].rowid == fresh.rows[i].rowid &&
		       l->rows[i].content == fresh.rows[i].content;
	listing_done(&fresh);
	if (!same)
		fail_msg("seed %u: the listings differ at entry %u", w->seed, (unsigned)n->applied);
}

/* --- entries --- */

static void catch_up(struct world *w, struct node *n)
{
	struct err e;

	while (n->applied < w->log_n) {
		struct slice entry = buf_slice(&w->log[n->applied]);
		if (store_apply(n->b->store, ++n->applied, 1, entry, &e))
			fail_msg("seed %u: apply: %s", w->seed, e.text);
	}
}

/* Runs a request on the leader, and commits its entry. Some entries are lost, as when another
 * leader is elected, and that takes earlier unflushed ones with it. */
static void submit(struct world *w, struct sql_request head, const struct slice *texts, uint32_t n)
{
	struct store_bench *b = w->leader->b;
	struct store_request *r = &b->request;
	struct err e;

	encode(b, head, texts, n);
	buf_clear(&b->payload);
	if (store_execute(b->store, NS, &r, 1, b->now_us += 10, &b->payload, &e))
		fail_msg("seed %u: execute: %s", w->seed, e.text);
	check_listing(w, w->leader);
	if (b->payload.len == 0)
		return;
	unsigned fate = random_below(&w->r, 60);
	if (fate > 0)
		store_proposed(b->store, w->log_n + 1, 1);
	if (fate < 2) {
		assert_int_equal(store_rewind(b->store, &e), 0);
		w->leader->applied = store_applied(b->store);
		catch_up(w, w->leader);
		return;
	}
	struct buf *entry = &w->log[w->log_n++];
	buf_init(entry, b->payload.len);
	buf_append(entry, b->payload.data, b->payload.len);
	store_committed(b->store, w->leader->applied = w->log_n);
}

/* One request with up to three statements, of which any may fail. */
static void submit_native(struct world *w, struct sql_request head)
{
	struct buf sql;

	buf_init(&sql, TEXT_BYTES_MAX);
	random_learn(&w->r, w->leader->b->store, NS);
	bool undone = head.step == SQL_STEP_NONE && random_chance(&w->r, 10);
	buf_put_text(&sql, undone ? "SAVEPOINT a;" : "");
	for (unsigned n = random_chance(&w->r, 70) ? 1 : 3; n > 0; n--) {
		random_schema(&w->r, &sql);
		buf_put_text(&sql, undone ? ";ROLLBACK TO a;RELEASE a;" : ";");
		undone = false;
	}
	struct slice text = buf_slice(&sql);
	submit(w, head, &text, 1);
	buf_done(&sql);
}

static void submit_transaction(struct world *w)
{
	struct sql_request head = {
		.client = 5, .transaction = ++w->transactions, .step = SQL_STEP_FIRST};

	submit_native(w, head);
	head.step = SQL_STEP_NEXT;
	submit_native(w, head);
	if (random_chance(&w->r, 30))
		submit_native(w, (struct sql_request){0});
	head.step = random_chance(&w->r, 60) ? SQL_STEP_COMMIT : SQL_STEP_ROLLBACK;
	head.sequence = head.step == SQL_STEP_COMMIT ? w->transactions : 0;
	submit(w, head, NULL, 0);
}

static const struct catalog *leaders_catalog(void *ctx, const char *database)
{
	const struct world *w = ctx;

	(void)database;
	return w->leader->catalog;
}

/* Each # becomes a random digit. */
static const char *const mysql_forms[] = {
	"CREATE TABLE m#(id INT AUTO_INCREMENT PRIMARY KEY, a INT, c# VARCHAR(9), KEY(a))",
	"CREATE TABLE M#(id INT PRIMARY KEY, a INT, t TIMESTAMP ON UPDATE CURRENT_TIMESTAMP)",
	"CREATE TABLE m#(id INT PRIMARY KEY, a INT, FOREIGN KEY(a) REFERENCES m#(id) ON DELETE "
	"CASCADE)",
	"DROP TABLE m#",
	"ALTER TABLE m# ADD COLUMN d# DECIMAL(5,2) DEFAULT 1.5",
	"ALTER TABLE m# MODIFY a BIGINT NOT NULL",
	"ALTER TABLE m# ALTER a SET DEFAULT #",
	"ALTER TABLE m# COMMENT 'number #'",
	"RENAME TABLE m# TO m#",
	"CREATE INDEX i# ON m#(a, id)",
	"CREATE OR REPLACE VIEW mv# AS SELECT id, a FROM m#",
	"DROP VIEW mv#",
	"CREATE TRIGGER g# AFTER DELETE ON m# FOR EACH ROW DELETE FROM m# WHERE a = @x",
	"DROP TRIGGER g#",
	"CREATE FUNCTION f#() RETURNS INT RETURN #",
	"DROP FUNCTION f#",
	"ALTER DATABASE main COLLATE utf8mb4_general_ci",
	"ALTER DATABASE main COLLATE utf8mb4_unicode_ci",
};

/* It is planned with the catalog that has been kept up to date. */
static void submit_mysql(struct world *w)
{
	struct plan_context c = {
		.session = &w->planner->context, .catalog = leaders_catalog, .ctx = w};
	struct slice texts[PLAN_STATEMENTS_MAX];
	char sql[200];
	struct plan d;
	size_t at = 0;
	struct err e;

	check_catalog(w, w->leader);
	snprintf(sql, sizeof sql, "%s", RANDOM_PICK(&w->r, mysql_forms));
	for (char *p = sql; (p = strchr(p, '#'));)
		*p = (char)('0' + random_below(&w->r, 3));
	plan_init(&d);
	if (plan_next(&d, slice_str(sql), &at, &c, &e) == 1 && d.defines) {
		for (unsigned i = 0; i < d.statements_n; i++)
			texts[i] = plan_statement(&d, i);
		submit(w, (struct sql_request){.flags = SQL_DEFINE}, texts, d.statements_n);
	}
	plan_done(&d);
}

/* --- nodes --- */

static void change_leader(struct world *w)
{
	struct node *old = w->leader;

	catch_up(w, w->follower);
	w->leader = w->follower;
	w->follower = old;
}

static void restart_follower(struct world *w)
{
	struct node *n = w->follower;

	bench_flush(n->b);
	bench_reopen(n->b);
	catalog_free(n->catalog);
	n->catalog = NULL;
}

static void install_snapshot(struct world *w)
{
	struct store_bench *to = w->follower->b;
	struct store_snapshot *snapshot;
	struct manifest m;
	char dir[sizeof to->dir];
	struct err e;

	snprintf(dir, sizeof dir, "%s/group-1@%u", to->root, ++w->snapshots);
	bench_flush(w->leader->b);
	if (store_snapshot_begin(w->leader->b->store, &snapshot, &e) ||
	    store_snapshot_write(snapshot, dir, &m, NULL, NULL, &e)) {
		fail_msg("snapshot: %s", e.text);
		return;
	}
	store_snapshot_free(snapshot);
	m.term = 1;
	if (manifest_save(&m, disk_real(), dir, &e) || store_snapshot_adopt(dir, &to->o, &m, &e) ||
	    store_replace(to->store, dir, &e))
		fail_msg("installing a snapshot: %s", e.text);
	manifest_done(&m);
	memcpy(to->dir, dir, sizeof dir);
	w->follower->applied = w->log_n;
}

static void take_step(struct world *w)
{
	unsigned kind = random_below(&w->r, 100);

	if (kind < 40)
		submit_native(w, (struct sql_request){0});
	else if (kind < 87)
		submit_mysql(w);
	else if (kind < 95)
		submit_transaction(w);
	else if (kind < 98)
		change_leader(w);
	else if (kind < 99)
		restart_follower(w);
	else
		install_snapshot(w);
	if (random_chance(&w->r, 40))
		catch_up(w, w->follower);
	check_listing(w, w->follower);
	if (random_chance(&w->r, 50))
		check_catalog(w, &w->nodes[random_below(&w->r, 2)]);
}

static struct world *world_new(unsigned seed)
{
	struct world *w = calloc(1, sizeof *w);
	void *part;

	assert_non_null(w);
	w->r.state = w->seed = seed;
	for (int i = 0; i < 2; i++) {
		bench_set_up(&part);
		w->nodes[i].b = part;
	}
	w->leader = &w->nodes[0];
	w->follower = &w->nodes[1];
	assert_int_equal(plan_kit_open(&part), 0);
	w->planner = part;
	return w;
}

static void world_free(struct world *w)
{
	void *part = w->planner;

	plan_kit_close(&part);
	for (int i = 0; i < 2; i++) {
		catalog_free(w->nodes[i].catalog);
		part = w->nodes[i].b;
		bench_tear_down(&part);
	}
	while (w->log_n)
		buf_done(&w->log[--w->log_n]);
	free(w);
}

static void updated_catalogs_equal_fresh_ones(void **state)
{
	const char *amount = getenv("CATALOG_SEEDS");
	unsigned seeds = amount ? (unsigned)atoi(amount) : 3, changed = 0, read_whole = 0;

	(void)state;
	for (unsigned seed = 1; seed <= seeds; seed++) {
		struct world *w = world_new(seed);
		for (unsigned i = 0; i < STEPS; i++)
			take_step(w);
		changed += w->changed;
		read_whole += w->read_whole;
		world_free(w);
	}
	print_message("%u updates with changes, %u catalogs read whole\n", changed, read_whole);
	assert_true(changed > 3 * read_whole);
}

/* A catalog that is older than the journal, or misses too large a change, is not updated. */
static void missing_changes_are_reported(void **state)
{
	struct store_bench *b = *state;
	struct buf sql, changes;
	uint64_t index;

	buf_init(&sql, TEXT_BYTES_MAX);
	buf_init(&changes, TEXT_BYTES_MAX);
	bench_put(b, NS, "CREATE TABLE first(a)");
	for (unsigned i = 0; i <= LISTING_CHANGED_MAX; i++)
		buf_printf(&sql, "CREATE TABLE t%u(a);", i);
	bench_put(b, NS, buf_str(&sql));
	assert_false(journal_read(b->store, NS, 1, &changes, &index));
	for (unsigned i = 0; i < 10; i++) {
		assert_true(i > 7 || journal_read(b->store, NS, 2, &changes, &index));
		buf_clear(&sql);
		buf_printf(&sql, "CREATE TABLE u%u(a /*%*s*/)", i, (int)JOURNAL_BYTES_MAX / 8, "");
		bench_put(b, NS, buf_str(&sql));
	}
	assert_false(journal_read(b->store, NS, 2, &changes, &index));
	assert_true(journal_read(b->store, NS, b->index - 1, &changes, &index));
	buf_done(&sql);
	buf_done(&changes);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(updated_catalogs_equal_fresh_ones),
		cmocka_unit_test_setup_teardown(missing_changes_are_reported, bench_set_up,
						bench_tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
