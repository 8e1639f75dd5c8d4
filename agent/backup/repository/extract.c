#include "agent/backup/repository/extract.h"

#include "agent/backup/repository/cut.h"
#include "agent/backup/repository/parallel.h"
#include "agent/backup/repository/scratch_group.h"
#include "agent/backup/repository/stored_chunks.h"
#include "agent/members/namespace_list.h"
#include "agent/store/namespace/namespace.h"
#include "common/clock.h"
#include "common/proto/loss.h"
#include "common/proto/user_shard.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

struct extraction {
	struct repository *repository;
	const struct extract_options *o;
	const struct inventory *inventory;
	const struct inventory_base *base;
	const struct inventory_range *range;
	struct scratch_group g;
	struct log_position before, after; /* the group's log positions nearest to until_us */
	uint64_t applied_us;		   /* timestamp of the group's last transaction */
	uint64_t until_us;
	struct cut cut; /* with a position */
	json_t *losses;
	struct logged_statement statement;
	bool doubtful;
	struct err damage;
	struct namespace_list *namespace_list;
	struct namespace_list_row rows[NAMESPACE_LIST_MAX]; /* the wanted namespaces, by id */
	size_t rows_n;
	json_t *namespaces;
	char meta[PATH_MAX];
	struct chunk_scan scan;
};

static bool is_stamped_after(const struct log_position *p, uint64_t index, uint64_t stamp_us)
{
	return index <= p->index && stamp_us > p->time_us + STORED_LOG_SKEW_US;
}

static int compare_id(const void *id, const void *row)
{
	uint64_t a = *(const uint64_t *)id, b = ((const struct namespace_list_row *)row)->id;

	return (a > b) - (a < b);
}

static bool is_wanted(void *ctx, uint64_t ns)
{
	const struct extraction *x = ctx;

	return x->g.group == META_GROUP ||
	       bsearch(&ns, x->rows, x->rows_n, sizeof x->rows[0], compare_id);
}

static bool ends_at_cut(const struct extraction *x)
{
	return x->cut.seq && x->g.group != META_GROUP;
}

static bool is_included(struct extraction *x, struct tx_position p, uint64_t stamp_us)
{
	uint64_t index = p.seq;

	if (ends_at_cut(x))
		return index < x->cut.seq || p.tx <= x->cut.tx;
	if (!x->until_us)
		return index <= x->range->confirmed[x->g.group] || stamp_us <= x->range->cut_us;
	if (x->o->before && stamp_us == x->until_us + 1)
		return false;
	if (stamp_us <= x->until_us || index <= x->base->index[x->g.group])
		return true;
	/* A position from before the base copy comes from a clock that was behind. */
	bool earlier = x->before.time_us >= x->base->begun_us &&
		       is_stamped_after(&x->before, index, stamp_us);
	x->doubtful |= earlier || is_stamped_after(&x->after, index, stamp_us);
	return earlier;
}

/* Whether this included transaction is exactly at the requested position or time. */
static bool is_named(const struct extraction *x, struct tx_position p, uint64_t stamp_us)
{
	if (x->o->before)
		return false;
	if (!ends_at_cut(x))
		return stamp_us == x->o->until_us;
	return p.seq >= x->cut.first && p.tx >= x->o->position.tx;
}

/* Returns the length of the entry's part that has the included transactions. */
static size_t included_bytes(struct extraction *x, const struct log_entry *entry)
{
	struct record_iter it;
	struct record r;
	struct tx_position p = {.seq = entry->index};
	bool named = false;
	size_t n = 0;

	if (!record_iter_init(&it, entry->payload))
		return entry->payload.n;
	while (record_next(&it, &r) == 1) {
		if (r.kind == RECORD_END)
			n = entry->payload.n - rd_left(&it.rd);
		logged_statement_follow(&x->statement, &it, &r);
		if (named && (r.table || r.kind == RECORD_TEXT))
			loss_note(x->losses, &(struct loss_change){p.tx, r.kind,
								   r.table ? r.table->name : r.text,
								   &x->statement});
		if (r.kind != RECORD_BEGIN)
			continue;
		p.tx++;
		if (!is_included(x, p, r.hlc_us))
			return n;
		named = is_named(x, p, r.hlc_us) && is_wanted(x, it.head.namespace);
		x->applied_us = r.hlc_us;
	}
	return entry->payload.n;
}

