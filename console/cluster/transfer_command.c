#include "common/client_json.h"
#include "common/clock.h"
#include "common/proto/wire.h"
#include "console/cluster/cluster.h"
#include "console/cluster/members.h"
#include "console/cluster/placement/leaders.h"
#include "console/text/output.h"
#include "console/cli/cli.h"

#define ASK_MS 3000

static const struct flag flags[] = {
	{"group", 'g', FLAG_NUMBER, "N", NULL, "only this group; 0 is meta (default: all)"},
	{"pin", 0, FLAG_BOOL, NULL, NULL, "keep leadership there, and return it after failures"},
	{"unpin", 0, FLAG_BOOL, NULL, NULL, "remove pins and let the cluster place leaders again"},
	{"timeout", 't', FLAG_DURATION, "TIME", "10s", "time limit"},
	{0},
};

static json_t *ask_groups(struct cli *cli)
{
	json_t *groups = NULL;

	for (uint32_t i = 0; i < cli->conf->nodes_n && !groups; i++)
		groups = client_get_json(cli->client, cli->conf->nodes[i].id, RPC_GROUPS, ASK_MS);
	return groups;
}

static int hand_over(struct cli *cli, uint32_t leader, uint32_t group, uint32_t target,
		     struct err *e)
{
	struct buf request, b;

	buf_init(&request, 32);
	buf_init(&b, 4096);
	wire_varint(&request, group);
	wire_varint(&request, target);
	int rc = client_rpc(cli->client, leader, RPC_TRANSFER, buf_slice(&request), ASK_MS, &b, e);
	buf_done(&request);
	buf_done(&b);
	return rc;
}

/* Asks the leader of each group once to hand over. *ret_left: number of groups that the node does
 * not lead yet; *ret_leaderless: those of them without a leader. */
static int round_of(struct cli *cli, const struct conf_node *to, int64_t only, unsigned *ret_left,
		    unsigned *ret_leaderless, struct err *e)
{
	json_t *groups = ask_groups(cli);
	int rc = 0;

	*ret_left = *ret_leaderless = 0;
	if (!groups)
		return err_set(e, ERR_UNREACHABLE, "no node responds");
	if (only >= (int64_t)json_array_size(groups))
		rc = err_set(e, ERR_INVALID, "there is no group %lld: the groups are 0 to %u",
			     (long long)only, cli->conf->shards);
	for (size_t g = 0; g < json_array_size(groups) && rc == 0; g++) {
		uint32_t leader = (uint32_t)json_field_int(json_array_get(groups, g), "leader_id");
		if (only >= 0 && (size_t)only != g)
			continue;
		/* A transfer to the current leader starts the hold during which the balancer leaves
		 * it in place (agent/consensus/balancer.h). Older releases refuse it. */
		if (leader == to->id) {
			int held = hand_over(cli, leader, (uint32_t)g, to->id, NULL);
			*ret_left += held == ERR_BUSY || held == ERR_NOT_LEADER;
			continue;
		}
		++*ret_left;
		if (leader == 0) {
			++*ret_leaderless;
			continue;
		}
		rc = hand_over(cli, leader, (uint32_t)g, to->id, e);
		if (rc == ERR_REFUSED || rc == ERR_AUTH)
			err_wrap(e, "%s", json_field_text(json_array_get(groups, g), "name"));
		else
			rc = 0; /* it is no longer the leader, or hands over already: try again */
	}
	json_decref(groups);
	return rc;
}

static int transfer_to(struct cli *cli, const struct conf_node *to, int64_t only, struct err *e)
{
	uint64_t until_ms = clock_mono_ms() + cli_duration_ms(cli, "timeout");
	unsigned left, leaderless;

	while (!cli_interrupted()) {
		int rc = round_of(cli, to, only, &left, &leaderless, e);
		bool late = clock_mono_ms() >= until_ms;
		/* A leader may not have heard yet that its pin was moved. */
		if (rc == ERR_REFUSED && cli_flag(cli, "pin") && !late)
			rc = 0;
		if (left == 0 || rc)
			return rc;
		if (late && leaderless)
			return err_set(e, ERR_NO_QUORUM,
				       "no leader to hand over in %s; see 'drover status'",
				       leaderless == 1 ? "a group" : "some groups");
		if (late)
			return err_set(e, ERR_TIMEOUT,
				       "%s does not lead %u group%s yet: a node takes leadership "
				       "over once it is up to date",
				       to->name, left, left == 1 ? "" : "s");
		cli_sleep_ms(200);
	}
	return 0;
}

