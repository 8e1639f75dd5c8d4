/* Histories as files: what is read, what is refused and where, what a recorder writes. */
#include "tests/unit/kits/history_kit.h"

#include <inttypes.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#define HEAD "{'history':'register','version':1}\n"
#define WRITE "{'type':'invoke','process':1,'op':'write','key':'x','value':1}\n"

static int read_text(const char *text, struct history **ret_history, struct err *e)
{
	char *copy = strdup(text);
	size_t n = strlen(text);

	for (char *c = copy; *c; c++)
		*c = *c == '\'' ? '"' : *c;
	FILE *f = fmemopen(copy, n ? n : 1, "r");
	if (n == 0)
		fgetc(f);
	int rc = history_read(ret_history, f, "f.jsonl", e);
	fclose(f);
	free(copy);
	return rc;
}

static void refused(const char *text, const char *where, const char *why)
{
	struct history *h = NULL;
	struct err e = {0};
	int rc = read_text(text, &h, &e);

	if (rc != ERR_INVALID || strncmp(e.text, where, strlen(where)) != 0 || !strstr(e.text, why))
		fail_msg("%s\ngave %d, %s; wanted %s … %s", text, rc, e.text, where, why);
}

static void a_wrong_head_is_refused(void **state)
{
	(void)state;
	refused("", "f.jsonl:1: ", "it is empty");
	refused("nonsense\n", "f.jsonl:1: ", "not a JSON object");
	refused("[]\n", "f.jsonl:1: ", "one JSON object");
	refused("{'version':1}\n", "f.jsonl:1: ", "KIND register");
	refused("{'history':'queue','version':1}\n", "f.jsonl:1: ", "KIND register");
	refused("{'history':'set','version':2}\n", "f.jsonl:1: ", "\"version\" must be 1");
	refused("{'history':'set','version':1,'initial':0}\n",
		"f.jsonl:1: ", "no field \"initial\"");
	refused("{'history':'register','version':1,'initial':[]}\n", "f.jsonl:1: ", "\"initial\"");
	refused("{'history':'bank','version':1}\n", "f.jsonl:1: ", "\"accounts\"");
	refused("{'history':'bank','version':1,'accounts':{}}\n", "f.jsonl:1: ", "accounts");
	refused("{'history':'bank','version':1,'accounts':{'a':1.5}}\n", "f.jsonl:1: ", "balance");
	refused("{'history':'bank','version':1,'accounts':{'a':1,'a':2}}\n", "f.jsonl:1: ", "");
	refused("{'history':'counter','version':1,'initial':'many'}\n", "f.jsonl:1: ", "counter");
}

