#include "tests/unit/kits/model_kit.h"

#include "tests/unit/kits/alloc_failure.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <math.h>
#include <stdio.h>
#include <string.h>

#define SECOND_US 1000000ull

struct rig {
	struct model *m;
	struct model_kit k;
};

static int begin(void **state)
{
	struct rig *rig = calloc(1, sizeof *rig);

	rig->m = model_new();
	model_kit_begin(&rig->k, rig->m, 3, 1);
	*state = rig;
	return 0;
}

static int end(void **state)
{
	struct rig *rig = *state;

	model_free(rig->m);
	free(rig);
	return 0;
}

/* How many events there are of that kind; *ret_last: the newest. */
static unsigned events(const struct model *m, enum event_kind kind,
		       const struct model_event **ret_last)
{
	unsigned n = 0;

	for (size_t i = 0; i < model_events(m); i++) {
		if (model_event(m, i)->kind != kind)
			continue;
		*ret_last = model_event(m, i);
		n++;
	}
	return n;
}

static void wanted(const struct model *m, enum event_kind kind, unsigned n, const char *text)
{
	const struct model_event *last = NULL;
	unsigned got = events(m, kind, &last);

	if (got != n || (n && strcmp(last->text, text) != 0))
		fail_msg("%u times %s, the last one '%s'; wanted %u, '%s'", got,
			 event_kind_name(kind), last ? last->text : "", n, text);
}

static void judged(const struct model *m, uint64_t at_us, enum health health, const char *words)
{
	char verdict[600];
	enum health got = model_health(m, at_us, verdict, sizeof verdict);

	if (got != health || !strstr(verdict, words))
		fail_msg("%s: '%s', wanted '%s'", health_name(got), verdict, words);
}

/* --- what has happened --- */

static void a_story_is_told_by_its_events(void **state)
{
	static const struct {
		unsigned s;
		enum event_kind kind;
		const char *text;
	} reported[] = {
		{120, EVENT_DOWN, "n1 is down"},

		{121, EVENT_LEADER, "n2 took over from n1 (down)"},
		{180, EVENT_UP, "n1 is up"},
		{300, EVENT_FAULT, "cut between n1 and n3, 60 s left"},
		{360, EVENT_HEALED, "the cut between n3 and n1, n2 is healed"},
		{540, EVENT_COMMAND, "drover transfer n3"},
		{540, EVENT_LEADER, "n3 took over from n2"},
	};
	struct model *m = model_new();
	size_t at = 0, n = sizeof reported / sizeof reported[0];

	(void)state;
	model_kit_story(m);
	for (size_t i = 0; i < model_events(m) && at < n; i++) {
		const struct model_event *e = model_event(m, i);
		uint64_t s = (e->at_us - MODEL_KIT_BEGIN_US) / SECOND_US;
		if (e->kind == reported[at].kind && strcmp(e->text, reported[at].text) == 0 &&
		    s >= reported[at].s && s <= reported[at].s + 1)
			at++;
	}
	if (at < n)
		fail_msg("not told: %s", reported[at].text);
	assert_true(model_events(m) < 30);
	assert_int_equal(model_events_until(m, MODEL_KIT_BEGIN_US), 0);
	assert_int_equal(model_events_until(m, UINT64_MAX), model_events(m));
	assert_int_equal(model_end_us(m), MODEL_KIT_STORY_END_US);
	model_free(m);
}

static void the_past_is_judged_as_it_was(void **state)
{
	struct model *m = model_new();
	uint64_t at = MODEL_KIT_BEGIN_US;

	(void)state;
	model_kit_story(m);
	judged(m, at + 60 * SECOND_US, HEALTH_HEALTHY, "all 3 nodes are up and n1 leads");
	judged(m, at + 150 * SECOND_US, HEALTH_DEGRADED, "n1 is down");
	judged(m, at + 330 * SECOND_US, HEALTH_DEGRADED,
	       "partitioned for another 30 s: n1, n2 / n3");
	judged(m, at + 599 * SECOND_US, HEALTH_HEALTHY, "n3 leads");
	assert_int_equal(model_leader(m, 1, at + 60 * SECOND_US), 1);
	assert_int_equal(model_leader(m, 1, at + 330 * SECOND_US), 2);
	assert_int_equal(model_leader(m, 0, at + 599 * SECOND_US), 3);
	judged(m, at - 1, HEALTH_DEGRADED, "unknown: no data");
	model_free(m);
}

