/* Measures `drover fs` on three nodes: by ordinary programs on its mount, in turns with GlusterFS,
 * and by its own commands. Must run as root: mounts, network namespaces and the system's cache need
 * it. */
#include "console/fs/volume.h"
#include "tests/bench/agents.h"
#include "tests/bench/files_setup.h"
#include "console/cli/cli.h"

#define LARGE_MIB 512
#define SMALL_FILES 10000
#define MANY_NAMES 1000000

enum { CREATE_1, CREATE_16, STAT_1, STAT_16, WRITE, READ, COMPARED };
enum { DROVER, GLUSTER, SIDES };

#define PEER "GlusterFS 10.3, two copies, in turns"

static struct comparison {
	struct figure figure;
	struct figure side[SIDES];
} compared[COMPARED] = {
	{{.name = "files_create_1",
	  .what = "files created, one client, times GlusterFS",
	  .goal = 3,
	  .reference = PEER,
	  .method = "create, write 1 KiB, close"},
	 {{.unit = "files/s"}, {.unit = "files/s"}}},
	{{.name = "files_create_16",
	  .what = "files created, 16 clients, times GlusterFS",
	  .goal = 3,
	  .reference = PEER,
	  .method = "the same, each in a directory of its own"},
	 {{.unit = "files/s"}, {.unit = "files/s"}}},
	{{.name = "files_stat_1",
	  .what = "files looked at, one client, times GlusterFS",
	  .goal = 5,
	  .reference = PEER,
	  .method = "stat of each of these files, after more than a second"},
	 {{.unit = "files/s"}, {.unit = "files/s"}}},
	{{.name = "files_stat_16",
	  .what = "files looked at, 16 clients, times GlusterFS",
	  .goal = 5,
	  .reference = PEER,
	  .method = "the same"},
	 {{.unit = "files/s"}, {.unit = "files/s"}}},
	{{.name = "files_write",
	  .what = "a large file written, times GlusterFS",
	  .goal = 2,
	  .reference = PEER,
	  .method = "512 MiB, until fsync returns"},
	 {{.unit = "MiB/s"}, {.unit = "MiB/s"}}},
	{{.name = "files_read",
	  .what = "the same file read, times GlusterFS",
	  .goal = 2,
	  .reference = PEER,
	  .method = "mounted anew, and nothing in the system's cache"},
	 {{.unit = "MiB/s"}, {.unit = "MiB/s"}}},
};

struct files {
	struct bench *b;
	char directory[200]; /* for the mounts and the source of copies */
	struct mounted mounts[SIDES];
	unsigned round; /* for names that are new */
};

/* Whether to measure it: the mount's memory is that after everything. */
static bool wants(const struct bench *b, const char *figure)
{
	return bench_wants(b, figure) || bench_wants(b, "files_memory");
}

static int failed(struct files *f, const char *what, const char *where)
{
	return err_sys(&f->b->err, ERR_IO, errno, "%s: %s", where, what);
}

/* `drover -c CLUSTER fs ...` */
static int run_drover(struct files *f, const char *verb, const char *flag, const char *from,
		      const char *to)
{
	const char *argv[9] = {getenv("DROVER_COMMAND"), "-c", f->b->testbed->cli.conf->path, "fs",
			       verb};
	int n = 5;

	if (flag)
		argv[n++] = flag;
	argv[n++] = from;
	if (to)
		argv[n++] = to;
	return argv[0] ? files_run(argv, &f->b->err)
		       : err_set(&f->b->err, ERR_IO, "DROVER_COMMAND is not set");
}

static int start_gluster(struct files *f)
{
	struct mounted *m = &f->mounts[GLUSTER];
	char directory[sizeof f->directory + 16];
	const char *up = "ip link set lo up && exec tests/bench/gluster.sh \"$0\"";
	const char *argv[] = {"unshare", "--net", "sh", "-c", up, directory, NULL};

	snprintf(directory, sizeof directory, "%s/gluster", f->directory);
	if (mkdir(directory, 0755))
		return failed(f, "mkdir", directory);
	snprintf(m->dir, sizeof m->dir, "%s/mnt", directory);
	return mounted_open(m, argv, &f->b->err);
}

