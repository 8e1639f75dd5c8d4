#include "console/proxy/install/installed.h"

#include "common/config/conf_proxy.h"
#include "console/cli/cli.h"
#include "console/cli/event.h"
#include "console/cluster/cluster_edit.h"
#include "console/cluster/control/container.h"
#include "console/cluster/control/ssh.h"
#include "console/proxy/install/bundle.h"

#include <string.h>

static int install(struct cli *cli, struct site_job *job, struct err *e)
{
	const struct site *site = site_of(job->proxy);
	bool changed = false;
	int rc = bundle_update(cli, job->proxy, &changed, e);

	job->changed |= changed;
	return rc || !site ? rc : site->install(job, e);
}

static void undo(struct cli *cli, const struct site_job *failed, const struct conf_proxy *before)
{
	struct site_job job = {
		.conf = cli->conf, .proxy = before, .no_systemd = failed->no_systemd};
	struct err e = {0};

	if (before ? install(cli, &job, &e) : installed_remove(cli, failed->proxy, false, &e))
		fprintf(stderr, "%s: cannot undo the attempt: %s\n", failed->proxy->host.name,
			e.text);
}

static bool differs(const struct conf_proxy *a, const struct conf_proxy *b)
{
	return strcmp(a->listen, b->listen) != 0 || strcmp(a->socket, b->socket) != 0 ||
	       strcmp(a->metrics, b->metrics) != 0 || a->drain_ms != b->drain_ms ||
	       a->insecure != b->insecure || a->no_replay != b->no_replay || a->tls != b->tls ||
	       strcmp(a->tls_cert, b->tls_cert) != 0 || strcmp(a->tls_key, b->tls_key) != 0;
}

int installed_apply(struct cli *cli, struct site_job *job, struct err *e)
{
	const struct conf_proxy *p = job->proxy, *before = conf_proxy_find(cli->conf, p->host.name);
	bool is_change = !before || differs(p, before);

	job->changed = is_change;
	int rc = install(cli, job, e);
	if (rc == 0)
		rc = cluster_edit_proxy(cli->conf, p, e);
	if (rc && is_change && !cli_interrupted())
		undo(cli, job, before);
	if (rc == 0 && job->changed)
		event_record(cli, "installed the proxy %s", p->host.name);
	return rc;
}

int installed_remove(struct cli *cli, const struct conf_proxy *p, bool lost, struct err *e)
{
	struct site_job job = {.conf = cli->conf, .proxy = p};
	int rc = site_of(p) && !lost ? site_of(p)->remove(&job, e) : 0;

	if (rc == ERR_UNREACHABLE && conf_proxy_find(cli->conf, p->host.name))
		err_wrap(e, "use --lost if the host is gone for good");
	if (rc == 0)
		rc = bundle_remove(cli, p, e);
	return rc ? rc : cluster_edit_remove_proxy(cli->conf, p->host.name, e);
}

void installed_upgrade(struct cli *cli, const struct conf_proxy *p, const char *image,
		       struct outcome *ret_outcome)
{
	struct conf_proxy next = *p;
	struct site_job job = {.conf = cli->conf, .proxy = &next, .dry_run = cli->dry_run};
	bool container = p->host.control == CONF_CONTROL_CONTAINER;
	struct err e = {0}, again = {0};

	*ret_outcome = (struct outcome){.node = &p->host};
	if (!site_of(p)) {
		outcome_conclude(
			ret_outcome, EXIT_DONE, "skipped",
			"not upgraded, because drover does not control it; see drover-proxies(7)");
		return;
	}
	if (container) {
		snprintf(next.host.image, sizeof next.host.image, "%s", image);
		job.changed = strcmp(p->host.image[0] ? p->host.image : CONF_IMAGE, image) != 0;
	}
	int rc = site_of(p)->upgrade(&job, &e);
	if (container && !job.dry_run) {
		if (rc == 0)
			rc = cluster_edit_proxy(cli->conf, &next, &e);
		else if (site_container.upgrade(&(struct site_job){.conf = cli->conf, .proxy = p},
						&again))
			err_wrap(&e, "the previous image does not serve either");
	}
	if (rc)
		outcome_conclude(ret_outcome, cli_exit_code(rc), "failed", "%s", e.text);
	else if (!job.changed)
		outcome_conclude(ret_outcome, EXIT_DONE, "unchanged", "already runs this program");
	else if (job.dry_run)
		outcome_conclude(ret_outcome, EXIT_DONE, "would_upgrade", "would be upgraded");
	else
		outcome_conclude(ret_outcome, EXIT_DONE, "upgraded", "upgraded and serving");
}

static int put_keys(struct cli *cli, const struct conf_proxy *p, struct err *e)
{
	if (site_of(p))
		return site_of(p)->put_keys(&(struct site_job){.conf = cli->conf, .proxy = p}, e);
	fprintf(stderr, "%s: copy the files of %s to where it runs\n", p->host.name,
		bundle_path(cli->conf, p, NULL).text);
	return 0;
}

int installed_renew(struct cli *cli, const struct conf_proxy *p, uint64_t for_s,
		    const char **ret_where, struct err *e)
{
	bool ssh = p->host.control == CONF_CONTROL_SSH;
	int rc = ssh ? site_ssh_check_key(cli->conf, p, e) : 0;

	if (rc == ERR_REFUSED)
		err_wrap(e, "use 'drover key rotate %s'", p->host.name);
	if (rc == 0)
		rc = bundle_certify(cli->conf, p, for_s, e);
	*ret_where = ssh ? "installed on its host" : "saved in its directory";
	return rc ? rc : put_keys(cli, p, e);
}

int installed_rotate(struct cli *cli, const struct conf_proxy *p, bool urgent, struct err *e)
{
	int rc =
		p->host.control == CONF_CONTROL_SSH && !urgent ? ssh_run(&p->host, "", NULL, e) : 0;

	if (rc == 0)
		rc = bundle_new_key(cli, p, e);
	if (rc == 0 && (rc = put_keys(cli, p, e)))
		err_wrap(e,
			 "the old key is revoked, but the proxy lacks the new one until 'drover "
			 "proxy install --name %s'",
			 p->host.name);
	return rc;
}

int installed_start_containers(struct cli *cli, struct err *e)
{
	for (uint32_t i = 0; i < cli->conf->proxies_n; i++) {
		struct site_job job = {.conf = cli->conf, .proxy = &cli->conf->proxies[i]};
		const struct conf_node node = site_container_node(cli->conf, job.proxy);
		struct control_look look;
		if (node.control != CONF_CONTROL_CONTAINER)
			continue;
		control_container.look(&node, &look);
		if (look.state == CONTROL_DOWN && install(cli, &job, e))
			return err_wrap(e, "the proxy %s does not start", node.name);
	}
	return 0;
}

int installed_remove_containers(const struct cluster_conf *c, struct err *e)
{
	int rc = 0;

	for (uint32_t i = 0; rc == 0 && i < c->proxies_n; i++) {
		const struct conf_node node = site_container_node(c, &c->proxies[i]);
		if (node.control == CONF_CONTROL_CONTAINER)
			rc = container_remove(&node, e);
	}
	return rc;
}
