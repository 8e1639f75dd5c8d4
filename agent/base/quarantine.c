#include "agent/base/quarantine.h"

#include "common/clock.h"
#include "common/log.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define TIME_FORMAT "%Y%m%dT%H%M%SZ"
#define RECORD_SUFFIX ".txt"
#define NAME_SIZE 256
#define PATH_SIZE (QUARANTINE_PATH_MAX + 4 * NAME_SIZE)
#define DEPTH_MAX 3 /* directory levels: an entry, its snapshots/, one snapshot */
#define OPEN_S 60
/* Free space to keep, so that entries are deleted well before the node finds its disk full. */
#define SPARE_BYTES (32u << 20)

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

struct quarantine_names {
	char (*of)[NAME_SIZE];
	size_t n, cap;
};

static int add_name(void *ctx, const char *name, struct err *e)
{
	struct quarantine_names *all = ctx;

	if (all->n == all->cap) {
		size_t cap = all->cap ? 2 * all->cap : 16;
		void *more = realloc(all->of, cap * NAME_SIZE);
		if (!more)
			return err_set(e, ERR_NOMEM, "no memory to list the damaged files");
		all->of = more;
		all->cap = cap;
	}
	snprintf(all->of[all->n++], NAME_SIZE, "%s", name);
	return 0;
}

static int by_name(const void *a, const void *b)
{
	return strcmp(a, b);
}

/* Sorted. A file or an unreadable directory has none. The caller frees `of`. */
static struct quarantine_names list(const struct disk *d, const char *dir)
{
	struct quarantine_names all = {0};

	d->list(d->ctx, dir, add_name, &all, NULL);
	if (all.n > 0)
		qsort(all.of, all.n, NAME_SIZE, by_name);
	return all;
}

static bool join(char ret_path[PATH_SIZE], const char *dir, const char *name)
{
	return snprintf(ret_path, PATH_SIZE, "%s/%s", dir, name) < PATH_SIZE;
}

static uint64_t bytes_below(const struct disk *d, const char *path, int depth)
{
	struct quarantine_names all = depth > 0 ? list(d, path) : (struct quarantine_names){0};
	char inner[PATH_SIZE];
	struct disk_file *f;
	uint64_t bytes = 0;

	for (size_t i = 0; i < all.n; i++)
		if (join(inner, path, all.of[i]))
			bytes += bytes_below(d, inner, depth - 1);
	if (all.n == 0 && d->open(d->ctx, path, DISK_READ, &f, NULL) == 0) {
		d->size(f, &bytes, NULL);
		d->close(f);
	}
	free(all.of);
	return bytes;
}

static bool remove_below(const struct disk *d, const char *path, int depth)
{
	struct quarantine_names all = depth > 0 ? list(d, path) : (struct quarantine_names){0};
	char inner[PATH_SIZE];

	for (size_t i = 0; i < all.n; i++)
		if (join(inner, path, all.of[i]))
			remove_below(d, inner, depth - 1);
	free(all.of);
	return d->remove_dir(d->ctx, path, NULL) == 0 || d->unlink(d->ctx, path, NULL) == 0;
}

/* 0: the name is not one of ours. */
static int64_t time_of(const char *name)
{
	struct tm tm = {0};
	const char *rest = strptime(name, TIME_FORMAT, &tm);

	return rest && *rest == '-' ? timegm(&tm) : 0;
}

static bool is_record(const char *name)
{
	return time_of(name) && strstr(name, RECORD_SUFFIX);
}

static bool is_entry(const char *name)
{
	return time_of(name) && !is_record(name);
}

static size_t count(const struct quarantine_names *all, bool (*is)(const char *name))
{
	size_t n = 0;

	for (size_t i = 0; i < all->n; i++)
		n += is(all->of[i]);
	return n;
}

static int64_t now_s(void)
{
	return (int64_t)(clock_wall_us() / 1000000);
}

static void root_of(const struct agent_conf *conf, char ret_root[QUARANTINE_PATH_MAX])
{
	snprintf(ret_root, QUARANTINE_PATH_MAX, "%s/damaged", conf->data);
}

/* Drops the oldest entries while there are more than `keep`, or less space than `want_bytes`. */
static void drop_entries(const struct agent_conf *conf, const struct disk *d, size_t keep,
			 uint64_t want_bytes, int64_t min_age_s)
{
	char root[QUARANTINE_PATH_MAX], path[PATH_SIZE];

	root_of(conf, root);
	struct quarantine_names all = list(d, root);
	size_t left = count(&all, is_entry);
	want_bytes += SPARE_BYTES + 2 * conf->segment_bytes;
	for (size_t i = 0; i < all.n; i++) {
		if (!is_entry(all.of[i]) || llabs(now_s() - time_of(all.of[i])) < min_age_s)
			continue;
		if (left <= keep && disk_space(d, conf->data) >= want_bytes)
			break;
		if (join(path, root, all.of[i]) && remove_below(d, path, DEPTH_MAX))
			log_info("repair", "deleted the damaged files in %s, because %s", path,
				 left > keep ? "newer ones are kept" : "the space is needed");
		left--;
	}
	free(all.of);
}

