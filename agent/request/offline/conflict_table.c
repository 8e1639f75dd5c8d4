#include "agent/request/offline/conflict_table.h"

#include "agent/request/offline/conflict_lines.h"
#include "agent/request/offline/conflict_requests.h"
#include "agent/store/functions/argument.h"

#include <stdlib.h>
#include <strings.h>

#define CONDITIONS_MAX 8
#define NAMESPACE_IS 'n' /* in a plan; SQLite's operators stand for conditions on the id */

struct conflict_vtab {
	sqlite3_vtab base;
	const struct system_asker *who;
	struct namespace_list_row *namespaces; /* sorted by name; the module owns them */
	size_t namespaces_n;
};

struct conflict_cursor {
	sqlite3_vtab_cursor base;
	size_t at, end; /* of the namespaces */
	int64_t first_id, last_id;
	struct conflict_lines *lines;
};

static int on_connect(sqlite3 *db, void *table, int argc, const char *const *argv,
		      sqlite3_vtab **ret_table, char **ret_error)
{
	(void)argc, (void)argv, (void)ret_error;
	int rc = sqlite3_declare_vtab(
		db, "CREATE TABLE x(namespace TEXT, id INTEGER, time TEXT, node TEXT, user TEXT, "
		    "loser TEXT, reason TEXT, detail TEXT, table_name TEXT, operation TEXT, base "
		    "TEXT, offline TEXT, cluster TEXT, line INTEGER, cut TEXT, PRIMARY "
		    "KEY(namespace, id, line)) WITHOUT ROWID");
	struct conflict_vtab *copy = rc ? NULL : malloc(sizeof *copy);

	if (!copy)
		return rc ? rc : SQLITE_NOMEM;
	*copy = *(struct conflict_vtab *)table;
	*ret_table = &copy->base;
	return SQLITE_OK;
}

static int on_disconnect(sqlite3_vtab *table)
{
	free(table);
	return SQLITE_OK;
}

static bool is_ordered(const sqlite3_index_info *info, bool one_namespace, bool one_id)
{
	static const int order[] = {CONFLICT_NAMESPACE, CONFLICT_ID, CONFLICT_LINE};
	const bool is_constant[] = {one_namespace, one_id, false};
	int at = 0;

	for (size_t i = 0; i < 3 && at < info->nOrderBy; i++) {
		if (info->aOrderBy[at].iColumn == order[i] && !info->aOrderBy[at].desc)
			at++;
		else if (!is_constant[i])
			break;
	}
	return at == info->nOrderBy;
}

/* The plan has a byte for each argument of on_filter(). */
static int on_plan(sqlite3_vtab *table, sqlite3_index_info *info)
{
	char plan[CONDITIONS_MAX + 1] = "";
	int n = 0;

	info->estimatedCost = 1e9;
	for (int i = 0; i < info->nConstraint && n < CONDITIONS_MAX; i++) {
		const struct sqlite3_index_constraint *c = &info->aConstraint[i];
		bool equals = c->op == SQLITE_INDEX_CONSTRAINT_EQ;
		bool on_id = c->iColumn == CONFLICT_ID && c->op <= SQLITE_INDEX_CONSTRAINT_GE;
		bool on_namespace = c->iColumn == CONFLICT_NAMESPACE && equals &&
				    strcasecmp(sqlite3_vtab_collation(info, i), "BINARY") == 0;
		if (!c->usable || (!on_id && !on_namespace))
			continue;
		plan[n++] = on_id ? (char)c->op : NAMESPACE_IS;
		info->aConstraintUsage[i].argvIndex = n;
		info->estimatedCost /= on_id && equals ? 1e4 : 4;
	}
	info->orderByConsumed = is_ordered(info,
					   ((struct conflict_vtab *)table)->namespaces_n == 1 ||
						   strchr(plan, NAMESPACE_IS),
					   strchr(plan, SQLITE_INDEX_CONSTRAINT_EQ));
	info->idxStr = sqlite3_mprintf("%s", plan);
	info->needToFreeIdxStr = true;
	return info->idxStr ? SQLITE_OK : SQLITE_NOMEM;
}

static int on_open(sqlite3_vtab *table, sqlite3_vtab_cursor **ret_cursor)
{
	(void)table;
	*ret_cursor = calloc(1, sizeof(struct conflict_cursor));
	return *ret_cursor ? SQLITE_OK : SQLITE_NOMEM;
}

static int on_close(sqlite3_vtab_cursor *cursor)
{
	conflict_lines_free(((struct conflict_cursor *)cursor)->lines);
	free(cursor);
	return SQLITE_OK;
}

