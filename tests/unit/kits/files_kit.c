#include "tests/unit/kits/files_kit.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <errno.h>
#include <string.h>

static void take_replies(struct files_kit *k)
{
	struct value v = rig_value(&k->g);
	struct rd r;

	assert_int_equal(v.type, VALUE_BLOB);
	buf_clear(&k->answer);
	buf_append(&k->answer, v.s.p, v.s.n);
	r = rd_of(buf_slice(&k->answer));
	k->n = 0;
	while (k->n < FS_OPS_MAX && fs_reply_next(&r, &k->replies[k->n]))
		k->n++;
	assert_true(rd_end(&r));
}

static int read_ops(struct files_kit *k)
{
	struct store_request *r = &k->g.request;
	uint64_t applied;
	bool writes;
	struct err e;

	assert_int_equal(store_flush(k->g.leader, RIG_NS, &e), 0);
	r->sql = &k->g.sql;
	r->status = 0;
	if (reader_execute(k->reader, k->g.leader_dir, RIG_NS, r, &writes, &applied, &e))
		fail_msg("read: %s", e.text);
	assert_false(writes);
	return r->status;
}

int files_kit_ask(struct files_kit *k, const struct fs_op *ops, uint32_t n)
{
	bool writes = false;

	buf_clear(&k->ops);
	for (uint32_t i = 0; i < n; i++) {
		fs_op_put(&k->ops, &ops[i]);
		writes |= fs_writes(ops[i].verb);
	}
	struct value v = value_blob(buf_slice(&k->ops));
	rig_prepare_one(&k->g, FS_STATEMENT, &v, 1);
	k->g.sql.denied = k->denied;
	if (k->client) {
		k->g.sql.client = k->client;
		k->g.sql.sequence = k->sequence;
	}
	int code = writes ? rig_execute(&k->g) : read_ops(k);
	k->n = 0;
	k->reply = &k->replies[0];
	if (!code) {
		take_replies(k);
		assert_int_equal(k->n, n);
	}
	return code;
}

int files_kit_do(struct files_kit *k, struct fs_op op)
{
	if (files_kit_ask(k, &op, 1))
		fail_msg("verb %d: %s", (int)op.verb, k->g.request.err.text);
	return k->reply->error;
}

void files_kit_open(struct files_kit *k, uint64_t trash_hours)
{
	const struct reader_options o = {.statements_max = 16,
					 .connections_max = 2,
					 .answer_bytes_max = 8 << 20,
					 .statement_ms_max = 60000};
	struct err e;

	memset(k, 0, sizeof *k);
	rig_open(&k->g, NULL);
	buf_init(&k->ops, FS_REQUEST_BYTES_MAX);
	buf_init(&k->answer, 16 << 20);
	assert_int_equal(reader_new(&k->reader, &o, &e), 0);
	assert_int_equal(
		files_kit_do(
			k, (struct fs_op){.verb = FS_FORMAT, .mode = 0755, .number = trash_hours}),
		0);
	assert_int_equal(
		files_kit_do(k, (struct fs_op){.verb = FS_JOIN, .name = slice_str("host")}), 0);
	k->session = k->reply->number;
}

void files_kit_close(struct files_kit *k)
{
	rig_same(&k->g);
	reader_free(k->reader);
	buf_done(&k->ops);
	buf_done(&k->answer);
	rig_close(&k->g);
}

uint64_t files_kit_make(struct files_kit *k, uint64_t directory, const char *name, uint32_t mode)
{
	struct fs_op op = {
		.verb = FS_MAKE, .ino = directory, .name = slice_str(name), .mode = mode};

	op.flags = FS_EXCLUSIVE;
	if (S_ISLNK(mode))
		op.data = slice_str("target");
	assert_int_equal(files_kit_do(k, op), 0);
	return k->reply->attr.ino;
}

struct fs_attr files_kit_stat(struct files_kit *k, uint64_t ino)
{
	assert_int_equal(files_kit_do(k, (struct fs_op){.verb = FS_STAT, .ino = ino}), 0);
	return k->reply->attr;
}
