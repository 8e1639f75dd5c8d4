/* Finds what a table or column of the file is called in the namespace, and how the table has
 * changed (common/proto/object_id.h). */
#include "console/data/backup/copy_rows.h"

#include "common/clock.h"
#include "common/proto/object_id.h"
#include "console/data/backup/ask.h"
#include "console/data/backup/copy_rows_rules.h"
#include "console/data/backup/stamp.h"

#include <inttypes.h>
#include <stdio.h>

static int64_t stored_id(const json_t *ids, int64_t key)
{
	char digits[24];

	snprintf(digits, sizeof digits, "%" PRId64, key);
	return json_integer_value(json_object_get(ids, digits));
}

static int64_t id_of(const json_t *ids, int64_t table, const char *name)
{
	int64_t key = object_key(table, slice_str(name)), id = stored_id(ids, key);

	return id ? id : key;
}

/* Whether the file's object ids are valid in the namespace: both have the same lineage. A backup
 * without one qualifies if it is of this namespace and predates the namespace's lineage. */
static bool are_comparable(const struct copy_rows *m, const struct stamp *stamp)
{
	int64_t file = stored_id(m->file_ids, OBJECT_KEY_LINEAGE),
		live = stored_id(m->live_ids, OBJECT_KEY_LINEAGE);
	char began[CLOCK_TEXT_BYTES];

	clock_format_us((uint64_t)live, began);
	return file ? file == live
		    : strcasecmp(stamp->namespace, m->o.namespace) == 0 &&
			       strcmp(stamp->made_at, began) < 0;
}

int copy_rows_read_ids(struct copy_rows *m, struct err *e)
{
	const struct client_statement query = {
		.text = slice_str("SELECT " OBJECT_IDS_FUNCTION "()")};
	struct stamp stamp = {0};
	struct sql_result rows;
	bool there;
	int rc = ask_rows(m->caller, m->o.namespace, &query, &m->body, &rows, e);

	if (rc)
		return rc == ERR_SQL ? 0 : rc; /* a release up to 0.4.0 */
	struct slice live = value_get(&rows.values).s;
	m->live_ids = json_loadb((const char *)live.p, live.n, 0, NULL);
	if (stamp_read(m->o.db, &stamp, &there, e) || stamp_read_ids(m->o.db, &m->file_ids, e))
		return e->code;
	m->has_ids = !m->o.is_altered && are_comparable(m, &stamp);
	return 0;
}

static const char *name_with(const json_t *ids, int64_t table, const struct texts *names,
			     int64_t id)
{
	for (size_t i = 0; i < names->n; i++)
		if (id_of(ids, table, names->at[i]) == id)
			return names->at[i];
	return NULL;
}

/* Whether the namespace has a table of this name that is not one of the file's tables. */
static bool has_namesake(const struct copy_rows *m, const struct texts *file, const char *name)
{
	return texts_find(&m->live_tables, name) < m->live_tables.n &&
	       !name_with(m->file_ids, 0, file, id_of(m->live_ids, 0, name));
}

/* A new table with the old name is preferred to the renamed original, because tools rebuild a table
 * by putting a new one in its place. */
int copy_rows_find_table(const struct copy_rows *m, const struct texts *file,
			 struct copy_rows_table *t, struct err *e)
{
	const struct texts *live = &m->live_tables;
	int64_t id = id_of(m->file_ids, 0, t->file_name);
	const char *name = t->file_name;

	if (m->has_ids && !has_namesake(m, file, name)) {
		const char *renamed = name_with(m->live_ids, 0, live, id);
		if (!renamed && texts_find(live, name) < live->n)
			return err_set(
				e, ERR_REFUSED,
				"table %s was dropped, and another table of the file has its "
				"name now; restore the file into a new namespace with -d",
				name);
		t->id = renamed ? id : 0;
		name = renamed && strcasecmp(renamed, name) != 0 ? renamed : name;
	}
	return (t->name = strdup(name)) ? 0 : err_set(e, ERR_NOMEM, "no memory for a table's name");
}

const char *copy_rows_find_column(const struct copy_rows *m, const struct copy_rows_table *t,
				  const struct texts *live, const char *name)
{
	if (!t->id)
		return texts_find(live, name) < live->n ? live->at[texts_find(live, name)] : NULL;
	return name_with(m->live_ids, t->id, live, id_of(m->file_ids, t->id, name));
}

/* `now` is the current name of the referenced table or column, or NULL if that was dropped. */
static int check_name(const struct copy_rows_table *t, const char *old, const char *now,
		      struct err *e)
{
	if (!now)
		return err_set(e, ERR_REFUSED,
			       "table %s cannot be recreated, because its foreign key names %s, "
			       "which no longer exists as the file has it; restore the file into a "
			       "new namespace with -d",
			       t->name, old);
	if (strcasecmp(now, old) != 0)
		return err_set(e, ERR_REFUSED,
			       "table %s cannot be recreated, because its foreign key names %s, "
			       "which is now called %s; rename that back for the restore, or "
			       "restore the file into a new namespace with -d",
			       t->name, old, now);
	return 0;
}

int copy_rows_check_parent(const struct copy_rows *m, const struct texts *file,
			   const struct copy_rows_table *t, struct copy_rows_reference *r,
			   const struct texts *file_columns, const struct texts *live_columns,
			   struct err *e)
{
	struct copy_rows_table parent = {0};
	const char *now = live_columns->n ? r->parent : NULL;

