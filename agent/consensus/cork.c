#include "agent/consensus/cork.h"

#include "agent/net/peers.h"
#include "agent/wal/writer.h"
#include "common/clock.h"

static void start_timer(struct cork *c)
{
	if (!c->due_us)
		c->due_us = clock_mono_us() + CORK_US;
}

static bool continues(const struct corked_append *a, uint32_t group, const struct raft_message *m)
{
	const struct raft_message *held = &a->message;

	return a->group == group && held->term == m->term &&
	       held->prev_index + held->count == m->prev_index && held->count < CORK_ENTRIES_MAX;
}

static bool hold(struct cork *c, uint32_t group, const struct raft_message *m,
		 const struct wal_entry *entry)
{
	struct corked_append *a = c->appends, *end = a + c->appends_n;

	while (a < end && a->message.to != m->to)
		a++;
	if (entry->term != m->term || entry->data->size_bytes > CORK_ENTRY_BYTES_MAX ||
	    (a < end ? !continues(a, group, m) : c->appends_n == RAFT_PEERS_MAX))
		return false;
	if (a == end) {
		*a = (struct corked_append){.group = group, .message = *m};
		c->appends_n++;
	} else {
		a->message.count++;
		a->message.commit = m->commit;
		a->message.round = m->round;
	}
	a->entries[a->message.count - 1] = *entry;
	blob_ref(entry->data);
	start_timer(c);
	return true;
}

bool cork_send(struct cork *c, const struct loop_options *o, uint32_t group,
	       const struct raft_message *m, const struct wal_entry *entries, size_t n)
{
	if (c->on && entries && n == 1 && hold(c, group, m, entries))
		return true;
	cork_release(c, o);
	return peers_send(o->peers, group, m, entries, n);
}

void cork_sync(struct cork *c, const struct loop_options *o)
{
	c->sync = c->on;
	if (c->on)
		start_timer(c);
	else
		wal_writer_kick(o->writer);
}

void cork_release(struct cork *c, const struct loop_options *o)
{
	for (struct corked_append *a = c->appends; a < c->appends + c->appends_n; a++) {
		peers_send(o->peers, a->group, &a->message, a->entries, a->message.count);
		wal_entries_unref(a->entries, a->message.count);
	}
	if (c->sync)
		wal_writer_kick(o->writer);
	c->appends_n = 0;
	c->sync = false;
	c->due_us = 0;
}
