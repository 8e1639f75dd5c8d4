#include "console/proxy/replay.h"

#include "common/log.h"

#define KEEP_BYTES 4096

void replay_init(struct proxy_replay *r, struct replays *all, struct state_items *items)
{
	*r = (struct proxy_replay){.all = all, .items = items};
	buf_init(&r->log, REPLAY_LOG_BYTES_MAX);
	buf_init(&r->changes, RELAY_BYTES_MAX + REPLAY_LOG_BYTES_MAX);
}

static void count_bytes(struct proxy_replay *r)
{
	r->all->log_bytes -= r->counted_bytes;
	r->counted_bytes = r->log.len + r->changes.len;
	r->all->log_bytes += r->counted_bytes;
}

static void set_awaited(struct proxy_replay *r, bool awaited)
{
	r->all->awaited_n = r->all->awaited_n - r->awaited + awaited;
	r->awaited = awaited;
}

static void drop_parts(struct proxy_replay *r)
{
	XXH3_freeState(r->parts);
	r->parts = NULL;
}

void replay_done(struct proxy_replay *r)
{
	buf_done(&r->log);
	buf_done(&r->changes);
	count_bytes(r);
	replay_interrupt(r);
}

void replay_interrupt(struct proxy_replay *r)
{
	drop_parts(r);
	r->phase = REPLAY_OFF;
	set_awaited(r, r->log.len > 0);
}

/* --- the log --- */

/* Discards the log and makes the session's current state the checkpoint. A failure is reported by
 * the next replay_update_items(). */
static void empty_log(struct proxy_replay *r)
{
	if (!r->log.len && !r->changes.len && buf_ok(&r->log))
		return;
	bool updated = buf_ok(&r->changes) && items_update(r->items, buf_slice(&r->changes));
	buf_trim(&r->log, KEEP_BYTES);
	buf_trim(&r->changes, KEEP_BYTES);
	r->changes.failed = !updated;
	r->result_bytes = 0;
	count_bytes(r);
	set_awaited(r, false);
}

void replay_prevent(struct proxy_replay *r, enum replay_failure obstacle)
{
	if (!r->obstacle)
		r->obstacle = obstacle;
	empty_log(r);
}

static void check_bounds(struct proxy_replay *r)
{
	count_bytes(r);
	if (!buf_ok(&r->log) || r->counted_bytes > REPLAY_LOG_BYTES_MAX ||
	    r->result_bytes > REPLAY_RESULT_BYTES_MAX || r->all->log_bytes > REPLAY_TOTAL_BYTES_MAX)
		replay_prevent(r, REPLAY_TOO_LARGE);
}

bool replay_update_items(struct proxy_replay *r, struct slice changes)
{
	if (!r->log.len)
		return buf_ok(&r->changes) && items_update(r->items, changes);
	buf_append(&r->changes, changes.p, changes.n);
	/* No bounds apply during a replay, which needs the whole log, and whose last message has
	 * all of the session's items. */
	if (!r->phase)
		check_bounds(r);
	return buf_ok(&r->changes);
}

bool replay_put_items(const struct proxy_replay *r, struct buf *b)
{
	struct state_items present = {0};

	items_put(r->items, b);
	if (!r->changes.len || !buf_ok(b))
		return buf_ok(b) && buf_ok(&r->changes);
	bool ok = items_update(&present, buf_slice(b)) &&
		  items_update(&present, buf_slice(&r->changes));
	buf_clear(b);
	items_put(&present, b);
	items_done(&present);
	return ok && buf_ok(b);
}

void replay_note_part(struct proxy_replay *r, struct slice part)
{
	if (!replay_is_possible(r))
		return;
	if (!r->parts && (r->parts = XXH3_createState()))
		XXH3_128bits_reset_withSeed(r->parts, r->all->seed);
	if (!r->parts) {
		replay_prevent(r, REPLAY_TOO_LARGE);
		return;
	}
	XXH3_128bits_update(r->parts, part.p, part.n);
	r->result_bytes += r->phase ? 0 : part.n;
}

/* Completes a response's digest, which is the same however the response was split into parts. */
static XXH128_hash_t take_digest(struct proxy_replay *r, struct slice rest)
{
	if (!r->parts)
		return XXH3_128bits_withSeed(rest.p, rest.n, r->all->seed);
	XXH3_128bits_update(r->parts, rest.p, rest.n);
	XXH128_hash_t digest = XXH3_128bits_digest(r->parts);
	drop_parts(r);
	return digest;
}