/* What one side still writes must not slow down the other. */
static void rest(const struct files *f)
{
	agents_rest(f->b, 0);
}

static int measure_small(struct files *f, int side, unsigned clients, int create, int look)
{
	const struct bench *b = f->b;
	char dir[MOUNTED_DIR_MAX + 32];
	double creates, stats;

	if (!wants(b, compared[create].figure.name) && !wants(b, compared[look].figure.name))
		return 0;
	snprintf(dir, sizeof dir, "%s/small%u", f->mounts[side].dir, f->round++);
	rest(f);
	if (work_small_files(dir, clients, b->seconds, &creates, &stats))
		return failed(f, "small files", dir);
	figure_add(&compared[create].side[side], creates);
	figure_add(&compared[look].side[side], stats);
	return 0;
}

static int measure_large(struct files *f, int side)
{
	const struct bench *b = f->b;
	char path[MOUNTED_DIR_MAX + 32];

	if (!wants(b, "files_write") && !wants(b, "files_read"))
		return 0;
	snprintf(path, sizeof path, "%s/large", f->mounts[side].dir);
	rest(f);
	double written = work_write_large(path, LARGE_MIB);
	if (written < 0)
		return failed(f, "write", path);
	figure_add(&compared[WRITE].side[side], written);
	rest(f);
	if (mounted_forget(&f->mounts[side], &f->b->err))
		return f->b->err.code;
	double got = work_read_large(path, LARGE_MIB);
	if (got < 0)
		return failed(f, "read", path);
	figure_add(&compared[READ].side[side], got);
	return unlink(path) ? failed(f, "unlink", path) : 0;
}

static int stopped(struct files *f)
{
	return cli_interrupted() ? err_set(&f->b->err, ERR_REFUSED, "interrupted") : 0;
}

static int compare(struct files *f)
{
	int rc = start_gluster(f);

	for (unsigned run = 0; run < f->b->runs && !rc; run++) {
		for (int i = 0; i < SIDES && !rc; i++) {
			int side = (int)(run + (unsigned)i) % SIDES; /* each is first in turn */
			rc = measure_small(f, side, 1, CREATE_1, STAT_1);
			if (!rc)
				rc = measure_small(f, side, WORK_CLIENTS_MAX, CREATE_16, STAT_16);
			if (!rc)
				rc = measure_large(f, side);
			if (!rc)
				rc = stopped(f);
		}
	}
	mounted_close(&f->mounts[GLUSTER]);
	return rc;
}

static void tell_compared(struct comparison *c)
{
	static const char *const who[SIDES] = {"  drover", "  GlusterFS"};
	char name[64];

	for (unsigned i = 0; i < c->side[GLUSTER].n; i++)
		figure_add(&c->figure, c->side[DROVER].runs[i] / c->side[GLUSTER].runs[i]);
	c->figure.unit = "times";
	bench_tell(&c->figure);
	for (int i = 0; i < SIDES; i++) {
		snprintf(name, sizeof name, "%s_%s", c->figure.name, i ? "peer" : "drover");
		c->side[i].name = name;
		c->side[i].what = who[i];
		c->side[i].no_goal = true;
		c->side[i].method = "the same runs";
		bench_tell(&c->side[i]);
	}
}

