#include "agent/store/transaction/inspect.h"

#include "agent/store/namespace/state.h"
#include "agent/store/transaction/transact.h"
#include "common/clock.h"
#include "common/utf8.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

json_int_t inspect_id(uint64_t client)
{
	uint8_t hash[crypto_generichash_BYTES_MIN];
	uint64_t id;

	crypto_generichash(hash, sizeof hash, (const uint8_t *)&client, sizeof client, NULL, 0);
	memcpy(&id, hash, sizeof id);
	return (json_int_t)(id >> 16) + 1;
}

uint64_t inspect_client(const struct store_request *r)
{
	return r->sql->client ? r->sql->client : (uintptr_t)r;
}

static void note(struct transaction_origin *o, const struct store_request *r)
{
	o->client = inspect_client(r);
	if (!r->user)
		return;
	if (!o->user[0])
		snprintf(o->user, sizeof o->user, "%s", r->user);
	if (r->sql->statements_n)
		slice_copy(sql_first_statement(r->sql).text, o->statement, sizeof o->statement);
}

void inspect_note(struct transaction *t, const struct store_request *r)
{
	note(&t->origin, r);
}

static json_int_t blocker_id(const struct blocker *b)
{
	const struct transaction *t = (const struct transaction *)b->who.owner;

	return inspect_id(t ? t->origin.client : b->who.waiter->client);
}

void inspect_name_blocker(struct locks *l, struct asker who, const struct lock_request *q,
			  struct err *e)
{
	struct blocker b;
	size_t n = strlen(e->text);

	if (!waits_blockers(l, who, q, &b, 1))
		return;
	e->detail.reason = REASON_BLOCKED;
	e->detail.id = (uint64_t)blocker_id(&b);
	snprintf(e->text + n, sizeof e->text - n, "; blocked by transaction %lld", blocker_id(&b));
}

static json_t *text_or_null(const char *text)
{
	return *text ? json_stringn(text, utf8_sound(slice_str(text))) : NULL;
}

static json_t *row_new(const struct transaction_origin *o, uint64_t ns, uint64_t age_ms)
{
	return json_pack("{s:I,s:I,s:I,s:s*,s:o*,s:o*}", "id", inspect_id(o->client), "namespace",
			 (json_int_t)ns, "age_ms", (json_int_t)age_ms, "protocol",
			 o->user[0] ? "native" : NULL, "user", text_or_null(o->user), "statement",
			 text_or_null(o->statement));
}

void inspect_transactions(struct store *s, json_t *rows)
{
	for (const struct transaction *t = s->transactions; t; t = t->next) {
		if (!t->ns)
			continue;
		json_t *row = row_new(&t->origin, t->ns->id, clock_mono_ms() - t->begun_ms);
		json_object_set_new(row, "state", json_string(t->offload ? "running" : "idle"));
		json_object_set_new(row, "rows_locked", json_integer((json_int_t)t->owner.rows_n));
		json_object_set_new(row, "rows_changed", json_integer((json_int_t)t->rows));
		json_array_append_new(rows, row);
	}
}

static const char *mode_name(unsigned modes)
{
	return modes & LOCK_EXCLUSIVE	       ? "X"
	       : modes & LOCK_SHARED	       ? "S"
	       : modes & LOCK_INTENT_EXCLUSIVE ? "IX"
					       : "IS";
}

json_t *inspect_request(const struct store_request *r, uint64_t ns)
{
	struct transaction_origin origin = {0};

	note(&origin, r);
	return row_new(&origin, ns, 0);
}

json_t *inspect_waiting(const struct store_request *r, uint64_t ns, uint64_t waited_ms)
{
	static const char *const objects[] = {[LOCK_NAMESPACE] = "namespace",
					      [LOCK_TABLE] = "table",
					      [LOCK_ROW] = "row",
					      [LOCK_KEY] = "key",
					      [LOCK_PREDICATE] = "range"};
	struct blocker blockers[INSPECT_BLOCKERS_MAX];
	struct transaction_origin origin = {0};
	struct waiter *w = r->waiter;
	size_t n = 0;

	if (w && w->wanted_n)
		n = waits_blockers(w->locks, (struct asker){w->owner, w}, w->wanted, blockers,
				   INSPECT_BLOCKERS_MAX);
	if (w && !n)
		return NULL;
	json_t *waits =
		w ? json_array() : json_pack("[{s:o*}]", "object", text_or_null(r->err.text));
	for (size_t i = 0; i < n; i++)
		json_array_append_new(waits, json_pack("{s:I,s:o*,s:s,s:s,s:s}", "blocker",
						       blocker_id(&blockers[i]), "table_name",
						       text_or_null(w->table), "object",
						       objects[w->wanted->object], "mode",
						       mode_name(w->wanted->mode), "blocker_mode",
						       mode_name(blockers[i].modes)));
	note(&origin, r);
	json_t *row = row_new(&origin, ns, waited_ms);
	json_object_set_new(row, "waits", waits);
	return row;
}

bool inspect_kill(struct store *s, json_int_t id)
{
	struct transaction *t = s->transactions;

	while (t && !(t->ns && t->client && inspect_id(t->client) == id))
		t = t->next;
	if (!t)
		return false;
	transact_abort(t, "an admin ended it");
	return true;
}
