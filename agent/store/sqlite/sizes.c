#include "agent/store/sqlite/sizes.h"

#include "common/clock.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#define PAGES_MIN 256 /* are read even without time, for an estimate */
#define DEPTH_MAX 20  /* SQLite's own limit */

struct walk {
	int64_t rows, bytes;
	int children[DEPTH_MAX]; /* of the interior pages above the current one */
};

/* The part of the tree before a page, whose path is like "/01c/003/". */
static double part_before(const struct walk *w, const char *path)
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

static void count_page(struct walk *w, sqlite3_stmt *st, const char *path, bool leaf)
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
	struct walk w = {0};
	sqlite3_stmt *st;
	double part = 1;

	(void)n;
	int rc = sqlite3_prepare_v2(
		sqlite3_context_db_handle(c),
		"SELECT path, pagetype = 'leaf', ncell, payload, pgsize FROM dbstat WHERE name = ?",
		-1, &st, NULL);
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

int sizes_register(sqlite3 *db, struct err *e)
{
	if (sqlite3_create_function(db, "drover_size", 2, SQLITE_UTF8 | SQLITE_DIRECTONLY, NULL,
				    size, NULL, NULL) != SQLITE_OK)
		return err_set(e, ERR_NOMEM, "no memory for SQL functions");
	return 0;
}
