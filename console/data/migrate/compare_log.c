/* Reads from the logs which rows to compare, and what has changed after the snapshot. In
 * doubt, a table is compared whole. */
#include "console/data/migrate/compare_state.h"

#include "common/array.h"
#include "common/mysql/parse/lexer.h"
#include "console/data/migrate/changes.h"
#include "console/data/migrate/dictionary_text.h"

#include <sodium.h>

#define CONDITIONS_BYTES_MAX (32u << 20) /* for the conditions of all tables together */
#define CONDITIONS_FEW 1000
/* A scan reads this many rows in the time of one lookup by key. */
#define ROWS_PER_LOOKUP 20
#define SEEN_SLOTS (1u << 20)
#define SEEN_PROBES 8

/* A foreign key with an action. The binary log omits the rows that it changes. */
struct cascade {
	struct table_pair *parent, *child;
	const struct my_table *definition; /* of the child */
	const struct my_foreign *foreign;
	/* Its effects on other tables have been accounted for: those of updated rows, and of
	 * deleted ones. */
	bool passed_on[2];
};

struct log_reading {
	struct comparison_pair *p;
	bool ahead; /* reading the changes that follow the snapshot */
	struct table_pair *last;
	struct cascade *cascades;
	size_t cascades_n;
	struct ast_memory memory;
	struct buf condition;
	size_t conditions_bytes;
	uint64_t *seen; /* hashes of recent conditions */
};

static bool is_named(const struct table_pair *t, size_t database, struct slice name)
{
	return t->database == database && slice_is(name, t->definitions[SOURCE]->name);
}

static struct table_pair *find_table(struct log_reading *g, size_t database, struct slice name)
{
	if (g->last && is_named(g->last, database, name))
		return g->last;
	for (size_t i = 0; i < g->p->tables_n; i++) {
		if (is_named(&g->p->tables[i], database, name))
			return g->last = &g->p->tables[i];
	}
	return NULL;
}

static void take_whole(struct log_reading *g, struct table_pair *t)
{
	g->conditions_bytes -= t->conditions.len;
	buf_done(&t->conditions);
	buf_init(&t->conditions, CONDITIONS_BYTES_MAX);
	t->conditions_n = 0;
	t->whole = true;
}

/* A hash may be forgotten. Its row is then compared twice. */
static bool is_new(struct log_reading *g, uint64_t hash)
{
	uint64_t *slot = &g->seen[hash % (SEEN_SLOTS - SEEN_PROBES)];

	for (int i = 0; i < SEEN_PROBES && *slot && *slot != hash; i++)
		slot++;
	if (*slot == hash)
		return false;
	*slot = hash;
	return true;
}

/* Moves g->condition to the table. */
static void take_condition(struct log_reading *g, struct table_pair *t)
{
	struct buf *c = &g->condition;
	size_t before = t->conditions.len;
	uint64_t hash;

	buf_append(c, "", 1);
	crypto_shorthash((uint8_t *)&hash, c->data, c->len, g->p->hash_key);
	hash *= 2 * (uint64_t)(t - g->p->tables) + 1;
	if (!t->whole && is_new(g, hash)) {
		buf_append(&t->conditions, c->data, c->len);
		g->conditions_bytes += t->conditions.len - before;
		t->conditions_n++;
	}
	if (!buf_ok(c) || !buf_ok(&t->conditions) || g->conditions_bytes > CONDITIONS_BYTES_MAX ||
	    t->conditions_n > CONDITIONS_FEW + t->estimated_rows / ROWS_PER_LOOKUP)
		take_whole(g, t);
	buf_clear(c);
}

/* --- cascades --- */

static bool refers_to_columns_of(const struct cascade *next, const struct cascade *c)
{
	for (uint32_t i = 0; i < next->foreign->columns_n; i++) {
		for (uint32_t k = 0; k < c->foreign->columns_n; k++) {
			if (my_table_column(c->definition, next->foreign->to[i]) ==
			    c->foreign->columns[k])
				return true;
		}
	}
	return false;
}

static enum my_action action_of(const struct cascade *c, bool deleted)
{
	return deleted ? c->foreign->on_delete : c->foreign->on_update;
}

/* Follows the cascade of a deleted or updated parent row beyond its children. The children's keys
 * are not in the log, so the tables that they cascade to are compared whole. */
static void pass_on(struct log_reading *g, struct cascade *c, bool deleted)
{
	bool deletes = deleted && c->foreign->on_delete == MY_CASCADE;

	if (c->passed_on[deleted])
		return;
	c->passed_on[deleted] = true;
	for (struct cascade *next = g->cascades; next < g->cascades + g->cascades_n; next++) {
		if (next->parent == c->child && action_of(next, deletes) >= MY_CASCADE &&
		    (deletes || refers_to_columns_of(next, c))) {
			take_whole(g, next->child);
			pass_on(g, next, deletes);
		}
	}
}

