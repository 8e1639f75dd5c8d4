#include "console/cluster/settings.h"

#include "common/clock.h"
#include "common/durable.h"
#include "common/version.h"
#include "console/cli/cli.h"
#include "console/cluster/control/quote.h"
#include "console/cluster/control/ssh.h"

#include <string.h>

#define ASK_MS 2000
#define STORE_MS 10000
#define SPREAD_MS 5000
#define POLL_MS 50
#define BYTES_MAX 65536
#define CHECKS_LEVEL 5 /* the feature level that brought mysql_checks */

static const json_t *report_of(const struct cluster_node *node)
{
	return json_object_get(node->status, "settings");
}

const json_t *settings_of(const struct cluster_node *node, const char *set)
{
	return json_object_get(report_of(node), set);
}

static const json_t *newest_report(const struct cluster_view *view)
{
	const json_t *newest = NULL;

	for (uint32_t i = 0; i < view->n; i++) {
		const json_t *report = report_of(&view->nodes[i]);
		if (!newest || json_field_int(report, "index") > json_field_int(newest, "index"))
			newest = report;
	}
	return newest;
}

const json_t *settings_stored(const struct cluster_view *view, struct err *e)
{
	const json_t *stored = json_object_get(newest_report(view), "stored");

	if (!stored && view->health == HEALTH_NO_QUORUM)
		err_set(e, ERR_NO_QUORUM, "%s", view->verdict);
	else if (!stored)
		err_set(e, ERR_UNSUPPORTED,
			"cluster-wide settings need drover 0.3.0 on every node; upgrade first");
	return stored;
}

bool settings_reject(const struct cluster_view *view)
{
	const struct cluster_node *leader = cluster_leader(view, 0);

	if (!leader)
		return true;
	const char *checks =
		json_field_text(settings_of(leader, "running"), "transactions.mysql_checks");
	return json_field_int(json_object_get(leader->status, "features"), "level") >=
		       CHECKS_LEVEL &&
	       strcmp(checks, "warn") != 0;
}

static int validate(const struct cluster_view *view, const json_t *stored, json_t *changes,
		    struct err *e)
{
	json_t *values = json_deep_copy(stored);
	int rc = conf_setting_merge(values, changes, e);

	if (rc == 0 && conf_setting_check(NULL, values, e))
		rc = err_wrap(e, "nothing was changed");
	for (const struct cluster_node *n = view->nodes; n < view->nodes + view->n && !rc; n++) {
		const json_t *own = settings_of(n, "overrides");
		/* A conflict that exists already must not block other changes. */
		if (conf_setting_check(own, stored, NULL) == 0 &&
		    conf_setting_check(own, values, e))
			rc = err_wrap(e, "nothing was changed, because of %s's agent.ini",
				      n->conf->name);
	}
	json_decref(values);
	if (rc == ERR_CONFIG)
		rc = e->code = ERR_INVALID;
	return rc;
}

static int try_store(struct cli *cli, const struct cluster_view *view, json_t *changes,
		     int64_t *ret_index, struct err *e)
{
	const struct cluster_node *leader = cluster_leader(view, 0);
	const json_t *stored = settings_stored(view, e);
	struct buf body, response;

	if (!stored || validate(view, stored, changes, e))
		return e->code;
	if (!leader)
		return err_set(e, ERR_NO_QUORUM, "%s", view->verdict);
	if (!report_of(leader))
		return err_set(e, ERR_UNSUPPORTED,
			       "%s is too old for cluster-wide settings; finish the upgrade first",
			       leader->conf->name);
	buf_init(&body, BYTES_MAX);
	buf_init(&response, BYTES_MAX);
	json_t *json = json_pack("{s:o,s:O}", "expect", json_deep_copy(stored), "changes", changes);
	json_put(&body, json);
	json_decref(json);
	int rc = client_rpc(cli->client, leader->conf->id, RPC_CONFIG, buf_slice(&body), STORE_MS,
			    &response, e);
	if (rc == 0) {
		json = json_loads(buf_str(&response), 0, NULL);
		*ret_index = json_field_int(json, "index");
		json_decref(json);
	}
	const char *version = json_string_value(json_object_get(leader->status, "version"));
	if (rc == ERR_INVALID && version && strcmp(version, DROVER_VERSION) != 0)
		err_wrap(e, "finish the upgrade first, since the leader %s runs drover %s",
			 leader->conf->name, version);
	buf_done(&response);
	buf_done(&body);
	return rc;
}

