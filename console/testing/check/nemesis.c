#include "console/testing/check/nemesis.h"

#include "common/clock.h"
#include "common/proto/fault.h"
#include "console/cluster/control/control.h"
#include "console/testing/faults/fault_tell.h"
#include "console/text/text.h"

#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <time.h>

#define LOOK_MS 500    /* between checks whether the nodes still run */
#define ASK_MS 700     /* for finding the leader */
#define TELL_MS 2000   /* for telling agents about a partition */
#define SPARE_MS 10000 /* the lease of a partition that will be healed lasts this much longer */
#define STEP_MS 20

/* The beginning or the end of a fault. */
struct action {
	uint32_t at_ms;
	uint32_t fault;
	bool is_end;
};

struct nemesis {
	struct nemesis_options o;
	uint32_t actions_n;
	struct action *actions;
	uint32_t *took; /* by fault: the nodes that it affects */
	uint64_t start_ms;
	uint64_t look_ms;
	uint32_t down, paused;	       /* masks of ids */
	const struct plan_fault *open; /* the current partition */
	struct partition partition;    /* the cuts that it makes */
	pthread_t thread;
	bool running;
	atomic_bool stopping, over;
	struct err err; /* belongs to the thread until it is joined */
};

static int by_time(const void *a, const void *b)
{
	const struct action *x = a, *y = b;

	if (x->at_ms != y->at_ms)
		return x->at_ms < y->at_ms ? -1 : 1;
	return y->is_end - x->is_end;
}

int nemesis_new(struct nemesis **ret_nemesis, const struct nemesis_options *o, struct err *e)
{
	const struct fault_plan *plan = o->plan;
	struct nemesis *n = calloc(1, sizeof *n);

	if (n) {
		n->o = *o;
		n->actions = calloc(2 * plan->n + 1, sizeof *n->actions);
		n->took = calloc(plan->n + 1, sizeof *n->took);
	}
	if (!n || !n->actions || !n->took) {
		nemesis_free(n);
		return err_set(e, ERR_NOMEM, "no memory for the faults");
	}
	for (uint32_t i = 0; i < plan->n; i++) {
		const struct plan_fault *f = &plan->faults[i];
		n->actions[n->actions_n++] = (struct action){f->at_ms, i, false};
		if (f->kind != PLAN_RESTART && f->kind != PLAN_INJECT)
			n->actions[n->actions_n++] = (struct action){f->at_ms + f->for_ms, i, true};
	}
	qsort(n->actions, n->actions_n, sizeof *n->actions, by_time);
	*ret_nemesis = n;
	return 0;
}

void nemesis_free(struct nemesis *n)
{
	if (!n)
		return;
	nemesis_stop(n, NULL);
	free(n->actions);
	free(n->took);
	free(n);
}

static uint32_t now_ms(const struct nemesis *n)
{
	return (uint32_t)(clock_mono_ms() - n->start_ms);
}

static void tell(struct nemesis *n, const char *what, uint32_t nodes, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));

static void tell(struct nemesis *n, const char *what, uint32_t nodes, const char *fmt, ...)
{
	struct nemesis_action action = {.at_ms = now_ms(n), .what = what, .nodes = nodes};
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(action.text, sizeof action.text, fmt, ap);
	va_end(ap);
	n->o.tell(n->o.ctx, &action);
}

/* --- finding the targets --- */

struct nemesis_target {
	uint32_t nodes;
	char note[96]; /* " (n2 leads group 1)" */
};

static void find_target(struct nemesis *n, const struct plan_fault *f, struct nemesis_target *ret)
{
	*ret = (struct nemesis_target){.nodes = f->nodes};
	if (!f->leader)
		return;
	uint32_t leader = cluster_ask_leader(&n->o.testbed->cli, f->group, ASK_MS);
	if (!leader) {
		snprintf(ret->note, sizeof ret->note, " (group %u has no leader)", f->group);
		return;
	}
	if (!(f->nodes >> leader & 1))
		ret->nodes = (f->nodes & (f->nodes - 1)) | 1u << leader;
	snprintf(ret->note, sizeof ret->note, " (%s leads group %u)",
		 testbed_node(n->o.testbed, leader)->name, f->group);
}

