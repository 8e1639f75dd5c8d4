/* Reads and compares the tables' definitions in the file and in the namespace. */
#include "console/data/backup/copy_rows.h"

#include "common/array.h"
#include "common/mysql/marks.h"
#include "common/proto/merge.h"
#include "common/sql_token.h"
#include "console/data/backup/ask.h"
#include "console/data/backup/copy_rows_rules.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

int texts_add(struct texts *t, const char *text, size_t n, struct err *e)
{
	char *copy = ARRAY_GROW(t->at, t->n) ? strndup(text, n) : NULL;

	if (!copy)
		return err_set(e, ERR_NOMEM, "no memory for the tables' definitions");
	t->at[t->n++] = copy;
	return 0;
}

void texts_remove(struct texts *t, size_t i)
{
	if (i == t->n)
		return;
	free(t->at[i]);
	memmove(t->at + i, t->at + i + 1, (--t->n - i) * sizeof *t->at);
}

void texts_done(struct texts *t)
{
	for (size_t i = 0; i < t->n; i++)
		free(t->at[i]);
	free(t->at);
	*t = (struct texts){0};
}

size_t texts_find(const struct texts *t, const char *text)
{
	size_t i = 0;

	while (i < t->n && strcasecmp(t->at[i], text) != 0)
		i++;
	return i;
}

static int add_value(struct texts *t, const struct value *v, struct err *e)
{
	return texts_add(t, v->type == VALUE_TEXT ? (const char *)v->s.p : "",
			 v->type == VALUE_TEXT ? v->s.n : 0, e);
}

/* Receives one row of a definition. */
typedef int take_row(void *ctx, const struct value *v, struct err *e);
#define WIDTH_MAX 5

static int each_local(struct copy_rows *m, const char *sql, const struct value *name,
		      take_row *take, void *ctx, struct err *e)
{
	struct value v[WIDTH_MAX];
	sqlite3_stmt *stmt = NULL;
	int rc = db_prepare(m->o.db, sql, &stmt, e), more;

	if (!rc && name)
		rc = db_bind(stmt, 1, name, e);
	while (!rc && (more = db_step(stmt, e)) != 0) {
		for (int i = 0; more > 0 && i < sqlite3_column_count(stmt); i++)
			v[i] = db_column(stmt, i);
		rc = more < 0 ? more : take(ctx, v, e);
	}
	sqlite3_finalize(stmt);
	return rc;
}

static int each_live(struct copy_rows *m, const char *sql, const struct value *name, take_row *take,
		     void *ctx, struct err *e)
{
	const struct client_statement s = {slice_str(sql), name, name != NULL};
	struct value v[WIDTH_MAX];
	struct sql_result rows = {0};
	int rc = ask_rows(m->caller, m->o.namespace, &s, &m->body, &rows, e);

	for (uint64_t i = 0; !rc && i < rows.rows_n; i++) {
		for (uint32_t k = 0; k < rows.columns_n; k++)
			v[k] = value_get(&rows.values);
		rc = take(ctx, v, e);
	}
	return rc;
}

/* Runs the query in the namespace, or in the file if the table no longer exists there. */
static int each(struct copy_rows *m, const struct copy_rows_table *t, const char *sql,
		take_row *take, void *ctx, struct err *e)
{
	struct value name = value_text(slice_str(t->name));

	return t->is_gone ? each_local(m, sql, &name, take, ctx, e)
			  : each_live(m, sql, &name, take, ctx, e);
}

#define COLUMNS "SELECT name, hidden, pk FROM pragma_table_xinfo(?1)"

struct columns {
	struct texts all, generated;
	struct texts keys; /* unsorted */
};

static int take_column(void *ctx, const struct value *v, struct err *e)
{
	struct columns *c = ctx;
	int rc = add_value(v[1].i ? &c->generated : &c->all, &v[0], e);

	return !rc && v[2].i ? add_value(&c->keys, &v[0], e) : rc;
}

