#include "common/proto/loss.h"

#include "common/proto/logged_sql.h"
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

/* The table has rows again, as at the end of an ALTER TABLE that copies it. */
static void note_refill(json_t *losses, const char *table, enum loss loss)
{
	json_t *noted = json_object_get(losses, table);

	if (json_field_count(noted, "loss") >= LOSS_TRUNCATED)
		json_object_set_new(noted, "loss", json_integer(loss));
}

static void note_statement(json_t *losses, const struct loss_change *c)
{
	struct logged_sql s;

	logged_sql_read(c->text, &s);
	if (s.verb == VERB_DROP_TABLE || s.verb == VERB_DROP_VIEW)
		note_loss(losses, c, s.table, LOSS_DROPPED);
	else if (s.verb == VERB_TRUNCATE)
		note_loss(losses, c, s.table, LOSS_TRUNCATED);
	else if (logged_sql_alters(&s))
		note_loss(losses, c, s.table, LOSS_ALTERED);
	else if (s.verb == VERB_RENAME_TABLE)
		note_refill(losses, s.new_name, LOSS_ALTERED);
	else if (logged_sql_writes(&s))
		note_refill(losses, s.table, LOSS_ALTERED);
}

void loss_note(json_t *losses, const struct loss_change *c)
{
	char table[LOGGED_NAME_BYTES];

	slice_copy(c->text, table, sizeof table);
	if (c->kind == RECORD_TEXT)
		note_statement(losses, c);
	else if (c->kind == RECORD_INSERT)
		note_refill(losses, table, LOSS_DELETED);
	else if (c->kind == RECORD_UPDATE)
		note_loss(losses, c, table, LOSS_UPDATED);
	else if (c->kind == RECORD_DELETE)
		note_loss(losses, c, table, LOSS_DELETED);
}