/* --- faults of links, disks and clocks --- */

/* Nodes that do not answer now are left out. The faults end by their leases. */
static int inject(struct nemesis *n, const struct fault *f, uint32_t for_ms, uint32_t nodes,
		  struct err *e)
{
	const struct cluster_conf *conf = n->o.testbed->cli.conf;
	uint64_t from = (nodes & ~n->down & ~n->paused) >> 1;
	struct fault_spec s = {.conf = conf, .faults_n = 1, .faults = {*f}, .spans_n = 1};
	struct outcomes *o = calloc(1, sizeof *o);

	if (!o)
		return err_set(e, ERR_NOMEM, "no memory for the faults");
	s.faults[0].for_ms = for_ms;
	s.spans[0].from = from;
	s.spans[0].to = fault_forms[f->kind].is_node ? 0 : partition_all(conf->nodes_n);
	int rc = from ? fault_tell_add(&n->o.testbed->cli, &s, TELL_MS, o, e) : 0;
	free(o);
	return rc;
}

static int inject_fault(struct nemesis *n, const struct plan_fault *f,
			const struct nemesis_target *t, struct err *e)
{
	char names[64], what[100];
	int rc = inject(n, &f->inject, f->for_ms, t->nodes, e);

	plan_names(t->nodes, names, sizeof names);
	fault_describe(&f->inject, what, sizeof what);
	tell(n, "inject", t->nodes, "inject %s at %s%s", what, names, t->note);
	return rc;
}

/* --- partitions --- */

/* Nodes that do not answer now are told when they come back. */
static int tell_partition(struct nemesis *n, uint64_t for_ms, struct err *e)
{
	struct outcomes *o = calloc(1, sizeof *o);

	if (!o)
		return err_set(e, ERR_NOMEM, "no memory for the faults");
	int rc = fault_tell_partition(&n->o.testbed->cli, &n->partition, (n->down | n->paused) >> 1,
				      for_ms, TELL_MS, o, e);
	free(o);
	return rc;
}

static int retell_partition(struct nemesis *n, struct err *e)
{
	const struct plan_fault *f = n->open;

	if (!f || now_ms(n) >= f->at_ms + f->for_ms)
		return 0;
	return tell_partition(n, f->at_ms + f->for_ms - now_ms(n) + (f->by_lease ? 0 : SPARE_MS),
			      e);
}

static int cut(struct nemesis *n, const struct plan_fault *f, const struct nemesis_target *t,
	       struct err *e)
{
	char shape[220];

	plan_partition(f, n->o.plan->nodes, t->nodes, &n->partition);
	n->open = f;
	int rc = tell_partition(n, f->for_ms + (f->by_lease ? 0 : SPARE_MS), e);
	partition_describe(&n->partition, n->o.testbed->cli.conf, shape, sizeof shape);
	tell(n, "partition", t->nodes, "partition %s%s", shape, t->note);
	return rc;
}

static int mend(struct nemesis *n, const struct plan_fault *f, struct err *e)
{
	struct outcomes *o;
	struct node_set all = {0};

	n->open = NULL;
	if (f && f->by_lease) {
		tell(n, "heal", f->nodes, "the partition's lease expired");
		return 0;
	}
	if (f) {
		/* Ends only the cuts, not other faults. */
		partition_sides(&n->partition, n->o.testbed->cli.conf->nodes_n, NULL, 0);
		int rc = tell_partition(n, 1, e);
		tell(n, "heal", f->nodes, "heal the partition");
		return rc;
	}
	o = calloc(1, sizeof *o);
	if (!o)
		return err_set(e, ERR_NOMEM, "no memory for the faults");
	int rc = fault_tell_heal(&n->o.testbed->cli, &all, (n->down | n->paused) >> 1, TELL_MS, o,
				 e);
	free(o);
	return rc;
}

/* --- processes --- */

