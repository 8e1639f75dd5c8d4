#include "agent/store/merge/target.h"

#include "common/sqlite/column.h"
#include "agent/store/merge/policy.h"
#include "agent/store/merge/time_columns.h"
#include "agent/store/schema/conform.h"
#include "agent/store/schema/relations.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/array.h"
#include "common/mysql/temporary.h"
#include "common/proto/merge.h"

#include <stdlib.h>
#include <strings.h>

static int no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory for a table description");
}

static void links_free(struct target_link *links, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++) {
		sqlite3_free(links[i].other);
		buf_done(&links[i].key);
		free(links[i].columns);
		free(links[i].weights);
		sqlite3_finalize(links[i].check);
	}
	free(links);
}

static void target_free(struct target *s)
{
	for (uint32_t i = 0; i < s->columns_n; i++)
		sqlite3_free(s->columns[i].name);
	links_free(s->parents, s->parents_n);
	links_free(s->children, s->children_n);
	sqlite3_finalize(s->select);
	sqlite3_finalize(s->insert);
	sqlite3_finalize(s->rival);
	sqlite3_finalize(s->update);
	sqlite3_finalize(s->delete);
	buf_done(&s->current_bytes);
	free(s->columns);
	free(s->keys);
	free(s->places);
	free(s->given);
	free(s->before);
	free(s->name);
	free(s);
}

void targets_done(struct targets *all)
{
	for (struct target *s; (s = all->first);) {
		all->first = s->next;
		target_free(s);
	}
	schema_log_done(&all->log);
}

int target_column(const struct target *s, struct slice name)
{
	for (uint32_t i = 0; i < s->columns_n; i++)
		if (slice_is(name, s->columns[i].name))
			return (int)i;
	return -1;
}

bool target_is_key(const struct target *s, uint32_t column)
{
	for (uint32_t i = 0; i < s->keys_n; i++)
		if (s->keys[i] == column)
			return true;
	return false;
}

static bool allocate(struct target *s, size_t n)
{
	s->columns = calloc(n, sizeof *s->columns);
	s->keys = calloc(n, sizeof *s->keys);
	s->given = calloc(n, sizeof *s->given);
	s->before = calloc(5 * n, sizeof *s->before);
	if (!s->columns || !s->keys || !s->given || !s->before)
		return false;
	s->after = s->before + n;
	s->current = s->after + n;
	s->params = s->current + n; /* all columns, and then the key */
	return true;
}

static int add_column(struct namespace *ns, struct target *s, struct schema_table *t,
		      sqlite3_stmt *row, struct err *e)
{
	if (!s->columns && !allocate(s, (size_t)sqlite3_column_int(row, 4)))
		return no_memory(e);
	int pk = sqlite3_column_int(row, 1);
	if (pk) {
		s->keys[pk - 1] = s->columns_n;
		s->keys_n++;
	}

	struct target_column *c = &s->columns[s->columns_n++];
	if (!(c->name = own_sql_text(row, 0)))
		return no_memory(e);
	c->first_name = schema_log_first_name(&s->all->log, slice_str(s->name), slice_str(c->name));
	c->has_time_name = time_columns_is_name(c->name);
	c->generated = sqlite3_column_int(row, 3) != 0;
	int code = conform_is_computed(&ns->schema, t, slice_str(c->name), &c->derived, e);
	const struct my_type *type = code ? NULL : conform_declared(t, s->columns_n - 1);
	c->format =
		type ? column_format_of(*type)
		     : FORMAT_SQLITE + column_affinity((const char *)sqlite3_column_text(row, 5));
	c->derived |= c->generated;
	c->countable = sqlite3_column_int(row, 2) && !c->derived;
	return code;
}

static const char *refusal_of(const struct schema_table *t)
{
	if (t->relations->shadow)
		return "it belongs to a full-text or R-tree table";
	if (temporary_is(slice_str(t->name)))
		return "it is a temporary table";
	return strstr(t->name, MERGE_OWNER) ? "it is drover's own"
	       : t->refusal		    ? "its rows cannot be identified"
					    : NULL;
}

