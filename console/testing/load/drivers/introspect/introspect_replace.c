/* What a run does with tables that exist already. */
#include "console/testing/load/drivers/introspect/introspect_found.h"

#include <strings.h>

#define STATEMENT_BYTES_MAX (1u << 20)

/* --- deciding --- */

/* Whether a table belongs to an application: it lacks the SQL_MARK comment, and has features that
 * drover load never creates in a table without that mark. */
static bool is_an_applications(const struct found_table *t)
{
	bool more = t->commented || t->notes;

	for (const struct found_column *c = t->columns; c; c = c->next)
		more |= !c->type || !c->exact || c->has_default || c->counts || c->generated ||
			c->narrow;
	for (const struct found_key *k = t->keys; k; k = k->next)
		more |= k->kind != FOUND_PRIMARY;
	return more && !t->marked;
}

/* `place`: where in the key; -1: anywhere. */
static bool has_name(const struct found_key *k, const char *name, int place)
{
	for (int i = 0; i < (int)k->n; i++) {
		if ((place < 0 || i == place) && k->columns[i] &&
		    strcasecmp(k->columns[i]->name, name) == 0)
			return true;
	}
	return false;
}

static bool has_columns(const struct found_key *k, const struct data_table *t,
			const struct data_columns *columns, bool in_order)
{
	bool same = k->n == columns->n;

	for (uint32_t i = 0; i < k->n && same; i++)
		same = has_name(k, t->columns[columns->at[i]].name, in_order ? (int)i : -1);
	return same;
}

/* MySQL creates an index for a foreign key. */
static bool is_declared(const struct found_key *k, const struct data_table *t,
			enum sql_dialect dialect)
{
	bool declared = k->kind == FOUND_PRIMARY;

	/* Unknown columns: another worker has replaced the table while the catalog was read. */
	for (uint32_t i = 0; i < k->n && !k->obstacle[0]; i++)
		declared |= !k->columns[i];
	for (uint32_t i = 0; i < t->indexes_n && k->kind != FOUND_FOREIGN; i++)
		declared |= has_columns(k, t, &t->indexes[i].columns, k->kind == FOUND_INDEX);
	for (uint32_t i = 0; i < t->foreigns_n; i++)
		declared |= (k->kind == FOUND_FOREIGN || dialect != SQL_OF_POSTGRESQL) &&
			    has_columns(k, t, &t->foreigns[i].columns, false);
	return declared;
}

/* Keeps the definition of a generated table to which the user has added something, such as an
 * index, because the next run is meant to measure that. */
static void note_additions(const struct found_database *d, const struct found_table *found,
			   const struct data_table *t, struct replace_plan *plan)
{
	if (found->notes)
		snprintf(plan->extended, sizeof plan->extended, "table %s has %s", t->name,
			 found->notes->text);
	for (const struct found_key *k = found->keys; k; k = k->next) {
		if (!is_declared(k, t, d->dialect))
			snprintf(plan->extended, sizeof plan->extended, "table %s has the %s %s",
				 t->name, k->kind == FOUND_FOREIGN ? "foreign key" : "index",
				 k->name);
	}
	plan->keep |= plan->extended[0] != 0;
}

static const struct found_table *chosen_parent(const struct found_table *t)
{
	for (const struct found_key *k = t->keys; k; k = k->next) {
		if (k->parent && (k->parent->chosen || k->parent->visited))
			return k->parent;
	}
	return NULL;
}

static int check_empty(struct source *s, const struct found_table *t, struct err *e)
{
	json_t *rows = NULL;
	struct buf b;

	buf_init(&b, STATEMENT_BYTES_MAX);
	buf_put_text(&b, "SELECT 1 FROM ");
	sql_put_name(&b, s->kind->dialect, t->name);
	buf_put_text(&b, " LIMIT 1");
	int rc = s->kind->sql(s, buf_str(&b), &rows, e);
	if (!rc && json_array_size(rows))
		rc = err_set(e, ERR_REFUSED,
			     "--replace would break table %s, which has rows and a foreign key to "
			     "%s; empty it, or fill it in the same run",
			     t->name, chosen_parent(t)->name);
	json_decref(rows);
	buf_done(&b);
	return rc;
}

