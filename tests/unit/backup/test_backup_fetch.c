/* Fetching a snapshot from a node that loses chunks, lets go of its copy, or sends what is wrong;
 * and sending statements to a cluster. The client's functions are this file's own. */
#include "common/clock.h"
#include "common/proto/snapshot_wire.h"
#include "console/data/backup/fetch.h"
#include "console/data/backup/sender.h"

#include <assert.h>
#include <inttypes.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <xxhash.h>
#include <cmocka.h>

#define FILE_BYTES ((3u << 20) + 12345)

static struct err e;

/* --- a node with one copy --- */

static struct {
	uint8_t bytes[FILE_BYTES];
	char id[SNAPSHOT_ID_SIZE];
	unsigned pending;	      /* so many OPENs hear PENDING */
	unsigned refused;	      /* so many OPENs fail */
	unsigned lose_every;	      /* each such READ is lost; 0: none */
	unsigned gone_at;	      /* at this READ the copy is gone, and another one is made */
	unsigned short_every;	      /* each such READ gives half of what it was asked for */
	unsigned spoil_at;	      /* a wrong chunk; 0: none */
	bool spoil_digest, spoil_one; /* of every copy, of the first one */
	bool no_file;
	int failed; /* every READ says so */
	unsigned opens, reads;
	uint64_t min_index;
} node;

static void new_node(void)
{
	memset(&node, 0, sizeof node);
	uint32_t r = 12345;
	for (size_t i = 0; i < FILE_BYTES; i++) {
		r = r * 1664525 + 1013904223;
		node.bytes[i] = (uint8_t)(r >> 24);
	}
	memcpy(node.id, "0123456789abcdef", SNAPSHOT_ID_SIZE);
}

static void put_manifest(struct buf *b)
{
	XXH128_hash_t hash = XXH3_128bits(node.bytes, FILE_BYTES);
	struct buf json;

	buf_init(&json, 10000);
	buf_printf(&json,
		   "{\"manifest\":1,\"id\":\"%s\",\"group\":1,\"index\":900,\"term\":3,\"files\":["
		   "{\"ns\":4,\"bytes\":10,\"applied\":1,\"xxh3\":\"%032d\"}",
		   node.id, 0);
	if (!node.no_file)
		buf_printf(&json,
			   ",{\"ns\":7,\"bytes\":%u,\"applied\":899,\"xxh3\":\"%016" PRIx64
			   "%016" PRIx64 "\"}",
			   FILE_BYTES, (uint64_t)hash.high64 ^ (node.spoil_digest ? 1 : 0),
			   (uint64_t)hash.low64);
	buf_printf(&json, "],\"sum\":\"x\"}");
	snapshot_manifest_put(b, 1, buf_slice(&json));
	buf_done(&json);
}

int client_rpc(struct client *c, uint32_t node_id, unsigned method, struct slice body,
	       uint32_t timeout_ms, struct buf *ret_body, struct err *e_)
{
	struct snapshot_request r;

	(void)c, (void)timeout_ms;
	assert_int_equal(node_id, 2);
	assert_int_equal(method, RPC_SNAPSHOT_OPEN);
	assert_int_equal(snapshot_request_get(&r, body, &e), 0);
	assert_int_equal(r.kind, SNAPSHOT_OPEN);
	if (r.open.bad[0]) {
		assert_string_equal(r.open.bad, "0123456789abcdef");
		memcpy(node.id, "fedcba9876543210", SNAPSHOT_ID_SIZE);
		node.spoil_digest &= !node.spoil_one;
	}
	node.min_index = r.open.min_index;
	node.opens++;
	if (node.opens <= node.refused)
		return err_set(e_, ERR_UNREACHABLE, "nobody there");
	if (node.opens <= node.refused + node.pending)
		snapshot_pending_put(ret_body, 1);
	else
		put_manifest(ret_body);
	return 0;
}

struct rpc_conn *client_conn(struct client *c, uint32_t node_id)
{
	(void)c, (void)node_id;
	return (struct rpc_conn *)&node;
}

void rpc_conn_nudge(struct rpc_conn *c)
{
	(void)c;
}

struct answer {
	rpc_done *done;
	void *ctx;
	int status;
	struct buf body;
	pthread_t thread;
};

static void *answer_later(void *arg)
{
	struct answer *a = arg;

	pthread_detach(pthread_self());
	a->done(a->ctx, a->status, buf_slice(&a->body));
	buf_done(&a->body);
	free(a);
	return NULL;
}

