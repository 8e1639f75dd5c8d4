/* Compares the speed of a mounted file system with that of another version, whose three programs
 * are in the directory DROVER_BASELINE. Each version has its own cluster and mount, and the runs
 * alternate. Needs permission to mount. */
#include "tests/bench/agents.h"
#include "tests/bench/files_setup.h"

#define LARGE_MIB 256
#define TAR_FILES 2000

enum { CREATE_1, STAT_1, CREATE_16, STAT_16, UNTAR, WRITE, READ, SPEEDS };

static const struct {
	const char *name, *what, *unit, *method;
} speeds[SPEEDS] = {
	{"files_ratio_create_1", "files created, one client, times the baseline", "files/s",
	 "create, write 1 KiB, close"},
	{"files_ratio_stat_1", "stat, one client, times the baseline", "files/s",
	 "stat of each of these files, after more than a second"},
	{"files_ratio_create_16", "files created, 16 clients, times the baseline", "files/s",
	 "create, write 1 KiB, close; each client in its own directory"},
	{"files_ratio_stat_16", "stat, 16 clients, times the baseline", "files/s",
	 "stat of each of these files, after more than a second"},
	{"files_ratio_untar", "files unpacked by tar, times the baseline", "files/s",
	 "2,000 files of 500 bytes to 8 KiB in 100 directories"},
	{"files_ratio_write", "a large file written, times the baseline", "MiB/s",
	 "256 MiB, until fsync returns"},
	{"files_ratio_read", "a large file read, times the baseline", "MiB/s",
	 "the same file, after mounting again"},
};

struct version {
	struct bench bench;
	struct mounted mount;
	struct figure measured[SPEEDS];
};

static char dir[200]; /* for the mounts and the tar file */

static bool wants(const struct version *v, int speed)
{
	return bench_wants(&v->bench, speeds[speed].name);
}

static int failed(struct version *v, const char *path)
{
	return err_sys(&v->bench.err, ERR_IO, errno, "%s", path);
}

static int measure_small(struct version *v, unsigned run, unsigned clients, int create, int stat)
{
	char path[MOUNTED_DIR_MAX + 32];
	double creates, stats;

	if (!wants(v, create) && !wants(v, stat))
		return 0;
	snprintf(path, sizeof path, "%s/small%u.%u", v->mount.dir, run, clients);
	if (work_small_files(path, clients, v->bench.seconds, &creates, &stats))
		return failed(v, path);
	figure_add(&v->measured[create], creates);
	figure_add(&v->measured[stat], stats);
	return 0;
}

static int measure_one_client(struct version *v, unsigned run)
{
	return measure_small(v, run, 1, CREATE_1, STAT_1);
}

static int measure_many_clients(struct version *v, unsigned run)
{
	return measure_small(v, run, WORK_CLIENTS_MAX, CREATE_16, STAT_16);
}

static int measure_untar(struct version *v, unsigned run)
{
	char tar[MOUNTED_DIR_MAX], to[MOUNTED_DIR_MAX + 32];
	const char *argv[] = {"tar", "-xf", tar, "-C", to, NULL};

	if (!wants(v, UNTAR))
		return 0;
	snprintf(tar, sizeof tar, "%s/source.tar", dir);
	snprintf(to, sizeof to, "%s/untar%u", v->mount.dir, run);
	if (mkdir(to, 0755))
		return failed(v, to);
	uint64_t start_us = clock_mono_us();
	int rc = files_run(argv, &v->bench.err);
	figure_add(&v->measured[UNTAR], TAR_FILES / work_s_since(start_us));
	return rc;
}

static int measure_large(struct version *v, unsigned run)
{
	char path[MOUNTED_DIR_MAX + 32];

	if (!wants(v, WRITE) && !wants(v, READ))
		return 0;
	snprintf(path, sizeof path, "%s/large%u", v->mount.dir, run);
	double written = work_write_large(path, LARGE_MIB);
	if (written < 0)
		return failed(v, path);
	if (mounted_again(&v->mount, &v->bench.err))
		return v->bench.err.code;
	double read = work_read_large(path, LARGE_MIB);
	if (read < 0 || unlink(path))
		return failed(v, path);
	figure_add(&v->measured[WRITE], written);
	figure_add(&v->measured[READ], read);
	return 0;
}