static void a_wrong_event_is_refused_with_its_line(void **state)
{
	(void)state;
	refused(HEAD "\n", "f.jsonl:2: ", "empty");
	refused(HEAD "{}\n", "f.jsonl:2: ", "\"type\" is");
	refused(HEAD "{'type':'invoke'}\n", "f.jsonl:2: ", "must have \"process\"");
	refused(HEAD "{'type':'begin','process':1}\n", "f.jsonl:2: ", "\"type\" is");
	refused(HEAD "{'type':'invoke','process':-1,'op':'read','key':'x'}\n",
		"f.jsonl:2: ", "\"process\" must be 0 to");
	refused(HEAD "{'type':'invoke','process':1,'op':'peek','key':'x'}\n",
		"f.jsonl:2: ", "\"op\" is");
	refused(HEAD "{'type':'invoke','process':1,'op':'add','value':1}\n", "f.jsonl:2: ", "");
	refused(HEAD "{'type':'invoke','process':1,'op':'read'}\n", "f.jsonl:2: ", "\"key\"");
	refused(HEAD "{'type':'invoke','process':1,'op':'read','key':null}\n",
		"f.jsonl:2: ", "key");
	refused(HEAD "{'type':'invoke','process':1,'op':'read','key':'x','value':1}\n",
		"f.jsonl:2: ", "has no \"value\"");
	refused(HEAD "{'type':'invoke','process':1,'op':'read','key':'x','levle':'stale'}\n",
		"f.jsonl:2: ", "unknown event field \"levle\"");
	refused(HEAD "{'type':'invoke','process':1,'op':'read','key':'x','level':'old'}\n",
		"f.jsonl:2: ", "\"level\" is");
	refused(HEAD
		"{'type':'invoke','process':1,'op':'write','key':'x','value':1,'level':'stale'}\n",
		"f.jsonl:2: ", "has no \"level\"");
	refused(HEAD "{'type':'invoke','process':1,'op':'write','key':'x','value':true}\n",
		"f.jsonl:2: ", "\"value\"");
	refused(HEAD "{'type':'ok','process':1}\n", "f.jsonl:2: ", "no open operation");
	refused(HEAD WRITE WRITE, "f.jsonl:3: ", "already has an open operation, since line 2");
	refused(HEAD WRITE "{'type':'ok','process':1,'value':1}\n",
		"f.jsonl:3: ", "has no \"value\"");
	refused(HEAD WRITE "{'type':'ok','process':1,'done':false}\n",
		"f.jsonl:3: ", "has no \"done\"");
	refused(HEAD WRITE "{'type':'fail','process':1,'value':1}\n",
		"f.jsonl:3: ", "has no \"value\"");
	refused(HEAD WRITE "{'type':'ok','process':1\n{}\n", "f.jsonl:3: ", "not a JSON object");
	refused(HEAD
		"{'type':'invoke','process':1,'op':'read','key':'x'}\n{'type':'ok','process':1}\n",
		"f.jsonl:3: ", "must have \"value\"");
}

#define TXN "{'history':'append','version':1}\n{'type':'invoke','process':1,'op':'txn','value':"

static void a_wrong_transaction_or_list_is_refused(void **state)
{
	(void)state;
	refused(TXN "1}\n", "f.jsonl:2: ", "list of 1 to");
	refused(TXN "[]}\n", "f.jsonl:2: ", "1 to");
	refused(TXN "[['pop','x',1]]}\n", "f.jsonl:2: ", "a step of a txn must be");
	refused(TXN "[['append','x']]}\n", "f.jsonl:2: ", "a step of a txn must be");
	refused(TXN "[['r',null,null]]}\n", "f.jsonl:2: ", "has no key");
	refused(TXN "[['r','x',5]]}\n", "f.jsonl:2: ", "null]");
	refused(TXN "[['r','x',null]]}\n{'type':'ok','process':1,'value':[['r','x',null]]}\n",
		"f.jsonl:3: ", "list");
	refused(TXN "[['r','x',null]]}\n{'type':'ok','process':1,'value':[['r','y',[1]]]}\n",
		"f.jsonl:3: ", "differs from its invocation");
	refused(TXN "[['append','x',1]]}\n{'type':'ok','process':1,'value':[]}\n",
		"f.jsonl:3: ", "1 steps");
	refused("{'history':'set','version':1}\n{'type':'invoke','process':1,'op':'read'}\n"
		"{'type':'ok','process':1,'value':[[1]]}\n",
		"f.jsonl:3: ", "a list element");
	refused("{'history':'bank','version':1,'accounts':{'a':1,'b':1}}\n"
		"{'type':'invoke','process':1,'op':'read'}\n"
		"{'type':'ok','process':1,'value':{'a':1}}\n",
		"f.jsonl:3: ", "2 accounts");
	refused("{'history':'bank','version':1,'accounts':{'a':1}}\n"
		"{'type':'invoke','process':1,'op':'transfer','from':'a','to':'z','amount':1}\n",
		"f.jsonl:2: ", "not listed in the header");
	refused("{'history':'bank','version':1,'accounts':{'a':1}}\n"
		"{'type':'invoke','process':1,'op':'transfer','from':'a','to':'a','amount':-1}\n",
		"f.jsonl:2: ", "amount");
}

