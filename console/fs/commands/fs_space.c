#include "console/fs/commands/fs_space.h"

#include "console/cli/cli.h"

#include <ctype.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define HOUR_MS 3600000
#define ASK_MS 5000
#define PAUSE_MS 100

static json_int_t whole(uint64_t n)
{
	return (json_int_t)n;
}

/* --- set --- */

static int parse_quota(const char *text, uint64_t *ret_bytes, struct err *e)
{
	static const char units[] = "KMGTP";
	char *rest;
	double bytes = strtod(text, &rest);
	const char *unit = *rest ? strchr(units, toupper((unsigned char)*rest)) : NULL;

	if (unit) {
		bytes *= (double)(UINT64_C(1) << 10 * (unit - units + 1));
		rest += strcasecmp(rest + 1, "iB") == 0 ? 3 : 1;
	}
	if (strcmp(text, "none") == 0)
		*ret_bytes = 0;
	else if (isdigit((unsigned char)text[0]) && !*rest && bytes >= 1 && bytes < 0x1p62)
		*ret_bytes = (uint64_t)bytes;
	else
		return err_set(e, ERR_INVALID,
			       "--quota takes a size such as 500M or 1.5T, or 'none', not '%s'",
			       text);
	return 0;
}

int fs_space_settings(struct cli *cli, struct fs_op *ret_op, struct err *e)
{
	*ret_op = (struct fs_op){.verb = FS_CONFIGURE};
	if (cli_given(cli, "trash")) {
		ret_op->has |= FS_HAS_NUMBER;
		ret_op->number = (cli_duration_ms(cli, "trash") + HOUR_MS - 1) / HOUR_MS;
	}
	if (ret_op->number > FS_TRASH_HOURS_MAX)
		return err_set(e, ERR_INVALID, "--trash is limited to %uh", FS_TRASH_HOURS_MAX);
	if (!cli_given(cli, "quota"))
		return 0;
	ret_op->has |= FS_HAS_LENGTH;
	return parse_quota(cli_text(cli, "quota"), &ret_op->length, e);
}

int fs_space_explain(int rc, struct err *e)
{
	return rc != ERR_UNSUPPORTED ? rc
				     : err_set(e, rc,
					       "quotas and changes to the trash need drover 0.3.0 "
					       "or later; upgrade all nodes first");
}

/* Without a quota, its fields are left out. */
static void add_quota(json_t *row, const struct fs_info *i)
{
	if (!i->quota_bytes)
		return;
	json_object_set_new(row, "quota_bytes", json_integer(whole(i->quota_bytes)));
	json_object_set_new(row, "quota_used_bytes", json_integer(whole(i->used_bytes)));
}

static int set(struct fs_run *r, const char *name, struct err *e)
{
	static const struct column columns[] = {
		{"name", "NAME", ALIGN_LEFT},
		{"copies", "COPIES", ALIGN_RIGHT},
		{"trash_hours", "TRASH HOURS", ALIGN_RIGHT},
		{"quota_bytes", "QUOTA", ALIGN_RIGHT},
		{"quota_used_bytes", "QUOTA USED", ALIGN_RIGHT},
	};
	struct fs_reply reply;
	struct fs_rows rows;
	struct fs_info i;
	struct fs_op op;
	int rc = fs_space_settings(r->cli, &op, e);

	if (!rc)
		rc = fs_run_use(r, name, e);
	if (!rc && op.has)
		rc = fs_space_explain(fs_run_ask(r, &op, &reply, e), e);
	if (!rc)
		rc = fs_run_info(r, FS_SETTINGS, &i, e);
	if (rc)
		return rc;
	json_t *row = json_pack("{s:s,s:I,s:I}", "name", name, "copies", whole(i.copies),
				"trash_hours", whole(i.trash_hours));
	add_quota(row, &i);
	fs_rows_begin(&rows, r->cli, columns, sizeof columns / sizeof columns[0]);
	fs_rows_add(&rows, row);
	fs_rows_end(&rows, false);
	if (i.quota_bytes && i.used_bytes > i.quota_bytes)
		fprintf(stderr, "drover fs set: %s is over its quota and cannot grow\n", name);
	return 0;
}

