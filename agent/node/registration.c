#include "agent/node/registration.h"

#include "agent/consensus/recover.h"
#include "agent/members/features.h"
#include "agent/members/identity.h"
#include "agent/members/regain.h"
#include "agent/members/sqlite_versions.h"
#include "agent/node/features_raise.h"
#include "agent/node/node.h"
#include "agent/request/admin/member.h"
#include "common/log.h"
#include "common/rpc.h"

#include <stdlib.h>
#include <string.h>

#define TELL_MS 1000
#define ANSWER_MS 5000
#define RENEW_MS 30000 /* interval between asking two members for a certificate */

struct registration {
	struct node *node;
	struct raise *raise;
	struct rpc_conn *conn;
	atomic_bool asking; /* waiting for an answer */
	size_t next;	    /* the next member to ask */
	uint64_t at_ms, renew_at_ms;
	char certificate[CERT_PEM_MAX]; /* the answer, valid while `answered` */
	atomic_bool answered;
	uint64_t saved; /* member_list_version that the file contains */
	bool said;
	struct incarnation renewed; /* the new one after a recovery; id 0: not generated yet */
};

int registration_new(struct registration **ret_registration, struct node *node, struct err *e)
{
	struct registration *h = calloc(1, sizeof *h);

	if (!h)
		return err_set(e, ERR_NOMEM, "no memory for background work");
	h->node = node;
	*ret_registration = h;
	return raise_new(&h->raise, &node->service, e);
}

static bool leads_meta(struct node *n)
{
	struct core_view v;

	loop_view(n->service.loop, META_GROUP, &v);
	return v.role == RAFT_LEADER && v.ready;
}

static void on_answer(void *ctx, int status, struct slice body)
{
	struct registration *h = ctx;

	if (status == ERR_REFUSED)
		log_warn("members", "the cluster rejected this node's new addresses: %.*s",
			 (int)body.n, (const char *)body.p);
	atomic_store(&h->asking, false);
}

static void on_certificate(void *ctx, int status, struct slice body)
{
	struct registration *h = ctx;

	if (status == 0 && body.n < sizeof h->certificate) {
		memcpy(h->certificate, body.p, body.n);
		h->certificate[body.n] = 0;
		atomic_store(&h->answered, true);
	}
	atomic_store(&h->asking, false);
}

/* Returns the RPC address of the next member except this node; "" if there is none. Alternates
 * between the member list and agent.ini. */
static void next_member(struct registration *h, struct link_identity *ret_expect, char *ret_address)
{
	const struct agent_conf *conf = h->node->service.conf;
	struct member_row *rows;
	size_t n;

	ret_address[0] = 0;
	if (member_list_all(h->node->service.members, &rows, &n) < 0)
		return;
	for (size_t i = 0; i < 2 * n && !ret_address[0]; i++) {
		size_t turn = h->next++ % (2 * n);
		const struct member_row *row = &rows[turn / 2];
		const char *address = row->rpc;
		if (row->id == conf->id || row->role == MEMBER_REMOVED ||
		    row->role == MEMBER_REPLICA)
			continue;
		for (uint32_t k = 0; k < conf->peers_n && turn % 2; k++) {
			if (conf->peers[k].id == row->id)
				address = conf->peers[k].rpc;
		}
		if (turn % 2 && address == row->rpc)
			continue;
		*ret_expect = (struct link_identity){.kind = LINK_NODE, .node_id = row->id};
		snprintf(ret_address, CONF_ADDRESS_MAX, "%s", address);
	}
	free(rows);
}

/* `id`: the member to ask; 0: the next one. */
static void ask(struct registration *h, uint32_t id, unsigned method, struct slice body,
		rpc_done *done)
{
	char address[CONF_ADDRESS_MAX];
	struct link_identity expect = {.kind = LINK_NODE, .node_id = id};
	struct member_row row;
	struct err e;

	if (h->conn)
		rpc_conn_free(h->conn);
	h->conn = NULL;
	if (id && member_list_find(h->node->service.members, id, &row))
		memcpy(address, row.rpc, sizeof address);
	else
		next_member(h, &expect, address);
	if (!address[0] ||
	    rpc_conn_new(&h->conn, h->node->service.hub, address, &expect, NULL, NULL, &e))
		return;
	atomic_store(&h->asking, true);
	if (rpc_start(h->conn, method, &body, 1, ANSWER_MS, done, h, &e) < 0)
		atomic_store(&h->asking, false);
}

static void ask_leader(struct registration *h, uint32_t id, const struct member_request *r)
{
	struct buf b;

	buf_init(&b, MEMBER_REQUEST_BYTES_MAX);
	member_request_encode(&b, r);
	ask(h, id, RPC_MEMBER, buf_slice(&b), on_answer);
	buf_done(&b);
}