	if (m->has_ids && !has_namesake(m, file, r->parent)) {
		parent.id = id_of(m->file_ids, 0, r->parent);
		now = name_with(m->live_ids, 0, &m->live_tables, parent.id);
	}
	/* The parent was dropped too, and its name is free. */
	if (!now && !live_columns->n)
		return 0;
	int rc = check_name(t, r->parent, now, e);
	for (size_t i = 0; i < r->to.n && !rc; i++) {
		const char *column = r->to.at[i];
		size_t position = texts_find(file_columns, column);
		if (position == file_columns->n)
			continue; /* the key was already broken in the file */
		rc = check_name(t, column, copy_rows_find_column(m, &parent, live_columns, column),
				e);
		r->is_uncertain |= !parent.id && position != texts_find(live_columns, column);
	}
	return rc;
}

/* Appends the change that led to a version. Returns 1, or 0 if the namespace does not know it. */
static int read_change(struct copy_rows *m, struct copy_rows_table *t, int64_t version,
		       struct err *e)
{
	const struct value key = value_int(object_version_key(t->id, version));
	const struct client_statement query = {slice_str("SELECT " OBJECT_CHANGE_FUNCTION "(?)"),
					       &key, 1};
	struct sql_result rows;

	if (ask_rows(m->caller, m->o.namespace, &query, &m->body, &rows, e))
		return e->code;
	struct value change = value_get(&rows.values);
	if (change.type != VALUE_BLOB)
		return 0;
	wire_bytes(&t->changes, change.s);
	return buf_ok(&t->changes) ? 1 : err_set(e, ERR_NOMEM, "no memory for a table's history");
}

/* Whether the column is a unique key, and its default may give each row another value. */
static bool needs_own_value(const struct my_table *t, uint32_t column)
{
	for (const struct my_key *k = t->keys; k < t->keys + t->keys_n; k++)
		if (my_key_is_unique(k) && k->parts_n == 1 && k->parts[0].column == column)
			return t->columns[column].flags & MY_DEFAULT_IS_SQL;
	return false;
}

/* Converts a row without values. A column that has since been filled by an UPDATE, and then made
 * NOT NULL or unique, is left to its default. One that was computed from other columns cannot be
 * filled. */
static int fill_added(struct copy_rows *m, struct copy_rows_table *t, struct err *e)
{
	const struct row_conversion *plan = &t->conversion.plan;
	const struct my_table *now = &t->rules->now;
	struct conversion_cell *cells = calloc(plan->slots_n + 1, sizeof *cells);

	if (!cells)
		return err_set(e, ERR_NOMEM, "no memory for a table's history");
	int rc = leader_conversion_run(&t->conversion, m->caller, m->o.namespace, cells, 1, 1, e);
	buf_init(&t->filled_values, SIZE_MAX);
	for (uint32_t i = 0; i < plan->slots_n && !rc; i++) {
		const struct conversion_step *origin = row_conversion_origin(plan, i);
		const struct conversion_cell *cell = &cells[i];
		struct slice name = plan->slots[i].name;
		uint32_t column = my_table_column(now, name);
		if (!origin || plan->slots[i].format == FORMAT_DROPPED || column == UINT32_MAX ||
		    copy_rows_rules_find(&t->added, name) == t->added.n)
			continue;
		if (origin->generates)
			copy_rows_rules_lack_generated(t->rules, name);
		else if (origin->change.inputs.n)
			copy_rows_rules_lack_default(t->rules, name);
		if (origin->change.inputs.n || cell->unfit || needs_own_value(now, column) ||
		    (cell->value.type == VALUE_NULL && now->columns[column].flags & MY_NOT_NULL))
			continue;
		value_put(&t->filled_values, &cell->value);
		rc = texts_add(&t->filled, (const char *)name.p, name.n, e);
	}
	free(cells);
	return rc || buf_ok(&t->filled_values)
		       ? rc
		       : err_set(e, ERR_NOMEM, "no memory for a table's history");
}

int copy_rows_read_history(struct copy_rows *m, struct copy_rows_table *t, struct err *e)
{
	int64_t key = object_version_key(t->id, 0), version = stored_id(m->file_ids, key),
		current = stored_id(m->live_ids, key);
	/* Before the lineage began, tables may have changed without a record. */
	int known = t->id && stored_id(m->file_ids, OBJECT_KEY_LINEAGE) && version <= current;
	int rc = 0;

	buf_init(&t->changes, SIZE_MAX);
	for (int64_t v = version + 1; known == 1 && v <= current; v++)
		known = read_change(m, t, v, e);
	t->has_unknown_changes =
		!known && t->rules->now.columns_n && (version != current || m->o.is_altered);
	if (known != 1)
		return known;
	for (size_t i = 0; i < t->file_columns.n && !rc; i++)
		rc = row_conversion_add(&t->conversion.plan, slice_str(t->file_columns.at[i]),
					FORMAT_UNKNOWN, e);
	for (struct rd r = rd_of(buf_slice(&t->changes)); !rc && rd_left(&r);) {
		const struct table_change change = table_change_of(rd_bytes(&r));
		rc = row_conversion_follow(&t->conversion.plan, &change, e);
	}
	return rc || fill_added(m, t, e) ? e->code : 1;
}