static void who_has_only_just_been_asked_is_not_missing(void **state)
{
	struct rig *rig = *state;

	judged(rig->m, rig->k.at_us, HEALTH_DEGRADED, "querying the nodes: 0 of 3 have responded");
	model_kit_put(&rig->k, NEWS_STATUS, 2, model_kit_status(&rig->k, 2));
	judged(rig->m, rig->k.at_us, HEALTH_DEGRADED, "querying the nodes: 1 of 3 have responded");
	judged(rig->m, rig->k.at_us + MODEL_STALE_US + 1, HEALTH_NO_QUORUM,
	       "n1, n2, n3 are unreachable");
}

static void without_a_majority_there_is_no_quorum(void **state)
{
	struct rig *rig = *state;

	model_kit_run(&rig->k, 1000);
	model_kit_kill(&rig->k, 1);
	model_kit_pause(&rig->k, 2);
	model_kit_run(&rig->k, 1000);
	judged(rig->m, model_end_us(rig->m), HEALTH_NO_QUORUM, "n1 is down, n2 is paused");
	assert_int_equal(model_leader(rig->m, 1, model_end_us(rig->m)), 0);
	wanted(rig->m, EVENT_PAUSED, 1, "n2 is paused");
	model_kit_resume(&rig->k, 2);
	wanted(rig->m, EVENT_UP, 1, "n2 resumed");
}

static void a_node_that_falls_silent_is_not_believed_for_long(void **state)
{
	struct rig *rig = *state;

	model_kit_run(&rig->k, 1000);
	uint64_t last_us = rig->k.at_us;
	/* Its process runs, as far as anybody can see. */
	rig->k.all[2].state = NODE_PAUSED;
	model_kit_run(&rig->k, 2000);
	assert_true(model_at(rig->m, 1, rig->k.at_us)->reported);
	/* Asked for a moment that no news have reached yet. */
	const struct sample *s = model_at(rig->m, 1, last_us + MODEL_STALE_US + 1);
	assert_false(s->reported);
	assert_int_equal(s->state, NODE_UP);
	wanted(rig->m, EVENT_UNREACHABLE, 0, "");
	model_kit_run(&rig->k, 2000);
	wanted(rig->m, EVENT_UNREACHABLE, 1, "n2 is running, but has not responded for 3 s");
	judged(rig->m, rig->k.at_us, HEALTH_DEGRADED, "n2 is unreachable");
	assert_true(model_at(rig->m, 1, last_us + MODEL_STALE_US - 1)->reported);
	assert_false(model_at(rig->m, 1, last_us + MODEL_STALE_US)->reported);
	/* Who looked at it comes to the same end, which is no news. */
	model_kit_put(&rig->k, NEWS_LOOK, 2,
		      json_pack("{s:s,s:i}", "state", "unreachable", "pid", 4712));
	wanted(rig->m, EVENT_UNREACHABLE, 1, "n2 is running, but has not responded for 3 s");
	rig->k.all[2].state = NODE_UP;
	model_kit_run(&rig->k, 100);
	model_kit_put(&rig->k, NEWS_LOOK, 2, json_pack("{s:s,s:i}", "state", "up", "pid", 4712));
	wanted(rig->m, EVENT_UP, 1, "n2 responds again");
}

