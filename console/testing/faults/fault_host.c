#include "console/testing/faults/fault_host.h"

#include "console/cluster/control/control.h"
#include "console/cluster/control/ssh.h"
#include "console/testing/faults/fault_os.h"

#include <errno.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

struct host_run {
	const struct conf_node *node;
	uint32_t at; /* the node's position */
	struct buf script, said;
	struct err why;
	int code;
};

struct host_runs {
	uint32_t n;
	struct host_run items[CONF_NODES_MAX];
};

static struct host_run *runs_add(struct host_runs *r, const struct cluster_conf *conf, uint32_t i)
{
	struct host_run *run = &r->items[r->n++];

	run->node = &conf->nodes[i];
	run->at = i;
	buf_init(&run->script, FAULT_OS_SCRIPT_MAX);
	buf_init(&run->said, FAULT_OS_SCRIPT_MAX);
	return run;
}

static void runs_free(struct host_runs *r)
{
	for (uint32_t i = 0; r && i < r->n; i++) {
		buf_done(&r->items[i].script);
		buf_done(&r->items[i].said);
	}
	free(r);
}

static int run_here(struct host_run *r)
{
	FILE *f = popen(buf_str(&r->script), "re");
	char part[1024];
	size_t n;

	if (!f)
		return err_sys(&r->why, ERR_IO, errno, "cannot start a shell");
	while ((n = fread(part, 1, sizeof part, f)) > 0)
		buf_append(&r->said, part, n);
	int status = pclose(f);
	if (status)
		return err_set(&r->why, ERR_IO, "on the host of %s: %.*s", r->node->name,
			       (int)strcspn(buf_str(&r->said), "\n"), buf_str(&r->said));
	return 0;
}

static void run_one(void *ctx, size_t i)
{
	struct host_run *r = &((struct host_runs *)ctx)->items[i];

	if (!buf_ok(&r->script))
		r->code = err_set(&r->why, ERR_LIMIT, "too many links for one command");
	else if (r->node->control == CONF_CONTROL_SSH)
		r->code = ssh_run_as_login(r->node, buf_str(&r->script), &r->said, &r->why);
	else if (r->node->control == CONF_CONTROL_LOCAL)
		r->code = run_here(r);
	else
		r->code = err_set(&r->why, ERR_UNSUPPORTED,
				  "the host of %s cannot be reached from here (control = none)",
				  r->node->name);
}

static void run_all(struct host_runs *r)
{
	const struct conf_node *nodes[CONF_NODES_MAX];

	for (uint32_t i = 0; i < r->n; i++)
		nodes[i] = r->items[i].node;
	control_each(nodes, r->n, run_one, r);
}

/* --- addresses --- */

static void host_part(const struct conf_node *node, char *ret_host)
{
	const char *from = node->peer + (node->peer[0] == '[');
	const char *colon = strrchr(node->peer, ':');
	size_t n = colon ? (size_t)(colon - from) : strlen(from);

	snprintf(ret_host, CONF_ADDRESS_MAX, "%.*s", (int)(n - (from != node->peer)), from);
}

static const struct conf_node *shares_address(const struct cluster_conf *conf, uint32_t i)
{
	char host[CONF_ADDRESS_MAX], other[CONF_ADDRESS_MAX];

	host_part(&conf->nodes[i], host);
	for (uint32_t j = 0; j < conf->nodes_n; j++) {
		host_part(&conf->nodes[j], other);
		if (j != i && strcmp(host, other) == 0)
			return &conf->nodes[j];
	}
	return NULL;
}

/* Faults can only have been set on the hosts of these nodes. */
static bool may_have(const struct cluster_conf *conf, uint32_t i)
{
	return conf->nodes_n > 1 && conf->nodes[i].control != CONF_CONTROL_NONE &&
	       conf->nodes[i].control != CONF_CONTROL_CONTAINER && !shares_address(conf, i);
}

static int find_address(const struct cluster_conf *conf, uint32_t i, char *ret_address,
			struct err *e)
{
	struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *found = NULL;
	const struct conf_node *other = shares_address(conf, i);
	char host[CONF_ADDRESS_MAX];

