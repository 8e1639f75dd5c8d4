#include "console/testing/load/report/aggregate_page.h"
#include "console/testing/load/report/aggregate_print.h"
#include "console/testing/load/report/aggregate_show.h"
#include "console/testing/load/run/roll.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

static struct result *make_result(const char *worker, uint64_t rows, uint64_t duration_ms,
				  uint64_t latency_us)
{
	struct result *r = calloc(1, sizeof *r);

	snprintf(r->worker, sizeof r->worker, "%s", worker);
	snprintf(r->server, sizeof r->server, "<b>Server & \"Co\"</b>");
	r->started_ms = 1700000000000;
	r->completed_ms = r->started_ms + duration_ms;
	r->success = true;
	r->populate.present = true;
	r->populate.duration_ms = duration_ms;
	r->populate.counts.rows = rows;
	r->populate.counts.ops = 100;
	for (int i = 0; i < 100; i++)
		hist_add(&r->populate.latency, latency_us);
	for (uint32_t ms = 1000; ms <= duration_ms; ms += 1000) {
		struct result_interval v = {.at_ms = ms, .counts.rows = rows * 1000 / duration_ms};
		result_phase_interval(&r->populate, &v);
	}
	return r;
}

static void workers_are_added_and_the_longest_gives_the_time(void **state)
{
	struct aggregate *a = aggregate_new();
	double rate;

	(void)state;
	assert_int_equal(aggregate_put(a, make_result("worker-10", 1000, 4000, 100), NULL), 0);
	assert_int_equal(aggregate_put(a, make_result("worker-2", 3000, 5000, 9000), NULL), 0);
	aggregate_add_up(a);
	assert_string_equal(a->workers[0].name, "worker-2");
	assert_string_equal(a->workers[1].name, "worker-10");
	assert_true(aggregate_succeeded(a));
	assert_int_equal(a->populate.duration_ms, 5000);
	assert_int_equal(a->populate.counts.rows, 4000);
	assert_true(metric_value(&a->populate, METRIC_ROWS, &rate));
	assert_true(rate == 800);
	/* Percentiles are those of all requests, not a mean of percentiles. */
	assert_int_equal(hist_percentile(&a->populate.latency, 50), 100);
	assert_in_range(hist_percentile(&a->populate.latency, 51), 8900, 9100);
	assert_int_equal(a->populate.intervals_n, 5);
	assert_int_equal(a->populate.intervals[0].counts.rows, 850);
	assert_int_equal(a->populate.intervals[4].counts.rows, 600);
	aggregate_free(a);
}

static void a_restarted_worker_counts_once(void **state)
{
	struct aggregate *a = aggregate_new();
	struct result *again = make_result("worker-1", 700, 1000, 100);

	(void)state;
	aggregate_put(a, make_result("worker-1", 500, 1000, 100), NULL);
	again->completed_ms += 60000;
	aggregate_put(a, again, NULL);
	aggregate_put(a, make_result("worker-1", 500, 1000, 100), NULL); /* the older one, late */
	aggregate_add_up(a);
	assert_int_equal(a->workers_n, 1);
	assert_int_equal(a->populate.counts.rows, 700);
	aggregate_free(a);
}

static void json_can_be_read_again(void **state)
{
	char path[] = "/tmp/drover-aggregate.XXXXXX", troubles[200];
	struct aggregate *a = aggregate_new(), *b = NULL;
	struct limits l = {0};
	struct err e = {0};
	int fd = mkstemp(path);

	(void)state;
	assert_true(fd >= 0);
	aggregate_put(a, make_result("worker-1", 5000, 2000, 100), NULL);
	struct aggregate_worker *w = aggregate_worker(a, "worker-2");
	w->state = WORKER_MISSING;
	/* Cut within a character, as a text that did not fit. */
	snprintf(w->why, sizeof w->why, "gone \xe2\x80");
	aggregate_add_up(a);
	FILE *f = fdopen(fd, "w");
	aggregate_print(f, a, &l, AGGREGATE_JSON);
	fclose(f);
	if (aggregate_read(&b, path, 0, &e))
		fail_msg("%s", e.text);
	assert_int_equal(b->workers_n, 2);
	assert_int_equal(b->workers[1].state, WORKER_MISSING);
	assert_int_equal(b->populate.counts.rows, 5000);
	assert_int_equal(b->populate.latency.count, 100);
	aggregate_troubles(b, troubles, sizeof troubles);
	assert_non_null(strstr(troubles, "worker-2 missing: gone"));
	unlink(path);
	aggregate_free(a);
	aggregate_free(b);
}

