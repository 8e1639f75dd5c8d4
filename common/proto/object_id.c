#include "common/proto/object_id.h"

#include <inttypes.h>
#include <stdio.h>
#include <xxhash.h>

int64_t object_key(int64_t table, struct slice name)
{
	uint64_t hash = (uint64_t)table;

	for (size_t i = 0; i < name.n; i++) {
		uint8_t c = name.p[i] >= 'A' && name.p[i] <= 'Z' ? name.p[i] | 0x20 : name.p[i];
		hash = XXH64(&c, 1, hash);
	}
	return OBJECT_KEY_MIN | (int64_t)(hash >> 3);
}

int64_t object_version_key(int64_t table, int64_t version)
{
	char digits[24];

	snprintf(digits, sizeof digits, "%" PRId64, version);
	return object_key(~table, slice_str(digits));
}
