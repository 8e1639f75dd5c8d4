#include "agent/store/functions/sizes.h"

#include "common/buf.h"
#include "common/clock.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define PAGES_MIN 256 /* are read even without time, for an estimate */
#define DEPTH_MAX 20  /* SQLite's own limit */
#define ALL_BYTES_MAX (8u << 20)
#define PAGES "SELECT path, pagetype = 'leaf', ncell, payload, pgsize, name FROM dbstat"

struct btree_walk {
	int64_t rows, bytes;
	int children[DEPTH_MAX]; /* of the interior pages above the current one */
};

/* The part of the tree before a page, whose path is like "/01c/003/". */
static double part_before(const struct btree_walk *w, const char *path)
{
	double part = 0, width = 1;
	char *end;

	for (int depth = 0; depth < DEPTH_MAX && path[0] && path[1] && w->children[depth];
	     depth++, path = end) {
		width /= w->children[depth];
		part += width * (double)strtol(path + 1, &end, 16);
	}

	return part;
}

static void count_page(struct btree_walk *w, sqlite3_stmt *st, const char *path, bool leaf)
{
	int cells = sqlite3_column_int(st, 2), depth = -1;

	w->bytes += sqlite3_column_int(st, 4);
	/* The interior pages of an index hold rows too; those of a table have no payload. */
	if (leaf || sqlite3_column_int(st, 3) > 0)
		w->rows += cells;
	for (; *path; path++)
		depth += *path == '/';
	if (!leaf && cells > 0 && depth >= 0 && depth < DEPTH_MAX)
		w->children[depth] = cells + 1;
}

static void size(sqlite3_context *c, int n, sqlite3_value **values)
{
	uint64_t until_ms = clock_mono_ms() + (uint32_t)sqlite3_value_int(values[1]);
	struct btree_walk w = {0};
	sqlite3_stmt *st;
	double part = 1;

	(void)n;
	int rc = sqlite3_prepare_v2(sqlite3_context_db_handle(c), PAGES " WHERE name = ?", -1, &st,
				    NULL);
	if (rc == SQLITE_OK)
		sqlite3_bind_value(st, 1, values[0]);
	for (unsigned pages = 0; st && (rc = sqlite3_step(st)) == SQLITE_ROW; pages++) {
		const char *path = (const char *)sqlite3_column_text(st, 0);
		bool leaf = sqlite3_column_int(st, 1);
		if (path && leaf && pages >= PAGES_MIN && clock_mono_ms() >= until_ms) {
			part = part_before(&w, path);
			break;
		}

		count_page(&w, st, path ? path : "", leaf);
	}

	sqlite3_finalize(st);
	if (rc != SQLITE_ROW && rc != SQLITE_DONE)
		sqlite3_result_error_code(c, rc);
	else
		sqlite3_result_text(c,
				    sqlite3_mprintf("[%.0f,%.0f,%d]", (double)w.rows / part,
						    (double)w.bytes / part, rc == SQLITE_DONE),
				    -1, sqlite3_free);
}

static void put_size(struct buf *list, const char *name, const struct btree_walk *w)
{
	buf_printf(list, "%s%c[%" PRId64 ",%" PRId64 ",1]%c", name, 0, w->rows, w->bytes, 0);
}

static void all_sizes(sqlite3_context *c, int n, sqlite3_value **values)
{
	uint64_t until_ms = clock_mono_ms() + (uint32_t)sqlite3_value_int(values[0]);
	struct buf list, tree;
	struct btree_walk w = {0};
	sqlite3_stmt *st;

	(void)n;
	buf_init(&list, ALL_BYTES_MAX);
	buf_init(&tree, ALL_BYTES_MAX);
	int rc = sqlite3_prepare_v2(sqlite3_context_db_handle(c), PAGES, -1, &st, NULL);
	while (st && clock_mono_ms() < until_ms && list.len < ALL_BYTES_MAX / 2 &&
	       (rc = sqlite3_step(st)) == SQLITE_ROW) {
		const char *path = (const char *)sqlite3_column_text(st, 0);
		if (path && strcmp(path, "/") == 0) { /* a root page */
			if (w.bytes)
				put_size(&list, buf_str(&tree), &w);
			w = (struct btree_walk){0};
			buf_clear(&tree);
			buf_append(&tree, sqlite3_column_text(st, 5),
				   (size_t)sqlite3_column_bytes(st, 5));
		}
		count_page(&w, st, path ? path : "", sqlite3_column_int(st, 1));
	}
	if (rc == SQLITE_DONE && w.bytes)
		put_size(&list, buf_str(&tree), &w);
	sqlite3_finalize(st);
	if (rc != SQLITE_OK && rc != SQLITE_ROW && rc != SQLITE_DONE)
		sqlite3_result_error_code(c, rc);
	else if (!buf_ok(&list) || !buf_ok(&tree))
		sqlite3_result_error_nomem(c);
	else
		sqlite3_result_blob(c, buf_str(&list), (int)list.len, SQLITE_TRANSIENT);
	buf_done(&list);
	buf_done(&tree);
}

int sizes_register(sqlite3 *db, struct err *e)
{
	if (sqlite3_create_function(db, "drover_size", 2, SQLITE_UTF8 | SQLITE_DIRECTONLY, NULL,
				    size, NULL, NULL) != SQLITE_OK ||
	    sqlite3_create_function(db, "drover_sizes", 1, SQLITE_UTF8 | SQLITE_DIRECTONLY, NULL,
				    all_sizes, NULL, NULL) != SQLITE_OK)
		return err_set(e, ERR_NOMEM, "no memory for SQL functions");
	return 0;
}
