/* drover fs create, list, drop: file systems as a whole. */
#include "common/clock.h"
#include "common/utf8.h"
#include "console/cli/cli.h"
#include "console/cluster/reach.h"
#include "console/data/sql/query.h"
#include "console/fs/commands/fs_space.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#define HOUR_MS 3600000
#define SEEN_MS 10000 /* after this time all nodes know a new namespace */
#define PAUSE_MS 20

/* --- create --- */

/* FS_FORMAT goes to a namespace that is no file system yet, so no volume can send it. */
static int format(struct cli *cli, const char *name, uint32_t copies, struct err *e)
{
	uint64_t trash_ms = cli_duration_ms(cli, "trash");
	struct fs_op settings;
	const struct fs_op op = {
		.verb = FS_FORMAT,
		.mode = 0755,
		.uid = getuid(),
		.gid = getgid(),
		.length = copies,
		.number = (trash_ms + HOUR_MS - 1) / HOUR_MS,
	};
	struct sql_result rows;
	struct fs_reply reply;
	struct sql_answer answer;
	struct caller *caller;
	struct buf ops, body;
	int rc = fs_space_settings(cli, &settings, e);

	if (rc || (rc = caller_new(&caller, cli->client, e)))
		return rc;
	buf_init(&ops, FS_REQUEST_BYTES_MAX);
	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	fs_op_put(&ops, &op);
	settings.flags = FS_AFTER;
	if (settings.length)
		fs_op_put(&ops, &settings);
	const struct value data = value_blob(buf_slice(&ops));
	const struct client_statement statement = {slice_str(FS_STATEMENT), &data, 1};
	const struct client_request request = {
		.namespace = name, .mode = SQL_WRITE, .statements = &statement, .statements_n = 1};
	rc = client_wait(caller, &request, &body, &answer, e);
	if (settings.length)
		rc = fs_space_explain(rc, e);
	if (!rc) {
		struct value v =
			sql_first_rows(&answer, &rows) ? value_get(&rows.values) : value_null();
		struct rd replies = rd_of(v.type == VALUE_BLOB ? v.s : (struct slice){0});
		if (!fs_reply_next(&replies, &reply))
			rc = err_set(e, ERR_PROTOCOL, "cannot decode the cluster's response");
		else if (reply.error == EEXIST)
			rc = err_set(e, ERR_EXISTS, "file system %s already exists", name);
		else if (reply.error == ENOTEMPTY)
			rc = err_set(e, ERR_REFUSED,
				     "namespace %s already exists and has tables; a file system "
				     "needs its own",
				     name);
		else if (reply.error)
			rc = err_sys(e, ERR_IO, reply.error, "%s", name);
	}
	buf_done(&body);
	buf_done(&ops);
	caller_free(caller);
	return rc;
}

/* Creates or drops the namespace. */
static int change_namespace(struct cli *cli, const char *verb, const char *name, struct err *e)
{
	char sql[SQL_NAMESPACE_MAX + 32];

	snprintf(sql, sizeof sql, "%s NAMESPACE %s", verb, name);
	return query_run(cli, &(struct query){.sql = sql}, NULL, e);
}

/* Creates the namespace and formats it. An existing empty namespace of this name is accepted. */
static int make(struct cli *cli, const char *name, uint32_t copies, struct err *e)
{
	uint64_t end_ms = clock_mono_ms() + SEEN_MS;
	int rc = change_namespace(cli, "CREATE", name, e);
	bool made = !rc;

	if (rc && rc != ERR_EXISTS)
		return rc;
	while ((rc = format(cli, name, copies, e)) == ERR_NOT_FOUND && clock_mono_ms() < end_ms)
		cli_sleep_ms(PAUSE_MS);
	/* If formatting failed, drop the new namespace, unless the format may still commit. */
	if (rc && rc != ERR_UNKNOWN_OUTCOME && made)
		change_namespace(cli, "DROP", name, NULL);
	return rc;
}

