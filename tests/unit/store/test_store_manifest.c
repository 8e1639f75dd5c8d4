/* A snapshot's manifest: believed only when it is whole, and finds any damage in the files. */
#include "agent/store/snapshot/manifest.h"

#include "tests/unit/kits/disk_faulty.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define XXH_STATIC_LINKING_ONLY
#define XXH_INLINE_ALL
#include <xxhash.h>

#define DIR "/snapshots/out-3@900"

static struct manifest_file files[] = {{.ns = 2, .bytes = 8192, .applied = 900},
				       {.ns = 5, .bytes = 2500000, .applied = 17},
				       {.ns = 70000, .bytes = 1, .applied = 0}};
static uint64_t dropped[] = {1, 3, 4, UINT64_C(1) << 40};

static struct manifest sample(void)
{
	return (struct manifest){.group = 3,
				 .index = 900,
				 .term = 12,
				 .config_index = 7,
				 .members_n = 2,
				 .members = {{1, 1}, {4, 2}},
				 .files_n = 3,
				 .files = files,
				 .dropped_n = 4,
				 .dropped = dropped,
				 .made_us = 1767225600000000,
				 .id = "0123456789abcdef"};
}

static void same(const struct manifest *a, const struct manifest *b)
{
	assert_int_equal(a->group, b->group);
	assert_int_equal(a->index, b->index);
	assert_int_equal(a->term, b->term);
	assert_int_equal(a->config_index, b->config_index);
	assert_int_equal(a->made_us, b->made_us);
	assert_string_equal(a->id, b->id);
	assert_int_equal(a->members_n, b->members_n);
	for (unsigned i = 0; i < a->members_n; i++) {
		assert_int_equal(a->members[i].id, b->members[i].id);
		assert_int_equal(a->members[i].role, b->members[i].role);
	}
	assert_int_equal(a->files_n, b->files_n);
	for (size_t i = 0; i < a->files_n; i++) {
		assert_int_equal(a->files[i].ns, b->files[i].ns);
		assert_int_equal(a->files[i].bytes, b->files[i].bytes);
		assert_int_equal(a->files[i].applied, b->files[i].applied);
		assert_memory_equal(a->files[i].digest, b->files[i].digest, 16);
	}
	assert_int_equal(a->dropped_n, b->dropped_n);
	for (size_t i = 0; i < a->dropped_n; i++)
		assert_int_equal(a->dropped[i], b->dropped[i]);
}

/* Files as the manifest says, on a disk; the manifest's digests set. */
static void make_files(const struct disk *d)
{
	char path[128], name[MANIFEST_FILE_NAME_MAX];
	struct err e;

	for (int i = 0; i < 3; i++) {
		struct disk_file *f;
		XXH128_canonical_t canonical;
		uint8_t *bytes = malloc(files[i].bytes);
		assert_non_null(bytes);
		for (uint64_t k = 0; k < files[i].bytes; k++)
			bytes[k] = (uint8_t)(k * 7 + k / 5000 + (uint64_t)i);
		manifest_file_name(files[i].ns, name);
		snprintf(path, sizeof path, DIR "/%s", name);
		assert_int_equal(d->open(d->ctx, path, DISK_CREATE, &f, &e), 0);
		assert_int_equal(disk_pwrite(d, f, bytes, files[i].bytes, 0, &e), 0);
		assert_int_equal(d->sync(f, &e), 0);
		d->close(f);
		XXH128_canonicalFromHash(&canonical, XXH3_128bits(bytes, files[i].bytes));
		memcpy(files[i].digest, canonical.digest, 16);
		free(bytes);
	}
	assert_int_equal(d->sync_dir(d->ctx, DIR, &e), 0);
}

