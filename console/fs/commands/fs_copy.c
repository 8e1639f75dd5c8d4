/* drover fs put, get, rm, du: what is done to whole trees of files. */
#include "common/clock.h"
#include "console/fs/commands/fs_space.h"
#include "console/fs/fstree.h"
#include "console/text/file_name.h"
#include "console/text/progress.h"
#include "console/cli/cli.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define BAR 24

struct copy_work {
	struct fs_run run;
	struct fstree tree;
	struct fstree_count count;
	struct progress progress;
	bool here;   /* put: the sources are local paths */
	bool failed; /* a source was rejected, which count.problems does not include */
	uint64_t begin_ms;
	const char **paths; /* of arguments, without the file system */
	struct fs_place *places;
};

/* --- how it goes --- */

static void print_bar(struct copy_work *w, const struct fstree_count *c)
{
	uint64_t ms = clock_mono_ms() - w->begin_ms + 1;
	uint64_t bytes = c->bytes > c->moved_bytes ? c->bytes : c->moved_bytes;
	double share = c->all_bytes   ? (double)bytes / (double)c->all_bytes
		       : c->all_files ? (double)c->files / (double)c->all_files
				      : 0;
	char done[16], all[16], rate[16], bar[BAR + 1];

	fs_size_text(bytes, done, sizeof done);
	fs_size_text(c->all_bytes, all, sizeof all);
	fs_size_text(bytes * 1000 / ms, rate, sizeof rate);
	if (!c->all_files) {
		progress_tell(&w->progress, "%" PRIu64 " files, %s", c->files, done);
		return;
	}
	share = share > 1 ? 1 : share;
	for (int i = 0; i < BAR; i++)
		bar[i] = i < (int)(share * BAR) ? '#' : '.';
	bar[BAR] = 0;
	progress_tell(&w->progress,
		      "[%s] %3.0f %%  %" PRIu64 " of %" PRIu64 " files  %s of %s  %s/s", bar,
		      share * 100, c->files, c->all_files, done, all, rate);
}

static bool on_progress(void *ctx, const struct fstree_count *count)
{
	struct copy_work *w = ctx;

	print_bar(w, count);
	return !cli_interrupted();
}

static void complained(void *ctx, const char *path, const char *what)
{
	struct copy_work *w = ctx;
	struct buf name;

	progress_end(&w->progress);
	buf_init(&name, 16 * FS_PATH_MAX);
	if (!w->here)
		buf_printf(&name, "%s:%s", volume_name(w->run.volume), path[0] == '/' ? "" : "/");
	buf_printf(&name, "%s", path);
	struct buf quoted;
	buf_init(&quoted, 64 * FS_PATH_MAX);
	file_name_put(&quoted, buf_slice(&name), FILE_NAME_QUOTED);
	fprintf(stderr, "drover %s: %s: %s\n", w->run.cli->command->name, buf_str(&quoted), what);
	buf_done(&quoted);
	buf_done(&name);
}

/* --- the paths --- */

/* Copies the paths of arguments that all lie in one file system. */
static int take_paths(struct copy_work *w, char **words, int n, struct err *e)
{
	w->places = calloc((size_t)n + 1, sizeof *w->places);
	w->paths = calloc((size_t)n + 1, sizeof *w->paths);
	if (!w->places || !w->paths)
		return err_set(e, ERR_NOMEM, "out of memory for %d paths", n);
	for (int i = 0; i < n; i++) {
		int rc = place_parse(words[i], &w->places[i], e);
		if (rc)
			return rc;
		if (strcasecmp(w->places[i].volume, w->places[0].volume) != 0)
			return err_set(e, ERR_INVALID,
				       "%s and %s are different file systems; use one at a time",
				       w->places[0].volume, w->places[i].volume);
		w->paths[i] = w->places[i].path;
	}
	return fs_run_use(&w->run, w->places[0].volume, e);
}

