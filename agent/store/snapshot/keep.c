#include "agent/store/snapshot/keep.h"

#include "agent/store/base/errors.h"
#include "agent/store/namespace/namespace.h"
#include "agent/store/namespace/state.h"
#include "agent/store/sqlite/layer.h"
#include "common/proto/own_tables.h"

#include <sqlite3.h>
#include <stdlib.h>
#include <string.h>

#define BUSY_MS 10000

static int failed(sqlite3 *db, const char *path, struct err *e)
{
	int code = errors_code(sqlite3_extended_errcode(db), sqlite3_system_errno(db));
	bool known = code == ERR_DISK_FULL || code == ERR_NOMEM || code == ERR_CORRUPT;

	return err_because(e, known ? code : ERR_IO,
			   code == ERR_CORRUPT ? REASON_DAMAGED : REASON_NONE, NULL,
			   "%s: cannot drop the objects that the filter excludes: %s", path,
			   sqlite3_errmsg(db));
}

/* DROP statements for everything that does not stay; virtual tables come first, since their shadow
 * tables are dropped with them. */
static char *drops(sqlite3 *db, bool (*keeps)(void *ctx, struct slice table), void *ctx)
{
	static const char list[] =
		"SELECT type, name FROM sqlite_schema WHERE type IN ('table','view','trigger') "
		"AND " NOT_OWN_NAME " ORDER BY type = 'table', sql NOT LIKE 'create virtual%'";
	sqlite3_stmt *stmt = NULL;
	sqlite3_str *sql = sqlite3_str_new(db);

	if (sqlite3_prepare_v2(db, list, -1, &stmt, NULL) == SQLITE_OK) {
		while (sqlite3_step(stmt) == SQLITE_ROW) {
			const char *type = (const char *)sqlite3_column_text(stmt, 0);
			const char *name = (const char *)sqlite3_column_text(stmt, 1);
			if (!type || !name ||
			    (strcmp(type, "table") == 0 && keeps(ctx, slice_str(name))))
				continue;
			sqlite3_str_appendf(sql, "DROP %s IF EXISTS \"%w\";", type, name);
		}
	}
	sqlite3_finalize(stmt);
	return sqlite3_str_finish(sql);
}

static int keep_in(const char *path, const char *vfs, bool (*keeps)(void *ctx, struct slice table),
		   void *ctx, struct err *e)
{
	sqlite3 *db = NULL;
	char *sql = NULL;
	int rc = 0;

	if (sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE, layer_vfs(vfs)) != SQLITE_OK) {
		rc = failed(db, path, e);
		sqlite3_close(db);
		return rc;
	}
	sqlite3_busy_timeout(db, BUSY_MS);
	sql = drops(db, keeps, ctx);
	if (sqlite3_errcode(db) != SQLITE_OK && sqlite3_errcode(db) != SQLITE_DONE)
		rc = failed(db, path, e);
	if (rc == 0 && sql &&
	    (sqlite3_exec(db, "PRAGMA foreign_keys=OFF;PRAGMA temp_store=MEMORY;BEGIN IMMEDIATE",
			  NULL, NULL, NULL) ||
	     sqlite3_exec(db, sql, NULL, NULL, NULL) ||
	     sqlite3_exec(db, "COMMIT", NULL, NULL, NULL)))
		rc = failed(db, path, e);
	sqlite3_free(sql);
	sqlite3_close(db);
	return rc;
}

/* The store checks a file when it first opens it, and no other connection may write before. */
static int keep_in_namespace(struct namespace *ns, const char *path, const char *vfs,
			     bool (*keeps)(void *ctx, struct slice table), void *ctx, struct err *e)
{
	if (!ns || ns->in_transaction)
		return 0;
	int rc = state_open(ns->store, ns, e);
	if (rc == 0)
		rc = keep_in(path, vfs, keeps, ctx, e);
	if (rc == 0)
		namespace_schema_changed(ns);
	return rc && !ns->copy.stopped && !damage_stop(ns, DAMAGE_MALFORMED, e) ? rc : 0;
}

int store_keep_tables(struct store *s, const char *vfs,
		      bool (*keeps)(void *ctx, struct slice table), void *ctx, struct err *e)
{
	char dir[STORE_PATH_MAX], path[STORE_PATH_MAX + 32];
	size_t n = store_namespaces(s, NULL, 0);
	uint64_t *ids = calloc(n ? n : 1, sizeof *ids);
	int rc = ids ? store_dir(s, dir, sizeof dir, e)
		     : err_set(e, ERR_NOMEM, "no memory to list the namespaces");

	if (rc == 0)
		n = store_namespaces(s, ids, n);
	for (size_t i = 0; i < n && rc == 0; i++) {
		namespace_path(dir, ids[i], path, sizeof path);
		rc = keep_in_namespace(state_find(s, ids[i]), path, vfs, keeps, ctx, e);
	}
	free(ids);
	return rc;
}