static int take_entry(void *ctx, const struct log_entry *entry, struct err *e)
{
	struct extraction *x = ctx;
	struct log_entry part = *entry;

	part.payload.n = included_bytes(x, entry);
	bool ends = part.payload.n < entry->payload.n;
	int rc = ends && !part.payload.n ? 0 : scratch_group_apply(&x->g, &part, e);
	return rc ? rc : ends;
}

static int apply_log(struct extraction *x, struct err *e)
{
	struct log_span span = scratch_group_span(&x->g, x->range);
	char time[CLOCK_TEXT_BYTES];
	int rc = 0;

	x->applied_us = 0;
	if (ends_at_cut(x))
		span.last = x->cut.seq;
	if (x->o->until_us && !x->o->by_timestamp)
		rc = stored_log_positions(x->repository, &span, x->o->until_us, &x->before,
					  &x->after, e);
	if (!rc)
		rc = stored_log_read(x->repository, &span, take_entry, x, e);
	if (repository_is_damage(rc) && x->applied_us > x->g.base->time_us) {
		clock_format_us(x->applied_us - 1, time);
		err_wrap(e, "the log is intact only until %s", time);
	}
	return rc ? rc : scratch_group_save(&x->g, e);
}

static int take_namespace(void *ctx, const struct value *v, unsigned n)
{
	struct extraction *x = ctx;

	if (n != 4 || x->rows_n == NAMESPACE_LIST_MAX)
		return ERR_LIMIT;
	struct namespace_list_row *row = &x->rows[x->rows_n];
	row->id = (uint64_t)v[0].i;
	row->group = namespace_list_group(x->namespace_list, row->id);
	snprintf(row->name, sizeof row->name, "%.*s", (int)v[1].s.n, (const char *)v[1].s.p);
	row->options = namespace_options_decode(v[2].s);
	if (x->o->namespace_id)
		x->rows_n += row->id == x->o->namespace_id;
	else
		x->rows_n += !x->o->only || strcasecmp(row->name, x->o->only) == 0 ||
			     user_shard_within(slice_str(row->name), x->o->only);
	return 0;
}

static int list_namespaces(struct extraction *x, struct err *e)
{
	int rc = store_select(x->g.store, META_NS, NAMESPACE_LIST_SELECT, take_namespace, x, e);

	namespace_path(x->g.dir, META_NS, x->meta, sizeof x->meta);
	if (!rc && x->o->only && !x->rows_n)
		rc = err_set(
			e, ERR_NOT_FOUND,
			"there was no namespace '%s' at that time; if it was dropped, give the "
			"time of the DROP with --before",
			x->o->only);
	return rc;
}

/* Creates the directories of the path after its first `known` bytes. */
static int write_file(char *path, size_t known, struct slice data, struct err *e)
{
	for (char *slash = path + known; (slash = strchr(slash + 1, '/'));) {
		*slash = 0;
		int failed = mkdir(path, 0700) < 0 && errno != EEXIST;
		*slash = '/';
		if (failed)
			return err_sys(e, ERR_IO, errno, "cannot create %s", path);
	}
	FILE *f = fopen(path, "we");
	bool written = f && fwrite(data.p, 1, data.n, f) == data.n;
	if (f && fclose(f) != 0)
		written = false;
	return written ? 0 : err_sys(e, ERR_IO, errno, "cannot write %s", path);
}