static void take_all_children(struct log_reading *g, struct cascade *c)
{
	take_whole(g, c->child);
	pass_on(g, c, false);
	pass_on(g, c, true);
}

/* For a table whose changes are not known. */
static void take_with_descendants(struct log_reading *g, struct table_pair *t)
{
	take_whole(g, t);
	for (size_t i = 0; i < g->cascades_n; i++) {
		if (g->cascades[i].parent == t)
			take_all_children(g, &g->cascades[i]);
	}
}

/* Marks for comparison the child rows that refer to the parent `row`, whose referenced columns are
 * `columns`. If `row` is NULL, marks those whose foreign key is NULL. */
static void take_children(struct log_reading *g, const struct cascade *c,
			  const struct relation *parent, const size_t *columns,
			  const struct slice *row)
{
	struct buf *b = &g->condition;

	for (uint32_t k = 0; k < c->foreign->columns_n; k++) {
		struct slice value = row ? row[columns[k]] : slice_of(NULL, 0);
		buf_put_text(b, k ? " AND " : "");
		my_name_print(c->definition->columns[c->foreign->columns[k]].name, b);
		buf_put_text(b, value.p ? "=" : " IS ");
		relation_put_value(&parent->columns[columns[k]], value, b);
	}
	take_condition(g, c->child);
}

static void follow_cascade(struct log_reading *g, struct cascade *c,
			   const struct source_change *change)
{
	const struct relation *parent = change->relation;
	enum my_action action = action_of(c, !change->after);
	size_t columns[RELATION_KEY_MAX];
	bool changed = false;

	for (uint32_t k = 0; k < c->foreign->columns_n && action >= MY_CASCADE; k++) {
		size_t i = 0;
		while (i < parent->columns_n &&
		       !slice_is(c->foreign->to[k], parent->columns[i].name))
			i++;
		if (k == RELATION_KEY_MAX || i == parent->columns_n ||
		    parent->columns[i].generated || parent->columns[i].form == FORM_REAL ||
		    action == MY_SET_DEFAULT) {
			take_all_children(g, c);
			return;
		}
		if (!change->before[i].p)
			return;
		columns[k] = i;
		changed |= !change->after || !change->after[i].p ||
			   !slice_eq(change->before[i], change->after[i]);
	}
	if (!changed)
		return;
	take_children(g, c, parent, columns, change->before);
	if (action == MY_SET_NULL || change->after)
		take_children(g, c, parent, columns, action == MY_SET_NULL ? NULL : change->after);
	pass_on(g, c, !change->after);
}

/* false: a definition cannot be read. */
static bool find_cascades(struct log_reading *g, struct table_pair *child)
{
	const struct stored_object *o = child->definitions[SOURCE];
	struct my_table *t;

	if (!strstr(o->sql, "REFERENCES"))
		return true;
	if (!(t = ast_allocate(&g->memory, sizeof *t)) || !compare_read_table(o, &g->memory, t))
		return false;
	for (uint32_t i = 0; i < t->foreigns_n; i++) {
		const struct my_foreign *f = &t->foreigns[i];
		if (f->on_delete < MY_CASCADE && f->on_update < MY_CASCADE)
			continue;
		if (!ARRAY_GROW(g->cascades, g->cascades_n))
			return false;
		g->cascades[g->cascades_n++] = (struct cascade){
			.parent = f->database.p ? NULL : find_table(g, child->database, f->table),
			.child = child,
			.definition = t,
			.foreign = f};
	}
	return true;
}

/* --- the log --- */

static void take_row(struct log_reading *g, const struct source_change *c)
{
	struct table_pair *t = find_table(g, c->database, slice_str(c->table));

	if (t && g->ahead)
		t->written = true;
	if (!t || g->ahead)
		return;
	if (!c->relation) {
		take_with_descendants(g, t);
		return;
	}
	/* The last comparison may have postponed a table without a snapshot. */
	if (c->relation->key_n == 0 || !t->has_snapshot)
		take_whole(g, t);
	for (int i = 0; i < 2 && !t->whole; i++) {
		const struct slice *row = i ? c->after : c->before;
		if (row) {
			relation_put_match(c->relation, row, &g->condition);
			take_condition(g, t);
		}
	}
	for (size_t i = 0; i < g->cascades_n && c->before && c->checks_foreign_keys; i++) {
		if (g->cascades[i].parent == t)
			follow_cascade(g, &g->cascades[i], c);
	}
}

/* Treats a table as changed if any token of the statement could be its name, in any database. */
static void take_schema_change(struct log_reading *g, const struct source_change *c)
{
	struct parse_options options = dictionary_text_options(c->session.sql_mode);
	struct my_lexer l = my_lexer_of(c->sql, &options);
	bool escaped;

	g->p->schema_changed |= g->ahead;
	for (struct my_token token; (token = my_lexer_next(&l)).word != S_END;) {
		struct slice name = my_token_content(&l, &token, &escaped);
		bool unsure = token.word != S_TEXT && (escaped || !slice_is_ascii(name));
		for (size_t i = 0; i < g->p->tables_n; i++) {
			struct table_pair *t = &g->p->tables[i];
			if (!unsure && !is_named(t, t->database, name))
				continue;
			if (g->ahead)
				t->altered = true;
			else
				take_with_descendants(g, t);
		}
	}
}

