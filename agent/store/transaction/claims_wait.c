/* Requests that do not get their locks. */
#include "agent/store/transaction/claims.h"

#include "agent/store/namespace/state.h"
#include "agent/store/schema/held.h"
#include "agent/store/transaction/inspect.h"
#include "agent/store/transaction/validate.h"
#include "common/mark.h"
#include "common/mysql/temporary.h"
#include "common/sql_token.h"

#include <string.h>

/* Returns the name of the lock's table, or "" if it is not known. */
static const char *table_of(struct namespace *ns, const struct lock_request *wanted)
{
	const struct schema_object *o = NULL;
	struct err ignored;

	if (wanted->object != LOCK_NAMESPACE && schema_load_objects(&ns->schema, &ignored) == 0)
		o = schema_object(&ns->schema, wanted->table);
	return o ? o->name : "";
}

static int describe(const char *table, const struct lock_request *wanted, struct err *e)
{
	static const char *const parts[] = {[LOCK_TABLE] = "a lock on",
					    [LOCK_ROW] = "a row of",
					    [LOCK_KEY] = "a key value of",
					    [LOCK_PREDICATE] = "a range of rows of"};

	if (wanted->object == LOCK_NAMESPACE)
		return err_set(e, ERR_LOCKED,
			       "an open transaction holds the namespace, or something in it that "
			       "this would change");
	return err_set(e, ERR_LOCKED, "an open transaction holds %s %s%s", parts[wanted->object],
		       *table ? "table " : "a table", table);
}

int claims_refuse(struct namespace *ns, struct transaction *t, struct store_request *r,
		  const struct lock_request *wanted, struct err *e)
{
	struct locks *l = &ns->transactions.locks;
	const char *table = table_of(ns, wanted);

	if (r->sql->flags & SQL_WAITS && r->sql->wait_ms == 0) {
		describe(table, wanted, e);
		inspect_name_blocker(l, (struct asker){t ? &t->owner : NULL, NULL}, wanted, e);
		return ERR_LOCKED;
	}
	if (t && !waits_begin(l, &t->owner, wanted)) {
		MARK(transactions_wait_for_each_other);
		return err_because(e, ERR_CONFLICT, REASON_DEADLOCK, NULL,
				   "deadlock with other transactions");
	}
	if (r->queues) {
		waits_enqueue(l, t ? &t->owner : NULL, wanted, &r->waiter);
		/* Recheck the queue: the transactions it waits for may now overtake it. */
		ns->store->transactions_ended += r->waiter != NULL;
	}
	if (r->waiter) {
		r->waiter->client = inspect_client(r);
		strncpy(r->waiter->table, table, sizeof r->waiter->table - 1);
	}
	return describe(table, wanted, e);
}

int claims_admit(struct namespace *ns, struct transaction *t, struct store_request *r,
		 const struct write_set *set, struct err *e)
{
	struct asker who = {t ? &t->owner : NULL, r->waiter};
	struct lock_request wanted;

	if (set->failed) {
		*e = set->err;
		return set->failed;
	}
	if (waits_blocked_set(&ns->transactions.locks, who, set, &wanted))
		return claims_refuse(ns, t, r, &wanted, e);
	return write_set_check_held(set, &ns->schema, r->sql->client, e);
}

/* A new foreign key must not refer to rows that an open transaction has deleted. */
static void keep_parents(struct write_set *set, struct slice sql, bool in_strings)
{
	char name[512];
	size_t at = 0;

	for (struct token t; (t = token_next(sql, &at)).kind != TOKEN_END;) {
		if (in_strings && t.kind == TOKEN_STRING && t.text.n > 2)
			keep_parents(set, slice_of(t.text.p + 1, t.text.n - 2), false);
		if (token_is_word(t, "REFERENCES") &&
		    token_name(token_peek(sql, at), true, name, sizeof name))
			write_set_table(set, WRITE_SET_KEEPS_KEYS, table_hash(name));
	}
}

int claims_define(struct run *run, struct slice sql, const struct statement_tables *tables,
		  struct err *e)
{
	struct write_set *set = run->ns->capture.write_set;
	size_t at = 0;

	if (!set || temporary_is_defined(sql))
		return 0;
	set->all |= tables->n > STATEMENT_TABLES_MAX;
	for (uint32_t i = 0; i < tables->n && !set->all; i++)
		write_set_table(set, WRITE_SET_DEFINES, tables->tables[i]);
	if (token_is_word(token_next(sql, &at), "DROP") &&
	    token_is_word(token_next(sql, &at), "VIEW"))
		write_set_table(set, WRITE_SET_DEFINES, VALIDATE_VIEWS);
	keep_parents(set, sql, true);
	return claims_admit(run->ns, run->transaction, run->r, set, e);
}

bool store_wait_is_over(struct store_request *r)
{
	return !r->waiter || waits_wake(r->waiter);
}

void store_wait_end(struct store *s, struct store_request *r)
{
	s->transactions_ended += r->waiter != NULL;
	waits_leave(&r->waiter);
}

void claims_tried(struct store *s, struct store_request *r)
{
	if (r->waiter && r->status != ERR_BUSY && (r->status != ERR_LOCKED || r->waiter->woken))
		store_wait_end(s, r);
}

int claims_admit_table_locks(struct namespace *ns, uint64_t client, struct err *e)
{
	const struct locks *l = &ns->transactions.locks;
	struct schema *s = &ns->schema;
	int code = schema_load(s, e);

	for (uint32_t i = 0; i < s->held_n && !code; i++) {
		const struct held *h = &s->held[i];
		if (h->client != client)
			continue;
		if (!h->all && !listing_find(&s->listing, LISTED_TABLE | LISTED_VIEW, h->name))
			return err_because(e, ERR_SQL, REASON_NO_TABLE, h->name,
					   "no such table: %s", h->name);
		for (uint32_t k = 0; k < s->held_n; k++)
			if (s->held[k].client != client && s->held[k].table == h->table &&
			    (s->held[k].alone || h->alone))
				return held_refuse(h, e);
		if (l->everything || locks_next(l, h->table, NULL))
			return err_set(e, ERR_LOCKED, "an open transaction holds rows of table %s",
				       h->name);
	}
	return code;
}
