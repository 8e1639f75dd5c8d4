/* drover backup */
#include "common/clock.h"
#include "common/proto/incarnation.h"
#include "common/proto/event_line.h"
#include "common/proto/user_shard.h"
#include "common/word_distance.h"
#include "console/data/backup/contents.h"
#include "console/data/backup/fetch.h"
#include "console/data/backup/filters.h"
#include "console/data/backup/finish.h"
#include "console/data/backup/integrity.h"
#include "console/data/backup/meta.h"
#include "console/data/backup/restore.h"
#include "console/cli/event.h"
#include "console/cluster/cluster.h"
#include "console/cluster/problems.h"
#include "console/cli/cli.h"
#include "console/data/feed/namespaces.h"
#include "console/text/output.h"
#include "console/text/progress.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define ASK_MS 3000
#define PATH_BYTES 4096

struct saving {
	struct cli *cli;
	const char *dir; /* NULL: the backup is a single file */
	char path[PATH_BYTES];
	char part[PATH_BYTES + 8];
	const struct cluster_view *view;
	struct stamp stamp;
	const struct conf_node *nodes[CONF_NODES_MAX]; /* in the order in which they are tried */
	uint32_t nodes_n;
	const struct conf_node *node; /* the source of the backup */
	uint64_t min_index;
	struct fetched fetched;
	uint64_t bytes;
	struct progress progress;
	struct contents contents;
	uint64_t begin_us, end_us;
};

static void on_progress(void *ctx, uint64_t done, uint64_t all)
{
	struct saving *s = ctx;
	double seconds = (double)(clock_mono_us() - s->begin_us) / 1e6;

	progress_tell(&s->progress, "%s: %.1f of %.1f MiB (%.0f %%), %.1f MiB/s",
		      s->stamp.namespace, (double)done / 1048576.0, (double)all / 1048576.0,
		      all ? (double)done * 100.0 / (double)all : 100.0,
		      seconds > 0 ? (double)done / 1048576.0 / seconds : 0.0);
}

static const json_t *status_of(const struct cluster_view *view, const struct conf_node *node)
{
	for (uint32_t i = 0; i < view->n; i++) {
		if (view->nodes[i].conf->id == node->id)
			return view->nodes[i].status;
	}
	return NULL;
}

/* Uses the nodes that the user named. A replica with filters is refused, because the missing data
 * might be noticed only when the backup is needed. A replica whose filters are unknown is refused
 * too. */
static int choose_named(struct saving *s, const struct cluster_view *view, const char *word,
			struct err *e)
{
	char name[256], filters[FILTERS_TEXT_MAX], *words[] = {name};
	struct node_set set;

	snprintf(name, sizeof name, "%s", word);
	int rc = cli_nodes(s->cli, 1, words, &set, e);
	for (uint32_t i = 0; !rc && i < set.n; i++) {
		const struct conf_node *node = set.nodes[i];
		const json_t *status = status_of(view, node);
		if (filters_of(status, filters, sizeof filters))
			err_set(e, ERR_REFUSED,
				"%s is a replica with filters (%.300s), so its backup would be "
				"incomplete; use a member or a replica without filters",
				node->name, filters);
		else if (!status && node->role == CONF_REPLICA)
			err_set(e, ERR_UNREACHABLE,
				"replica %s does not respond, so it is unknown whether it has "
				"filters",
				node->name);
		else
			s->nodes[s->nodes_n++] = node;
	}
	return rc ? rc : s->nodes_n ? 0 : e->code;
}

/* Followers come first, to spare the leader, but not those that might never catch up. */
static int rank(const struct saving *s, const struct cluster_node *n,
		const struct cluster_node *leader)
{
	const struct group_status *at = node_group(n, s->stamp.group);

	if (n == leader)
		return 1;
	if (!at)
		return 2;
	bool follows = leader && at->leader == leader->conf->id && !node_has_grade(n, "stops");
	return follows || at->committed >= s->min_index ? 0 : 2;
}

static int choose_nodes(struct saving *s, const struct cluster_view *view, struct err *e)
{
	const struct cluster_node *leader = cluster_leader(view, s->stamp.group);
	const char *word = cli_text(s->cli, "node");

	s->nodes_n = 0;
	if (word)
		return choose_named(s, view, word, e);
	for (int pass = 0; pass < 3; pass++) {
		for (uint32_t i = 0; i < view->n; i++) {
			const struct cluster_node *n = &view->nodes[i];
			if (n->state == NODE_UP && n->conf->role != CONF_REPLICA &&
			    rank(s, n, leader) == pass)
				s->nodes[s->nodes_n++] = n->conf;
		}
	}
	return s->nodes_n ? 0
			  : err_set(e, ERR_UNREACHABLE, "no node responds; see 'drover status'");
}