static int check_copies(struct cli *cli, int64_t *ret_copies, struct err *e)
{
	struct fs_run r = {.cli = cli};
	unsigned nodes = 0;
	int rc = cli_number_within(cli, "copies", 1, FS_COPIES_MAX, ret_copies, e);

	if (rc)
		return rc;
	fs_run_learn_nodes(&r);
	for (uint32_t i = 0; i < cli->conf->nodes_n; i++)
		nodes += !cli->conf->nodes[i].removed && cli->conf->nodes[i].role != CONF_REPLICA;
	if (*ret_copies > nodes)
		return err_set(e, ERR_INVALID, "--copies %d needs as many nodes; there are %u",
			       (int)*ret_copies, nodes);
	if (*ret_copies == nodes && nodes > 1)
		fprintf(stderr,
			"drover fs create: with %u copies on %u nodes only small files can be "
			"written while a node is down\n",
			nodes, nodes);
	return 0;
}

static int run_create(struct cli *cli)
{
	char name[SQL_NAMESPACE_MAX];
	struct err e = {0};
	int64_t copies = 0;
	int rc = place_volume(cli->argv[0], name, &e);

	if (!rc && cli_connect(cli))
		return cli_fail(cli, &cli->err);
	if (!rc)
		rc = reach_check(cli, 0, &e);
	if (!rc)
		rc = check_copies(cli, &copies, &e);
	if (!rc)
		rc = make(cli, name, (uint32_t)copies, &e);
	if (rc)
		return cli_fail(cli, &e);
	if (cli->output == OUTPUT_JSON)
		output_json(stdout, json_pack("{s:s,s:i}", "name", name, "copies", (int)copies));
	else if (cli->output == OUTPUT_TSV)
		printf("name\tcopies\n%s\t%d\n", name, (int)copies);
	else
		printf("%s: created with %d %s of each file; add files with 'drover fs put FILE "
		       "%s:'\n",
		       name, (int)copies, copies == 1 ? "copy" : "copies", name);
	return EXIT_DONE;
}

static const struct flag create_flags[] = {
	{"copies", 0, FLAG_NUMBER, "N", "2", "number of copies of each file"},
	{"trash", 0, FLAG_DURATION, "TIME", "24h",
	 "how long removed contents are kept for restoring a backup"},
	{"quota", 0, FLAG_TEXT, "SIZE", "none", "the most it may hold, such as 500M or 2T"},
	{0},
};

const struct command command_fs_create = {
	.name = "fs create",
	.arguments = "NAME",
	.arguments_min = 1,
	.arguments_max = 1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT,
	.help = "create a file system",
	.details = "A file system is a namespace; backups and grants refer to it by the same name.",
	.flags = create_flags,
	.run = run_create,
};

/* --- list --- */

/* Sessions with a mount point are mounts, the others commands. */
static int read_mounts(struct fs_run *r, json_t **ret_mounts, struct err *e)
{
	const struct fs_op op = {.verb = FS_SESSIONS};
	struct fs_session s;
	struct fs_reply reply;
	struct buf text;
	int rc = fs_run_ask(r, &op, &reply, e);

	if (rc)
		return rc;
	struct rd rd = rd_of(reply.data);
	*ret_mounts = json_array();
	buf_init(&text, 4 * FS_PATH_MAX);
	while (fs_session_next(&rd, &s)) {
		if (!s.mount_point.n)
			continue;
		buf_clear(&text);
		utf8_repair(&text, s.host);
		buf_append(&text, ":", 1);
		utf8_repair(&text, s.mount_point);
		json_array_append_new(*ret_mounts, json_string(buf_str(&text)));
	}
	buf_done(&text);
	return 0;
}

static int look(struct fs_run *r, const char *name, struct fs_info *ret_info, struct err *e)
{
	int rc = fs_run_use(r, name, e);

	return rc ? rc : fs_run_info(r, 0, ret_info, e);
}

static json_int_t whole(uint64_t n)
{
	return (json_int_t)n;
}