/* Marks the other tables as visited that refer to the chosen ones, also by way of each other. */
static int visit_children(struct found_database *d, struct source *s, struct replace_plan *plan,
			  struct err *e)
{
	for (struct found_table *t = d->tables; t;) {
		if (t->chosen || t->visited || !chosen_parent(t)) {
			t = t->next;
			continue;
		}
		int rc = check_empty(s, t, e);
		if (rc)
			return rc;
		t->visited = plan->related = plan->keep = true;
		t = d->tables;
	}
	return 0;
}

int introspect_plan(struct found_database *d, struct source *s, struct data_table_list tables,
		    struct replace_plan *ret_plan, struct err *e)
{
	struct replace_plan plan = {0};

	for (uint32_t i = 0; i < tables.n; i++) {
		struct found_table *t = introspect_table(d, tables.at[i]->name);
		if (t && t->distant_child)
			return err_set(e, ERR_REFUSED,
				       "--replace could break table %s, which has a foreign key to "
				       "%s; delete the rows yourself, or use --append",
				       t->distant_child, t->name);
		if (t)
			t->chosen = true;
		if (t && t->marked && t->columns)
			note_additions(d, t, tables.at[i], &plan);
	}
	for (const struct found_table *t = d->tables; t; t = t->next) {
		plan.keep |= t->chosen && is_an_applications(t);
		plan.related |= t->chosen && chosen_parent(t);
	}
	int rc = visit_children(d, s, &plan, e);
	if (!rc)
		*ret_plan = plan;
	return rc;
}

/* --- dropping and emptying --- */

static int run_on(struct source *s, const char *verb, const char *table, struct err *e)
{
	struct buf b;

	buf_init(&b, STATEMENT_BYTES_MAX);
	buf_put_text(&b, verb);
	sql_put_name(&b, s->kind->dialect, table);
	int rc = s->kind->sql(s, buf_str(&b), NULL, e);
	buf_done(&b);
	return rc && e ? err_wrap(e, "table '%s'", table) : rc;
}

/* PostgreSQL takes all tables at once, and must be told of the empty ones that refer to them. */
static int replace_at_once(const struct found_database *d, struct source *s,
			   struct data_table_list tables, bool keep, struct err *e)
{
	const char *before = keep ? "TRUNCATE " : "DROP TABLE IF EXISTS ";
	struct buf b;

	buf_init(&b, STATEMENT_BYTES_MAX);
	for (const struct found_table *t = d->tables; t; t = t->next) {
		bool named = t->visited;
		for (uint32_t i = 0; i < tables.n && !named; i++)
			named = strcmp(tables.at[i]->name, t->name) == 0;
		if (!named)
			continue;
		buf_put_text(&b, b.len ? ", " : before);
		sql_put_name(&b, d->dialect, t->name);
	}
	int rc = b.len ? s->kind->sql(s, buf_str(&b), NULL, e) : 0;
	buf_done(&b);
	return rc;
}

/* Children first. The schema may not know all foreign keys, so a table whose rows are still
 * referred to is tried again after the others. */
static int replace_in_turn(const struct found_database *d, struct source *s,
			   struct data_table_list tables, const char *verb, struct err *e)
{
	bool done[SCHEMA_TABLES_MAX] = {0}, advanced = true;
	int blocked = ERR_STALE;

	while (blocked && advanced) {
		blocked = 0;
		advanced = false;
		for (uint32_t i = tables.n; i-- > 0;) {
			if (done[i] || !introspect_table(d, tables.at[i]->name))
				continue;
			int rc = run_on(s, verb, tables.at[i]->name, e);
			if (rc && rc != ERR_STALE)
				return rc;
			blocked = rc ? rc : blocked;
			advanced |= done[i] = rc == 0;
		}
	}
	return blocked ? e->code = ERR_REFUSED : 0;
}