/* Creates and locks the file, because two backups to the same name would mix. */
static int open_part(struct saving *s, int *ret_fd, struct err *e)
{
	int fd = open(s->part, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	if (fd < 0)
		return err_sys(e, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, errno, "%s", s->part);
	if (flock(fd, LOCK_EX | LOCK_NB) != 0) {
		close(fd);
		return err_set(e, ERR_REFUSED, "%s is being written by another backup", s->part);
	}
	if (ftruncate(fd, 0) != 0) {
		int rc = err_sys(e, ERR_IO, errno, "cannot write %s", s->part);
		close(fd);
		return rc;
	}
	*ret_fd = fd;
	return 0;
}

static int fetch(struct saving *s, struct err *e)
{
	struct fetch_options o = {
		.client = s->cli->client,
		.group = s->stamp.group,
		.ns = s->stamp.namespace_id,
		.min_index = s->min_index,
		.path = s->part,
		.interrupted = cli_interrupted,
		.on_progress = on_progress,
		.ctx = s,
	};
	int rc = 0;

	for (uint32_t i = 0; i < s->nodes_n; i++) {
		s->node = s->nodes[i];
		o.node = s->node->id;
		rc = fetch_namespace(&o, &s->fetched, e);
		progress_end(&s->progress);
		if (rc == 0 || cli_interrupted() || rc == ERR_DISK_FULL || rc == ERR_IO ||
		    rc == ERR_AUTH)
			break;
		err_wrap(e, "namespace %s from %s", s->stamp.namespace, s->node->name);
		if (i + 1 < s->nodes_n)
			fprintf(stderr, "drover backup: %s; trying %s\n", e->text,
				s->nodes[i + 1]->name);
	}
	return rc;
}

static uint64_t incarnation_of_source(const struct saving *s)
{
	for (uint32_t i = 0; i < s->view->n; i++) {
		if (s->view->nodes[i].conf->id == s->node->id)
			return incarnation_of_status(s->view->nodes[i].status).id;
	}
	return 0;
}

static int save_contents(struct saving *s, sqlite3 *db, struct err *e)
{
	int64_t files = 0;

	if (s->dir) {
		s->contents = (struct contents){.cli = s->cli,
						.db = db,
						.namespace = s->stamp.namespace,
						.dir = s->dir,
						.allow_missing = cli_flag(s->cli, "allow-missing")};
		return contents_save(&s->contents, e);
	}
	int rc = db_int(db, "SELECT count(DISTINCT ino) FROM fs_piece WHERE session <> 0", &files,
			e);
	if (files)
		fprintf(stderr,
			"drover backup: warning: %s holds the file system's metadata, but not the "
			"contents of %" PRId64
			" large file%s; use 'drover backup DIRECTORY/' to include them\n",
			s->path, files, files == 1 ? "" : "s");
	return rc;
}

/* Follows what the rows refer to: other rows, and a file system's chunks. */
static int follow_references(struct saving *s, struct err *e)
{
	struct err why = {0};
	sqlite3 *db = NULL;
	bool files = false;
	int rc = db_open_read(s->part, &db, e);

	if (!rc && (restore_check_finished(db, &why) ||
		    (!cli_flag(s->cli, "fast") && integrity_check_references(db, &why))))
		fprintf(stderr, "drover backup: warning: %s: %s\n", s->stamp.namespace, why.text);
	if (!rc)
		rc = restore_files_detect(db, &files, e);
	if (!rc && files)
		rc = save_contents(s, db, e);
	sqlite3_close(db);
	return rc;
}

/* The files of a directory keep their temporary names until all are complete. */
static int save(struct saving *s, struct err *e)
{
	struct stat st;
	int fd = -1, rc = open_part(s, &fd, e);

	if (rc)
		return rc;
	s->begin_us = clock_mono_us();
	rc = fetch(s, e);
	if (!rc) {
		s->stamp.seq = s->fetched.index;
		s->stamp.term = s->fetched.term;
		s->stamp.incarnation = incarnation_of_source(s);
		clock_format_us(s->fetched.made_us ? s->fetched.made_us : clock_wall_us(),
				s->stamp.made_at);
		progress_step(&s->progress, "%s: converting to a plain file and checking it",
			      s->stamp.namespace);
		rc = finish_file(s->part, &s->stamp, !cli_flag(s->cli, "fast"), e);
	}
	progress_end(&s->progress);
	if (!rc && stat(s->part, &st) == 0)
		s->bytes = (uint64_t)st.st_size;
	if (!rc)
		rc = follow_references(s, e);
	if (!rc && !s->dir)
		rc = finish_rename(s->part, s->path, e);
	s->end_us = clock_mono_us();
	if (rc)
		unlink(s->part);
	close(fd);
	return rc;
}

static void print_saved(const struct saving *s)
{
	double ms = (double)(s->end_us - s->begin_us) / 1e3;

	if (s->cli->output == OUTPUT_JSON)
		output_json(stdout,
			    json_pack("{s:s,s:s,s:i,s:I,s:I,s:I,s:f,s:s,s:o}", "namespace",
				      s->stamp.namespace, "file", s->path, "group",
				      (int)s->stamp.group, "seq", (json_int_t)s->stamp.seq, "term",
				      (json_int_t)s->stamp.term, "bytes", (json_int_t)s->bytes,
				      "ms", ms, "node", s->node->name, "incarnation",
				      s->stamp.incarnation
					      ? json_sprintf("%" PRIu64, s->stamp.incarnation)
					      : json_null()));
	else if (s->cli->output == OUTPUT_TSV)
		printf("%s\t%s\t%" PRIu64 "\t%" PRIu64 "\t%.0f\n", s->stamp.namespace, s->path,
		       s->stamp.seq, s->bytes, ms);
	else
		printf("%s: namespace %s at seq %" PRIu64 ", %" PRIu64 " bytes in %.0f ms, from "
		       "%s\n",
		       s->path, s->stamp.namespace, s->stamp.seq, s->bytes, ms, s->node->name);
	if (s->cli->output == OUTPUT_TABLE && s->contents.chunks)
		printf("%s: %" PRIu64 " bytes of file contents in %" PRIu64 " chunks (%" PRIu64
		       " reused, %" PRIu64 " missing)\n",
		       s->stamp.namespace, s->contents.bytes, s->contents.chunks, s->contents.local,
		       s->contents.missing);
	fflush(stdout);
}

/* Renaming the new file would replace a device or a pipe. */
static int check_path(const char *path, bool *ret_there, struct err *e)
{
	struct stat st;

	*ret_there = stat(path, &st) == 0;
	return *ret_there && !S_ISREG(st.st_mode)
		       ? err_set(e, ERR_REFUSED, "%s exists and is not a regular file", path)
		       : 0;
}

/* Chooses the source and asks before replacing a file. Returns an exit code. */
static int prepare(struct saving *s, const struct cluster_view *view, const json_t *namespace,
		   const char *path)
{
	struct cli *cli = s->cli;
	struct err e = {0};
	bool there;
	int rc;

	progress_init(&s->progress);
	snprintf(s->path, sizeof s->path, "%s", path);
	snprintf(s->part, sizeof s->part, "%.4095s.part", path);
	snprintf(s->stamp.cluster_id, sizeof s->stamp.cluster_id, "%s", cli->conf->id);
	snprintf(s->stamp.namespace, sizeof s->stamp.namespace, "%s",
		 json_field_text(namespace, "name"));
	s->stamp.options = namespaces_options(namespace);
	if (s->stamp.options.of[OPTION_ACCESS] == ACCESS_LOADING)
		fprintf(stderr,
			"drover backup: warning: %s is incomplete, because its import is "
			"unfinished\n",
			s->stamp.namespace);
	s->stamp.namespace_id = (uint64_t)json_field_int(namespace, "id");
	s->stamp.group = (uint32_t)json_field_int(namespace, "group");
	s->min_index = cluster_committed(view, s->stamp.group);
	s->view = view;
	rc = check_path(path, &there, &e);
	if (!rc && there && !cli->dry_run &&
	    !cli_confirm(cli, "%s already exists and would be replaced.", path))
		return EXIT_REFUSED;
	if (!rc)
		rc = choose_nodes(s, view, &e);
	if (!rc && cli->dry_run)
		printf("namespace %s (group %u) would be saved from %s to %s\n", s->stamp.namespace,
		       s->stamp.group, s->nodes[0]->name, path);
	return rc ? cli_fail(cli, &e) : EXIT_DONE;
}

/* An earlier backup in the directory stays intact until the new one is complete. While the files
 * are renamed there is chunks/ but no cluster.meta, which a restore recognises as incomplete. */
static int fill_directory(struct saving *all, const json_t *list, int dir_fd, struct err *e)
{
	char meta[PATH_BYTES], part[PATH_BYTES + 8];
	size_t n = json_array_size(list), saved = 0;

	snprintf(meta, sizeof meta, "%s/" META_FILE, all->dir);
	snprintf(part, sizeof part, "%s.part", meta);
	bool created = mkdirat(dir_fd, CONTENTS_DIR, 0700) == 0;
	if (!created && errno != EEXIST)
		return err_sys(e, ERR_IO, errno, "cannot write to %s", all->dir);
	sqlite3 *db = NULL;
	int rc = meta_fetch(all->cli, &db, e);
	if (!rc)
		rc = meta_save(db, list, part, e);
	sqlite3_close(db);
	while (!rc && saved < n && (rc = save(&all[saved], e)) == 0)
		saved++;
	if (rc && created)
		unlinkat(dir_fd, CONTENTS_DIR, AT_REMOVEDIR);
	if (!rc && unlink(meta) != 0 && errno != ENOENT)
		rc = err_sys(e, ERR_IO, errno, "cannot replace %s", meta);
	for (size_t i = 0; i < saved; i++) {
		if (rc || (rc = finish_rename(all[i].part, all[i].path, e)) != 0)
			unlink(all[i].part);
	}
	if (rc || (rc = finish_rename(part, meta, e)) != 0)
		unlink(part);
	return rc;
}

static int save_directory(struct saving *all, const json_t *list, struct err *e)
{
	const char *dir = all->dir;
	int fd = mkdir(dir, 0700) == 0 || errno == EEXIST
			 ? open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
			 : -1;

	if (fd < 0)
		return err_sys(e, ERR_IO, errno, "%s", dir);
	/* NFS cannot lock a directory. */
	int rc = flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK
			 ? err_set(e, ERR_REFUSED, "%s is being written by another backup", dir)
			 : fill_directory(all, list, fd, e);
	close(fd);
	if (rc)
		return rc;
	for (size_t i = 0; i < json_array_size(list); i++)
		print_saved(&all[i]);
	event_record(all->cli, EVENT_LINE_BACKUP "the cluster to %s", dir);
	return 0;
}

static int save_all(struct cli *cli, const struct cluster_view *view, const json_t *list,
		    const char *dir)
{
	struct err e = {0};
	int code = EXIT_DONE;

	if (cli_given(cli, "namespace"))
		return cli_usage(cli, "'%s' is a directory, which backs up all namespaces; omit -d",
				 dir);
	struct saving *all =
		json_array_size(list) ? calloc(json_array_size(list), sizeof *all) : NULL;
	if (!all) {
		err_set(&e, ERR_NOT_FOUND, "cannot list the namespaces; see 'drover status'");
		return cli_fail(cli, &e);
	}
	for (size_t i = 0; i < json_array_size(list) && code == EXIT_DONE; i++) {
		const json_t *namespace = json_array_get(list, i);
		char path[PATH_BYTES];
		snprintf(path, sizeof path, "%s%s%s.db", dir,
			 dir[strlen(dir) - 1] == '/' ? "" : "/",
			 json_field_text(namespace, "name"));
		all[i] = (struct saving){.cli = cli, .dir = dir};
		code = prepare(&all[i], view, namespace, path);
	}
	if (code == EXIT_DONE && !cli->dry_run && save_directory(all, list, &e))
		code = cli_fail(cli, &e);
	free(all);
	return code;
}

static int save_named(struct cli *cli, const struct cluster_view *view, const json_t *list,
		      const char *path)
{
	struct saving s = {.cli = cli};
	struct err e = {0};

	if (cli_flag(cli, "allow-missing"))
		return cli_usage(cli, "--allow-missing requires a directory");
	const json_t *found = namespaces_find(list, cli_text(cli, "namespace"), &e);
	if (namespaces_options(found).of[OPTION_USER_SHARDS])
		return cli_usage(
			cli,
			"namespace %s has user shards, which need a file each; back up to a "
			"directory, without -d",
			cli_text(cli, "namespace"));
	int code = found ? prepare(&s, view, found, path) : cli_fail(cli, &e);
	if (code != EXIT_DONE || cli->dry_run)
		return code;
	if (save(&s, &e))
		return cli_fail(cli, &e);
	print_saved(&s);
	event_record(cli, EVENT_LINE_BACKUP "namespace %s to %s", s.stamp.namespace, path);
	return EXIT_DONE;
}

/* Asks the member with the newest list. An old one would lack namespaces, or have the id of one
 * that has since been replaced. */
static int list_namespaces(struct cli *cli, const struct cluster_view *view, json_t **ret_list,
			   struct err *e)
{
	const struct cluster_node *best = NULL;

	for (uint32_t i = 0; i < view->n; i++) {
		const struct cluster_node *n = &view->nodes[i];
		if (n->conf->role != CONF_REPLICA && node_group(n, 0) &&
		    (!best || node_group(n, 0)->applied > node_group(best, 0)->applied))
			best = n;
	}
	return best ? namespaces_ask_node(cli->client, best->conf->id, ret_list, e)
		    : namespaces_ask(cli->client, cli->conf, ret_list, e);
}

/* Not an error, because "new" and "last" have always been valid file names. */
static void warn_of_typo(const struct cli *cli, const char *path)
{
	for (const struct command *const *part = cli->command->parts; *part; part++) {
		const char *word = strchr((*part)->name, ' ') + 1;
		if (!strpbrk(path, "./") && word_distance(path, word) == 1)
			fprintf(stderr,
				"drover backup: warning: '%s' is taken as a file name; did you "
				"mean 'drover backup %s'?\n",
				path, word);
	}
}

static int run_backup(struct cli *cli)
{
	const char *path = cli->argv[0];
	struct cluster_view *view = NULL;
	json_t *list = NULL;
	struct err e = {0};
	struct stat st;
	size_t n = strlen(path);
	int code, rc = 0;

	if (n == 0 || n > PATH_BYTES - SQL_NAMESPACE_MAX - 16)
		return cli_usage(cli, "'%s' is not a valid file name", path);
	warn_of_typo(cli, path);
	if (cli_connect(cli)) {
		e = cli->err;
		rc = e.code;
	}
	if (!rc)
		view = cluster_look(cli, ASK_MS, &e);
	if (!view || list_namespaces(cli, view, &list, &e)) {
		cluster_view_free(view);
		return cli_fail(cli, &e);
	}
	if (cli->output == OUTPUT_TSV && !cli->dry_run)
		printf("namespace\tfile\tseq\tbytes\tms\n");
	if (path[n - 1] == '/' || (stat(path, &st) == 0 && S_ISDIR(st.st_mode)))
		code = save_all(cli, view, list, path);
	else
		code = save_named(cli, view, list, path);
	cluster_view_free(view);
	json_decref(list);
	return code;
}

static const struct flag backup_flags[] = {
	{"namespace", 'd', FLAG_TEXT, "NAMESPACE", "main", "namespace to back up"},
	{"node", 0, FLAG_TEXT, "NODE", NULL, "node to copy from (default: a follower)"},
	{"allow-missing", 0, FLAG_BOOL, NULL, NULL,
	 "continue if the contents of some files cannot be read"},
	{"fast", 0, FLAG_BOOL, NULL, NULL, "skip SQLite's integrity check of the result"},
	{0},
};

extern const struct command command_backup_enable, command_backup_disable, command_backup_status,
	command_backup_now, command_backup_list, command_backup_verify;
static const struct command *const backup_parts[] = {&command_backup_enable,
						     &command_backup_disable,
						     &command_backup_status,
						     &command_backup_now,
						     &command_backup_list,
						     &command_backup_verify,
						     NULL};

const struct command command_backup = {
	.name = "backup",
	.arguments = "FILE",
	.arguments_min = 1,
	.arguments_max = 1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_DESTRUCTIVE | COMMAND_READS,
	.help = "back up to plain files, or control continuous backup",
	.details = "Fetches and verifies a copy of the namespace as of one log entry, including "
		   "everything committed before the command started. It is named FILE.part until "
		   "it is complete. The entry's seq is printed and stored in the table "
		   "drover_backup; the change feed ('drover wal') continues from there. If FILE is "
		   "a directory or ends in '/', every namespace is saved there as NAME.db, with "
		   "file contents, users and settings. See "
		   "'drover restore' and drover-backup(7).",
	.flags = backup_flags,
	.run = run_backup,
	.parts = backup_parts,
};
