#include "agent/executor/executor_state.h"

#include "agent/members/namespace_list.h"
#include "agent/members/users_tickets.h"
#include "agent/wal/decided.h"
#include "common/clock.h"
#include "common/invariant.h"
#include "common/log.h"
#include "agent/store/run/budget.h"
#include "common/mark.h"
#include "common/proto/record.h"
#include "agent/base/fatal.h"

#define LONG_REPLAY_MS 100
#define ENTRIES_AT_ONCE 64
#define BYTES_AT_ONCE (4u << 20)

static int apply_mark(struct executor *s, const struct wal_entry *entry, struct err *e)
{
	uint64_t index = entry->index;
	struct slice payload = blob_slice(entry->data);
	struct record_head head;
	struct err why;

	bool options = record_head_decode(payload, &head) && head.mark & RECORD_MARK_OPTIONS;
	if (options) /* before reads can see the entry's index */
		executor_options_marked(s, head.mark & ~RECORD_MARK_OPTIONS);
	int rc = store_apply(s->store, index, entry->term, slice_of(payload.p, 0), e);
	if (rc != 0 || options)
		return rc;

	rc = store_flush(s->store, 0, e);
	if (rc == 0 && executor_digest_begin(s, index, &why) < 0 &&
	    why.code != ERR_REFUSED) /* a restart applies old barriers again */
		log_warn("store", "%s: no digest at %llu: %s", s->name, (unsigned long long)index,
			 why.text);
	return rc;
}

static bool is_mark(const struct wal_entry *entry)
{
	return entry->kind == RAFT_ENTRY_DATA && entry->data->size_bytes > 0 &&
	       entry->data->data[0] == RECORD_FORM_BARRIER;
}

/* Applies an entry that is not one of this node's own speculative batches. */
static int apply_entry(struct executor *s, const struct wal_entry *entry, struct err *e)
{
	int rc = 0;

	INVARIANT(entry->index == s->applied + 1);
	/* A membership change or abandoned parts may come between this leader's own batches. */
	if (entry->kind != RAFT_ENTRY_DATA || entry->data->size_bytes == 0)
		store_committed(s->store, entry->index);
	else if (is_mark(entry))
		rc = apply_mark(s, entry, e);
	else
		rc = store_apply(s->store, entry->index, entry->term, blob_slice(entry->data), e);
	if (rc == 0 && s->leader && entry->term == s->term)
		s->ready = true;
	return rc;
}

static struct pending_batch *take_inflight(struct executor *s)
{
	struct pending_batch *b = s->inflight;

	s->inflight = b->next;
	if (!s->inflight)
		s->inflight_last = &s->inflight;
	s->inflight_n--;
	return b;
}

/* `changed`: this entry changed the group's data. */
static void settle(struct executor *s, uint64_t index, bool changed)
{
	INVARIANT(index > s->applied && index <= s->commit);
	s->applied = index;
	if (changed && s->unflushed_us == 0)
		s->unflushed_us = clock_mono_us();
	/* Do it before others learn of the entry, and before the next entry lets SQLite commit
	 * it. */
	if (changed && s->group == META_GROUP && index >= s->listed_at)
		executor_load_namespace_list(s);
	executor_show_applied(s);
	struct pending_batch *b =
		s->inflight && s->inflight->index == index ? take_inflight(s) : NULL;
	bool large = b && b->large;
	if (b) {
		if (b->mark || large)
			s->fence = false;
		executor_answer_batch(s, b);
	}
	if (s->taken_back && executor_idle(s)) {
		MARK(taken_back_batches_came_through_the_log);
		s->taken_back = false;
	}
	/* Flush a large batch at once: the store could not reapply it if SQLite rolled back. */
	if (large)
		executor_flush_now(s);
}

/* Whether there is disk space to apply more. false: stalled until a checkpoint frees some. */
static bool has_space(struct executor *s)
{
	if (!s->awaits_checkpoint && !budget_wants_flush(s->store, s->unflushed_bytes))
		return true;
	executor_flush_now(s);
	s->awaits_checkpoint = budget_awaits_checkpoint(s->store);
	if (s->awaits_checkpoint && s->stalled_until_ms == 0)
		s->stalled_until_ms = clock_mono_ms() + DISK_BUDGET_STEP_MS;
	return s->stalled_until_ms == 0;
}