static void the_last_words_of_a_killed_node_do_not_revive_it(void **state)
{
	struct rig *rig = *state;

	model_kit_run(&rig->k, 1000);
	json_t *words = model_kit_status(&rig->k, 1);
	model_kit_kill(&rig->k, 1);
	model_kit_put(&rig->k, NEWS_STATUS, 1, words);
	const struct sample *s = model_at(rig->m, 0, rig->k.at_us);
	assert_int_equal(s->state, NODE_DOWN);
	assert_false(s->reported);
	wanted(rig->m, EVENT_UP, 0, "");
	/* Another process is another matter, seen or not. */
	rig->k.all[1].pid += 1;
	model_kit_put(&rig->k, NEWS_STATUS, 1, model_kit_status(&rig->k, 1));
	assert_true(model_at(rig->m, 0, rig->k.at_us)->reported);
	wanted(rig->m, EVENT_UP, 1, "n1 is up");
}

static void a_restart_between_two_looks_is_seen(void **state)
{
	struct rig *rig = *state;

	model_kit_run(&rig->k, 1000);
	model_kit_start(&rig->k, 3);
	wanted(rig->m, EVENT_UP, 1, "n3 was restarted");
	model_kit_run(&rig->k, 1000);
	wanted(rig->m, EVENT_UP, 1, "n3 was restarted");
}

static void a_cut_that_both_ends_tell_is_one(void **state)
{
	struct rig *rig = *state;

	model_kit_run(&rig->k, 500);
	model_kit_cut(&rig->k, 1, 2, 30000);
	model_kit_run(&rig->k, 1000);
	wanted(rig->m, EVENT_FAULT, 1, "cut between n1 and n2, 30 s left");
	const struct link_status *l = sample_link(model_at(rig->m, 1, rig->k.at_us), 1);
	assert_true(l->cut_in && l->cut_out && !l->up);
	assert_null(sample_link(model_at(rig->m, 1, rig->k.at_us), 2));
	model_kit_heal(&rig->k);
	model_kit_run(&rig->k, 200);
	wanted(rig->m, EVENT_HEALED, 1, "the cut between n2 and n1 is healed");
}

static void a_cut_one_way_names_who_is_not_heard(void **state)
{
	struct rig *rig = *state;
	json_t *status = model_kit_status(&rig->k, 1);

	json_object_set_new(status, "faults",
			    json_pack("[{s:s,s:i,s:s,s:i}]", "kind", "cut", "peer_id", 3,
				      "direction", "in", "left_ms", 20000));
	model_kit_put(&rig->k, NEWS_STATUS, 1, status);
	wanted(rig->m, EVENT_FAULT, 1, "one-way cut from n3 to n1, 20 s left");
}

/* It says that it has these faults, and none besides them. */
static void suffers(struct rig *rig, uint32_t node, json_t *take_faults)
{
	json_t *status = model_kit_status(&rig->k, node);

	json_object_set_new(status, "faults", take_faults);
	model_kit_put(&rig->k, NEWS_STATUS, node, status);
}

static json_t *fault(uint32_t peer, const char *text, int left_ms)
{
	return json_pack("{s:s,s:s,s:I,s:i}", "kind", "some", "text", text, "peer_id",
			 (json_int_t)peer, "left_ms", left_ms);
}

