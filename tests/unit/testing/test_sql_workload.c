/* Workload files and the operations that they produce. The link here is a stand-in that records its
 * requests and fails where it is told to, which no real server does at an exact request.
 * tests/e2e/testing/load_workload.t uses real servers. */
#include "common/prng.h"
#include "console/testing/load/datagen/mix.h"
#include "console/testing/load/workload/sql_link.h"
#include "console/testing/load/workload/sql_workload.h"
#include "tests/unit/kits/seed.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>
#include <cmocka.h>

#define ROWS 100
#define ONE(keys) "operations:\n- name: o\n  " keys "\n"
#define WITH(parameter) ONE("sql: SELECT :p\n  parameters:\n    p: " parameter)

static struct data_schema *schema;
static struct err e;

static struct {
	struct buf log;
	int64_t maximum, input; /* the result of MAX(); the last integer that was bound */
	uint64_t rows;
	int requests, failing_request, failure;
} server;

static int respond(struct err *error)
{
	return ++server.requests == server.failing_request
		       ? err_set(error, server.failure, "failed")
		       : 0;
}

static int set_isolation(struct sql_link *l, const char *level, struct err *error)
{
	(void)l, (void)level, (void)error;
	return 0;
}

static int prepare(struct sql_link *l, const struct sql_query *q, struct err *error)
{
	(void)l, (void)q, (void)error;
	return 0;
}

static int execute(struct sql_link *l, const struct sql_query *q, struct sql_slot *slots,
		   uint64_t *ret_rows, struct err *error)
{
	(void)l;
	buf_printf(&server.log, "%s", q->text);
	for (uint32_t i = 0; i < q->inputs_n; i++) {
		const struct value *v = &slots[q->inputs[i]].value;
		if (v->type == VALUE_INT)
			buf_printf(&server.log, " %lld", (long long)(server.input = v->i));
		else if (v->type == VALUE_TEXT)
			buf_printf(&server.log, " '%s'", v->s.p);
	}
	buf_put_text(&server.log, ";");
	for (uint32_t i = 0; i < q->outputs_n; i++)
		slots[q->first_output + i].value = value_int(server.maximum);
	*ret_rows = server.rows;
	return respond(error);
}

static int control(struct sql_link *l, enum sql_control what, struct err *error)
{
	(void)l;
	buf_put_text(&server.log, (const char *[]){"BEGIN;", "COMMIT;", "ROLLBACK;"}[what]);
	return respond(error);
}

static const struct sql_protocol protocol = {set_isolation, prepare, execute, control};
static struct sql_link connection;

static int read_for(struct sql_workload **ret, struct slice text, const struct data_schema *s,
		    const char *target, const char *address)
{
	int fd = memfd_create("workload", 0);
	char path[40];

	assert_int_equal(write(fd, text.p, text.n), text.n);
	snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
	e = (struct err){0};
	int rc = sql_workload_read(ret, path, s, source_kind_find(target), address, &e);
	close(fd);
	return rc;
}

static struct sql_workload *must_read(const char *text)
{
	struct sql_workload *w = NULL;

	if (read_for(&w, slice_str(text), schema, "mysql", ""))
		fail_msg("%s", e.text);
	return w;
}

static struct sql_caller *start(const struct sql_workload *w, uint64_t seed, uint32_t caller,
				uint32_t callers)
{
	struct sql_caller_options o = {
		{.schema = schema, .seed = seed, .rows_n = ROWS}, caller, callers};
	struct sql_caller *c = NULL;

	connection = (struct sql_link){.protocol = &protocol};
	server.rows = 1;
	server.failing_request = 0;
	if (sql_caller_new(&c, w, &o, &e) || sql_caller_prepare(c, &connection.base, &e))
		fail_msg("%s", e.text);
	return c;
}

/* On a new connection, where request number `failing` (from 1; 0: none) returns `failure`. */
static int attempt(struct sql_caller *c, int failing, int failure)
{
	uint64_t rows;

	connection = (struct sql_link){.protocol = &protocol};
	buf_clear(&server.log);
	server.requests = 0;
	server.failing_request = failing;
	server.failure = failure;
	return sql_workload_attempt(c, &connection.base, &rows, &e);
}