static enum replay_failure obstacle_of(enum relay_replay verdict)
{
	return verdict == RELAY_REPLAY_TURNED_OFF  ? REPLAY_TURNED_OFF
	       : verdict == RELAY_REPLAY_EXPIRED   ? REPLAY_EXPIRED
	       : verdict == RELAY_REPLAY_TOO_LARGE ? REPLAY_TOO_LARGE
						   : REPLAY_UNREPEATABLE;
}

/* Counts a lost transaction that is not replayed, once. */
static void give_up(struct proxy_replay *r)
{
	static struct log_limit limit;
	uint64_t left_out;

	replay_prevent(r, REPLAY_UNREPEATABLE);
	if (r->failed)
		return;
	r->failed = true;
	r->all->counters->replay_failures[r->obstacle]++;
	if (log_allowed(&limit, &left_out))
		log_info("proxy",
			 "a lost transaction could not be replayed, with the cause '%s'; see "
			 "drover-proxy(1) (%llu similar suppressed)",
			 replay_failure_name(r->obstacle), (unsigned long long)left_out);
}

static void end_transaction(struct proxy_replay *r)
{
	empty_log(r);
	r->result_bytes = 0;
	r->obstacle = REPLAY_POSSIBLE;
	r->failed = false;
	r->tries = 0;
}

/* A command in the log is its digest as two u64, and the values and packets as byte strings. */
void replay_note_command(struct proxy_replay *r, const struct relay_message *done,
			 struct slice packets, struct slice response)
{
	if (done->replay == RELAY_REPLAY_KEEP && replay_is_possible(r)) {
		XXH128_hash_t digest = take_digest(r, response);
		wire_u64(&r->log, digest.low64);
		wire_u64(&r->log, digest.high64);
		wire_bytes(&r->log, done->values);
		wire_bytes(&r->log, packets);
		r->result_bytes += response.n;
		check_bounds(r);
		return;
	}
	drop_parts(r);
	if (done->replay == RELAY_REPLAY_LOST)
		give_up(r);
	if (!done->replay || !(done->flags & RELAY_IN_TRANSACTION))
		end_transaction(r);
	else
		replay_prevent(r, obstacle_of(done->replay));
}

/* --- running it again --- */

void replay_resumed(struct proxy_replay *r, const struct relay_message *done, struct buf *out)
{
	struct buf items;

	if (!done->replay) {
		end_transaction(r);
		return;
	}
	if (r->tries == REPLAY_TRIES_MAX)
		replay_prevent(r, REPLAY_INTERRUPTED);
	if (done->replay != RELAY_REPLAY_LOST || !r->log.len) {
		give_up(r);
		return;
	}
	r->tries++;
	r->phase = REPLAY_REWINDING;
	r->next = 0;
	buf_init(&items, RELAY_BYTES_MAX);
	items_put(r->items, &items);
	relay_put(out, &(struct relay_message){.kind = RELAY_REWIND, .items = buf_slice(&items)});
	out->failed |= !buf_ok(&items);
	buf_done(&items);
}

static void put_next(struct proxy_replay *r, struct buf *out)
{
	struct rd rd = rd_of(slice_from(buf_slice(&r->log), r->next));

	if (!rd_left(&rd)) {
		r->phase = REPLAY_ENDING;
		relay_put(out, &(struct relay_message){.kind = RELAY_REPLAYED});
		return;
	}
	r->phase = REPLAY_RUNNING;
	r->wanted.low64 = rd_u64(&rd);
	r->wanted.high64 = rd_u64(&rd);
	relay_put(out, &(struct relay_message){.kind = RELAY_VALUES,
					       .replay = RELAY_REPLAY_KEEP,
					       .values = rd_bytes(&rd)});
	struct slice packets = rd_bytes(&rd);
	buf_append(out, packets.p, packets.n);
	r->next = r->log.len - rd_left(&rd);
}

bool replay_continue(struct proxy_replay *r, const struct relay_message *done,
		     struct slice response, struct buf *out)
{
	if (done->replay == RELAY_REPLAY_LOST)
		return false;
	if (r->phase == REPLAY_ENDING) {
		r->phase = REPLAY_OFF;
		r->tries = 0;
		r->all->counters->replays++;
		set_awaited(r, false);
		check_bounds(r);
		return true;
	}
	if (done->replay != RELAY_REPLAY_KEEP || !r->log.len ||
	    (r->phase == REPLAY_RUNNING && !XXH128_isEqual(take_digest(r, response), r->wanted))) {
		replay_prevent(r, REPLAY_DIFFERENT);
		return false;
	}
	put_next(r, out);
	return true;
}