static int on_next(sqlite3_vtab_cursor *cursor)
{
	struct conflict_cursor *c = (struct conflict_cursor *)cursor;
	struct conflict_vtab *t = (struct conflict_vtab *)cursor->pVtab;
	struct err e;

	for (; c->at < c->end; c->at++) {
		const struct namespace_list_row *ns = &t->namespaces[c->at];
		if (!c->lines &&
		    !(c->lines = conflict_lines_new(t->who, ns, c->first_id, c->last_id)))
			return SQLITE_NOMEM;
		int found = conflict_lines_next(c->lines, &e);
		if (found < 0)
			t->base.zErrMsg =
				sqlite3_mprintf("cannot read the conflicts of %s on this node: %s",
						ns->name, e.text);
		if (found)
			return found < 0 ? SQLITE_ERROR : SQLITE_OK;
		conflict_lines_free(c->lines);
		c->lines = NULL;
	}
	return SQLITE_OK;
}

static void narrow_ids(struct conflict_cursor *c, int op, sqlite3_value *v)
{
	int type = sqlite3_value_numeric_type(v);
	int64_t id = sqlite3_value_int64(v);
	bool is_exact = type == SQLITE_INTEGER && id > 0 && id < INT64_MAX;

	if (type == SQLITE_TEXT || type == SQLITE_BLOB)
		return;
	if (op != SQLITE_INDEX_CONSTRAINT_LT && op != SQLITE_INDEX_CONSTRAINT_LE &&
	    id >= c->first_id)
		c->first_id = id + (is_exact && op == SQLITE_INDEX_CONSTRAINT_GT);
	if (op != SQLITE_INDEX_CONSTRAINT_GT && op != SQLITE_INDEX_CONSTRAINT_GE &&
	    id <= c->last_id)
		c->last_id = id - (is_exact && op == SQLITE_INDEX_CONSTRAINT_LT);
}

static void narrow_namespaces(struct conflict_cursor *c, const struct conflict_vtab *t,
			      sqlite3_value *v)
{
	const char *name = (const char *)sqlite3_value_text(v);

	while (c->at < c->end && (!name || strcmp(t->namespaces[c->at].name, name) != 0))
		c->at++;
	if (c->at < c->end)
		c->end = c->at + 1;
}

static int on_filter(sqlite3_vtab_cursor *cursor, int number, const char *plan, int argc,
		     sqlite3_value **argv)
{
	struct conflict_cursor *c = (struct conflict_cursor *)cursor;
	const struct conflict_vtab *t = (struct conflict_vtab *)cursor->pVtab;

	(void)number;
	conflict_lines_free(c->lines);
	*c = (struct conflict_cursor){
		.base = *cursor, .end = t->namespaces_n, .last_id = INT64_MAX};
	for (int i = 0; i < argc; i++) {
		if (plan[i] == NAMESPACE_IS)
			narrow_namespaces(c, t, argv[i]);
		else
			narrow_ids(c, plan[i], argv[i]);
	}
	return on_next(cursor);
}

static int on_eof(sqlite3_vtab_cursor *cursor)
{
	return !((struct conflict_cursor *)cursor)->lines;
}

static int on_column(sqlite3_vtab_cursor *cursor, sqlite3_context *result, int column)
{
	struct value v;

	if (!conflict_lines_get(((struct conflict_cursor *)cursor)->lines,
				(enum conflict_column)column, &v))
		return SQLITE_NOMEM;
	result_value(result, &v);
	return SQLITE_OK;
}

static void table_free(void *table)
{
	free(((struct conflict_vtab *)table)->namespaces);
	free(table);
}

static int by_name(const void *a, const void *b)
{
	const struct namespace_list_row *x = a, *y = b;

	return strcmp(x->name, y->name);
}

int conflict_table_define(sqlite3 *db, struct service *svc, const struct system_asker *who)
{
	static const sqlite3_module module = {.xCreate = on_connect,
					      .xConnect = on_connect,
					      .xBestIndex = on_plan,
					      .xDisconnect = on_disconnect,
					      .xDestroy = on_disconnect,
					      .xOpen = on_open,
					      .xClose = on_close,
					      .xFilter = on_filter,
					      .xNext = on_next,
					      .xEof = on_eof,
					      .xColumn = on_column};
	struct conflict_vtab *t = calloc(1, sizeof *t);

	if (!t || conflict_requests_namespaces(svc, who, &t->namespaces, &t->namespaces_n)) {
		free(t);
		return SQLITE_NOMEM;
	}
	t->who = who;
	if (t->namespaces_n)
		qsort(t->namespaces, t->namespaces_n, sizeof *t->namespaces, by_name);
	int rc = sqlite3_create_module_v2(db, "lines", &module, t, table_free);
	return rc ? rc
		  : sqlite3_exec(db, "CREATE VIRTUAL TABLE system.conflicts USING lines", NULL,
				 NULL, NULL);
}