/* Asks for a new certificate if one is needed. true: that request now occupies the connection. */
static bool renew_certificate(struct registration *h, uint64_t now_ms)
{
	struct buf b;

	if (atomic_exchange(&h->answered, false))
		trust_take_certificate(h->node->service.trust, slice_str(h->certificate));
	if (now_ms < h->renew_at_ms)
		return false;
	h->renew_at_ms = now_ms + RENEW_MS;
	buf_init(&b, MEMBER_REQUEST_BYTES_MAX);
	bool wants = trust_wants_certificate(h->node->service.trust, &b);
	if (wants)
		ask(h, 0, RPC_CERT, buf_slice(&b), on_certificate);
	buf_done(&b);
	return wants;
}

static void tell_address(struct registration *h)
{
	const struct agent_conf *conf = h->node->service.conf;
	struct member_request r = {.op = MEMBER_ADDRESS, .id = conf->id};
	const char *peer = agent_conf_peer(conf), *rpc = agent_conf_rpc(conf);
	struct member_row self;

	if (!member_list_is_kept(h->node->service.members) ||
	    !member_list_find(h->node->service.members, conf->id, &self) ||
	    self.role == MEMBER_REMOVED ||
	    (strcmp(self.peer, peer) == 0 && strcmp(self.rpc, rpc) == 0)) {
		if (h->said)
			log_info("members", "registered this node's new addresses");
		h->said = false;
		return;
	}
	if (!h->said)
		log_info("members",
			 "this node's addresses are now %s and %s, but the cluster has %s and %s: "
			 "updating them",
			 peer, rpc, self.peer, self.rpc);
	h->said = true;
	snprintf(r.peer, sizeof r.peer, "%s", peer);
	snprintf(r.rpc, sizeof r.rpc, "%s", rpc);
	if (leads_meta(h->node))
		member_moved(&h->node->service);
	else
		ask_leader(h, 0, &r);
}

static void tell_sqlite(struct registration *h)
{
	struct service *svc = &h->node->service;
	struct member_request r = {.op = MEMBER_SQLITE, .id = svc->conf->id};
	struct core_view v;

	if (!sqlite_versions_unrecorded(features_sqlite(svc->features), &r.sqlite) ||
	    !features_on(svc->features, FEATURE_SQLITE_VERSIONS))
		return;
	service_view(svc, META_GROUP, &v);
	if (v.leader == svc->conf->id)
		member_record_sqlite(svc, &r);
	else if (v.leader)
		ask_leader(h, v.leader, &r);
}

static bool is_alone(struct node *n)
{
	struct member_row *rows;
	size_t rows_n, others = 0;
	bool kept = member_list_is_kept(n->service.members);

	if (member_list_all(n->service.members, &rows, &rows_n) < 0)
		return false;
	for (size_t i = 0; i < rows_n; i++)
		others += rows[i].id != n->service.conf->id && rows[i].role != MEMBER_REMOVED;
	free(rows);
	return kept && others == 0;
}

/* After a crash before the flag file is removed, yet another incarnation is started. That is
 * harmless, since no client was told the one in between. */
static void tell_alone(struct registration *h)
{
	struct node *n = h->node;
	struct err e;

	if (!raise_leads_meta(&n->service))
		return;
	/* A cluster without an incarnation gets its first one when the feature level rises. */
	struct incarnation own = identity_get(n->identity);
	if (own.id && !h->renewed.id)
		h->renewed = incarnation_next(&own, n->env.random(n->env.random_ctx));
	if (!is_alone(n) || own.id != h->renewed.id) {
		member_alone(&n->service, &h->renewed);
		return;
	}
	identity_save(n->identity);
	if (recover_done(n->service.conf, n->env.disk, &e) < 0) {
		log_error("members", "%s", e.text);
		return;
	}
	atomic_store(&n->recovered, false);
	log_info("members", "recovered: this node is now a single-node cluster; add nodes with "
			    "drover member add");
}

static void save(struct registration *h)
{
	static struct log_limit limit;
	uint64_t left_out, version = member_list_version(h->node->service.members);
	struct err e;

	if (version == h->saved || !member_list_is_kept(h->node->service.members))
		return;
	if (member_list_save(h->node->service.members, h->node->service.conf, &e) == 0)
		h->saved = version;
	else if (log_allowed(&limit, &left_out))
		log_warn("members", "%s", e.text);
}

static void store_regained_keys(struct service *svc)
{
	struct regain *regain = trust_regain(svc->trust);
	struct regain_plan plan;

	if (regain && raise_leads_meta(svc) && regain_is_due(regain, &plan))
		member_regain(svc, &plan);
}

void registration_step(struct registration *h, uint64_t now_ms)
{
	save(h);
	if (identity_save(h->node->identity))
		peers_announce(h->node->service.peers);
	features_step(h->node->service.features, now_ms);
	raise_step(h->raise, now_ms);
	if (now_ms < h->at_ms || atomic_load(&h->asking))
		return;
	/* Do this first: until then, others get a list with voters that no longer exist. */
	if (h->node->recovered) {
		tell_alone(h);
		return;
	}
	h->at_ms = now_ms + TELL_MS;
	store_regained_keys(&h->node->service);
	if (!renew_certificate(h, now_ms))
		tell_address(h);
	if (!atomic_load(&h->asking))
		tell_sqlite(h);
}