static void answer_read(struct answer *a, const struct snapshot_read *r)
{
	struct snapshot_chunk chunk = {.group = 1, .file = r->file, .offset = r->offset};
	uint64_t n = r->max_bytes;

	if (node.reads == node.gone_at)
		memcpy(node.id, "fedcba9876543210", SNAPSHOT_ID_SIZE);
	if (node.failed) {
		struct err why = {.code = node.failed};
		snprintf(why.text, sizeof why.text, "no good");
		snapshot_failed_put(&a->body, 1, &why);
	} else if (strcmp(r->id, node.id) != 0) {
		snapshot_gone_put(&a->body, 1, r->id);
	} else if (node.lose_every && node.reads % node.lose_every == 0) {
		a->status = node.reads % 2 ? ERR_CLOSED : ERR_TIMEOUT;
	} else {
		if (node.short_every && node.reads % node.short_every == 0)
			n = (n + 1) / 2;
		memcpy(chunk.id, node.id, SNAPSHOT_ID_SIZE);
		assert(r->file == 1 && r->offset + n <= FILE_BYTES);
		if (node.reads == node.spoil_at)
			chunk.offset++;
		snapshot_chunk_put(&a->body, &chunk, slice_of(node.bytes + r->offset, n), NULL);
	}
}

int rpc_start(struct rpc_conn *c, unsigned method, const struct slice *parts, size_t n,
	      uint32_t timeout_ms, rpc_done *done, void *ctx, struct err *e_)
{
	struct answer *a = calloc(1, sizeof *a);
	struct snapshot_request r;

	(void)timeout_ms, (void)e_;
	assert_ptr_equal(c, &node);
	assert_int_equal(method, RPC_SNAPSHOT_READ);
	assert_int_equal(n, 1);
	assert_int_equal(snapshot_request_get(&r, parts[0], &e), 0);
	node.reads++;
	a->done = done;
	a->ctx = ctx;
	buf_init(&a->body, 4u << 20);
	answer_read(a, &r.read);
	assert_int_equal(pthread_create(&a->thread, NULL, answer_later, a), 0);
	return 0;
}

static char path[] = "/tmp/drover-unit-XXXXXX";

static int fetch(struct fetched *ret)
{
	struct fetch_options o = {.node = 2, .group = 1, .ns = 7, .min_index = 890, .path = path};

	return fetch_namespace(&o, ret, &e);
}

static void is_whole(const struct fetched *f)
{
	static uint8_t have[FILE_BYTES + 1];
	FILE *file = fopen(path, "rb");

	assert_non_null(file);
	assert_int_equal(fread(have, 1, sizeof have, file), FILE_BYTES);
	fclose(file);
	assert_memory_equal(have, node.bytes, FILE_BYTES);
	assert_int_equal(f->index, 900);
	assert_int_equal(f->term, 3);
	assert_int_equal(f->bytes, FILE_BYTES);
}

static void a_file_comes_whole(void **state)
{
	struct fetched f;

	(void)state;
	new_node();
	node.pending = 2;
	assert_int_equal(fetch(&f), 0);
	is_whole(&f);
	assert_int_equal(node.opens, 3);
	assert_int_equal(node.min_index, 890);
	assert_int_equal(node.reads, 4);
}

static void what_is_lost_is_asked_for_again(void **state)
{
	struct fetched f;

	(void)state;
	new_node();
	node.refused = 1;
	node.lose_every = 3;
	node.short_every = 2;
	assert_int_equal(fetch(&f), 0);
	is_whole(&f);
	assert_true(node.reads > 4);
	assert_int_equal(node.opens, 2);
}

static void a_copy_that_is_gone_is_begun_anew(void **state)
{
	struct fetched f;

	(void)state;
	new_node();
	node.gone_at = 3;
	assert_int_equal(fetch(&f), 0);
	is_whole(&f);
	assert_int_equal(node.opens, 2);
}

static void a_copy_that_rots_gives_way_to_another(void **state)
{
	struct fetched f;

	(void)state;
	new_node();
	node.spoil_digest = node.spoil_one = true;
	assert_int_equal(fetch(&f), 0);
	is_whole(&f);
	assert_int_equal(node.opens, 2);
}

