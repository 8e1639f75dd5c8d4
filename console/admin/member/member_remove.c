#include "console/admin/member/member_remove.h"

#include "common/clock.h"
#include "common/json.h"
#include "console/cluster/members.h"
#include "console/fs/commands/fs_names.h"
#include "console/fs/drain.h"
#include "console/data/offline/queues.h"
#include "console/text/file_name.h"
#include "console/text/progress.h"
#include "console/cli/cli.h"

#include <inttypes.h>
#include <string.h>

#define LINE_MS 2000 /* between lines of progress without a terminal */

struct removal {
	struct cli *cli;
	const char *name;
	struct progress progress;
	uint64_t line_ms, until_ms;
	const struct drain_volume *volume; /* whose lost files are being listed */
	uint64_t lost_files;
};

static bool show_progress(void *ctx, const struct drain_progress *p)
{
	struct removal *r = ctx;
	uint64_t now_ms = clock_mono_ms();
	char size[16], text[200];

	fs_size_text(p->copied_bytes, size, sizeof size);
	if (p->answers)
		snprintf(text, sizeof text,
			 "%s: moving chunks to other nodes: %" PRIu64 " of %" PRIu64 ", %s copied",
			 r->name, p->chunks, p->all_chunks, size);
	else
		snprintf(text, sizeof text,
			 "%s does not respond; verifying other copies of its chunks: %" PRIu64
			 " of %" PRIu64,
			 r->name, p->chunks, p->all_chunks);
	bool shows = p->all_chunks > 0 && !r->cli->dry_run && !r->cli->quiet;
	if (shows && r->progress.shown) {
		progress_tell(&r->progress, "%s", text);
	} else if (shows && now_ms >= r->line_ms) {
		fprintf(stderr, "%s\n", text);
		r->line_ms = now_ms + LINE_MS;
	}
	return !cli_interrupted() && now_ms < r->until_ms;
}

static bool is_lost(void *ctx, const struct fs_piece *piece)
{
	const struct removal *r = ctx;

	return drain_is_lost(r->volume, piece->session, piece->number);
}

static void print_file(void *ctx, struct slice path)
{
	struct removal *r = ctx;
	struct buf full, quoted;

	buf_init(&full, 1u << 20);
	buf_init(&quoted, 1u << 20);
	buf_printf(&full, "%s:/", r->volume->name);
	buf_append(&full, path.p, path.n);
	file_name_put(&quoted, buf_slice(&full), FILE_NAME_AS_NEEDED);
	fprintf(stderr, "  %s\n", buf_str(&quoted));
	buf_done(&full);
	buf_done(&quoted);
	r->lost_files++;
}

static int print_lost_files(struct removal *r, const struct drain_result *result, struct err *e)
{
	struct fs_run run;
	int rc = 0;

	fprintf(stderr, "Without %s these files are lost, in whole or in part:\n", r->name);
	fs_run_init(&run, r->cli);
	for (size_t i = 0; i < result->volumes_n && rc == 0; i++) {
		r->volume = &result->volumes[i];
		if (r->volume->lost.len == 0)
			continue;
		rc = fs_run_use(&run, r->volume->name, e);
		if (rc == 0)
			rc = fs_names_each(&run, is_lost, print_file, r, e);
	}
	fs_run_done(&run);
	if (rc == 0 && r->lost_files == 0)
		fprintf(stderr, "  (only files that were deleted but are still open)\n");
	return rc;
}

static void print_summary(const struct removal *r, const struct drain_result *result)
{
	const struct drain_progress *p = &result->progress;
	char size[16];

	fs_size_text(p->copied_bytes, size, sizeof size);
	if (p->answers && p->all_chunks > 0 && r->cli->dry_run)
		printf("would move %" PRIu64 " chunks from %s to other nodes\n", p->all_chunks,
		       r->name);
	else if (p->answers && p->all_chunks > 0 && !result->lost && !result->unmoved &&
		 !result->lost_trash && !r->cli->quiet)
		fprintf(stderr, "%s: all chunks are on other nodes (%" PRIu64 ", %s copied)\n",
			r->name, p->all_chunks, size);
	if (result->lost_trash)
		fprintf(r->cli->dry_run ? stdout : stderr,
			"warning: without %s, %" PRIu64
			" chunks in the trash have no available copy; "
			"a backup of the metadata alone cannot bring back their files\n",
			r->name, result->lost_trash);
	for (size_t i = 0; i < result->volumes_n; i++) {
		const struct drain_volume *v = &result->volumes[i];
		if (v->copies > result->remaining)
			fprintf(r->cli->dry_run ? stdout : stderr,
				"warning: file system %s keeps %u copies, but only %u %s without "
				"%s; until you add a node, it is degraded and files over %d KiB "
				"cannot be written\n",
				v->name, v->copies, result->remaining,
				result->remaining == 1 ? "node remains" : "nodes remain", r->name,
				FS_INLINE_MAX / 1024);
	}
}

