#include "agent/node/member_watch.h"

#include "agent/base/event_log.h"
#include "agent/request/base/neighbours.h"
#include "agent/request/base/service.h"
#include "agent/stream/source.h"
#include "common/clock.h"

#include <stdio.h>
#include <stdlib.h>

#define HEARD_MS 2000 /* two pings */
#define PROBE_MS 2000
#define LINE_BYTES 512

/* Missed rounds until an absence is logged. Nodes do not all start at once. */
static const unsigned patience[LIVENESS_KINDS] = {
	[LIVENESS_PROCESS_ENDED] = 1, [LIVENESS_HOST_LOST] = 3,	   [LIVENESS_SILENT] = 3,
	[LIVENESS_NOT_FOLLOWING] = 5, [LIVENESS_NEVER_HEARD] = 30,
};

struct watch_round {
	struct service *service;
	uint64_t now_ms;
	bool in_minority;
	struct peer_state peers[CONF_NODES_MAX];
	struct neighbour neighbours[NEIGHBOURS_MAX];
	size_t peers_n, neighbours_n;
};

static const struct peer_state *peer_of(const struct watch_round *r, uint32_t id)
{
	for (size_t i = 0; i < r->peers_n; i++)
		if (r->peers[i].id == id)
			return &r->peers[i];
	return NULL;
}

static bool is_in_minority(const struct watch_round *r, const struct member_row *rows, size_t n)
{
	unsigned voters = 0, heard = 0;

	for (size_t i = 0; i < n; i++) {
		const struct peer_state *peer = peer_of(r, rows[i].id);
		if (rows[i].role != MEMBER_VOTER)
			continue;
		voters++;
		heard += !peer || peer->heard_ms < HEARD_MS; /* this node is not its own peer */
	}
	return heard <= voters / 2;
}

static void record(const struct watch_round *r, const struct member_row *row,
		   struct watched_member *m, enum liveness liveness)
{
	bool absent = liveness_is_absent(liveness);
	struct node_event l = {.kind = LOGGED_LIVENESS,
			       .liveness = liveness,
			       .lasted_ms = r->now_ms - m->heard_ms,
			       .in_minority = absent && liveness != LIVENESS_PROCESS_ENDED &&
					      r->in_minority};
	struct buf text;

	if (m->reported == absent)
		return;
	m->reported = absent;
	snprintf(l.member, sizeof l.member, "%s", row->name);
	buf_init(&text, LINE_BYTES);
	event_line_print_liveness(&l, &text);
	/* An absence and its end have the same level, so that no log shows only the absence. */
	event_log(LOG_WARN, &l, "%s", buf_str(&text));
	buf_done(&text);
}

static enum liveness liveness_of_peer(const struct peer_state *peer)
{
	if (peer->heard_ms < HEARD_MS)
		return LIVENESS_BACK;
	if (peer->heard_ms == UINT64_MAX)
		return LIVENESS_NEVER_HEARD;
	if (peer->end == PEER_END_REFUSED)
		return LIVENESS_PROCESS_ENDED;
	return peer->end == PEER_END_UNREACHABLE ? LIVENESS_HOST_LOST : LIVENESS_SILENT;
}

static bool has_source(const struct watch_round *r, uint32_t replica)
{
	for (size_t i = 0; i < r->neighbours_n; i++) {
		const struct peer_state *peer = peer_of(r, r->neighbours[i].id);
		if (peer && peer->heard_ms >= HEARD_MS)
			continue; /* this silent peer's list of replicas is outdated */
		for (size_t k = 0; k < CONF_NODES_MAX; k++)
			if (r->neighbours[i].replicas[k] == replica)
				return true;
	}
	return r->service->stream && stream_source_serves(r->service->stream, replica);
}

static void on_response(void *ctx, int status, struct slice body)
{
	struct watched_member *m = ctx;

	(void)body;
	if (status == 0)
		atomic_store(&m->responded, true);
}

static enum liveness liveness_of_replica(const struct watch_round *r, const struct member_row *row,
					 struct watched_member *m)
{
	struct err e;

	if (atomic_exchange(&m->responded, false) || has_source(r, row->id))
		return LIVENESS_BACK;
	/* A request that cannot be sent counts as unanswered. */
	if (m->missed % 2 == 0 && (m->seen || m->missed < patience[LIVENESS_NEVER_HEARD]))
		neighbours_call(r->service->neighbours, row, RPC_STATUS, slice_str(""), PROBE_MS,
				on_response, m, &e);
	return LIVENESS_NOT_FOLLOWING;
}

static void watch(const struct watch_round *r, const struct member_row *row,
		  struct watched_member *m)
{
	const struct peer_state *peer = peer_of(r, row->id);
	enum liveness liveness = peer ? liveness_of_peer(peer) : liveness_of_replica(r, row, m);

	if (liveness == LIVENESS_BACK) {
		record(r, row, m, liveness);
		m->seen = true;
		m->missed = 0;
		m->heard_ms = r->now_ms - (peer ? peer->heard_ms : 0);
	} else if (++m->missed >= patience[liveness] && (peer || m->seen)) {
		record(r, row, m, liveness);
	}
}

static struct watched_member *find(struct member_watch *w, uint32_t id)
{
	for (size_t i = 0; i < CONF_NODES_MAX; i++)
		if (w->members[i].id == id)
			return &w->members[i];
	return NULL;
}

/* A replica is often offline itself, so it watches only the nodes that have replicated from it. */
static bool is_to_watch(const struct watch_round *r, const struct member_row *row)
{
	const struct service *svc = r->service;

	if (svc->replica)
		return svc->stream && stream_source_serves(svc->stream, row->id);
	return row->role == MEMBER_REPLICA || peer_of(r, row->id);
}

void member_watch_round(struct member_watch *w, struct service *svc)
{
	struct watch_round r = {.service = svc, .now_ms = clock_mono_ms()};
	struct member_row *rows;
	size_t n;

	if (member_list_all(svc->members, &rows, &n) < 0)
		return;
	r.peers_n = peers_list(svc->peers, r.peers);
	r.neighbours_n = neighbours_list(svc->neighbours, r.neighbours);
	r.in_minority = is_in_minority(&r, rows, n);
	/* The others stop talking to a node that was removed. */
	for (size_t i = 0; i < n; i++)
		if (rows[i].id == svc->conf->id && rows[i].role == MEMBER_REMOVED)
			n = 0;
	for (size_t i = 0; i < n; i++) {
		struct watched_member *m = find(w, rows[i].id);
		bool removed = rows[i].role == MEMBER_REMOVED;
		if (!m && !removed && is_to_watch(&r, &rows[i]) && (m = find(w, 0))) {
			m->id = rows[i].id;
			m->heard_ms = r.now_ms;
		}
		if (m && removed) {
			record(&r, &rows[i], m, LIVENESS_REMOVED);
			m->id = m->missed = 0;
			m->seen = false;
		} else if (m) {
			watch(&r, &rows[i], m);
		}
	}
	free(rows);
}