static void what_is_encoded_is_decoded(void **state)
{
	struct manifest m = sample(), got, copy;
	struct buf b;
	struct err e;

	(void)state;
	buf_init(&b, MANIFEST_BYTES_MAX);
	buf_append(&b, "before", 6);
	assert_int_equal(manifest_encode(&m, &b, &e), 0);
	assert_int_equal(manifest_decode(&got, slice_of(b.data + 6, b.len - 6), &e), 0);
	same(&got, &m);
	assert_int_equal(manifest_copy(&copy, &got, &e), 0);
	manifest_done(&got);
	same(&copy, &m);
	assert_int_equal(manifest_bytes(&copy), 2508193);
	assert_ptr_equal(manifest_find(&copy, 5), &copy.files[1]);
	assert_null(manifest_find(&copy, 6));
	manifest_done(&copy);
	m = (struct manifest){.id = "0000000000000000"};
	buf_clear(&b);
	assert_int_equal(manifest_encode(&m, &b, &e), 0);
	assert_int_equal(manifest_decode(&got, buf_slice(&b), &e), 0);
	same(&got, &m);
	manifest_done(&got);
	buf_done(&b);
}

static void a_turned_bit_or_a_missing_byte_is_seen(void **state)
{
	struct manifest m = sample(), got;
	struct buf b;
	struct err e;

	(void)state;
	buf_init(&b, MANIFEST_BYTES_MAX);
	assert_int_equal(manifest_encode(&m, &b, &e), 0);
	for (size_t i = 0; i < b.len * 8; i++) {
		b.data[i / 8] ^= (uint8_t)(1u << i % 8);
		assert_int_equal(manifest_decode(&got, buf_slice(&b), &e), ERR_CORRUPT);
		b.data[i / 8] ^= (uint8_t)(1u << i % 8);
	}
	for (size_t n = 0; n < b.len; n++)
		assert_int_equal(manifest_decode(&got, slice_of(b.data, n), &e), ERR_CORRUPT);
	buf_append(&b, "\n", 1);
	assert_int_equal(manifest_decode(&got, buf_slice(&b), &e), ERR_CORRUPT);
	buf_done(&b);
}

/* A right sum over what no manifest says. */
static int decode_text(const char *text)
{
	XXH128_canonical_t sum;
	struct manifest got;
	struct buf b;
	struct err e;

	buf_init(&b, 1 << 16);
	buf_printf(&b, "%s", text);
	XXH128_canonicalFromHash(&sum, XXH3_128bits(b.data, b.len));
	buf_printf(&b, ",\"sum\":\"");
	for (int i = 0; i < 16; i++)
		buf_printf(&b, "%02x", sum.digest[i]);
	buf_printf(&b, "\"}");
	int code = manifest_decode(&got, buf_slice(&b), &e);
	if (code == 0)
		manifest_done(&got);
	buf_done(&b);
	return code;
}

#define HEAD                                                                                       \
	"{\"manifest\":1,\"id\":\"0123456789abcdef\",\"group\":1,\"index\":9,\"term\":1,\"config_" \
	"index\":0,\"made_us\":1,"
#define HEX "\"xxh3\":\"00112233445566778899aabbccddeeff\""

static void nonsense_with_a_right_sum_is_refused(void **state)
{
	static const char *const bad[] = {
		"{\"manifest\":0",
		"no json",
		HEAD "\"members\":[],\"files\":[]",
		HEAD "\"members\":[],\"dropped\":[]",
		HEAD "\"members\":[{\"id\":1}],\"files\":[],\"dropped\":[]",
		HEAD "\"members\":[{\"id\":1,\"role\":256}],\"files\":[],\"dropped\":[]",
		HEAD "\"members\":[1,2,3,4,5,6,7,8,9,10],\"files\":[],\"dropped\":[]",
		HEAD "\"members\":[],\"files\":[],\"dropped\":[-1]",
		HEAD "\"members\":[],\"files\":[],\"dropped\":[2,2]",
		HEAD "\"members\":[],\"files\":[],\"dropped\":[\"2\"]",
		HEAD "\"members\":[],\"files\":[{\"ns\":1,\"bytes\":1,\"applied\":10," HEX
		     "}],\"dropped\":[]",
		HEAD "\"members\":[],\"files\":[{\"ns\":1,\"bytes\":-1,\"applied\":1," HEX
		     "}],\"dropped\":[]",
		HEAD
		"\"members\":[],\"files\":[{\"ns\":1,\"bytes\":1,\"applied\":1,\"xxh3\":\"0\"}]"
		",\"dropped\":[]",
		HEAD "\"members\":[],\"files\":[{\"ns\":2,\"bytes\":1,\"applied\":1," HEX
		     "},{\"ns\":1,\"bytes\":1,\"applied\":1," HEX "}],\"dropped\":[]",
	};

	(void)state;
	assert_int_equal(decode_text(HEAD "\"members\":[],\"files\":[],\"dropped\":[]"), 0);
	assert_int_equal(decode_text(HEAD "\"members\":[],\"files\":[{\"ns\":1,\"bytes\":1,"
					  "\"applied\":9," HEX "}],\"dropped\":[1]"),
			 0);
	for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
		assert_int_equal(decode_text(bad[i]), ERR_CORRUPT);
	/* Of a later version. */
	assert_int_equal(decode_text("{\"manifest\":2"), ERR_UNSUPPORTED);
}

