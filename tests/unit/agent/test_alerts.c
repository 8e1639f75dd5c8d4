/* Deciders in a simulated cluster, in which the steps of their rounds interleave at random. */
#include "agent/alerts/decider.h"

#include "agent/alerts/payload.h"
#include "common/json.h"
#include "common/prng.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdlib.h>

#define NODES_MAX 5
#define TICK_MS 100
#define ELECTION_MS 1500
#define RECEIVED_MAX 1024
#define EXPECT(condition)                                                                \
	do {                                                                             \
		if (!(condition))                                                        \
			fail_msg("SEED=%u, after %u messages: %s", w.seed, w.received_n, \
				 #condition);                                            \
	} while (0)

struct node {
	bool up, blocked; /* blocked: from the webhook */
	unsigned side;	  /* of a partition */
	unsigned step;	  /* in its round */
	uint64_t round_ms, restart_ms;
	json_t *problems;
	struct alert_survey survey;
	struct decider decider;
	json_t *saved; /* its incidents */
	int64_t saved_digest;
};

static struct {
	unsigned seed, n;
	struct prng random;
	uint64_t now_ms, election_ms;
	struct node nodes[NODES_MAX], *leader;
	bool kills_sender;	   /* once, before it sees the response */
	const struct node *sender; /* of the last message */
	unsigned received_n, duplicates;
	unsigned unshared; /* successes that only a node knew which then went down */
	struct alert_incident received[RECEIVED_MAX]; /* without duplicates */
} w;

static void start(struct node *n)
{
	memset(&n->decider, 0, sizeof n->decider);
	n->decider.self = (uint32_t)(n - w.nodes) + 1;
	n->decider.delay_ms = CONDITION_DELAY_S * 1000;
	incidents_merge_json(&n->decider.incidents, n->saved);
	n->saved_digest = incidents_digest(&n->decider.incidents);
	n->up = true;
	n->step = 0;
	n->restart_ms = 0;
}

static void save(struct node *n)
{
	int64_t digest = incidents_digest(&n->decider.incidents);

	if (digest == n->saved_digest)
		return;
	json_decref(n->saved);
	n->saved = incidents_json(&n->decider.incidents);
	n->saved_digest = digest;
}

/* kind NULL: removes all. The array stays, because surveys borrow it. */
static void set_problem(struct node *n, const char *kind, int about)
{
	if (kind)
		json_array_append_new(n->problems,
				      json_pack("{s:s,s:i}", "kind", kind, "about", about));
	else
		json_array_clear(n->problems);
}

static void repair(void)
{
	for (struct node *n = w.nodes; n < w.nodes + w.n; n++) {
		if (!n->up)
			start(n);
		n->side = 0;
		set_problem(n, NULL, 0);
	}
}

static void block_all(bool blocked)
{
	for (unsigned i = 0; i < w.n; i++)
		w.nodes[i].blocked = blocked;
}

static struct node *any_node(void)
{
	return &w.nodes[prng_below(&w.random, w.n)];
}

static bool reaches(const struct node *a, const struct node *b)
{
	return a->up && b->up && a->side == b->side;
}

static bool can_lead(const struct node *n)
{
	unsigned votes = 0;

	for (unsigned i = 0; i < w.n; i++)
		votes += reaches(n, &w.nodes[i]);
	return votes > w.n / 2;
}

static void elect(void)
{
	struct node *candidate = any_node();

	if (w.leader && !can_lead(w.leader)) {
		w.leader = NULL;
		w.election_ms = w.now_ms + ELECTION_MS;
	}
	if (!w.leader && w.now_ms >= w.election_ms && can_lead(candidate))
		w.leader = candidate;
}

static void share(const struct incidents *from, struct incidents *to)
{
	bool differ = incidents_digest(from) != incidents_digest(to);

	for (size_t i = 0; differ && i < from->n; i++)
		incidents_merge(to, &from->list[i]);
}

static void ask(struct node *n, unsigned i)
{
	struct node *other = &w.nodes[i];
	struct surveyed *m = &n->survey.members[i];

	*m = (struct surveyed){.id = i + 1, .restarting = w.now_ms < other->restart_ms};
	if (!reaches(n, other))
		return;
	m->responds = m->active = true;
	m->leads = other == w.leader;
	m->claims = other->decider.claims;
	m->led = w.leader && reaches(other, w.leader);
	m->problems = other->problems;
	share(&n->decider.incidents, &other->decider.incidents);
	share(&other->decider.incidents, &n->decider.incidents);
}

static bool has_received(const char *id, enum incident_sent sent)
{
	for (unsigned i = 0; i < w.received_n; i++) {
		if (w.received[i].sent == sent && strcmp(w.received[i].id, id) == 0)
			return true;
	}
	return false;
}

static void deliver(struct node *n)
{
	const struct alert_incident *m = &n->decider.message;

	EXPECT(w.received_n < RECEIVED_MAX);
	EXPECT(m->sent == SENT_NOTHING || has_received(m->id, SENT_NOTHING));
	if (has_received(m->id, m->sent))
		w.duplicates++;
	else
		w.received[w.received_n++] = *m;
	w.sender = n;
	n->up = !w.kills_sender;
	w.kills_sender = false;
}

static void step(struct node *n)
{
	if (n->decider.posting && prng_chance(&w.random, 20)) {
		if (!n->blocked)
			deliver(n);
		if (n->up)
			decider_posted(&n->decider, !n->blocked, w.now_ms);
	} else if (n->step == 0 && w.now_ms >= n->round_ms) {
		n->round_ms = w.now_ms + 1000;
		decider_begin(&n->decider, w.now_ms);
		n->step++;
	} else if (n->step > w.n) {
		n->survey.now_ms = w.now_ms;
		n->survey.wall_us = w.now_ms * 1000;
		n->survey.random = prng_next(&w.random);
		n->survey.groups_n = 1;
		n->survey.n = w.n;
		save(n);
		decider_end(&n->decider, &n->survey);
		n->step = 0;
	} else if (n->step) {
		ask(n, n->step++ - 1);
	}
}

static void count_unshared(void)
{
	bool shared = false;

	if (!w.sender || w.sender->up)
		return;
	for (const struct node *n = w.nodes; n < w.nodes + w.n; n++)
		shared |= n->up && !incidents_first_unsent(&n->decider.incidents);
	w.unshared += !shared;
	w.sender = NULL;
}

static void run_s(unsigned seconds)
{
	count_unshared();
	for (unsigned tick = 0; tick < seconds * 1000 / TICK_MS; tick++) {
		w.now_ms += TICK_MS;
		elect();
		for (unsigned i = 0; i < 2 * w.n; i++) {
			struct node *n = any_node();
			if (n->up)
				step(n);
		}
	}
}

static void expect_one_incident(unsigned kind)
{
	EXPECT(w.received_n == 1 && w.received[0].cause.kind == kind);
	repair();
	run_s(120);
	EXPECT(w.received_n == 2 && has_received(w.received[0].id, SENT_FIRING));
	EXPECT(w.duplicates <= w.unshared);
}

/* --- scenarios --- */

static void a_death_with_its_symptoms_is_one_incident(void)
{
	struct node *dead = prng_chance(&w.random, 50) ? w.leader : any_node();

	dead->up = false;
	run_s(30);
	EXPECT(w.received_n == 1 && w.received[0].cause.node == dead->decider.self);
	set_problem(w.leader, "files_missing", 7);
	run_s(400);
	start(dead);
	set_problem(dead, "behind", 0);
	run_s(100);
	expect_one_incident(CONDITION_NODE_DOWN);
}

static void a_restarted_minority_reports_the_lost_quorum(void)
{
	for (unsigned i = 0; i < w.n; i++) {
		w.nodes[i].up = false;
		set_problem(&w.nodes[i], "no_leader", 0);
	}
	for (unsigned i = 0; i < w.n / 2; i++)
		start(any_node());
	run_s(100);
	expect_one_incident(CONDITION_QUORUM_LOST);
}

static void a_problem_outlasts_a_slow_rolling_restart(void)
{
	for (unsigned i = 0; i < w.n; i++)
		set_problem(&w.nodes[i], "certificate", 0);
	for (struct node *n = w.nodes; n < w.nodes + w.n; n++) {
		n->up = false;
		n->restart_ms = w.now_ms + 45000;
		run_s(prng_between(&w.random, 1, 50));
		start(n);
		run_s(2);
	}
	run_s(90);
	expect_one_incident(PROBLEM_CERTIFICATE);
}

static void one_node_that_reaches_the_webhook_is_enough(void)
{
	struct node *full = any_node();

	block_all(true);
	any_node()->blocked = false;
	set_problem(full, "disk_full", 0);
	set_problem(full, "behind", 0);
	run_s(120);
	expect_one_incident(PROBLEM_DISK_FULL);
}

static void a_crash_loop_is_one_incident(void)
{
	struct node *n = any_node();

	for (unsigned i = 0; i < 30; i++) {
		n->up = false;
		run_s(10);
		start(n);
		run_s(3);
	}
	expect_one_incident(CONDITION_NODE_DOWN);
}

static void slow_flapping_is_damped(void)
{
	struct node *n = any_node();

	for (unsigned i = 0; i < 15; i++) {
		n->up = false;
		run_s(30);
		start(n);
		run_s(45);
	}
	EXPECT(w.received_n == 5);
}

static void a_dead_senders_message_is_repeated_with_its_id(void)
{
	for (unsigned i = 0; i < w.n; i++)
		set_problem(&w.nodes[i], "conflicts", 1);
	w.kills_sender = true;
	run_s(90);
	EXPECT(w.duplicates == 1 && w.received_n == 2);
	EXPECT(w.received[1].cause.kind == CONDITION_NODE_DOWN);
}

static void a_long_outage_keeps_the_newest_incidents(void)
{
	block_all(true);
	for (int batch = 0; batch < 5; batch++) {
		for (int i = 0; i < PROBLEMS_MAX; i++)
			set_problem(w.leader, "conflicts", batch * PROBLEMS_MAX + i);
		run_s(25);
		repair();
		run_s(25);
	}
	for (unsigned i = 0; i < w.n; i++)
		start(&w.nodes[i]);
	block_all(false);
	run_s(600);
	EXPECT(w.received_n == 2 * INCIDENTS_MAX && w.duplicates == 0);
	for (unsigned i = 0; i < w.received_n; i++)
		EXPECT(w.received[i].cause.subject >= PROBLEMS_MAX);
}

/* What the receiver takes to be firing. */
static unsigned firing(unsigned kind, uint32_t subject)
{
	unsigned n = 0;

	for (const struct alert_incident *i = w.received; i < w.received + w.received_n; i++)
		n += i->cause.kind == kind && i->cause.subject == subject &&
		     !has_received(i->id, SENT_FIRING);
	return n;
}

static void after_random_faults_the_receiver_knows_the_truth(void)
{
	for (unsigned i = 0; i < 40; i++) {
		struct node *n = any_node();
		if (prng_chance(&w.random, 25))
			n->up = false;
		else if (!n->up)
			start(n);
		n->side = prng_chance(&w.random, 20);
		n->blocked = prng_chance(&w.random, 40);
		set_problem(n, prng_chance(&w.random, 30) ? "diverged" : NULL, 0);
		w.kills_sender = prng_chance(&w.random, 10);
		run_s(prng_below(&w.random, 40));
	}
	w.kills_sender = false;
	block_all(false);
	repair();
	run_s(5);
	struct node *dead = any_node(), *diverged = any_node();
	dead->up = false;
	set_problem(diverged, "diverged", 0);
	run_s(1100);
	EXPECT(!firing(CONDITION_QUORUM_LOST, 0));
	for (const struct node *n = w.nodes; n < w.nodes + w.n; n++) {
		EXPECT((firing(CONDITION_NODE_DOWN, n->decider.self) > 0) == (n == dead));
		EXPECT(n == dead ||
		       (firing(PROBLEM_DIVERGED, n->decider.self) > 0) == (n == diverged));
		EXPECT(n == dead || !incidents_first_unsent(&n->decider.incidents));
	}
}

struct scenario {
	void (*run)(void);
	unsigned seeds;
	unsigned first; /* 0: from SEED */
};

static void run_scenario(void **state)
{
	const struct scenario *s = *state;
	const char *given = getenv("SEED"), *thorough = getenv("THOROUGH");
	unsigned first = s->first ? s->first : given ? (unsigned)atoi(given) : 1;

	for (unsigned i = 0; i < s->seeds * (thorough && *thorough ? 30 : 1); i++) {
		memset(&w, 0, sizeof w);
		w.seed = first + i;
		w.random = (struct prng){w.seed};
		w.n = w.seed % 2 ? 3 : 5;
		for (unsigned k = 0; k < w.n; k++)
			w.nodes[k].problems = json_array();
		repair();
		run_s(5);
		s->run();
		for (unsigned k = 0; k < w.n; k++) {
			json_decref(w.nodes[k].problems);
			json_decref(w.nodes[k].saved);
		}
	}
}

static void a_detail_mentions_nobody(void **state)
{
	const struct alert_incident i = {.cause = {.detail = "<!here> & @all \xc3"}};
	json_t *o = payload_incident("c", "n1", &i);

	(void)state;
	assert_non_null(strstr(json_field_text(o, "text"), "&lt;!here&gt; &amp; @\u200ball"));
	assert_non_null(strstr(json_field_text(o, "detail"), "<!here> & @all"));
	json_decref(o);
}

/* clang-format off */
#define SCENARIO(f, seeds) {#f, run_scenario, NULL, NULL, &(struct scenario){f, seeds, 0}}
#define FINDING(name, f, seed) {name, run_scenario, NULL, NULL, &(struct scenario){f, 1, seed}}
/* clang-format on */

int main(void)
{
	const struct CMUnitTest tests[] = {
		SCENARIO(a_death_with_its_symptoms_is_one_incident, 20),
		SCENARIO(a_restarted_minority_reports_the_lost_quorum, 20),
		SCENARIO(a_problem_outlasts_a_slow_rolling_restart, 20),
		FINDING("a leader stops just after it has opened the incident",
			a_problem_outlasts_a_slow_rolling_restart, 349346),
		SCENARIO(one_node_that_reaches_the_webhook_is_enough, 20),
		SCENARIO(a_crash_loop_is_one_incident, 10),
		SCENARIO(slow_flapping_is_damped, 10),
		SCENARIO(a_dead_senders_message_is_repeated_with_its_id, 20),
		SCENARIO(a_long_outage_keeps_the_newest_incidents, 1),
		SCENARIO(after_random_faults_the_receiver_knows_the_truth, 10),
		cmocka_unit_test(a_detail_mentions_nobody),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