static uint32_t operate(struct sql_caller *c)
{
	uint32_t operation = sql_workload_choose(c);

	assert_int_equal(attempt(c, 0, 0), 0);
	return operation;
}

static void assert_share(unsigned count, unsigned n, double p)
{
	if (fabs(count - n * p) > 5.5 * sqrt(n * p * (1 - p)))
		fail_msg("%u of %u, expected %.1f", count, n, n * p);
}

static int descending(const void *a, const void *b)
{
	return *(const int *)b - *(const int *)a;
}

static void operations_follow_their_weights(void **state)
{
	struct sql_workload *w =
		must_read("operations:\n- {name: a, weight: 0, sql: SELECT 1}\n"
			  "- {name: b, weight: 8.5, sql: SELECT 2}\n- {name: c, sql: SELECT 3}\n"
			  "- {name: d, weight: 0.5, sql: SELECT 4}\n"
			  "- {name: e, weight: 0, sql: SELECT 5}");
	struct sql_caller *c = start(w, 1, 0, 1);
	unsigned counts[5] = {0};

	(void)state;
	for (int i = 0; i < 100000; i++)
		counts[sql_workload_choose(c)]++;
	for (int i = 0; i < 5; i++)
		assert_share(counts[i], 100000, (double[]){0, 0.85, 0.1, 0.05, 0}[i]);
	sql_caller_free(c), sql_workload_free(w);
}

static void rows_follow_their_distribution(void **state)
{
	static const struct {
		const char *text;
		double skew;
		bool scattered;
	} cases[] = {
		{WITH("{row: t}"), 0, false},
		{WITH("{row: t, distribution: zipf}"), 0.99, true},
		{WITH("{row: t, skew: 1.5}"), 1.5, true},
		{WITH("{row: t, distribution: latest}"), 0.99, false},
	};
	enum { N = 50000 };

	(void)state;
	for (size_t k = 0; k < sizeof cases / sizeof cases[0]; k++) {
		struct sql_workload *w = must_read(cases[k].text);
		struct sql_caller *callers[] = {start(w, 1, 0, 2), start(w, 1, 1, 2)};
		unsigned counts[ROWS] = {0};
		double sum = 0;
		for (int i = 0; i < N; i++) {
			operate(callers[i % 2]);
			assert_in_range(server.input, 1, ROWS);
			counts[ROWS - server.input]++;
		}
		if (cases[k].scattered)
			qsort(counts, ROWS, sizeof *counts, descending);
		for (int rank = 1; rank <= ROWS; rank++)
			sum += pow(rank, -cases[k].skew);
		for (int rank = 1; rank <= ROWS; rank++)
			assert_share(counts[rank - 1], N, pow(rank, -cases[k].skew) / sum);
		sql_caller_free(callers[0]), sql_caller_free(callers[1]), sql_workload_free(w);
	}
}

/* YCSB gives 26.469 as the sum of the weights of its 10^10 items. */
static void scrambled_zipf_has_the_skew_of_ycsb(void **state)
{
	enum { N = 50000, ITEMS = 100000 };
	struct sql_workload *w = must_read(WITH("{row: t, distribution: scrambled_zipf}"));
	struct sql_caller *callers[] = {start(w, 1, 0, 2), start(w, 1, 1, 2)};
	unsigned counts[ROWS] = {0};
	double shares[ROWS] = {0}, rest = 1;

	(void)state;
	for (int i = 0; i < N; i++) {
		operate(callers[i % 2]);
		assert_in_range(server.input, 1, ROWS);
		counts[server.input - 1]++;
	}
	for (unsigned item = 0; item < ITEMS; item++) {
		double share = pow(item + 1, -0.99) / 26.469;
		shares[mix_below(mix_at(1, item), ROWS)] += share;
		rest -= share;
	}
	for (int row = 0; row < ROWS; row++)
		assert_share(counts[row], N, shares[row] + rest / ROWS);
	sql_caller_free(callers[0]), sql_caller_free(callers[1]), sql_workload_free(w);
}

static const char order[] =
	ONE("parameters: {r: {new_row: t}}\n"
	    "  transaction:\n"
	    "  - INSERT :r :r.email\n"
	    "  - repeat: {min: 2, max: 4}\n"
	    "    index: i\n"
	    "    parameters: {x: {like: t.note}, y: {type: email}, z: {sum: [i, r, -1]}}\n"
	    "    one_of: [UPDATE :x :z, DELETE :y :z]");

