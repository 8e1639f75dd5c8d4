/* Any bytes as a snapshot's manifest, both unchanged and with a correct checksum appended. */
#include "agent/store/snapshot/manifest.h"
#include "tests/fuzz/target.h"

#include <stdlib.h>

#define XXH_STATIC_LINKING_ONLY
#define XXH_INLINE_ALL
#include <xxhash.h>

static void decode(struct slice in)
{
	struct manifest m, again;
	struct buf b;

	if (manifest_decode(&m, in, NULL))
		return;
	/* An accepted manifest must survive encoding and decoding. */
	buf_init(&b, MANIFEST_BYTES_MAX);
	if (manifest_encode(&m, &b, NULL) == 0) {
		if (manifest_decode(&again, buf_slice(&b), NULL))
			abort();
		manifest_done(&again);
	}
	buf_done(&b);
	manifest_done(&m);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	XXH128_canonical_t sum;
	struct buf b;

	decode((struct slice){data, size});
	buf_init(&b, 1 << 20);
	if (size)
		buf_append(&b, data, size);
	XXH128_canonicalFromHash(&sum, XXH3_128bits(data, size));
	buf_printf(&b, ",\"sum\":\"");
	for (int i = 0; i < 16; i++)
		buf_printf(&b, "%02x", sum.digest[i]);
	buf_printf(&b, "\"}");
	decode(buf_slice(&b));
	buf_done(&b);
	return 0;
}
