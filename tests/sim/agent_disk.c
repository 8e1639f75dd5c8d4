/* A node's disk: wraps the faulty disk, counts each effect, lets operations take time, and tracks
 * open files so that a crash can close them. */
#include "tests/sim/agent_world.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

enum file_class {
	FILE_LOG,
	FILE_SQLITE_WAL,
	FILE_SQLITE,
	FILE_MARKS,
	FILE_MARKER,
	FILE_COPY,
	FILE_WHOLE
};

struct disk_file {
	struct process *p;
	struct disk_file *inner;
	struct disk_file *next, **at; /* in the list of open files */
	enum file_class class;
};

static enum file_class class_of(const char *path)
{
	size_t n = strlen(path);

	if (strstr(path, "/log/"))
		return FILE_LOG;
	if (strstr(path, "/snapshots/whole-"))
		return FILE_WHOLE;
	if (strstr(path, "/snapshots/"))
		return FILE_COPY;
	if (strstr(path, "/group.db"))
		return FILE_MARKS;
	if (n > 4 && strcmp(path + n - 4, "-wal") == 0)
		return FILE_SQLITE_WAL;
	return strstr(path, ".db") ? FILE_SQLITE : FILE_MARKER;
}

static enum effect effect_of(enum file_class class, enum effect in_log)
{
	switch (class) {
	case FILE_LOG:
		return in_log;
	case FILE_SQLITE_WAL:
		return EFFECT_APPLY;
	case FILE_SQLITE:
	case FILE_MARKS:
		return EFFECT_CHECKPOINT;
	case FILE_MARKER:
		break;
	case FILE_WHOLE:
		return EFFECT_INSTALL;
	case FILE_COPY:
		return EFFECT_PLACE;
	}
	return EFFECT_MARKER;
}

static const struct disk *inner(const struct process *p)
{
	return faulty_disk(p->faulty);
}

/* The time that a sync takes is spent by the part of the node that requested it. */
static void take_time(struct process *p, uint64_t usual_us)
{
	p->spent_us += world_delay(p->world, usual_us) << p->slow;
}

static int sim_open(void *ctx, const char *path, enum disk_mode mode, struct disk_file **ret_file,
		    struct err *e)
{
	struct process *p = ctx;
	struct memory *before = process_leave();
	enum file_class class = class_of(path);
	struct disk_file *f = NULL;

	if (mode == DISK_CREATE)
		process_effect(p, effect_of(class, EFFECT_LOG_FILES), false);
	int rc = inner(p)->open(inner(p)->ctx, path, mode, &f, e);
	if (rc == 0) {
		struct disk_file *mine = calloc(1, sizeof *mine);
		assert(mine);
		*mine = (struct disk_file){.p = p,
					   .inner = f,
					   .next = p->open_files,
					   .at = &p->open_files,
					   .class = class};
		if (mine->next)
			mine->next->at = &mine->next;
		p->open_files = mine;
		*ret_file = mine;
	}
	process_back(before);
	return rc;
}

static void close_one(struct disk_file *f)
{
	*f->at = f->next;
	if (f->next)
		f->next->at = f->at;
	inner(f->p)->close(f->inner);
	free(f);
}

static void sim_close(struct disk_file *f)
{
	if (!f)
		return;
	struct memory *before = process_leave();
	close_one(f);
	process_back(before);
}

const void *disk_identity(const struct disk_file *f)
{
	return faulty_identity(f->inner);
}

void disk_close_all(struct process *p)
{
	while (p->open_files)
		close_one(p->open_files);
}

static int sim_pread(struct disk_file *f, void *to, size_t n, uint64_t offset, size_t *ret_n,
		     struct err *e)
{
	struct memory *before = process_leave();
	int rc = inner(f->p)->pread(f->inner, to, n, offset, ret_n, e);

	process_back(before);
	return rc;
}

static int sim_pwritev(struct disk_file *f, const struct iovec *iov, int iov_n, uint64_t offset,
		       struct err *e)
{
	struct memory *before = process_leave();
	struct process *p = f->p;
	enum effect effect = effect_of(f->class, EFFECT_LOG_APPEND);

	if (process_dies(p, effect, false) ||
	    (f->class == FILE_LOG && p->truncating && process_dies(p, EFFECT_TRUNCATE, false))) {
		struct iovec part = iov[0];
		part.iov_len = world_random(p->world, part.iov_len + 1);
		if (part.iov_len > 0 && world_chance(p->world, 500))
			inner(p)->pwritev(f->inner, &part, 1, offset, NULL);
		process_die(p);
	}
	int rc = inner(p)->pwritev(f->inner, iov, iov_n, offset, e);
	process_effect(p, effect, true);
	if (f->class == FILE_LOG && p->truncating) {
		p->truncating = false;
		process_effect(p, EFFECT_TRUNCATE, true);
	}
	process_back(before);
	return rc;
}

static int sim_sync(struct disk_file *f, struct err *e)
{
	struct memory *before = process_leave();
	struct process *p = f->p;
	enum effect effect = effect_of(f->class, EFFECT_LOG_SYNC);

	process_effect(p, effect, false);
	if (f->class == FILE_MARKS)
		process_effect(p, EFFECT_DURABLE, false);
	take_time(p, 500);
	int rc = inner(p)->sync(f->inner, e);
	process_effect(p, effect, true);
	if (f->class == FILE_MARKS)
		process_effect(p, EFFECT_DURABLE, true);
	process_back(before);
	return rc;
}

static int sim_size(struct disk_file *f, uint64_t *ret_bytes, struct err *e)
{
	struct memory *before = process_leave();
	int rc = inner(f->p)->size(f->inner, ret_bytes, e);

	process_back(before);
	return rc;
}