static void what_is_wrong_is_never_taken(void **state)
{
	struct fetched f;

	(void)state;
	new_node();
	node.spoil_at = 2;
	assert_int_equal(fetch(&f), ERR_PROTOCOL);
	new_node();
	node.spoil_digest = true;
	assert_int_equal(fetch(&f), ERR_CORRUPT);
	assert_int_equal(node.opens, 2);
	new_node();
	node.failed = ERR_IO;
	assert_int_equal(fetch(&f), ERR_IO);
	assert_non_null(strstr(e.text, "no good"));
}

static void a_namespace_without_a_file_is_empty(void **state)
{
	struct fetched f = {.bytes = 1};

	(void)state;
	new_node();
	node.no_file = true;
	assert_int_equal(fetch(&f), 0);
	assert_int_equal(f.bytes, 0);
	assert_int_equal(f.index, 900);
	assert_int_equal(node.reads, 0);
}

static void a_wrong_manifest_is_told(void **state)
{
	static const char *const wrong[] = {
		"",
		"{}",
		"{\"id\":\"0123456789abcdef\"}",
		"{\"id\":\"short\",\"files\":[]}",
		"{\"id\":\"0123456789abcdef\",\"files\":[{\"ns\":7,\"bytes\":5,\"xxh3\":\"00\"}]}",
		"{\"id\":\"0123456789abcdef\",\"files\":[{\"ns\":7,\"xxh3\":"
		"\"00000000000000000000000000000000\"}]}",
	};
	struct fetch_manifest m;

	(void)state;
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++)
		assert_int_equal(fetch_manifest_parse(slice_str(wrong[i]), 7, &m, &e),
				 ERR_PROTOCOL);
	/* A dropped namespace has no file, but must not be taken for an empty one. */
	struct slice dropped =
		slice_str("{\"id\":\"0123456789abcdef\",\"files\":[],\"dropped\":[7]}");
	assert_int_equal(fetch_manifest_parse(dropped, 8, &m, &e), 0);
	assert_int_equal(fetch_manifest_parse(dropped, 7, &m, &e), ERR_NOT_FOUND);
}

/* --- statements --- */

struct caller {
	client_done *done;
	void *ctx;
	bool busy;
	pthread_t thread;
	int status;
};

static struct {
	pthread_mutex_t lock;
	unsigned requests, busy, busy_max;
	unsigned fail_at;
	bool failed; /* the request at fail_at has its answer */
	size_t statements;
	int64_t sum;	   /* of the first parameters */
	size_t text_bytes; /* of the second ones */
	size_t largest;
} cluster;

int caller_new(struct caller **ret_caller, struct client *c, struct err *e_)
{
	(void)c, (void)e_;
	*ret_caller = calloc(1, sizeof **ret_caller);
	return 0;
}

void caller_free(struct caller *k)
{
	free(k);
}

/* Others are answered behind the request that fails, so that no more than the window allows are
 * sent before the sender learns of it. */
static bool comes_later(int status)
{
	pthread_mutex_lock(&cluster.lock);
	bool later = status == 0 && cluster.fail_at && cluster.requests >= cluster.fail_at &&
		     !cluster.failed;
	pthread_mutex_unlock(&cluster.lock);
	return later;
}

static void *execute(void *arg)
{
	struct caller *k = arg;
	struct sql_answer a = {.status = k->status, .message = slice_str("it is full")};

	do
		usleep(1000);
	while (comes_later(a.status));
	pthread_detach(pthread_self());
	pthread_mutex_lock(&cluster.lock);
	cluster.busy--;
	k->busy = false;
	pthread_mutex_unlock(&cluster.lock);
	k->done(k->ctx, &a);
	if (a.status) {
		pthread_mutex_lock(&cluster.lock);
		cluster.failed = true;
		pthread_mutex_unlock(&cluster.lock);
	}
	return NULL;
}