	host_part(&conf->nodes[i], host);
	if (other)
		return err_set(e, ERR_REFUSED,
			       "%s and %s share the address %s, so the kernel cannot tell them "
			       "apart; omit --how os",
			       conf->nodes[i].name, other->name, host);
	int rc = getaddrinfo(host, NULL, &hints, &found);
	if (rc)
		return err_set(e, ERR_UNREACHABLE, "%s: cannot resolve %s: %s", conf->nodes[i].name,
			       host, gai_strerror(rc));
	rc = getnameinfo(found->ai_addr, found->ai_addrlen, ret_address, INET6_ADDRSTRLEN, NULL, 0,
			 NI_NUMERICHOST);
	freeaddrinfo(found);
	return rc ? err_set(e, ERR_INVALID, "%s: the address %s is too long", conf->nodes[i].name,
			    host)
		  : 0;
}

static bool is_concerned(const struct cluster_conf *conf, const struct fault_request *requests,
			 uint32_t i)
{
	bool is = requests[i].faults_n > 0;

	for (uint32_t j = 0; j < conf->nodes_n; j++) {
		for (uint32_t k = 0; k < requests[j].faults_n; k++)
			is |= requests[j].faults[k].peer == conf->nodes[i].id;
	}
	return is;
}

/* --- set --- */

/* Runs one script on each host: first the probe, then the one that sets the faults. */
static int run_step(const struct cluster_conf *conf, const struct fault_request *requests,
		    char (*addresses)[INET6_ADDRSTRLEN], bool probe, bool replace,
		    struct host_runs *r, struct err *e)
{
	int rc = 0;

	for (uint32_t i = 0; i < conf->nodes_n && rc == 0; i++) {
		struct fault_os f = {conf, i, &requests[i], addresses};
		if (requests[i].faults_n && probe)
			fault_os_probe(&runs_add(r, conf, i)->script, &f);
		else if (requests[i].faults_n)
			rc = fault_os_set(&runs_add(r, conf, i)->script, &f, e);
		else if (replace && !probe && may_have(conf, i))
			fault_os_clear(&runs_add(r, conf, i)->script, conf, i, NULL, 0);
	}
	if (rc == 0)
		run_all(r);
	return rc;
}

static int probe_all(const struct cluster_conf *conf, const struct fault_request *requests,
		     char (*addresses)[INET6_ADDRSTRLEN], struct err *e)
{
	struct host_runs *r = calloc(1, sizeof *r);
	int rc = r ? run_step(conf, requests, addresses, true, false, r, e)
		   : err_set(e, ERR_NOMEM, "no memory for the faults");

	for (uint32_t i = 0; rc == 0 && i < r->n; i++) {
		const struct host_run *run = &r->items[i];
		if (run->code)
			rc = err_set(e, run->code == ERR_IO ? ERR_REFUSED : run->code,
				     "%s; nothing was changed anywhere", run->why.text);
	}
	runs_free(r);
	return rc;
}

static void put_outcomes(const struct cluster_conf *conf, const struct host_runs *r, bool replace,
			 struct outcomes *o)
{
	uint32_t k = 0;

	o->n = 0;
	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		const struct host_run *run =
			k < r->n && r->items[k].at == i ? &r->items[k++] : NULL;
		if (!run && !replace)
			continue;
		struct outcome *row = &o->items[o->n++];
		*row = (struct outcome){.node = &conf->nodes[i], .did = "injected"};
		if (!run || !run->code)
			continue;
		row->code = run->code == ERR_UNREACHABLE ? EXIT_UNREACHABLE : EXIT_FAILED;
		row->did = "failed";
		snprintf(row->text, sizeof row->text, "%s", run->why.text);
	}
}