static void begin(struct copy_work *w, struct cli *cli, unsigned flags)
{
	*w = (struct copy_work){.begin_ms = clock_mono_ms()};
	fs_run_init(&w->run, cli);
	progress_init(&w->progress);
	w->tree = (struct fstree){.flags = flags | (w->progress.shown ? FSTREE_COUNT : 0),
				  .progress = on_progress,
				  .problem = complained,
				  .ctx = w};
	/* Catch SIGTERM too, so that an interrupted copy can remove its incomplete files. */
	cli_catch_end();
}

static void ready(struct copy_work *w)
{
	w->tree.volume = w->run.volume;
	w->tree.content = w->run.content;
}

static int end(struct copy_work *w, int rc, const struct err *e)
{
	progress_end(&w->progress);
	if (cli_interrupted())
		fprintf(stderr,
			"drover %s: stopped after %" PRIu64 " files; no partial file is left\n",
			w->run.cli->command->name, w->count.files);
	else if (rc)
		w->run.code = cli_fail(w->run.cli, e);
	else if (w->count.problems || w->failed)
		w->run.code = EXIT_FAILED;
	free(w->places);
	free(w->paths);
	return fs_run_done(&w->run);
}

static void print_count(const struct copy_work *w)
{
	const struct fstree_count *c = &w->count;
	double s = (double)(clock_mono_ms() - w->begin_ms) / 1e3;
	char size[16];

	if (w->run.cli->output == OUTPUT_JSON) {
		output_json(stdout,
			    json_pack("{s:I,s:I,s:I,s:I}", "files", (json_int_t)c->files, "folders",
				      (json_int_t)c->dirs, "bytes", (json_int_t)c->bytes,
				      "problems", (json_int_t)c->problems));
	} else if (w->run.cli->output == OUTPUT_TSV) {
		printf("files\tfolders\tbytes\tproblems\n%" PRIu64 "\t%" PRIu64 "\t%" PRIu64
		       "\t%" PRIu64 "\n",
		       c->files, c->dirs, c->bytes, c->problems);
	} else if (w->progress.shown) {
		fs_size_text(c->bytes, size, sizeof size);
		progress_end((struct progress *)&w->progress);
		fprintf(stderr, "%" PRIu64 " %s, %s in %.1f s\n", c->files,
			c->files == 1 ? "file" : "files", size, s);
	}
}

/* --- put --- */

/* "docs:new/" must be a directory already, as for cp. */
static int check_target(struct copy_work *w, const struct fs_place *to, struct err *e)
{
	struct fs_reply found;
	int rc = to->directory ? fs_run_find(&w->run, to, true, &found, e) : 0;

	if (rc == ERR_NOT_FOUND)
		err_set(e, ERR_NOT_FOUND,
			"directory %s:/%.200s does not exist; 'drover fs mkdir' creates it",
			to->volume, to->path);
	else if (rc && e->sys_errno == ENOTDIR)
		rc = err_set(e, ERR_EXISTS, "%s:/%.200s is not a directory", to->volume, to->path);
	return rc;
}

/* Puts the local sources that exist in w->paths, and returns how many. Reports the others. */
static size_t take_sources(struct copy_work *w, char **words, int n)
{
	struct stat st;
	size_t kept = 0;

	w->paths = calloc((size_t)n, sizeof *w->paths);
	for (int i = 0; i < n && w->paths; i++) {
		if (lstat(words[i], &st) == 0)
			w->paths[kept++] = words[i];
		else
			complained(w, words[i],
				   place_is_one(words[i]) ? "no such local file; 'drover fs get' "
							    "copies out of a file system"
							  : strerror(errno));
	}
	w->failed = kept < (size_t)n;
	return kept;
}

/* Each copy needs a node of its own. */
static void explain_missing_node(const struct copy_work *w, struct err *e)
{
	if (e->code == ERR_UNREACHABLE && w->run.volume)
		err_wrap(e, "%s keeps %u copies, and too few nodes are up for them",
			 volume_name(w->run.volume), volume_copies(w->run.volume));
}