static void the_seed_decides_the_operations_and_a_retry_repeats_them(void **state)
{
	struct sql_workload *w = must_read(order);
	struct sql_caller *a = start(w, 7, 0, 1), *b = start(w, 7, 0, 1),
			  *other = start(w, 8, 0, 1);

	(void)state;
	for (int i = 0; i < 200; i++) {
		operate(a);
		char *wanted = strdup(buf_str(&server.log));
		sql_workload_choose(b);
		assert_int_equal(attempt(b, 1 + i % 5, ERR_CONFLICT), ERR_CONFLICT);
		assert_int_equal(attempt(b, 0, 0), 0);
		assert_string_equal(buf_str(&server.log), wanted);
		operate(other);
		assert_string_not_equal(buf_str(&server.log), wanted);
		free(wanted);
	}
	sql_caller_free(a), sql_caller_free(b), sql_caller_free(other), sql_workload_free(w);
}

/* The model is the set of keys in the table. Callers restart and lose responses at random. */
static void new_keys_never_collide_and_latest_rows_exist(void **state)
{
	enum { CALLERS = 5, N = 20000 };
	struct sql_workload *w = must_read(
		"operations:\n- {name: a, sql: 'INSERT :p', parameters: {p: {new_key: T.ID}}}\n"
		"- {name: b, sql: 'INSERT :p', parameters: {p: {new_row: t}}}\n"
		"- {name: c, sql: 'SELECT :p', parameters: {p: {row: t, distribution: latest}}}");
	struct prng random = {default_seed()};
	struct sql_caller *callers[CALLERS] = {0};
	static bool exists[N * CALLERS * 2];
	unsigned new_rows_read = 0;

	(void)state;
	print_message("seed %llu\n", (unsigned long long)random.state);
	memset(exists + 1, true, ROWS);
	server.maximum = ROWS;
	for (int i = 0; i < N; i++) {
		uint32_t k = prng_below(&random, CALLERS);
		if (!callers[k] || prng_below(&random, 500) == 0) {
			sql_caller_free(callers[k]);
			callers[k] = start(w, 1, k, CALLERS);
		}
		bool reads = sql_workload_choose(callers[k]) == 2;
		bool lost = attempt(callers[k], prng_chance(&random, 2), ERR_UNKNOWN_OUTCOME);
		assert_in_range(server.input, 1, sizeof exists - 1);
		assert_int_equal(exists[server.input], reads);
		new_rows_read += reads && server.input > ROWS;
		if (!reads && (!lost || prng_chance(&random, 50))) {
			exists[server.input] = true;
			server.maximum =
				server.input > server.maximum ? server.input : server.maximum;
		}
	}
	assert_true(new_rows_read > N / 10);
	for (int k = 0; k < CALLERS; k++)
		sql_caller_free(callers[k]);
	sql_workload_free(w);
}

