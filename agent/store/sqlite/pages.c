#include "agent/store/sqlite/pages.h"

#include "agent/store/sqlite/meter.h"
#include "agent/store/sqlite/spill.h"

#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>

#define BLOCK_BYTES (2u << 20) /* a huge page */
#define LINE_BYTES 64u	       /* of the processor's cache */
#define CHAINS_LEAST 16u
#define TEMPORARY_STEP_PAGES 64u
/* A page used within this many fetches is assumed to be in the processor's cache. */
#define LATELY_FETCHES 4096u

/* SQLite's own data on the page follow it, and then the page's bytes. */
struct cache_page {
	sqlite3_pcache_page given;	  /* must be first */
	struct cache_page *chain;	  /* the next with this hash, or the next spare one */
	struct cache_page *newer, *older; /* among the unpinned; NULL: it is pinned */
	uint32_t key;
	uint32_t fetched; /* the cache's count of fetches when this page was last fetched */
	bool in_block;	  /* else it has an allocation of its own */
};

/* The first line of a block; pages follow. */
struct page_block {
	struct page_block *next;
};

struct cache {
	size_t page_bytes, head_bytes;
	bool purgeable; /* false: it is a database in memory, whose pages must stay */
	bool temporary; /* of a table that a client's statement has made for itself */
	uint32_t max;
	uint32_t used, unpinned; /* pages with a key */
	uint32_t made;		 /* those and the spare ones */
	uint32_t key_max;	 /* no page has a higher one */
	uint32_t second_max;	 /* nor one between this and key_max */
	uint32_t fetches;
	struct cache_page **chains;
	uint32_t chains_n;	/* a power of two */
	struct cache_page ring; /* of the unpinned: `older` is the newest, `newer` the oldest */
	struct cache_page *spare;
	struct page_block *blocks;
};

static thread_local unsigned override_kib;
static thread_local size_t pinned_seen; /* by on_count() */

void pages_override_size(unsigned size_kib)
{
	override_kib = size_kib;
}

static size_t whole_bytes(const struct cache *c)
{
	return c->head_bytes + c->page_bytes;
}

static void add_spare(struct cache *c, void *memory, bool in_block)
{
	struct cache_page *p = memory;

	*p = (struct cache_page){
		.given = {.pBuf = (uint8_t *)memory + c->head_bytes, .pExtra = p + 1},
		.chain = c->spare,
		.in_block = in_block,
	};
	c->spare = p;
	c->made++;
}

