#include "agent/store/merge/target.h"

#include "agent/store/merge/policy.h"
#include "agent/store/merge/time_columns.h"
#include "agent/store/schema/conform.h"
#include "agent/store/schema/references.h"
#include "agent/store/schema/relations.h"
#include "agent/store/sqlite/own_sql.h"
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

static bool is_numeric(const struct described_column *c)
{
	return c->affinity == AFFINITY_INTEGER ||
	       (c->affinity > AFFINITY_TEXT && !strcasestr(c->type, "DATE") &&
		!strcasestr(c->type, "TIME"));
}

static int add_column(struct namespace *ns, struct target *s, struct schema_table *t, struct err *e)
{
	const struct described_column *d = &t->described.columns[s->columns_n];

	if (d->key) {
		s->keys[d->key - 1] = s->columns_n;
		s->keys_n++;
	}
	struct target_column *c = &s->columns[s->columns_n++];
	if (!(c->name = sqlite3_mprintf("%s", d->name)))
		return no_memory(e);
	c->first_name = schema_log_first_name(&s->all->log, slice_str(s->name), slice_str(c->name));
	c->has_time_name = time_columns_is_name(c->name);
	c->generated = d->storage != COLUMN_ORDINARY;
	int code = conform_is_computed(&ns->schema, t, slice_str(c->name), &c->derived, e);
	const struct my_type *type = code ? NULL : conform_declared(t, s->columns_n - 1);
	c->format = type ? column_format_of(*type) : FORMAT_SQLITE + d->affinity;
	c->derived |= c->generated;
	c->countable = is_numeric(d) && !d->key && !c->derived;
	return code;
}

/* The columns of foreign keys are not countable. */
static int mark_foreign(struct connection *c, struct target *s, struct err *e)
{
	struct table_description d;
	int code = own_sql_describe(c, s->name, DESCRIBE_FOREIGN_KEYS, &d, e);

	for (uint32_t i = 0; i < d.foreign_keys_n; i++)
		for (uint32_t k = 0; k < d.foreign_keys[i].columns_n; k++) {
			int at = target_column(s, slice_str(d.foreign_keys[i].columns[k].from));
			if (at >= 0)
				s->columns[at].countable = false;
		}
	describe_done(&d);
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
	int code = relations_load(&ns->schema, t, e);

	if (code)
		return code;
	s->first_name = schema_log_first_name(&s->all->log, slice_str(s->name), slice_str(""));
	s->refusal = refusal_of(t);
	s->rowid = t->rowid;
	s->aliased = t->aliased;
	s->hidden_rowid = t->hidden_rowid;
	code = allocate(s, t->described.columns_n) ? 0 : no_memory(e);
	while (!code && s->columns_n < t->described.columns_n)
		code = add_column(ns, s, t, e);
	if (!code && ns->schema.references)
		code = mark_foreign(&ns->connection, s, e);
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

struct linking {
	struct connection *c;
	struct target *s;
	bool is_parent;
	sqlite3_str *orphan;  /* the condition on the child c */
	sqlite3_str *matches; /* … and on its parent p */
};

static int add_part(struct linking *k, struct target_link *l, const struct reference *ref,
		    struct err *e)
{
	const struct reference_part *p = &ref->parts[l->columns_n];
	int column = target_column(k->s, slice_str(k->is_parent ? p->to : p->from));

	if (column < 0)
		return err_set(e, ERR_SQL, "foreign key mismatch between %s and %s", ref->child,
			       ref->parent);
	l->weights[l->columns_n] =
		(uint8_t)(p->how.weights || !p->how.pads ? p->how.weights
							 : WEIGHTS_CODE_POINTS + WEIGHTS_PAD);
	l->columns[l->columns_n++] = (uint32_t)column;
	buf_printf(&l->key, "%s.%s,", ref->parent, p->to);
	sqlite3_str_appendf(k->matches, " AND p.\"%w\"%s = +c.\"%w\"", p->to,
			    p->how.weights ? weights_clause(p->how.weights) : "", p->from);
	if (k->is_parent)
		sqlite3_str_appendf(k->orphan, " AND c.\"%w\" = ? COLLATE \"%w\"", p->from,
				    p->collation);
	else
		sqlite3_str_appendf(k->orphan, " AND c.\"%w\" NOT NULL", p->from);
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

static int make_link(struct linking *k, struct target_link *l, const struct reference *ref,
		     struct err *e)
{
	struct table_description parent = {0};

	*l = (struct target_link){
		.other = sqlite3_mprintf("%s", k->is_parent ? ref->child : ref->parent),
		.columns = calloc(ref->parts_n, sizeof *l->columns),
		.weights = calloc(ref->parts_n, 1)};
	buf_init(&l->key, SIZE_MAX);
	sqlite3_str_reset(k->orphan);
	sqlite3_str_reset(k->matches);
	int code = l->other && l->columns && l->weights ? 0 : no_memory(e);
	while (!code && l->columns_n < ref->parts_n)
		code = add_part(k, l, ref, e);
	if (!code && !k->is_parent && ref->parts_n == 1)
		code = own_sql_describe(k->c, ref->parent, DESCRIBE_ROWID, &parent, e);
	l->to_rowid = parent.alias && parent.alias == describe_column(&parent, ref->parts[0].to);
	describe_done(&parent);
	return code ? code : prepare_check(k, l, ref->child, ref->parent, e);
}

/* A list of references begins with the one that was read last, and links have the opposite order.
 */
static int add_links(struct linking *k, const struct reference *ref, struct target_link **links,
		     uint32_t *n, struct err *e)
{
	uint32_t count = 0;
	int code = 0;

	for (const struct reference *r = ref; r; r = r->next)
		count++;
	if (!(*links = calloc(count + 1, sizeof **links)))
		return no_memory(e);
	for (*n = count; ref && !code; ref = ref->next)
		code = make_link(k, &(*links)[--count], ref, e);
	return code;
}

int target_load_links(struct targets *all, struct target *s, struct err *e)
{
	struct schema *schema = &all->ns->schema;
	struct schema_table *t = NULL;

	if (s->has_links || !schema->references)
		return 0;
	int code = schema_table(schema, s->name, &t, e);
	if (code || !t || (code = references_load(schema, t, e)))
		return code;
	struct linking k = {.c = &all->ns->connection,
			    .s = s,
			    .orphan = sqlite3_str_new(NULL),
			    .matches = sqlite3_str_new(NULL)};
	code = add_links(&k, t->references->to_parents, &s->parents, &s->parents_n, e);
	k.is_parent = true;
	if (!code)
		code = add_links(&k, t->references->from_children, &s->children, &s->children_n, e);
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