static int set_keys(struct copy_rows *m, struct copy_rows_table *t, const struct columns *live,
		    struct err *e)
{
	t->keys = calloc(live->keys.n + 1, sizeof *t->keys);
	if (!t->keys)
		return err_set(e, ERR_NOMEM, "no memory for the tables' definitions");
	for (size_t i = 0; i < live->keys.n; i++) {
		size_t at = texts_find(&t->columns, live->keys.at[i]);
		if (at == t->columns.n)
			return err_set(e, ERR_REFUSED,
				       "table %s: its key in %s now includes column %s, which the "
				       "file lacks, so rows cannot be matched; restore the file "
				       "into a new namespace with -d",
				       t->name, m->o.namespace, live->keys.at[i]);
		t->keys[t->keys_n++] = at;
	}
	return 0;
}

/* For a table without a primary key: finds the columns of a unique index that are never NULL. */
#define UNIQUE                                                                                     \
	"SELECT i.name FROM pragma_index_info((SELECT l.name FROM pragma_index_list(?1) l WHERE "  \
	"l.\"unique\" AND NOT l.partial AND NOT EXISTS(SELECT 1 FROM pragma_index_info(l.name) c " \
	"LEFT JOIN pragma_table_info(?1) t ON t.name = c.name WHERE t.\"notnull\" IS NOT 1) "      \
	"ORDER BY l.seq LIMIT 1)) i"

static int take_text(void *ctx, const struct value *v, struct err *e)
{
	return add_value(ctx, &v[0], e);
}

/* Goes by the order of the namespace's columns. */
static int pair_columns(const struct copy_rows *m, struct copy_rows_table *t,
			const struct texts *file, const struct columns *live, struct err *e)
{
	const char **sources = calloc(live->all.n + 1, sizeof *sources);
	int rc = sources ? 0 : err_set(e, ERR_NOMEM, "no memory for the tables' definitions");

	for (size_t i = 0; i < file->n && !rc; i++) {
		const char *now = copy_rows_find_column(m, t, &live->all, file->at[i]);
		if (now)
			sources[texts_find(&live->all, now)] = file->at[i];
		else if (texts_find(&live->generated, file->at[i]) == live->generated.n)
			rc = texts_add(&t->dropped, file->at[i], strlen(file->at[i]), e);
		t->is_uncertain |= !t->id && texts_find(&live->all, file->at[i]) != i;
	}
	for (size_t i = 0; i < live->all.n && !rc; i++) {
		const char *column = live->all.at[i];
		rc = texts_add(sources[i] ? &t->columns : &t->added, column, strlen(column), e);
		if (!rc && sources[i])
			rc = texts_add(&t->file_columns, sources[i], strlen(sources[i]), e);
	}
	free(sources);
	return rc;
}

#define DEFINITION "SELECT sql FROM sqlite_schema WHERE type = 'table' AND name = ?1 COLLATE NOCASE"

#define WITHOUT_DEFAULT "SELECT name FROM pragma_table_xinfo(?1) WHERE dflt_value IS NULL"

static int match_rules(struct copy_rows *m, struct copy_rows_table *t, struct err *e)
{
	struct value name = value_text(slice_str(t->name)),
		     file_name = value_text(slice_str(t->file_name));
	struct texts sql = {0}, without_default = {0};
	int rc = each_local(m, DEFINITION, &file_name, take_text, &sql, e);

	if (!rc)
		rc = each_live(m, DEFINITION, &name, take_text, &sql, e);
	if (!rc)
		rc = each_live(m, WITHOUT_DEFAULT, &name, take_text, &without_default, e);
	if (!rc && sql.n == 2)
		rc = copy_rows_rules_new(&t->rules, &m->o, t, sql.at[0], sql.at[1], e);
	if (!rc && t->rules && (rc = copy_rows_read_history(m, t, e)) == 0)
		rc = retype_new(&t->retype, &t->rules->old, &t->rules->now, t->file_columns.at,
				t->columns.at, t->columns.n, e);
	if (rc >= 0 && t->rules)
		copy_rows_rules_check_defaults(t, &without_default);
	texts_done(&without_default);
	texts_done(&sql);
	return rc < 0 ? rc : 0;
}

