#include "agent/node/features_raise.h"

#include "agent/consensus/reconcile.h"
#include "agent/members/announcement.h"
#include "agent/members/features.h"
#include "agent/members/sqlite_versions.h"
#include "agent/request/admin/member.h"
#include "agent/request/base/service.h"
#include "common/rpc.h"

#include <stdlib.h>
#include <string.h>

#define ANSWER_MS 5000
/* How long a replica's answer is used. After that, its source knows its level (agent/stream). */
#define ANSWER_GOOD_MS 30000
#define ASK_AGAIN_MS 2500 /* for a replica that holds the level back: it may be upgraded by now */
#define WRITE_AGAIN_MS 5000

struct raise {
	struct service *service;
	uint64_t write_ms; /* no new write before this time */
	/* The replica that is being asked, and its answer. */
	struct rpc_conn *conn;
	atomic_bool asking;
	uint32_t asked;
	atomic_uint answer; /* 0: none */
	struct {
		uint32_t id;
		unsigned understands;
		uint64_t at_ms;
	} replicas[CONF_NODES_MAX];
	size_t next;
};

int raise_new(struct raise **ret_raise, struct service *svc, struct err *e)
{
	struct raise *r = calloc(1, sizeof *r);

	if (!r)
		return err_set(e, ERR_NOMEM, "no memory for the feature level");
	r->service = svc;
	*ret_raise = r;
	return 0;
}

bool raise_leads_meta(struct service *svc)
{
	struct core_view v;

	loop_view(svc->loop, META_GROUP, &v);
	return v.role == RAFT_LEADER && v.ready &&
	       executor_applied(svc->executors->of[META_GROUP]) >= v.commit;
}

static void on_list(void *ctx, int status, struct slice body)
{
	struct raise *r = ctx;
	json_t *root = status == 0 ? json_loadb((const char *)body.p, body.n, 0, NULL) : NULL;
	json_int_t said = json_integer_value(json_object_get(root, "understands"));

	if (root)
		sqlite_versions_heard(features_sqlite(r->service->features), r->asked,
				      sqlite_library_of_json(json_object_get(root, "sqlite")));
	if (root)
		atomic_store(&r->answer, said > VERSION_FEATURES_FIRST && said < UINT16_MAX
						 ? (unsigned)said
						 : VERSION_FEATURES_FIRST);
	json_decref(root);
	atomic_store(&r->asking, false);
}

static void ask_replica(struct raise *r, const struct member_row *row)
{
	struct member_request q = {.op = MEMBER_LIST};
	struct link_identity expect = {.kind = LINK_NODE, .node_id = row->id};
	struct buf b;
	struct err e;

	if (r->conn)
		rpc_conn_free(r->conn);
	r->conn = NULL;
	if (rpc_conn_new(&r->conn, r->service->hub, row->rpc, &expect, NULL, NULL, &e) < 0)
		return;
	buf_init(&b, MEMBER_REQUEST_BYTES_MAX);
	member_request_encode(&b, &q);
	struct slice body = buf_slice(&b);
	r->asked = row->id;
	atomic_store(&r->answer, 0);
	atomic_store(&r->asking, true);
	if (rpc_start(r->conn, RPC_MEMBER, &body, 1, ANSWER_MS, on_list, r, &e) < 0)
		atomic_store(&r->asking, false);
	buf_done(&b);
}

static void take_answer(struct raise *r, uint64_t now_ms)
{
	unsigned answer = atomic_load(&r->asking) ? 0 : atomic_exchange(&r->answer, 0);
	size_t at = 0;

	if (answer == 0)
		return;
	while (at < r->next && r->replicas[at].id != r->asked)
		at++;
	if (at == CONF_NODES_MAX)
		at = 0;
	r->next += at == r->next;
	r->replicas[at].id = r->asked;
	r->replicas[at].understands = answer;
	r->replicas[at].at_ms = now_ms;
}

/* Returns 0 if not known, and asks the replica, since it has no links on which it could announce
 * its level. */
static unsigned replica_understands(struct raise *r, const struct member_row *row, uint64_t now_ms)
{
	unsigned known = 0;
	bool ask = true;

	for (size_t i = 0; i < r->next; i++) {
		uint64_t age_ms = now_ms - r->replicas[i].at_ms;
		if (r->replicas[i].id == row->id && age_ms < ANSWER_GOOD_MS) {
			known = r->replicas[i].understands;
			ask = known < VERSION_FEATURES && age_ms >= ASK_AGAIN_MS;
		}
	}
	if (ask && !atomic_load(&r->asking))
		ask_replica(r, row);
	return known;
}

static unsigned understands(struct raise *r, const struct member_row *row, uint64_t now_ms)
{
	unsigned standing;

	if (row->id == r->service->conf->id)
		return VERSION_FEATURES;
	if (row->role == MEMBER_REPLICA && !loop_in_use(r->service->loop, row->id))
		return replica_understands(r, row, now_ms);
	return peers_standing(r->service->peers, row->id, &standing) ? standing : 0;
}

/* The highest level that all members understand; 0: some member's is not known. */
static unsigned common_level(struct raise *r, uint64_t now_ms)
{
	unsigned least = VERSION_FEATURES;
	struct member_row *rows;
	char waits_for[FEATURES_WAITS_MAX] = "";
	size_t n;

	if (member_list_all(r->service->members, &rows, &n) < 0)
		return 0;
	for (size_t i = 0; i < n; i++) {
		if (rows[i].role == MEMBER_REMOVED && !loop_in_use(r->service->loop, rows[i].id))
			continue;
		unsigned one = understands(r, &rows[i], now_ms);
		if (one < VERSION_FEATURES && !waits_for[0])
			snprintf(waits_for, sizeof waits_for, one ? "%s (drover %s)" : "%s (%s)",
				 rows[i].name, one ? announcement_since(one) : "unreachable");
		if (one < least)
			least = one;
	}
	free(rows);
	features_wait_for(r->service->features, waits_for);
	return least;
}

void raise_step(struct raise *r, uint64_t now_ms)
{
	struct service *svc = r->service;
	unsigned level = features_level(svc->features);

	take_answer(r, now_ms);
	if (level >= VERSION_FEATURES || atomic_load(svc->recovered) || !raise_leads_meta(svc)) {
		features_wait_for(svc->features, "");
		return;
	}
	unsigned common = common_level(r, now_ms);
	if (common > level && now_ms >= r->write_ms) {
		r->write_ms = now_ms + WRITE_AGAIN_MS;
		member_raise(svc, common);
	}
}