/* Returns an error if the node must stay. */
static int judge(struct removal *r, const struct drain_result *result, struct err *e)
{
	int rc = result->lost ? print_lost_files(r, result, e) : 0;

	if (rc || cli_flag(r->cli, "force") || (!result->lost && !result->unmoved))
		return rc;
	if (!result->progress.answers && result->lost)
		return err_set(e, ERR_REFUSED,
			       "%s was not removed: it does not respond, and %" PRIu64
			       " files have no complete copy on the nodes that do. Start the nodes "
			       "that are down and try again, or give --force to lose these files",
			       r->name, r->lost_files);
	return err_set(e, ERR_REFUSED,
		       "%s was not removed: %" PRIu64
		       " chunks could not be moved (%.250s). Fix that "
		       "or add a node and try again, or give --force to %s",
		       r->name, result->lost + result->unmoved,
		       result->why.code ? result->why.text : "no other node responds",
		       result->lost ? "lose these files" : "continue with fewer copies");
}

static int drain_and_judge(struct removal *r, struct drain *d, struct err *e)
{
	const struct drain_result *result;

	progress_init(&r->progress);
	int rc = drain_run(d, &result, e);
	progress_end(&r->progress);
	if (rc && clock_mono_ms() >= r->until_ms)
		return err_set(
			e, ERR_TIMEOUT,
			"%s was not removed: its chunks were not all moved within --timeout; "
			"the same command continues",
			r->name);
	if (rc && cli_flag(r->cli, "force") && !cli_interrupted()) {
		fprintf(stderr, "warning: files may be lost, their chunks were not moved: %s\n",
			e->text);
		return 0;
	}
	if (rc)
		return err_wrap(e, "%s was not removed: cannot move its chunks", r->name);
	print_summary(r, result);
	return judge(r, result, e);
}

static int check_queues(struct cli *cli, uint32_t id, struct err *e)
{
	struct err why = {0};

	if (queues_require_none(cli, id, NULL, &why) == 0)
		return 0;
	if (!cli_flag(cli, "force"))
		return err_set(
			e, why.code,
			"%.300s. Or give --force, and then merge the files in its data/offline "
			"with 'drover offline merge --file'",
			why.text);
	fprintf(stderr, "warning: the replica may have offline writes, and accepts more until it "
			"is stopped; then "
			"merge the files in its data/offline with 'drover offline merge --file'\n");
	return 0;
}

int member_remove(struct cli *cli, const json_t *list, const json_t *m)
{
	const char *role = json_field_text(m, "role");
	struct removal r = {.cli = cli, .name = json_field_text(m, "name"), .until_ms = UINT64_MAX};
	const struct member_request request = {.op = MEMBER_REMOVE,
					       .id = json_field_count32(m, "id"),
					       .for_s = cli_flag(cli, "force") ? MEMBER_FORCE : 0};
	struct drain *d = NULL;
	json_t *answer = NULL;
	struct err e = {0};
	int rc = 0;

	if (cli_connect(cli))
		return cli_fail(cli, &cli->err);
	if (cli_given(cli, "timeout"))
		r.until_ms = clock_mono_ms() + cli_duration_ms(cli, "timeout");
	const struct drain_options o = {.client = cli->client,
					.members = json_object_get(list, "members"),
					.node = request.id,
					.dry_run = cli->dry_run,
					.progress = show_progress,
					.ctx = &r};
	if (strcmp(role, "voter") == 0 || strcmp(role, "learner") == 0)
		rc = drain_new(&d, &o, &e);
	else if (queues_is_replica(m))
		rc = check_queues(cli, request.id, &e);
	if (d)
		rc = drain_and_judge(&r, d, &e);
	if (rc == 0 && cli_interrupted())
		rc = ERR_CLOSED;
	if (rc == 0 && !cli->dry_run)
		rc = members_change(cli, &request, &answer, &e);
	/* Agents of this version do not count copies on removed nodes anyway. */
	if (rc == 0 && !cli->dry_run && d && drain_forget(d, &e))
		fprintf(stderr, "warning: the metadata still lists copies on %s: %s\n", r.name,
			e.text);
	json_decref(answer);
	drain_free(d, rc == 0 && !cli->dry_run);
	return rc ? cli_fail(cli, &e) : EXIT_DONE;
}