static int run_set(struct cli *cli)
{
	return fs_run_one(cli, set);
}

static const struct flag set_flags[] = {
	{"trash", 0, FLAG_DURATION, "TIME", NULL,
	 "how long removed contents are kept, rounded up to hours"},
	{"quota", 0, FLAG_TEXT, "SIZE", NULL, "the most it may hold, such as 500M or 2T; or none"},
	{0},
};

const struct command command_fs_set = {
	.name = "fs set",
	.arguments = "NAME",
	.arguments_min = 1,
	.arguments_max = 1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT,
	.help = "show or change the trash period and the quota",
	.details = "A shorter trash period also applies to what is already in the trash. The quota "
		   "counts one copy of all contents, the trash, and 1 KiB per file.",
	.flags = set_flags,
	.run = run_set,
};

/* --- df --- */

int fs_space_measure(struct fs_run *r, struct fs_space *ret_space, struct err *e)
{
	struct fs_space s;
	int rc = fs_run_info(r, 0, &s.info, e);

	if (!rc)
		rc = content_space(r->content, &s.nodes, e);
	if (rc)
		return rc;
	content_space_within_quota(&s.nodes, &s.info);
	s.trash_bytes = s.info.gone_bytes + s.nodes.trash_bytes;
	*ret_space = s;
	return 0;
}

static int add_usage(void *ctx, const char *name, struct err *e)
{
	struct fs_listing *l = ctx;
	struct fs_space s;
	char share[16];
	int rc = fs_space_measure(&l->run, &s, e);

	if (rc)
		return rc;
	uint64_t size = s.info.bytes + s.nodes.free_bytes;
	unsigned unknown = s.nodes.nodes_n - s.nodes.reported_n;
	snprintf(share, sizeof share, "%.0f%%",
		 size ? 100.0 * (double)s.info.bytes / (double)size : 100.0);
	json_t *row =
		json_pack("{s:s,s:I,s:I,s:I,s:s,s:I,s:I,s:I}", "name", name, "size_bytes",
			  whole(size), "used_bytes", whole(s.info.bytes), "free_bytes",
			  whole(s.nodes.free_bytes), "use", share, "files", whole(s.info.files),
			  "copies", whole(s.info.copies), "unreported_nodes", whole(unknown));
	if (s.nodes.reported_n)
		json_object_update_new(
			row, json_pack("{s:I,s:I,s:I}", "disk_bytes", whole(s.nodes.disk_bytes),
				       "trash_bytes", whole(s.trash_bytes), "metadata_bytes",
				       whole(s.info.metadata_bytes * s.nodes.nodes_n)));
	add_quota(row, &s.info);
	fs_rows_add(&l->rows, row);
	if (s.nodes.reported_n && unknown) {
		fprintf(stderr,
			"drover fs df: %s: DISK omits %u of %u nodes, which did not report\n", name,
			unknown, s.nodes.nodes_n);
		l->run.code = EXIT_DEGRADED;
	}
	return 0;
}

static int run_df(struct cli *cli)
{
	static const struct column columns[] = {
		{"name", "NAME", ALIGN_LEFT},
		{"size_bytes", "SIZE", ALIGN_RIGHT},
		{"used_bytes", "USED", ALIGN_RIGHT},
		{"free_bytes", "FREE", ALIGN_RIGHT},
		{"use", "USE%", ALIGN_RIGHT},
		{"files", "FILES", ALIGN_RIGHT},
		{"disk_bytes", "DISK", ALIGN_RIGHT},
		{"trash_bytes", "TRASH", ALIGN_RIGHT},
		{"metadata_bytes", "METADATA", ALIGN_RIGHT},
		{"quota_bytes", "QUOTA", ALIGN_RIGHT},
	};

	return fs_run_list(cli, columns, sizeof columns / sizeof columns[0], add_usage);
}

const struct command command_fs_df = {
	.name = "fs df",
	.arguments = "[NAME...]",
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_READS,
	.help = "show used and free space",
	.details =
		"FREE is how much can still be stored, allowing for copies and the quota. DISK is "
		"what the chunks take on all nodes, including TRASH. METADATA holds names and "
		"small files. Exit code 3: DISK omits some nodes.",
	.run = run_df,
};

