#include "agent/consensus/core_config.h"

#include "agent/consensus/core_state.h"

#include <string.h>

enum { FORM_MEMBERS = 1, FORM_WITH_PROMISE };

void config_put(struct buf *b, const struct raft_config *config)
{
	wire_varint(b, config->n);
	for (unsigned i = 0; i < config->n; i++) {
		wire_varint(b, config->members[i].id);
		wire_u8(b, (uint8_t)config->members[i].role);
	}
}

bool config_get(struct rd *rd, struct raft_config *ret_config)
{
	struct raft_config c = {0};
	uint64_t n = rd_count(rd, 2);

	if (n > RAFT_PEERS_MAX)
		rd->bad = true;
	for (uint64_t i = 0; i < n && !rd->bad; i++) {
		uint64_t id = rd_varint(rd);
		uint8_t role = rd_u8(rd);
		if (id > UINT16_MAX)
			rd->bad = true;
		c.members[c.n++] = (struct raft_member){.id = (raft_id)id, .role = role};
	}
	if (rd->bad)
		return false;
	*ret_config = c;
	return true;
}

bool config_decode(struct slice payload, struct raft_config *ret_config)
{
	struct rd rd = rd_of(payload);
	struct raft_config c;

	if (!config_get(&rd, &c) || !rd_end(&rd))
		return false;
	*ret_config = c;
	return true;
}

void configs_put(struct buf *b, const struct config_list *list)
{
	wire_u8(b, list->promise_ms ? FORM_WITH_PROMISE : FORM_MEMBERS);
	wire_varint(b, list->n);
	for (unsigned i = 0; i < list->n; i++) {
		wire_varint(b, list->configs[i].index);
		config_put(b, &list->configs[i]);
	}
	if (list->promise_ms)
		wire_varint(b, list->promise_ms);
}

bool configs_get(struct slice record, struct config_list *ret_list)
{
	struct rd rd = rd_of(record);
	struct config_list list = {0};
	uint8_t form = rd_u8(&rd);

	if (form != FORM_MEMBERS && form != FORM_WITH_PROMISE)
		return false;
	uint64_t n = rd_count(&rd, 2); /* an index, and a count of members that may be 0 */
	if (n == 0 || n > RAFT_CONFIGS_MAX)
		return false;
	for (uint64_t i = 0; i < n; i++) {
		struct raft_config *c = &list.configs[list.n];
		uint64_t index = rd_varint(&rd);
		if (!config_get(&rd, c) || (i > 0 && index <= c[-1].index))
			return false;
		c->index = index;
		list.n++;
	}
	uint64_t promise_ms = form == FORM_WITH_PROMISE ? rd_varint(&rd) : 0;
	if (!rd_end(&rd) || promise_ms > RAFT_LEASE_MS_MAX)
		return false;
	list.promise_ms = (uint32_t)promise_ms;
	*ret_list = list;
	return true;
}

void configs_of(const struct raft *r, struct config_list *ret_list)
{
	memcpy(ret_list->configs, r->past, r->past_n * sizeof r->past[0]);
	ret_list->configs[r->past_n] = r->config;
	ret_list->n = r->past_n + 1;
	ret_list->promise_ms = r->promise.recorded_ms;
}

int config_start(struct config_start *ret_start, struct slice record,
		 const struct raft_config *founding, uint64_t snapshot_index, uint64_t last_index,
		 struct err *e)
{
	struct config_start s = {.base = *founding};
	struct config_list list;
	unsigned first = 0, after;

	if (!record.p) {
		*ret_start = s;
		return 0;
	}
	if (!configs_get(record, &list))
		return err_set(e, ERR_CORRUPT, "cannot read the membership record in the log");
	while (list.n > 0 && list.configs[list.n - 1].index > last_index) {
		s.stale = true;
		list.n--;
	}
	if (list.n == 0)
		return err_set(e, ERR_CORRUPT,
			       "the membership record in the log refers to missing entries");
	while (first + 1 < list.n && list.configs[first + 1].index <= snapshot_index)
		first++;
	s.promise_ms = list.promise_ms;
	s.base = list.configs[first];
	after = first + 1;
	if (s.base.index > snapshot_index) {
		/* There were so many changes that the earlier configurations were forgotten. This
		 * one is committed, as all but the newest are (raft_config.h), so it can serve as
		 * the one at the log's start. */
		s.base.index = snapshot_index;
		after = first;
	}
	for (unsigned i = after; i < list.n; i++)
		s.after.configs[s.after.n++] = list.configs[i];
	*ret_start = s;
	return 0;
}

static bool same_members(const struct raft_config *a, const struct raft_config *b)
{
	bool same = a->n == b->n;

	for (unsigned i = 0; i < a->n && same; i++)
		same = a->members[i].id == b->members[i].id &&
		       a->members[i].role == b->members[i].role;
	return same;
}

bool config_record_follows(struct slice record, const struct raft_config *of, uint64_t base,
			   uint64_t last_index)
{
	const struct raft_config *newest = NULL;
	struct config_list list;

	/* Entries after the snapshot were staged after the record. */
	if (last_index > base)
		return true;
	if (!record.p || !configs_get(record, &list))
		return false;
	for (unsigned i = 0; i < list.n; i++) {
		if (list.configs[i].index <= base)
			newest = &list.configs[i];
	}
	return newest && newest->index == of->index && same_members(newest, of);
}

int core_change(struct core *c, struct core_now t, uint32_t group, enum raft_change change,
		raft_id peer, uint64_t close_entries, enum raft_refusal *ret_refused, struct err *e)
{
	struct raft_event ev = core_event(t, RAFT_EV_CHANGE_CONFIG);

	ev.change = change;
	ev.peer = peer;
	ev.close_entries = close_entries;
	*ret_refused = RAFT_REFUSED_NOT_LEADER;
	if (!wal_takes(c->o.wal))
		return 0;
	return core_step(c, group, ev, NULL, 0, ret_refused, e);
}

int core_own_entry(struct core_group *g, const struct raft_update *up, struct wal_entry *ret_entry,
		   struct err *e)
{
	struct buf b;

	*ret_entry = (struct wal_entry){
		.index = up->append_first, .term = raft_term(&g->raft), .kind = RAFT_ENTRY_NOOP};
	buf_init(&b, CONFIG_BYTES_MAX);
	if (up->config_changed && up->config.index == up->append_first) {
		ret_entry->kind = RAFT_ENTRY_CONFIG;
		config_put(&b, &up->config);
	}
	if (buf_ok(&b))
		ret_entry->data = blob_new(b.data, (uint32_t)b.len);
	buf_done(&b);
	return ret_entry->data ? 0 : err_set(e, ERR_NOMEM, "no memory for a log entry");
}

bool core_configs_of(const struct raft_message *m, const struct wal_entry *entries,
		     struct raft_config *ret_configs, uint32_t max, uint32_t *ret_n)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < m->count; i++) {
		if (entries[i].kind != RAFT_ENTRY_CONFIG)
			continue;
		if (n == max || !config_decode(blob_slice(entries[i].data), &ret_configs[n]))
			return false;
		ret_configs[n++].index = m->prev_index + 1 + i;
	}
	*ret_n = n;
	return true;
}
