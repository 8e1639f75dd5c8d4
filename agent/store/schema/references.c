#include "agent/store/schema/references.h"

#include "agent/store/schema/relations.h"
#include "agent/store/sqlite/own_sql.h"

#include <stdlib.h>
#include <strings.h>

static int no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory for foreign keys");
}

static void free_list(struct reference *ref)
{
	for (struct reference *next; ref; ref = next) {
		next = ref->next;
		for (uint32_t i = 0; i < ref->parts_n; i++) {
			sqlite3_free(ref->parts[i].from);
			sqlite3_free(ref->parts[i].to);
			sqlite3_free(ref->parts[i].declared);
		}
		for (int i = 0; i < REFERENCE_QUERIES_N; i++)
			sqlite3_finalize(ref->queries[i]);
		sqlite3_free(ref->child);
		sqlite3_free(ref->parent);
		free(ref->parts);
		free(ref);
	}
}

void references_free(struct references *all)
{
	if (!all)
		return;
	free_list(all->to_parents);
	free_list(all->from_children);
	free(all);
}

/* --- loading --- */

struct loading {
	struct schema *s;
	struct record_table def; /* of the table that gets the references */
};

static int add_part(struct loading *g, struct reference *ref, const struct foreign_column *c,
		    bool is_parent, struct err *e)
{
	const char *declared = describe_collation(g->s->connection->db, ref->parent, c->to);
	struct reference_part *p = &ref->parts[ref->parts_n++];

	*p = (struct reference_part){
		.from = sqlite3_mprintf("%s", c->from),
		.to = sqlite3_mprintf("%s", c->to),
		.declared = sqlite3_mprintf("%s", declared ? declared : "BINARY"),
		.column = relations_column(&g->def, is_parent ? c->to : c->from)};
	if (!p->from || !p->to || !p->declared)
		return no_memory(e);
	ref->incomplete |= !declared || p->column == RELATIONS_NO_COLUMN;
	int code = conform_compares(g->s, ref->parent, p->to, &p->how, e);
	p->collation = p->how.weights ? weights_name(p->how.weights) : p->declared;
	ref->collated |= p->how.weights || p->how.pads;
	return code;
}

/* Adds the child's foreign keys to the list; only those to `parent`, unless that is NULL. */
static int read_keys(struct loading *g, const char *child, const char *parent,
		     struct reference **list, struct err *e)
{
	struct table_description d;
	int code = own_sql_describe(g->s->connection, child, DESCRIBE_PARENT_KEYS, &d, e);

	for (uint32_t number = 0; number < d.foreign_keys_n && !code; number++) {
		const struct described_foreign_key *f = &d.foreign_keys[number];
		if (parent && sqlite3_stricmp(f->parent, parent) != 0)
			continue;
		struct reference *ref = malloc(sizeof *ref);
		if (!ref) {
			code = no_memory(e);
			break;
		}
		*ref = (struct reference){.next = *list,
					  .child = sqlite3_mprintf("%s", child),
					  .parent = sqlite3_mprintf("%s", f->parent),
					  .number = (int)number,
					  .id = table_hash(child) + number,
					  .on_delete = f->on_delete,
					  .on_update = f->on_update,
					  .parts = calloc(f->columns_n, sizeof *ref->parts)};
		*list = ref;
		code = ref->child && ref->parent && ref->parts ? 0 : no_memory(e);
		for (uint32_t i = 0; i < f->columns_n && !code; i++)
			code = add_part(g, ref, &f->columns[i], parent != NULL, e);
	}
	describe_done(&d);
	return code;
}

static int load(struct loading *g, const struct schema_table *t, struct references *all,
		struct err *e)
{
	const struct listed *child = NULL;
	int code = read_keys(g, t->name, NULL, &all->to_parents, e);

	while (!code &&
	       !(code = listing_next_child(&g->s->listing, g->s->connection, t->name, &child, e)) &&
	       child)
		code = read_keys(g, child->name, t->name, &all->from_children, e);
	return code;
}

int references_load(struct schema *s, struct schema_table *t, struct err *e)
{
	if (t->references)
		return 0;
	struct references *all = calloc(1, sizeof *all);
	struct loading g = {.s = s};
	bool internal = s->connection->internal;

	if (!all)
		return no_memory(e);
	s->connection->internal = true;
	int code = record_table_decode(buf_slice(&t->definition), &g.def) ? load(&g, t, all, e) : 0;
	s->connection->internal = internal;
	if (code)
		references_free(all);
	else
		t->references = all;
	return code;
}

/* --- statements --- */

