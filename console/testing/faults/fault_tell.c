#include "console/testing/faults/fault_tell.h"

#include "common/proto/fault.h"
#include "console/testing/faults/fault_host.h"

#include <stdlib.h>
#include <string.h>

#define REQUEST_BYTES_MAX 8192

/* Calls to the cluster's nodes, by position. */
struct node_calls {
	uint32_t n;
	uint64_t leave_out;
	struct cluster_call calls[CONF_NODES_MAX];
	struct buf bodies[CONF_NODES_MAX];
};

static int telling_new(struct node_calls **ret_telling, const struct cluster_conf *conf,
		       uint64_t leave_out, struct err *e)
{
	struct node_calls *t = calloc(1, sizeof *t);

	if (!t)
		return err_set(e, ERR_NOMEM, "no memory for the request");
	t->n = conf->nodes_n;
	t->leave_out = leave_out;
	for (uint32_t i = 0; i < t->n; i++) {
		buf_init(&t->bodies[i], REQUEST_BYTES_MAX);
		t->calls[i].node = &conf->nodes[i];
	}
	*ret_telling = t;
	return 0;
}

static void telling_free(struct node_calls *t)
{
	for (uint32_t i = 0; i < t->n; i++) {
		buf_done(&t->bodies[i]);
		json_decref(t->calls[i].answer);
	}
	free(t);
}

static int exit_code(int code)
{
	return code == ERR_TIMEOUT	 ? EXIT_TIMED_OUT
	       : code == ERR_AUTH	 ? EXIT_REFUSED
	       : code == ERR_REFUSED	 ? EXIT_REFUSED
	       : code == ERR_INVALID	 ? EXIT_FAILED
	       : code == ERR_PROTOCOL	 ? EXIT_FAILED
	       : code == ERR_UNSUPPORTED ? EXIT_FAILED
	       : code == ERR_NOT_FOUND	 ? EXIT_FAILED
	       : code == ERR_IO		 ? EXIT_FAILED
					 : EXIT_UNREACHABLE;
}

/* Sends all requests, and fills in the outcomes of those that failed. */
static int send_all(struct cli *cli, struct node_calls *t, uint32_t timeout_ms, const char *verb,
		    const char *did, struct outcomes *o, struct err *e)
{
	struct cluster_call calls[CONF_NODES_MAX];
	uint32_t n = 0, at_call = 0;

	for (uint32_t i = 0; i < t->n; i++) {
		t->calls[i].body = buf_slice(&t->bodies[i]);
		if (!(t->leave_out >> i & 1))
			calls[n++] = t->calls[i];
	}
	int rc = cluster_call_all(cli, RPC_FAULT, calls, n, timeout_ms, e);
	if (rc)
		return rc;
	for (uint32_t i = 0; i < t->n; i++) {
		if (!(t->leave_out >> i & 1))
			t->calls[i] = calls[at_call++];
	}
	o->n = t->n;
	for (uint32_t i = 0; i < t->n; i++) {
		const struct cluster_call *call = &t->calls[i];
		struct outcome *at = &o->items[i];
		*at = (struct outcome){.node = call->node, .did = did};
		if (call->code == 0)
			continue;
		at->code = exit_code(call->code);
		at->did = "failed";
		snprintf(at->text, sizeof at->text, "request to %s failed: %s%s", verb, call->why,
			 call->code == ERR_UNSUPPORTED ? "; upgrade that node first" : "");
	}
	return 0;
}

/* Makes the request for node i: drop messages that the partition loses, to and from it. */
static void request_cuts(const struct cluster_conf *conf, const struct partition *p, uint32_t i,
			 uint64_t for_ms, struct fault_request *ret)
{
	ret->op = FAULT_SET;
	ret->replace = true;
	ret->faults_n = 0;
	for (uint32_t j = 0; j < p->n; j++) {
		unsigned ways = (partition_loses(p, i, j) ? FAULT_OUT : 0u) |
				(partition_loses(p, j, i) ? FAULT_IN : 0u);
		if (ways)
			ret->faults[ret->faults_n++] = (struct fault){.kind = FAULT_CUT,
								      .peer = conf->nodes[j].id,
								      .ways = ways,
								      .for_ms = for_ms};
	}
}