static int match_columns(struct copy_rows *m, struct copy_rows_table *t, struct err *e)
{
	struct columns live = {0}, file = {0};
	struct value name = value_text(slice_str(t->file_name));
	int rc = each(m, t, COLUMNS, take_column, &live, e);

	if (!rc && live.keys.n == 0)
		rc = each(m, t, UNIQUE, take_text, &live.keys, e);
	if (!rc)
		rc = each_local(m, COLUMNS, &name, take_column, &file, e);
	if (!rc)
		rc = pair_columns(m, t, &file.all, &live, e);
	if (!rc && !t->is_gone)
		rc = match_rules(m, t, e);
	if (!rc && t->columns.n == 0)
		rc = err_set(e, ERR_REFUSED,
			     "table %s has no column in common with the table in the file",
			     t->name);
	if (!rc)
		rc = set_keys(m, t, &live, e);
	struct texts *const all[] = {&live.all, &live.generated, &live.keys,
				     &file.all, &file.generated, &file.keys};
	for (size_t i = 0; i < sizeof all / sizeof all[0]; i++)
		texts_done(all[i]);
	return rc;
}

/* Returns the columns of each foreign key together. */
#define REFERENCES                                                                       \
	"SELECT f.seq, f.\"table\", f.\"from\", coalesce(f.\"to\", (SELECT p.name FROM " \
	"pragma_table_info(f.\"table\") p WHERE p.pk = f.seq + 1)) FROM "                \
	"pragma_foreign_key_list(?1) f ORDER BY f.id, f.seq"

static int take_reference(void *ctx, const struct value *v, struct err *e)
{
	struct copy_rows_table *t = ctx;

	if (v[0].i == 0) {
		char *parent = ARRAY_GROW(t->references, t->references_n)
				       ? strndup((const char *)v[1].s.p, v[1].s.n)
				       : NULL;
		if (!parent)
			return err_set(e, ERR_NOMEM, "no memory for the tables' definitions");
		t->references[t->references_n++] = (struct copy_rows_reference){.parent = parent};
	}
	struct copy_rows_reference *last = &t->references[t->references_n - 1];
	int rc = add_value(&last->from, &v[2], e);
	return rc ? rc : add_value(&last->to, &v[3], e);
}

#define TRIGGERS                                                                        \
	"SELECT name, sql FROM sqlite_schema WHERE type = 'trigger' AND tbl_name = ?1 " \
	"COLLATE NOCASE ORDER BY rowid"

static size_t count_mentions(struct slice sql, const struct texts *names)
{
	size_t at = 0, n = 0;
	char name[256];

	for (struct token t; (t = token_next(sql, &at)).kind != TOKEN_END;)
		n += token_name(t, false, name, sizeof name) && texts_find(names, name) < names->n;
	return n;
}

struct triggers {
	const struct copy_rows *m;
	struct copy_rows_table *t;
};

static int take_trigger(void *ctx, const struct value *v, struct err *e)
{
	const struct copy_rows *m = ((struct triggers *)ctx)->m;
	struct copy_rows_table *t = ((struct triggers *)ctx)->t;
	/* DROP TABLE runs no trigger, so a virtual table that indexes a dropped table still has its
	 * rows, and must not get them again. */
	bool indexes = !t->is_gone && count_mentions(v[1].s, &m->live_virtual_tables);

	/* A trigger that names no ordinary table but its own only maintains such an index, so it
	 * stays active. */
	if (indexes && count_mentions(v[1].s, &m->live_tables) == 1)
		return 0;
	/* The table's rules stay active too, except one that would change the file's timestamps. */
	if (t->rules && marks_is_format_2_rule(v[1].s) &&
	    !(t->rules->keeps_timestamps &&
	      token_follows(v[1].s, 0, "CREATE TRIGGER _ AFTER UPDATE")))
		return 0;
	int rc = indexes ? add_value(&t->indexing, &v[0], e) : 0;
	if (!rc)
		rc = add_value(&t->trigger_names, &v[0], e);
	return rc ? rc : add_value(&t->triggers, &v[1], e);
}

