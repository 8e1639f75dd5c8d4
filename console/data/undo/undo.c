#include "console/data/undo/undo.h"

#include "common/json.h"
#include "common/proto/merge.h"
#include "common/proto/user_shard.h"
#include "console/data/feed/namespaces.h"

#include <inttypes.h>
#include <sodium.h>
#include <xxhash.h>

uint64_t undo_tag(struct tx_position p)
{
	struct tx_position_text name = tx_position_text(p);

	/* Keeps a sequence number's two highest bits clear, so that it cannot look like
	 * SQL_FENCED. */
	return XXH64(name.text, strlen(name.text), 0) >> (UNDO_TAG_SHIFT + 2);
}

struct tx_position undo_position_of(const struct change_line *l)
{
	return (struct tx_position){l->entry->index - (l->part ? l->part - 1 : 0), l->tx};
}

struct undo_walk undo_walk_of(const struct undo *u, const struct change_line *l, struct slice table)
{
	/* Only the first part has statements. */
	return undo_walk_from(&u->history, undo_position_of(l),
			      l->part > 1 ? UINT32_MAX : u->statements, table);
}

struct undo_scan {
	struct undo *u;
	change_take_line *take;
	void *ctx;
	uint64_t tx; /* in the current entry */
};

static int take_line(void *ctx, const struct change_line *l, struct err *e)
{
	struct undo_scan *r = ctx;

	r->u->statements = (l->tx == r->tx ? r->u->statements : 0) + !l->record;
	r->tx = l->tx;
	return r->take(r->ctx, l, e);
}

/* The tables' definitions were read at the start, so they must not change afterwards. */
static int add_history(struct undo *u, const struct log_entry *entry, struct err *e)
{
	size_t known = u->history.n;

	u->history_seq++;
	if (undo_history_add(&u->history, u->namespace_id, entry, e))
		return e->code;
	for (size_t i = known; i < u->history.n; i++) {
		const struct undo_event *v = &u->history.events[i];
		const struct undo_table *t = undo_tables_find(&u->tables, v->event.table);
		if (!t && v->event.kind == TABLE_RENAMED)
			t = undo_tables_find(&u->tables, v->event.change.new_name);
		if (t && (t->changed || v->event.kind != TABLE_EMPTIED))
			return err_set(e, ERR_REFUSED,
				       "table %s was altered at %s, while the undo was running",
				       t->name, tx_position_text(v->position).text);
	}
	return 0;
}

static int read_entry(void *ctx, const struct log_entry *entry, struct err *e)
{
	struct undo_scan *r = ctx;

	if (!r->u->commits)
		progress_tell(&r->u->progress, "reading the log: entry %" PRIu64, entry->index);
	if (entry->index == r->u->history_seq && add_history(r->u, entry, e))
		return e->code;
	r->tx = 0;
	return r->take ? change_walk_entry(r->u->walk, entry, take_line, r, e) : 0;
}

int undo_read_log(struct undo *u, uint64_t first, uint64_t last, change_take_line *take, void *ctx,
		  struct err *e)
{
	struct undo_scan r = {.u = u, .take = take, .ctx = ctx};

	return full_log_read(&u->log, first, last, read_entry, &r, e);
}

struct slice undo_encode(struct buf *b, const struct undo_table *t, const struct undo_cell *row)
{
	buf_clear(b);
	undo_cells_put(b, row, t->width);
	return buf_slice(b);
}

int undo_store(struct undo *u, const struct undo_row *row, struct err *e)
{
	if (!buf_ok(&u->key) || !buf_ok(&u->old) || !buf_ok(&u->new) || !buf_ok(&u->later))
		return err_set(e, ERR_NOMEM, "no memory for a row");
	u->batch_outdated |= row->id >= u->batch_first && row->id <= u->batch_last;
	return undo_plan_store(u->plan, row, e);
}