/* Writes "cut off from n2, n3; sends nothing to n4". */
static void tell_cuts(const struct cluster_conf *conf, const struct partition *p, uint32_t i,
		      struct outcome *o)
{
	static const char *const words[] = {"", "receives nothing from ", "cannot send to ",
					    "cut off from "};
	uint64_t by_ways[4] = {0};
	const char *between = "";
	char names[400];
	size_t at = 0;

	for (uint32_t j = 0; j < p->n; j++)
		by_ways[(partition_loses(p, i, j) ? FAULT_OUT : 0u) |
			(partition_loses(p, j, i) ? FAULT_IN : 0u)] |= UINT64_C(1) << j;
	for (unsigned ways = FAULT_BOTH; ways > 0; ways--) {
		if (!by_ways[ways])
			continue;
		partition_names(by_ways[ways], conf, names, sizeof names);
		int n = snprintf(o->text + at, sizeof o->text - at, "%s%s%s", between, words[ways],
				 names);
		at += n > 0 ? (size_t)n : 0;
		between = "; ";
	}
	if (at == 0) {
		o->did = "uncut";
		snprintf(o->text, sizeof o->text, "connected to all nodes");
	}
}

static bool takes_part(const struct partition *p, uint32_t i)
{
	bool takes = p->lost[i] != 0;

	for (uint32_t j = 0; j < p->n; j++)
		takes |= partition_loses(p, j, i);
	return takes;
}

int fault_tell_partition(struct cli *cli, const struct partition *p, uint64_t leave_out,
			 uint64_t for_ms, uint32_t timeout_ms, struct outcomes *ret_outcomes,
			 struct err *e)
{
	struct node_calls *t;
	int rc = telling_new(&t, cli->conf, leave_out, e);

	if (rc)
		return rc;
	for (uint32_t i = 0; i < t->n; i++) {
		struct fault_request r = {0};
		request_cuts(cli->conf, p, i, for_ms, &r);
		fault_request_encode(&t->bodies[i], &r);
	}
	rc = send_all(cli, t, timeout_ms, "cut", "cut", ret_outcomes, e);
	for (uint32_t i = 0; i < t->n && rc == 0; i++) {
		struct outcome *o = &ret_outcomes->items[i];
		size_t at = strlen(o->text);
		if (o->code == 0)
			tell_cuts(cli->conf, p, i, o);
		else if (o->code == EXIT_UNREACHABLE && takes_part(p, i))
			snprintf(o->text + at, sizeof o->text - at,
				 "; its peers still enforce the partition");
	}
	telling_free(t);
	return rc;
}

int fault_tell_add(struct cli *cli, const struct fault_spec *s, uint32_t timeout_ms,
		   struct outcomes *ret_outcomes, struct err *e)
{
	struct fault_request *r = calloc(1, sizeof *r);
	struct node_calls *t = NULL;
	uint32_t rows = 0;
	int rc = r ? telling_new(&t, cli->conf, 0, e)
		   : err_set(e, ERR_NOMEM, "no memory for the request");

	for (uint32_t i = 0; rc == 0 && i < t->n; i++) {
		rc = fault_spec_request(s, i, r, e);
		fault_request_encode(&t->bodies[i], r);
		t->leave_out |= (uint64_t)(r->faults_n == 0) << i;
	}
	if (rc == 0 && t->leave_out == partition_all(t->n))
		rc = err_set(e, ERR_INVALID,
			     "no link is affected: a node has no link to itself, and links of read "
			     "replicas support only cut and loss");
	if (rc == 0)
		rc = send_all(cli, t, timeout_ms, "inject faults", "injected", ret_outcomes, e);
	for (uint32_t i = 0; rc == 0 && i < t->n; i++) {
		struct outcome *o = &ret_outcomes->items[i];
		if (t->leave_out >> i & 1)
			continue;
		if (o->code == 0)
			fault_spec_describe_node(s, i, o->text, sizeof o->text);
		ret_outcomes->items[rows++] = *o;
	}
	if (rc == 0)
		ret_outcomes->n = rows;
	if (t)
		telling_free(t);
	free(r);
	return rc;
}

