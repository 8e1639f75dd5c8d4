#include "common/proto/loss.h"

#include "common/proto/merge.h"

static void note_loss(json_t *losses, const struct loss_change *c, const char *table,
		      enum loss loss)
{
	struct slice name = slice_str(table);

	if (slice_begins(name, "drover_") || merge_is_bookkeeping(name) ||
	    json_field_count(json_object_get(losses, table), "loss") >= loss)
		return;
	json_object_set_new(losses, table,
			    json_pack("{s:i,s:I}", "loss", (int)loss, "tx", (json_int_t)c->tx));
}

/* The table has rows again. Returns whether it had lost all. */
static bool note_refill(json_t *losses, const char *table, enum loss loss)
{
	json_t *noted = json_object_get(losses, table);

	return json_field_count(noted, "loss") >= LOSS_TRUNCATED &&
	       json_object_set_new(noted, "loss", json_integer(loss)) == 0;
}

static void note_statement(json_t *losses, const struct loss_change *c,
			   const struct logged_statement *s)
{
	static const enum loss of_kind[] = {[TABLE_DROPPED] = LOSS_DROPPED,
					    [TABLE_EMPTIED] = LOSS_TRUNCATED,
					    [TABLE_ALTERED] = LOSS_ALTERED,
					    [TABLE_REWRITTEN] = LOSS_ALTERED};
	char table[LOGGED_NAME_BYTES];

	if (s->sql.verb == VERB_DROP_VIEW)
		note_loss(losses, c, s->sql.table, LOSS_DROPPED);
	/* The planner also describes an ALTER TABLE that changes no column. */
	if (!s->has_event ||
	    (s->event.kind == TABLE_ALTERED && !s->rebuilds && !rd_left(&s->event.change.columns)))
		return;
	slice_copy(s->event.table, table, sizeof table);
	note_loss(losses, c, table, of_kind[s->event.kind]);
	if (s->event.kind == TABLE_REWRITTEN)
		note_refill(losses, table, LOSS_ALTERED);
	/* In older logs and in feeds, a rebuild ends by giving a copy the dropped table's name. */
	if (s->event.kind == TABLE_RENAMED && note_refill(losses, s->sql.new_name, LOSS_ALTERED))
		json_object_del(losses, table);
}

void loss_note(json_t *losses, const struct loss_change *c)
{
	struct logged_statement alone = {0};
	char table[LOGGED_NAME_BYTES];

	if (!c->statement)
		logged_statement_follow(&alone, NULL,
					&(struct record){.kind = c->kind, .text = c->text});
	slice_copy(c->text, table, sizeof table);
	if (c->kind == RECORD_TEXT)
		note_statement(losses, c, c->statement ? c->statement : &alone);
	else if (c->kind == RECORD_INSERT)
		note_refill(losses, table, LOSS_DELETED);
	else if (c->kind == RECORD_UPDATE)
		note_loss(losses, c, table, LOSS_UPDATED);
	else if (c->kind == RECORD_DELETE)
		note_loss(losses, c, table, LOSS_DELETED);
	logged_statement_done(&alone);
}
