#include "console/cluster/restart_nodes.h"

#include "console/cluster/admin_lock.h"
#include "console/cluster/deploy.h"
#include "console/cli/cli.h"
#include "console/cluster/control/preflight.h"

#include <stdlib.h>
#include <string.h>

static void only(const struct conf_node *node, struct node_set *ret_set)
{
	ret_set->n = 1;
	ret_set->nodes[0] = node;
}

static struct outcome left_alone(const struct conf_node *node)
{
	return (struct outcome){
		.node = node, .did = "unchanged", .text = "already runs this program"};
}

/* What each node needs, by its position in the set. */
struct restart_plan {
	const struct node_set *set;
	bool new_program;
	bool needed[CONF_NODES_MAX];
	int codes[CONF_NODES_MAX];
	struct err errors[CONF_NODES_MAX];
};

static void bring_program(void *ctx, size_t i)
{
	struct restart_plan *p = ctx;
	enum deploy_need need = DEPLOY_NOTHING;

	p->codes[i] = deploy_next_program(p->set->nodes[i], false, &need, &p->errors[i]);
	p->needed[i] = need != DEPLOY_NOTHING;
}

static void check_node(void *ctx, size_t i)
{
	struct restart_plan *p = ctx;

	p->codes[i] = preflight_restart(p->set->nodes[i], &p->errors[i]);
	p->needed[i] = true;
}

static void drop_program(void *ctx, size_t i)
{
	struct restart_plan *p = ctx;

	if (p->needed[i])
		deploy_drop_next(p->set->nodes[i], NULL);
}

/* Checks that each node would start, with the new program if there is one, while all still run. */
static int plan_all(struct restart_plan *p, struct err *e)
{
	control_each(p->set->nodes, p->set->n, p->new_program ? bring_program : check_node, p);
	for (uint32_t i = 0; i < p->set->n; i++) {
		if (p->codes[i]) {
			*e = p->errors[i];
			return p->codes[i];
		}
	}
	return 0;
}

/* Removes programs that were copied but not installed, so that no later restart installs them. */
static void plan_done(struct restart_plan *p)
{
	if (p->new_program && !cli_interrupted())
		control_each(p->set->nodes, p->set->n, drop_program, p);
	free(p);
}

static int restart_together(struct cli *cli, struct restart_plan *p)
{
	struct outcomes o = {0};
	struct node_set needed = {0};
	struct err e = {0};

	if (plan_all(p, &e))
		return cli_fail(cli, &e);
	for (uint32_t i = 0; i < p->set->n; i++) {
		if (p->needed[i])
			needed.nodes[needed.n++] = p->set->nodes[i];
	}
	const struct control_restart how = {cli_duration_ms(cli, "timeout"), p->new_program};
	if (needed.n && life_restart(cli, &needed, &how, &o, &e))
		return cli_fail(cli, &e);
	for (uint32_t i = 0; i < p->set->n; i++) {
		if (!p->needed[i])
			o.items[o.n++] = left_alone(p->set->nodes[i]);
		p->needed[i] = false;
	}
	outcomes_print(cli, &o);
	return outcomes_code(&o);
}

/* Puts the leader last, so that leadership moves only once. */
static void leader_last(const struct cluster_view *view, struct node_set *set)
{
	const struct cluster_node *leader = cluster_leader(view, 1);

	for (uint32_t i = 0; leader && i + 1 < set->n; i++) {
		if (set->nodes[i] != leader->conf)
			continue;
		set->nodes[i] = set->nodes[i + 1];
		set->nodes[i + 1] = leader->conf;
	}
}

/* Nodes that do not answer are counted as running, because they may be. */
static bool loses_quorum(const struct cluster_view *view, const struct conf_node *node)
{
	unsigned left = 0;

	for (uint32_t i = 0; i < view->n; i++) {
		const struct cluster_node *at = &view->nodes[i];
		left += at->conf != node && at->conf->role == CONF_VOTER &&
			(at->state == NODE_UP || at->state == NODE_UNREACHABLE);
	}
	return node->role == CONF_VOTER && left < cluster_majority(view->conf);
}

/* Waits until the node can be restarted without harm. If it is down already, there is no need to
 * wait. */
static int await_turn(struct cli *cli, const struct conf_node *node, uint64_t timeout_ms,
		      struct cluster_view *view, struct err *e)
{
	bool up = false;
	int rc = cluster_ask(cli, 1000, view, e);