static int run_put(struct cli *cli)
{
	int n = cli->argc - 1, rc;
	struct err e = {0};
	struct fs_place to = {0};
	struct copy_work w;

	if (!place_is_one(cli->argv[n]))
		return cli_usage(cli,
				 "'%s' is not in a file system; the last path must be NAME:/dir",
				 cli->argv[n]);
	begin(&w, cli, cli_flag(cli, "recursive") ? FSTREE_RECURSIVE : 0);
	w.here = true;
	rc = place_parse(cli->argv[n], &to, &e);
	to.directory |= n > 1; /* several files go into it */
	if (!rc)
		rc = fs_run_use(&w.run, to.volume, &e);
	if (!rc)
		rc = check_target(&w, &to, &e);
	size_t sources = rc ? 0 : take_sources(&w, cli->argv, n);
	if (sources) {
		ready(&w);
		rc = fstree_put(&w.tree, w.paths, sources, to.path, &w.count, &e);
		explain_missing_node(&w, &e);
	}
	if (!rc)
		print_count(&w);
	return end(&w, rc, &e);
}

static const struct flag put_flags[] = {
	{"recursive", 'r', FLAG_BOOL, NULL, NULL, "copy directories recursively"},
	{0},
};

const struct command command_fs_put = {
	.name = "fs put",
	.arguments = "FILE... NAME:/TO",
	.arguments_min = 2,
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT,
	.help = "copy local files into a file system",
	.details = "As with cp, files are copied into TO if it is a directory. Modes, times, links "
		   "and holes are preserved. A file appears only when it is complete, so the "
		   "command is safe to repeat after ^C or a failure.",
	.flags = put_flags,
	.run = run_put,
};

/* --- get --- */

static int run_get(struct cli *cli)
{
	int n = cli->argc > 1 ? cli->argc - 1 : 1, rc;
	const char *to = cli->argc > 1 ? cli->argv[n] : ".";
	struct err e = {0};
	struct copy_work w;

	if (place_is_one(to))
		return cli_usage(cli, "'%s' is in a file system; 'get' copies to this machine", to);
	begin(&w, cli, cli_flag(cli, "recursive") ? FSTREE_RECURSIVE : 0);
	rc = take_paths(&w, cli->argv, n, &e);
	/* The root has no name to copy it under, so copy its contents, as for "directory/.". */
	for (int i = 0; i < n && !rc; i++) {
		const char *slash = strrchr(cli->argv[i], '/');
		bool contents = !w.places[i].path[0] || (slash && strcmp(slash, "/.") == 0);
		if (contents)
			rc = place_enter(&w.places[i], slice_str("."), &e);
	}
	if (!rc) {
		ready(&w);
		rc = fstree_get(&w.tree, w.paths, (size_t)n, to, &w.count, &e);
	}
	if (!rc)
		print_count(&w);
	return end(&w, rc, &e);
}

const struct command command_fs_get = {
	.name = "fs get",
	.arguments = "NAME:/FILE... [TO]",
	.arguments_min = 1,
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_READS,
	.help = "copy files out of a file system to this machine",
	.details = "TO defaults to the current directory. Modes, times, links and holes are "
		   "preserved.",
	.flags = put_flags,
	.run = run_get,
};

/* --- rm --- */

static int run_rm(struct cli *cli)
{
	unsigned flags = (cli_flag(cli, "recursive") ? FSTREE_RECURSIVE : 0) |
			 (cli_flag(cli, "force") ? FSTREE_FORCE : 0);
	struct err e = {0};
	struct copy_work w;

	begin(&w, cli, flags);
	int rc = take_paths(&w, cli->argv, cli->argc, &e);
	for (int i = 0; i < cli->argc && !rc; i++) {
		if (!w.places[i].path[0])
			rc = err_set(
				&e, ERR_REFUSED,
				"%s is the whole file system; use 'drover fs drop %s' to remove it",
				cli->argv[i], w.places[i].volume);
		else if (w.places[i].dots)
			rc = err_set(&e, ERR_REFUSED, "cannot remove '.' or '..': '%s'",
				     cli->argv[i]);
	}
	if (!rc) {
		ready(&w);
		rc = fstree_remove(&w.tree, w.paths, (size_t)cli->argc, &w.count, &e);
	}
	return end(&w, rc, &e);
}