/* Returns the table's current columns. If it had others at this point in the log, a schema change
 * follows, which causes the whole table to be compared. */
static int describe_source(void *ctx, size_t database, const char *table,
			   const struct relation **ret_relation, struct err *e)
{
	struct log_reading *g = ctx;
	struct table_pair *t = find_table(g, database, slice_str(table));

	if (t && compare_describe(g->p, t, e))
		return e->code;
	*ret_relation = t ? t->relation : NULL;
	return 0;
}

static int describe_target(void *ctx, size_t database, const char *table,
			   const struct relation **ret_relation, struct err *e)
{
	struct log_reading *g = ctx;
	struct table_pair *t = find_table(g, database, slice_str(table));

	if (t && !t->target_relation &&
	    relation_read(&g->p->remotes[TARGET], g->p->m->databases[database], table,
			  &t->target_relation, e))
		return e->code;
	*ret_relation = t ? t->target_relation : NULL;
	return 0;
}

static int take_change(void *ctx, const struct source_change *c, struct err *e)
{
	if (c->kind == SOURCE_ROW)
		take_row(ctx, c);
	else
		take_schema_change(ctx, c);
	return cli_interrupted() ? err_set(e, ERR_REFUSED, "interrupted") : 0;
}

/* Whether reading the log has failed permanently, so that the comparison must do without it. */
static bool is_unreadable(int rc, const struct err *e)
{
	return rc && !remote_may_retry(e) && !cli_interrupted();
}

static int take_changes(struct log_reading *g, const struct migration *m, struct positions at,
			const struct positions *to, changes_describe *describe, struct err *e)
{
	int rc = changes_scan(m, &at, to, describe, take_change, g, e);

	/* Rows from before a schema change may not be decodable, but still name their tables. */
	return is_unreadable(rc, e) ? changes_scan(m, &at, to, NULL, take_change, g, e) : rc;
}

static int find_changed(struct log_reading *g, const struct compared_before *since, struct err *e)
{
	struct comparison_pair *p = g->p;
	const struct migration reverse = migration_reversed(*p->m);

	for (size_t i = 0; i < p->m->databases_n; i++) {
		if (position_compare(since->source.of[i], p->at.of[i]) > 0 ||
		    position_compare(since->target.of[i], since->target_now.of[i]) > 0)
			return err_set(e, ERR_INVALID,
				       "the snapshot is older than the last comparison");
	}
	for (size_t i = 0; i < p->tables_n; i++) {
		p->tables[i].whole = false;
		buf_init(&p->tables[i].conditions, CONDITIONS_BYTES_MAX);
		if (!find_cascades(g, &p->tables[i]))
			return err_set(e, ERR_UNSUPPORTED, "cannot read the foreign keys");
	}
	for (size_t i = 0; i < g->cascades_n; i++) {
		if (!g->cascades[i].parent)
			take_all_children(g, &g->cascades[i]);
	}
	if (take_changes(g, p->m, since->source, &p->at, describe_source, e))
		return e->code;
	return take_changes(g, &reverse, since->target, &since->target_now, describe_target, e);
}

int compare_log_since(struct comparison_pair *p, const struct compared_before *since, struct err *e)
{
	struct log_reading g = {.p = p, .seen = calloc(SEEN_SLOTS, sizeof *g.seen)};

	if (!g.seen)
		return compare_no_memory(e);
	progress_step(p->m->progress, "Finding the rows that have changed");
	buf_init(&g.condition, CONDITIONS_BYTES_MAX);
	int rc = find_changed(&g, since, e);

	if (is_unreadable(rc, e)) {
		for (size_t i = 0; i < p->tables_n; i++)
			take_whole(&g, &p->tables[i]);
		rc = 0;
	}
	buf_done(&g.condition);
	ast_release(&g.memory);
	free(g.cascades);
	free(g.seen);
	return rc;
}

int compare_log_ahead(struct comparison_pair *p, struct err *e)
{
	struct log_reading g = {.p = p, .ahead = true};
	struct positions end;
	int rc = 0;

	if (p->lacks_log)
		return 0;
	if (!p->watcher.side && remote_open(&p->watcher, p->m->source, NULL, e))
		return e->code;
	if (changes_of(p->m->source)->end(p->m, &p->watcher, &end, e) ||
	    changes_scan(p->m, &p->ahead, &end, NULL, take_change, &g, e))
		rc = e->code;
	p->lacks_log = is_unreadable(rc, e);
	return p->lacks_log ? 0 : rc;
}
