#include "console/testing/load/result/results_dir.h"

#include "common/clock.h"
#include "common/durable.h"
#include "common/file.h"
#include "common/json.h"
#include "console/testing/load/result/aggregate.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

/* Makes it with its parents. */
static int make_directory(const char *dir, struct err *e)
{
	if (strlen(dir) >= PATH_MAX || !dir[0])
		return err_set(e, ERR_INVALID, "'%.100s' cannot be used as the results directory",
			       dir);
	int sys = file_make_directory(dir, 0777);
	return sys ? err_sys(e, ERR_IO, sys, "cannot create the results directory %s", dir) : 0;
}

/* worker-1.json, worker-1.log …, run.json and report.html: nothing else in the directory is
 * touched.
 */
static bool is_ours(const char *file, bool appends)
{
	char name[64];
	size_t n = strlen(file);

	if (strcmp(file, "run.json") == 0 || strcmp(file, "report.html") == 0)
		return true;
	if (appends && n > 7 && strcmp(file + n - 7, ".ledger") == 0)
		return false;
	snprintf(name, sizeof name, "%.*s", (int)strcspn(file, "."), file);
	return worker_number(name) > 0 && strchr(file, '.');
}

/* A name for the earlier test: when it began, as far as that is known. */
static void name_older(int fd, char ret_name[64])
{
	struct stat st = {0};
	char time[CLOCK_TEXT_BYTES];
	int run = openat(fd, "run.json", O_RDONLY | O_CLOEXEC);
	json_t *json = run >= 0 ? json_loadfd(run, 0, NULL) : NULL;
	uint64_t began_ms = json_field_count(json, "started_ms");

	json_decref(json);
	if (run >= 0)
		close(run);
	if (!began_ms && fstat(fd, &st) == 0)
		began_ms = (uint64_t)st.st_mtime * 1000;
	clock_format(began_ms * 1000, time);
	snprintf(ret_name, 64, "%.19sZ", time);
	for (char *p = ret_name; *p; p++)
		*p = *p == ':' ? '-' : *p;
}

/* The directory is only made when there is something to move. */
static int make_older(int fd, const char *dir, char ret_name[64], struct err *e)
{
	size_t n;

	name_older(fd, ret_name);
	n = strlen(ret_name);
	for (int i = 2; mkdirat(fd, ret_name, 0777); i++) {
		if (errno != EEXIST || i > 1000)
			return err_sys(e, ERR_IO, errno, "cannot create %s/%s for earlier results",
				       dir, ret_name);
		snprintf(ret_name + n, 64 - n, "-%d", i);
	}
	return 0;
}

static int move_older(int fd, const char *dir, bool appends, char ret_name[64], struct err *e)
{
	DIR *list = opendir(dir);
	struct dirent *entry;
	char to[64 + 256 + 2];
	int rc = 0;

	ret_name[0] = 0;
	if (!list)
		return err_sys(e, ERR_IO, errno, "cannot read directory %s", dir);
	while (!rc && (entry = readdir(list))) {
		if (!is_ours(entry->d_name, appends))
			continue;
		if (!ret_name[0])
			rc = make_older(fd, dir, ret_name, e);
		snprintf(to, sizeof to, "%s/%s", ret_name, entry->d_name);
		if (!rc && renameat(fd, entry->d_name, fd, to))
			rc = err_sys(e, ERR_IO, errno, "cannot move %s/%s to %s", dir,
				     entry->d_name, to);
	}
	closedir(list);
	return rc;
}

static int note_run(const char *dir, uint32_t workers_n, const char *source, struct err *e)
{
	char path[4096];
	json_t *run = json_pack("{sI ss sI}", "workers", (json_int_t)workers_n, "source", source,
				"started_ms", (json_int_t)(clock_wall_us() / 1000));
	int rc = 0;

	snprintf(path, sizeof path, "%s/run.json", dir);
	if (!run)
		return err_set(e, ERR_NOMEM, "no memory for %s", path);
	FILE *f = fopen(path, "we");
	if (!f || json_dumpf(run, f, JSON_INDENT(1)))
		rc = err_sys(e, ERR_IO, errno, "cannot write %s", path);
	if (f)
		rc = durable_close(f, rc, path, e);
	json_decref(run);
	return rc;
}

int results_dir_open(const char *dir, uint32_t workers_n, const char *source, bool appends,
		     int *ret_fd, char ret_older[64], struct err *e)
{
	int rc = make_directory(dir, e);
	int fd = rc ? -1 : open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (rc)
		return rc;
	if (fd < 0)
		return err_sys(e, ERR_IO, errno, "cannot use %s for the results", dir);
	if (flock(fd, LOCK_EX | LOCK_NB))
		rc = err_set(e, ERR_REFUSED,
			     "a running load test is writing its results to %s; wait for it to "
			     "finish, or choose another directory with --results-dir",
			     dir);
	if (!rc)
		rc = move_older(fd, dir, appends, ret_older, e);
	if (!rc)
		rc = note_run(dir, workers_n, source, e);
	if (rc) {
		close(fd);
		return rc;
	}
	*ret_fd = fd;
	return 0;
}