static const struct flag rm_flags[] = {
	{"recursive", 'r', FLAG_BOOL, NULL, NULL, "remove directories recursively"},
	{"force", 'f', FLAG_BOOL, NULL, NULL, "ignore files that do not exist"},
	{0},
};

const struct command command_fs_rm = {
	.name = "fs rm",
	.arguments = "NAME:/FILE...",
	.arguments_min = 1,
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER,
	.help = "remove files, or with -r whole directories",
	.details = "Like rm, it does not ask for confirmation.",
	.flags = rm_flags,
	.run = run_rm,
};

/* --- du --- */

struct measuring {
	struct copy_work work;
	struct fs_rows rows;
	struct fs_space space;
	unsigned depth;
};

static void measured(void *ctx, const char *path, unsigned depth, const struct fstree_usage *sum)
{
	struct measuring *m = (struct measuring *)ctx;
	struct buf full;

	if (depth > m->depth)
		return;
	buf_init(&full, 4 * FS_PATH_MAX);
	buf_printf(&full, "%s:/%s", volume_name(m->work.run.volume), path + (path[0] == '/'));
	json_t *row = json_pack("{s:I,s:I,s:I,s:I}", "size_bytes", (json_int_t)sum->bytes,
				"stored_bytes", (json_int_t)sum->stored, "files",
				(json_int_t)sum->files, "folders", (json_int_t)sum->dirs);
	uint64_t disk_bytes = sum->chunk_bytes + sum->inline_bytes * m->space.nodes.nodes_n;
	json_object_set_new(row, "disk_bytes", json_integer((json_int_t)disk_bytes));
	/* The trash belongs to no directory. */
	if (path[strspn(path, "/")] == 0 && m->space.nodes.reported_n)
		json_object_set_new(row, "trash_bytes",
				    json_integer((json_int_t)m->space.trash_bytes));
	fs_row_name(row, "path", buf_slice(&full));
	buf_done(&full);
	fs_rows_add(&m->rows, row);
}

static int run_du(struct cli *cli)
{
	static const struct column columns[] = {
		{"size_bytes", "SIZE", ALIGN_RIGHT},   {"stored_bytes", "STORED", ALIGN_RIGHT},
		{"files", "FILES", ALIGN_RIGHT},       {"folders", "FOLDERS", ALIGN_RIGHT},
		{"path", "PATH", ALIGN_LEFT},	       {"disk_bytes", "DISK", ALIGN_RIGHT},
		{"trash_bytes", "TRASH", ALIGN_RIGHT},
	};
	struct measuring m = {0};
	struct copy_work *w = &m.work;
	struct fstree_usage usage;
	struct err e = {0};
	int64_t depth;

	if (cli_number_within(cli, "depth", 0, FS_PATH_MAX, &depth, &e))
		return cli_fail(cli, &e);
	m.depth = (unsigned)depth;
	begin(w, cli, 0);
	int rc = take_paths(w, cli->argv, cli->argc, &e);
	if (!rc)
		rc = fs_space_measure(&w->run, &m.space, &e);
	ready(w);
	w->tree.ctx = &m;
	fs_rows_begin(&m.rows, cli, columns, sizeof columns / sizeof columns[0]);
	for (int i = 0; i < cli->argc && !rc; i++)
		rc = fstree_measure(&w->tree, w->paths[i], measured, &usage, &e);
	progress_end(&w->progress);
	fs_rows_end(&m.rows, rc != 0);
	return end(w, rc, &e);
}

static const struct flag du_flags[] = {
	{"depth", 'd', FLAG_NUMBER, "N", "1", "directory levels to show; 0: only the total"},
	{0},
};

const struct command command_fs_du = {
	.name = "fs du",
	.arguments = "NAME:/DIR...",
	.arguments_min = 1,
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_READS,
	.help = "show the disk usage of directories",
	.details = "STORED excludes holes and is the size of each copy. DISK is what all copies "
		   "take, including the overwritten parts of chunks. TRASH is shown for the root.",
	.flags = du_flags,
	.run = run_du,
};