static bool has_spread(struct cli *cli, int64_t index)
{
	struct err ignored;
	struct cluster_view *view = cluster_look(cli, ASK_MS, &ignored);
	bool all = true;

	if (!view)
		return true;
	for (uint32_t i = 0; i < view->n; i++) {
		const struct group_status *meta = node_group(&view->nodes[i], 0);
		all &= !meta || meta->applied >= (uint64_t)index;
	}
	cluster_view_free(view);
	return all;
}

static bool is_transient(int rc)
{
	return rc == ERR_CONFLICT || rc == ERR_NOT_LEADER || rc == ERR_NO_QUORUM ||
	       rc == ERR_BUSY || rc == ERR_CLOSED || rc == ERR_UNREACHABLE ||
	       rc == ERR_UNKNOWN_OUTCOME;
}

int settings_store(struct cli *cli, json_t *changes, struct err *e)
{
	uint64_t deadline_ms = clock_mono_ms() + STORE_MS;
	int64_t index = 0;
	int rc;

	for (;; cli_sleep_ms(POLL_MS)) {
		struct cluster_view *view = cluster_look(cli, ASK_MS, e);
		if (!view)
			return e->code;
		rc = try_store(cli, view, changes, &index, e);
		cluster_view_free(view);
		if (!is_transient(rc) || clock_mono_ms() > deadline_ms)
			break;
	}
	deadline_ms = clock_mono_ms() + SPREAD_MS;
	while (rc == 0 && !has_spread(cli, index) && clock_mono_ms() < deadline_ms)
		cli_sleep_ms(POLL_MS);
	return rc;
}

static int write_copy(const struct conf_node *node, const char *text, struct err *e)
{
	char path[CONF_PATH_MAX + 32];
	struct buf script;

	if (node->control != CONF_CONTROL_SSH) {
		snprintf(path, sizeof path, "%s/data/" SETTING_FILE, node->dir);
		return durable_save(path, slice_str(text), 0600, true, e);
	}
	buf_init(&script, 2 * BYTES_MAX);
	buf_put_text(&script, "umask 077; mkdir -p data && printf %s ");
	quote_word(&script, text);
	buf_put_text(&script, " >data/" SETTING_FILE "\n");
	int rc = ssh_run(node, buf_str(&script), NULL, e);
	buf_done(&script);
	return rc;
}

int settings_install(struct cli *cli, const struct conf_node *node, struct err *e)
{
	struct cluster_view *view = cluster_look(cli, ASK_MS, e);
	struct buf text;
	int rc = 0;

	if (!view)
		return e->code;
	buf_init(&text, BYTES_MAX);
	if (json_object_size(settings_stored(view, NULL)) > 0) {
		json_put(&text, newest_report(view));
		rc = write_copy(node, buf_str(&text), e);
	}
	buf_done(&text);
	cluster_view_free(view);
	return rc;
}

static void print_nodes(const struct cluster_view *view, const struct conf_setting *s,
			const char *set, const char *what, FILE *f, const char *eol)
{
	unsigned count = 0;

	for (const struct cluster_node *n = view->nodes; n < view->nodes + view->n; n++) {
		if (!json_object_get(settings_of(n, set), s->name))
			continue;
		if (count++ == 0)
			fprintf(f, "%s %s %s", s->name, what, n->conf->name);
		else
			fprintf(f, ", %s", n->conf->name);
	}
	if (count)
		fputs(eol, f);
}

/* Prints a note if the setting differs between nodes. Compares the values that will apply after any
 * pending restart, since that is reported separately. */
static void print_difference(const struct cluster_view *view, const struct conf_setting *s, FILE *f,
			     const char *eol)
{
	const char *first = NULL;
	bool differs = false;
	struct buf list;

	buf_init(&list, BYTES_MAX);
	for (const struct cluster_node *n = view->nodes; n < view->nodes + view->n; n++) {
		if (!report_of(n))
			continue;
		const char *value =
			conf_setting_value(s, settings_of(n, "restart"), settings_of(n, "running"));
		bool own = json_object_get(settings_of(n, "overrides"), s->name);
		buf_printf(&list, "%s%s on %s%s", first ? ", " : "", value, n->conf->name,
			   own ? " (agent.ini)" : "");
		first = first ? first : value;
		differs |= strcmp(first, value) != 0;
	}
	if (differs)
		fprintf(f, "%s differs: %s%s", s->name, buf_str(&list), eol);
	buf_done(&list);
}

void settings_print_notes(const struct cluster_view *view, FILE *f, const char *eol)
{
	for (struct conf_setting s = {0}; conf_setting_next(&s);) {
		print_nodes(view, &s, "restart", "needs a restart of", f, eol);
		print_nodes(view, &s, "ignored", "conflicts with agent.ini and is ignored on", f,
			    eol);
		print_difference(view, &s, f, eol);
	}
}