static void notes_and_times_are_passed_over(void **state)
{
	(void)state;
	kit_expect("{'history':'register','version':1,'note':'by hand'}\n"
		   "{'type':'invoke','process':1,'op':'write','key':1,'value':'a\\u0001','time_us':"
		   "7}\n"
		   "{'type':'ok','process':1,'note':{'any':['thing']}}\n",
		   VERDICT_HOLDS, "");
}

/* A recorder that was killed leaves half a line. */
static void half_a_line_at_the_end_is_left_out(void **state)
{
	struct history *h = kit_history(HEAD WRITE "{'type':'ok','proc");
	struct history_counts counts;

	(void)state;
	history_counts(h, &counts);
	assert_int_equal(counts.events, 1);
	assert_int_equal(counts.unknown, 1);
	history_free(h);
	h = kit_history(HEAD WRITE "{'type':'ok','process':1}");
	history_counts(h, &counts);
	assert_int_equal(counts.events, 2);
	history_free(h);
}

static void too_long_a_line_is_refused(void **state)
{
	char *text = malloc(HISTORY_LINE_MAX + 100);
	struct history *h = NULL;
	struct err e = {0};

	(void)state;
	memset(text, 'x', HISTORY_LINE_MAX + 99);
	text[HISTORY_LINE_MAX + 99] = 0;
	memcpy(text, HEAD, strlen(HEAD));
	assert_int_equal(read_text(text, &h, &e), ERR_LIMIT);
	assert_non_null(strstr(e.text, "f.jsonl:2: the line has more than"));
	free(text);
}

static char *written(const struct history *h)
{
	char *text = NULL;
	size_t n = 0;
	FILE *f = open_memstream(&text, &n);

	assert_int_equal(history_write(h, f, NULL), 0);
	fclose(f);
	return text;
}

/* Written, read and written again: the same to the byte; and judged the same. */
static void what_is_written_is_read_again(void **state)
{
	(void)state;
	for (unsigned kind = 0; kind < HISTORY_KINDS; kind++) {
		struct kit_options o = {.kind = kind,
					.seed = kind + 1,
					.processes = 8,
					.operations = 500,
					.keys = 4,
					.unknown_percent = 10,
					.fail_percent = 5,
					.loose_percent = 20};
		struct history *h = kit_random(&o), *again = NULL;
		char *text = written(h), *second;
		FILE *f = fmemopen(text, strlen(text), "r");
		struct err e = {0};
		if (history_read(&again, f, "again", &e))
			fail_msg("%s", e.text);
		fclose(f);
		second = written(again);
		assert_string_equal(text, second);
		kit_judge(again, VERDICT_HOLDS, "", history_kind_name(kind), o.seed);
		history_free(h);
		free(text);
		free(second);
	}
}

static uint64_t now_us(void *ctx)
{
	return (*(uint64_t *)ctx)++;
}

static void a_sink_gets_each_line_as_it_happens(void **state)
{
	char *text = NULL;
	size_t n = 0;
	uint64_t time = 100;
	FILE *f = open_memstream(&text, &n);
	struct history_options o = {
		.kind = HISTORY_REGISTER, .sink = f, .now_us = now_us, .ctx = &time};
	struct history_call call = {
		.op = HISTORY_WRITE, .key = history_text("a\"b"), .value = history_int(5)};
	struct history *h;

	(void)state;
	assert_int_equal(history_new(&h, &o, NULL), 0);
	assert_string_equal(text, "{\"history\":\"register\",\"version\":1,\"initial\":null}\n");
	assert_int_equal(history_invoke(h, 3, &call, NULL), 0);
	assert_non_null(strstr(text,
			       "\n{\"type\":\"invoke\",\"process\":3,\"op\":\"write\",\"key\":"
			       "\"a\\\"b\",\"value\":5,\"time_us\":100}\n"));
	assert_int_equal(history_complete(h, 3, HISTORY_UNKNOWN, NULL, NULL), 0);
	assert_non_null(strstr(text, "\n{\"type\":\"unknown\",\"process\":3,\"time_us\":101}\n"));
	history_free(h);
	fclose(f);
	free(text);
}