int fault_host_set(const struct cluster_conf *conf, const struct fault_request *requests,
		   bool replace, struct outcomes *ret_outcomes, struct err *e)
{
	char addresses[CONF_NODES_MAX][INET6_ADDRSTRLEN] = {{0}};
	int rc = 0;

	for (uint32_t i = 0; i < conf->nodes_n && rc == 0; i++) {
		for (uint32_t k = 0; k < requests[i].faults_n && rc == 0; k++)
			rc = fault_os_check(&requests[i].faults[k], e);
		if (rc == 0 && is_concerned(conf, requests, i))
			rc = find_address(conf, i, addresses[i], e);
	}
	if (rc == 0)
		rc = probe_all(conf, requests, addresses, e);
	if (rc)
		return rc;
	struct host_runs *r = calloc(1, sizeof *r);
	if (!r)
		return err_set(e, ERR_NOMEM, "no memory for the faults");
	rc = run_step(conf, requests, addresses, false, replace, r, e);
	if (rc == 0)
		put_outcomes(conf, r, replace, ret_outcomes);
	runs_free(r);
	return rc;
}

/* --- list --- */

static void list_lines(const struct host_run *r, char *text, json_t *list)
{
	char *save = NULL;

	for (char *line = strtok_r(text, "\n", &save); line; line = strtok_r(NULL, "\n", &save)) {
		char ways[8], kind[20];
		long long left_s;
		unsigned peer;
		int at = 0;
		if (sscanf(line, "%lld %u %7s %19s %n", &left_s, &peer, ways, kind, &at) < 4)
			continue;
		json_array_append_new(list,
				      json_pack("{s:i,s:s,s:s,s:i,s:s,s:s,s:b,s:I,s:n,s:n,s:s}",
						"node_id", (int)r->node->id, "node", r->node->name,
						"kind", kind, "peer_id", (int)peer, "direction",
						ways, "text", line + at, "active", 1, "left_ms",
						(json_int_t)(left_s > 0 ? left_s * 1000 : 0),
						"count", "lost", "by", "os"));
	}
}

json_t *fault_host_list(const struct cluster_conf *conf, uint64_t *ret_silent)
{
	struct host_runs *r = calloc(1, sizeof *r);
	json_t *list = json_array();

	*ret_silent = 0;
	for (uint32_t i = 0; r && i < conf->nodes_n; i++) {
		if (may_have(conf, i))
			fault_os_list(&runs_add(r, conf, i)->script, conf, i);
	}
	if (r)
		run_all(r);
	for (uint32_t i = 0; r && i < r->n; i++) {
		struct host_run *run = &r->items[i];
		char *text = run->code ? NULL : strdup(buf_str(&run->said));
		if (text)
			list_lines(run, text, list);
		else if (run->code != ERR_NOT_FOUND) /* no directory: no faults */
			*ret_silent |= UINT64_C(1) << run->at;
		free(text);
	}
	runs_free(r);
	return list;
}

/* --- heal --- */

static void add_clear(struct host_runs *r, const struct cluster_conf *conf, uint32_t i,
		      const struct node_set *set)
{
	uint32_t peers[CONF_NODES_MAX], n = 0;

	for (uint32_t k = 0; k < set->n; k++)
		peers[n++] = set->nodes[k]->id;
	for (uint32_t k = 0; k < set->n; k++)
		n = set->nodes[k] == &conf->nodes[i] ? 0 : n;
	fault_os_clear(&runs_add(r, conf, i)->script, conf, i, peers, n);
}

void fault_host_heal(const struct cluster_conf *conf, const struct node_set *set,
		     uint64_t leave_out, struct outcomes *o)
{
	struct host_runs *r = calloc(1, sizeof *r);

	for (uint32_t i = 0; r && i < conf->nodes_n; i++) {
		if (may_have(conf, i) && !(leave_out >> i & 1))
			add_clear(r, conf, i, set);
	}
	if (r)
		run_all(r);
	for (uint32_t i = 0; r && i < r->n; i++) {
		struct host_run *run = &r->items[i];
		struct outcome *row = &o->items[run->at];
		size_t at = strlen(row->text);
		if (run->code && run->code != ERR_NOT_FOUND) {
			snprintf(row->text + at, sizeof row->text - at,
				 "%skernel faults on its host, if any, expire by themselves: %s",
				 at ? "; " : "", run->why.text);
			row->code = row->code ? row->code : EXIT_UNREACHABLE;
			row->did = "failed";
		} else if (run->code == 0 && run->said.len) {
			snprintf(row->text + at, sizeof row->text - at,
				 "%skernel faults removed on its host: %d", at ? "; " : "",
				 atoi(buf_str(&run->said)));
		}
	}
	runs_free(r);
}