static int load(struct namespace *ns, struct target *s, struct schema_table *t, struct err *e)
{
	struct connection *c = &ns->connection;
	sqlite3_stmt *stmt = NULL;
	int code = relations_load(&ns->schema, t, e);

	if (code)
		return code;
	s->first_name = schema_log_first_name(&s->all->log, slice_str(s->name), slice_str(""));
	s->refusal = refusal_of(t);
	s->rowid = t->rowid;
	s->aliased = t->aliased;
	s->hidden_rowid = t->hidden_rowid;
	code = merge_sql_rows(ns, MERGE_COLUMNS_GET, slice_str(s->name), &stmt, e);
	while (!code && (code = own_sql_step(c, stmt, e)) == 1)
		code = add_column(ns, s, t, stmt, e);
	sqlite3_reset(stmt);
	return code ? code : policies_load(ns, s, e);
}

int targets_find(struct targets *all, struct slice table, struct target **ret_target, struct err *e)
{
	struct schema_table *t = NULL;
	struct target *s = all->first;

	while (s && !slice_is(table, s->name))
		s = s->next;
	*ret_target = s;
	if (s)
		return 0;

	char *name = strndup((const char *)table.p, table.n);
	int code = name ? schema_log_load(&all->log, all->ns, e) : no_memory(e);
	const struct listed *listed =
		code ? NULL : listing_find(&all->ns->schema.listing, LISTED_TABLE, name);
	free(name);
	if (!listed)
		return code;
	if (!(s = calloc(1, sizeof *s)))
		return no_memory(e);
	buf_init(&s->current_bytes, SIZE_MAX);
	s->all = all;
	s->name = strdup(listed->name);
	code = s->name ? schema_table(&all->ns->schema, s->name, &t, e) : no_memory(e);
	if (!code && t)
		code = load(all->ns, s, t, e);
	if (code || !t) {
		target_free(s);
		return code;
	}
	if (listed->flags & LISTED_VIRTUAL)
		s->refusal = "it is a virtual table";
	s->next = all->first;
	*ret_target = all->first = s;
	return 0;
}

int target_admit(const struct target *s, enum row_operation operation, struct err *e)
{
	if (s->refusal)
		return err_set(e, ERR_UNSUPPORTED, "table %s cannot be written offline: %s",
			       s->name, s->refusal);
	if (s->keys_n == 0 && operation != ROW_INSERT)
		return err_set(e, ERR_UNSUPPORTED,
			       "table %s has no primary key, so its rows cannot be updated or "
			       "deleted offline",
			       s->name);
	return 0;
}

/* --- foreign keys --- */

/* One row for each column of each foreign key that the table is a side of. */
#define LINKS                                                                                      \
	"SELECT m.name, f.\"table\", f.\"from\", coalesce(f.\"to\", (SELECT name FROM "            \
	"pragma_table_xinfo(f.\"table\") WHERE pk = f.seq + 1), ''), count(*) OVER (PARTITION BY " \
	"m.name, f.id) FROM sqlite_schema m, pragma_foreign_key_list(m.name) f WHERE m.type = "    \
	"'table' AND m.sql LIKE '%%references%%' AND %s = %Q COLLATE NOCASE ORDER BY m.name, "     \
	"f.id, f.seq"

struct linking {
	struct schema *schema;
	struct connection *c;
	struct target *s;
	bool is_parent;
	sqlite3_str *orphan;  /* the condition on the child c */
	sqlite3_str *matches; /* … and on its parent p */
};

static const char *text_of(sqlite3_stmt *row, int column)
{
	const char *text = (const char *)sqlite3_column_text(row, column);

	return text ? text : "";
}

static int add_part(struct linking *k, struct target_link *l, sqlite3_stmt *row, struct err *e)
{
	const char *parent = text_of(row, 1), *from = text_of(row, 2), *to = text_of(row, 3);
	const char *collation = NULL;
	struct conform_comparison how;
	int column = target_column(k->s, slice_str(k->is_parent ? to : from));

	if (column < 0)
		return err_set(e, ERR_SQL, "foreign key mismatch between %s and %s",
			       text_of(row, 0), parent);
	if (conform_compares(k->schema, parent, to, &how, e))
		return e->code;
	l->weights[l->columns_n] =
		(uint8_t)(how.weights || !how.pads ? how.weights
						   : WEIGHTS_CODE_POINTS + WEIGHTS_PAD);
	l->columns[l->columns_n++] = (uint32_t)column;
	buf_printf(&l->key, "%s.%s,", parent, to);
	sqlite3_str_appendf(k->matches, " AND p.\"%w\"%s = +c.\"%w\"", to,
			    how.weights ? weights_clause(how.weights) : "", from);
	if (!k->is_parent) {
		int64_t to_rowid = 0;
		sqlite3_str_appendf(k->orphan, " AND c.\"%w\" NOT NULL", from);
		int code = own_sql_int(
			k->c, &to_rowid, e,
			"SELECT pk FROM pragma_table_xinfo(%Q) WHERE name = %Q COLLATE NOCASE AND "
			"NOT EXISTS(SELECT 1 FROM pragma_index_list(%Q) WHERE origin = 'pk')",
			parent, to, parent);
		l->to_rowid = to_rowid && l->columns_n == 1;
		return code;
	}
	sqlite3_table_column_metadata(k->c->db, "main", parent, to, NULL, &collation, NULL, NULL,
				      NULL);
	if (how.weights)
		collation = weights_name(how.weights);
	sqlite3_str_appendf(k->orphan, " AND c.\"%w\" = ? COLLATE \"%w\"", from,
			    collation ? collation : "BINARY");
	return 0;
}

