/* agent/stream/source.h, with the test as the replica at the other end of the link. */
#include "agent/raft/raft.h"
#include "agent/stream/source.h"
#include "common/proto/record.h"

#include "tests/unit/kits/stream_ear.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

struct serving {
	struct faulty *disk;
	struct wal *wal;
	struct stream_source *source;
	struct hub *here, *there;
	struct listener *listener;
	struct ear ear; /* the replica's */
	atomic_uint_fast64_t committed;
	atomic_int passes, refusal;
	uint64_t last;
	struct buf out;
};

static void view(void *ctx, uint32_t group, struct stream_view *ret_view)
{
	struct serving *s = ctx;

	(void)group;
	*ret_view = (struct stream_view){
		.committed = atomic_load(&s->committed), .term = 4, .leader = 3};
}

static enum stream_passes passes(void *ctx, uint64_t ns, const struct stream_names *names)
{
	struct serving *s = ctx;

	assert_int_equal(names->n, 1);
	return ns == 7 ? (enum stream_passes)atomic_load(&s->passes) : STREAM_PASSES_NOT;
}

static int may_follow(void *ctx, uint32_t node, unsigned understands,
		      const struct stream_filter *filter, struct err *e)
{
	struct serving *s = ctx;

	(void)understands;
	assert_int_equal(node, 2);
	if (filter && filter->tables.n > 0)
		return err_set(e, ERR_REFUSED, "no tables");
	return atomic_load(&s->refusal) ? err_set(e, ERR_AUTH, "it was removed") : 0;
}

static void snapshot(void *ctx, struct slice request,
		     void (*answer)(void *answer_ctx, struct slice body), void *answer_ctx)
{
	(void)ctx;
	answer(answer_ctx, request);
}

/* Appends n entries of about `size` bytes. */
static void append(struct serving *s, unsigned n, size_t size, uint64_t ns)
{
	struct buf payload;
	struct err e;

	for (unsigned i = 0; i < n; i++) {
		buf_init(&payload, 1u << 20);
		record_put_batch(&payload, ns, 1);
		while (payload.len < size)
			buf_printf(&payload, "%u some words of which there are many more ",
				   (unsigned)s->last);
		struct wal_entry entry = {.index = ++s->last,
					  .term = s->last > 5 ? 4 : 3,
					  .kind = RAFT_ENTRY_DATA,
					  .data = blob_new(payload.data, (uint32_t)payload.len)};
		struct wal_job job = {.group = 1, .entries = &entry, .entries_n = 1};
		assert_int_equal(wal_stage(s->wal, &job, &e), 0);
		blob_unref(entry.data);
		buf_done(&payload);
	}
}

static void commit(struct serving *s, uint64_t index)
{
	atomic_store(&s->committed, index);
	stream_source_committed(s->source, 1, index);
}

static void serve(struct serving *s)
{
	struct stream_source_options o = {.groups_n = 2,
					  .view = view,
					  .passes = passes,
					  .snapshot = snapshot,
					  .may_follow = may_follow,
					  .ctx = s};
	struct link_events in, ev;
	char address[64];
	struct link *l;
	struct err e;

	memset(s, 0, sizeof *s);
	s->disk = faulty_new(1);
	s->wal = o.wal = ear_open_log(s->disk);
	assert_int_equal(stream_source_new(&s->source, &o, &e), 0);
	stream_source_events(s->source, &in);
	assert_int_equal(stream_source_run(s->source, &e), 0);
	s->here = fixture_hub(LINK_NODE, 1);
	s->there = fixture_hub(LINK_NODE, 2);
	assert_int_equal(
		link_listen(s->here, "127.0.0.1:0", 1u << LINK_STREAM, &in, &s->listener, &e), 0);
	fixture_address(listener_port(s->listener), address, sizeof address);
	ev = ear_events(&s->ear);
	assert_int_equal(link_dial(s->there, address, LINK_STREAM, NULL, &ev, &l, &e), 0);
	link_unref(l);
	ear_wait_for(&s->ear, &s->ear.opened, 1);
	buf_init(&s->out, 1u << 20);
}

static void serve_ends(struct serving *s)
{
	hub_free(s->there);
	hub_free(s->here);
	stream_source_free(s->source);
	ear_done(&s->ear);
	buf_done(&s->out);
	wal_free(s->wal);
	faulty_free(s->disk);
}

static void subscribe(struct serving *s, struct stream_subscribe want)
{
	stream_put_subscribe(&s->out, &want);
	ear_say(&s->ear, STREAM_SUBSCRIBE, &s->out);
}

static void grant(struct serving *s, struct stream_grant g)
{
	stream_put_grant(&s->out, &g);
	ear_say(&s->ear, STREAM_GRANT, &s->out);
}

static struct stream_batch next_batch(struct serving *s)
{
	struct stream_batch b;
	uint8_t type;
	struct err e;

	struct slice body = ear_next(&s->ear, &type);
	assert_int_equal(type, STREAM_BATCH);
	if (stream_get_batch(&b, body, &e) < 0)
		fail_msg("%s", e.text);
	return b;
}