/* Only a range that is aligned to its size can be a huge page. */
static uint8_t *map_block(void)
{
	uint8_t *around = mmap(NULL, 2 * BLOCK_BYTES, PROT_READ | PROT_WRITE,
			       MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	if (around == MAP_FAILED)
		return NULL;
	/* If two aligned blocks fit, take the upper one. Mappings grow downwards, so it adjoins the
	 * previous block. */
	size_t before = BLOCK_BYTES - (uintptr_t)around % BLOCK_BYTES;
	munmap(around, before);
	if (before < BLOCK_BYTES)
		munmap(around + before + BLOCK_BYTES, BLOCK_BYTES - before);
	madvise(around + before, BLOCK_BYTES, MADV_HUGEPAGE);
	return around + before;
}

/* Adds a block if the cache already has two blocks' worth of pages, and may grow by another. */
static bool add_block(struct cache *c)
{
	uint32_t n = (uint32_t)((BLOCK_BYTES - LINE_BYTES) / whole_bytes(c));
	uint8_t *memory = c->purgeable && !c->temporary && c->made >= 2 * n && c->made + n <= c->max
				  ? map_block()
				  : NULL;

	if (!memory)
		return false;
	struct page_block *b = (struct page_block *)(void *)memory;
	b->next = c->blocks;
	c->blocks = b;
	while (n-- > 0)
		add_spare(c, memory + LINE_BYTES + n * whole_bytes(c), true);
	return true;
}

static struct cache_page *take_spare(struct cache *c)
{
	if (!c->spare && !add_block(c)) {
		void *memory = sqlite3_malloc64(whole_bytes(c));
		if (!memory)
			return NULL;
		add_spare(c, memory, false);
	}
	struct cache_page *p = c->spare;
	c->spare = p->chain;
	return p;
}

static struct cache_page **chain_of(const struct cache *c, uint32_t key)
{
	return &c->chains[key & (c->chains_n - 1)];
}

static void enter(struct cache *c, struct cache_page *p, uint32_t key)
{
	struct cache_page **chain = chain_of(c, key);

	p->key = key;
	p->chain = *chain;
	*chain = p;
	if (key > c->key_max) {
		c->second_max = c->key_max;
		c->key_max = key;
	} else if (key < c->key_max && key > c->second_max) {
		c->second_max = key;
	}
}

static void leave(struct cache *c, const struct cache_page *p)
{
	struct cache_page **at = chain_of(c, p->key);

	while (*at != p)
		at = &(*at)->chain;
	*at = p->chain;
}

static struct cache_page *find(const struct cache *c, uint32_t key)
{
	struct cache_page *p = *chain_of(c, key);

	while (p && p->key != key)
		p = p->chain;
	return p;
}

/* Without memory the chains only get longer. */
static bool grow_chains(struct cache *c)
{
	struct cache_page **before = c->chains;
	uint32_t before_n = c->chains_n, n = before_n ? 2 * before_n : CHAINS_LEAST;
	struct cache_page **chains = sqlite3_malloc64(n * sizeof(struct cache_page *));

	if (!chains)
		return false;
	c->chains = memset(chains, 0, n * sizeof(struct cache_page *));
	c->chains_n = n;
	for (uint32_t i = 0; i < before_n; i++) {
		for (struct cache_page *p = before[i], *next; p; p = next) {
			next = p->chain;
			enter(c, p, p->key);
		}
	}
	sqlite3_free(before);
	return true;
}

static void pin(struct cache *c, struct cache_page *p)
{
	if (!p->newer)
		return;
	p->newer->older = p->older;
	p->older->newer = p->newer;
	p->newer = p->older = NULL;
	c->unpinned--;
}

static void discard(struct cache *c, struct cache_page *p)
{
	pin(c, p);
	leave(c, p);
	c->used--;
	if (p->in_block || (c->purgeable && c->made <= c->max)) {
		p->chain = c->spare;
		c->spare = p;
	} else {
		c->made--;
		sqlite3_free(p);
	}
}

static void discard_oldest(struct cache *c, uint32_t keep)
{
	while (c->purgeable && c->used > keep && c->unpinned > 0)
		discard(c, c->ring.newer);
}

/* SQLite gives a temporary table 2 MiB, and would then copy a page for nearly each row. */
static void grow_temporary(struct cache *c)
{
	if (c->used >= c->max - c->max / 10 && spill_fits_in_memory(c->max * whole_bytes(c)))
		c->max += TEMPORARY_STEP_PAGES;
}

/* Without `must`, fails if 90% of the cache is pinned, so that SQLite first writes out a dirty
 * page, which unpins it. */
static struct cache_page *add(struct cache *c, uint32_t key, bool must)
{
	if (c->temporary)
		grow_temporary(c);
	if (c->purgeable && !must && c->used - c->unpinned >= c->max - c->max / 10)
		return NULL;
	discard_oldest(c, c->max - 1);
	if (c->used >= c->chains_n)
		grow_chains(c);
	struct cache_page *p = take_spare(c);
	if (!p)
		return NULL;
	enter(c, p, key);
	c->used++;
	p->fetched = c->fetches;
	*(void **)p->given.pExtra = NULL; /* tells SQLite that the page is new */
	return p;
}

static sqlite3_pcache_page *on_fetch(sqlite3_pcache *cache, unsigned key, int create)
{
	struct cache *c = (struct cache *)cache;
	struct cache_page *p = find(c, key);

	if (!p)
		return create ? (sqlite3_pcache_page *)add(c, key, create > 1) : NULL;
	if (++c->fetches - p->fetched > LATELY_FETCHES)
		for (size_t at = LINE_BYTES; at < whole_bytes(c); at += LINE_BYTES)
			__builtin_prefetch((const uint8_t *)p + at);
	p->fetched = c->fetches;
	pin(c, p);
	return &p->given;
}

static void on_unpin(sqlite3_pcache *cache, sqlite3_pcache_page *page, int gone)
{
	struct cache *c = (struct cache *)cache;
	struct cache_page *p = (struct cache_page *)page;

	if (gone || (c->purgeable && c->used > c->max)) {
		discard(c, p);
		return;
	}
	p->newer = &c->ring;
	p->older = c->ring.older;
	p->older->newer = c->ring.older = p;
	c->unpinned++;
}

static void on_rekey(sqlite3_pcache *cache, sqlite3_pcache_page *page, unsigned from, unsigned to)
{
	struct cache *c = (struct cache *)cache;
	struct cache_page *p = (struct cache_page *)page, *other = find(c, to);

	if (other && other != p)
		discard(c, other);
	leave(c, p);
	/* SQLite swaps pages by way of a huge key, after which each commit would visit all pages.
	 */
	if (from == c->key_max)
		c->key_max = c->second_max;
	enter(c, p, to);
}

/* Discards the pages from `first` on, pinned ones too. SQLite calls this at each commit. */
static void on_truncate(sqlite3_pcache *cache, unsigned first)
{
	struct cache *c = (struct cache *)cache;

	if (first > c->key_max)
		return;
	uint32_t more = c->key_max - first < c->chains_n ? c->key_max - first : c->chains_n - 1;
	for (uint32_t i = 0; i <= more && c->used > 0; i++) {
		for (struct cache_page *p = *chain_of(c, first + i), *next; p; p = next) {
			next = p->chain;
			if (p->key >= first)
				discard(c, p);
		}
	}
	c->key_max = c->second_max = first ? first - 1 : 0;
}

static void on_size(sqlite3_pcache *cache, int max)
{
	struct cache *c = (struct cache *)cache;

	if (override_kib)
		max = (int)((uint64_t)override_kib * 1024 / whole_bytes(c));
	c->max = max > 1 ? (uint32_t)max : 1;
	discard_oldest(c, c->max);
}

static int on_count(sqlite3_pcache *cache)
{
	const struct cache *c = (struct cache *)cache;

	pinned_seen += c->used - c->unpinned;
	return (int)c->used;
}

/* SQLite does not say which caches are a connection's, but asks each for its size. */
size_t pages_pinned(sqlite3 *db)
{
	int bytes, most;

	pinned_seen = 0;
	sqlite3_db_status(db, SQLITE_DBSTATUS_CACHE_USED, &bytes, &most, 0);
	return pinned_seen;
}

/* Frees the spare pages that are in no block. */
static void free_spare(struct cache *c)
{
	for (struct cache_page **at = &c->spare; *at;) {
		struct cache_page *p = *at;
		if (p->in_block) {
			at = &p->chain;
			continue;
		}
		*at = p->chain;
		c->made--;
		sqlite3_free(p);
	}
}

static void on_shrink(sqlite3_pcache *cache)
{
	discard_oldest((struct cache *)cache, 0);
	free_spare((struct cache *)cache);
}

static void on_destroy(sqlite3_pcache *cache)
{
	struct cache *c = (struct cache *)cache;

	on_truncate(cache, 0);
	free_spare(c);
	for (struct page_block *b = c->blocks, *next; b; b = next) {
		next = b->next;
		munmap(b, BLOCK_BYTES);
	}
	sqlite3_free(c->chains);
	sqlite3_free(c);
}

static sqlite3_pcache *on_create(int page_bytes, int extra_bytes, int purgeable)
{
	struct cache *c = sqlite3_malloc64(sizeof *c);
	size_t head_bytes = sizeof(struct cache_page) + (size_t)extra_bytes;

	if (!c)
		return NULL;
	*c = (struct cache){
		.page_bytes = (size_t)page_bytes,
		.head_bytes = (head_bytes + LINE_BYTES - 1) / LINE_BYTES * LINE_BYTES,
		.purgeable = purgeable,
		.temporary = purgeable && meter_is_on(),
		.max = 1,
		.ring = {.newer = &c->ring, .older = &c->ring},
	};
	if (!grow_chains(c)) {
		sqlite3_free(c);
		return NULL;
	}
	return (sqlite3_pcache *)c;
}

static int on_init(void *ctx)
{
	(void)ctx;
	return SQLITE_OK;
}

const sqlite3_pcache_methods2 *pages_methods(void)
{
	static const sqlite3_pcache_methods2 methods = {
		.iVersion = 1,
		.xInit = on_init,
		.xCreate = on_create,
		.xCachesize = on_size,
		.xPagecount = on_count,
		.xFetch = on_fetch,
		.xUnpin = on_unpin,
		.xRekey = on_rekey,
		.xTruncate = on_truncate,
		.xDestroy = on_destroy,
		.xShrink = on_shrink,
	};

	return &methods;
}