/* The terms of a condition, each after AND. */
enum terms {
	PARENT_HAS_KEY,
	CHILD_HAS_KEY,
	SQLITE_SEES_KEY,
	CHILD_REFERS,
	PARENT_OF_CHILD,
	SQLITE_SEES_PARENT
};

static void put_terms(sqlite3_str *sql, const struct reference *ref, enum terms terms)
{
	for (uint32_t i = 0; i < ref->parts_n; i++) {
		const struct reference_part *p = &ref->parts[i];
		const char *collation = terms == SQLITE_SEES_KEY || terms == SQLITE_SEES_PARENT
						? p->declared
						: p->collation;
		if (terms == CHILD_REFERS)
			sqlite3_str_appendf(sql, " AND c.\"%w\" NOT NULL", p->from);
		else if (terms == PARENT_HAS_KEY)
			sqlite3_str_appendf(sql, " AND p.\"%w\" COLLATE \"%w\" = ?%u", p->to,
					    collation, i + 1);
		else if (terms == CHILD_HAS_KEY || terms == SQLITE_SEES_KEY)
			sqlite3_str_appendf(sql, " AND c.\"%w\" COLLATE \"%w\" = ?%u", p->from,
					    collation, i + 1);
		else
			sqlite3_str_appendf(sql, " AND p.\"%w\" COLLATE \"%w\" = +c.\"%w\"", p->to,
					    collation, p->from);
	}
}

static void put_exists(sqlite3_str *sql, const struct reference *ref, enum terms terms)
{
	bool child = terms == CHILD_HAS_KEY;

	sqlite3_str_appendf(sql, "EXISTS(SELECT 1 FROM main.\"%w\" %s WHERE 1",
			    child ? ref->child : ref->parent, child ? "c" : "p");
	put_terms(sql, ref, terms);
	sqlite3_str_appendall(sql, ")");
}

/* The columns of a child's identity; with `parameter`, as terms that compare them to it and the
 * following ones. */
static void put_identity(sqlite3_str *sql, struct record_table def, uint32_t parameter)
{
	for (uint32_t i = 0; i < (def.keys_n ? def.keys_n : 1); i++) {
		struct slice name =
			def.keys_n ? record_table_column(&def, (uint32_t)rd_varint(&def.keys))
				   : def.rowid_name;
		sqlite3_str_appendall(sql, parameter ? " AND c." : i ? ", c." : "c.");
		connection_append_name(sql, name);
		if (parameter)
			sqlite3_str_appendf(sql, " = ?%u", parameter + i);
	}
}

/* As in MySQL, a cascade leaves a column alone whose counterpart has not changed. */
static void put_action(sqlite3_str *sql, const struct reference *ref,
		       const struct table_description *child, bool deletes)
{
	enum foreign_action action = deletes ? ref->on_delete : ref->on_update;

	if (action == FOREIGN_RESTRICT || (action == FOREIGN_CASCADE && deletes)) {
		sqlite3_str_appendf(sql, "%s FROM main.\"%w\" AS c",
				    action == FOREIGN_RESTRICT ? "SELECT 1" : "DELETE", ref->child);
		return;
	}
	sqlite3_str_appendf(sql, "UPDATE main.\"%w\" AS c SET ", ref->child);
	for (uint32_t i = 0; i < ref->parts_n; i++) {
		const struct reference_part *p = &ref->parts[i];
		const struct described_column *c = describe_column(child, p->from);
		bool has_default = action == FOREIGN_SET_DEFAULT && c && c->default_sql;
		uint32_t new = ref->parts_n + i + 1;
		sqlite3_str_appendf(sql, "%s\"%w\" = ", i ? ", " : "", p->from);
		if (action == FOREIGN_CASCADE)
			sqlite3_str_appendf(sql, "iif(?%u IS ?%u, \"%w\", ?%u)", i + 1, new,
					    p->from, new);
		else
			sqlite3_str_appendf(sql, "(%s)", has_default ? c->default_sql : "NULL");
	}
}