static const char *namespace_of(void *ctx, uint64_t id)
{
	const struct undo *u = ctx;

	return id == u->namespace_id ? u->namespace : NULL;
}

static int open_log(struct undo *u, const json_t *namespace, struct err *e)
{
	const struct change_scope scope = {.group = json_field_count32(namespace, "group"),
					   .name = namespace_of,
					   .ctx = u,
					   .namespace_id = json_field_count(namespace, "id")};
	const struct namespace_options options = namespaces_options(namespace);

	snprintf(u->namespace, sizeof u->namespace, "%s", json_field_text(namespace, "name"));
	u->namespace_id = scope.namespace_id;
	u->sharded = user_shard_number(u->namespace) || options.of[OPTION_USER_SHARDS];
	u->merges = options.of[OPTION_CONFLICTS] == CONFLICTS_MERGE;
	u->logs_old_values = json_is_true(json_object_get(namespace, "undo"));
	u->tables.namespace = u->namespace;
	int rc = full_log_open(&u->log, u->cli, scope.group, u->scratch, e);
	if (!rc && u->incarnation && u->incarnation != u->log.nodes.incarnation)
		return err_set(e, ERR_REFUSED,
			       "the cluster's incarnation is %" PRIu64 ", so it was recovered or "
			       "rebuilt since; find the position again with 'drover search wal'",
			       u->log.nodes.incarnation);
	return rc ? rc : change_walk_new(&u->walk, &scope, e);
}

static int find_namespace(struct undo *u, const char *name, struct err *e)
{
	json_t *list = NULL;

	if (namespaces_ask(u->cli->client, u->cli->conf, &list, e))
		return e->code;
	const json_t *namespace = namespaces_find(list, name, e);
	int rc = namespace ? open_log(u, namespace, e)
			   : err_set(e, ERR_NOT_FOUND,
				     "there is no database '%s'; if it was dropped, find the time "
				     "with 'drover search wal drop database', and run 'drover "
				     "restore --only %s --before TIME'",
				     name, name);
	json_decref(list);
	return rc;
}

static int make_plan(struct undo *u, struct err *e)
{
	uint64_t latest;

	if (undo_probe(u, &latest, e))
		return e->code;
	if (u->position.seq > latest)
		return err_set(e, ERR_REFUSED,
			       "the log of %s ends at %" PRIu64
			       "; 'drover search wal' finds a transaction's position and database",
			       u->namespace, latest);
	if (undo_read_original(u, latest, e) || undo_complete_original(u, e) ||
	    undo_read_later(u, latest, e))
		return e->code;
	return undo_rehearse(u, e);
}

int undo_open(struct undo *u, const char *namespace, struct err *e)
{
	int rc;

	buf_init(&u->dropped, SIZE_MAX);
	buf_init(&u->key, SIZE_MAX);
	buf_init(&u->old, SIZE_MAX);
	buf_init(&u->new, SIZE_MAX);
	buf_init(&u->later, SIZE_MAX);
	buf_init(&u->response, SQL_ANSWER_BYTES_MAX);
	progress_init(&u->progress);
	u->client = UNDO_CLIENT << UNDO_CLIENT_SHIFT | randombytes_random();
	if (!(rc = caller_new(&u->tables.caller, u->cli->client, e)) &&
	    !(rc = find_namespace(u, namespace, e)) &&
	    !(rc = undo_plan_new(&u->plan, &u->tables, e)))
		rc = make_plan(u, e);
	progress_end(&u->progress);
	return rc;
}

void undo_done(struct undo *u)
{
	undo_plan_free(u->plan);
	undo_tables_done(&u->tables);
	caller_free(u->tables.caller);
	undo_history_done(&u->history);
	change_walk_free(u->walk);
	full_log_done(&u->log);
	buf_done(&u->dropped);
	buf_done(&u->key);
	buf_done(&u->old);
	buf_done(&u->new);
	buf_done(&u->later);
	buf_done(&u->response);
}
