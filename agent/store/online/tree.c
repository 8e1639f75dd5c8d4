#include "agent/store/online/tree.h"

#include "agent/store/schema/text.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/array.h"
#include "common/clock.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define ENTRIES_PER_CLOCK 64

/* The layouts of the table ?1 and its indexes. The columns have no affinity, so that they store
 * values unchanged. */
#define LAYOUTS                                                                                  \
	"SELECT ?1, '(' || group_concat('c' || cid) || ')', 0, count(*) + 1 FROM "               \
	"pragma_table_xinfo(?1) WHERE hidden <> 2 UNION ALL "                                    \
	"SELECT l.name, (SELECT '(' || group_concat(printf('c%d COLLATE \"%w\"', seqno, coll)) " \
	"|| "                                                                                    \
	"',PRIMARY KEY(' || group_concat('c' || seqno || iif(\"desc\", ' DESC', '')) || "        \
	"'))WITHOUT ROWID' FROM pragma_index_xinfo(l.name)), 1, "                                \
	"(SELECT count(*) FROM pragma_index_xinfo(l.name)) FROM pragma_index_list(?1) l"
#define HIDDEN                                                                                    \
	"SELECT name, substr(sql, instr(sql, '(')), sql LIKE '%ROWID', (SELECT count(*) FROM "    \
	"pragma_table_info(s.name)) + (sql NOT LIKE '%ROWID') FROM sqlite_schema s WHERE type = " \
	"'table' AND name GLOB ?1"

static int add_tree(struct trees *t, sqlite3_stmt *row, struct err *e)
{
	if (!ARRAY_GROW(t->of, t->n))
		return err_set(e, ERR_NOMEM, "no memory for a list of indexes");
	struct tree *tree = &t->of[t->n++];
	*tree = (struct tree){.name = own_sql_text(row, 0),
			      .layout = own_sql_text(row, 1),
			      .index = sqlite3_column_int(row, 2),
			      .values_n = (uint32_t)sqlite3_column_int(row, 3)};
	return tree->name && tree->layout
		       ? 0
		       : err_set(e, ERR_NOT_FOUND, "cannot list a table's indexes");
}

static int list(struct connection *c, const char *sql, const char *name, struct trees *t,
		struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int code = connection_prepare(c, sql, &stmt, e);

	*t = (struct trees){0};
	if (code)
		return code;
	sqlite3_bind_text(stmt, 1, name, -1, SQLITE_STATIC);
	while (!code && (code = own_sql_step(c, stmt, e)) == 1)
		code = add_tree(t, stmt, e);
	sqlite3_finalize(stmt);
	return code;
}

int trees_of_table(struct connection *c, const char *table, struct trees *t, struct err *e)
{
	return list(c, LAYOUTS, table, t, e);
}

int trees_hidden(struct connection *c, struct trees *t, struct err *e)
{
	int code = list(c, HIDDEN, TREE_PREFIX "*", t, e);

	for (size_t i = 0; i < t->n && !code; i++)
		snprintf(t->of[i].hidden, TREE_NAME_SIZE, "%s", t->of[i].name);
	return code;
}

void trees_done(struct trees *t)
{
	for (size_t i = 0; i < t->n; i++) {
		sqlite3_free(t->of[i].name);
		sqlite3_free(t->of[i].layout);
	}
	free(t->of);
	*t = (struct trees){0};
}

struct tree *trees_find(const struct trees *t, const char *name)
{
	for (size_t i = 0; i < t->n; i++)
		if (sqlite3_stricmp(t->of[i].name, name) == 0)
			return &t->of[i];
	return NULL;
}

/* Names are never used twice, since an imposter is known by the name of what it stands for. */
int tree_add_hidden(struct connection *c, struct tree *t, struct err *e)
{
	uint64_t number;

	sqlite3_randomness(sizeof number, &number);
	snprintf(t->hidden, sizeof t->hidden, TREE_PREFIX "%016" PRIx64, number);
	return own_sql_run(c, e, "CREATE TABLE %s%s", t->hidden, t->layout);
}

static int root_of(struct connection *c, const char *name, int64_t *ret_root, struct err *e)
{
	int code =
		own_sql_int(c, ret_root, e,
			    "SELECT rootpage FROM sqlite_schema WHERE name = %Q COLLATE NOCASE AND "
			    "rootpage > 0",
			    name);

	return code || *ret_root ? code : err_set(e, ERR_NOT_FOUND, "%s does not exist", name);
}