/* Deletes the oldest records above the limit. Returns a timestamp for a new record: now, or the
 * next second that no record uses. */
static int64_t prepare_record(const struct disk *d, const char *root)
{
	struct quarantine_names all = list(d, root);
	size_t left = count(&all, is_record);
	int64_t at_s = now_s();
	char path[PATH_SIZE];

	for (size_t i = 0; i < all.n; i++) {
		if (!is_record(all.of[i]))
			continue;
		at_s += time_of(all.of[i]) == at_s;
		if (left-- >= QUARANTINE_RECORDS_MAX && join(path, root, all.of[i]))
			d->unlink(d->ctx, path, NULL);
	}
	free(all.of);
	return at_s;
}

static int open_locked(const struct agent_conf *conf, const struct disk *d, const char *name,
		       const char *why, char ret_dir[QUARANTINE_PATH_MAX], struct err *e)
{
	char root[QUARANTINE_PATH_MAX], stamp[20], record[80], text[ERR_TEXT_MAX + 2];
	struct tm tm;

	root_of(conf, root);
	drop_entries(conf, d, QUARANTINE_ENTRIES_MAX - 1, 0, 0);
	int rc = d->make_dir(d->ctx, root, e);
	if (rc == 0 || rc == ERR_EXISTS)
		rc = d->sync_dir(d->ctx, conf->data, e);
	if (rc < 0)
		return rc;
	time_t at_s = prepare_record(d, root);
	strftime(stamp, sizeof stamp, TIME_FORMAT, gmtime_r(&at_s, &tm));
	snprintf(record, sizeof record, "%s-%.40s" RECORD_SUFFIX, stamp, name);
	snprintf(text, sizeof text, "%.*s\n", ERR_TEXT_MAX, why);
	snprintf(ret_dir, QUARANTINE_PATH_MAX, "%s/damaged/%s-%.40s", conf->data, stamp, name);
	rc = d->make_dir(d->ctx, ret_dir, e);
	/* This also syncs the entry's name. */
	return rc && rc != ERR_EXISTS
		       ? rc
		       : disk_replace(d, root, record, ".new", slice_str(text), true, e);
}

int quarantine_open(const struct agent_conf *conf, const struct disk *disk, const char *name,
		    const char *why, char ret_dir[QUARANTINE_PATH_MAX], struct err *e)
{
	pthread_mutex_lock(&lock);
	int rc = open_locked(conf, disk, name, why, ret_dir, e);
	pthread_mutex_unlock(&lock);
	return rc;
}

int quarantine_close(const struct agent_conf *conf, const struct disk *disk, const char *dir,
		     struct err *e)
{
	pthread_mutex_lock(&lock);
	int rc = disk->sync_dir(disk->ctx, dir, e);
	if (rc == 0)
		drop_entries(conf, disk, QUARANTINE_ENTRIES_MAX, bytes_below(disk, dir, DEPTH_MAX),
			     0);
	pthread_mutex_unlock(&lock);
	/* ERR_NOT_FOUND: another thread has deleted the entry to free space. */
	return rc == ERR_NOT_FOUND ? 0 : rc;
}

void quarantine_check(const struct agent_conf *conf, const struct disk *disk,
		      struct problems *problems)
{
	char root[QUARANTINE_PATH_MAX];
	unsigned repairs = 0;

	root_of(conf, root);
	pthread_mutex_lock(&lock);
	drop_entries(conf, disk, QUARANTINE_ENTRIES_MAX, 0, OPEN_S);
	struct quarantine_names all = list(disk, root);
	pthread_mutex_unlock(&lock);
	for (size_t i = 0; i < all.n; i++)
		repairs += is_record(all.of[i]) && !strstr(all.of[i], QUARANTINE_INTACT) &&
			   now_s() - time_of(all.of[i]) < QUARANTINE_FAILING_DAYS * 86400;
	free(all.of);
	if (repairs < QUARANTINE_FAILING_REPAIRS)
		problem_gone(problems, PROBLEM_DISK_FAILING, 0);
	else
		problem_found(
			problems, PROBLEM_DISK_FAILING, 0, 0,
			"replace this node's disk; the directory damaged in its data directory "
			"has a record of each repair, and deleting it ends this warning",
			"damaged files were repaired %u times in the last %d days", repairs,
			QUARANTINE_FAILING_DAYS);
}
