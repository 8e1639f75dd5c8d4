/* An agent's history, from its statuses to the console's model. */
#include "agent/request/base/status_history.h"
#include "common/json.h"
#include "tests/unit/kits/model_kit.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define HOUR_S 3600
#define GAP_S 1000 /* no status for a minute */
#define PEAK_S 500
#define ELECTION_S 207

static uint64_t time_of(unsigned s)
{
	return MODEL_KIT_BEGIN_US - (HOUR_S - s) * UINT64_C(1000000);
}

static json_t *an_hour(void)
{
	struct status_history *h = status_history_new();
	struct buf b;

	for (unsigned s = 1; s < HOUR_S; s += s == GAP_S ? 60 : 1) {
		json_t *status = json_pack("{s:i,s:f,s:{s:i,s:i},s:[{s:i,s:i}]}", "id", 1,
					   "writes_per_s", s % 2 * 100.0, "commit_us", "count", 1,
					   "p99", s == PEAK_S ? 900000 : 1000, "groups", "group", 1,
					   "term", 1 + (s >= ELECTION_S));
		status_history_add(h, status, s * 1000);
		json_decref(status);
	}

	buf_init(&b, 1u << 20);
	status_history_put(h, 1, HOUR_S * 1000, STATUS_HISTORY_DETAIL, HOUR_S * 1000, &b);
	json_t *samples = json_loads(buf_str(&b), 0, NULL);
	buf_done(&b);
	status_history_free(h);
	return samples;
}

static double value(const struct model *m, enum metric metric, unsigned from_s, unsigned to_s)
{
	double v;

	model_series(m, 0, metric, 1, time_of(from_s), time_of(to_s), 1, &v);
	return v;
}

static void merging_keeps_peaks_terms_rates_and_gaps(void **state)
{
	static struct model_kit kit;
	struct model *m = model_new();
	json_t *samples = an_hour();

	(void)state;
	assert_in_range(json_array_size(samples), 200, 1000);
	model_kit_begin(&kit, m, 3, 1);
	for (size_t i = json_array_size(samples); i-- > 0;) {
		json_t *s = json_array_get(samples, i);
		json_object_set_new(
			s, "at_us",
			json_integer((json_int_t)(MODEL_KIT_BEGIN_US -
						  json_field_count(s, "age_ms") * 1000)));
		model_kit_put(&kit, NEWS_PAST, 1, json_pack("{s:[O]}", "samples", s));
	}

	assert_true(value(m, METRIC_COMMIT_P99_MS, PEAK_S, PEAK_S + 1) == 900);
	assert_true(value(m, METRIC_COMMIT_P99_MS, PEAK_S + 30, GAP_S) == 1);
	assert_true(value(m, METRIC_TERM, 1, ELECTION_S) == 1);
	assert_true(value(m, METRIC_TERM, ELECTION_S, ELECTION_S + 1) == 2);
	assert_true(fabs(value(m, METRIC_WRITES, 300, 900) - 50) < 2);
	for (unsigned s = 0; s < HOUR_S; s++)
		assert_int_equal(model_knows(m, time_of(s)),
				 s > 0 && (s <= GAP_S || s >= GAP_S + 60));
	json_decref(samples);
	model_free(m);
}

static void the_elections_of_all_groups_are_one_event(void **state)
{
	static struct model_kit kit;
	struct model *m = model_new();

	(void)state;
	model_kit_begin(&kit, m, 3, 3);
	model_kit_run(&kit, 1000);
	model_kit_kill(&kit, 1);
	model_kit_stand(&kit, 2);
	model_kit_run(&kit, 200);
	model_kit_log(&kit, 2,
		      "warn  event n2 leads meta from term 4 on: n1 was silent for 0.1 s; no "
		      "writes for 160 ms");
	model_kit_lead(&kit, 2);
	model_kit_run(&kit, 200);
	model_kit_log(&kit, 2,
		      "warn  event n2 leads shard-3 from term 4 on: the process of n1 ended "
		      "without handing over; no writes for 90 ms");
	assert_int_equal(model_events(m), 2);
	assert_string_equal(model_last_failover(m, kit.at_us)->text,
			    "n2 took over from n1 (killed); no writes for 160 ms");

	/* A leader that was restarted knows nothing, but a survivor does. */
	model_kit_run(&kit, 10000);
	model_kit_log(
		&kit, 1,
		"info  event n1 leads meta from term 9 on: no leader since this node started");
	model_kit_log(&kit, 3, "info  event meta has a leader in term 9, 7600 ms after losing n2");
	assert_string_equal(model_last_failover(m, kit.at_us)->text,
			    "n1 took over from n2 (no quorum); no writes for 7600 ms");
	model_free(m);
}

static void a_handover_hides_no_failure_while_the_node_is_down(void **state)
{
	static struct model_kit kit;
	struct model *m = model_new();

	(void)state;
	model_kit_begin(&kit, m, 3, 3);
	model_kit_run(&kit, 1000);
	model_kit_kill(&kit, 1);
	model_kit_log(&kit, 3,
		      "warn  event n3 leads shard-1 from term 4 on: the process of n1 ended "
		      "without handing over; no writes for 90 ms");
	model_kit_run(&kit, 2000);
	model_kit_log(&kit, 2, "info  event n2 leads shard-1 from term 5 on: n3 handed it over");
	assert_string_equal(model_last_failover(m, kit.at_us)->text,
			    "n3 took over from n1 (killed); no writes for 90 ms");

	model_kit_start(&kit, 1);
	model_kit_run(&kit, 1000);
	assert_string_equal(model_last_failover(m, kit.at_us)->text,
			    "n2 took over from n3 (handed over)");
	model_free(m);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(merging_keeps_peaks_terms_rates_and_gaps),
		cmocka_unit_test(the_elections_of_all_groups_are_one_event),
		cmocka_unit_test(a_handover_hides_no_failure_while_the_node_is_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
