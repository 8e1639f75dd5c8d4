/* Measures what small writes do to a mounted file system: lines lost by concurrent appends, and the
 * space and read speed of files after compaction. Needs permission to mount. */
#include "common/prng.h"
#include "console/fs/volume.h"
#include "tests/bench/files_setup.h"

#include <glob.h>

#define IMAGE_MIB 64
#define PAGE_BYTES 4096
#define APPENDS 1000
#define LOG_LINES 2000
#define STEADY_S 8 /* without a change on the disks, after which compaction is over */
#define SETTINGS "[store]\nfiles_compact_s = 2\nfiles_away_s = 2\n"

/* One file system for each, so that their chunks can be told apart; LOG is mounted twice. */
enum { IMAGE, FRESH, LOG, LOG_AGAIN, MOUNTS };
static const char *const names[MOUNTS] = {"image", "fresh", "log", "log"};
static struct mounted mounts[MOUNTS];

/* The result is valid until the next call for the same mount. */
static const char *path_on(int mount, const char *name)
{
	static char paths[MOUNTS][MOUNTED_DIR_MAX + 32];

	snprintf(paths[mount], sizeof paths[mount], "%.*s/%s", MOUNTED_DIR_MAX, mounts[mount].dir,
		 name);
	return paths[mount];
}

static int failed(struct bench *b, const char *path)
{
	return err_sys(&b->err, ERR_IO, errno, "%s", path);
}

static void tell(const struct bench *b, struct figure *f, double value)
{
	f->at_most = true;
	figure_add(f, value);
	if (bench_wants(b, f->name))
		bench_tell(f);
}

/* --- appends --- */

/* Runs a script in which $0 and $1 are two mounts of one file system, and `append FILE FROM TO`
 * appends the lines with these numbers. Reports how many of the lines the file `name` lacks. */
static int measure_appends(struct bench *b, struct figure *f, const char *script, const char *name)
{
	bool seen[APPENDS + 1] = {0};
	unsigned lost = APPENDS;
	char text[512];
	const char *argv[] = {"sh", "-c", text, mounts[LOG].dir, mounts[LOG_AGAIN].dir, NULL};

	if (!bench_wants(b, f->name))
		return 0;
	snprintf(text, sizeof text,
		 "append() { for i in $(seq $2 $3); do echo \"line $i\" >>\"$1\"; done; }; %s",
		 script);
	if (files_run(argv, &b->err) || mounted_again(&mounts[LOG], &b->err))
		return b->err.code;
	FILE *lines = fopen(path_on(LOG, name), "re");
	if (!lines)
		return failed(b, path_on(LOG, name));
	for (unsigned n; fgets(text, sizeof text, lines);) {
		if (sscanf(text, "line %u", &n) == 1 && n >= 1 && n <= APPENDS && !seen[n]) {
			seen[n] = true;
			lost--;
		}
	}
	fclose(lines);
	tell(b, f, lost);
	return 0;
}

static int measure_lost_lines(struct bench *b)
{
	struct figure listed = {.name = "files_append_listed",
				.what = "lines lost by 1,000 appends beside ls -l",
				.unit = "lines",
				.method =
					"echo >>FILE in a loop, and ls -l in a loop, on one mount"};
	struct figure shared = {
		.name = "files_append_shared",
		.what = "lines lost by two mounts appending",
		.unit = "lines",
		.method = "echo >>FILE 500 times on each mount at once, without a lock"};
	int rc = measure_appends(
		b, &listed,
		"(append \"$0/one\" 1 1000; : >\"$0/done\") & "
		"until [ -e \"$0/done\" ]; do ls -l \"$0\" >/dev/null || exit; done; wait",
		"one");

	return rc ? rc
		  : measure_appends(b, &shared,
				    ": >\"$0/two\"; append \"$0/two\" 1 500 & append \"$1/two\" "
				    "501 1000; wait",
				    "two");
}

/* --- compaction --- */

struct usage {
	uint64_t files, bytes;
};

static struct usage usage_of(const struct bench *b, uint64_t volume)
{
	char pattern[CONF_PATH_MAX + 64];
	struct usage u = {0};
	struct stat st;
	glob_t found;

	for (uint32_t id = 1; id <= BENCH_NODES; id++) {
		snprintf(pattern, sizeof pattern, "%s/data/chunks/%llx/*/*",
			 testbed_node(b->testbed, id)->dir, (unsigned long long)volume);
		if (glob(pattern, GLOB_NOSORT, NULL, &found))
			continue;
		for (size_t i = 0; i < found.gl_pathc; i++)
			u.bytes += stat(found.gl_pathv[i], &st) ? 0 : (uint64_t)st.st_blocks * 512;
		u.files += found.gl_pathc;
		globfree(&found);
	}
	return u;
}

/* Waits until the chunk files of a mount's file system have not changed for so long. */
static int steady_usage(struct bench *b, int mount, unsigned steady_s, struct usage *ret_usage)
{
	struct volume_options o = {.client = b->client, .name = names[mount]};
	struct volume *v;
	int rc = volume_open(&v, &o, &b->err);

	if (rc)
		return rc;
	struct usage last = usage_of(b, volume_number(v));
	for (unsigned s = 0; s < steady_s && !cli_interrupted();) {
		cli_sleep_ms(1000);
		struct usage now = usage_of(b, volume_number(v));
		s = now.files == last.files && now.bytes == last.bytes ? s + 1 : 0;
		last = now;
	}
	volume_close(v, 1000);
	*ret_usage = last;
	return last.files ? 0 : err_set(&b->err, ERR_NOT_FOUND, "%s has no chunk files", o.name);
}