static void put_query(sqlite3_str *sql, const struct reference *ref,
		      const struct record_table *child, const struct table_description *described,
		      enum reference_query which)
{
	switch (which) {
	case REFERENCE_ORPHAN:
		sqlite3_str_appendall(sql, "SELECT 1 WHERE NOT ");
		put_exists(sql, ref, PARENT_HAS_KEY);
		sqlite3_str_appendall(sql, " AND ");
		put_exists(sql, ref, CHILD_HAS_KEY);
		break;
	case REFERENCE_ANY_ORPHAN:
	case REFERENCE_ANY_OVERLOOKED:
		sqlite3_str_appendf(sql, "SELECT 1 FROM main.\"%w\" c WHERE 1", ref->child);
		put_terms(sql, ref, CHILD_REFERS);
		if (which == REFERENCE_ANY_OVERLOOKED) {
			sqlite3_str_appendall(sql, " AND NOT ");
			put_exists(sql, ref, SQLITE_SEES_PARENT);
		}
		sqlite3_str_appendall(sql, which == REFERENCE_ANY_ORPHAN ? " AND NOT " : " AND ");
		put_exists(sql, ref, PARENT_OF_CHILD);
		break;
	case REFERENCE_CHILDREN:
	case REFERENCE_OVERLOOKED:
		sqlite3_str_appendall(sql, "SELECT ");
		put_identity(sql, *child, 0);
		sqlite3_str_appendf(sql, " FROM main.\"%w\" c WHERE 1", ref->child);
		put_terms(sql, ref, CHILD_HAS_KEY);
		if (which == REFERENCE_OVERLOOKED) {
			sqlite3_str_appendall(sql, " AND NOT (1");
			put_terms(sql, ref, SQLITE_SEES_KEY);
			sqlite3_str_appendall(sql, ")");
		}
		break;
	default:
		put_action(sql, ref, described, which == REFERENCE_ON_DELETE);
		sqlite3_str_appendall(sql, " WHERE 1");
		put_identity(sql, *child, 2 * ref->parts_n + 1);
		put_terms(sql, ref, CHILD_HAS_KEY);
		break;
	}
}

int references_query(struct schema *s, struct reference *ref, enum reference_query which,
		     sqlite3_stmt **ret_stmt, struct err *e)
{
	if (!ref->queries[which]) {
		struct schema_table *child = NULL;
		struct record_table def;
		int code = schema_table(s, ref->child, &child, e);
		if (code)
			return code;
		if (!child || !record_table_decode(buf_slice(&child->definition), &def))
			return err_set(e, ERR_UNSUPPORTED,
				       "the foreign keys of table %s cannot be followed",
				       ref->child);
		sqlite3_str *sql = sqlite3_str_new(NULL);
		put_query(sql, ref, &def, &child->described, which);
		code = own_sql_prepare_built(s->connection, sql, &ref->queries[which], e);
		if (code)
			return code;
	}
	*ret_stmt = ref->queries[which];
	return 0;
}

int references_run(struct connection *c, sqlite3_stmt *stmt, struct err *e)
{
	int code = own_sql_step(c, stmt, e);

	sqlite3_reset(stmt);
	return code;
}

/* --- whole tables --- */

static int references_of(struct schema *s, const char *table, struct references *ret_all,
			 struct err *e)
{
	struct schema_table *t = NULL;
	int code = schema_load(s, e);
	const struct listed *row = code ? NULL : listing_find(&s->listing, LISTED_TABLE, table);

	if (row && !(code = schema_table(s, row->name, &t, e)) && t)
		code = references_load(s, t, e);
	if (!code)
		*ret_all = t ? *t->references : (struct references){0};
	return code;
}

static int has_row(struct schema *s, struct reference *ref, enum reference_query which,
		   struct err *e)
{
	sqlite3_stmt *stmt;
	int code = references_query(s, ref, which, &stmt, e);

	return code ? code : references_run(s->connection, stmt, e);
}

int references_have_orphan(struct schema *s, const char *table, struct err *e)
{
	struct references all = {0};
	int64_t suspect = 0;
	int code = own_sql_int(s->connection, &suspect, e,
			       "SELECT 1 FROM pragma_foreign_key_check(%Q)", table);

	if (code || !suspect || (code = references_of(s, table, &all, e)))
		return code;
	for (struct reference *ref = all.to_parents; ref && !code; ref = ref->next) {
		if (ref->collated && !ref->incomplete)
			code = has_row(s, ref, REFERENCE_ANY_ORPHAN, e);
		else if (!(code = own_sql_int(
				   s->connection, &suspect, e,
				   "SELECT 1 FROM pragma_foreign_key_check(%Q) WHERE fkid = %d",
				   table, ref->number)))
			code = suspect != 0;
	}
	return all.to_parents ? code : 1;
}

int references_have_overlooked(struct schema *s, const char *table, struct err *e)
{
	struct references all = {0};
	int code = references_of(s, table, &all, e);

	for (struct reference *ref = all.from_children; ref && !code; ref = ref->next)
		if (ref->collated && !ref->incomplete && strcasecmp(ref->child, table) != 0)
			code = has_row(s, ref, REFERENCE_ANY_OVERLOOKED, e);
	return code;
}