#define MAKES                                                                            \
	"SELECT sql FROM sqlite_schema WHERE type IN ('table', 'index') AND tbl_name = " \
	"?1 COLLATE NOCASE AND sql IS NOT NULL ORDER BY type = 'index', rowid"

#define KIND                                                                                \
	"SELECT type = 'view' OR sql LIKE 'CREATE VIRTUAL%' FROM sqlite_schema WHERE type " \
	"IN ('table', 'view') AND name = ?1 COLLATE NOCASE"

/* 1: a table; 2: a view or a virtual one. */
static int take_kind(void *ctx, const struct value *v, struct err *e)
{
	(void)e;
	*(int *)ctx = v[0].i ? 2 : 1;
	return 0;
}

static int check_parents(struct copy_rows *m, const struct texts *file, struct copy_rows_table *t,
			 struct err *e)
{
	int rc = 0;

	for (size_t i = 0; i < t->references_n && !rc; i++) {
		struct value name = value_text(slice_str(t->references[i].parent));
		struct texts old = {0}, live = {0};
		rc = each_local(m, COLUMNS, &name, take_text, &old, e);
		if (!rc)
			rc = each_live(m, COLUMNS, &name, take_text, &live, e);
		if (!rc)
			rc = copy_rows_check_parent(m, file, t, &t->references[i], &old, &live, e);
		texts_done(&old);
		texts_done(&live);
	}
	return rc;
}

static int define(struct copy_rows *m, const struct texts *file, struct copy_rows_table *t,
		  struct err *e)
{
	struct value name = value_text(slice_str(t->name));
	int kind = 0, rc = each_live(m, KIND, &name, take_kind, &kind, e);

	t->is_gone = kind == 0;
	if (!rc && kind == 2)
		rc = err_set(e, ERR_REFUSED, "%s is a view or a virtual table in %s", t->name,
			     m->o.namespace);
	if (!rc)
		rc = match_columns(m, t, e);
	if (!rc)
		rc = each(m, t, REFERENCES, take_reference, t, e);
	if (!rc)
		rc = each(m, t, TRIGGERS, take_trigger, &(struct triggers){m, t}, e);
	if (!rc && t->is_gone)
		rc = check_parents(m, file, t, e);
	if (!rc && t->is_gone)
		rc = each_local(m, MAKES, &name, take_text, &t->makes, e);
	return rc;
}

/* The tables that can be restored. Those for offline writes are left out, except the merge
 * policies: a missing conflict row has been resolved, and if restored could be retried twice; and
 * each namespace has its own history of schema changes, merges and restores. */
#define TABLES                                                                                  \
	"SELECT s.name, l.type = 'virtual' FROM sqlite_schema s JOIN pragma_table_list l ON "   \
	"l.schema = 'main' AND l.name = s.name WHERE s.type = 'table' AND l.type IN ('table', " \
	"'virtual') AND s.name NOT LIKE 'drover\\_%' ESCAPE '\\' AND s.name NOT LIKE "          \
	"'sqlite\\_%' ESCAPE '\\' AND (s.name NOT GLOB '* " MERGE_OWNER                         \
	"' OR s.name = '" MERGE_POLICIES "') ORDER BY s.rowid"

struct names {
	struct texts tables, virtual_ones;
};

static int take_name(void *ctx, const struct value *v, struct err *e)
{
	struct names *n = ctx;

	return add_value(v[1].i ? &n->virtual_ones : &n->tables, &v[0], e);
}

