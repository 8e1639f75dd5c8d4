#include "common/proto/user_shard.h"

#include "common/crc32c.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

unsigned user_shard_of(struct slice user, unsigned shards_n)
{
	uint32_t crc = 0;

	for (size_t i = 0; i < user.n && user.p[i] != '@'; i++) {
		uint8_t c = user.p[i] >= 'A' && user.p[i] <= 'Z' ? user.p[i] | 0x20 : user.p[i];
		crc = crc32c(crc, &c, 1);
	}
	/* A CRC is linear, so without the multiplication similar names would cluster. */
	return (unsigned)((uint64_t)(crc * 0x9e3779b1u) * shards_n >> 32) + 1;
}

struct slice user_shard_owner(struct slice table)
{
	const uint8_t *at = table.n ? memrchr(table.p, '@', table.n) : NULL;

	return at ? slice_of(at + 1, (size_t)(table.p + table.n - at - 1)) : slice_str("");
}

void user_shard_name(const char *parent, unsigned shard, char ret_name[SQL_NAMESPACE_MAX])
{
	snprintf(ret_name, SQL_NAMESPACE_MAX, "%.*s~%u", (int)strcspn(parent, "~"), parent, shard);
}

struct slice user_shard_parent(struct slice namespace)
{
	const uint8_t *mark = namespace.n ? memchr(namespace.p, '~', namespace.n) : NULL;

	return mark ? slice_of(namespace.p, (size_t)(mark - namespace.p)) : namespace;
}

unsigned user_shard_number(const char *namespace)
{
	const char *mark = strchr(namespace, '~');

	return mark ? (unsigned)strtoul(mark + 1, NULL, 10) : 0;
}

bool user_shard_within(struct slice namespace, const char *parent)
{
	struct slice name = user_shard_parent(namespace);

	return slice_is(name, parent);
}

int user_shard_feed(const char *namespace, unsigned shards_n, const char *shard, const char *option,
		    char ret_name[SQL_NAMESPACE_MAX], struct err *e)
{
	char *end = NULL;
	unsigned long number = shard ? strtoul(shard, &end, 10) : 0;

	if (shard && !shards_n)
		return err_set(e, ERR_INVALID, "namespace %s has no user shards; omit %s",
			       namespace, option);
	if (!shards_n || (shard && strcmp(shard, "shared") == 0))
		snprintf(ret_name, SQL_NAMESPACE_MAX, "%s", namespace);
	else if (number >= 1 && number <= shards_n && !*end)
		user_shard_name(namespace, (unsigned)number, ret_name);
	else
		return err_set(
			e, ERR_INVALID,
			"namespace %s has user shards, each with its own change feed; set %s "
			"to 'shared' for the shared tables, or to a number from 1 to %u",
			namespace, option, shards_n);
	return 0;
}
