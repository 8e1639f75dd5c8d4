#include "agent/store/merge/branch_state.h"

#include "agent/store/merge/keys.h"
#include "agent/store/merge/merge.h"
#include "agent/store/merge/positions.h"
#include "common/clock.h"

#include <stdlib.h>

int branch_new(struct branch **ret, const struct branch_options *o, struct err *e)
{

	if (o->node > KEYS_NODE_MAX)
		return err_set(e, ERR_UNSUPPORTED,
			       "only nodes with an id up to %d can accept writes offline",
			       KEYS_NODE_MAX);
	struct branch *b = calloc(1, sizeof *b);
	if (!b)
		return err_set(e, ERR_NOMEM, "no memory for offline writes");
	b->o = *o;
	buf_init(&b->records, SIZE_MAX);
	buf_init(&b->changes, merge_bytes_max(o->store.entry_bytes_max));
	buf_init(&b->answer, SIZE_MAX);
	int code = reader_new_for(&b->reader, &o->store, e);
	if (code)
		branch_free(b);
	else
		*ret = b;
	return code;
}

void branch_drop_state(struct branch *b)
{
	if (b->overlay) {
		targets_done(&b->targets);
		connection_close(&b->reading);
		namespace_done(&b->ns);
		assignments_done(&b->assignments);
		state_done_locks(&b->store);
	}
	overlay_free(b->overlay);
	reader_view_free(b->base);
	b->overlay = NULL;
	b->base = NULL;
	b->version++;
}

void branch_free(struct branch *b)
{
	if (!b)
		return;
	branch_end_transactions(b);
	branch_drop_state(b);
	reader_free(b->reader);
	buf_done(&b->records);
	buf_done(&b->changes);
	buf_done(&b->answer);
	free(b);
}

static void init_store(struct branch *b)
{
	b->store = (struct store){.o = b->o.store, .offline_node = b->o.node, .merges = true};
	b->store.o.node = (struct store_node){0};
	b->store.o.late = NULL;
	b->targets = (struct targets){.ns = &b->ns};
	b->reading = (struct connection){0};
}

/* cache_spill is off so that the reading connection cannot see the writer's uncommitted pages. */
static int open_connections(struct branch *b, struct err *e)
{
	struct namespace *ns = &b->ns;
	const struct connection_options o = {.path = "branch",
					     .vfs = overlay_vfs(b->overlay),
					     .bare = true,
					     .existing = true,
					     .statements_max = b->o.store.statements_max,
					     .statement_ms_max = b->o.store.statement_ms_max};
	int code = state_open_private(&b->store, ns, b->o.ns, o.vfs, e);

	if (!code)
		code = connection_exec(&ns->connection, "PRAGMA cache_spill=OFF", e);
	if (!code)
		code = dedup_load(&ns->dedup, &ns->connection, e);
	if (!code && ns->schema.files)
		code = err_set(e, ERR_REFUSED, "a file system cannot be written offline");
	return code ? code : connection_open(&b->reading, &o, e);
}

static int merge_queue(struct branch *b, struct run *run, struct slice queue, struct err *e)
{
	const struct value params[] = {value_int(MERGE_QUEUE),
				       value_int(b->o.node),
				       value_text(slice_str(b->o.node_name)),
				       value_int((int64_t)b->o.queue),
				       value_int((int64_t)b->o.ns),
				       value_int((int64_t)b->store.wall_us),
				       value_blob(queue)};
	uint32_t ordinal = 0;
	struct buf encoded;

	buf_init(&encoded, SIZE_MAX);
	for (size_t i = 0; i < MERGE_PARAMS_MAX; i++)
		value_put(&encoded, &params[i]);
	const struct sql_statement q = {.params_n = MERGE_PARAMS_MAX,
					.params = rd_of(buf_slice(&encoded))};
	int code = buf_ok(&encoded) ? merge_run(run, &q, e)
				    : err_set(e, ERR_NOMEM, "no memory for the queue");
	run->c->internal = true;
	buf_done(&encoded);
	return code ? code : merge_keep(run, &ordinal, e);
}

/* Merges the queue into the base state. The records captured meanwhile are discarded. */
static int build(struct branch *b, struct slice queue, struct err *e)
{
	struct namespace *ns = &b->ns;
	struct sql_request q = {.mode = SQL_WRITE};
	struct store_request r = {.owner = b->o.owner, .privileges_of = b->o.privileges_of};
	struct run run = {.c = &ns->connection, .ns = ns, .r = &r};
	struct position position = {.queue = b->o.queue, .ns = b->o.ns};

	r.sql = &q;
	b->base_us = ns->hlc_us;
	b->store.wall_us = clock_wall_us();
	ns->hlc_us = ++b->store.hlc_us;
	buf_clear(&b->records);
	capture_start(&ns->capture, &b->records, ns->id, SIZE_MAX / 2);
	capture_begin(&ns->capture, ns->hlc_us, 0, 0);

	int code = merge_tables_create(&run, true, e);
	if (!code)
		code = run_write_ready(&run, e);
	if (!code)
		code = keys_add_counters(&run, e);
	if (!code)
		code = position_find(&position, ns, queue, e);
	b->oldest = position.number + 1;
	if (!code)
		code = merge_queue(b, &run, position.unmerged, e);
	if (!code)
		code = namespace_run(ns, SQL_COMMIT, e);
	ns->in_transaction = false;
	run_done(&run);
	namespace_schema_changed(ns);
	capture_set_whole(&ns->capture, true);
	buf_trim(&b->records, 0);
	return code ? code : schema_load(&ns->schema, e);
}

int branch_rebase(struct branch *b, const char *dir, struct slice queue, struct err *e)
{
	branch_drop_state(b);
	int code = reader_view_open(b->reader, dir, b->o.ns, &b->base, e);
	if (!code)
		code = reader_view_locate(b->base, &b->base_index, &b->frames, e);
	if (!code)
		code = frames_measure(&b->frames, e);
	if (!code)
		code = overlay_new(&b->overlay, &b->frames, b->o.store.vfs, e);
	if (!code) {
		/* What was accepted must fit again, though it may take more pages this time. */
		overlay_set_max(b->overlay, SIZE_MAX);
		init_store(b);
		code = open_connections(b, e);
	}
	if (!code)
		code = build(b, queue, e);
	if (code) {
		branch_drop_state(b);
		return code;
	}
	overlay_set_max(b->overlay, OVERLAY_BYTES_MAX);
	if (b->o.marks_assignments)
		assignments_init(&b->assignments, &b->ns.capture);
	return 0;
}

bool branch_has_state(const struct branch *b)
{
	return b->overlay != NULL;
}

uint64_t branch_index(const struct branch *b)
{
	return b->base_index;
}

bool branch_is_behind(struct branch *b, const char *dir)
{
	struct reader_snapshot *now = NULL;
	uint64_t applied = 0;
	struct err e;
	int code = reader_snapshot_open(b->reader, dir, b->o.ns, &now, &applied, &e);

	reader_snapshot_free(now);
	reader_forget(b->reader, dir, b->o.ns);
	return code || applied != b->base_index;
}