static void faults_that_cut_nothing_are_told_as_well(void **state)
{
	struct rig *rig = *state;
	char text[100];

	model_kit_run(&rig->k, 100);
	suffers(rig, 1,
		json_pack("[o,o,o,o]", fault(2, "loss 5%", 9000), fault(3, "loss 5%", 9000),
			  fault(2, "delay 100ms", 8500), fault(3, "delay 100ms", 8500)));
	wanted(rig->m, EVENT_FAULT, 1, "n1 to n2, n3: loss 5%, delay 100ms, 9 s left");
	const struct sample *s = model_at(rig->m, 0, rig->k.at_us);
	assert_int_equal(sample_faults(s, 3, text, sizeof text), 9000);
	assert_string_equal(text, "loss 5%, delay 100ms");

	suffers(rig, 1,
		json_pack("[o,o]", fault(2, "loss 5%", 7000), fault(0, "fsync-stall 300ms", 4000)));
	wanted(rig->m, EVENT_FAULT, 2, "n1 has fsync-stall 300ms, 4 s left");
	wanted(rig->m, EVENT_HEALED, 2, "n1 to n3: no more loss 5%, delay 100ms");
	judged(rig->m, rig->k.at_us, HEALTH_HEALTHY, "2 faults are injected: see");

	/* With its process they end without a word. */
	model_kit_kill(&rig->k, 1);
	wanted(rig->m, EVENT_HEALED, 2, "n1 to n3: no more loss 5%, delay 100ms");
	s = model_at(rig->m, 0, rig->k.at_us);
	assert_int_equal(sample_faults(s, 2, text, sizeof text), 0);
}

static void only_a_copy_of_the_data_is_a_snapshot(void **state)
{
	struct rig *rig = *state;

	model_kit_run(&rig->k, 200);
	rig->k.all[2].snapshot = 5000;
	model_kit_run(&rig->k, 200);
	wanted(rig->m, EVENT_SNAPSHOT, 1, "n2 has a snapshot of shard-1 up to entry 5000");
}

static void a_command_that_fails_says_why(void **state)
{
	struct rig *rig = *state;

	model_kit_command(&rig->k, "kill n2", 0, 10, "n2 was killed");
	wanted(rig->m, EVENT_COMMAND, 1, "drover kill n2");
	model_kit_command(&rig->k, "start n7", 2, 10, "there is no node 'n7'");
	wanted(rig->m, EVENT_COMMAND, 3, "'drover start n7' exited with 2: there is no node 'n7'");
}

/* --- who there is --- */

static json_t *member(int id, const char *role, const char *peer)
{
	char name[16];

	snprintf(name, sizeof name, "n%d", id);
	return json_pack("{s:i,s:s,s:s,s:s,s:s}", "id", id, "name", name, "role", role, "peer",
			 peer, "rpc", "127.0.0.1:7009");
}

static void tell_member(struct rig *rig, int index, json_t *take_member)
{
	json_t *status = model_kit_status(&rig->k, 1);

	json_object_set_new(status, "members_index", json_integer(index));
	json_array_append_new(json_object_get(status, "members"), take_member);
	model_kit_put(&rig->k, NEWS_STATUS, 1, status);
}

static void members_come_change_and_go(void **state)
{
	struct rig *rig = *state;
	struct model *m = rig->m;

	model_kit_run(&rig->k, 4000);
	assert_int_equal(model_nodes(m), 3);
	tell_member(rig, 8, member(9, "learner", "127.0.0.1:9099"));
	wanted(m, EVENT_MEMBER, 1, "n9 joined the cluster as a learner");
	assert_int_equal(model_node_index(m, 9), 3);
	assert_null(model_at(m, 3, UINT64_MAX));
	tell_member(rig, 9, member(9, "voter", "127.0.0.1:9099"));
	wanted(m, EVENT_MEMBER, 2, "n9 is a voter now");
	/* Another node has not heard of that yet. */
	tell_member(rig, 8, member(9, "learner", "127.0.0.1:9099"));
	assert_string_equal(model_node(m, 3)->role, "voter");
	tell_member(rig, 10, member(9, "voter", "127.0.0.1:9100"));
	wanted(m, EVENT_MEMBER, 3, "n9 moved to 127.0.0.1:9100, clients to 127.0.0.1:7009");
	judged(m, model_end_us(m), HEALTH_DEGRADED, "n9 is unreachable");
	tell_member(rig, 11, member(9, "removed", "127.0.0.1:9100"));
	wanted(m, EVENT_MEMBER, 4, "n9 was removed from the cluster");
	assert_int_equal(model_nodes(m), 3);
	assert_string_equal(model_node_name(m, 9), "-");
	/* Of this one there is a past. */
	tell_member(rig, 12, member(3, "removed", "127.0.0.1:9093"));
	assert_int_equal(model_nodes(m), 3);
	assert_string_equal(model_node(m, 2)->role, "removed");
	judged(m, model_end_us(m), HEALTH_HEALTHY, "all 2 nodes are up");
}