int client_start(struct caller *k, const struct client_request *r, client_done *done, void *ctx,
		 struct err *e_)
{
	(void)e_;
	pthread_mutex_lock(&cluster.lock);
	assert(!k->busy);
	k->busy = true;
	k->done = done;
	k->ctx = ctx;
	cluster.requests++;
	if (++cluster.busy > cluster.busy_max)
		cluster.busy_max = cluster.busy;
	k->status = cluster.requests == cluster.fail_at ? ERR_LIMIT : 0;
	cluster.statements += r->statements_n;
	if (r->statements_n > cluster.largest)
		cluster.largest = r->statements_n;
	for (size_t i = 0; i < r->statements_n; i++) {
		const struct client_statement *s = &r->statements[i];
		if (s->params_n == 0)
			continue;
		cluster.sum += s->params[0].i;
		cluster.text_bytes += s->params[1].s.n;
		for (size_t b = 0; b < s->params[1].s.n; b++)
			assert(s->params[1].s.p[b] == (uint8_t)s->params[0].i);
	}
	pthread_mutex_unlock(&cluster.lock);
	return pthread_create(&k->thread, NULL, execute, k) == 0 ? 0 : ERR_NOMEM;
}

static struct sender *sender(unsigned window)
{
	struct sender_options o = {.namespace = "shop", .window = window};
	struct sender *s;

	memset(&cluster, 0, sizeof cluster);
	pthread_mutex_init(&cluster.lock, NULL);
	assert_int_equal(sender_new(&s, &o, &e), 0);
	return s;
}

static int add(struct sender *s, int64_t number, size_t bytes)
{
	static uint8_t text[20u << 20];
	struct value values[2] = {value_int(number), value_blob(slice_of(text, bytes))};

	memset(text, (int)(uint8_t)number, bytes);
	return sender_add(s, slice_str("INSERT"), values, 2, &e);
}

static void statements_are_packed_and_none_is_lost(void **state)
{
	struct sender *s = sender(3);
	int64_t sum = 0;
	size_t bytes = 0;

	(void)state;
	for (int64_t i = 0; i < 5000; i++) {
		assert_int_equal(add(s, i, (size_t)(i % 500)), 0);
		sum += i;
		bytes += (size_t)(i % 500);
	}
	assert_int_equal(sender_finish(s, &e), 0);
	assert_int_equal(cluster.statements, 5000);
	assert_true(cluster.sum == sum);
	assert_int_equal(cluster.text_bytes, bytes);
	assert_true(cluster.requests > 2 && cluster.requests < 20);
	assert_true(cluster.busy_max <= 3);
	/* A large row goes by itself; one after the other with a window of 1. */
	sender_free(s);
	s = sender(1);
	cluster.busy_max = 0;
	for (int i = 0; i < 6; i++)
		assert_int_equal(add(s, i, 600000), 0);
	assert_int_equal(sender_finish(s, &e), 0);
	assert_int_equal(cluster.busy_max, 1);
	static const char *const texts[] = {"CREATE", "DROP"};
	unsigned before = cluster.requests;
	assert_int_equal(sender_run(s, texts, 2, &e), 0);
	assert_int_equal(cluster.requests, before + 1);
	sender_hold(s);
	for (int i = 0; i < 6000; i++)
		assert_int_equal(add(s, i, 200), 0);
	assert_int_equal(cluster.requests, before + 1);
	assert_int_equal(sender_release(s, &e), 0);
	assert_int_equal(sender_finish(s, &e), 0);
	assert_int_equal(cluster.largest, 6000);
	assert_int_equal(add(s, 1, 17u << 20), ERR_LIMIT);
	sender_free(s);
}

static void the_first_failure_stops_all(void **state)
{
	struct sender *s = sender(2);
	int rc = 0;

	(void)state;
	cluster.fail_at = 3;
	for (int i = 0; i < 100 && !rc; i++)
		rc = add(s, i, 300000);
	assert_int_equal(rc, ERR_LIMIT);
	assert_string_equal(e.text, "it is full");
	assert_true(cluster.requests < 8);
	assert_int_equal(sender_finish(s, &e), ERR_LIMIT);
	sender_free(s);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_file_comes_whole),
		cmocka_unit_test(what_is_lost_is_asked_for_again),
		cmocka_unit_test(a_copy_that_is_gone_is_begun_anew),
		cmocka_unit_test(a_copy_that_rots_gives_way_to_another),
		cmocka_unit_test(what_is_wrong_is_never_taken),
		cmocka_unit_test(a_namespace_without_a_file_is_empty),
		cmocka_unit_test(a_wrong_manifest_is_told),
		cmocka_unit_test(statements_are_packed_and_none_is_lost),
		cmocka_unit_test(the_first_failure_stops_all),
	};
	int fd = mkstemp(path);

	close(fd);
	int failed = cmocka_run_group_tests(tests, NULL, NULL);
	unlink(path);
	return failed;
}