static int measure_log(struct bench *b)
{
	struct figure files = {.name = "files_log_chunks",
			       .what = "chunk files after 2,000 synced log lines, compacted",
			       .unit = "files",
			       .goal = 20,
			       .method = "100 bytes each; on all nodes, without the trash"};
	const char *path = path_on(LOG, "synced");
	struct usage u;

	if (!bench_wants(b, files.name))
		return 0;
	int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644), rc = fd < 0;
	for (unsigned i = 0; i < LOG_LINES && !rc; i++)
		rc = dprintf(fd, "%99u\n", i) != 100 || fsync(fd);
	if (fd < 0 || close(fd) || rc)
		return failed(b, path);
	rc = steady_usage(b, LOG, STEADY_S, &u);
	if (!rc)
		tell(b, &files, (double)u.files);
	return rc;
}

/* Keeps the block numbers that work_read_large checks. */
static int overwrite_image(const char *path)
{
	const uint32_t per_mib = WORK_BLOCK_BYTES / PAGE_BYTES, pages = IMAGE_MIB * per_mib;
	static uint64_t block[WORK_BLOCK_BYTES / 8];
	struct prng dice = {1};
	int fd = open(path, O_WRONLY | O_CLOEXEC), rc = 0;

	if (fd < 0)
		return -1;
	work_fill(block, 1);
	for (uint32_t i = 1; i <= 3 * pages && !rc; i++) {
		uint32_t page = prng_below(&dice, pages);
		block[0] = page / per_mib;
		rc = pwrite(fd, block, PAGE_BYTES, (off_t)page * PAGE_BYTES) != PAGE_BYTES ||
		     (i % per_mib == 0 && fsync(fd));
	}
	return close(fd) || rc ? -1 : 0;
}

static int measure_image(struct bench *b)
{
	struct figure space = {
		.name = "files_image_space",
		.what = "space of an overwritten image, compacted, times a fresh copy",
		.unit = "times",
		.goal = 1.3,
		.method = "64 MiB, then 192 MiB of random 4 KiB writes with an fsync "
			  "after each MiB; chunk files without the trash"};
	struct figure time = {.name = "files_image_read",
			      .what = "time to read it sequentially, times a fresh copy",
			      .unit = "times",
			      .goal = 1.5,
			      .at_most = true,
			      .method = "alternating runs, each after mounting again"};
	struct usage image, fresh;

	if (!bench_wants(b, space.name) && !bench_wants(b, time.name))
		return 0;
	for (int m = IMAGE; m <= FRESH; m++) {
		if (work_write_large(path_on(m, "image"), IMAGE_MIB) < 0)
			return failed(b, path_on(m, "image"));
	}
	if (overwrite_image(path_on(IMAGE, "image")))
		return failed(b, path_on(IMAGE, "image"));
	if (steady_usage(b, IMAGE, STEADY_S, &image) || steady_usage(b, FRESH, 0, &fresh))
		return b->err.code;
	tell(b, &space, (double)image.bytes / (double)fresh.bytes);
	for (unsigned run = 0; run < b->runs; run++) {
		double mib_per_s[2];
		for (unsigned i = 0; i < 2; i++) {
			int m = (int)(run + i) % 2;
			if (mounted_again(&mounts[m], &b->err))
				return b->err.code;
			mib_per_s[m] = work_read_large(path_on(m, "image"), IMAGE_MIB);
			if (mib_per_s[m] < 0)
				return failed(b, path_on(m, "image"));
		}
		figure_add(&time, mib_per_s[FRESH] / mib_per_s[IMAGE]);
	}
	if (bench_wants(b, time.name))
		bench_tell(&time);
	return 0;
}

static int measure(struct bench *b, const char *drover, const char *dir)
{
	int rc = bench_open_with(b, 1, 0, SETTINGS);

	for (int m = 0; m < MOUNTS && !rc; m++) {
		const char *conf = b->testbed->cli.conf->path;
		const char *argv[] = {drover,	"-c",	   conf, "fs", "create",
				      names[m], "--trash", "0",	 NULL};
		if (m != LOG_AGAIN)
			rc = files_run(argv, &b->err);
		if (!rc)
			rc = files_mount(b, drover, names[m], dir,
					 m == LOG_AGAIN ? "again" : names[m], &mounts[m]);
	}
	if (!rc)
		rc = measure_log(b);
	if (!rc)
		rc = measure_lost_lines(b);
	if (!rc)
		rc = measure_image(b);
	for (int m = 0; m < MOUNTS; m++)
		mounted_close(&mounts[m]);
	return rc;
}

static int run(struct bench *b)
{
	const char *drover = getenv("DROVER_COMMAND"), *tmp = getenv("TMPDIR");
	char dir[200];

	if (!bench_wants(b, "files_append_listed") && !bench_wants(b, "files_append_shared") &&
	    !bench_wants(b, "files_log_chunks") && !bench_wants(b, "files_image_space") &&
	    !bench_wants(b, "files_image_read"))
		return 0;
	if (!drover)
		return err_set(&b->err, ERR_INVALID,
			       "DROVER_COMMAND is not set; use scripts/bench");
	snprintf(dir, sizeof dir, "%s/bench_files.XXXXXX", tmp ? tmp : "/tmp");
	if (!mkdtemp(dir))
		return err_sys(&b->err, ERR_IO, errno, "cannot create %s", dir);
	cleanup_watch(dir);
	int rc = measure(b, drover, dir);
	cleanup_remove(dir);
	cleanup_forget(dir);
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_files_writes"}, .runs = 9};

	return bench_main(&b, argc, argv, run);
}