static int no_such(const struct names *have, const char *name, struct err *e)
{
	char list[400] = "";
	size_t at = 0;

	if (texts_find(&have->virtual_ones, name) < have->virtual_ones.n)
		return err_set(e, ERR_REFUSED,
			       "%s is a full-text or other virtual table, which cannot be restored "
			       "row by row; if it indexes another table, rebuild it with INSERT "
			       "INTO %s(%s) VALUES('rebuild')",
			       name, name, name);
	for (size_t i = 0; i < have->tables.n && at < sizeof list - 1; i++)
		at += (size_t)snprintf(list + at, sizeof list - at, "%s%s", i ? ", " : "",
				       have->tables.at[i]);
	return err_set(e, ERR_NOT_FOUND, "the file has no table '%s'; it has: %s", name,
		       list[0] ? list : "none");
}

/* The name of a per-user table, `notes`, stands for its definition `notes@` and every user's table.
 * One user's table, `notes@alice`, is of no use without the definition. */
static bool is_selected(const struct texts *tables, const char *name, const char *table)
{
	size_t n = strcspn(name, "@");

	if (strcasecmp(name, table) == 0)
		return true;
	if (strncasecmp(name, table, n) != 0 || table[n] != '@')
		return false;
	return texts_find(tables, name) < tables->n ? name[n] && !table[n + 1] : !name[n];
}

/* Returns the requested tables without duplicates, spelled as in the file. */
static int choose(struct copy_rows *m, const struct names *have, struct texts *ret_names,
		  struct err *e)
{
	int rc = 0;

	for (size_t i = 0; i < m->o.names_n && !rc; i++) {
		bool found = false;
		for (size_t k = 0; k < have->tables.n && !rc; k++) {
			const char *name = have->tables.at[k];
			if (!is_selected(&have->tables, m->o.names[i], name))
				continue;
			found = true;
			if (texts_find(ret_names, name) == ret_names->n)
				rc = texts_add(ret_names, name, strlen(name), e);
		}
		if (!found)
			return no_such(have, m->o.names[i], e);
	}
	for (size_t i = 0; m->o.names_n == 0 && i < have->tables.n && !rc; i++)
		rc = texts_add(ret_names, have->tables.at[i], strlen(have->tables.at[i]), e);
	return rc;
}

static int add_parents(const struct copy_rows *m, struct layout *l, struct err *e)
{
	for (size_t i = 0; i < m->tables_n; i++) {
		const struct copy_rows_table *t = &m->tables[i];
		l->tables[i].parents = calloc(t->references_n + 1, sizeof(size_t));
		if (!l->tables[i].parents)
			return err_set(e, ERR_NOMEM, "no memory to sort tables");
		for (size_t k = 0; k < t->references_n; k++) {
			for (size_t p = 0; p < m->tables_n; p++) {
				if (strcasecmp(m->tables[p].name, t->references[k].parent) == 0)
					l->tables[i].parents[l->tables[i].parents_n++] = p;
			}
		}
	}
	return 0;
}

static bool is_cyclic(const struct copy_rows *m, const struct layout *l, size_t table,
		      const char *parent)
{
	for (size_t p = 0; p < m->tables_n; p++) {
		if (strcasecmp(m->tables[p].name, parent) == 0)
			return l->tables[p].sorted == l->tables[table].sorted;
	}
	return false;
}

/* Sorts the tables so that referenced ones come first. */
static int sort(struct copy_rows *m, struct err *e)
{
	struct layout l = {.tables = calloc(m->tables_n + 1, sizeof *l.tables),
			   .tables_n = m->tables_n};
	struct copy_rows_table *sorted = calloc(m->tables_n + 1, sizeof *sorted);
	int rc = l.tables && sorted ? add_parents(m, &l, e)
				    : err_set(e, ERR_NOMEM, "no memory to sort tables");

	if (!rc)
		rc = layout_sort(&l, e);
	for (size_t i = 0; i < m->tables_n && !rc; i++) {
		struct copy_rows_table *t = &m->tables[i];
		for (size_t k = 0; k < t->references_n; k++)
			t->references[k].cyclic = is_cyclic(m, &l, i, t->references[k].parent);
	}
	for (size_t i = 0; i < m->tables_n && !rc; i++)
		sorted[i] = m->tables[l.order[i]];
	if (!rc) {
		free(m->tables);
		m->tables = sorted;
	} else {
		free(sorted);
	}
	if (!l.tables)
		l.tables_n = 0;
	layout_done(&l);
	return rc;
}