	if (rc)
		return rc;
	for (uint32_t i = 0; i < view->n; i++)
		up |= view->nodes[i].conf == node && view->nodes[i].state == NODE_UP;
	if (up && loses_quorum(view, node))
		rc = err_set(e, ERR_REFUSED, "the cluster would lose its quorum without it");
	cluster_view_done(view);
	if (!up)
		return 0;
	if (rc == 0) {
		rc = life_wait_healthy(cli, timeout_ms, view, e);
		cluster_view_done(view);
	}
	if (rc)
		err_wrap(e, "%s was not restarted", node->name);
	return rc;
}

static int roll_one(struct cli *cli, const struct conf_node *node, bool new_program,
		    struct cluster_view *view, struct outcome *ret_outcome, struct err *e)
{
	const struct control_restart how = {cli_duration_ms(cli, "timeout"), new_program};
	struct node_set set;
	struct outcomes o;
	int rc = admin_lock_renew(e);

	if (rc == 0)
		rc = await_turn(cli, node, how.timeout_ms, view, e);
	if (rc)
		return rc;
	only(node, &set);
	rc = life_restart(cli, &set, &how, &o, e);
	*ret_outcome = o.items[0];
	if (rc || outcomes_code(&o))
		return rc;
	ret_outcome->did = "restarted";
	snprintf(ret_outcome->text, sizeof ret_outcome->text, "restarted, pid %d",
		 (int)ret_outcome->pid);
	return 0;
}

static int restart_rolling(struct cli *cli, struct node_set *set, struct restart_plan *p)
{
	struct cluster_view *view = malloc(sizeof *view);
	struct outcomes o = {0};
	struct err e = {0};
	int rc, code;

	if (!view)
		return EXIT_FAILED;
	rc = cluster_ask(cli, 1000, view, &e);
	if (rc)
		goto out;
	leader_last(view, set);
	cluster_view_done(view);
	if (cli->dry_run) {
		char names[400];
		life_names(set, names, sizeof names);
		printf("would restart %s, one at a time\n", names);
		goto out;
	}
	rc = plan_all(p, &e);
	for (uint32_t i = 0; i < set->n && !rc && !outcomes_code(&o) && !cli_interrupted(); i++) {
		struct outcomes step = {.n = 1, .items[0] = left_alone(set->nodes[i])};
		if (p->needed[i])
			rc = roll_one(cli, set->nodes[i], p->new_program, view, &step.items[0], &e);
		if (rc)
			break;
		p->needed[i] = false;
		o.items[o.n++] = step.items[0];
		/* People see each step when it is done. */
		if (cli->output == OUTPUT_TABLE) {
			outcomes_print(cli, &step);
			fflush(stdout);
		}
	}
	if (rc == 0 && outcomes_code(&o) == 0 && !cli_interrupted()) {
		rc = life_wait_healthy(cli, cli_duration_ms(cli, "timeout"), view, &e);
		cluster_view_done(view);
	}
out:
	free(view);
	if (o.n && cli->output != OUTPUT_TABLE)
		outcomes_print(cli, &o);
	code = outcomes_code(&o);
	if (cli_interrupted())
		return EXIT_INTERRUPTED;
	return rc ? cli_fail(cli, &e) : code;
}

bool restart_consent(struct cli *cli, const struct node_set *set, const char *verb, int *ret_code)
{
	if (cli_flag(cli, "rolling"))
		return true;
	if (!cli->yes && !cli->dry_run && life_loses_quorum(cli->conf, set))
		fprintf(stderr, "'drover %s --rolling' avoids the downtime.\n", verb);
	return life_consent(cli, set, verb, ret_code);
}

int restart_nodes(struct cli *cli, struct node_set *set, const char *verb, bool new_program)
{
	const struct node_set none = {0};
	bool rolling = cli_flag(cli, "rolling");
	struct err e = {0};
	int code;

	if (!restart_consent(cli, set, verb, &code))
		return code;
	if (!cli->dry_run && admin_lock_take(cli->conf, &none, &e))
		return cli_fail(cli, &e);
	if (!cli->dry_run)
		life_record(cli, set, verb);
	struct restart_plan *p = calloc(1, sizeof *p);
	if (p) {
		p->set = set;
		p->new_program = new_program;
		code = rolling ? restart_rolling(cli, set, p) : restart_together(cli, p);
		plan_done(p);
	}
	admin_lock_release();
	return p ? code : EXIT_FAILED;
}