static int prepare_check(struct linking *k, struct target_link *l, const char *child,
			 const char *parent, struct err *e)
{
	const struct target *s = k->s;

	for (uint32_t i = 0; !k->is_parent && i < s->keys_n; i++)
		sqlite3_str_appendf(k->orphan, " AND c.\"%w\" IS ?", s->columns[s->keys[i]].name);
	if (!k->is_parent && s->keys_n == 0)
		sqlite3_str_appendf(k->orphan, " AND c.%s = ?", s->hidden_rowid);
	if (sqlite3_str_errcode(k->orphan) || sqlite3_str_errcode(k->matches) || !buf_ok(&l->key))
		return no_memory(e);
	for (size_t i = 0; i < l->key.len; i++)
		if (l->key.data[i] >= 'A' && l->key.data[i] <= 'Z')
			l->key.data[i] |= 0x20;
	return own_sql_prepare(k->c, &l->check, e,
			       "SELECT 1 FROM main.\"%w\" c WHERE 1%s AND NOT EXISTS(SELECT 1 FROM "
			       "main.\"%w\" p WHERE 1%s)",
			       child, sqlite3_str_value(k->orphan), parent,
			       sqlite3_str_value(k->matches));
}

/* `rows` is at the link's first column, and is left at its last. */
static int read_link(struct linking *k, struct target_link *l, sqlite3_stmt *rows, struct err *e)
{
	uint32_t n = (uint32_t)sqlite3_column_int(rows, 4);

	*l = (struct target_link){.other = own_sql_text(rows, k->is_parent ? 0 : 1),
				  .columns = calloc(n, sizeof *l->columns),
				  .weights = calloc(n, 1)};
	buf_init(&l->key, SIZE_MAX);
	sqlite3_str_reset(k->orphan);
	sqlite3_str_reset(k->matches);
	int code = l->other && l->columns && l->weights ? add_part(k, l, rows, e) : no_memory(e);
	while (!code && l->columns_n < n && (code = own_sql_step(k->c, rows, e)) == 1)
		code = add_part(k, l, rows, e);
	return code ? code : prepare_check(k, l, text_of(rows, 0), text_of(rows, 1), e);
}

static int read_links(struct linking *k, struct target_link **links, uint32_t *n, struct err *e)
{
	sqlite3_stmt *rows = NULL;
	int code = own_sql_prepare(k->c, &rows, e, LINKS, k->is_parent ? "f.\"table\"" : "m.name",
				   k->s->name);

	while (own_sql_next(k->c, rows, &code, e))
		code = ARRAY_GROW(*links, *n) ? read_link(k, &(*links)[(*n)++], rows, e)
					      : no_memory(e);
	sqlite3_finalize(rows);
	return code;
}

int target_load_links(struct targets *all, struct target *s, struct err *e)
{
	if (s->has_links || !all->ns->schema.references)
		return 0;
	struct linking k = {.schema = &all->ns->schema,
			    .c = &all->ns->connection,
			    .s = s,
			    .orphan = sqlite3_str_new(NULL),
			    .matches = sqlite3_str_new(NULL)};
	int code = read_links(&k, &s->parents, &s->parents_n, e);
	k.is_parent = true;
	if (!code)
		code = read_links(&k, &s->children, &s->children_n, e);
	sqlite3_free(sqlite3_str_finish(k.orphan));
	sqlite3_free(sqlite3_str_finish(k.matches));
	s->has_links = code == 0;
	if (code) {
		links_free(s->parents, s->parents_n);
		links_free(s->children, s->children_n);
		s->parents = s->children = NULL;
		s->parents_n = s->children_n = 0;
	}
	return code;
}