#define VIEWS                                                                                \
	"SELECT name FROM sqlite_schema WHERE type = 'view' AND name NOT LIKE 'drover\\_%' " \
	"ESCAPE '\\' ORDER BY name"

static int find_lost_views(struct copy_rows *m, struct err *e)
{
	struct texts file = {0}, live = {0};
	int rc = each_local(m, VIEWS, NULL, take_text, &file, e);

	if (!rc)
		rc = each_live(m, VIEWS, NULL, take_text, &live, e);
	for (size_t i = 0; i < file.n && !rc; i++) {
		if (texts_find(&live, file.at[i]) == live.n)
			rc = texts_add(&m->lost_views, file.at[i], strlen(file.at[i]), e);
	}
	texts_done(&live);
	texts_done(&file);
	return rc;
}

int copy_rows_open(struct copy_rows *m, const struct copy_rows_options *o, struct err *e)
{
	struct names have = {0}, live = {0};
	struct texts names = {0};

	*m = (struct copy_rows){.o = *o};
	buf_init(&m->body, SQL_ANSWER_BYTES_MAX);
	int rc = caller_new(&m->caller, o->client, e);
	if (!rc)
		rc = each_local(m, TABLES, NULL, take_name, &have, e);
	if (!rc)
		rc = choose(m, &have, &names, e);
	if (!rc)
		rc = each_live(m, TABLES, NULL, take_name, &live, e);
	if (!rc)
		rc = copy_rows_read_ids(m, e);
	m->live_tables = live.tables;
	m->live_virtual_tables = live.virtual_ones;
	if (!rc && !o->names_n) {
		m->virtual_tables = have.virtual_ones;
		have.virtual_ones = (struct texts){0};
		rc = find_lost_views(m, e);
	}
	m->tables = rc ? NULL : calloc(names.n + 1, sizeof *m->tables);
	if (!rc && !m->tables)
		rc = err_set(e, ERR_NOMEM, "no memory for the tables' definitions");
	for (size_t i = 0; i < names.n && !rc; i++) {
		struct copy_rows_table *t = &m->tables[m->tables_n++];
		t->file_name = names.at[i];
		names.at[i] = NULL;
		rc = copy_rows_find_table(m, &have.tables, t, e) ? e->code
								 : define(m, &have.tables, t, e);
	}
	if (!rc)
		rc = sort(m, e);
	texts_done(&names);
	texts_done(&have.tables);
	texts_done(&have.virtual_ones);
	if (rc)
		copy_rows_done(m);
	return rc;
}

void copy_rows_done(struct copy_rows *m)
{
	for (size_t i = 0; i < m->tables_n; i++) {
		struct copy_rows_table *t = &m->tables[i];
		for (size_t k = 0; k < t->references_n; k++) {
			texts_done(&t->references[k].from);
			texts_done(&t->references[k].to);
			free(t->references[k].parent);
		}
		leader_conversion_done(&t->conversion);
		buf_done(&t->changes);
		buf_done(&t->filled_values);
		retype_free(t->retype);
		copy_rows_rules_free(t->rules);
		free(t->references);
		free(t->keys);
		free(t->name);
		free(t->file_name);
		struct texts *const all[] = {&t->columns,  &t->added,	      &t->dropped,
					     &t->triggers, &t->trigger_names, &t->makes,
					     &t->indexing, &t->file_columns,  &t->filled};
		for (size_t k = 0; k < sizeof all / sizeof all[0]; k++)
			texts_done(all[k]);
	}
	free(m->tables);
	texts_done(&m->virtual_tables);
	texts_done(&m->lost_views);
	texts_done(&m->live_tables);
	texts_done(&m->live_virtual_tables);
	json_decref(m->file_ids);
	json_decref(m->live_ids);
	caller_free(m->caller);
	buf_done(&m->body);
	*m = (struct copy_rows){0};
}