static void a_status_without_a_part_keeps_what_was_known(void **state)
{
	struct rig *rig = *state;

	model_kit_run(&rig->k, 1000);
	struct sample before = *model_at(rig->m, 0, rig->k.at_us);
	rig->k.at_us += 100000;
	model_kit_put(&rig->k, NEWS_STATUS, 1,
		      json_pack("{s:f,s:f}", "writes_per_s", 7.5, "uptime_s", 14.0));
	const struct sample *s = model_at(rig->m, 0, rig->k.at_us);
	assert_float_equal(s->writes_per_s, 7.5, 0);
	assert_int_equal(s->groups_n, 2);
	assert_int_equal(s->links_n, 2);
	assert_int_equal(s->pid, 4711);
	assert_int_equal(s->rss_bytes, before.rss_bytes);
	assert_string_equal(s->sync_state, "leader");
	assert_int_equal(sample_group(s, 1)->role, ROLE_LEADER);
	assert_null(sample_group(s, 2));
}

static void a_forged_status_harms_nothing(void **state)
{
	static const char *const texts[] = {
		"{}",
		"{\"groups\":7,\"peers\":{},\"faults\":\"x\",\"members\":1,\"members_index\":99}",
		"{\"groups\":[1,null,{\"group\":-1},{\"group\":40},{\"group\":1,\"term\":-5,"
		"\"applied\":9223372036854775807,\"committed\":-9223372036854775807,\"role\":"
		"\"king\"},{\"group\":1}]}",
		"{\"peers\":[{\"id\":-1},{\"id\":4294967296},{}],\"faults\":[{\"kind\":\"cut\","
		"\"peer_id\":0},{\"kind\":\"cut\",\"peer_id\":77,\"left_ms\":-1}]}",
		"{\"members_index\":100,\"members\":[3,{\"id\":0},{\"id\":65,\"role\":\"\"}]}",
		"{\"pid\":99999999999,\"uptime_s\":\"long\",\"replication\":{\"error\":5}}",
	};
	struct rig *rig = *state;
	char verdict[40];

	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		rig->k.at_us += 100000;
		model_kit_put(&rig->k, NEWS_STATUS, 2, json_loads(texts[i], 0, NULL));
		model_health(rig->m, rig->k.at_us, verdict, sizeof verdict);
	}
	for (enum news_kind kind = NEWS_UNKNOWN; kind <= NEWS_LOAD; kind++) {
		model_kit_put(&rig->k, kind, 0, json_object());
		model_kit_put(&rig->k, kind, 70, json_object());
	}
	for (int id = 100; id < 200; id++)
		model_kit_put(&rig->k, NEWS_STATUS, (uint32_t)id, json_object());
	assert_int_equal(model_nodes(rig->m), CONF_NODES_MAX);
}

/* --- numbers over time --- */