static void what_does_not_fit_is_refused(void **state)
{
	struct manifest m = sample();
	struct buf b;
	struct err e;

	(void)state;
	buf_init(&b, MANIFEST_BYTES_MAX);
	m.index = UINT64_MAX;
	assert_int_equal(manifest_encode(&m, &b, &e), ERR_LIMIT);
	m = sample();
	m.members_n = MANIFEST_MEMBERS_MAX + 1;
	assert_int_equal(manifest_encode(&m, &b, &e), ERR_LIMIT);
	m = sample();
	m.files_n = MANIFEST_FILES_MAX + 1;
	assert_int_equal(manifest_encode(&m, &b, &e), ERR_LIMIT);
	buf_done(&b);
}

static void a_manifest_is_saved_whole_or_not_at_all(void **state)
{
	struct manifest m = sample(), got;
	bool done = false;
	struct err e;

	(void)state;
	for (uint64_t cut = 0; !done; cut++) {
		struct faulty *f = faulty_new(cut);
		const struct disk *d = faulty_disk(f);
		assert_int_equal(d->make_dir(d->ctx, DIR, &e), 0);
		make_files(d);
		assert_int_equal(manifest_load(&got, d, DIR, &e), ERR_NOT_FOUND);
		faulty_cut_power(f, cut);
		done = manifest_save(&m, d, DIR, &e) == 0;
		faulty_crash(f);
		int code = manifest_load(&got, d, DIR, &e);
		if (code == 0) {
			same(&got, &m);
			assert_int_equal(manifest_verify(&got, d, DIR, NULL, NULL, &e), 0);
			manifest_done(&got);
		} else {
			assert_int_equal(code, ERR_NOT_FOUND);
			assert_false(done);
		}
		/* And again, over what the crash left. */
		assert_int_equal(manifest_save(&m, d, DIR, &e), 0);
		assert_int_equal(manifest_load(&got, d, DIR, &e), 0);
		manifest_done(&got);
		faulty_free(f);
		assert_true(cut < 50);
	}
}

static void each_failure_of_the_disk_is_told(void **state)
{
	static const enum faulty_op ops[] = {FAULTY_OPEN, FAULTY_WRITE, FAULTY_SYNC,
					     FAULTY_SYNC_DIR, FAULTY_RENAME};
	struct manifest m = sample(), got;
	struct err e;

	(void)state;
	struct faulty *f = faulty_new(1);
	const struct disk *d = faulty_disk(f);
	make_files(d);
	for (size_t i = 0; i < sizeof ops / sizeof ops[0]; i++) {
		faulty_fail(f, ops[i], 0, EIO);
		assert_int_equal(manifest_save(&m, d, DIR, &e), ERR_IO);
	}
	assert_int_equal(manifest_save(&m, d, DIR, &e), 0);
	faulty_fail(f, FAULTY_UNLINK, 0, EIO);
	assert_int_equal(manifest_save(&m, d, DIR, &e), ERR_IO);
	faulty_fail(f, FAULTY_READ, 0, EIO);
	assert_int_equal(manifest_load(&got, d, DIR, &e), ERR_IO);
	faulty_fail(f, FAULTY_READ, 2, EIO);
	assert_int_equal(manifest_verify(&m, d, DIR, NULL, NULL, &e), ERR_IO);
	faulty_free(f);
}