int tree_exchange(struct connection *c, const struct tree *t, struct err *e)
{
	int64_t own = 0, hidden = 0;
	int code = root_of(c, t->name, &own, e);

	if (!code)
		code = root_of(c, t->hidden, &hidden, e);
	if (code)
		return code;
	int defensive = define_unlock_schema(c);
	code = own_sql_run(c, e,
			   "UPDATE sqlite_schema SET rootpage = %lld - rootpage WHERE rootpage IN "
			   "(%lld, %lld)",
			   (long long)(own + hidden), (long long)own, (long long)hidden);
	define_lock_schema(c, defensive);
	return code;
}

int tree_reload(struct connection *c, struct err *e)
{
	int defensive = define_unlock_schema(c);
	int code = define_raise_version(c, e);

	define_lock_schema(c, defensive);
	return code;
}

/* Creates an imposter table for the B-tree of `name`. It lasts until the connection reloads the
 * schema; root_of() triggers any pending reload beforehand. */
static int add_imposter(struct connection *c, const struct tree *t, const char *name, struct err *e)
{
	int64_t root = 0;
	int code = root_of(c, name, &root, e);

	if (code)
		return code;
	sqlite3_test_control(SQLITE_TESTCTRL_IMPOSTER, c->db, "main", 1, (int)root);
	code = own_sql_run(c, e, "CREATE TABLE IF NOT EXISTS \"drover_as_%w\"%s", name, t->layout);
	sqlite3_test_control(SQLITE_TESTCTRL_IMPOSTER, c->db, "main", 0, 0);
	return code;
}

int tree_prepare(struct connection *c, const struct tree *t, const char *name,
		 enum tree_access access, sqlite3_stmt **ret_stmt, struct err *e)
{
	static const char *const verbs[] = {[TREE_SELECT] = "SELECT * FROM",
					    [TREE_INSERT] = "INSERT INTO",
					    [TREE_DELETE] = "DELETE FROM"};
	int code = t->index ? add_imposter(c, t, name, e) : 0;

	if (code)
		return code;
	sqlite3_str *sql = sqlite3_str_new(NULL);
	sqlite3_str_appendf(sql, "%s \"%s%w\"", verbs[access], t->index ? "drover_as_" : "", name);
	if (access == TREE_INSERT) {
		if (!t->index)
			sqlite3_str_appendf(sql, "(rowid,%s", t->layout + 1);
		for (uint32_t i = 0; i < t->values_n; i++)
			sqlite3_str_appendall(sql, i ? ",?" : "VALUES(?");
		sqlite3_str_appendall(sql, ")");
	} else if (access == TREE_DELETE && t->index) {
		for (uint32_t i = 0; i < t->values_n; i++)
			sqlite3_str_appendf(sql, " %s c%u IS ?", i ? "AND" : "WHERE", i);
	} else if (access == TREE_DELETE) {
		sqlite3_str_appendall(sql, " WHERE rowid = ?");
	}
	return own_sql_prepare_built(c, sql, ret_stmt, e);
}

int tree_append(struct connection *c, const struct tree *t, const struct row_source *entries,
		uint64_t until_us, uint64_t *count, struct err *e)
{
	int code = t->index ? add_imposter(c, t, t->hidden, e) : 0;

	if (code)
		return code;
	char *target = t->index ? sqlite3_mprintf("drover_as_%s", t->hidden)
				: sqlite3_mprintf("%s(rowid,%s", t->hidden, t->layout + 1);
	return append_rows(c, target, entries, until_us, count, e);
}

int tree_pass(sqlite3_stmt *from, struct connection *c, sqlite3_stmt *to, struct err *e)
{
	int n = sqlite3_bind_parameter_count(to);

	for (int i = 0; i < n; i++)
		if (sqlite3_bind_value(to, i + 1, sqlite3_column_value(from, i)) != SQLITE_OK)
			return connection_error(c, e);
	return connection_finish(c, to, e);
}

int tree_shrink(struct connection *c, const struct tree *t, uint64_t until_us, struct err *e)
{
	sqlite3_stmt *entries = NULL, *delete = NULL;
	int more = 1, code = tree_prepare(c, t, t->hidden, TREE_DELETE, &delete, e);

	if (!code && t->index)
		code = tree_prepare(c, t, t->hidden, TREE_SELECT, &entries, e);
	else if (!code)
		code = own_sql_prepare(c, &entries, e, "SELECT rowid FROM %s", t->hidden);
	for (unsigned n = 1; !code && (n % ENTRIES_PER_CLOCK || clock_mono_us() < until_us); n++) {
		more = own_sql_step(c, entries, e);
		if (more != 1)
			break;
		code = tree_pass(entries, c, delete, e);
	}
	sqlite3_finalize(entries);
	sqlite3_finalize(delete);
	if (code || more)
		return more < 0 ? more : code;
	code = own_sql_run(c, e, "DROP TABLE %s", t->hidden);
	return code ? code : 1;
}