static void graphs_show_gaps_means_and_worst_cases(void **state)
{
	struct rig *rig = *state;
	double v[10];
	uint64_t at = MODEL_KIT_BEGIN_US;

	rig->k.commit_p99_us = 1000;
	model_kit_run(&rig->k, 4000);
	model_kit_kill(&rig->k, 1);
	model_kit_run(&rig->k, 6000);
	model_series(rig->m, 0, METRIC_WRITES, -1, at, at + 10 * SECOND_US, 10, v);
	assert_true(v[1] > 370 && v[1] < 430);
	assert_true(isnan(v[5]) && isnan(v[9]));
	model_series(rig->m, 0, METRIC_COMMIT_P99_MS, -1, at, at + 4 * SECOND_US, 1, v);
	assert_true(v[0] > 1.1 && v[0] <= 1.2);
	model_series(rig->m, 1, METRIC_TERM, 1, at, at + 10 * SECOND_US, 10, v);
	assert_float_equal(v[3], 3, 0);
	/* Finer than the samples: what was known before; and nothing of the future. */
	model_series(rig->m, 1, METRIC_RSS, -1, at + 5000000, at + 5100000, 10, v);
	assert_float_equal(v[0], v[9], 0);
	assert_false(isnan(v[0]));
	model_series(rig->m, 1, METRIC_RSS, -1, at + 20 * SECOND_US, at + 21 * SECOND_US, 1, v);
	assert_true(isnan(v[0]));
	/* 400 rows of 640 bytes a second, and a byte each way each ms. */
	model_series(rig->m, 0, METRIC_NETWORK, -1, at + SECOND_US, at + 3 * SECOND_US, 1, v);
	assert_float_equal(v[0], 400 * 640 + 2000, 1);
}

static void what_did_not_happen_took_no_time(void **state)
{
	struct rig *rig = *state;
	uint64_t at = MODEL_KIT_BEGIN_US;
	double v[1];

	model_kit_run(&rig->k, 1000);
	rig->k.writes_per_s = 0;
	model_kit_run(&rig->k, 4000);
	for (enum metric metric = METRIC_COMMIT_P50_MS; metric <= METRIC_SYNC_P99_MS; metric++) {
		bool is_lag = metric == METRIC_LAG_MS || metric == METRIC_LAG_ENTRIES;
		model_series(rig->m, 0, metric, -1, at, at + SECOND_US, 1, v);
		assert_false(isnan(v[0]));
		model_series(rig->m, 0, metric, -1, at + 3 * SECOND_US, at + 4 * SECOND_US, 1, v);
		assert_int_equal(isnan(v[0]) != 0, !is_lag);
	}
}

static void hours_are_kept_without_losing_peaks_or_the_newest_minute(void **state)
{
	struct rig *rig = *state;
	unsigned tenths = 0;
	double v[100];

	for (unsigned minute = 0; minute < 60; minute++) {
		model_kit_run(&rig->k, 59900);
		rig->k.commit_p99_us = minute == 7 ? 900000 : 2000;
		model_kit_run(&rig->k, 100);
		rig->k.commit_p99_us = 2000;
	}
	uint64_t end_us = model_end_us(rig->m);
	model_series(rig->m, 0, METRIC_COMMIT_P99_MS, -1, MODEL_KIT_BEGIN_US, end_us, 60, v);
	assert_true(v[7] > 700 || v[8] > 700);
	assert_true(v[3] < 3 && v[30] < 3);
	const struct sample *before = NULL;
	for (uint64_t at = end_us - 59 * SECOND_US; at <= end_us; at += 100000) {
		const struct sample *s = model_at(rig->m, 0, at);
		tenths += s != before;
		before = s;
	}
	assert_int_equal(tenths, 591);
}

/* --- lines and entries --- */

static void lines_keep_their_numbers(void **state)
{
	struct rig *rig = *state;
	struct model *m = rig->m;

	assert_int_equal(model_lines_first(m), 0);
	assert_int_equal(model_lines_last(m), 0);
	model_kit_log(&rig->k, 2, "warn  raft  it is late");
	const struct log_line *l = model_line(m, 1);
	assert_int_equal(l->at_us, MODEL_KIT_BEGIN_US);
	assert_int_equal(l->level, LOG_WARN);
	assert_int_equal(l->part_n, 4);
	assert_memory_equal(l->part, "raft", 4);
	assert_string_equal(l->text, "it is late");
	rig->k.at_us += SECOND_US;
	model_kit_put(&rig->k, NEWS_LOG, 2, json_pack("{s:s}", "line", "  at line 7"));
	l = model_line(m, 2);
	assert_int_equal(l->at_us, MODEL_KIT_BEGIN_US);
	assert_int_equal(l->level, LOG_WARN);
	assert_string_equal(l->text, "  at line 7");
	assert_int_equal(model_lines_until(m, MODEL_KIT_BEGIN_US), 1);
	assert_int_equal(model_lines_until(m, MODEL_KIT_BEGIN_US - 1), 0);
	for (unsigned i = 0; i < MODEL_LINES_MAX; i++)
		model_kit_log(&rig->k, 1, "info  main  more");
	assert_int_equal(model_lines_first(m), 3);
	assert_int_equal(model_lines_last(m), MODEL_LINES_MAX + 2);
	assert_null(model_line(m, 2));
	assert_non_null(model_line(m, 3));
	assert_null(model_line(m, MODEL_LINES_MAX + 3));
}