static int pin_to(struct cli *cli, const struct conf_node *to, int64_t only, struct err *e)
{
	int rc = leaders_pin(cli, only, to->name, e);

	if (rc)
		return rc;
	if (transfer_to(cli, to, only, e))
		return err_wrap(e, "the pin is stored");
	/* Pinning again ends the hold that the transfer has started, so that the node's other
	 * groups can move. */
	return leaders_pin(cli, only, to->name, e);
}

static void say(const struct cli *cli, const struct conf_node *to, int64_t only)
{
	const char *pinned = cli_flag(cli, "pin") ? " (pinned)" : "";

	if (cli->output == OUTPUT_JSON)
		output_json(stdout, json_pack("{s:i,s:s,s:s}", "id", (int)to->id, "name", to->name,
					      "did", "leads"));
	else if (cli->output == OUTPUT_TSV)
		printf("id\tname\tdid\n%u\t%s\tleads\n", to->id, to->name);
	else if (only >= 0)
		printf("%s leads group %lld%s\n", to->name, (long long)only, pinned);
	else
		printf("%s leads every group%s\n", to->name, pinned);
}

static int unpin(struct cli *cli, int64_t only)
{
	struct err e = {0};

	if (leaders_pin(cli, only, NULL, &e))
		return cli_fail(cli, &e);
	if (cli->output == OUTPUT_JSON)
		output_json(stdout, json_pack("{s:s}", "did", "unpinned"));
	else if (cli->output == OUTPUT_TSV)
		printf("did\nunpinned\n");
	else if (only >= 0)
		printf("group %lld is not pinned\n", (long long)only);
	else
		printf("no group is pinned\n");
	return EXIT_DONE;
}

static int run_transfer(struct cli *cli)
{
	int64_t only = cli_given(cli, "group") ? cli_number(cli, "group") : -1;
	bool unpins = cli_flag(cli, "unpin");
	struct node_set set;
	struct err e = {0};
	json_t *list = NULL;

	if (unpins && (cli->argc > 0 || cli_flag(cli, "pin")))
		return cli_usage(cli, "--unpin takes neither a node nor --pin");
	if (!unpins && cli->argc == 0)
		return cli_usage(cli, "name exactly one node");
	if (cli_connect(cli))
		return cli_fail(cli, &cli->err);
	if (cli_given(cli, "group") && only < 0)
		return cli_usage(cli, "--group takes 0 to %u", cli->conf->shards);
	/* The current leader may be a member that cluster.ini lacks. */
	if (members_list(cli, &list, &e) == 0)
		json_decref(list);
	if (unpins)
		return unpin(cli, only);
	if (cli_nodes(cli, cli->argc, cli->argv, &set, &e))
		return cli_fail(cli, &e);
	if (set.n != 1)
		return cli_usage(cli, "name exactly one node");
	if ((cli_flag(cli, "pin") ? pin_to : transfer_to)(cli, set.nodes[0], only, &e))
		return cli_fail(cli, &e);
	if (cli_interrupted())
		return EXIT_INTERRUPTED;
	say(cli, set.nodes[0], only);
	return EXIT_DONE;
}

const struct command command_transfer = {
	.name = "transfer",
	.arguments = "[NODE]",
	.arguments_max = 1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT,
	.help = "transfer leadership to a node",
	.details = "There is no downtime: the leader hands over once the node has its whole log. "
		   "The node keeps its groups for 10 minutes (raft.balance_hold_s), and with --pin "
		   "until --unpin. See drover-placement(7).",
	.flags = flags,
	.run = run_transfer,
};