static int measure_copies(struct files *f)
{
	struct figure untar = {.name = "files_untar",
			       .what = "10,000 small files unpacked by tar",
			       .unit = "s",
			       .goal = 20,
			       .at_most = true,
			       .method = "500 bytes to 8 KiB in 100 directories, on the mount"};
	struct figure put = {.name = "files_put",
			     .what = "the same files copied by drover fs put -r",
			     .unit = "s",
			     .goal = 3,
			     .at_most = true,
			     .method = "from the local disk"};
	char source[MOUNTED_DIR_MAX], tar[MOUNTED_DIR_MAX], to[MOUNTED_DIR_MAX + 32];
	const char *argv[] = {"tar", "-xf", tar, "-C", to, NULL};
	int rc = files_make_source(f->directory, SMALL_FILES, &f->b->err);

	snprintf(source, sizeof source, "%s/source", f->directory);
	snprintf(tar, sizeof tar, "%s/source.tar", f->directory);
	for (unsigned run = 0; run < f->b->runs && !rc; run++) {
		snprintf(to, sizeof to, "%s/untar%u", f->mounts[DROVER].dir, run);
		rest(f);
		if (mkdir(to, 0755))
			return failed(f, "mkdir", to);
		uint64_t start = clock_mono_us();
		rc = files_run(argv, &f->b->err);
		figure_add(&untar, work_s_since(start));
		snprintf(to, sizeof to, "files:/put%u", run);
		rest(f);
		start = clock_mono_us();
		if (!rc)
			rc = run_drover(f, "put", "-r", source, to);
		figure_add(&put, work_s_since(start));
		if (!rc)
			rc = stopped(f);
	}
	if (!rc && bench_wants(f->b, untar.name))
		bench_tell(&untar);
	if (!rc && bench_wants(f->b, put.name))
		bench_tell(&put);
	return rc;
}

/* Makes a directory with so many empty files, many in one request. */
static int fill_dir(struct files *f, const char *path, unsigned names)
{
	struct volume_options o = {.client = f->b->client, .name = "files"};
	static char text[FS_OPS_MAX][16];
	static struct fs_op ops[FS_OPS_MAX];
	static struct fs_reply replies[FS_OPS_MAX];
	struct err *e = &f->b->err;
	struct stat st;
	struct volume *v;
	struct buf body;

	if (stat(path, &st))
		return failed(f, "stat", path);
	int rc = volume_open(&v, &o, e);
	if (rc)
		return rc;
	buf_init(&body, 1 << 20);
	for (unsigned done = 0; done < names && !rc; done += FS_OPS_MAX) {
		unsigned n = names - done < FS_OPS_MAX ? names - done : FS_OPS_MAX;
		for (unsigned i = 0; i < n; i++) {
			snprintf(text[i], sizeof text[i], "name%u", done + i);
			ops[i] = (struct fs_op){.verb = FS_MAKE,
						.ino = st.st_ino,
						.name = slice_str(text[i]),
						.mode = S_IFREG | 0644,
						.flags = FS_BRIEF};
		}
		buf_clear(&body);
		rc = volume_ask(v, ops, n, 0, &body, replies, e);
		if (!rc && replies[n - 1].error)
			rc = err_sys(e, ERR_IO, replies[n - 1].error, "%s", path);
		if (!rc)
			rc = stopped(f);
	}
	buf_done(&body);
	volume_close(v, 1000);
	return rc;
}

/* Files created a second in DIR/c0. */
static double create_in(struct files *f, const char *dir)
{
	struct worker w = {.dir = dir, .files = UINT32_MAX, .act = work_make_one};

	rest(f);
	return work_run(&w, 1, f->b->seconds);
}

/* Makes a directory with one inside, as create_in wants it. */
static int make_directory(struct files *f, const char *name, char *ret_dir, char *ret_inner)
{
	sprintf(ret_dir, "%s/%s", f->mounts[DROVER].dir, name);
	sprintf(ret_inner, "%s/c0", ret_dir);
	return mkdir(ret_dir, 0755) || mkdir(ret_inner, 0755) ? failed(f, "mkdir", ret_inner) : 0;
}

