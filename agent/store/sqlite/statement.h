/* Prepared statements of one connection: their kinds, a cache by text, and parameter binding.
 *
 * A statement's kind comes from SQLite's authorizer (classify.h), not from the text, so comments or
 * unusual spelling cannot disguise it. A text may hold several statements; only texts with a single
 * one are cached, and without their literals where possible (literals.h). A statement stays valid
 * until it is released or the cache is cleared. The owner clears the cache when the schema has
 * changed, since a statement's kind depends on the schema for which it was prepared.
 *
 * Threads: as the connection's.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_STATEMENT_H
#define DROVER_AGENT_STORE_SQLITE_STATEMENT_H

#include "common/err.h"
#include "common/proto/sql.h"

#include <sqlite3.h>

struct connection;

enum statement_kind {
	STATEMENT_READ,
	STATEMENT_WRITE,
	STATEMENT_SCHEMA,  /* DDL, ANALYZE, REINDEX: replicated as text */
	STATEMENT_SETTING, /* a pragma that changes the file: replicated as text */
	STATEMENT_DEFER,   /* PRAGMA defer_foreign_keys: for the current request */
	STATEMENT_BEGIN,
	STATEMENT_COMMIT,
	STATEMENT_ROLLBACK,
	STATEMENT_SAVEPOINT,
	STATEMENT_RELEASE,
	STATEMENT_ROLLBACK_TO,
};

/* Tables by table_hash(). */
#define STATEMENT_TABLES_MAX 8
struct statement_tables {
	uint64_t tables[STATEMENT_TABLES_MAX];
	uint32_t n; /* STATEMENT_TABLES_MAX + 1: all tables */
};
#define STATEMENT_TABLES_ALL ((struct statement_tables){.n = STATEMENT_TABLES_MAX + 1})

/* Whether the table may be among them, not counting the first `skipped`. */
static inline bool statement_tables_include(const struct statement_tables *set, uint32_t skipped,
					    uint64_t table)
{
	for (uint32_t i = skipped; i < set->n && i < STATEMENT_TABLES_MAX; i++)
		if (set->tables[i] == table)
			return true;
	return set->n > STATEMENT_TABLES_MAX;
}

void statement_tables_add(struct statement_tables *set, uint64_t table);
void statement_tables_merge(struct statement_tables *set, const struct statement_tables *more);

struct statement {
	sqlite3_stmt *stmt;
	enum statement_kind kind;
	uint32_t params_n, columns_n;
	bool idle;	    /* WRITE: a schema statement that finds nothing to do */
	bool sequence;	    /* may change sqlite_sequence, */
	bool numbers;	    /* … by an insert into a table with AUTOINCREMENT */
	bool sets_counters; /* it writes sqlite_sequence itself, or its triggers update that */
	bool keeps;    /* has FAIL or calls a program: an error may leave earlier rows changed */
	bool calls;    /* it calls a stored program */
	bool replaces; /* contains the word REPLACE: it may delete conflicting rows */
	bool is_insert, inserts_or_ignores; /* it begins with INSERT or REPLACE; INSERT OR IGNORE */
	bool select;			    /* SCHEMA: CREATE TABLE … AS SELECT */
	bool drop;			    /* SCHEMA: drops the table `object` */
	bool alter;
	bool always; /* SCHEMA: has an effect even if the schema stays the same: ANALYZE, REINDEX */
	/* WRITE: to a table that is not temporary; to one that is OWN_MIGRATION */
	bool writes_permanent, writes_migration;
	bool cached;
	/* Its text is very long, so until it is freed the connection compiles with fewer
	 * optimizations (functions/optimizations.h). */
	bool is_long;
	bool reads_rows;  /* the authorizer saw it, or a trigger, read more than definitions */
	bool needs_known; /* needs.h has computed `needs` */
	uint32_t needs;
	/* The needed privileges by table, for one schema version (schema/table_needs.h). */
	struct buf permissions;
	int64_t permissions_version; /* 0: not computed */
	char *object; /* SCHEMA: the table created, altered or dropped; SAVEPOINT…: its name; DEFER:
			 the value; WRITE: the table that it inserts into, if it does nothing else
			 and does not read that table; or NULL */
	char *inserts;			  /* WRITE: the first table that it inserts into; or NULL */
	struct statement_tables changes;  /* tables whose rows or schema it changes */
	struct statement_tables counters; /* whose row in sqlite_sequence it may change */
	struct footprint *footprint;	  /* footprint/footprint.h; NULL: not needed so far */
	void (*free_footprint)(struct footprint *f);
	char *text; /* only if cached */
	size_t text_n;
	uint64_t hash;
	struct statement *chain, *newer, *older;
};

struct statement_cache {
	struct statement **slots;
	uint32_t slots_n, used, max;
	struct statement *newest, *oldest;
	uint64_t clears; /* how often it was cleared */
	/* Set by the owner. Without foreign keys, the same text has another program and footprint.
	 */
	bool no_foreign_keys;
};

int statement_cache_init(struct statement_cache *cache, uint32_t max, struct err *e);
void statement_cache_clear(struct statement_cache *cache);
void statement_cache_done(struct statement_cache *cache);

/* Iterates over the statements of one text. Values that were literals in it belong to the script.
 */
struct statement_script {
	struct slice text;
	char *copy;  /* NUL-terminated */
	size_t at;   /* where the next statement starts */
	size_t base; /* where the current statement starts */
	bool ended;
	bool verbatim; /* set by the caller: literals stay in the text */
	bool uncached; /* likewise: the cache stays as it is */
	bool reused; /* likewise: its values are parameters, so even a long text will come again */
	/* How many literals of the text's only statement were replaced by parameters (literals.h).
	 * 0: it uses the request's parameters. */
	uint32_t literals_n;
	struct buf literals, parameterized; /* their values, and the text without them */
};
void statement_script_init(struct statement_script *s, struct slice text);
void statement_script_done(struct statement_script *s);

/* Sets *ret_statement to the next statement of the text, or to NULL at the end. On failure
 * *ret_offset is the byte in the text, or -1. The caller releases each statement. */
int statement_next(struct connection *c, struct statement_script *s,
		   struct statement **ret_statement, int32_t *ret_offset, struct err *e);
/* Resets a cached statement; frees any other. */
void statement_release(struct statement *st);

/* Binds params_n encoded values, which must outlive the steps. */
int statement_bind(struct connection *c, struct statement *st, struct rd params, uint32_t params_n,
		   struct err *e);

/* Whether the text holds only blanks, semicolons and comments. */
bool statement_blank(struct slice sql);

#endif