/* Skips heartbeats, each of which must say where the stream is. */
static struct stream_batch next_full(struct serving *s, uint64_t from)
{
	struct stream_batch b;

	do {
		b = next_batch(s);
		assert_int_equal(b.first, from);
	} while (b.count == 0);
	return b;
}

static void history_comes_first_and_then_what_is_committed(void **state)
{
	struct serving s;
	uint64_t next = 1;
	struct err e;

	(void)state;
	serve(&s);
	append(&s, 1000, 1000, 7);
	atomic_store(&s.committed, 990);
	subscribe(
		&s,
		(struct stream_subscribe){
			.group = 1, .epoch = 5, .from = 1, .credit = 16u << 20, .compress = true});
	while (next <= 990) {
		struct stream_items items;
		struct stream_batch b = next_full(&s, next);
		assert_int_equal(b.group, 1);
		assert_int_equal(b.epoch, 5);
		assert_int_equal(b.committed, 990);
		assert_int_equal(b.leader, 3);
		assert_int_equal(b.prev_term, next == 1 ? 0 : next > 6 ? 4 : 3);
		assert_true(b.compressed && b.body.n < b.raw_size / 2);
		assert_in_range(b.raw_size, 1, (256u << 10) + 20000);
		assert_int_equal(stream_items(&items, &b, &e), 0);
		assert_int_equal(items.entries[0].term, next > 5 ? 4 : 3);
		stream_items_done(&items);
		next += b.count;
	}
	assert_int_equal(next, 991);
	/* What is in the log and not committed is nobody's. */
	assert_int_equal(next_batch(&s).count, 0);
	commit(&s, 991);
	assert_int_equal(next_full(&s, 991).count, 1);
	commit(&s, 1000);
	for (next = 992; next <= 1000;)
		next += next_full(&s, next).count;
	serve_ends(&s);
}

static void without_credit_nothing_comes(void **state)
{
	struct stream_replica list[2];
	struct serving s;

	(void)state;
	serve(&s);
	append(&s, 2000, 1000, 7);
	atomic_store(&s.committed, 2000);
	subscribe(&s, (struct stream_subscribe){
			      .group = 1, .epoch = 1, .from = 1, .credit = 300u << 10});
	struct stream_batch b = next_full(&s, 1);
	assert_false(b.compressed);
	uint64_t used = stream_cost(b.raw_size, b.count), next = 1 + b.count;
	while (used < 300u << 10) {
		b = next_full(&s, next);
		used += stream_cost(b.raw_size, b.count);
		next += b.count;
	}
	/* Three heartbeats and nothing else: it waits, at the same place. */
	for (int i = 0; i < 3; i++) {
		b = next_batch(&s);
		assert_int_equal(b.count, 0);
		assert_int_equal(b.first, next);
		assert_int_equal(b.committed, 2000);
	}
	/* Another subscription's grant, or an older sum, gives nothing. */
	grant(&s, (struct stream_grant){1, 9, 50, 100u << 20});
	grant(&s, (struct stream_grant){1, 1, 50, 1000});
	assert_int_equal(next_batch(&s).count, 0);
	assert_int_equal(stream_source_list(s.source, list, 2), 1);
	assert_int_equal(list[0].id, 2);
	assert_int_equal(list[0].groups[1].sent, next - 1);
	assert_int_equal(list[0].groups[1].credit_left, 0);
	assert_int_equal(stream_source_needs(s.source, 1), 51);
	assert_int_equal(stream_source_needs(s.source, 0), UINT64_MAX);
	grant(&s, (struct stream_grant){1, 1, next - 1, used + 1});
	b = next_full(&s, next);
	assert_true(b.count > 0);
	serve_ends(&s);
}

static void nobody_is_given_more_credit_than_a_source_can_bear(void **state)
{
	struct stream_replica list[1];
	struct serving s;

	(void)state;
	serve(&s);
	append(&s, 1, 10, 7);
	atomic_store(&s.committed, 1);
	subscribe(&s, (struct stream_subscribe){
			      .group = 1, .epoch = 1, .from = 1, .credit = UINT64_MAX / 2});
	next_full(&s, 1);
	next_batch(&s);
	assert_int_equal(stream_source_list(s.source, list, 1), 1);
	assert_in_range(list[0].groups[1].credit_left, 1, STREAM_CREDIT_MAX);
	grant(&s, (struct stream_grant){1, 1, 1, UINT64_MAX / 2});
	next_batch(&s);
	next_batch(&s);
	assert_int_equal(stream_source_list(s.source, list, 1), 1);
	assert_in_range(list[0].groups[1].credit_left, 1, STREAM_CREDIT_MAX);
	serve_ends(&s);
}

