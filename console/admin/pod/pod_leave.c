#include "console/admin/pod/pod_leave.h"

#include "common/clock.h"
#include "common/durable.h"
#include "console/cluster/members.h"
#include "console/fs/drain.h"
#include "console/admin/pod/pod_scale.h"
#include "console/cli/cli.h"

#include <stdlib.h>
#include <string.h>

#define TRY_MS 150000 /* less than terminationGracePeriodSeconds in kubernetes.yaml */
#define AGAIN_MS 1000

/* Builds p->cli->conf, which normally comes from cluster.ini, from the node's agent.ini. */
static int load(struct pod *p, const struct agent_conf *a, struct err *e)
{
	struct cluster_conf *c = calloc(1, sizeof *c);

	if (!c)
		return err_set(e, ERR_NOMEM, "no memory for the cluster");
	memcpy(c->id, a->cluster_id, sizeof c->id);
	c->tls = a->tls;
	c->shards = a->shards;
	c->nodes_n = a->peers_n;
	for (uint32_t i = 0; i < a->peers_n; i++) {
		c->nodes[i] = a->peers[i];
		c->nodes[i].control = CONF_CONTROL_NONE;
	}
	p->cli->conf = c;
	return 0;
}

static int mark_left(const struct pod *p, struct err *e)
{
	char path[CONF_PATH_MAX + 16];

	snprintf(path, sizeof path, "%s/" POD_LEFT_FILE, p->dir);
	return durable_mark(path, e);
}

static bool has_time(void *ctx, const struct drain_progress *progress)
{
	const uint64_t *until_ms = ctx;

	(void)progress;
	return clock_mono_ms() < *until_ms && !cli_interrupted();
}

static int drain_and_remove(struct pod *p, uint32_t id, uint64_t until_ms, struct err *e)
{
	const struct member_request r = {.op = MEMBER_REMOVE, .id = id};
	const struct drain_result *result;
	json_t *list = NULL, *answer = NULL;
	struct drain *d = NULL;
	int rc = members_list(p->cli, &list, e);
	const struct drain_options o = {.client = p->cli->client,
					.members = json_object_get(list, "members"),
					.node = id,
					.progress = has_time,
					.ctx = &until_ms};

	if (rc == 0)
		rc = drain_new(&d, &o, e);
	if (rc == 0)
		rc = drain_run(d, &result, e);
	/* Too few copies are accepted: the Pod ends anyway, and the others make more. */
	if (rc == 0 && result->lost > 0)
		rc = err_set(e, ERR_REFUSED, "%llu file chunks could not be moved: %.300s",
			     (unsigned long long)result->lost,
			     result->why.code ? result->why.text : "a node is not responding");
	if (rc == 0)
		rc = members_change(p->cli, &r, &answer, e);
	drain_free(d, rc == 0);
	json_decref(answer);
	json_decref(list);
	return rc;
}

static int leave(struct pod *p, const struct agent_conf *a, struct err *e)
{
	uint64_t until_ms = clock_mono_ms() + TRY_MS;
	int rc = load(p, a, e);

	if (rc == 0)
		rc = pod_hub(p, a->id, a->name, &p->cli->hub, e);
	if (rc)
		return rc;
	while ((rc = drain_and_remove(p, a->id, until_ms, e)) != 0 && has_time(&until_ms, NULL)) {
		fprintf(stderr, "%s; trying again\n", e->text);
		cli_sleep_ms(AGAIN_MS);
	}
	if (rc)
		return err_wrap(
			e, "%s stays a member; scale up again and run 'drover member remove %s'",
			a->name, a->name);
	return mark_left(p, e);
}

int pod_leave(struct pod *p, char *ret_text, size_t size, struct err *e)
{
	char path[CONF_PATH_MAX + 16];
	struct agent_conf *a = malloc(sizeof *a);
	unsigned replicas = 0;

	snprintf(path, sizeof path, "%s/agent.ini", p->dir);
	int rc = a ? agent_conf_load(path, a, e) : err_set(e, ERR_NOMEM, "no memory for %s", path);
	if (rc == 0)
		rc = pod_scale(p, &replicas, e);
	if (rc == ERR_NOT_FOUND) {
		snprintf(ret_text, size, "%s stays a member: StatefulSet %s no longer exists",
			 a->name, p->set);
		rc = 0;
	} else if (rc == 0 && (replicas == 0 || p->ordinal < replicas)) {
		snprintf(ret_text, size, "%s stays a member: %s is scaled to %u Pods", a->name,
			 p->set, replicas);
	} else if (rc == 0) {
		rc = leave(p, a, e);
		snprintf(ret_text, size, "%s is no longer a member: %s is scaled to %u Pods",
			 a->name, p->set, replicas);
	}
	free(a);
	return rc;
}