/* --- purge --- */

unsigned fs_space_reclaim(struct fs_run *r, uint64_t volume, bool deletes)
{
	const struct cluster_conf *conf = r->cli->conf;
	struct chunk_request request = {.verb = CHUNK_RECLAIM,
					.id.volume = volume,
					.offset = deletes ? CHUNK_RECLAIM_DELETE : 0};
	bool finished[CONF_NODES_MAX] = {false}, waits = true;
	unsigned failed = 0;
	struct buf body;

	randombytes_buf(&request.id.session, sizeof request.id.session);
	buf_init(&body, 1024);
	chunk_request_put(&body, &request);
	while (waits && !cli_interrupted()) {
		waits = false;
		for (uint32_t i = 0; i < conf->nodes_n; i++) {
			const struct conf_node *node = &conf->nodes[i];
			struct err e = {0};
			if (finished[i] || node->removed || node->role == CONF_REPLICA)
				continue;
			buf_clear(&r->body);
			int rc = client_rpc(r->cli->client, node->id, RPC_CHUNK, buf_slice(&body),
					    ASK_MS, &r->body, &e);
			finished[i] = rc != ERR_BUSY;
			waits |= !finished[i];
			/* An older node frees the space of a dropped file system by itself. */
			if (rc == 0 || rc == ERR_BUSY || (rc == ERR_PROTOCOL && !deletes))
				continue;
			fprintf(stderr, "drover %s: %s will free its space later: %s\n",
				r->cli->command->name, node->name, e.text);
			failed++;
		}
		if (waits)
			cli_sleep_ms(PAUSE_MS);
	}
	buf_done(&body);
	return failed;
}

static void report_purge(struct fs_run *r, const char *name, const struct fs_space *before,
			 const struct fs_space *after)
{
	uint64_t was = before->nodes.disk_bytes, is = after->nodes.disk_bytes;
	char freed[16], left[16];

	fs_size_text(was > is ? was - is : 0, freed, sizeof freed);
	fs_size_text(after->trash_bytes, left, sizeof left);
	printf("%s: freed %s\n", name, freed);
	if (after->trash_bytes)
		printf("%s: %s remain in the trash: %s\n", name, left,
		       r->code ? "repeat the command when all nodes are up"
			       : "they were removed meanwhile, or a restored copy shares them");
}

static int purge(struct fs_run *r, const char *name, struct err *e)
{
	const struct fs_op op = {.verb = FS_PURGE};
	struct fs_space before, after;
	struct fs_reply reply;
	char size[16];

	fs_run_learn_nodes(r);
	int rc = fs_run_use(r, name, e);
	if (rc || (rc = fs_space_measure(r, &before, e)))
		return rc;
	fs_size_text(before.trash_bytes, size, sizeof size);
	if (r->cli->dry_run) {
		printf("would purge %s: %s in the trash\n", name, size);
		return 0;
	}
	if (!cli_confirm(r->cli,
			 "%s has %s in the trash. Backups will no longer restore the contents of "
			 "files that were removed or overwritten.",
			 name, size)) {
		r->code = EXIT_REFUSED;
		return 0;
	}
	if ((rc = fs_space_explain(fs_run_ask(r, &op, &reply, e), e)))
		return rc;
	if (fs_space_reclaim(r, before.info.volume, true))
		r->code = EXIT_DEGRADED;
	/* The nodes' figures are cached while the file system is open. */
	fs_run_leave(r);
	if (cli_interrupted() || (rc = fs_run_use(r, name, e)) ||
	    (rc = fs_space_measure(r, &after, e)))
		return rc;
	report_purge(r, name, &before, &after);
	return 0;
}

static int run_purge(struct cli *cli)
{
	return fs_run_one(cli, purge);
}

const struct command command_fs_purge = {
	.name = "fs purge",
	.arguments = "NAME",
	.arguments_min = 1,
	.arguments_max = 1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_DESTRUCTIVE,
	.help = "empty the trash now",
	.details = "Deletes the contents of removed and overwritten files, which backups need, and "
		   "waits until the space is free. Exits with 3 if a node could not do so.",
	.run = run_purge,
};