static void texts_are_no_markup_in_the_page(void **state)
{
	struct aggregate *a = aggregate_new();
	struct result *r = make_result("worker-1", 5000, 3000, 100);
	struct limits l = {0};
	struct buf b;

	(void)state;
	r->errors_n = 1;
	r->errors[0].count = 1;
	snprintf(r->errors[0].text, sizeof r->errors[0].text, "<script>alert('1')</script>\xff");
	r->tables = calloc(1, sizeof *r->tables);
	r->tables_n = 1;
	snprintf(r->tables[0].name, sizeof r->tables[0].name, "</td><img src=x>");
	aggregate_put(a, r, NULL);
	aggregate_add_up(a);
	buf_init(&b, 1 << 20);
	aggregate_page(&b, a, &l, false);
	const char *page = buf_str(&b);
	assert_non_null(strstr(page, "&lt;b&gt;Server &amp; &#34;Co&#34;&lt;/b&gt;"));
	assert_non_null(strstr(page, "&lt;script&gt;alert(&#39;1&#39;)&lt;/script&gt;"));
	assert_null(strstr(page, "<script"));
	assert_null(strstr(page, "<img"));
	assert_non_null(strstr(page, "<polyline"));
	assert_null(strstr(page, "http://"));
	assert_null(strstr(page, "https://"));
	buf_done(&b);
	aggregate_free(a);
}

/* --- who is waited for --- */

static void a_phase_begins_when_all_are_ready(void **state)
{
	struct roll r;
	enum join_phase phase;
	uint32_t one, two;

	(void)state;
	assert_int_equal(roll_init(&r, 2, 5000, 0, NULL), 0);
	assert_int_equal(roll_come(&r, "worker-1", 0, &one, NULL), 0);
	assert_false(roll_ready(&r, one, JOIN_POPULATE, 0));
	assert_false(roll_look(&r, 1000, &phase));
	assert_int_equal(roll_come(&r, "worker-2", 2000, &two, NULL), 0);
	assert_false(roll_ready(&r, two, JOIN_POPULATE, 2000));
	assert_true(roll_look(&r, 2000, &phase));
	assert_int_equal(phase, JOIN_POPULATE);
	assert_false(roll_look(&r, 2000, &phase));
	/* After a restart it does not wait. */
	roll_go(&r, two, 3000);
	assert_false(roll_look(&r, 7000, &phase));
	assert_int_equal(roll_come(&r, "worker-2", 7500, &two, NULL), 0);
	assert_true(roll_ready(&r, two, JOIN_POPULATE, 7500));
	assert_false(roll_ready(&r, two, JOIN_MIXED, 7500));
	roll_done(&r);
}

static void who_stays_away_is_missing_and_holds_nobody_up(void **state)
{
	struct roll r;
	enum join_phase phase;
	uint32_t one;
	char news[COORDINATOR_TEXT_MAX];
	struct err e = {0};

	(void)state;
	assert_int_equal(roll_init(&r, 2, 5000, 0, NULL), 0);
	assert_int_equal(roll_come(&r, "worker-3", 0, &one, &e), ERR_REFUSED);
	assert_non_null(strstr(e.text, "worker-1 to worker-2"));
	assert_int_equal(roll_come(&r, "worker-1", 0, &one, NULL), 0);
	roll_ready(&r, one, JOIN_POPULATE, 0);
	assert_false(roll_look(&r, 4999, &phase));
	assert_true(roll_look(&r, 5000, &phase));
	assert_true(roll_news(&r, news));
	assert_non_null(strstr(news, "worker-2 is missing"));
	assert_false(roll_news(&r, news));
	assert_false(roll_ended(&r));
	assert_int_equal(roll_result(&r, one, make_result("worker-1", 5, 1000, 100), NULL), 0);
	assert_true(roll_ended(&r));
	struct aggregate *a = roll_copy(&r);
	assert_false(aggregate_succeeded(a));
	assert_int_equal(a->populate.counts.rows, 5);
	aggregate_free(a);
	roll_done(&r);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(workers_are_added_and_the_longest_gives_the_time),
		cmocka_unit_test(a_restarted_worker_counts_once),
		cmocka_unit_test(json_can_be_read_again),
		cmocka_unit_test(texts_are_no_markup_in_the_page),
		cmocka_unit_test(a_phase_begins_when_all_are_ready),
		cmocka_unit_test(who_stays_away_is_missing_and_holds_nobody_up),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