static int list_one(void *ctx, const char *name, struct err *e)
{
	struct fs_listing *l = ctx;
	struct fs_run *r = &l->run;
	struct fs_info i;
	json_t *mounts = NULL;
	int rc = look(r, name, &i, e);

	if (!rc)
		rc = read_mounts(r, &mounts, e);
	if (rc)
		return rc;
	json_t *row =
		json_pack("{s:s,s:I,s:I,s:I,s:I,s:I,s:I}", "name", name, "files", whole(i.files),
			  "bytes", whole(i.bytes), "copies", whole(i.copies), "chunks",
			  whole(i.chunks), "missing", whole(i.missing), "lost", whole(i.lost));
	json_object_set_new(row, "mounts", mounts);
	fs_rows_add(&l->rows, row);
	return 0;
}

static int run_list(struct cli *cli)
{
	static const struct column columns[] = {
		{"name", "NAME", ALIGN_LEFT},	      {"files", "FILES", ALIGN_RIGHT},
		{"bytes", "SIZE", ALIGN_RIGHT},	      {"copies", "COPIES", ALIGN_RIGHT},
		{"missing", "MISSING", ALIGN_RIGHT},  {"lost", "LOST", ALIGN_RIGHT},
		{"mounts", "MOUNTED ON", ALIGN_LEFT},
	};

	return fs_run_list(cli, columns, sizeof columns / sizeof columns[0], list_one);
}

const struct command command_fs_list = {
	.name = "fs list",
	.arguments = "[NAME...]",
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_READS,
	.help = "list file systems with their usage and mounts",
	.details =
		"MISSING counts chunks with too few copies, LOST those with none. Copies on nodes "
		"that were removed, or have been down for longer than files_away_s, do not count.",
	.run = run_list,
};

/* --- drop --- */

static int ask_drop(struct cli *cli, const char *name, const struct fs_info *i,
		    const json_t *mounts)
{
	char size[16];

	fs_size_text(i->bytes, size, sizeof size);
	for (size_t k = 0; k < json_array_size(mounts); k++)
		fprintf(stderr, "drover fs drop: %s is mounted on %s\n", name,
			json_string_value(json_array_get(mounts, k)));
	if (cli->dry_run) {
		printf("would drop %s: %" PRIu64 " files and directories, %s\n", name, i->files,
		       size);
		return EXIT_DONE;
	}
	if (json_array_size(mounts) && !cli->yes) {
		fprintf(stderr, "drover fs drop: nothing was dropped: run 'drover fs umount' "
				"first, or use --yes to drop it while mounted\n");
		return EXIT_REFUSED;
	}
	if (!cli_confirm(cli,
			 "%s has %" PRIu64
			 " files and directories, %s. All will be deleted from every node.",
			 name, i->files, size))
		return EXIT_REFUSED;
	return -1;
}

static int drop(struct fs_run *r, const char *name, struct err *e)
{
	json_t *mounts = NULL;
	struct fs_info info;

	fs_run_learn_nodes(r);
	int rc = look(r, name, &info, e);
	if (!rc)
		rc = read_mounts(r, &mounts, e);
	if (rc)
		return rc;
	r->code = ask_drop(r->cli, name, &info, mounts);
	json_decref(mounts);
	if (r->code >= 0)
		return 0;
	r->code = EXIT_DONE;
	fs_run_leave(r);
	rc = change_namespace(r->cli, "DROP", name, e);
	if (rc)
		return rc;
	fprintf(stderr, "%s: dropped\n", name);
	fs_space_reclaim(r, info.volume, false);
	return 0;
}

static int run_drop(struct cli *cli)
{
	return fs_run_one(cli, drop);
}

const struct command command_fs_drop = {
	.name = "fs drop",
	.arguments = "NAME",
	.arguments_min = 1,
	.arguments_max = 1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_DESTRUCTIVE,
	.help = "delete a file system and all its files",
	.details = "Shows its size first. Dropping a mounted file system requires --yes.",
	.run = run_drop,
};
