/* What the log says of an election and of an entry's way, at level debug. */
#include "agent/consensus/raft_words.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <cmocka.h>

static struct raft_words_logged told;

/* The sentence; NULL: it is left out. */
static const char *words(bool sent, struct raft_message m)
{
	static char text[200];

	return raft_words(&told, &m, sent, text, sizeof text) ? text : NULL;
}

#define N1_TO_N2 .from = 1, .to = 2

static void an_election_can_be_followed(void **state)
{
	(void)state;
	assert_string_equal(words(true, (struct raft_message){.kind = RAFT_PRE_VOTE,
							      N1_TO_N2,
							      .term = 5,
							      .prev_index = 120,
							      .prev_term = 4}),
			    "ask node 2 whether it would give its vote in term 5; the log here "
			    "ends at 120 of term 4");
	assert_string_equal(words(false, (struct raft_message){.kind = RAFT_VOTE,
							       N1_TO_N2,
							       .term = 5,
							       .prev_index = 120,
							       .prev_term = 4,
							       .transfer = true}),
			    "node 1 asks for a vote in term 5; its log ends at 120 of term 4; the "
			    "leader has handed over to it");
	assert_string_equal(words(true, (struct raft_message){.kind = RAFT_VOTE_REPLY,
							      N1_TO_N2,
							      .term = 5,
							      .granted = true}),
			    "vote for node 2 in term 5");
	assert_string_equal(
		words(false, (struct raft_message){.kind = RAFT_VOTE_REPLY, N1_TO_N2, .term = 6}),
		"node 1 does not vote for this node; it is in term 6");
	assert_string_equal(words(false, (struct raft_message){.kind = RAFT_PRE_VOTE_REPLY,
							       N1_TO_N2,
							       .term = 5,
							       .granted = true}),
			    "node 1 would vote for this node in term 5");
	assert_string_equal(words(true, (struct raft_message){.kind = RAFT_TIMEOUT_NOW, N1_TO_N2}),
			    "hand leadership to node 2");
}

static void an_entry_can_be_followed(void **state)
{
	struct raft_message ack = {
		.kind = RAFT_APPEND_REPLY, N1_TO_N2, .granted = true, .match = 121};

	(void)state;
	memset(&told, 0, sizeof told);
	assert_string_equal(words(true, (struct raft_message){.kind = RAFT_APPEND,
							      N1_TO_N2,
							      .prev_index = 120,
							      .count = 1,
							      .commit = 120}),
			    "send entry 121 to node 2; committed: 120");
	assert_string_equal(words(false, ack), "node 1 has all up to 121 on its disk");
	assert_string_equal(words(false, (struct raft_message){.kind = RAFT_APPEND_REPLY,
							       N1_TO_N2,
							       .prev_index = 130,
							       .term = 7}),
			    "node 1 refuses entries: its log differs at 130, or ends before it; it "
			    "is in term 7");
	/* What only says that all is as before. */
	assert_null(words(false, ack));
	assert_null(words(true, (struct raft_message){.kind = RAFT_APPEND, N1_TO_N2}));
	assert_null(words(true, (struct raft_message){.kind = RAFT_READ, N1_TO_N2}));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_election_can_be_followed),
		cmocka_unit_test(an_entry_can_be_followed),
	};

	return cmocka_run_group_tests_name("raft in words", tests, NULL, NULL);
}
