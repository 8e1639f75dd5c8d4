#include "console/admin/deploy/upgrade_proxies.h"

#include "common/config/conf_proxy.h"
#include "console/cli/cli.h"
#include "console/cluster/admin_lock.h"
#include "console/cluster/lifecycle.h"
#include "console/proxy/install/installed.h"

#include <string.h>

/* Removes the proxies from the arguments. */
static int choose(struct cli *cli, bool *ret_chosen)
{
	int n = 0;

	for (int i = 0; i < cli->argc; i++) {
		const struct conf_proxy *p = conf_proxy_find(cli->conf, cli->argv[i]);
		if (p && !site_of(p))
			return cli_usage(cli,
					 "drover does not control %s; replace its program or image "
					 "where it runs",
					 p->host.name);
		for (uint32_t k = 0; k < cli->conf->proxies_n; k++)
			ret_chosen[k] |=
				p == &cli->conf->proxies[k] || strcmp(cli->argv[i], "all") == 0;
		if (!p)
			cli->argv[n++] = cli->argv[i];
	}
	cli->argc = n;
	return EXIT_DONE;
}

static int upgrade_one(struct cli *cli, const struct conf_proxy *p)
{
	struct outcomes o = {.n = 1};
	struct err e = {0};

	if (cli_interrupted())
		return EXIT_INTERRUPTED;
	if (!cli->dry_run && admin_lock_take(cli->conf, &(struct node_set){0}, &e))
		return cli_fail(cli, &e);
	installed_upgrade(cli, p, cli_text(cli, "image"), &o.items[0]);
	admin_lock_release();
	outcomes_print(cli, &o);
	return outcomes_code(&o);
}

int upgrade_with_proxies(struct cli *cli,
			 int (*upgrade_nodes)(struct cli *cli, struct node_set *set))
{
	bool chosen[CONF_PROXIES_MAX] = {0};
	struct outcomes all = {0};
	int code = choose(cli, chosen);

	if (code)
		return code;
	if (cli->output != OUTPUT_TABLE)
		outcomes_collect(&all);
	if (cli->argc)
		code = life_run(cli, upgrade_nodes);
	for (uint32_t i = 0; i < cli->conf->proxies_n; i++) {
		if (!chosen[i])
			continue;
		if (code && !cli->dry_run) {
			fprintf(stderr, "%s: not upgraded\n", cli->conf->proxies[i].host.name);
			continue;
		}
		int own = upgrade_one(cli, &cli->conf->proxies[i]);
		code = code ? code : own;
	}
	outcomes_collect(NULL);
	if (all.n)
		outcomes_print(cli, &all);
	return code;
}
