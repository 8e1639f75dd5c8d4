#include "agent/store/transaction/partial.h"

bool partial_is_worthwhile(const struct transaction *t)
{
	const struct transactions *x = &t->ns->transactions;

	return t->rows > 0 && (x->live != t || t->missing) && !x->locks.everything &&
	       !t->owner.by_table && !t->ns->schema.deferrable && !t->ns->schema.files &&
	       t->level != ISOLATION_NATIVE;
}

uint64_t partial_with_parents(const struct transaction *t, uint64_t tables)
{
	return tables & t->changed_tables ? tables | (t->keyed_tables & t->parent_tables) : 0;
}

/* Whether the write set uses something that the transaction has changed in these tables. */
static bool meets_own(const struct transaction *t, const struct write_set *set, uint64_t tables)
{
	for (size_t i = 0; i < set->n; i++) {
		const struct write_set_item *item = &set->items[i];
		const struct lock *own =
			item->kind <= WRITE_SET_REMOVES_KEYS
				? locks_find(&t->ns->transactions.locks, item->name, &t->owner)
				: NULL;
		bool removes = item->kind == WRITE_SET_KEY || item->kind == WRITE_SET_REMOVES_KEYS;
		if (item->kind == WRITE_SET_KEEPS_KEYS ||
		    (own && removes && own->modes & LOCK_SHARED))
			return true; /* its own rows refer to the key */
		if (own && own->written && own->object != LOCK_TABLE &&
		    tables & table_bit(item->table))
			return true;
	}
	return set->all || set->by_table || t->owner.by_table;
}

int partial_refuse(struct run *run, struct err *e)
{
	if (!run->transaction || !run->transaction->missing)
		return 0;
	run->needs_all = true;
	return err_set(e, ERR_REFUSED, "the statement needs its transaction's earlier changes");
}

static uint64_t tables_needed(struct run *run, const struct statement *st)
{
	const struct footprint *f = st->footprint;
	struct schema_table *target = NULL;
	uint64_t parents = 0;
	struct err ignored;

	if (!f->simple_insert)
		return footprint_is_point(f) && (st->kind == STATEMENT_WRITE ||
						 run->r->sql->flags & SQL_LOCK)
			       ? 0
			       : f->tables.bits;
	if (schema_table(&run->ns->schema, st->inserts, &target, &ignored) || !target ||
	    !target->relations)
		return UINT64_MAX;
	for (uint32_t i = 0; i < target->relations->keys_n; i++)
		if (target->relations->keys[i].foreign)
			parents |= table_bit(target->relations->keys[i].table);
	/* The INSERT may reuse a key that the transaction has deleted from the same table. */
	uint64_t table = target->relations->table;
	bool removed = locks_find(&run->ns->transactions.locks, write_set_keys_of(table),
				  &run->transaction->owner);
	return (parents & run->transaction->keyed_tables) | (removed ? table_bit(table) : 0);
}

int partial_before(struct run *run, const struct statement *st, struct err *e)
{
	struct transaction *t = run->transaction;
	uint64_t tables =
		t && t->missing ? partial_with_parents(t, tables_needed(run, st)) & t->missing : 0;

	if (!tables)
		return 0;
	if (run->began || t->parts || t->rows > PARTIAL_RECORDS_MAX ||
	    transact_apply(t, ~tables, CAPTURE_OFF, e))
		return partial_refuse(run, e);
	t->missing &= ~tables;
	return 0;
}

int partial_after(struct run *run, const struct statement *st, int status, bool exact,
		  struct err *e)
{
	const struct transaction *t = run->transaction;

	if (!t || !t->missing || (status && status != ERR_SQL))
		return status;
	if (status || (!exact && st->footprint->tables.bits & t->missing) ||
	    meets_own(t, run->ns->capture.write_set, t->missing))
		return partial_refuse(run, e);
	return 0;
}

void partial_note(struct transaction *t, const struct write_set *set, uint64_t records)
{
	if (t->rows > 0 && (set->removes_parents || meets_own(t, set, UINT64_MAX)))
		t->dependent_rows = records;
	sketch_merge(&t->sketch, &set->sketch);
	t->changed_tables |= set->changed_tables;
	t->keyed_tables |= set->keyed_tables;
	t->parent_tables |= set->parent_tables;
}
