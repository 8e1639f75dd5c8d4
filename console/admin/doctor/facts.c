#include "console/admin/doctor/facts.h"

#include "common/clock.h"
#include "console/cli/cli.h"
#include "console/cluster/control/container_network.h"
#include "console/cluster/control/ssh.h"
#include "console/cluster/status_upkeep.h"
#include "console/data/feed/namespaces.h"
#include "console/data/sql/query.h"

#include <stdlib.h>
#include <string.h>

#define ASK_MS 3000
#define SCRIPT_BYTES_MAX 65536

static const char facts_host_script[] = {
#embed "console/admin/doctor/host.sh" suffix(, )
	0};

static struct cluster_view *look_when_settled(struct cli *cli, struct err *e)
{
	struct cluster_view *view = cluster_look(cli, ASK_MS, e);
	double youngest_s = FACTS_SETTLED_S;

	for (uint32_t i = 0; view && i < view->n; i++) {
		double uptime_s = json_field_real(view->nodes[i].status, "uptime_s");
		if (uptime_s > 0 && uptime_s < youngest_s)
			youngest_s = uptime_s;
	}
	if (youngest_s >= FACTS_SETTLED_S)
		return view;
	cluster_view_free(view);
	cli_sleep_ms((uint64_t)((FACTS_SETTLED_S - youngest_s) * 1000) + 10);
	return cluster_look(cli, ASK_MS, e);
}

static void take_host(struct host_facts *host, const char *output)
{
	static const char *const words[] = {[HOST_BOOT_ENABLED] = "enabled",
					    [HOST_BOOT_CRON] = "cron",
					    [HOST_BOOT_NO_CRON] = "no_cron",
					    [HOST_BOOT_MISSING] = "missing"};
	const char *start = strrchr(output, '{'); /* a login script may have printed something */
	json_t *report = start ? json_loads(start, JSON_DISABLE_EOF_CHECK, NULL) : NULL;

	for (enum host_boot boot = HOST_BOOT_ENABLED; boot <= HOST_BOOT_MISSING; boot++)
		if (strcmp(json_field_text(report, "boot"), words[boot]) == 0)
			host->boot = boot;
	host->unsynchronized = json_is_false(json_object_get(report, "synchronized"));
	if (host->boot == HOST_BOOT_UNKNOWN)
		err_set(&host->error, ERR_PROTOCOL, "its host gave an unexpected response");
	json_decref(report);
}

static void ask_host(void *hosts, size_t i)
{
	struct host_facts *host = (struct host_facts *)hosts + i;
	struct buf script, output;

	if (host->conf->control != CONF_CONTROL_SSH)
		return;
	buf_init(&script, SCRIPT_BYTES_MAX);
	buf_init(&output, SCRIPT_BYTES_MAX);
	buf_printf(&script, "kind=%s\n%s", host->conf->id ? "droverd" : "drover-proxy",
		   facts_host_script);
	if (ssh_run_as_login(host->conf, buf_str(&script), &output, &host->error) == 0)
		take_host(host, buf_str(&output));
	buf_done(&script);
	buf_done(&output);
}

static void ask_hosts(struct facts *f)
{
	const struct conf_node *places[CONF_NODES_MAX + CONF_PROXIES_MAX] = {0};
	const struct cluster_view *view = f->view;

	f->hosts_n = view->n + view->conf->proxies_n;
	for (unsigned i = 0; i < f->hosts_n; i++)
		f->hosts[i].conf = places[i] =
			i < view->n ? view->nodes[i].conf : &view->conf->proxies[i - view->n].host;
	/* control_each() takes at most CONF_NODES_MAX. */
	control_each(places, view->n, ask_host, f->hosts);
	control_each(places + view->n, view->conf->proxies_n, ask_host, f->hosts + view->n);
}

/* Only an admin sees the accounts of others, and those that have a key. */
static int list_users(struct cli *cli, uint32_t node, json_t **ret_users, struct err *e)
{
	const struct query q = {.node = node, .sql = "SELECT * FROM system.users ORDER BY name"};
	json_t *rows = NULL;
	int rc = query_run(cli, &q, &rows, e);

	if (rc)
		return rc;
	for (size_t i = 0; i < json_array_size(rows); i++) {
		if (json_field_int(json_array_get(rows, i), "has_key")) {
			*ret_users = rows;
			return 0;
		}
	}
	json_decref(rows);
	return err_set(e, ERR_REFUSED, "the user %s is not an admin", cli->conf->user);
}

int facts_gather(struct cli *cli, struct facts **ret_facts, struct err *e)
{
	struct facts *f = calloc(1, sizeof *f);

	if (!f)
		return err_set(e, ERR_NOMEM, "no memory to examine the cluster");
	f->view = look_when_settled(cli, e);
	if (!f->view) {
		free(f);
		return e->code;
	}
	f->now_us = clock_wall_us();
	const struct cluster_node *leader = cluster_leader(f->view, 0);
	if (leader) {
		f->leader = leader->status;
		list_users(cli, leader->conf->id, &f->users, &f->users_error);
		namespaces_ask_node(cli->client, leader->conf->id, &f->namespaces,
				    &(struct err){0});
	} else {
		err_set(&f->users_error, ERR_NO_QUORUM, "no leader responds");
	}
	json_t *certificate = status_upkeep_user_certificate(cli->conf);
	f->certificate_until_s = json_field_int(certificate, "until_s");
	json_decref(certificate);
	key_copies_load(cli->conf, json_object_get(f->leader, "backup"), &f->keys);
	container_network_check(cli->conf, &f->network);
	ask_hosts(f);
	*ret_facts = f;
	return 0;
}

void facts_free(struct facts *f)
{
	if (!f)
		return;
	json_decref(f->users);
	json_decref(f->namespaces);
	cluster_view_free(f->view);
	free(f);
}