int introspect_replace(const struct found_database *d, struct source *s,
		       struct data_table_list tables, const struct replace_plan *plan,
		       struct err *e)
{
	const char *verb = plan->keep ? "DELETE FROM " : "DROP TABLE IF EXISTS ";

	if (d->dialect == SQL_OF_POSTGRESQL)
		return replace_at_once(d, s, tables, plan->keep, e);
	if (d->dialect == SQL_OF_DROVER || !d->tables)
		return replace_in_turn(d, s, tables, verb, e);
	/* Safe without the checks: no row will remain that could refer to a deleted one. */
	int rc = s->kind->sql(s, "SET foreign_key_checks = 0", NULL, e);
	return rc ? rc : replace_in_turn(d, s, tables, plan->keep ? "TRUNCATE TABLE " : verb, e);
}

/* --- comparing --- */

static bool has_key(const struct found_table *found, const struct data_table *t,
		    const struct data_columns *columns, enum found_key_kind kind,
		    const struct data_table *parent)
{
	for (const struct found_key *k = found->keys; k; k = k->next) {
		if ((k->kind == FOUND_FOREIGN) == (parent != NULL) &&
		    (kind != FOUND_UNIQUE || k->kind != FOUND_INDEX) &&
		    (!parent || (k->parent && strcasecmp(k->parent->name, parent->name) == 0)) &&
		    has_columns(k, t, columns, kind == FOUND_INDEX))
			return true;
	}
	return false;
}

static int refuse(const struct found_table *found, const struct data_table *t, const char *what,
		  const struct data_columns *columns, struct err *e)
{
	char names[SCHEMA_NAMES_MAX];

	return err_set(
		e, ERR_REFUSED,
		"table %s exists without the %s (%s) that the schema declares; %s, or remove "
		"it from the schema",
		t->name, what, schema_columns_text(t, columns, names),
		is_an_applications(found) ? "add it to the table" : "drop the table");
}

int introspect_compare_columns(const struct found_database *d, const struct data_table *t,
			       struct err *e)
{
	const struct found_table *found = introspect_table(d, t->name);

	for (uint32_t i = 0; found && i < t->columns_n; i++) {
		if (!introspect_column(found, t->columns[i].name))
			return err_set(e, ERR_REFUSED, "table %s exists without the column %s",
				       t->name, t->columns[i].name);
	}
	for (const struct found_column *c = found ? found->columns : NULL; c; c = c->next) {
		bool served = c->nullable || c->has_default || c->counts || c->generated;
		for (uint32_t i = 0; i < t->columns_n && !served; i++)
			served = strcasecmp(t->columns[i].name, c->name) == 0;
		if (!served)
			return err_set(e, ERR_REFUSED,
				       "table %s requires the column %s, which the schema lacks",
				       t->name, c->name);
	}
	return 0;
}

int introspect_compare(const struct found_database *d, struct data_table_list tables, struct err *e)
{
	for (uint32_t i = 0; i < tables.n; i++) {
		const struct data_table *t = tables.at[i];
		const struct found_table *found = introspect_table(d, t->name);
		for (uint32_t k = 0; found && k < t->indexes_n; k++) {
			const struct data_index *x = &t->indexes[k];
			if (!has_key(found, t, &x->columns, x->unique ? FOUND_UNIQUE : FOUND_INDEX,
				     NULL))
				return refuse(found, t, x->unique ? "unique index" : "index",
					      &x->columns, e);
		}
		for (uint32_t k = 0; found && k < t->foreigns_n; k++) {
			const struct data_foreign *f = &t->foreigns[k];
			/* A key that closes a cycle is added later, perhaps by another worker. */
			bool later = found->marked && f->parent->rank > t->rank;
			if (!later && !has_key(found, t, &f->columns, FOUND_FOREIGN, f->parent))
				return refuse(found, t, "foreign key", &f->columns, e);
		}
	}
	return 0;
}
