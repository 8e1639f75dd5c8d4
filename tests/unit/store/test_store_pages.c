/* The page cache, against a plain model of SQLite's rules for it, and under SQLite itself. */
#include "agent/store/sqlite/pages.h"
#include "agent/store/sqlite/connection.h"
#include "common/prng.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#define PAGE_BYTES 4096
#define EXTRA_BYTES 200
#define KEYS 4000

enum { LOOK, IF_EASY, MUST };

/* What the cache has to hold, by key. */
struct model {
	const sqlite3_pcache_methods2 *m;
	sqlite3_pcache *cache;
	unsigned max, n, pinned_n;
	uint64_t unpins;
	struct kept {
		sqlite3_pcache_page *page; /* NULL: none */
		uint64_t unpinned;	   /* when; 0: it is pinned */
		uint8_t fill;
	} of[KEYS];
};

static struct model *model_new(unsigned max, bool purgeable)
{
	struct model *t = calloc(1, sizeof *t);

	assert_non_null(t);
	t->m = pages_methods();
	t->cache = t->m->xCreate(PAGE_BYTES, EXTRA_BYTES, purgeable);
	t->max = max;
	t->m->xCachesize(t->cache, (int)max);
	return t;
}

static void model_free(struct model *t)
{
	t->m->xDestroy(t->cache);
	free(t);
}

static void forget(struct model *t, unsigned key)
{
	struct kept *k = &t->of[key];

	t->n -= k->page != NULL;
	t->pinned_n -= k->page && !k->unpinned;
	*k = (struct kept){0};
}

static void forget_oldest(struct model *t, unsigned keep)
{
	while (t->n > keep && t->n > t->pinned_n) {
		unsigned oldest = 0;
		for (unsigned key = 1; key < KEYS; key++)
			if (t->of[key].unpinned &&
			    (!oldest || t->of[key].unpinned < t->of[oldest].unpinned))
				oldest = key;
		forget(t, oldest);
	}
}

static bool is_filled(const void *bytes, uint8_t fill, size_t n)
{
	return *(const uint8_t *)bytes == fill &&
	       memcmp(bytes, (const uint8_t *)bytes + 1, n - 1) == 0;
}

static void fetch(struct model *t, unsigned key, int how, uint8_t fill)
{
	sqlite3_pcache_page *p = t->m->xFetch(t->cache, key, how);
	struct kept *k = &t->of[key];

	if (k->page) {
		assert_ptr_equal(p, k->page);
		assert_true(is_filled(p->pBuf, k->fill, PAGE_BYTES));
		assert_true(is_filled(p->pExtra, k->fill, EXTRA_BYTES));
		t->pinned_n += k->unpinned != 0;
		k->unpinned = 0;
		return;
	}
	if (how == LOOK || (how == IF_EASY && t->pinned_n >= t->max - t->max / 10)) {
		assert_null(p);
		return;
	}
	assert_non_null(p);
	assert_null(*(void **)p->pExtra);
	forget_oldest(t, t->max - 1);
	*k = (struct kept){.page = p, .fill = fill};
	t->n++;
	t->pinned_n++;
	memset(p->pBuf, fill, PAGE_BYTES);
	memset(p->pExtra, fill, EXTRA_BYTES);
}

static void unpin(struct model *t, unsigned key, bool discard)
{
	t->m->xUnpin(t->cache, t->of[key].page, discard);
	if (discard || t->n > t->max) {
		forget(t, key);
		return;
	}
	t->of[key].unpinned = ++t->unpins;
	t->pinned_n--;
}

static void rekey(struct model *t, unsigned from, unsigned to)
{
	if (from == to || (t->of[to].page && !t->of[to].unpinned))
		return;
	t->m->xRekey(t->cache, t->of[from].page, from, to);
	forget(t, to);
	t->of[to] = t->of[from];
	t->of[from] = (struct kept){0};
}

static void rare_step(struct model *t, unsigned kind, unsigned key)
{
	if (kind == 0) {
		t->m->xTruncate(t->cache, key);
		for (; key < KEYS; key++)
			forget(t, key);
	} else if (kind == 1) {
		t->m->xCachesize(t->cache, (int)(t->max = key));
		forget_oldest(t, t->max);
	} else {
		t->m->xShrink(t->cache);
		forget_oldest(t, 0);
	}
}