static void each_failure_has_its_outcome(void **state)
{
	static const char write[] = ONE("transaction: [SELECT 1, UPDATE t]");
	static const struct {
		const char *text;
		uint64_t rows;
		int failing, failure, result;
		const char *log;
	} cases[] = {
		{write, 1, 1, ERR_UNKNOWN_OUTCOME, ERR_CLOSED, "BEGIN;"},
		{write, 1, 3, ERR_UNKNOWN_OUTCOME, ERR_CLOSED, "BEGIN;SELECT 1;UPDATE t;"},
		{write, 1, 4, ERR_UNKNOWN_OUTCOME, ERR_UNKNOWN_OUTCOME,
		 "BEGIN;SELECT 1;UPDATE t;COMMIT;"},
		{write, 1, 2, ERR_CONFLICT, ERR_CONFLICT, "BEGIN;SELECT 1;ROLLBACK;"},
		{write, 1, 4, ERR_CONFLICT, ERR_CONFLICT,
		 "BEGIN;SELECT 1;UPDATE t;COMMIT;ROLLBACK;"},
		{ONE("transaction: [SELECT 1]"), 1, 3, ERR_UNKNOWN_OUTCOME, ERR_CLOSED,
		 "BEGIN;SELECT 1;COMMIT;"},
		{ONE("sql: UPDATE t"), 1, 1, ERR_UNKNOWN_OUTCOME, ERR_UNKNOWN_OUTCOME, "UPDATE t;"},
		{ONE("sql: SELECT 1"), 1, 1, ERR_UNKNOWN_OUTCOME, ERR_CLOSED, "SELECT 1;"},
		{ONE("sql: SELECT f()\n  writes: true"), 1, 1, ERR_UNKNOWN_OUTCOME,
		 ERR_UNKNOWN_OUTCOME, "SELECT f();"},
		{ONE("sql: SELECT 1\n  expect: 1"), 0, 0, 0, ERR_NOT_FOUND, "SELECT 1;"},
		{ONE("transaction: [{sql: UPDATE t, expect: {max: 1}}]"), 2, 0, 0, ERR_INVALID,
		 "BEGIN;UPDATE t;ROLLBACK;"},
		{ONE("transaction: [{sql: SELECT 1, into: a}, UPDATE t]"), 0, 0, 0, ERR_NOT_FOUND,
		 "BEGIN;SELECT 1;ROLLBACK;"},
		{ONE("transaction: [{steps: [{sql: SELECT 1, if_empty: rollback}]}, UPDATE t]"), 0,
		 0, 0, 0, "BEGIN;SELECT 1;ROLLBACK;"},
		{ONE("transaction: [{repeat: 2, steps: [{sql: SELECT 1, if_empty: skip}, SELECT "
		     "2]}, UPDATE t]"),
		 0, 0, 0, 0, "BEGIN;SELECT 1;SELECT 1;UPDATE t;COMMIT;"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		struct sql_workload *w = must_read(cases[i].text);
		struct sql_caller *c = start(w, 1, 0, 1);
		server.rows = cases[i].rows;
		sql_workload_choose(c);
		int rc = attempt(c, cases[i].failing, cases[i].failure);
		assert_string_equal(buf_str(&server.log), cases[i].log);
		assert_int_equal(rc, cases[i].result);
		assert_true(!rc || (e.code == rc && strstr(e.text, "operation 'o'")));
		sql_caller_free(c), sql_workload_free(w);
	}
}

static void mistakes_are_reported_by_line(void **state)
{
	static const char *const cases[][2] = {
		{"", " is empty"},
		{"tables: []", ":1: this is a schema"},
		{"operations: []", ":1: 'operations' must be a list"},
		{"operations:\n- SELECT 1", ":2: an operation needs a name"},
		{ONE("sql: SELECT 1") "- {name: o, sql: SELECT 2}",
		 ":4: 'o' duplicates the operation in line 2"},
		{ONE("sql: SELECT 1") "isolation: snapshot", ":4: 'isolation' must be"},
		{ONE("weight: 5"), ":2: exactly one of"},
		{ONE("wieght: 5"), ":3: an operation has no 'wieght'; perhaps weight"},
		{ONE("weight: 5%\n  sql: SELECT 1"), ":3: 'weight' must be a number"},
		{ONE("weight: 0\n  sql: SELECT 1"), ":2: at least one operation needs a weight"},
		{ONE("sql: [SELECT 1, SELECT 2]"), ":3: expected one statement"},
		{ONE("sql: {postgresql: SELECT 1}"),
		 ":3: the statement has no variant for this target; add 'mysql'"},
		{ONE("sql: {mysql: SELECT 1, oracle: x}"),
		 ":3: a statement with variants has no 'oracle'"},
		{ONE("sql: SELECT :id"), ":3: there is no parameter 'id'"},
		{ONE("sql: UPDATE t\n  writes: false"), ":4: 'writes' cannot be false"},
		{ONE("sql: SELECT 1\n  expect: {min: 2, max: 1}"),
		 ":4: 'expect' must be a number from 2"},
		{ONE("expect: 1\n  transaction: [SELECT 1]"),
		 ":3: 'expect' belongs to a single statement"},
		{ONE("transaction:\n  - BEGIN"), ":4: a statement must begin with"},
		{ONE("transaction:\n  - SELECT 'a: b'"),
		 ":4: put a statement that contains ': ' in quotes"},
		{ONE("transaction:\n  - {sql: 'SELECT :a', into: a}"),
		 ":4: there is no parameter 'a'"},
		{ONE("transaction:\n  - steps: [{sql: SELECT 1, into: a}]\n  - SELECT :a"),
		 ":5: there is no parameter 'a'"},
		{ONE("transaction:\n  - {sql: SELECT 1, into: [a, a]}"),
		 ":4: 'a' is already defined"},
		{ONE("transaction:\n  - {sql: SELECT 1, index: i}"), ":4: 'index' needs 'repeat'"},
		{ONE("transaction:\n  - {sql: SELECT 1, repeat: {min: 2}}"),
		 ":4: 'repeat' must be like"},
		{ONE("transaction:\n  - {sql: SELECT 1, repeat: n, parameters: {n: {type: int}}}"),
		 ":4: there is no parameter 'n'"},
		{ONE("sql: SELECT :p.emial\n  parameters: {p: {row: t}}"),
		 ":3: there is no column 'emial'; perhaps email"},
		{ONE("sql: SELECT :p.rank\n  parameters: {p: {new_row: t}}"),
		 ":3: t.rank is unique"},
		{ONE("sql: SELECT :p.x\n  parameters: {p: {type: int}}"), ":3: 'p' is not a row"},
		{WITH("{row: pair}"), ":3: the key of 'pair' has several columns"},
		{WITH("{new_row: pair}"), ":5: the key of 'pair' has several columns"},
		{ONE("sql: SELECT :p.a\n  parameters: {p: {new_row: v}}"),
		 ":3: v.a is part of a unique key"},
		{WITH("5"), ":5: a parameter must be like"},
		{WITH("{row: nowhere}"), ":5: there is no table 'nowhere'"},
		{WITH("{row: t, distribution: normal}"), ":5: 'distribution' must be"},
		{WITH("{row: t, distribution: uniform, skew: 1}"),
		 ":5: a uniform distribution has no 'skew'"},
		{WITH("{row: t, like: t.id}"), ":5: this kind of parameter has no 'like'"},
		{WITH("{like: t}"), ":5: expected a table and a column"},
		{WITH("{new_key: u.id}"), ":5: 'new_key' counts integers"},
		{WITH("{sum: [1.5]}"), ":5: 'sum' must list"},
		{WITH("{sum: [p]}"), ":5: there is no parameter 'p'"},
		{WITH("{type: int_range, min: 1}"), ":5: int_range needs 'max'"},
		{WITH("{type: int, min: 1, max: 2}"),
		 ":5: a parameter with a data type has no 'min'"},
		{WITH("{type: sequential}"), ":5: this generator depends on a table's rows"},
	};
	struct sql_workload *w;

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		if (read_for(&w, slice_str(cases[i][0]), schema, "mysql", "") != ERR_INVALID ||
		    !strstr(e.text, cases[i][1]))
			fail_msg("%s\ngot: %s\nwanted: %s", cases[i][0], e.text, cases[i][1]);
	}
	assert_int_equal(read_for(&w, slice_str(order), schema, "drover", "http://h"), ERR_INVALID);
	assert_non_null(strstr(e.text, "'o' is a transaction"));
	assert_int_equal(read_for(&w, slice_str(order), schema, "kafka", ""), ERR_INVALID);
	assert_non_null(strstr(e.text, "Kafka does not run"));
}