static void what_the_log_has_no_more_is_gone(void **state)
{
	struct wal_synced rows[WAL_GROUPS_MAX];
	struct stream_gone gone;
	struct serving s;
	uint8_t type;
	size_t n;
	struct err e;

	(void)state;
	serve(&s);
	append(&s, 100, 100, 7);
	ear_sync_log(s.wal, rows, &n);
	assert_int_equal(wal_compact(s.wal, 1, 60, 4, &e), 0);
	atomic_store(&s.committed, 100);
	subscribe(&s,
		  (struct stream_subscribe){.group = 1, .epoch = 1, .from = 60, .credit = 9999});
	struct slice body = ear_next(&s.ear, &type);
	assert_int_equal(type, STREAM_GONE);
	assert_int_equal(stream_get_gone(&gone, body, &e), 0);
	assert_int_equal(gone.first_index, 61);
	assert_int_equal(gone.committed, 100);
	/* The first one that is there comes, with the term of the one before it. */
	subscribe(&s,
		  (struct stream_subscribe){.group = 1, .epoch = 2, .from = 61, .credit = 9999});
	struct stream_batch b;
	do
		b = next_batch(&s);
	while (b.epoch == 1);
	assert_int_equal(b.first, 61);
	assert_int_equal(b.count, 40);
	assert_int_equal(b.prev_term, 4);
	serve_ends(&s);
}

static void filters_leave_out_and_wait_for_names(void **state)
{
	struct stream_subscribe want = {.group = 1, .epoch = 1, .from = 1, .credit = 1u << 20};
	struct stream_items items;
	struct serving s;
	struct err e;

	(void)state;
	serve(&s);
	append(&s, 3, 50, 8);
	append(&s, 1, 50, 7);
	append(&s, 2, 50, 8);
	atomic_store(&s.committed, 6);
	atomic_store(&s.passes, STREAM_PASSES_LATER);
	assert_int_equal(stream_names_parse(&want.filter.namespaces, "shop", &e), 0);
	subscribe(&s, want);
	/* Up to the namespace that the source has not heard of. */
	struct stream_batch b = next_full(&s, 1);
	assert_int_equal(b.count, 3);
	assert_in_range(b.raw_size, 1, 10);
	assert_int_equal(next_batch(&s).count, 0);
	atomic_store(&s.passes, STREAM_PASSES);
	b = next_full(&s, 4);
	assert_int_equal(b.count, 3);
	assert_int_equal(stream_items(&items, &b, &e), 0);
	assert_true(items.entries[0].data->size_bytes >= 50);
	assert_int_equal(items.entries[1].data->size_bytes, 0);
	assert_int_equal(items.entries[2].term, 4);
	stream_items_done(&items);
	serve_ends(&s);
}

static void strange_questions_are_refused(void **state)
{
	struct stream_refused no;
	struct serving s;
	uint8_t type;
	struct err e;

	(void)state;
	serve(&s);
	subscribe(&s, (struct stream_subscribe){.group = 2, .epoch = 6, .from = 1, .credit = 1});
	struct slice body = ear_next(&s.ear, &type);
	assert_int_equal(type, STREAM_REFUSED);
	assert_int_equal(stream_get_refused(&no, body, &e), 0);
	assert_int_equal(no.code, ERR_INVALID);
	assert_int_equal(no.epoch, 6);
	/* Questions for snapshots go to whom they are for, and the answers come back. */
	buf_append(&s.out, "snapshot?", 9);
	ear_say(&s.ear, STREAM_SNAPSHOT_ASK, &s.out);
	body = ear_next(&s.ear, &type);
	assert_int_equal(type, STREAM_SNAPSHOT_TELL);
	assert_memory_equal(body.p, "snapshot?", 9);
	/* A grant that is none ends the link. */
	buf_append(&s.out, "x", 1);
	ear_say(&s.ear, STREAM_GRANT, &s.out);
	ear_wait_for(&s.ear, &s.ear.closed, 1);
	serve_ends(&s);
}

static void who_may_not_follow_is_refused_and_later_sent_away(void **state)
{
	struct stream_subscribe want = {.group = 1, .epoch = 1, .from = 1, .credit = 1u << 20};
	struct stream_refused no;
	struct serving s;
	uint8_t type;
	struct err e;

	(void)state;
	serve(&s);
	append(&s, 3, 50, 7);
	atomic_store(&s.committed, 2);
	assert_int_equal(stream_names_parse(&want.filter.tables, "t", &e), 0);
	subscribe(&s, want);
	struct slice body = ear_next(&s.ear, &type);
	assert_int_equal(type, STREAM_REFUSED);
	assert_int_equal(stream_get_refused(&no, body, &e), 0);
	assert_int_equal(no.code, ERR_REFUSED);
	assert_string_equal(no.text, "no tables");
	want.filter.tables.n = 0;
	subscribe(&s, want);
	assert_int_equal(next_full(&s, 1).count, 2);
	/* Removed while it follows. */
	atomic_store(&s.refusal, 1);
	ear_wait_for(&s.ear, &s.ear.closed, 1);
	serve_ends(&s);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(history_comes_first_and_then_what_is_committed),
		cmocka_unit_test(without_credit_nothing_comes),
		cmocka_unit_test(nobody_is_given_more_credit_than_a_source_can_bear),
		cmocka_unit_test(what_the_log_has_no_more_is_gone),
		cmocka_unit_test(filters_leave_out_and_wait_for_names),
		cmocka_unit_test(strange_questions_are_refused),
		cmocka_unit_test(who_may_not_follow_is_refused_and_later_sent_away),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
