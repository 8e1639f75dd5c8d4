/* The processor time that page checksums add, as the median over alternating pairs of runs.
 *
 * Two stores in this process get the same requests, and only one has checksums. There is no
 * network, planner or log, whose time would make the difference look smaller. */
#include "agent/store/run/reader.h"
#include "agent/store/store.h"
#include "common/prng.h"
#include "tests/bench/bench.h"

#include <sys/stat.h>
#include <time.h>

#define NS 1
#define PAIRS 15
#define ROWS 200000
#define FILL_ROWS 10000
#define RANGE_ROWS 100
#define POINT_SELECTS 10
#define WRITES 4
#define PARAMS_MAX 2
/* The sides alternate this often within a pair, because the machine's speed drifts. */
#define SLICES 10
#define SLICE_TRANSACTIONS 160
#define CLIENTS 16 /* whose transactions share a flush */
#define WRITER_CACHE_KIB (256 << 10)
#define READER_CACHE_KIB (4 << 10)
#define WAL_RESTART_BYTES (16 << 20)
#define BUFFER_BYTES (64 << 20)

struct side {
	char dir[BENCH_DIRECTORY_SIZE];
	struct store *store;
	struct reader *reader;
	struct prng prng;
	uint64_t index;
	struct buf message, payload;
	struct sql_writer writer;
	struct sql_request sql;
	struct store_request request;
};

static void begin(struct side *s, uint32_t statements)
{
	buf_clear(&s->message);
	sql_request_begin(&s->writer, &s->message, &(struct sql_request){0}, statements);
}

static void add(struct side *s, const char *text, uint32_t params_n, int64_t first, int64_t second)
{
	const struct value params[PARAMS_MAX] = {value_int(first), value_int(second)};

	sql_request_add(&s->writer, slice_str(text), params, params_n);
}

static int execute(struct side *s, bool writes, struct err *e)
{
	struct store_request *r = &s->request;
	uint64_t applied;
	bool refused;

	if (!sql_request_decode(buf_slice(&s->message), &s->sql))
		return err_set(e, ERR_PROTOCOL, "the request is malformed");
	r->sql = &s->sql;
	buf_clear(&s->payload);
	int rc = writes ? store_execute(s->store, NS, &r, 1, clock_wall_us(), &s->payload, e)
			: reader_execute(s->reader, s->dir, NS, r, &refused, &applied, e);
	if (rc || r->status)
		return rc ? rc : err_set(e, r->status, "%s", r->err.text);
	if (s->payload.len) {
		store_proposed(s->store, ++s->index, 1);
		store_committed(s->store, s->index);
	}
	return 0;
}

/* sysbench's table. */
static int fill(struct side *s, struct err *e)
{
	begin(s, 2);
	add(s, "CREATE TABLE t(id INTEGER PRIMARY KEY, k INT, c TEXT, pad TEXT)", 0, 0, 0);
	add(s, "CREATE INDEX k ON t(k)", 0, 0, 0);
	int rc = execute(s, true, e);
	for (int64_t id = 1; id <= ROWS && !rc; id += FILL_ROWS) {
		begin(s, 1);
		add(s,
		    "INSERT INTO t WITH RECURSIVE z(i) AS (SELECT ?1 UNION ALL SELECT i + 1 FROM z "
		    "WHERE i < ?2) SELECT i, i * 7919 % 200000, hex(randomblob(60)), "
		    "hex(randomblob(30)) FROM z",
		    2, id, id + FILL_ROWS - 1);
		rc = execute(s, true, e);
	}
	return rc || store_flush(s->store, 0, e) || store_checkpoint(s->store, 1, e) ? e->code : 0;
}

static int open_side(struct side *s, bool checksums, struct err *e)
{
	const struct store_options o = {.dir = s->dir,
					.group = 1,
					.cache_kib = WRITER_CACHE_KIB,
					.statements_max = 64,
					.sessions_max = 100,
					.rows_max = ROWS,
					.answer_bytes_max = BUFFER_BYTES,
					.entry_bytes_max = BUFFER_BYTES,
					.checksums = checksums};
	const struct reader_options ro = {.cache_kib = READER_CACHE_KIB,
					  .statements_max = 64,
					  .connections_max = 1,
					  .rows_max = ROWS,
					  .answer_bytes_max = BUFFER_BYTES};
	struct copy_status c;

	buf_init(&s->message, BUFFER_BYTES);
	buf_init(&s->payload, 2 * BUFFER_BYTES);
	buf_init(&s->request.results, BUFFER_BYTES);
	if (bench_directory(s->dir, e) || store_open(&s->store, &o, e) ||
	    reader_new(&s->reader, &ro, e) || fill(s, e))
		return e->code;
	if (!store_copy_status(s->store, NS, &c) || c.lacks_checksums == checksums)
		return err_set(e, ERR_UNSUPPORTED,
			       "the two files do not differ in their checksums");
	return 0;
}