int fault_tell_heal(struct cli *cli, const struct node_set *set, uint64_t leave_out,
		    uint32_t timeout_ms, struct outcomes *ret_outcomes, struct err *e)
{
	struct node_calls *t;
	int rc = telling_new(&t, cli->conf, leave_out, e);

	if (rc)
		return rc;
	for (uint32_t i = 0; i < t->n; i++) {
		struct fault_request r = {.op = FAULT_CLEAR};
		bool is_meant = set->n == 0;
		for (uint32_t k = 0; k < set->n; k++)
			is_meant |= set->nodes[k] == t->calls[i].node;
		for (uint32_t k = 0; k < set->n && !is_meant; k++)
			r.peers[r.peers_n++] = set->nodes[k]->id;
		fault_request_encode(&t->bodies[i], &r);
	}
	rc = send_all(cli, t, timeout_ms, "heal", "healed", ret_outcomes, e);
	for (uint32_t i = 0; i < t->n && rc == 0; i++) {
		struct outcome *o = &ret_outcomes->items[i];
		size_t left = json_array_size(t->calls[i].answer);
		size_t at = strlen(o->text);
		if (o->code)
			snprintf(o->text + at, sizeof o->text - at,
				 "; its faults expire by themselves");
		else if (left)
			snprintf(o->text, sizeof o->text, "healed, faults left: %zu", left);
		else
			snprintf(o->text, sizeof o->text, "connected to all nodes");
	}
	if (rc == 0)
		fault_host_heal(cli->conf, set, leave_out, ret_outcomes);
	telling_free(t);
	return rc;
}

bool fault_tell_how(const char *word, bool *ret_by_os)
{
	*ret_by_os = strcmp(word, "os") == 0;
	return *ret_by_os || strcmp(word, "agents") == 0;
}

int fault_tell_partition_os(const struct cluster_conf *conf, const struct partition *p,
			    uint64_t for_ms, struct outcomes *ret_outcomes, struct err *e)
{
	struct fault_request *r = calloc(CONF_NODES_MAX, sizeof *r);

	if (!r)
		return err_set(e, ERR_NOMEM, "no memory for the request");
	for (uint32_t i = 0; i < conf->nodes_n; i++)
		request_cuts(conf, p, i, for_ms, &r[i]);
	int rc = fault_host_set(conf, r, true, ret_outcomes, e);
	for (uint32_t i = 0; i < conf->nodes_n && rc == 0; i++) {
		struct outcome *o = &ret_outcomes->items[i];
		o->did = o->code ? o->did : "cut";
		if (o->code == 0)
			tell_cuts(conf, p, i, o);
	}
	free(r);
	return rc;
}

int fault_tell_add_os(const struct fault_spec *s, struct outcomes *ret_outcomes, struct err *e)
{
	struct fault_request *r = calloc(CONF_NODES_MAX, sizeof *r);
	int rc = r ? 0 : err_set(e, ERR_NOMEM, "no memory for the request");

	for (uint32_t i = 0; rc == 0 && i < s->conf->nodes_n; i++)
		rc = fault_spec_request(s, i, &r[i], e);
	if (rc == 0)
		rc = fault_host_set(s->conf, r, false, ret_outcomes, e);
	for (uint32_t i = 0; rc == 0 && i < ret_outcomes->n; i++) {
		struct outcome *o = &ret_outcomes->items[i];
		if (o->code == 0)
			fault_spec_describe_node(s, (uint32_t)(o->node - s->conf->nodes), o->text,
						 sizeof o->text);
	}
	free(r);
	return rc;
}

bool fault_tell_unheld(const struct partition *p, const struct outcomes *outcomes)
{
	for (uint32_t i = 0; i < p->n; i++) {
		for (uint32_t j = 0; j < p->n; j++) {
			if (partition_loses(p, i, j) && outcomes->items[i].code &&
			    outcomes->items[j].code)
				return true;
		}
	}
	return false;
}
