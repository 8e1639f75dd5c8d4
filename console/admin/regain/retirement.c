#include "console/admin/regain/retirement.h"

#include "common/clock.h"
#include "common/file.h"
#include "common/tls/former.h"
#include "console/admin/regain/admin_dir.h"
#include "console/cli/cli.h"
#include "console/cli/event.h"
#include "console/cluster/control/quote.h"
#include "console/cluster/control/ssh.h"
#include "console/cluster/keys.h"
#include "console/cluster/status_proxies.h"
#include "console/cluster/status_upkeep.h"
#include "console/proxy/install/installed.h"

#include <string.h>

#define ASK_MS 5000
#define AWAIT_MS 30000
#define LOOK_MS 200
#define PEM_END "-----END CERTIFICATE-----\n"

/* Says on stderr why the user may depend on the old authority. Returns true for such a proxy. */
static bool blocks(const struct cluster_conf *c, const json_t *user, const json_t *reports,
		   const char *authority)
{
	const char *name = json_field_text(user, "name");
	bool running = false, old = false;
	char file[LINK_NAME_MAX + 16];

	for (size_t i = 0; i < json_array_size(reports); i++) {
		const json_t *r = json_array_get(reports, i);
		if (strcasecmp(json_field_text(r, "name"), name))
			continue;
		running = true;
		old |= strcmp(json_field_text(r, "authority"), authority) != 0;
	}
	bool unknown = !running && strcmp(json_field_text(user, "role"), "proxy") == 0;
	snprintf(file, sizeof file, "keys/%s.crt", name);
	if (old)
		fprintf(stderr, "the proxy %s has a certificate of the old CA\n", name);
	else if (unknown)
		fprintf(stderr, "the proxy %s is not running, so its CA is unknown\n", name);
	else if (!running && !file_exists_in(c->dir, file))
		fprintf(stderr,
			"the user %s has no certificate of the new CA ('drover key rotate %s')\n",
			name, name);
	return old || unknown;
}

static int check_users(struct cli *cli, const char *ca, bool force, struct err *e)
{
	const struct former_issuer authority = former_issuer_of(ca);
	struct cluster_view *view = cluster_look(cli, ASK_MS, e);
	json_t *users = NULL;
	bool blocked = false;

	if (!view)
		return e->code;
	json_t *reports = status_proxies_json(view);
	int rc = keys_users(cli, &users, e);
	for (size_t i = 0; i < json_array_size(users); i++)
		blocked |= blocks(cli->conf, json_array_get(users, i), reports, authority.hex);
	json_decref(users);
	json_decref(reports);
	cluster_view_free(view);
	if (rc || !blocked || force)
		return rc;
	return err_set(e, ERR_REFUSED,
		       "proxies would lose the cluster; run 'drover key rotate NAME' for each, or "
		       "use --force");
}

static int retire_on(const struct cluster_conf *c, const struct conf_node *node, const char *ca,
		     struct err *e)
{
	struct buf script;

	if (admin_dir_has(c, node->id, "ca.crt") &&
	    cert_save(admin_dir_path(c, node->id, "ca.crt").text, ca, e))
		return e->code;
	if (node->removed || conf_is_here(node) || admin_dir_has(c, node->id, ADMIN_DIR_UNFINISHED))
		return 0;
	if (node->control != CONF_CONTROL_SSH) {
		fprintf(stderr, "%s: copy %s to its directory, and delete former.* there\n",
			node->name, c->tls.ca);
		return 0;
	}
	buf_init(&script, 2 * CERT_CHAIN_MAX);
	buf_put_text(&script,
		     "rm -f " FORMER_CERT "* " FORMER_KEY " " FORMER_MEMBERS " && printf %s ");
	quote_word(&script, ca);
	buf_put_text(&script,
		     " >ca.crt.next && sync ca.crt.next && mv -f ca.crt.next ca.crt && sync .\n");
	int rc = ssh_run(node, buf_str(&script), NULL, e);
	buf_done(&script);
	return rc;
}

/* A host that is down does not keep the old authority alive on the others. */
static int retire_everywhere(struct cli *cli, const char *ca, struct err *e)
{
	const struct cluster_conf *c = cli->conf;
	const char *where;
	struct err why;
	int rc = 0;

	for (uint32_t i = 0; i < c->nodes_n + c->proxies_n; i++) {
		if (i < c->nodes_n ? retire_on(c, &c->nodes[i], ca, &why)
				   : installed_renew(cli, &c->proxies[i - c->nodes_n], CERT_S,
						     &where, &why)) {
			fprintf(stderr, "%s\n", why.text);
			rc = err_set(e, why.code,
				     "some hosts still trust the old CA; repeat the command");
		}
	}
	return rc;
}

static int await_nodes(struct cli *cli, struct err *e)
{
	for (uint64_t until_ms = clock_mono_ms() + AWAIT_MS; clock_mono_ms() < until_ms;
	     cli_sleep_ms(LOOK_MS)) {
		struct cluster_view *view = cluster_look(cli, ASK_MS, e);
		if (!view)
			return e->code;
		bool overlaps = status_upkeep_overlaps(view);
		cluster_view_free(view);
		if (!overlaps)
			return 0;
	}
	return err_set(e, ERR_TIMEOUT,
		       "a node still uses the old CA; see 'drover logs', and repeat the command");
}

int retirement_run(struct cli *cli, bool force, struct err *e)
{
	const struct cluster_conf *c = cli->conf;
	char ca[CERT_CHAIN_MAX], own[CERT_CHAIN_MAX];

	if (!admin_dir_has(c, 0, "keys/" FORMER_MEMBERS))
		return err_set(e, ERR_NOT_FOUND, "%s has no old CA from 'drover regain'", c->dir);
	if (admin_dir_has(c, 0, ADMIN_DIR_UNFINISHED))
		return err_set(e, ERR_REFUSED, "'drover regain' has not finished; repeat it first");
	if (cert_load(c->tls.ca, ca, e) || cert_load(c->tls.cert, own, e))
		return e->code;
	char *end = strstr(ca, PEM_END);
	if (!end || strcmp(former_issuer_of(ca).hex, former_issuer_of(own).hex))
		return err_set(e, ERR_CONFIG, "the new CA must be the first in %s", c->tls.ca);
	end[strlen(PEM_END)] = 0;
	int rc = check_users(cli, ca, force, e);
	if (rc || cli->dry_run)
		return rc;
	if (!cli_confirm(cli, "Users, and MySQL and HTTPS clients, that have only the old ca.crt "
			      "will no longer connect."))
		return err_set(e, ERR_REFUSED, "nothing was changed");
	if (cert_save(c->tls.ca, ca, e) || retire_everywhere(cli, ca, e) || await_nodes(cli, e))
		return e->code;
	event_record(cli, "retired the old CA");
	return admin_dir_delete(c, 0, "keys/" FORMER_MEMBERS, e);
}
