/* What happens over time in a load test: outages, stages of several workers, and progress lines. */
#include "console/testing/load/result/outages.h"
#include "console/testing/load/report/aggregate_page.h"
#include "console/testing/load/run/roll.h"
#include "console/testing/load/run/watch.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

static struct result_phase phase;

/* Connections that each take `request_ms` for a request, all in step, and a server that stands
 * still from `from_ms` to `to_ms`. */
static void simulate(uint32_t connections, uint64_t request_ms, uint64_t from_ms, uint64_t to_ms,
		     uint64_t end_ms)
{
	static struct outages o;
	uint64_t worked_ms = 0;

	o = (struct outages){0};
	for (uint64_t ms = 0; ms <= end_ms; ms += 10) {
		outages_look(&o, ms * 1000, worked_ms / request_ms * connections, connections);
		worked_ms += ms >= from_ms && ms < to_ms ? 0 : 10;
	}
	result_phase_done(&phase);
	outages_put(&o, 1, &phase);
}

static void a_standstill_is_an_outage(void **state)
{
	(void)state;
	simulate(64, 10, 4000, 7000, 10000);
	assert_int_equal(phase.events_n, 1);
	assert_int_equal(phase.events[0].from_ms, 4000);
	assert_int_equal(phase.events[0].to_ms, 7010);
	simulate(8, 10, 4000, 99000, 10000);
	assert_int_equal(phase.events_n, 1);
	assert_int_equal(phase.events[0].to_ms, 10000);
	simulate(8, 10, 0, 99000, 10000);
	assert_int_equal(phase.events_n, 1);
	simulate(8, 10, 4000, 4900, 10000);
	assert_int_equal(phase.events_n, 0);
}

static void slow_requests_are_none(void **state)
{
	(void)state;
	for (uint32_t connections = 1; connections <= 64; connections *= 4) {
		for (uint64_t rounds = 1; rounds < 10; rounds++) {
			simulate(connections, 2000, 0, 0, rounds * 2000);
			assert_int_equal(phase.events_n, 0);
		}
	}
	simulate(4, 2000, 20000, 60000, 80000);
	assert_int_equal(phase.events_n, 1);
}

static void outages_of_workers_are_joined_and_the_longest_are_kept(void **state)
{
	(void)state;
	result_phase_done(&phase);
	result_phase_event(&phase, (struct result_event){RESULT_OUTAGE, 5000, 7000, 1});
	result_phase_event(&phase, (struct result_event){RESULT_OUTAGE, 1000, 3000, 1});
	result_phase_event(&phase, (struct result_event){RESULT_RESTART, 2000, 2000, 3});
	result_phase_event(&phase, (struct result_event){RESULT_OUTAGE, 2500, 5500, 2});
	assert_int_equal(phase.events_n, 2);
	assert_memory_equal(&phase.events[0],
			    (&(struct result_event){RESULT_OUTAGE, 1000, 7000, 0}),
			    sizeof phase.events[0]);
	for (uint32_t i = 1; i <= 100; i++)
		result_phase_event(&phase, (struct result_event){RESULT_OUTAGE, i * 10000,
								 i * 10000 + 1000 + i, 1});
	assert_int_equal(phase.events_n + phase.events_omitted, 102);
	assert_int_equal(phase.events[1].type, RESULT_RESTART);
	assert_int_equal(phase.events[2].to_ms - phase.events[2].from_ms, 1039);
}

static struct result *outage_result(void)
{
	struct result *r = calloc(1, sizeof *r);

	snprintf(r->worker, sizeof r->worker, "worker-1");
	r->mixed.present = true;
	r->mixed.duration_ms = 7000;
	for (uint32_t s = 1; s <= 7; s++) {
		struct result_interval i = {.at_ms = s * 1000, .counts.errors = 5};
		if (s < 3 || s > 5)
			i = (struct result_interval){s * 1000, {.ops = 9}, 500, 900, 900, 0};
		result_phase_interval(&r->mixed, &i);
		result_counts_add(&r->mixed.counts, &i.counts);
	}
	result_phase_event(&r->mixed, (struct result_event){RESULT_OUTAGE, 2000, 5000, 1});
	hist_add(&result_phase_kind(&r->mixed, "<b>order</b>")->latency, 700);
	return r;
}

