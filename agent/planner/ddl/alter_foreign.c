/* Foreign keys around a table that ALTER TABLE changes. */
#include "agent/planner/ddl/alter.h"
#include "agent/planner/ddl/define.h"

static bool same_kind(struct my_type a, struct my_type b)
{
	return a.base == b.base && a.is_unsigned == b.is_unsigned;
}

/* The column's place in the new table; UINT32_MAX: it is dropped. */
static uint32_t place_of(const struct alteration *a, uint32_t old)
{
	for (uint32_t i = 0; i < a->now.columns_n; i++)
		if (a->from[i] == old)
			return i;
	return UINT32_MAX;
}

/* Rejects an incompatible type change of a column in one of the table's own foreign keys. */
static void check_own(struct emit *m, const struct alteration *a)
{
	for (uint32_t i = 0; i < a->was->foreigns_n; i++) {
		const struct my_foreign *f = &a->was->foreigns[i];
		bool kept = false;
		for (uint32_t k = 0; k < a->now.foreigns_n; k++)
			kept |= my_name_eq(a->now.foreigns[k].name, f->name);
		for (uint32_t k = 0; kept && k < f->columns_n; k++) {
			const struct my_column *was = &a->was->columns[f->columns[k]];
			uint32_t now = place_of(a, f->columns[k]);
			if (now != UINT32_MAX && !same_kind(was->type, a->now.columns[now].type))
				emit_fail(m, 1832, "HY000",
					  "Cannot change column '%.*s': used in a foreign key "
					  "constraint '%.*s'",
					  (int)was->name.n, (const char *)was->name.p,
					  (int)f->name.n, (const char *)f->name.p);
		}
	}
}

/* Another table's key. Returns the column's new name; .p NULL: an error. */
static struct slice check_other(struct emit *m, const struct alteration *a,
				const struct my_table *child, const struct my_foreign *f,
				struct slice to, bool checks)
{
	uint32_t old = my_table_column(a->was, to), now = place_of(a, old);
	int n = (int)f->name.n, child_n = (int)child->name.n;

	if (old == UINT32_MAX || (!checks && now == UINT32_MAX))
		return to;
	if (now == UINT32_MAX) {
		emit_fail(m, 1829, "HY000",
			  "Cannot drop column '%.*s': needed in a foreign key constraint '%.*s' of "
			  "table `%s`.`%.*s`",
			  (int)to.n, (const char *)to.p, n, (const char *)f->name.p,
			  a->catalog->database, child_n, (const char *)child->name.p);
		return (struct slice){0};
	}
	if (checks && !same_kind(a->was->columns[old].type, a->now.columns[now].type)) {
		emit_fail(m, 1833, "HY000",
			  "Cannot change column '%.*s': used in a foreign key constraint '%.*s' of "
			  "table '%s.%.*s'",
			  (int)to.n, (const char *)to.p, n, (const char *)f->name.p,
			  a->catalog->database, child_n, (const char *)child->name.p);
		return (struct slice){0};
	}
	return a->now.columns[now].name;
}

/* The key that other tables refer to would be gone. */
static void refuse_key(struct emit *m, const struct alteration *a, const struct my_foreign *f)
{
	for (uint32_t i = 0; i < a->was->keys_n; i++) {
		const struct my_key *key = &a->was->keys[i];
		struct my_table only = *a->was;
		only.keys = &a->was->keys[i];
		only.keys_n = 1;
		if (!define_has_parent_key(&only, f))
			continue;
		emit_fail(m, 1553, "HY000",
			  "Cannot drop index '%.*s': needed in a foreign key constraint",
			  (int)key->name.n, (const char *)key->name.p);
		return;
	}
}

void alter_foreigns(struct emit *m, const struct alteration *a, bool writes)
{
	/* A table with SQLite's rules never enforced its column types, so they may change. */
	bool checks = !writes && a->old->ours && m->c->session->variables->foreign_key_checks;

	if (checks)
		check_own(m, a);
	for (uint32_t i = 0; i < a->catalog->tables_n && emit_ok(m); i++) {
		const struct catalog_table *child = &a->catalog->tables[i];
		if (child->table.foreigns_n == 0)
			continue;
		struct my_table now = child->table;
		bool changed = false;
		if (now.is_view || my_name_eq(now.name, a->was->name))
			continue;
		now.foreigns = emit_memory(m, (now.foreigns_n + 1) * sizeof *now.foreigns);
		for (uint32_t k = 0; emit_ok(m) && k < now.foreigns_n; k++) {
			struct my_foreign *f = &now.foreigns[k];
			*f = child->table.foreigns[k];
			if (!my_name_eq(f->table, a->was->name))
				continue;
			struct slice *to = emit_memory(m, f->columns_n * sizeof *to);
			for (uint32_t c = 0; to && c < f->columns_n; c++) {
				to[c] = check_other(m, a, &now, f, f->to[c], checks);
				changed |= to[c].p && !slice_eq(to[c], f->to[c]);
			}
			f->to = to;
			if (checks && emit_ok(m) &&
			    define_has_parent_key(a->was, &child->table.foreigns[k]) &&
			    !define_has_parent_key(&a->now, f))
				refuse_key(m, a, &child->table.foreigns[k]);
		}
		if (changed && writes && child->ours && emit_ok(m))
			alter_text(m, &now, child->sql, true);
	}
}

bool alter_had_foreign(const struct alteration *a, const struct my_foreign *now)
{
	for (uint32_t i = 0; i < a->was->foreigns_n; i++) {
		const struct my_foreign *was = &a->was->foreigns[i];
		bool same = was->columns_n == now->columns_n && my_name_eq(was->table, now->table);
		for (uint32_t k = 0; k < now->columns_n && same; k++)
			same = was->columns[k] == a->from[now->columns[k]] &&
			       my_name_eq(was->to[k], now->to[k]);
		if (same)
			return true;
	}
	return false;
}

/* Does the child refer to a column that gets another collation? */
static bool refers_to_recollated(const struct alteration *a, const struct my_table *child)
{
	for (uint32_t i = 0; i < child->foreigns_n; i++) {
		const struct my_foreign *f = &child->foreigns[i];
		for (uint32_t k = 0; my_name_eq(f->table, a->was->name) && k < f->columns_n; k++) {
			uint32_t old = my_table_column(a->was, f->to[k]), now = place_of(a, old);
			if (old != UINT32_MAX && now != UINT32_MAX &&
			    my_type_text(a->was->columns[old].type) &&
			    a->was->columns[old].type.collation !=
				    a->now.columns[now].type.collation)
				return true;
		}
	}
	return false;
}

static void put_check(struct emit *m, struct slice table)
{
	EMIT(m, "PRAGMA foreign_key_check($n)", table);
	emit_end_statement(m);
}

void alter_check_references(struct emit *m, const struct alteration *a)
{
	bool added = false;

	if (!m->c->session->variables->foreign_key_checks)
		return;
	for (uint32_t i = 0; i < a->now.foreigns_n; i++)
		added |= !alter_had_foreign(a, &a->now.foreigns[i]);
	if (added)
		put_check(m, a->now.name);
	for (uint32_t i = 0; i < a->catalog->tables_n; i++)
		if (refers_to_recollated(a, &a->catalog->tables[i].table))
			put_check(m, a->catalog->tables[i].table.name);
}