static int signal_nodes(struct nemesis *n, uint32_t nodes, int number, struct err *e)
{
	struct outcomes *o;
	struct node_set set = {0};
	int rc = 0;

	if (!nodes)
		return 0;
	o = calloc(1, sizeof *o);
	if (!o)
		return err_set(e, ERR_NOMEM, "no memory for the faults");
	for (uint32_t id = 1; id <= n->o.testbed->nodes; id++) {
		if (nodes >> id & 1)
			set.nodes[set.n++] = testbed_node(n->o.testbed, id);
	}
	life_signal(&set, number, o);
	for (uint32_t i = 0; i < o->n && rc == 0; i++) {
		if (o->items[i].code)
			rc = err_set(e, ERR_IO, "%s %.300s", o->items[i].node->name,
				     o->items[i].text);
	}
	free(o);
	return rc;
}

static int kill_nodes(struct nemesis *n, const struct plan_fault *f, const struct nemesis_target *t,
		      uint32_t *ret_took, struct err *e)
{
	const struct fault no_sync = {.kind = FAULT_FSYNC_ERROR};
	uint32_t nodes = t->nodes & ~n->down;
	char names[64];

	plan_names(nodes, names, sizeof names);
	int rc = f->by_sync ? inject(n, &no_sync, f->for_ms, nodes, e) : 0;
	/* Set before the action, so that no check takes the nodes for crashed. */
	n->down |= nodes;
	n->paused &= ~nodes;
	if (!f->by_sync)
		rc = signal_nodes(n, nodes, SIGKILL, e);
	*ret_took = nodes;
	tell(n, "kill", nodes, "kill %s%s%s", nodes ? names : "no node, all are down", t->note,
	     f->by_sync ? " by a failing sync" : "");
	return rc;
}

static int start_nodes(struct nemesis *n, uint32_t nodes, struct err *e)
{
	char names[64];

	nodes &= n->down;
	if (!nodes)
		return 0;
	plan_names(nodes, names, sizeof names);
	/* Kill first: an injected sync failure ends an agent only when it next syncs. */
	int rc = signal_nodes(n, nodes, SIGKILL, e);
	if (rc == 0)
		rc = testbed_start(n->o.testbed, nodes, e);
	if (rc) {
		err_wrap(e, "a killed or stopped node did not restart");
		return rc;
	}
	n->down &= ~nodes;
	tell(n, "start", nodes, "start %s", names);
	return retell_partition(n, e);
}

static int pause_nodes(struct nemesis *n, const struct nemesis_target *t, uint32_t *ret_took,
		       struct err *e)
{
	uint32_t nodes = t->nodes & ~n->down & ~n->paused;
	char names[64];

	plan_names(nodes, names, sizeof names);
	int rc = signal_nodes(n, nodes, SIGSTOP, e);
	n->paused |= nodes;
	*ret_took = nodes;
	tell(n, "pause", nodes, "pause %s%s", nodes ? names : "no node, all are down or paused",
	     t->note);
	return rc;
}

static int resume_nodes(struct nemesis *n, uint32_t nodes, struct err *e)
{
	char names[64];

	nodes &= n->paused;
	if (!nodes)
		return 0;
	plan_names(nodes, names, sizeof names);
	int rc = signal_nodes(n, nodes, SIGCONT, e);
	n->paused &= ~nodes;
	tell(n, "resume", nodes, "resume %s", names);
	return rc ? rc : retell_partition(n, e);
}

/* Restarts the target's running nodes gracefully, one at a time, in order of id. */
static int restart_nodes(struct nemesis *n, const struct nemesis_target *t, struct err *e)
{
	uint32_t nodes = t->nodes & ~n->down & ~n->paused, from_ms = now_ms(n);
	char names[64];
	int rc = 0;

	for (uint32_t id = 1; id <= n->o.testbed->nodes && rc == 0; id++) {
		uint32_t one = nodes & 1u << id;
		if (!one || atomic_load(&n->stopping))
			continue;
		n->down |= one;
		rc = testbed_stop(n->o.testbed, one, e);
		if (rc == 0)
			rc = testbed_start(n->o.testbed, one, e);
		if (rc == 0)
			n->down &= ~one;
	}
	plan_names(nodes, names, sizeof names);
	if (rc == 0)
		tell(n, "restart", nodes, "restart %s%s, which took %.1f s", names, t->note,
		     (double)(now_ms(n) - from_ms) / 1000);
	return rc ? err_wrap(e, "a graceful restart") : 0;
}