/* Applies a range of the log, or sets `undecided`. */
static void apply_from_log(struct executor *s, uint64_t to)
{
	struct wal_entry entries[ENTRIES_AT_ONCE];
	size_t want =
		to - s->applied < ENTRIES_AT_ONCE ? (size_t)(to - s->applied) : ENTRIES_AT_ONCE;
	size_t n = 0;
	struct err e;

	strand_pass_on();
	struct wal_span span = {s->group, s->applied + 1, s->undecided ? 1 : want, BYTES_AT_ONCE,
				s->commit};
	int rc = wal_read_decided(s->all->wal, &span, entries, &n, &e);
	/* The log is compacted only up to what the store holds durably, unless it was restarted
	 * after a snapshot; then that snapshot is installed here. */
	if (rc == ERR_NOT_FOUND) {
		s->awaits_snapshot = true;
		if (store_is_unfinished(s->store))
			executor_take_back(s);
		return;
	}
	if (rc < 0)
		agent_fatal("log", &e);
	s->undecided = n == 0;
	if (s->undecided)
		atomic_store(&s->undecided_commit, s->commit);
	for (size_t i = 0; i < n && rc == 0 && has_space(s); i++) {
		s->unflushed_bytes += entries[i].data ? entries[i].data->size_bytes : 0;
		rc = apply_entry(s, &entries[i], &e);
		if (rc == 0)
			settle(s, entries[i].index,
			       entries[i].kind == RAFT_ENTRY_DATA && !is_mark(&entries[i]));
		/* If an old entry has replaced the ticket secret, the other nodes already use the
		 * new one, so switch at once (users_tickets.h). */
		if (rc == 0 && s->group == META_GROUP &&
		    executor_entry_is_older(&entries[i], USERS_TICKETS_SWITCH_MS * 1000))
			users_ticket_switch(s->all->users);
	}
	wal_entries_unref(entries, n);
	if (rc < 0)
		executor_store_failed(s, &e);
}

/* The oldest batch that the store has, if its first entry has an index. */
static const struct pending_batch *own_batch(const struct executor *s)
{
	const struct pending_batch *own = s->inflight ? s->inflight : s->proposing;

	return own && own->first && !own->mark && !s->taken_back ? own : NULL;
}

/* false: more entries must be committed first. */
static bool apply_next(struct executor *s)
{
	const struct pending_batch *own = own_batch(s);

	if (!own || own->first != s->applied + 1) {
		apply_from_log(s, own && own->first <= s->commit ? own->first - 1 : s->commit);
		return !s->undecided;
	}
	if (own->index == 0 || own->index > s->commit)
		return false;
	store_committed(s->store, own->index);
	settle(s, own->index, true);
	return true;
}

void executor_apply_committed(struct executor *s)
{
	uint64_t before = s->applied;

	if (s->stalled_until_ms != 0 && clock_mono_ms() >= s->stalled_until_ms)
		s->stalled_until_ms = 0;
	atomic_store(&s->commit_shown, s->commit);
	if (!s->ready)
		atomic_store_explicit(&s->replay_since_ms, clock_mono_ms(), memory_order_relaxed);
	while (s->applied < s->commit && s->stalled_until_ms == 0 && !s->awaits_snapshot &&
	       apply_next(s))
		;
	atomic_store_explicit(&s->replay_since_ms, 0, memory_order_relaxed);
	if (s->applied == before)
		return;
	s->all->applied(s->all->ctx, s->group);
	if (s->applied == s->commit)
		atomic_store(&s->behind_since_us, 0);
}

uint64_t executor_applicable(struct executor *s, uint64_t last_index)
{
	return atomic_load(&s->undecided_commit) == last_index ? executor_applied(s) : last_index;
}

bool executor_is_replaying(struct executor *s)
{
	uint64_t since_ms = atomic_load_explicit(&s->replay_since_ms, memory_order_relaxed);

	return since_ms && clock_mono_ms() > since_ms + LONG_REPLAY_MS;
}