static void step(struct model *t, struct prng *r)
{
	unsigned key = 1 + (unsigned)(prng_next(r) % (KEYS - 1)), what = prng_next(r) % 10000;
	bool pinned = t->of[key].page && !t->of[key].unpinned;

	if (what < 3)
		rare_step(t, what, key);
	else if (pinned && what < 500)
		rekey(t, key, 1 + (unsigned)(prng_next(r) % (KEYS - 1)));
	else if (pinned)
		unpin(t, key, what < 1000);
	else
		fetch(t, key, (int)(what % 3), (uint8_t)(1 + what % 255));
	assert_int_equal(t->m->xPagecount(t->cache), t->n);
}

/* Small caches, and such that have blocks. */
static void it_keeps_what_sqlites_rules_say(void **state)
{
	static const unsigned sizes[] = {1, 10, 500, 2000, 3500};

	(void)state;
	for (unsigned seed = 0; seed < sizeof sizes / sizeof sizes[0]; seed++) {
		struct model *t = model_new(sizes[seed], true);
		struct prng r = {seed};
		print_message("# seed %u\n", seed);
		for (int i = 0; i < 40000; i++)
			step(t, &r);
		model_free(t);
	}
}

static void a_database_in_memory_loses_no_page(void **state)
{
	struct model *t = model_new(10, false);

	(void)state;
	t->max = KEYS;
	for (unsigned key = 1; key < KEYS; key++)
		fetch(t, key, MUST, (uint8_t)key);
	for (unsigned key = 1; key < KEYS; key++)
		fetch(t, key, LOOK, 0);
	assert_int_equal(t->m->xPagecount(t->cache), KEYS - 1);
	model_free(t);
}

static int64_t number(struct connection *c, const char *sql)
{
	struct err e;
	int64_t n = 0;

	assert_int_equal(connection_int(c, sql, -1, &n, &e), 0);
	return n;
}

static void run(struct connection *c, const char *sql)
{
	struct err e;

	assert_int_equal(connection_exec(c, sql, &e), 0);
}

static int cached_mib(struct connection *c)
{
	int bytes = 0, most;

	sqlite3_db_status(c->db, SQLITE_DBSTATUS_CACHE_USED, &bytes, &most, 0);
	return bytes >> 20;
}

/* A transaction of 24 MB with a cache of 8 MiB. */
static void sqlite_stays_within_the_size(void **state)
{
	char path[] = "/tmp/drover-pages.XXXXXX";
	struct connection_options o = {.path = path, .cache_kib = 8 << 10};
	sqlite3_pcache_methods2 in_use;
	struct connection c;
	struct err e;

	(void)state;
	close(mkstemp(path));
	assert_int_equal(connection_open(&c, &o, &e), 0);
	run(&c, "PRAGMA journal_mode=WAL; CREATE TABLE t(v); BEGIN; "
		"WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 24000) "
		"INSERT INTO t SELECT printf('%1000d', i) FROM n; "
		"SAVEPOINT s; UPDATE t SET v = printf('%1000d', 0)");
	assert_in_range(cached_mib(&c), 7, 8);
	/* While it rolls back, SQLite writes no page out, and pins them all. */
	run(&c, "ROLLBACK TO s; COMMIT");
	assert_in_range(cached_mib(&c), 7, 8);
	assert_int_equal(number(&c, "SELECT sum(v + 0) FROM t"), 24000 * 24001 / 2);
	assert_int_equal(number(&c, "SELECT integrity_check = 'ok' FROM pragma_integrity_check"),
			 1);
	connection_close(&c);
	unlink(path);

	sqlite3_shutdown();
	assert_int_equal(sqlite3_config(SQLITE_CONFIG_GETPCACHE2, &in_use), SQLITE_OK);
	assert_true(in_use.xFetch == pages_methods()->xFetch);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_keeps_what_sqlites_rules_say),
		cmocka_unit_test(a_database_in_memory_loses_no_page),
		cmocka_unit_test(sqlite_stays_within_the_size),
	};

	connection_start_sqlite();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
