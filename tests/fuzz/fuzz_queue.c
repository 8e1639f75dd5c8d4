/* Any bytes as the offline writes of a replica: as a file that `drover offline` reads, as the body
 * of a frame in such a file, and as the transactions of a merge. The store must stay usable. */
#include "common/proto/privileges.h"
#include "console/data/offline/contents.h"
#include "tests/fuzz/scratch_store.h"
#include "tests/fuzz/target.h"

#include <assert.h>

#define QUEUE 101
#define NODE 4
#define SCHEMA                                                          \
	"CREATE TABLE t(id INTEGER PRIMARY KEY, a NOT NULL, b UNIQUE);" \
	"CREATE TABLE w(a, b, PRIMARY KEY(b, a)) WITHOUT ROWID;"        \
	"CREATE TABLE c(parent REFERENCES t, n CHECK(n > 0));"          \
	"INSERT INTO t VALUES(1, 2, 3), (2, 3, 4);"                     \
	"INSERT INTO w VALUES(1, 2); INSERT INTO c VALUES(1, 1)"

/* Returns the highest number. */
static uint64_t list(struct slice transactions)
{
	uint64_t highest = 0;
	struct queued t;
	struct buf json;

	buf_init(&json, 1 << 20);
	for (struct rd r = rd_of(transactions); queued_next(&r, &t);) {
		struct row_change change = {0};
		highest = t.number > highest ? t.number : highest;
		for (struct rd changes = rd_of(t.changes); row_change_next(&changes, &change);)
			row_change_json(&json, &change);
	}
	buf_done(&json);
	return highest;
}

static void read_file(const char *name, struct slice file)
{
	struct queue_contents c;
	struct err e;

	if (contents_parse(&c, name, file, &e) == 0) {
		uint64_t number = 0;
		struct queued t;
		for (struct rd r = rd_of(buf_slice(&c.transactions)); queued_next(&r, &t);) {
			number++;
			assert(t.number == number);
		}
		assert(number == c.last);
	}
	contents_done(&c);
}

/* The fuzzer could not find a frame's checksum. */
static void read_frame(struct slice body)
{
	const struct queue_head head = {
		.queue = QUEUE, .namespace = slice_str("main"), .node = NODE};
	struct buf file;

	buf_init(&file, SIZE_MAX);
	queue_frame_put_head(&file, &head);
	queue_frame_put(&file, file.len, body);
	read_file("main" QUEUE_SUFFIX, buf_slice(&file));
	buf_done(&file);
}

static uint32_t all_privileges(const struct store_request *r, struct slice user,
			       const struct slice *table)
{
	(void)r;
	(void)user;
	(void)table;
	return PRIVILEGES_OF_SQL;
}

static void merge(struct slice transactions)
{
	static struct store *s;
	const struct value params[MERGE_PARAMS_MAX] = {
		value_int(MERGE_QUEUE),		  value_int(NODE),
		value_text(slice_str("replica")), value_int(QUEUE),
		value_int(SCRATCH_NAMESPACE),	  value_int(1700000000000000),
		value_blob(transactions)};

	if (!s)
		s = scratch_store_open(SCHEMA);
	store_set_merges(s, true, true);
	int status = scratch_store_run(s, (struct store_request){.privileges_of = all_privileges},
				       (struct sql_request){0}, MERGE_STATEMENT, params,
				       MERGE_PARAMS_MAX);
	assert(transactions.n || status == 0); /* otherwise the request itself is wrong */
	scratch_store_rewind(s);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice input = slice_of(data, size);

	read_file("main" QUEUE_SUFFIX, input);
	read_file("main" QUEUE_LINES_SUFFIX, input);
	/* Each missing number becomes an empty transaction, and millions would take seconds. */
	if (list(input) < 10000)
		read_frame(input);
	merge(input);
	return 0;
}