static void a_damaged_manifest_is_named(void **state)
{
	struct manifest m = sample(), got;
	struct err e;
	uint8_t byte;

	(void)state;
	struct faulty *f = faulty_new(1);
	const struct disk *d = faulty_disk(f);
	assert_int_equal(manifest_save(&m, d, DIR, &e), 0);
	assert_true(faulty_peek(f, DIR "/manifest", 40, &byte, 1));
	byte ^= 4;
	assert_true(faulty_poke(f, DIR "/manifest", 40, &byte, 1));
	assert_int_equal(manifest_load(&got, d, DIR, &e), ERR_CORRUPT);
	assert_non_null(strstr(e.text, DIR "/manifest"));
	assert_true(faulty_set_size(f, DIR "/manifest", 0));
	assert_int_equal(manifest_load(&got, d, DIR, &e), ERR_CORRUPT);
	assert_true(faulty_set_size(f, DIR "/manifest", (uint64_t)MANIFEST_BYTES_MAX + 1));
	assert_int_equal(manifest_load(&got, d, DIR, &e), ERR_CORRUPT);
	faulty_free(f);
}

static bool always(void *ctx)
{
	(void)ctx;
	return true;
}

static void damage_of_any_file_is_found_and_named(void **state)
{
	struct manifest m = sample();
	struct err e;
	char path[128], name[MANIFEST_FILE_NAME_MAX];

	(void)state;
	struct faulty *f = faulty_new(1);
	const struct disk *d = faulty_disk(f);
	make_files(d);
	assert_int_equal(manifest_verify(&m, d, DIR, NULL, NULL, &e), 0);
	assert_int_equal(manifest_verify(&m, d, DIR, always, NULL, &e), ERR_CLOSED);
	for (int i = 0; i < 3; i++) {
		uint64_t places[] = {0, files[i].bytes / 2, files[i].bytes - 1};
		manifest_file_name(files[i].ns, name);
		snprintf(path, sizeof path, DIR "/%s", name);
		for (int k = 0; k < 3; k++) {
			uint8_t byte;
			assert_true(faulty_peek(f, path, places[k], &byte, 1));
			byte ^= 0x10;
			assert_true(faulty_poke(f, path, places[k], &byte, 1));
			assert_int_equal(manifest_verify(&m, d, DIR, NULL, NULL, &e), ERR_CORRUPT);
			assert_non_null(strstr(e.text, path));
			byte ^= 0x10;
			assert_true(faulty_poke(f, path, places[k], &byte, 1));
		}
		assert_true(faulty_set_size(f, path, files[i].bytes + 1));
		assert_int_equal(manifest_verify(&m, d, DIR, NULL, NULL, &e), ERR_CORRUPT);
		assert_non_null(strstr(e.text, path));
		assert_true(faulty_set_size(f, path, files[i].bytes));
		assert_int_equal(manifest_verify(&m, d, DIR, NULL, NULL, &e), 0);
	}
	assert_true(faulty_remove(f, path));
	assert_int_equal(manifest_verify(&m, d, DIR, NULL, NULL, &e), ERR_NOT_FOUND);
	faulty_free(f);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_is_encoded_is_decoded),
		cmocka_unit_test(a_turned_bit_or_a_missing_byte_is_seen),
		cmocka_unit_test(nonsense_with_a_right_sum_is_refused),
		cmocka_unit_test(what_does_not_fit_is_refused),
		cmocka_unit_test(a_manifest_is_saved_whole_or_not_at_all),
		cmocka_unit_test(each_failure_of_the_disk_is_told),
		cmocka_unit_test(a_damaged_manifest_is_named),
		cmocka_unit_test(damage_of_any_file_is_found_and_named),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
