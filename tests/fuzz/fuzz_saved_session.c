/* Any bytes as the items of a proxy's session, each a key byte and a byte string. What a node has
 * restored and saved again, the next node must be able to restore, and must save unchanged. */
#include "agent/mysql/session/failover.h"
#include "agent/mysql/session/prepared.h"
#include "agent/mysql/session/saved.h"
#include "agent/mysql/session/session.h"
#include "tests/fuzz/target.h"

#include <assert.h>

#define FIRST_VARIABLE 128 /* the key byte that stands for SAVED_VARIABLE */

/* The session comes first, so that take() can find the rest. */
struct node {
	struct mysql_session session;
	struct failover failover;
	struct saved saved;
	struct buf items;
};

static void close_cursor(struct mysql_prepared *p)
{
	(void)p;
}

static void take(struct mysql_session *s, uint64_t key, struct slice value)
{
	struct node *n = (struct node *)s;

	if (!value.n) /* it is removed */
		return;
	wire_u8(&n->items,
		(uint8_t)(key < SAVED_VARIABLE ? key : key - SAVED_VARIABLE + FIRST_VARIABLE));
	wire_bytes(&n->items, value);
}

/* Restores the items, and replaces them by those that the session then saves. */
static bool move(struct buf *items, bool splits_variables)
{
	static const struct session_client client = {.close_cursor = close_cursor};
	static const struct agent_conf conf = {.request_bytes = 1 << 20};
	static struct shared shared = {.conf = &conf};
	struct node n = {.session = {.shared = &shared, .client = &client}};
	struct mysql_session *s = &n.session;
	struct restoring restoring = {0};
	bool restored = true;

	s->failover = &n.failover;
	s->saved = &n.saved;
	saved_init(&n.saved, take);
	n.saved.splits_variables = splits_variables;
	variables_init(&s->variables);
	warnings_init(&s->warnings);
	buf_init(&n.items, SIZE_MAX);
	for (struct rd r = rd_of(buf_slice(items)); restored && rd_ok(&r) && rd_left(&r);) {
		uint64_t key = rd_u8(&r);
		key = key < FIRST_VARIABLE ? key : SAVED_VARIABLE + key - FIRST_VARIABLE;
		restored = saved_restore(s, &restoring, key, rd_bytes(&r));
	}
	restored = restored && saved_restored(s, &restoring);
	if (restored) {
		saved_touch_all(s);
		saved_put_all(s);
	}
	prepared_free_all(s);
	warnings_done(&s->warnings);
	variables_done(&s->variables);
	saved_done(&n.saved);
	buf_done(items);
	*items = n.items;
	return restored;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct buf items, first;

	buf_init(&items, SIZE_MAX);
	buf_init(&first, SIZE_MAX);
	buf_append(&items, data, size);
	if (move(&items, size % 2)) {
		buf_append(&first, items.data, items.len);
		/* Twice, because each move reverses the order of the prepared statements. */
		bool restored = move(&items, true) && move(&items, size % 2);
		assert(restored && slice_eq(buf_slice(&items), buf_slice(&first)));
	}
	buf_done(&items);
	buf_done(&first);
	return 0;
}
