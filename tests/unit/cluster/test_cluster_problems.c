#include "tests/unit/kits/made_up_cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>

/* What only newer agents tell. */
static void add_problem(struct fake *f, uint32_t id, const char *kind, const char *grade,
			const char *detail, const char *remedy)
{
	json_t *status = f->view.nodes[id - 1].status;
	json_t *list = json_object_get(status, "problems");

	if (!list) {
		json_object_set_new(status, "problems", json_array());
		list = json_object_get(status, "problems");
	}
	json_object_set_new(status, "time_us", json_integer(90000000));
	json_array_append_new(list,
			      json_pack("{s:s,s:s,s:i,s:s,s:s}", "kind", kind, "grade", grade,
					"since_us", 5000000, "detail", detail, "remedy", remedy));
}

static void only_nodes_that_can_write_may_be_counted_on(void **state)
{
	struct fake *f = fake_new(5, 1);

	(void)state;
	add_problem(f, 2, "version", "note", "runs 0.2.0", "");
	judge(f, HEALTH_HEALTHY, "healthy: all 5 nodes are up and n1 leads; 2 more may fail");
	add_problem(f, 3, "clock", "warns", "its clock is off", "set it");
	judge(f, HEALTH_DEGRADED,
	      "degraded: all nodes are up; n3: clock; still available, 2 more may fail");
	add_problem(f, 3, "disk_full", "stops", "the disk is full", "make room");
	add_problem(f, 4, "disk_full", "stops", "the disk is full", "make room");
	judge(f, HEALTH_DEGRADED,
	      "degraded: all nodes are up; n3: clock and disk full, n4: disk full; still "
	      "available, but no more may fail");
	take_down(f, 4, NODE_DOWN);
	judge(f, HEALTH_DEGRADED,
	      "degraded: n4 is down; still available, but no more may fail; n3: clock and "
	      "disk full");
	fake_free(f);
}

static void too_few_disks_with_room_are_no_quorum(void **state)
{
	struct fake *f = fake_new(3, 1);

	(void)state;
	for (uint32_t id = 2; id <= 3; id++) {
		judge(f, HEALTH_HEALTHY, "healthy");
		json_object_set_new(f->view.nodes[id - 1].status, "log",
				    json_pack("{s:b}", "room", 0));
	}
	judge(f, HEALTH_NO_QUORUM,
	      "NO QUORUM: nothing can be written; the disks of n2, n3 are full, and 2 voters with "
	      "free space are needed");
	fake_free(f);
}

static void a_majority_without_its_data_is_told_the_way_out(void **state)
{
	struct fake *f = fake_new(3, 1);

	(void)state;
	for (uint32_t id = 2; id <= 3; id++)
		add_problem(f, id, "emptied", "stops", "its data directory was emptied", "");
	/* Somebody leads: they catch up. */
	judge(f, HEALTH_DEGRADED, "n2: emptied, n3: emptied");
	for (uint32_t id = 1; id <= 3; id++) {
		set_group(f, id, 1, "leader_id", json_null());
		set_group(f, id, 1, "role", json_string("follower"));
	}
	judge(f, HEALTH_NO_QUORUM, "n2, n3 lost their data, and too few voters have data");
	judge(f, HEALTH_NO_QUORUM, "recover from n1 alone: 'drover stop n1', 'droverd recover -c ");
	fake_free(f);
}

static json_t *lag_of(struct fake *f, uint32_t id, const char *key)
{
	return json_object_get(cluster_group(&f->view.nodes[id - 1], 1), key);
}

static void lag_is_told_against_the_leader(void **state)
{
	struct fake *f = fake_new(5, 1);

	(void)state;
	set_group(f, 1, 1, "followers",
		  json_pack("[{s:i,s:i,s:f},{s:i,s:i,s:f},{s:i,s:i,s:f}]", "id", 2, "lag_entries",
			    28, "lag_ms", 450.0, "id", 3, "lag_entries", 5, "lag_ms", 1.0, "id", 4,
			    "lag_entries", 90, "lag_ms", 14000.0));
	/* n4 hears nobody, and the leader has only counted what it had acknowledged; n5 hears
	 * nobody either, and the leader has not heard of it since it leads. */
	for (uint32_t id = 4; id <= 5; id++) {
		set_group(f, id, 1, "leader_id", json_null());
		set_group(f, id, 1, "applied", json_integer(4990));
		set_group(f, id, 1, "committed", json_integer(4990));
		set_group(f, id, 1, "lag_ms", json_real(13000.0));
	}
	judge(f, HEALTH_DEGRADED, "n4 does not know the leader");
	assert_int_equal(json_integer_value(lag_of(f, 2, "lag_entries")), 28);
	assert_true(json_real_value(lag_of(f, 2, "lag_ms")) == 450.0);
	/* What is on its way is no lag. */
	assert_int_equal(json_integer_value(lag_of(f, 3, "lag_entries")), 0);
	assert_int_equal(json_integer_value(lag_of(f, 4, "lag_entries")), 100);
	assert_true(json_real_value(lag_of(f, 4, "lag_ms")) == 14000.0);
	assert_int_equal(json_integer_value(lag_of(f, 5, "lag_entries")), 100);
	assert_true(json_real_value(lag_of(f, 5, "lag_ms")) == 13000.0);
	fake_free(f);
}

static void each_problem_has_its_remedy_below(void **state)
{
	struct fake *f = fake_new(3, 1);

	(void)state;
	add_problem(f, 2, "disk_full", "stops", "the disk of /srv is full", "make room there");
	add_problem(f, 3, "disk_low", "note", "the disk of /srv has only 90 MiB left", "");
	assert_non_null(strstr(print(f, OUTPUT_TABLE, false),
			       "n2: disk full; still available, but no more may fail\n"
			       "n2: the disk of /srv is full (for 1m25s)\n"
			       "    make room there\n"
			       "n3: the disk of /srv has only 90 MiB left (for 1m25s)\n"));
	assert_non_null(strstr(print(f, OUTPUT_JSON, false), "\"remedy\":"));
	fake_free(f);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_nodes_that_can_write_may_be_counted_on),
		cmocka_unit_test(too_few_disks_with_room_are_no_quorum),
		cmocka_unit_test(a_majority_without_its_data_is_told_the_way_out),
		cmocka_unit_test(lag_is_told_against_the_leader),
		cmocka_unit_test(each_problem_has_its_remedy_below),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
