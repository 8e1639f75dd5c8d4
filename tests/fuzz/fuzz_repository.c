/* Any bytes as a backup repository's inventory, as an S3 URL and as an S3 server's response. */
#include "agent/backup/objects/s3_url.h"
#include "agent/backup/objects/s3_xml.h"
#include "agent/backup/repository/inventory.h"
#include "tests/fuzz/target.h"

#include <stdlib.h>
#include <string.h>

static void read_inventory(struct slice in)
{
	static struct inventory v;
	const struct inventory_base *base;

	if (!inventory_decode(&v, in))
		return;
	json_decref(inventory_json(&v));
	for (size_t i = 0; i < v.bases_n; i++) {
		uint64_t time_us = v.bases[i].time_us;
		if (inventory_find(&v, time_us, &base, NULL) == 0 && !inventory_range_of(&v, base))
			abort();
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct s3_url url;
	struct buf text;
	char key[32];

	read_inventory(slice_of(data, size));
	buf_init(&text, 1 << 20);
	buf_put_text(&text, "s3://");
	if (size)
		buf_append(&text, data, size);
	if (s3_url_parse(&url, buf_str(&text), NULL) == 0 && strpbrk(url.prefix, "<>&?%"))
		abort();
	for (const char *at = buf_str(&text); (at = s3_xml_text(at, "<Key>", key, sizeof key));) {
		if (strlen(key) >= sizeof key)
			abort();
	}
	buf_done(&text);
	return 0;
}
