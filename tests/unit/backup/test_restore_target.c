/* What a restore reports when the cluster does not respond as it should. */
#include "console/data/backup/target.h"

#include "tests/unit/kits/fake_cluster.h"
#include "tests/unit/kits/printed.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void a_failure_to_list_suspended_indexes_is_reported(void **state)
{
	static struct printed printed;
	struct client *client;

	(void)state;
	fake_start();
	fake_always(1, RPC_REFUSED);
	struct client_node node = {1, fake.nodes[0].address};
	struct client_options o = {.hub = fixture_hub(LINK_USER, 7), .nodes = &node, .nodes_n = 1};
	assert_int_equal(client_new(&client, &o, NULL), 0);
	printed_begin(&printed);
	target_warn_suspended(client, "shop");
	printed_end(&printed);
	client_free(client);
	hub_free(o.hub);
	fake_stop();
	assert_non_null(strstr(printed.err, "warning: shop: "));
	assert_non_null(strstr(printed.err, "the check for suspended indexes failed"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_failure_to_list_suspended_indexes_is_reported),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
