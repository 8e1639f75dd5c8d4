#include "console/data/undo/history.h"

#include "common/array.h"

#include <inttypes.h>

void undo_history_done(struct undo_history *h)
{
	for (size_t i = 0; i < h->n; i++)
		blob_unref(h->events[i].memory);
	free(h->events);
	buf_done(&h->made);
}

static int add_events(struct undo_history *h, struct tx_position position, struct err *e)
{
	struct rd made = rd_of(buf_slice(&h->made));
	struct table_event v;

	while (table_event_next(&made, &v)) {
		struct blob *memory = blob_new(v.encoded.p, (uint32_t)v.encoded.n);
		if (!memory || !ARRAY_GROW(h->events, h->n)) {
			blob_unref(memory);
			return err_set(e, ERR_NOMEM, "no memory for the schema changes");
		}
		struct rd copy = rd_of(blob_slice(memory));
		table_event_next(&copy, &v);
		h->events[h->n++] = (struct undo_event){position, v, memory};
	}
	if (rd_ok(&made) && buf_ok(&h->made))
		return 0;
	return err_set(e, ERR_PROTOCOL, "the schema change at %s cannot be decoded",
		       tx_position_text(position).text);
}

int undo_history_add(struct undo_history *h, uint64_t namespace, const struct log_entry *entry,
		     struct err *e)
{
	struct record_iter it;
	struct record r;
	int rc = 0, more = 0;

	if (entry->kind != LOG_ENTRY_DATA || !record_iter_init(&it, entry->payload) ||
	    it.head.namespace != namespace)
		return 0;
	struct tx_position position = {.seq = entry->index - it.head.part.number};
	while (!rc && (more = record_next(&it, &r)) == 1) {
		position.tx += r.kind == RECORD_BEGIN;
		if (r.kind == RECORD_BEGIN && (it.head.part.number == 0 || !h->maker.out)) {
			buf_done(&h->made);
			buf_init(&h->made, SIZE_MAX);
			h->maker = (struct table_events_maker){.out = &h->made};
		} else if (r.kind == RECORD_TEXT) {
			table_events_add_statement(&h->maker, r.text);
		} else if (r.kind == RECORD_SCHEMA) {
			/* The leader's events replace those derived from the SQL text. */
			buf_clear(&h->made);
			buf_append(&h->made, r.text.p, r.text.n);
		} else if (r.kind == RECORD_END && !record_continues(&it.head)) {
			rc = add_events(h, position, e);
		}
	}
	return more < 0 ? err_set(e, ERR_PROTOCOL, "entry %" PRIu64 " cannot be decoded",
				  entry->index)
			: rc;
}

static bool is_after(const struct undo_event *v, struct tx_position p, uint32_t statements)
{
	if (v->position.seq != p.seq)
		return v->position.seq > p.seq;
	return v->position.tx != p.tx ? v->position.tx > p.tx : v->event.statement > statements;
}

struct undo_walk undo_walk_from(const struct undo_history *h, struct tx_position position,
				uint32_t statements, struct slice table)
{
	struct undo_walk w = {.history = h, .next = h->n, .table = table};

	while (w.next && is_after(&h->events[w.next - 1], position, statements))
		w.next--;
	return w;
}

const struct table_change *undo_walk_next(struct undo_walk *w)
{
	while (w->next < w->history->n) {
		const struct undo_event *at = &w->history->events[w->next++];
		const struct table_event *v = &at->event;
		if (!slice_eq_nocase(v->table, w->table))
			continue;
		if (v->kind == TABLE_ALTERED)
			return &v->change;
		if (v->kind == TABLE_RENAMED)
			w->table = v->change.new_name;
		else if (!w->loss)
			w->loss = at;
	}
	return NULL;
}

struct undo_walk undo_walk_end(struct undo_walk w)
{
	while (undo_walk_next(&w))
		;
	return w;
}