static int download_chunk(void *ctx, size_t i, struct err *e)
{
	const struct extraction *x = ctx;
	const struct chunk_ref *c = &x->scan.batch[i];
	char name[OBJECTS_NAME_MAX], path[PATH_MAX];
	struct buf data;

	if (c->unused)
		return 0;
	stored_chunks_name(c, name);
	snprintf(path, sizeof path, "%s/%s", x->o->dir, name);
	buf_init(&data, CHUNK_BYTES_MAX);
	int rc = stored_chunks_get(x->repository, c, &data, e);
	if (repository_is_damage(rc))
		rc = x->o->allow_missing
			     ? 0
			     : err_wrap(e, "a file cannot be restored (--allow-missing "
					   "restores the others, and with -n only names it)");
	else if (!rc)
		rc = write_file(path, strlen(x->o->dir), buf_slice(&data), e);
	buf_done(&data);
	return rc;
}

static int download_chunks(void *ctx, const struct chunk_ref *batch, size_t n, struct err *e)
{
	(void)batch;
	return parallel_run(n, PARALLEL_THREADS_MAX, download_chunk, ctx, e);
}

static int finish_namespace(struct extraction *x, const struct namespace_list_row *row,
			    struct err *e)
{
	char path[PATH_MAX];

	namespace_path(x->g.dir, row->id, path, sizeof path);
	json_t *o = namespace_list_json(row);
	if (json_array_append_new(x->namespaces, o) ||
	    json_object_update_new(o, json_pack("{s:I,s:I,s:s}", "seq", (json_int_t)x->g.index,
						"term", (json_int_t)x->g.term, "path", path)))
		return err_set(e, ERR_NOMEM, "no memory for the list of namespaces");
	int rc = access(path, F_OK) == 0 ? chunk_scan_file(&x->scan, x->g.dir, row->id, e) : 0;
	if (!rc)
		rc = chunk_scan_flush(&x->scan, e);
	return rc ? err_wrap(e, "%s", row->name) : 0;
}

static int open_group(struct extraction *x, uint32_t group, struct err *e)
{
	for (const struct inventory_base *b = x->base;; b--) {
		x->g = (struct scratch_group){.repository = x->repository,
					      .base = b,
					      .group = group,
					      .wanted = is_wanted,
					      .ctx = x};
		int rc = scratch_group_open(&x->g, x->o->dir, e);
		if (!repository_is_damage(rc) || b == x->inventory->bases ||
		    inventory_range_of(x->inventory, b - 1) != x->range)
			return rc;
		if (!x->damage.code)
			x->damage = *e;
		if ((rc = disk_remove_dir(disk_real(), x->g.dir, e)))
			return rc;
		scratch_group_close(&x->g);
	}
}

static int extract_group(struct extraction *x, uint32_t group, struct err *e)
{
	int rc = open_group(x, group, e);

	if (!rc)
		rc = apply_log(x, e);
	if (rc && x->g.base != x->base)
		err_wrap(e, "%s, and an earlier base copy fails too", x->damage.text);
	if (!rc && group == META_GROUP)
		rc = list_namespaces(x, e);
	scratch_group_close(&x->g);
	for (size_t i = 0; i < x->rows_n && !rc; i++) {
		if (x->rows[i].group == group)
			rc = finish_namespace(x, &x->rows[i], e);
	}
	return rc;
}

static bool has_wanted(const struct extraction *x, uint32_t group)
{
	for (size_t i = 0; i < x->rows_n; i++)
		if (x->rows[i].group == group)
			return true;
	return false;
}

static int start_at_time(struct extraction *x, uint64_t until_us, struct err *e)
{
	int rc = inventory_find(x->inventory, until_us, &x->base, e);

	x->until_us = until_us;
	x->range = rc ? NULL : inventory_range_of(x->inventory, x->base);
	return rc ? rc : extract_group(x, META_GROUP, e);
}