static int sim_truncate(struct disk_file *f, uint64_t bytes, struct err *e)
{
	struct memory *before = process_leave();
	struct process *p = f->p;
	enum effect effect = effect_of(f->class, EFFECT_LOG_FILES);

	process_effect(p, effect, false);
	int rc = inner(p)->truncate(f->inner, bytes, e);
	process_effect(p, effect, true);
	process_back(before);
	return rc;
}

static void sim_will_read(struct disk_file *f, uint64_t offset, uint64_t n)
{
	(void)f;
	(void)offset;
	(void)n;
}

/* Nothing to do: this paces writes on real disks that are shared with other writers. */
static void sim_write_out(struct disk_file *f, uint64_t offset, uint64_t n)
{
	(void)f;
	(void)offset;
	(void)n;
}

static int sim_sync_dir(void *ctx, const char *dir, struct err *e)
{
	struct process *p = ctx;
	struct memory *before = process_leave();
	enum effect effect = strstr(dir, "log") ? EFFECT_LOG_FILES : EFFECT_PLACE;

	process_effect(p, effect, false);
	take_time(p, 500);
	int rc = inner(p)->sync_dir(inner(p)->ctx, dir, e);
	process_effect(p, effect, true);
	process_back(before);
	return rc;
}

static int sim_rename(void *ctx, const char *from, const char *to, struct err *e)
{
	struct process *p = ctx;
	struct memory *before = process_leave();

	size_t n = strlen(to);
	bool roll = n > 4 && strcmp(to + n - 4, ".seg") == 0 && !strstr(to, "spare");
	enum effect effect = strstr(to, "/log/")       ? EFFECT_LOG_FILES
			     : strstr(from, "/whole-") ? EFFECT_INSTALL
						       : EFFECT_PLACE;

	process_effect(p, effect, false);
	if (roll)
		process_effect(p, EFFECT_ROLL, false);
	int rc = inner(p)->rename(inner(p)->ctx, from, to, e);
	process_effect(p, effect, true);
	if (roll)
		process_effect(p, EFFECT_ROLL, true);
	process_back(before);
	return rc;
}

static int sim_unlink(void *ctx, const char *path, struct err *e)
{
	struct process *p = ctx;
	struct memory *before = process_leave();
	enum effect effect = effect_of(class_of(path), EFFECT_LOG_FILES);

	process_effect(p, effect, false);
	if (strstr(path, ".db") && !strstr(path, "/snapshots/"))
		process_effect(p, EFFECT_DROP, false);
	int rc = inner(p)->unlink(inner(p)->ctx, path, e);
	process_effect(p, effect, true);
	process_back(before);
	return rc;
}

static int sim_make_dir(void *ctx, const char *dir, struct err *e)
{
	struct process *p = ctx;
	struct memory *before = process_leave();

	process_effect(p, EFFECT_PLACE, false);
	int rc = inner(p)->make_dir(inner(p)->ctx, dir, e);
	process_effect(p, EFFECT_PLACE, true);
	process_back(before);
	return rc;
}

static int sim_remove_dir(void *ctx, const char *dir, struct err *e)
{
	struct process *p = ctx;
	struct memory *before = process_leave();

	process_effect(p, EFFECT_PLACE, false);
	int rc = inner(p)->remove_dir(inner(p)->ctx, dir, e);
	process_effect(p, EFFECT_PLACE, true);
	process_back(before);
	return rc;
}

struct listing {
	int (*found)(void *ctx, const char *name, struct err *e);
	void *ctx;
	struct memory *inside;
};

/* The callback is the node's code, so it runs inside the process. */
static int found_one(void *ctx, const char *name, struct err *e)
{
	struct listing *l = ctx;

	process_back(l->inside);
	int rc = l->found(l->ctx, name, e);
	process_leave();
	return rc;
}

static int sim_list(void *ctx, const char *dir,
		    int (*found)(void *found_ctx, const char *name, struct err *e), void *found_ctx,
		    struct err *e)
{
	struct process *p = ctx;
	struct memory *before = process_leave();
	struct listing l = {found, found_ctx, before};
	int rc = inner(p)->list(inner(p)->ctx, dir, found_one, &l, e);

	process_back(before);
	return rc;
}

/* An unlimited disk is almost empty. */
static int sim_space(void *ctx, const char *dir, uint64_t *ret_bytes, struct err *e)
{
	struct process *p = ctx;
	uint64_t used = faulty_used(p->faulty);

	(void)dir;
	(void)e;
	*ret_bytes = p->room == 0 ? 1ull << 40 : p->room > used ? p->room - used : 0;
	return 0;
}

void disk_set_room(struct process *p, uint64_t bytes)
{
	p->room = bytes;
	faulty_set_room(p->faulty, bytes);
}

void disk_init(struct process *p)
{
	p->room = 0;
	p->faulty = faulty_new(sim_prng_next(&p->world->prng));
	p->disk = (struct disk){
		.ctx = p,
		.open = sim_open,
		.close = sim_close,
		.pread = sim_pread,
		.pwritev = sim_pwritev,
		.sync = sim_sync,
		.size = sim_size,
		.truncate = sim_truncate,
		.will_read = sim_will_read,
		.write_out = sim_write_out,
		.sync_dir = sim_sync_dir,
		.rename = sim_rename,
		.unlink = sim_unlink,
		.list = sim_list,
		.make_dir = sim_make_dir,
		.remove_dir = sim_remove_dir,
		.space = sim_space,
	};
}
