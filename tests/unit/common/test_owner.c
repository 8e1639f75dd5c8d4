/* What root writes into somebody's directory belongs to whom the directory belongs. */
#include "common/link.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define SOMEBODY 10001

static void a_key_for_somebodys_node_can_be_read_by_its_agent(void **state)
{
	char dir[] = "/tmp/drover-owner.XXXXXX", path[64];
	uint8_t secret[LINK_SECRET_BYTES], key[LINK_KEY_BYTES];
	struct stat st;

	(void)state;
	assert_non_null(mkdtemp(dir));
	assert_int_equal(chown(dir, SOMEBODY, SOMEBODY), 0);
	snprintf(path, sizeof path, "%s/node.key", dir);
	assert_int_equal(key_generate(secret, key, NULL), 0);
	assert_int_equal(key_save(path, secret, NULL), 0);
	assert_int_equal(stat(path, &st), 0);
	assert_int_equal(st.st_uid, SOMEBODY);
	assert_int_equal(st.st_gid, SOMEBODY);
	assert_int_equal(st.st_mode & 0777, 0600);
	unlink(path);
	rmdir(dir);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_key_for_somebodys_node_can_be_read_by_its_agent),
	};

	if (geteuid() != 0)
		return puts("1..0 # SKIP giving files to another user needs root") < 0;
	return cmocka_run_group_tests_name("owner", tests, NULL, NULL);
}