/* --- the thread --- */

static int begin_fault(struct nemesis *n, uint32_t i, struct err *e)
{
	const struct plan_fault *f = &n->o.plan->faults[i];
	struct nemesis_target t;

	find_target(n, f, &t);
	switch (f->kind) {
	case PLAN_KILL:
		return kill_nodes(n, f, &t, &n->took[i], e);
	case PLAN_PAUSE:
		return pause_nodes(n, &t, &n->took[i], e);
	case PLAN_RESTART:
		return restart_nodes(n, &t, e);
	case PLAN_INJECT:
		return inject_fault(n, f, &t, e);
	case PLAN_PARTITION:
	case PLAN_KINDS:
		break;
	}
	return cut(n, f, &t, e);
}

static int end_fault(struct nemesis *n, uint32_t i, struct err *e)
{
	const struct plan_fault *f = &n->o.plan->faults[i];

	switch (f->kind) {
	case PLAN_KILL:
		return start_nodes(n, n->took[i], e);
	case PLAN_PAUSE:
		return resume_nodes(n, n->took[i], e);
	case PLAN_PARTITION:
		return mend(n, f, e);
	case PLAN_INJECT: /* ends by its lease */
	case PLAN_RESTART:
	case PLAN_KINDS:
		break;
	}
	return 0;
}

/* Reports a failure if an agent has ended by itself, because it met a fatal error or crashed. */
static int look_for_deaths(struct nemesis *n, struct err *e)
{
	struct testbed *t = n->o.testbed;
	struct control_look look;

	if (clock_mono_ms() < n->look_ms)
		return 0;
	n->look_ms = clock_mono_ms() + LOOK_MS;
	for (uint32_t id = 1; id <= t->nodes; id++) {
		const struct conf_node *node = testbed_node(t, id);
		if (n->down >> id & 1)
			continue;
		control_of(node)->look(node, &look);
		if (look.state == CONTROL_DOWN)
			return err_set(e, ERR_CLOSED,
				       "%s exited unexpectedly %.1f s into the run; see its log",
				       node->name, (double)now_ms(n) / 1000);
	}
	return 0;
}

static void sleep_step(void)
{
	nanosleep(&(struct timespec){.tv_nsec = STEP_MS * 1000000L}, NULL);
}

static void *run(void *arg)
{
	struct nemesis *n = arg;
	int rc = 0;

	for (uint32_t i = 0; i < n->actions_n && rc == 0; i++) {
		const struct action *action = &n->actions[i];
		while (rc == 0 && now_ms(n) < action->at_ms && !atomic_load(&n->stopping)) {
			rc = look_for_deaths(n, &n->err);
			sleep_step();
		}
		if (atomic_load(&n->stopping))
			break;
		if (rc == 0)
			rc = action->is_end ? end_fault(n, action->fault, &n->err)
					    : begin_fault(n, action->fault, &n->err);
	}
	while (rc == 0 && now_ms(n) < n->o.plan->duration_ms && !atomic_load(&n->stopping)) {
		rc = look_for_deaths(n, &n->err);
		sleep_step();
	}
	n->err.code = rc;
	atomic_store(&n->over, true);
	return NULL;
}

int nemesis_start(struct nemesis *n, struct err *e)
{
	n->start_ms = clock_mono_ms();
	if (pthread_create(&n->thread, NULL, run, n))
		return err_set(e, ERR_NOMEM, "cannot start a thread");
	n->running = true;
	return 0;
}

bool nemesis_is_over(struct nemesis *n)
{
	return atomic_load(&n->over);
}

int nemesis_stop(struct nemesis *n, struct err *e)
{
	if (!n->running)
		return 0;
	atomic_store(&n->stopping, true);
	pthread_join(n->thread, NULL);
	n->running = false;
	if (n->err.code && e)
		*e = n->err;
	return n->err.code;
}

int nemesis_heal(struct nemesis *n, struct err *e)
{
	int rc = resume_nodes(n, n->paused, e);

	n->open = NULL;
	if (rc == 0)
		rc = start_nodes(n, n->down, e);
	if (rc == 0)
		rc = mend(n, NULL, e);
	return rc;
}