static int measure_large_dir(struct files *f)
{
	struct figure list = {.name = "files_list",
			      .what = "a directory of 1 million names listed",
			      .unit = "s",
			      .goal = 5,
			      .at_most = true,
			      .method = "readdir on the mount"};
	struct figure create = {.name = "files_large_folder",
				.what = "files created in it, times an empty directory",
				.unit = "times",
				.goal = 0.9,
				.method = "one client, in turns"};
	char empty[MOUNTED_DIR_MAX + 32], many[MOUNTED_DIR_MAX + 32], path[MOUNTED_DIR_MAX + 64];
	int rc = make_directory(f, "empty", empty, path);

	if (!rc)
		rc = make_directory(f, "many", many, path);
	if (!rc)
		rc = fill_dir(f, path, MANY_NAMES);
	for (unsigned run = 0; run < f->b->runs && !rc; run++) {
		if (mounted_forget(&f->mounts[DROVER], &f->b->err))
			return f->b->err.code;
		double s = work_list(path, MANY_NAMES);
		if (s < 0)
			return failed(f, "list", path);
		figure_add(&list, s);
		rc = stopped(f);
	}
	if (!rc) {
		double in_empty = create_in(f, empty), in_many = create_in(f, many);
		if (in_empty < 0 || in_many < 0)
			return failed(f, "create", path);
		figure_add(&create, in_many / in_empty);
	}
	if (!rc && bench_wants(f->b, list.name))
		bench_tell(&list);
	if (!rc && bench_wants(f->b, create.name))
		bench_tell(&create);
	return rc;
}

static bool wants_comparison(const struct bench *b)
{
	for (int i = 0; i < COMPARED; i++) {
		if (wants(b, compared[i].figure.name))
			return true;
	}
	return false;
}

static int measure(struct files *f)
{
	struct figure memory = {.name = "files_memory",
				.what = "memory of the mount under all that",
				.unit = "MiB",
				.goal = 128,
				.at_most = true,
				.method = "the largest resident size of drover-mount"};
	const struct bench *b = f->b;
	bool copies = wants(b, "files_untar") || wants(b, "files_put");
	bool directory = wants(b, "files_list") || wants(b, "files_large_folder");
	int rc = run_drover(f, "create", NULL, "files", NULL);

	if (!rc)
		rc = files_mount(f->b, getenv("DROVER_COMMAND"), "files", f->directory, "drover",
				 &f->mounts[DROVER]);
	if (!rc && wants_comparison(b))
		rc = compare(f);
	for (int i = 0; i < COMPARED && !rc; i++) {
		if (bench_wants(b, compared[i].figure.name))
			tell_compared(&compared[i]);
	}
	if (!rc && copies)
		rc = measure_copies(f);
	if (!rc && directory)
		rc = measure_large_dir(f);
	mounted_look(&f->mounts[DROVER]);
	figure_add(&memory, f->mounts[DROVER].memory_kib / 1024.0);
	if (!rc && bench_wants(b, memory.name))
		bench_tell(&memory);
	return rc;
}

static int run(struct bench *b)
{
	static struct files f;
	const char *tmp = getenv("TMPDIR");

	if (!wants_comparison(b) && !wants(b, "files_untar") && !wants(b, "files_put") &&
	    !wants(b, "files_list") && !wants(b, "files_large_folder"))
		return 0;
	if (geteuid() != 0)
		return err_set(&b->err, ERR_AUTH, "only root may mount and empty the caches");
	f.b = b;
	snprintf(f.directory, sizeof f.directory, "%s/bench_files.XXXXXX", tmp ? tmp : "/tmp");
	int rc = bench_open(b, 2);
	if (!rc && !mkdtemp(f.directory))
		return failed(&f, "mkdtemp", f.directory);
	if (rc)
		return rc;
	cleanup_watch(f.directory);
	rc = measure(&f);
	for (int i = 0; i < SIDES; i++)
		mounted_close(&f.mounts[i]);
	cleanup_remove(f.directory);
	cleanup_forget(f.directory);
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_files"}, .runs = 5, .seconds = 3};

	return bench_main(&b, argc, argv, run);
}
