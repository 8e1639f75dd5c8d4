/* A request in several entries is read completely or not at all, also when reading fails. */
#include "agent/wal/decided.h"

#include "common/proto/change.h"
#include "common/proto/record.h"
#include "tests/unit/kits/alloc_failure.h"
#include "tests/unit/kits/disk_faulty.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define ENTRIES_MAX 8

/* In the description of a log, each entry has a letter. '.' is a whole request, and '?' a part
 * whose head is cut off. 'A' is the first of three parts, and each 'a' the next part of the latest
 * 'A'. In what is read, '-' is an empty entry. */
struct log {
	const char *entries;
	struct faulty *disk;
	struct wal *wal;
};

static uint64_t draw(void *ctx)
{
	static uint64_t count = 1;

	(void)ctx;
	return count++ * 0x9e3779b97f4a7c15u;
}

static void open_wal(struct log *l)
{
	struct wal_options o = {.dir = "/log",
				.disk = faulty_disk(l->disk),
				.random = draw,
				.segment_bytes = 64u << 10};

	assert_int_equal(wal_open(&l->wal, &o, NULL), 0);
}

static struct blob *payload(char letter, struct record_part part)
{
	struct record_head head = {.part = part};
	struct buf b;

	if (letter == '.')
		head.part.count = 0;
	buf_init(&b, SIZE_MAX);
	if (letter == '?')
		wire_u8(&b, RECORD_FORM_PART);
	else
		record_put_head(&b, &head);
	struct blob *data = blob_new(buf_slice(&b).p, b.len);
	buf_done(&b);
	return data;
}

static struct log make_log(const char *letters)
{
	struct log l = {.entries = letters, .disk = faulty_new(1)};
	struct wal_entry entries[ENTRIES_MAX];
	struct wal_synced rows[WAL_GROUPS_MAX];
	struct record_part part = {0};
	size_t n = strlen(letters), rows_n;

	for (size_t i = 0; i < n; i++) {
		part.number += letters[i] == 'a';
		if (letters[i] == 'A')
			part = (struct record_part){.count = 3};
		entries[i] =
			(struct wal_entry){i + 1, 1, LOG_ENTRY_DATA, payload(letters[i], part)};
		if (letters[i] == 'A')
			part.first = i + 1;
	}
	struct wal_job job = {.persist_id = 1,
			      .hard_changed = true,
			      .term = 1,
			      .entries = entries,
			      .entries_n = n};
	open_wal(&l);
	assert_int_equal(wal_stage(l.wal, &job, NULL), 0);
	assert_int_equal(wal_sync(l.wal, rows, &rows_n, NULL), 0);
	wal_entries_unref(entries, n);
	return l;
}

static void log_done(struct log *l)
{
	wal_free(l->wal);
	faulty_free(l->disk);
}

/* Reads up to n entries from the first, and describes them in ret_letters. */
static int read_log(struct log *l, size_t n, uint64_t commit, char *ret_letters)
{
	struct wal_span span = {.from = 1, .n = n, .max_bytes = UINT32_MAX, .commit = commit};
	struct wal_entry entries[ENTRIES_MAX];
	struct err e;
	int rc = wal_read_decided(l->wal, &span, entries, &n, &e);

	for (size_t i = 0; i < n; i++)
		ret_letters[i] = entries[i].data->size_bytes ? l->entries[i] : '-';
	ret_letters[n] = 0;
	wal_entries_unref(entries, n);
	return rc;
}

static void a_request_is_whole_empty_or_not_there_yet(void **state)
{
	static const struct {
		const char *log;
		size_t n;
		uint64_t commit;
		const char *read;
	} cases[] = {
		{".Aaa.", 5, 5, ".Aaa."}, {".Aaa.", 2, 5, ".A"}, {".Aaa.", 3, 3, "."},
		{".Aa", 3, 4, "."}, /* this node lacks a committed entry */
		{"Aa.", 3, 3, "--."},	  {"A.", 2, 2, "-."},	 {"AaAaa", 5, 5, "--Aaa"},
		{"A.aa", 4, 4, "-.--"},	  {"Aa?", 3, 3, "--?"},
	};
	char letters[ENTRIES_MAX + 1];

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		struct log l = make_log(cases[i].log);
		assert_int_equal(read_log(&l, cases[i].n, cases[i].commit, letters), 0);
		assert_string_equal(letters, cases[i].read);
		log_done(&l);
	}
}

static void a_lack_of_memory_returns_no_entry(void **state)
{
	struct log l = make_log(".Aa.");
	char letters[ENTRIES_MAX + 1];
	unsigned failures = 0;

	(void)state;
	for (;; failures++) {
		alloc_failure_at(failures);
		int rc = read_log(&l, 3, 4, letters);
		if (!alloc_failure_end())
			break;
		assert_int_equal(rc, ERR_NOMEM);
		assert_string_equal(letters, "");
	}
	assert_string_equal(letters, ".--");
	assert_true(failures >= 2);
	log_done(&l);
}

static void a_disk_error_decides_nothing(void **state)
{
	struct log l = make_log(".Aaa.");
	char letters[ENTRIES_MAX + 1];
	unsigned failures = 0;

	(void)state;
	wal_free(l.wal);
	open_wal(&l); /* so that the entries are not in memory */
	for (;; failures++) {
		faulty_fail(l.disk, FAULTY_READ, failures, EIO);
		int rc = read_log(&l, 2, 5, letters);
		faulty_heal(l.disk);
		if (rc == 0)
			break;
		assert_string_equal(letters, "");
	}
	assert_string_equal(letters, ".A");
	assert_true(failures >= 2); /* the entries, and the place of the last part */
	log_done(&l);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_request_is_whole_empty_or_not_there_yet),
		cmocka_unit_test(a_lack_of_memory_returns_no_entry),
		cmocka_unit_test(a_disk_error_decides_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
