/* Corked appends are merged, but never lost, reordered or mixed. The network and the log are mocks.
 */
#include "agent/consensus/cork.h"
#include "agent/net/peers.h"
#include "agent/wal/writer.h"
#include "tests/unit/kits/seed.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#define GROUPS 2
#define PEERS 2
#define PROPOSALS 20000

static uint64_t received[GROUPS][PEERS + 1];
static unsigned messages;
static bool unsynced;

bool peers_send(struct peers *p, uint32_t group, const struct raft_message *m,
		const struct wal_entry *entries, size_t n)
{
	(void)p;
	messages++;
	assert_int_equal(m->prev_index, received[group][m->to]);
	assert_int_equal(m->count, n);
	for (size_t i = 0; i < n; i++) {
		assert_int_equal(entries[i].index, ++received[group][m->to]);
		assert_int_equal(entries[i].term, m->term);
		assert_int_equal(entries[i].data->data[0], group);
	}
	return true;
}

void wal_writer_kick(struct wal_writer *writer)
{
	(void)writer;
	unsynced = false;
}

static void propose(struct cork *c, uint8_t group, uint64_t index, uint64_t term)
{
	const struct loop_options o = {0};
	struct wal_entry entry = {.index = index, .term = term, .data = blob_new(&group, 1)};
	struct raft_message m = {
		.kind = RAFT_APPEND, .term = term, .prev_index = index - 1, .count = 1};

	unsynced = true;
	cork_sync(c, &o);
	for (m.to = 1; m.to <= PEERS; m.to++)
		assert_true(cork_send(c, &o, group, &m, &entry, 1));
	blob_unref(entry.data);
}

static void every_entry_arrives_in_order(void **state)
{
	struct cork c = {0};
	uint64_t last[GROUPS] = {0}, term = 1;

	(void)state;
	for (unsigned i = 1; i <= PROPOSALS; i++) {
		uint8_t group = random() % 50 == 0;
		term += random() % 50 == 0;
		c.on = random() % 50 != 0;
		propose(&c, group, ++last[group], term);
		if (i % 100 == 0)
			cork_release(&c, &(struct loop_options){0});
		if (c.on && c.due_us)
			continue;
		assert_false(unsynced);
		for (unsigned g = 0; g < GROUPS; g++)
			assert_true(received[g][1] == last[g] && received[g][PEERS] == last[g]);
	}
	assert_in_range(messages, 1, PEERS * PROPOSALS / 3);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(every_entry_arrives_in_order)};
	unsigned seed = (unsigned)default_seed();

	print_message("seed %u\n", seed);
	srandom(seed);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
