#include "console/proxy/install/site.h"

#include "common/clock.h"
#include "console/cli/cli.h"
#include "console/cluster/compose.h"
#include "console/cluster/control/container.h"
#include "console/cluster/control/container_run.h"
#include "console/cluster/control/engine.h"
#include "console/proxy/install/bundle.h"
#include "console/proxy/probe.h"

#include <string.h>

#define START_MS 30000
#define PROBE_MS 2000

struct conf_node site_container_node(const struct cluster_conf *c, const struct conf_proxy *p)
{
	struct conf_node node = p->host;

	memcpy(node.dir, bundle_path(c, p, NULL).text, sizeof node.dir);
	return node;
}

static int stop_and_remove(const struct conf_proxy *p, struct err *e)
{
	char name[CONTAINER_NAME_MAX], limit[16];
	const char *stop[] = {"stop", "-t", limit, name, NULL};
	struct control_look look;

	container_name(&p->host, name);
	snprintf(limit, sizeof limit, "%u", CONTAINER_GRACE_S(p));
	control_container.look(&p->host, &look);
	int rc = look.state == CONTROL_RUNNING ? engine_run(stop, NULL, e) : 0;
	return rc ? rc : container_remove(&p->host, e);
}

static int await_service(const struct conf_proxy *p, struct err *e)
{
	uint64_t until_ms = clock_mono_ms() + START_MS;
	int rc;

	while ((rc = probe_proxy(p, PROBE_MS, e)) && clock_mono_ms() < until_ms &&
	       !cli_interrupted())
		cli_sleep_ms(200);
	return rc;
}

/* A published port cannot pass from one container to another, so there is a gap between them. */
static int run(struct site_job *j, struct err *e)
{
	struct conf_proxy p = *j->proxy;
	bool current = false;

	p.host = site_container_node(j->conf, &p);
	/* This also pulls the image, which can only then be compared. */
	int rc = j->dry_run ? 0 : container_try_proxy(&p, e);
	if (rc == 0)
		rc = container_is_current(&p.host, &current, e);
	j->changed |= !current || j->restart;
	if (rc || j->dry_run)
		return rc;
	if (j->changed) {
		rc = stop_and_remove(&p, e);
		if (rc == 0)
			rc = container_run_proxy(&p, &j->conf->nodes[0], e);
	}
	return rc ? rc : await_service(&p, e);
}

static int install(struct site_job *j, struct err *e)
{
	int rc = run(j, e);

	snprintf(j->note, sizeof j->note, ", in the container %s-%s", j->conf->id,
		 j->proxy->host.name);
	return rc ? rc : compose_set_proxy(j->conf, j->proxy, e);
}

static int upgrade(struct site_job *j, struct err *e)
{
	int rc = run(j, e);

	return rc || j->dry_run ? rc : compose_change(j->conf, &j->proxy->host, COMPOSE_IMAGE, e);
}

static int put_keys(struct site_job *j, struct err *e)
{
	const struct conf_node node = site_container_node(j->conf, j->proxy);
	struct stat owner;

	return container_give_dir(&node, &owner, e);
}

static int remove_proxy(struct site_job *j, struct err *e)
{
	struct conf_proxy p = *j->proxy;

	p.host = site_container_node(j->conf, &p);
	int rc = stop_and_remove(&p, e);
	return rc ? rc : compose_change(j->conf, &p.host, COMPOSE_REMOVE, e);
}

const struct site site_container = {install, upgrade, put_keys, remove_proxy};