static int check_group(const struct extraction *x, uint32_t group, struct err *e)
{
	for (size_t i = 0; i < x->rows_n; i++) {
		if (x->rows[i].group != group)
			return err_set(e, ERR_INVALID,
				       "a position belongs to one group, but this restore involves "
				       "several; give the transaction's time instead");
	}
	return 0;
}

/* With several data groups, the latest list of namespaces says which one is meant. */
static int find_group(struct extraction *x, uint32_t *ret_group, struct err *e)
{
	*ret_group = x->o->namespace_id
			     ? namespace_list_group(x->namespace_list, x->o->namespace_id)
			     : 1;
	if (x->o->namespace_id || x->inventory->groups_n == 2)
		return 0;
	int rc = start_at_time(x, 0, e);
	if (rc)
		return rc;
	*ret_group = x->rows[0].group;
	rc = check_group(x, *ret_group, e);
	x->rows_n = 0;
	return rc ? rc : disk_remove_dir(disk_real(), x->g.dir, e);
}

static int start_at_position(struct extraction *x, struct err *e)
{
	const struct extract_options *o = x->o;
	struct cut_request q = {
		.position = o->position, .before = o->before, .incarnation = o->incarnation};
	int rc = find_group(x, &q.group, e);

	if (rc || (rc = cut_find(x->repository, x->inventory, &q, &x->cut, e)))
		return rc;
	x->base = x->cut.base;
	x->range = inventory_range_of(x->inventory, x->base);
	/* With a namespace id, use the latest group 0: it lists that namespace even if a clock was
	 * wrong. */
	x->until_us = o->namespace_id ? 0 : x->cut.time_us;
	if ((rc = extract_group(x, META_GROUP, e)) || (rc = check_group(x, q.group, e)))
		return rc;
	x->until_us = x->cut.time_us;
	if (o->position.tx &&
	    !bsearch(&x->cut.namespace, x->rows, x->rows_n, sizeof x->rows[0], compare_id))
		return err_set(e, ERR_REFUSED,
			       "that transaction belongs to another namespace; check the position, "
			       "or give a time");
	return 0;
}

static int extract_groups(struct extraction *x, struct err *e)
{
	const struct extract_options *o = x->o;
	int rc = o->position.seq ? start_at_position(x, e) : start_at_time(x, o->until_us, e);

	if (rc && o->position.seq)
		err_wrap(e, "position %s", tx_position_text(o->position).text);
	for (uint32_t g = META_GROUP + 1; g < x->inventory->groups_n && !rc; g++) {
		if (has_wanted(x, g) || (!o->only && !o->position.seq))
			rc = extract_group(x, g, e);
	}
	return rc;
}

int extract_run(struct repository *r, const struct inventory *v, const struct extract_options *o,
		json_t **ret_result, struct err *e)
{
	struct extraction *x = calloc(1, sizeof *x);
	if (!x)
		return err_set(e, ERR_NOMEM, "no memory for a restore");
	x->repository = r;
	x->o = o;
	x->inventory = v;
	x->losses = json_object();
	x->namespaces = json_array();
	x->scan = (struct chunk_scan){.take = download_chunks, .ctx = x};
	int rc = namespace_list_new(&x->namespace_list, (uint32_t)v->groups_n - 1, e);
	if (!rc)
		rc = extract_groups(x, e);
	if (!rc)
		*ret_result = json_pack(
			"{s:s,s:I,s:I,s:b,s:s,s:s,s:O,s:O}", "cluster_id", r->owner.cluster_id,
			"incarnation", (json_int_t)x->range->incarnation, "time_us",
			(json_int_t)(x->until_us ? x->until_us : x->range->until_us), "doubtful",
			x->doubtful, "damage", x->damage.text, "meta", x->meta, "namespaces",
			x->namespaces, "losses", x->losses);
	namespace_list_free(x->namespace_list);
	json_decref(x->namespaces);
	json_decref(x->losses);
	logged_statement_done(&x->statement);
	free(x);
	return rc;
}
