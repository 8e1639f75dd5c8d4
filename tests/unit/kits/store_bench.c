#include "tests/unit/kits/store_bench.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

void bench_reopen(struct store_bench *b)
{
	struct err e;

	store_free(b->store);
	b->store = NULL;
	b->o.dir = b->dir;
	if (store_open(&b->store, &b->o, &e))
		fail_msg("open: %s", e.text);
}

void bench_use_disk(struct store_bench *b, const struct disk *disk)
{
	if (b->store)
		bench_flush(b);
	b->o.disk = disk;
	bench_reopen(b);
}

int bench_set_up(void **state)
{
	struct store_bench *b = calloc(1, sizeof *b);
	const char *tmp = getenv("TMPDIR");

	assert_non_null(b);
	snprintf(b->root, sizeof b->root, "%.40s/store-XXXXXX", tmp ? tmp : "/tmp");
	assert_non_null(mkdtemp(b->root));
	snprintf(b->dir, sizeof b->dir, "%s/group-1", b->root);
	assert_int_equal(mkdir(b->dir, 0700), 0);
	b->o = (struct store_options){
		.group = 1,
		.statements_max = 64,
		.sessions_max = 100,
		.rows_max = 10000,
		.answer_bytes_max = 8 << 20,
		.entry_bytes_max = 64 << 20,
	};
	b->now_us = 1700000000000000;
	buf_init(&b->message, SQL_REQUEST_BYTES_MAX);
	buf_init(&b->payload, 64 << 20);
	buf_init(&b->request.results, 8 << 20);
	bench_reopen(b);
	*state = b;
	return 0;
}

int bench_tear_down(void **state)
{
	struct store_bench *b = *state;

	store_free(b->store);
	for (uint64_t i = 0; i < b->index; i++)
		buf_done(&b->log[i]);
	free(b->log);
	buf_done(&b->message);
	buf_done(&b->payload);
	buf_done(&b->request.results);
	rig_remove(b->root);
	free(b);
	return 0;
}

int bench_try(struct store_bench *b, uint64_t ns, const char *text)
{
	struct store_request *r = &b->request;
	struct sql_writer w;
	struct err e;

	buf_clear(&b->message);
	sql_request_begin(&w, &b->message, &b->sql, 1);
	sql_request_add(&w, slice_str(text), NULL, 0);
	assert_true(sql_request_decode(buf_slice(&b->message), &b->sql));
	r->sql = &b->sql;
	b->now_us += 10;
	buf_clear(&b->payload);
	if (store_execute(b->store, ns, &r, 1, b->now_us, &b->payload, &e))
		fail_msg("execute: %s", e.text);
	return r->status;
}

void bench_execute(struct store_bench *b, uint64_t ns, const char *text)
{
	if (bench_try(b, ns, text))
		fail_msg("%s: %s", text, b->request.err.text);
}

static void log_add(struct store_bench *b)
{
	b->log = realloc(b->log, (b->index + 1) * sizeof *b->log);
	assert_non_null(b->log);
	buf_init(&b->log[b->index], 64 << 20);
	buf_append(&b->log[b->index], b->payload.data, b->payload.len);
	b->index++;
}

void bench_propose(struct store_bench *b)
{
	assert_true(b->payload.len > 0);
	log_add(b);
	store_proposed(b->store, b->index, 1);
}

void bench_put(struct store_bench *b, uint64_t ns, const char *text)
{
	bench_execute(b, ns, text);
	/* A statement that matched no rows gives no entry. */
	if (!b->payload.len)
		return;
	bench_propose(b);
	store_committed(b->store, b->index);
}

void bench_fill(struct store_bench *b, uint64_t ns, const char *table, uint64_t n, unsigned bytes)
{
	char text[256];

	snprintf(text, sizeof text,
		 "WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < %llu) "
		 "INSERT INTO %s(b) SELECT randomblob(%u) FROM c",
		 (unsigned long long)n, table, bytes);
	bench_put(b, ns, text);
}

void bench_flush(struct store_bench *b)
{
	struct err e;

	if (store_flush(b->store, 0, &e))
		fail_msg("flush: %s", e.text);
}

void bench_checkpoint(struct store_bench *b, uint64_t restart_bytes)
{
	struct err e;

	if (store_checkpoint(b->store, restart_bytes, &e))
		fail_msg("checkpoint: %s", e.text);
}

bool bench_has(struct store_bench *b, uint64_t ns)
{
	char path[256];

	snprintf(path, sizeof path, "%s/ns-%llu.db", b->dir, (unsigned long long)ns);
	return access(path, F_OK) == 0;
}

unsigned bench_count(const char *dir)
{
	DIR *d = opendir(dir);
	struct dirent *row;
	unsigned n = 0;

	assert_non_null(d);
	while ((row = readdir(d)))
		n += row->d_name[0] != '.';
	closedir(d);
	return n;
}

void bench_catch_up(struct store_bench *b)
{
	struct err e;

	for (uint64_t i = store_replay_from(b->store); i <= b->index; i++)
		if (store_apply(b->store, i, 1, buf_slice(&b->log[i - 1]), &e))
			fail_msg("apply: %s", e.text);
}
