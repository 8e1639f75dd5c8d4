/* The bodies of RPC_HEALTH, and what a proxy concludes from them. */
#include "common/json.h"
#include "console/proxy/poller.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define KEY "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"

static const char response[] =
	"{\"addresses\":{\"rpc\":\"127.0.0.2:7\",\"mysql\":\"off\"},\"draining\":true,"
	"\"mysql\":{\"certificate_sha256\":\"" KEY "\",\"request_ms\":5},"
	"\"groups\":[{\"leader_id\":null,\"lag_ms\":7.5},{\"leader_id\":2,\"lag_ms\":3}],"
	"\"members\":[{\"role\":\"removed\"},{\"role\":\"replica\"},"
	"{\"id\":2,\"name\":\"n2\",\"rpc\":\"127.0.0.2:7\",\"key\":\"" KEY "\"}]}";

static void a_response_has_the_worst_lag_and_no_replicas(void **state)
{
	struct health_response r;

	(void)state;
	assert_true(health_response_decode(slice_str(response), &r));
	assert_true(r.stopping);
	assert_string_equal(r.mysql, "");
	assert_int_equal(r.print[31], 0xff);
	assert_int_equal(r.request_ms, 5);
	assert_int_equal(r.lag_ms, 7);
	assert_int_equal(r.groups[1].leader, 2);
	assert_int_equal(r.members.n, 1);
}

static void a_damaged_response_is_refused_or_can_be_saved(void **state)
{
	char text[sizeof response];
	struct health_members again;
	struct health_response r;

	(void)state;
	for (size_t at = 0; response[at]; at++) {
		assert_false(health_response_decode(slice_of(response, at), &r));
		for (unsigned byte = 0; byte <= 128; byte++) {
			memcpy(text, response, sizeof text);
			text[at] = (char)byte;
			if (!health_response_decode(slice_of(text, sizeof text - 1), &r))
				continue;
			json_t *saved = health_members_json(&r.members);
			assert_true(health_members_take(saved, &again));
			assert_int_equal(memcmp(again.of, r.members.of, sizeof again.of), 0);
			json_decref(saved);
		}
	}
}

static bool accepts(const char *list, int n)
{
	json_t *root = json_loads(response, 0, NULL), *items = json_object_get(root, list);
	struct health_response r;
	struct buf b;

	json_array_clear(items);
	for (int id = 1; id <= n; id++)
		json_array_append_new(items, json_pack("{s:i,s:s,s:s,s:s}", "id", id, "name", "n",
						       "rpc", "h:1", "key", KEY));
	buf_init(&b, 1u << 20);
	json_put(&b, root);
	bool ok = health_response_decode(buf_slice(&b), &r);
	buf_done(&b);
	json_decref(root);
	return ok;
}

static void members_and_groups_are_bounded(void **state)
{
	(void)state;
	assert_false(accepts("members", 0));
	assert_true(accepts("members", CONF_NODES_MAX));
	assert_false(accepts("members", CONF_NODES_MAX + 1));
	assert_false(accepts("groups", 1));
	assert_true(accepts("groups", HEALTH_GROUPS_MAX));
	assert_false(accepts("groups", HEALTH_GROUPS_MAX + 1));
}

static void a_report_keeps_only_known_and_printable_fields(void **state)
{
	const char *format = "{\"instance\":\"1\",\"name\":\"other\",\"host\":\"a\\u001b[2J\\n\","
			     "\"clients\":-1,\"version\":[],\"listen\":\"%*s\"}";
	char text[2 * HEALTH_REPORT_BYTES_MAX];

	(void)state;
	snprintf(text, sizeof text, format, 1000, "");
	json_t *r = health_report_decode(slice_str(text));
	assert_string_equal(json_field_text(r, "host"), "a?[2J?");
	assert_int_equal(strlen(json_field_text(r, "listen")), HEALTH_TEXT_MAX - 1);
	assert_int_equal(json_field_int(r, "clients"), 0);
	assert_true(json_is_string(json_object_get(r, "version")));
	assert_null(json_object_get(r, "name"));
	json_decref(r);
	snprintf(text, sizeof text, format, HEALTH_REPORT_BYTES_MAX, "");
	assert_null(health_report_decode(slice_str(text)));
	assert_null(health_report_decode(slice_str("{}")));
	assert_null(health_report_decode(slice_str("[")));
}

static void moderate_lag_does_not_change_the_state(void **state)
{
	struct health_response h = {.groups_n = 1, .groups[0].leader = 1, .lag_ms = 1000};

	(void)state;
	assert_int_equal(poller_state(&h, WATCH_READY), WATCH_READY);
	assert_int_equal(poller_state(&h, WATCH_BEHIND), WATCH_BEHIND);
	h.lag_ms = 0;
	assert_int_equal(poller_state(&h, WATCH_BEHIND), WATCH_READY);
	h.lag_entries = 5000;
	assert_int_equal(poller_state(&h, WATCH_READY), WATCH_READY);
	assert_int_equal(poller_state(&h, WATCH_DOWN), WATCH_BEHIND);
}

/* Nothing is sent to these addresses. */
static void the_mysql_address_is_the_one_that_this_machine_reaches(void **state)
{
	static const struct {
		const char *rpc, *mysql, *dialed, *wanted;
	} cases[] = {
		{"192.0.2.1:7", "0.0.0.0:3", "192.0.2.1:7", "192.0.2.1:3"},
		{"192.0.2.1:7", "0.0.0.0:3", "localhost:7", "127.0.0.1:3"},
		{"192.0.2.1:7", "192.0.2.1:3", "127.0.0.1:7", "127.0.0.1:3"},
		{"192.0.2.1:7", "192.0.2.9:3", "192.0.2.1:7", "192.0.2.9:3"},
		{"[2001:db8::1]:7", "[::]:3", "[2001:db8::1]:7", "[2001:db8::1]:3"},
		{"127.0.0.2:7", "127.0.0.1:3", "127.0.0.2:7", "127.0.0.1:3"},
		{"203.0.113.77:7", "127.0.0.1:3", "203.0.113.77:7", ""},
		{"192.0.2.1:7", "", "192.0.2.1:7", ""},
	};
	struct health_response h;

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		char got[CONF_ADDRESS_MAX] = "";
		strcpy(h.rpc, cases[i].rpc);
		strcpy(h.mysql, cases[i].mysql);
		assert_int_equal(poller_mysql_address(&h, cases[i].dialed, got, NULL),
				 cases[i].wanted[0] ? 0 : ERR_UNREACHABLE);
		assert_string_equal(got, cases[i].wanted);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_response_has_the_worst_lag_and_no_replicas),
		cmocka_unit_test(a_damaged_response_is_refused_or_can_be_saved),
		cmocka_unit_test(members_and_groups_are_bounded),
		cmocka_unit_test(a_report_keeps_only_known_and_printable_fields),
		cmocka_unit_test(moderate_lag_does_not_change_the_state),
		cmocka_unit_test(the_mysql_address_is_the_one_that_this_machine_reaches),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