static int compare(struct bench *b, struct version versions[2])
{
	static int (*const works[])(struct version *, unsigned) = {
		measure_one_client, measure_many_clients, measure_untar, measure_large};

	for (unsigned run = 0; run < b->runs; run++) {
		for (unsigned i = 0; i < 2 * sizeof works / sizeof works[0]; i++) {
			struct version *v = &versions[(run + i) % 2];
			if (cli_interrupted())
				return err_set(&b->err, ERR_REFUSED, "interrupted");
			if (works[i / 2](v, run)) {
				b->err = v->bench.err;
				return b->err.code;
			}
			agents_rest(&v->bench, 0);
		}
	}
	return 0;
}

static void tell(struct version versions[2], int speed)
{
	struct figure ratio = {.name = speeds[speed].name,
			       .what = speeds[speed].what,
			       .unit = "times",
			       .goal = 0.9,
			       .method = speeds[speed].method};
	char name[64];

	for (unsigned i = 0; i < versions[0].measured[speed].n; i++)
		figure_add(&ratio, versions[0].measured[speed].runs[i] /
					   versions[1].measured[speed].runs[i]);
	bench_tell(&ratio);
	for (int i = 0; i < 2; i++) {
		struct figure each = versions[i].measured[speed];
		snprintf(name, sizeof name, "%s_%s", ratio.name, i ? "then" : "now");
		each.name = name;
		each.what = i ? "  the baseline" : "  this version";
		each.unit = speeds[speed].unit;
		each.no_goal = true;
		each.method = "the same runs";
		bench_tell(&each);
	}
}

/* Starts a cluster with the agent in DROVER_AGENT, and mounts a new file system. */
static int version_open(struct bench *b, struct version *v, const char *drover, const char *name)
{
	int rc = bench_open(&v->bench, 1);

	if (!rc) {
		const char *conf = v->bench.testbed->cli.conf->path;
		const char *argv[] = {drover, "-c", conf, "fs", "create", "files", NULL};
		rc = files_run(argv, &v->bench.err);
	}
	if (!rc)
		rc = files_mount(&v->bench, drover, "files", dir, name, &v->mount);
	if (rc)
		b->err = v->bench.err;
	return rc;
}

static int measure(struct bench *b, const char *drover, const char *baseline)
{
	struct version versions[2] = {{.bench = *b}, {.bench = *b}};
	char path[CONF_PATH_MAX];
	int rc = files_make_source(dir, TAR_FILES, &b->err);

	if (!rc)
		rc = version_open(b, &versions[0], drover, "now");
	snprintf(path, sizeof path, "%s/droverd", baseline);
	setenv("DROVER_AGENT", path, 1);
	snprintf(path, sizeof path, "%s/drover", baseline);
	if (!rc)
		rc = version_open(b, &versions[1], path, "then");
	if (!rc)
		rc = compare(b, versions);
	for (int i = 0; i < SPEEDS && !rc; i++) {
		if (bench_wants(b, speeds[i].name))
			tell(versions, i);
	}
	for (int i = 2; i-- > 0;) {
		mounted_close(&versions[i].mount);
		bench_close(&versions[i].bench);
	}
	return rc;
}

static int run(struct bench *b)
{
	const char *drover = getenv("DROVER_COMMAND"), *baseline = getenv("DROVER_BASELINE");
	const char *tmp = getenv("TMPDIR");

	if (!drover || !baseline)
		return err_set(&b->err, ERR_INVALID,
			       "DROVER_COMMAND or DROVER_BASELINE is not set; use scripts/bench");
	snprintf(dir, sizeof dir, "%s/bench_files.XXXXXX", tmp ? tmp : "/tmp");
	if (!mkdtemp(dir))
		return err_sys(&b->err, ERR_IO, errno, "cannot create %s", dir);
	cleanup_watch(dir);
	int rc = measure(b, drover, baseline);
	cleanup_remove(dir);
	cleanup_forget(dir);
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {
		.command = {.name = "bench_files_versions"}, .runs = 15, .seconds = 1};

	return bench_main(&b, argc, argv, run);
}
