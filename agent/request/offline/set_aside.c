#include "agent/request/offline/set_aside.h"

#include "common/json.h"
#include "common/proto/queued.h"

#include <inttypes.h>
#include <stdio.h>

#define PATH_BYTES (CONF_PATH_MAX + QUEUE_NAME_MAX + 32)

struct paths {
	char dir[PATH_BYTES], queue[PATH_BYTES], lines[PATH_BYTES];
};

static struct paths paths_of(const char *data, const char *name)
{
	struct paths p;

	snprintf(p.dir, PATH_BYTES, "%s/offline", data);
	snprintf(p.queue, PATH_BYTES, "%s/offline/" QUEUE_ASIDE_PREFIX "%s" QUEUE_SUFFIX, data,
		 name);
	snprintf(p.lines, PATH_BYTES, "%s/offline/%s" QUEUE_LINES_SUFFIX, data, name);
	return p;
}

static void put_lines(struct buf *lines, const char *start, struct slice queue)
{
	struct queued t;

	for (struct rd r = rd_of(queue); queued_next(&r, &t);) {
		struct row_change change = {0};
		for (struct rd changes = rd_of(t.changes); row_change_next(&changes, &change);) {
			buf_printf(lines,
				   "%s\"transaction\":%" PRIu64 ",\"time_us\":%" PRIu64
				   ",\"user\":",
				   start, t.number, t.time_us);
			json_put_text(lines, t.user);
			buf_put_text(lines, ",");
			row_change_json(lines, &change);
			buf_put_text(lines, "}\n");
		}
	}
}

/* Returns 1 or 0. Lines that begin with `start` and have no queue file are from an earlier try. */
static int is_taken(const struct queue_file *f, const char *name, const char *start, struct err *e)
{
	struct disk_file *file;
	char found[64];
	size_t n = 0;
	int rc = set_aside_open(f->disk, f->data, name, &file, e);

	if (rc < 0)
		return rc == ERR_NOT_FOUND ? 0 : rc;
	rc = f->disk->pread(file, found, sizeof found, 0, &n, e);
	f->disk->close(file);
	return rc < 0 ? rc : !slice_begins(slice_of(found, n), start);
}

int set_aside(struct queue_file *f, struct slice unmerged, struct err *e)
{
	char name[QUEUE_NAME_MAX], start[64];
	struct buf lines;
	int rc;

	snprintf(start, sizeof start, "{\"queue_id\":\"%016" PRIx64 "\",", f->queue);
	snprintf(name, sizeof name, "%s-%" PRIu64, f->name, f->ns);
	for (unsigned i = 2; (rc = is_taken(f, name, start, e)) == 1; i++)
		snprintf(name, sizeof name, "%s-%" PRIu64 ".%u", f->name, f->ns, i);
	if (rc < 0)
		return rc;

	const struct paths p = paths_of(f->data, name);
	buf_init(&lines, SIZE_MAX);
	put_lines(&lines, start, unmerged);
	rc = buf_ok(&lines) ? disk_replace(f->disk, p.dir, strrchr(p.lines, '/') + 1, ".new",
					   buf_slice(&lines), true, e)
			    : err_set(e, ERR_NOMEM, "no memory for queued writes");
	buf_done(&lines);
	return rc < 0 ? rc : queue_file_retire(f, p.queue, e);
}

static int add_name(void *names, const char *file, struct err *e)
{
	struct slice name = slice_str(file);
	bool is_lines = slice_ends(name, QUEUE_LINES_SUFFIX);

	if (!is_lines && !(slice_take(&name, QUEUE_ASIDE_PREFIX) && slice_ends(name, QUEUE_SUFFIX)))
		return 0;
	name.n -= strlen(is_lines ? QUEUE_LINES_SUFFIX : QUEUE_SUFFIX);
	if (!is_lines && json_object_getn(names, (const char *)name.p, name.n))
		return 0;
	return json_object_setn_new(names, (const char *)name.p, name.n, json_boolean(is_lines))
		       ? err_set(e, ERR_NOMEM, "cannot list the queues that are set aside")
		       : 0;
}

int set_aside_list(const struct disk *d, const char *data, json_t *names, struct err *e)
{
	const struct paths p = paths_of(data, "");
	int rc = d->list(d->ctx, p.dir, add_name, names, e);

	return rc == ERR_NOT_FOUND ? 0 : rc;
}

int set_aside_open(const struct disk *d, const char *data, const char *name,
		   struct disk_file **ret_file, struct err *e)
{
	const struct paths p = paths_of(data, name);
	int rc = d->open(d->ctx, p.queue, DISK_READ, ret_file, e);

	return rc == ERR_NOT_FOUND ? d->open(d->ctx, p.lines, DISK_READ, ret_file, e) : rc;
}

static int remove_file(const struct disk *d, const char *dir, const char *path, struct err *e)
{
	int rc = d->unlink(d->ctx, path, e);

	return rc == 0 || rc == ERR_NOT_FOUND ? d->sync_dir(d->ctx, dir, e) : rc;
}

/* The lines go first: without the queue file, a merge cannot recognize their transactions. */
int set_aside_remove(const struct disk *d, const char *data, const char *name, struct err *e)
{
	const struct paths p = paths_of(data, name);
	int rc = remove_file(d, p.dir, p.lines, e);

	return rc < 0 ? rc : remove_file(d, p.dir, p.queue, e);
}
