#include "console/cluster/placement/leaders.h"

#include "common/proto/legacy.h"
#include "common/proto/member.h"
#include "console/cli/cli.h"
#include "console/text/output.h"

#include <string.h>

#define STATEMENT_BYTES_MAX 512

static int execute(struct cli *cli, struct buf *take_sql, struct err *e)
{
	const struct client_statement s = {.text = buf_slice(take_sql)};
	const struct client_request r = {.mode = SQL_WRITE, .statements = &s, .statements_n = 1};
	struct caller *caller = NULL;
	struct sql_answer answer;
	struct buf body;
	int rc = caller_new(&caller, cli->client, e);

	buf_init(&body, 4096);
	if (rc == 0)
		rc = client_wait(caller, &r, &body, &answer, e);
	if (rc && legacy_lacks_placement(e))
		rc = err_set(e, ERR_UNSUPPORTED,
			     "priorities, zones and pins need drover 0.3.0 or later on every node; "
			     "see 'drover upgrade'");
	caller_free(caller);
	buf_done(&body);
	buf_done(take_sql);
	return rc;
}

int leaders_set_node(struct cli *cli, const char *name, int priority, const char *zone,
		     struct err *e)
{
	struct buf sql;

	buf_init(&sql, STATEMENT_BYTES_MAX);
	buf_printf(&sql, "CLUSTER SET NODE '%s'", name);
	if (priority >= 0)
		buf_printf(&sql, " PRIORITY %d", priority);
	if (zone)
		buf_printf(&sql, " ZONE '%s'", zone);
	return execute(cli, &sql, e);
}

int leaders_pin(struct cli *cli, int64_t group, const char *name, struct err *e)
{
	struct buf sql;

	buf_init(&sql, STATEMENT_BYTES_MAX);
	buf_printf(&sql, "CLUSTER %s ", name ? "PIN" : "UNPIN");
	if (group < 0)
		buf_printf(&sql, "ALL");
	else
		buf_printf(&sql, "GROUP %lld", (long long)group);
	if (name)
		buf_printf(&sql, " TO '%s'", name);
	return execute(cli, &sql, e);
}

static void print_members(const json_t *members, FILE *f, const char *eol)
{
	unsigned n = 0;

	for (size_t i = 0; i < json_array_size(members); i++) {
		const json_t *m = json_array_get(members, i);
		const char *zone = json_field_text(m, "zone");
		int64_t priority = json_field_int(m, "priority");
		bool usual = !json_object_get(m, "priority") || priority == MEMBER_PRIORITY_DEFAULT;
		if ((usual && !zone[0]) || strcmp(json_field_text(m, "role"), "removed") == 0)
			continue;
		fprintf(f, "%s %s", n++ ? "," : "placement:", json_field_text(m, "name"));
		if (zone[0])
			fprintf(f, " in zone %s", zone);
		if (!usual)
			fprintf(f, " with priority %lld", (long long)priority);
	}
	if (n)
		fputs(eol, f);
}

static void print_pins(const struct cluster_view *view, const json_t *groups, FILE *f,
		       const char *eol)
{
	unsigned n = 0;

	for (size_t i = 0; i < json_array_size(groups); i++) {
		const json_t *group = json_array_get(groups, i);
		if (json_field_int(group, "pinned_id"))
			fprintf(f, "%s %s to %s",
				n++ ? "," : "pinned:", json_field_text(group, "name"),
				cluster_node_name(view, json_field_int(group, "pinned_id")));
	}
	if (n)
		fputs(eol, f);
}

static void print_balancer(const struct cluster_view *view, const struct cluster_node *node,
			   FILE *f, const char *eol)
{
	const json_t *placement = json_object_get(node->status, "placement");
	const json_t *pending = json_object_get(placement, "pending");
	char left[32];

	output_uptime(json_field_real(placement, "hold_s"), left, sizeof left);
	if (json_is_false(json_object_get(placement, "balance")))
		fprintf(f, "%s does not balance leaders: raft.balance = no%s", node->conf->name,
			eol);
	else if (json_field_int(placement, "hold_s"))
		fprintf(f, "%s keeps its groups for another %s after a manual transfer%s",
			node->conf->name, left, eol);
	if (!json_is_object(pending))
		return;
	const json_t *group = cluster_group(node, json_field_count32(pending, "group"));
	fprintf(f, "%s waits to hand %s to %s: %s%s", node->conf->name,
		json_field_text(group, "name"),
		cluster_node_name(view, json_field_int(pending, "to_id")),
		json_field_text(pending, "why"), eol);
}

void leaders_print(const struct cluster_view *view, FILE *f, const char *eol)
{
	const struct cluster_node *meta = cluster_leader(view, 0);

	if (meta) {
		print_members(json_object_get(meta->status, "members"), f, eol);
		print_pins(view, json_object_get(meta->status, "groups"), f, eol);
	}
	for (uint32_t i = 0; i < view->n; i++)
		print_balancer(view, &view->nodes[i], f, eol);
}
