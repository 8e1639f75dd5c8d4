#include "console/testing/load/result/result.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

static struct result r;

static void fill_phase(struct result_phase *p, uint64_t rows)
{
	*p = (struct result_phase){.present = true, .duration_ms = 2500};
	p->counts = (struct result_counts){.rows = rows,
					   .batches = 20,
					   .bytes = 12345,
					   .ops = 20,
					   .reads = 3,
					   .updates = 4,
					   .errors = 5,
					   .retries = 2,
					   .not_started = 1};
	hist_clear(&p->latency);
	for (uint64_t us = 100; us < 100000; us += 777)
		hist_add(&p->latency, us);
	for (uint32_t i = 1; i <= 3; i++)
		result_phase_interval(p, &(struct result_interval){.at_ms = i * 1000,
								   .counts = {.rows = i, .ops = i},
								   .p50_us = 1500,
								   .p99_us = 2500,
								   .max_us = 3500});
}

static int make(void **state)
{
	static struct result_table tables[2] = {{"users", 500}, {"order \"items\"", 77}};

	(void)state;
	memset(&r, 0, sizeof r);
	snprintf(r.worker, sizeof r.worker, "worker-1");
	snprintf(r.host, sizeof r.host, "here");
	snprintf(r.source, sizeof r.source, "postgresql");
	r.started_ms = 1705312800123;
	r.completed_ms = 1705312802500;
	r.success = true;
	r.environment = (struct result_environment){
		.cpu_cores = 2, .memory_mb = 2048, .tmpfs = true, .tmpfs_size_mb = 1024};
	r.tables = tables;
	r.tables_n = 2;
	fill_phase(&r.populate, 577);
	r.errors[0] = (struct result_error){.code = "CONFLICT", .count = 5, .text = "a\xff b"};
	r.errors_n = 1;
	return 0;
}

static int drop(void **state)
{
	(void)state;
	result_phase_done(&r.populate);
	result_phase_done(&r.mixed);
	return 0;
}

static void a_result_survives_its_file(void **state)
{
	char path[] = "/tmp/test_result_XXXXXX";
	struct result *back = NULL;
	struct err e = {0};

	(void)state;
	assert_true(close(mkstemp(path)) == 0);
	fill_phase(&r.mixed, 9);
	r.verification = (struct result_verification){.present = true, .expected = 9, .missing = 1};
	assert_int_equal(result_write(&r, path, &e), 0);
	assert_int_equal(result_read(&back, path, &e), 0);
	unlink(path);
	assert_string_equal(back->worker, "worker-1");
	assert_true(back->started_ms == r.started_ms && back->completed_ms == r.completed_ms);
	assert_true(back->success);
	assert_int_equal(back->tables_n, 2);
	assert_string_equal(back->tables[1].name, "order \"items\"");
	assert_int_equal(back->tables[1].rows, 77);
	assert_memory_equal(&back->populate.counts, &r.populate.counts, sizeof r.populate.counts);
	assert_memory_equal(&back->mixed.counts, &r.mixed.counts, sizeof r.mixed.counts);
	assert_memory_equal(&back->mixed.latency, &r.mixed.latency, sizeof r.mixed.latency);
	assert_int_equal(back->populate.intervals_n, 3);
	assert_memory_equal(back->populate.intervals, r.populate.intervals,
			    3 * sizeof *r.populate.intervals);
	assert_string_equal(back->errors[0].text, "a\xef\xbf\xbd b");
	assert_true(back->verification.present && back->verification.missing == 1);
	result_free(back);
}

static void others_files_are_read(void **state)
{
	static const char text[] =
		"{\"worker_id\":\"worker-3\",\"hostname\":\"h\",\"started_at\":"
		"\"2024-01-15T10:00:00Z\",\"completed_at\":\"2024-01-15T10:05:32Z\","
		"\"success\":false,\"environment\":{\"cpu_cores\":2,\"memory_mb\":2048,"
		"\"tmpfs_enabled\":true,\"tmpfs_size_mb\":1024},\"tables_processed\":[\"users\"],"
		"\"operation\":\"populate\",\"metrics\":{\"rows_processed\":50000,"
		"\"duration_ms\":332000,\"batch_count\":500,\"rows_per_second\":150.6,"
		"\"bytes_written\":12500000},\"errors\":[\"lost\"],\"verification_report\":null}";
	json_t *json = json_loads(text, 0, NULL);
	struct result *back = NULL;
	struct err e = {0};

	(void)state;
	assert_int_equal(result_from_json(&back, json, &e), 0);
	assert_int_equal(back->completed_ms - back->started_ms, 332000);
	assert_int_equal(back->populate.counts.rows, 50000);
	assert_false(back->success);
	assert_false(back->mixed.present);
	assert_string_equal(back->errors[0].text, "lost");
	result_free(back);
	json_object_del(json_object_get(json, "metrics"), "rows_processed");
	assert_int_equal(result_from_json(&back, json, &e), ERR_INVALID);
	assert_non_null(strstr(e.text, "metrics.rows_processed"));
	json_decref(json);
}

static void a_long_series_keeps_its_sum(void **state)
{
	struct result_phase p = {.present = true};
	uint64_t rows = 0;

	(void)state;
	for (uint32_t i = 1; i <= 5000; i++)
		result_phase_interval(
			&p, &(struct result_interval){.at_ms = i * 1000, .counts = {.rows = i}});
	assert_true(p.intervals_n <= RESULT_INTERVALS_MAX);
	for (size_t i = 0; i < p.intervals_n; i++) {
		rows += p.intervals[i].counts.rows;
		assert_true(i == 0 || p.intervals[i].at_ms > p.intervals[i - 1].at_ms);
	}
	assert_int_equal(rows, 5000ull * 5001 / 2);
	assert_int_equal(p.intervals[p.intervals_n - 1].at_ms, 5000000);
	result_phase_done(&p);
}

/* One worker reported every second, the other every two seconds and a little later. */
static void workers_intervals_are_added_by_time(void **state)
{
	struct result_phase a = {0}, b = {.present = true, .duration_ms = 9000}, c = b;

	(void)state;
	for (uint32_t i = 1; i <= 8; i++)
		result_phase_interval(
			&b, &(struct result_interval){.at_ms = i * 1000, .counts = {.rows = 10}});
	for (uint32_t i = 1; i <= 4; i++)
		result_phase_interval(&c, &(struct result_interval){.at_ms = i * 2000 + 7,
								    .counts = {.rows = 100}});
	result_phase_add(&a, &b);
	result_phase_add(&a, &c);
	assert_int_equal(a.intervals_n, 4);
	for (size_t i = 0; i < 4; i++)
		assert_int_equal(a.intervals[i].counts.rows, 120);
	assert_int_equal(a.duration_ms, 9000);
	result_phase_done(&a);
	result_phase_done(&b);
	result_phase_done(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_result_survives_its_file, make, drop),
		cmocka_unit_test(others_files_are_read),
		cmocka_unit_test(a_long_series_keeps_its_sum),
		cmocka_unit_test(workers_intervals_are_added_by_time),
	};

	return cmocka_run_group_tests_name("result", tests, NULL, NULL);
}
