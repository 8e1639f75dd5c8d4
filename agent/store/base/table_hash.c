#include "agent/store/base/table_hash.h"

#include <ctype.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

uint64_t table_hash_slice(struct slice table)
{
	char folded[256];
	uint64_t hash = 0;

	for (size_t at = 0, n = 0; at < table.n; at += n) {
		for (n = 0; n < sizeof folded && at + n < table.n; n++)
			folded[n] = (char)tolower(table.p[at + n]);
		hash = XXH3_64bits_withSeed(folded, n, hash);
	}
	return hash;
}

uint64_t table_hash(const char *table)
{
	return table_hash_slice(slice_str(table));
}