static void files_are_read_as_editors_save_them(void **state)
{
	struct sql_workload *w =
		must_read("\xef\xbb\xbfoperations:\r\n- name: größe\r\n  sql: |\r\n"
			  "    SELECT :p;\r\n  parameters:\r\n"
			  "    p: {type: one_of, values: [NO]}\r\n");
	struct sql_caller *c = start(w, 1, 0, 1);

	(void)state;
	assert_string_equal(sql_workload_name(w, operate(c)), "größe");
	assert_string_equal(buf_str(&server.log), "SELECT ? 'NO';");
	sql_caller_free(c), sql_workload_free(w);
}

/* Replaces a word with another word of the file, or with something that YAML or SQL cares about. */
static void mutate(struct buf *out, struct slice in, struct prng *random)
{
	static const char *const odd[] = {"",	   "0", "-1", "~",  "[]", "{}", "''",  "1e99",
					  "99999", "'", ":",  "\n", "/*", ".",	"\xff"};
	const char *text = (const char *)in.p, *ends = " \n,{}[]:.";
	size_t at = prng_below(random, (uint32_t)in.n), from = prng_below(random, (uint32_t)in.n);

	while (at && !strchr(ends, text[at - 1]))
		at--;
	while (from && !strchr(ends, text[from - 1]))
		from--;
	buf_clear(out);
	buf_append(out, text, at);
	if (prng_chance(random, 50))
		buf_append(out, text + from, strcspn(text + from, ends));
	else
		buf_put_text(out, odd[prng_below(random, sizeof odd / sizeof odd[0])]);
	buf_put_text(out, text + at + strcspn(text + at, ends));
}