static void close_side(struct side *s)
{
	reader_free(s->reader);
	store_free(s->store);
	buf_done(&s->message);
	buf_done(&s->payload);
	buf_done(&s->request.results);
}

static int64_t random_id(struct side *s)
{
	return prng_between(&s->prng, 1, ROWS);
}

static int select_one(struct side *s, const char *text, uint32_t params_n, struct err *e)
{
	int64_t id = random_id(s);

	begin(s, 1);
	add(s, text, params_n, id, id + RANGE_ROWS - 1);
	return execute(s, false, e);
}

/* The statements of oltp_read_write, with uniform keys. */
static int transaction(struct side *s, struct err *e)
{
	static const char *const ranges[] = {
		"SELECT c FROM t WHERE id BETWEEN ? AND ?",
		"SELECT sum(k) FROM t WHERE id BETWEEN ? AND ?",
		"SELECT c FROM t WHERE id BETWEEN ? AND ? ORDER BY c",
		"SELECT DISTINCT c FROM t WHERE id BETWEEN ? AND ? ORDER BY c",
	};
	int64_t id = random_id(s);
	int rc = 0;

	for (int i = 0; i < POINT_SELECTS && !rc; i++)
		rc = select_one(s, "SELECT c FROM t WHERE id = ?", 1, e);
	for (size_t i = 0; i < sizeof ranges / sizeof *ranges && !rc; i++)
		rc = select_one(s, ranges[i], 2, e);
	begin(s, WRITES);
	add(s, "UPDATE t SET k = k + 1 WHERE id = ?", 1, random_id(s), 0);
	add(s, "UPDATE t SET c = hex(randomblob(60)) WHERE id = ?", 1, random_id(s), 0);
	add(s, "DELETE FROM t WHERE id = ?", 1, id, 0);
	add(s, "INSERT INTO t VALUES(?, ?, hex(randomblob(60)), hex(randomblob(30)))", 2, id,
	    random_id(s));
	return rc ? rc : execute(s, true, e);
}

static int read_write(struct side *s, struct err *e)
{
	for (int i = 1; i <= SLICE_TRANSACTIONS; i++)
		if (transaction(s, e) || (i % CLIENTS == 0 && store_flush(s->store, 0, e)))
			return e->code;
	return store_checkpoint(s->store, WAL_RESTART_BYTES, e);
}

/* The table is ten times as large as the reader's cache, and is in the system's. */
static int scan(struct side *s, struct err *e)
{
	return select_one(s, "SELECT sum(k) FROM t NOT INDEXED", 0, e);
}

static double cpu_us(void)
{
	struct timespec t;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
	return (double)t.tv_sec * 1e6 + (double)t.tv_nsec / 1e3;
}

/* sides[1] has the checksums. The first pair only warms up. */
static int compare(struct bench *b, struct side sides[2],
		   int (*work)(struct side *s, struct err *e), struct figure *f)
{
	if (!bench_wants(b, f->name))
		return 0;
	f->unit = "%";
	f->at_most = true;
	for (unsigned pair = 0; pair <= b->runs; pair++) {
		double us[2] = {0};
		for (unsigned turn = 0; turn < 2 * SLICES; turn++) {
			unsigned i = (pair + turn + turn / 2) % 2;
			us[i] -= cpu_us();
			if (work(&sides[i], &b->err))
				return b->err.code;
			us[i] += cpu_us();
		}
		if (cli_interrupted())
			return err_set(&b->err, ERR_REFUSED, "interrupted");
		if (pair > 0)
			figure_add(f, 100 * (us[1] / us[0] - 1));
	}
	bench_tell(f);
	return 0;
}

static int run(struct bench *b)
{
	static struct side sides[2];
	struct figure scans = {
		.name = "checksums_scan",
		.what = "processor time that checksums add to a scan of cold data",
		.goal = 10,
		.method = "the store alone; sum of a column over 200,000 rows, whose pages are in "
			  "the system's cache but not in SQLite's"};
	struct figure transactions = {
		.name = "checksums_read_write",
		.what = "processor time that checksums add to read_write",
		.goal = 3,
		.method =
			"the store alone; sysbench's statements on 200,000 rows with uniform keys, "
			"a flush for 16 transactions, and checkpoints"};

	if (!bench_wants(b, scans.name) && !bench_wants(b, transactions.name))
		return 0;
	bool failed = open_side(&sides[0], false, &b->err) || open_side(&sides[1], true, &b->err) ||
		      compare(b, sides, scan, &scans) ||
		      compare(b, sides, read_write, &transactions);
	close_side(&sides[0]);
	close_side(&sides[1]);
	return failed ? b->err.code : 0;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_checksums"}, .runs = PAIRS};

	return bench_main(&b, argc, argv, run);
}