static void the_newest_entries_stay(void **state)
{
	struct rig *rig = *state;

	for (int i = 0; i < MODEL_ENTRIES_MAX + 10; i++)
		model_kit_entry(&rig->k, 1, i, "Ada");
	assert_int_equal(model_entries(rig->m), MODEL_ENTRIES_MAX);
	const struct entry_line *e = model_entry(rig->m, 0);
	assert_int_equal(json_field_int(json_object_get(e->change, "key"), "id"), 10);
	assert_int_equal(e->group, 1);
	assert_int_equal(e->index, 5090);
	assert_int_equal(model_entries_until(rig->m, rig->k.at_us), MODEL_ENTRIES_MAX);
}

static void without_memory_news_are_left_out(void **state)
{
	bool failed = true;

	(void)state;
	for (unsigned after = 0; failed; after++) {
		alloc_failure_at(after);
		struct model *m = model_new();
		if (m) {
			struct model_kit k = {0};
			model_kit_begin(&k, m, 3, 1);
			model_kit_run(&k, 300);
			model_kit_log(&k, 1, "info  main  more");
			model_kit_entry(&k, 1, 1, "Ada");
			model_kit_command(&k, "kill n1", 0, 1, "");
			model_kit_kill(&k, 1);
			char verdict[100];
			model_health(m, k.at_us, verdict, sizeof verdict);
			model_free(m);
		}
		failed = alloc_failure_end();
	}
}

int main(void)
{
#define WITH_CLUSTER(test) cmocka_unit_test_setup_teardown(test, begin, end)
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_story_is_told_by_its_events),
		cmocka_unit_test(the_past_is_judged_as_it_was),
		WITH_CLUSTER(who_has_only_just_been_asked_is_not_missing),
		WITH_CLUSTER(without_a_majority_there_is_no_quorum),
		WITH_CLUSTER(a_node_that_falls_silent_is_not_believed_for_long),
		WITH_CLUSTER(the_last_words_of_a_killed_node_do_not_revive_it),
		WITH_CLUSTER(a_restart_between_two_looks_is_seen),
		WITH_CLUSTER(a_cut_that_both_ends_tell_is_one),
		WITH_CLUSTER(a_cut_one_way_names_who_is_not_heard),
		WITH_CLUSTER(faults_that_cut_nothing_are_told_as_well),
		WITH_CLUSTER(only_a_copy_of_the_data_is_a_snapshot),
		WITH_CLUSTER(a_command_that_fails_says_why),
		WITH_CLUSTER(members_come_change_and_go),
		WITH_CLUSTER(a_status_without_a_part_keeps_what_was_known),
		WITH_CLUSTER(a_forged_status_harms_nothing),
		WITH_CLUSTER(graphs_show_gaps_means_and_worst_cases),
		WITH_CLUSTER(what_did_not_happen_took_no_time),
		WITH_CLUSTER(hours_are_kept_without_losing_peaks_or_the_newest_minute),
		WITH_CLUSTER(lines_keep_their_numbers),
		WITH_CLUSTER(the_newest_entries_stay),
		cmocka_unit_test(without_memory_news_are_left_out),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