static void a_full_sink_is_an_error_and_nothing_is_recorded(void **state)
{
	FILE *f = fopen("/dev/full", "w");
	char room[8192];
	struct history_options o = {.kind = HISTORY_SET, .sink = f};
	struct history *h = NULL;

	(void)state;
	assert_non_null(f);
	setvbuf(f, room, _IOFBF, sizeof room);
	assert_int_not_equal(history_new(&h, &o, NULL), 0);
	fclose(f);
}

static void bounds_are_kept(void **state)
{
	struct history_options o = {.kind = HISTORY_SET, .events_max = 3};
	struct history_call call = {.op = HISTORY_ADD, .value = history_int(5)};
	struct history_counts counts;
	struct history *h;

	(void)state;
	assert_int_equal(history_new(&h, &o, NULL), 0);
	assert_int_equal(history_invoke(h, 1, &call, NULL), 0);
	assert_int_equal(history_complete(h, 1, HISTORY_OK, NULL, NULL), 0);
	assert_int_equal(history_invoke(h, 1, &call, NULL), 0);
	assert_int_equal(history_complete(h, 1, HISTORY_OK, NULL, NULL), ERR_LIMIT);
	history_counts(h, &counts);
	assert_int_equal(counts.events, 3);
	assert_int_equal(counts.unknown, 1);
	history_free(h);
}

#define THREADS 8
#define EACH 2000

struct worker {
	struct history *h;
	uint32_t process;
};

static void *record(void *arg)
{
	const struct worker *w = arg;

	for (int64_t i = 0; i < EACH; i++) {
		struct history_call call = {.op = HISTORY_ADD, .amount = 1};
		if (history_invoke(w->h, w->process, &call, NULL) ||
		    history_complete(w->h, w->process, HISTORY_OK, NULL, NULL))
			return (void *)(uintptr_t)w;
	}
	return NULL;
}

static void many_threads_may_record(void **state)
{
	struct history_options o = {.kind = HISTORY_COUNTER};
	struct worker workers[THREADS];
	pthread_t threads[THREADS];
	struct history_counts counts;
	struct history *h;
	void *failed;

	(void)state;
	assert_int_equal(history_new(&h, &o, NULL), 0);
	for (uint32_t i = 0; i < THREADS; i++) {
		workers[i] = (struct worker){h, i};
		assert_int_equal(pthread_create(&threads[i], NULL, record, &workers[i]), 0);
	}
	for (uint32_t i = 0; i < THREADS; i++) {
		pthread_join(threads[i], &failed);
		assert_null(failed);
	}
	history_counts(h, &counts);
	assert_int_equal(counts.ok, THREADS * EACH);
	assert_int_equal(counts.events, 2 * THREADS * EACH);
	history_free(h);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_wrong_head_is_refused),
		cmocka_unit_test(a_wrong_event_is_refused_with_its_line),
		cmocka_unit_test(a_wrong_transaction_or_list_is_refused),
		cmocka_unit_test(notes_and_times_are_passed_over),
		cmocka_unit_test(half_a_line_at_the_end_is_left_out),
		cmocka_unit_test(too_long_a_line_is_refused),
		cmocka_unit_test(what_is_written_is_read_again),
		cmocka_unit_test(a_sink_gets_each_line_as_it_happens),
		cmocka_unit_test(a_full_sink_is_an_error_and_nothing_is_recorded),
		cmocka_unit_test(bounds_are_kept),
		cmocka_unit_test(many_threads_may_record),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