static void mutated_files_run_or_are_refused_by_line(void **state)
{
	static const char file[] =
		ONE("weight: 2\n  parameters: {r: {new_row: u}, k: {new_key: t.id}, l: {row: u, "
		    "distribution: latest, skew: 2},\n"
		    "    n: {type: int_range, min: 0, max: 3}, v: {type: one_of, values: [a, 1]}}\n"
		    "  transaction:\n  - {sql: {mysql: 'SELECT :l', default: SELECT 1}, into: [a, "
		    "b], if_empty: skip}\n"
		    "  - {repeat: n, index: i, steps: [{one_of: ['INSERT :r.id :k :s', 'DELETE :v "
		    ":x :d'], expect: {min: 1}}],\n"
		    "     parameters: {s: {sum: [a, i, 1]}, x: {like: t.note}, d: {type: "
		    "'decimal(5,2)', nulls: 0.5}}}");
	struct prng random = {default_seed()};
	struct buf once, twice;
	unsigned accepted = 0;

	(void)state;
	print_message("seed %llu\n", (unsigned long long)random.state);
	buf_init(&once, 10000), buf_init(&twice, 10000);
	for (int i = 0; i < (getenv("THOROUGH") ? 100000 : 2500); i++) {
		struct sql_workload *w;
		mutate(&once, slice_str(file), &random);
		mutate(&twice, slice_str(buf_str(&once)), &random);
		if (read_for(&w, buf_slice(i % 4 ? &once : &twice), schema,
			     i % 2 ? "mysql" : "postgresql", "")) {
			unsigned line = 0;
			if (sscanf(e.text, "/proc/self/fd/%*u:%u: ", &line) != 1 || line == 0)
				fail_msg("%s", e.text);
			continue;
		}
		struct sql_caller *c = start(w, 1, 0, 1);
		for (int k = 0; k < 3; k++) {
			sql_workload_choose(c);
			int rc = attempt(c, 0, 0);
			assert_true(rc == 0 || rc == ERR_INVALID || rc == ERR_NOT_FOUND);
		}
		accepted++;
		sql_caller_free(c), sql_workload_free(w);
	}
	assert_true(accepted > 50);
	buf_done(&once), buf_done(&twice);
}

int main(void)
{
	static const char tables[] =
		"tables:\n- {name: u, columns: {id: uuid}}\n"
		"- {name: pair, primary_key: [a, b], columns: {a: int, b: int}}\n"
		"- {name: v, columns: {id: int, a: int, b: int}, indexes: [{columns: [a, b], "
		"unique: true}]}\n"
		"- {name: t, columns: {id: int, email: {type: email, unique: "
		"true}, note: sentence,\n"
		"    rank: {type: int, unique: true, generator: {type: "
		"int_range, min: 1, max: 100}}}}";
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(operations_follow_their_weights),
		cmocka_unit_test(rows_follow_their_distribution),
		cmocka_unit_test(scrambled_zipf_has_the_skew_of_ycsb),
		cmocka_unit_test(the_seed_decides_the_operations_and_a_retry_repeats_them),
		cmocka_unit_test(new_keys_never_collide_and_latest_rows_exist),
		cmocka_unit_test(each_failure_has_its_outcome),
		cmocka_unit_test(mistakes_are_reported_by_line),
		cmocka_unit_test(files_are_read_as_editors_save_them),
		cmocka_unit_test(mutated_files_run_or_are_refused_by_line),
	};

	buf_init(&server.log, 1u << 20);
	if (schema_parse(&schema, slice_str(tables), "schema", &e))
		return fprintf(stderr, "%s\n", e.text), 1;
	int failed = cmocka_run_group_tests(tests, NULL, NULL);
	schema_free(schema);
	buf_done(&server.log);
	return failed;
}