static void an_outage_has_no_latency_in_json_or_on_the_page(void **state)
{
	struct result *r = outage_result(), *read;
	struct aggregate *a = aggregate_new();
	json_t *json = result_json(r);
	json_t *intervals = json_object_get(json_object_get(json, "mixed"), "intervals");
	struct buf b;

	(void)state;
	assert_true(json_is_null(json_object_get(json_array_get(intervals, 3), "p99_ms")));
	assert_int_equal(result_from_json(&read, json, NULL), 0);
	aggregate_put(a, read, NULL);
	aggregate_add_up(a);
	buf_init(&b, 1 << 20);
	aggregate_page(&b, a, &(struct limits){0}, false);
	const char *page = buf_str(&b), *line = strstr(page, "<polyline class=line2");
	assert_non_null(strstr(line + 1, "<polyline class=line2"));
	assert_non_null(strstr(page, "<rect class=outage"));
	assert_non_null(strstr(page, "4.00 s: no operation ended"));
	assert_non_null(strstr(page, "Errors per second"));
	assert_non_null(strstr(page, ">2.00 s</td><td class=n>3.00 s</td><td>15 errors<"));
	assert_non_null(strstr(page, "&lt;b&gt;order"));
	buf_done(&b);
	aggregate_free(a);
	json_decref(json);
	result_free(r);
}

static void a_stage_counts_only_if_all_workers_completed_it(void **state)
{
	static struct roll r;
	uint32_t one, two;

	(void)state;
	result_phase_done(&phase);
	phase.present = true;
	phase.counts.ops = 50;
	roll_init(&r, 2, 5000, 0, NULL);
	roll_come(&r, "worker-1", 0, &one, NULL);
	roll_come(&r, "worker-2", 0, &two, NULL);
	roll_stage(&r, one, 0, 0, NULL);
	assert_int_equal(roll_next_stage(&r), 0);
	roll_stage(&r, two, 0, 0, NULL);
	assert_int_equal(roll_next_stage(&r), 2);
	/* The second worker is restarted. */
	roll_stage(&r, one, 1, 100, &phase);
	roll_stage(&r, two, 0, 0, NULL);
	assert_int_equal(roll_next_stage(&r), 2);
	assert_int_equal(r.stages.n, 0);
	/* The first loses its connection, and says the same again. */
	roll_stage(&r, one, 2, 100, &phase);
	roll_go(&r, one, 0);
	roll_stage(&r, two, 2, 100, &phase);
	assert_int_equal(roll_next_stage(&r), 0);
	roll_stage(&r, one, 2, 100, &phase);
	assert_int_equal(roll_next_stage(&r), 2);
	assert_int_equal(r.stages.n, 1);
	assert_int_equal(r.stages.items[0].counts.ops, 100);
	/* The second fails for good. */
	roll_stage(&r, one, 3, 200, &phase);
	roll_give_up(&r, two, "gone");
	assert_int_equal(roll_next_stage(&r), 1);
	assert_int_equal(r.stages.n, 1);
	roll_done(&r);
}

static void report_rows(struct roll *r, uint32_t worker, uint32_t at_ms, uint64_t rows)
{
	static struct result report;
	struct result_interval i = {.at_ms = at_ms, .counts = {.rows = rows, .ops = 1}};

	report.populate = (struct result_phase){
		.present = true, .counts = i.counts, .intervals = &i, .intervals_n = 1};
	roll_report(r, worker, &report);
}

static void progress_does_not_depend_on_when_workers_report(void **state)
{
	static struct roll r;
	struct aggregate *before = NULL;
	uint32_t one, two;
	char line[400];

	(void)state;
	roll_init(&r, 2, 5000, 0, NULL);
	roll_come(&r, "worker-1", 0, &one, NULL);
	roll_come(&r, "worker-2", 0, &two, NULL);
	/* Both write 100 rows a second. One reports every 5 s, the other in pairs. */
	for (uint32_t s = 1; s <= 20; s++) {
		if (s % 5 == 0)
			report_rows(&r, one, s * 1000, 500);
		for (uint32_t k = s - 1; s % 2 == 0 && k <= s; k++)
			report_rows(&r, two, k * 1000, 100);
		struct aggregate *now = roll_copy(&r);
		watch_line(before, now, 0, 0, line, sizeof line);
		if (s % 5 && s % 2)
			assert_string_equal(line, "");
		else
			assert_non_null(strstr(line, s < 5 ? "rows/s 100 " : "rows/s 200 "));
		aggregate_free(before);
		before = now;
	}
	aggregate_free(before);
	roll_done(&r);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_standstill_is_an_outage),
		cmocka_unit_test(slow_requests_are_none),
		cmocka_unit_test(outages_of_workers_are_joined_and_the_longest_are_kept),
		cmocka_unit_test(an_outage_has_no_latency_in_json_or_on_the_page),
		cmocka_unit_test(a_stage_counts_only_if_all_workers_completed_it),
		cmocka_unit_test(progress_does_not_depend_on_when_workers_report),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
