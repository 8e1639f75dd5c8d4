/* drover fs check: is every file there, on as many nodes as it should be? */
#include "common/clock.h"
#include "common/json.h"
#include "console/fs/commands/fs_names.h"
#include "console/fs/commands/fs_verify.h"
#include "console/text/file_name.h"
#include "console/text/progress.h"
#include "console/cli/cli.h"

#include <inttypes.h>
#include <string.h>

#define FILES_MAX 100000 /* damaged files that are listed by name */

struct volume_check {
	struct fs_run run;
	struct progress progress;
	struct fs_verified verified;
	uint64_t chunks; /* total, for the progress display */
	/* Of the file that is looked at: */
	bool lost, damaged;
	uint32_t nodes[CONF_NODES_MAX]; /* with a damaged copy */
	size_t nodes_n;
	json_t *files, *results;
	bool bad, degraded;
};

static void on_progress(void *ctx, const struct fs_verified *v)
{
	struct volume_check *c = ctx;
	char size[16];

	fs_size_text(v->bytes, size, sizeof size);
	progress_tell(&c->progress, "%s: %3.0f %%, %s verified", volume_name(c->run.volume),
		      c->chunks > v->chunks ? 100.0 * (double)v->chunks / (double)c->chunks : 100.0,
		      size);
}

static bool is_bad(void *ctx, const struct fs_piece *piece)
{
	struct volume_check *c = ctx;
	const struct fs_bad_chunk *bad =
		fs_verified_find(&c->verified, piece->session, piece->number);

	for (uint32_t i = 0; bad && i < bad->nodes_n; i++) {
		size_t k = 0;
		while (k < c->nodes_n && c->nodes[k] != bad->nodes[i])
			k++;
		if (k == c->nodes_n && k < CONF_NODES_MAX)
			c->nodes[c->nodes_n++] = bad->nodes[i];
	}
	c->lost |= bad && bad->lost;
	c->damaged |= bad && bad->repaired < bad->nodes_n;
	return bad != NULL;
}

static void take_file(void *ctx, struct slice path)
{
	struct volume_check *c = ctx;
	json_t *nodes = json_array(), *file = json_object();
	struct buf text;

	buf_init(&text, 4 * FS_PATH_MAX + path.n);
	buf_printf(&text, "%s:/", volume_name(c->run.volume));
	buf_append(&text, path.p, path.n);
	fs_row_name(file, "path", buf_slice(&text));
	buf_done(&text);
	json_object_set_new(file, "state",
			    json_string(c->lost	     ? "lost"
					: c->damaged ? "damaged"
						     : "repaired"));
	for (size_t i = 0; i < c->nodes_n; i++) {
		const struct conf_node *node = fs_run_node(&c->run, c->nodes[i]);
		json_array_append_new(nodes, json_string(node ? node->name : "?"));
	}
	json_object_set_new(file, "nodes", nodes);
	if (json_array_size(c->files) < FILES_MAX)
		json_array_append_new(c->files, file);
	else
		json_decref(file);
	c->lost = c->damaged = false;
	c->nodes_n = 0;
}

static json_int_t whole(uint64_t n)
{
	return (json_int_t)n;
}

static void print_files(const json_t *files)
{
	for (size_t i = 0; i < json_array_size(files); i++) {
		const json_t *file = json_array_get(files, i);
		const char *state = json_field_text(file, "state");
		struct buf path, nodes, quoted;
		buf_init(&path, 1u << 20);
		buf_init(&nodes, 1u << 20);
		buf_init(&quoted, 1u << 20);
		fs_row_put(&path, file, "path", true);
		fs_row_put(&nodes, file, "nodes", true);
		file_name_put(&quoted, buf_slice(&path), FILE_NAME_AS_NEEDED);
		printf("%s: %s%s%s\n", buf_str(&quoted),
		       strcmp(state, "lost") == 0      ? "partly lost, no good copy is left"
		       : strcmp(state, "damaged") == 0 ? "a copy is damaged, another one is good"
						       : "a damaged copy was replaced",
		       nodes.len ? "; damaged on " : "", buf_str(&nodes));
		buf_done(&path);
		buf_done(&nodes);
		buf_done(&quoted);
	}
}

static void print_verdict(const struct volume_check *c, double seconds)
{
	const struct fs_verified *v = &c->verified;
	const char *name = volume_name(c->run.volume);
	char size[16];

	if (!v->chunks) {
		printf("%s: nothing to verify: small files are in the database, on every node\n",
		       name);
		return;
	}
	fs_size_text(v->bytes, size, sizeof size);
	printf("%s: %" PRIu64 " good copies of %" PRIu64 " %s, %s, verified in %.1f s", name,
	       v->copies, v->chunks, v->chunks == 1 ? "chunk" : "chunks", size, seconds);
	if (v->damaged)
		printf("; %" PRIu64 " damaged, %" PRIu64 " of them repaired", v->damaged,
		       v->repaired);
	if (v->lost)
		printf("; %" PRIu64 " chunks lost: %s", v->lost,
		       !v->stranded		? "restore the files from a backup"
		       : v->stranded == v->lost ? "start the nodes that are down"
						: "start the nodes that are down, and restore the "
						  "remaining files from a backup");
	if (v->unchecked)
		printf("; %" PRIu64 " copies are on unreachable nodes", v->unchecked);
	if (v->missing > v->lost)
		printf("; %" PRIu64 " chunks have too few copies and will be replicated",
		       v->missing - v->lost);
	printf("\n");
	if (v->why.code)
		fprintf(stderr, "drover fs check: not repaired: %s\n", v->why.text);
	else if (v->damaged > v->repaired && v->missing > v->lost &&
		 !cli_flag(c->run.cli, "repair"))
		printf("Damaged copies are replaced automatically; 'drover fs check --repair %s' "
		       "does it now\n",
		       name);
}

static int check_one(void *ctx, const char *name, struct err *e)
{
	struct volume_check *c = ctx;
	const struct fs_op op = {.verb = FS_INFO};
	bool repair = cli_flag(c->run.cli, "repair");
	uint64_t begin_ms = clock_mono_ms();
	struct fs_reply reply;
	struct fs_info info;
	int rc = fs_run_ask(&c->run, &op, &reply, e);

	if (rc)
		return rc;
	c->chunks = fs_info_get(reply.data, &info) ? info.chunks : 0;
	fs_verified_init(&c->verified);
	c->files = json_array();
	rc = fs_verify(&c->run, repair, on_progress, c, &c->verified, e);
	if (!rc && c->verified.bad.len) {
		progress_step(&c->progress, "%s: looking for the names of damaged files", name);
		rc = fs_names_each(&c->run, is_bad, take_file, c, e);
	}
	progress_end(&c->progress);
	const struct fs_verified *v = &c->verified;
	c->bad |= v->lost || v->damaged > v->repaired;
	c->degraded |= v->missing || v->unchecked;
	if (!rc && !cli_interrupted() && c->run.cli->output == OUTPUT_TABLE) {
		print_files(c->files);
		print_verdict(c, (double)(clock_mono_ms() - begin_ms) / 1e3);
	}
	json_t *row = json_pack(
		"{s:s,s:b,s:I,s:I,s:I,s:I,s:I,s:I,s:I,s:I,s:I}", "name", name, "ok",
		!v->lost && v->damaged == v->repaired && !v->missing, "chunks", whole(v->chunks),
		"copies", whole(v->copies), "bytes", whole(v->bytes), "missing", whole(v->missing),
		"damaged", whole(v->damaged), "repaired", whole(v->repaired), "lost",
		whole(v->lost), "unchecked", whole(v->unchecked), "spare", whole(v->spare));
	json_object_set_new(row, "files", c->files);
	json_array_append_new(c->results, row);
	fs_verified_done(&c->verified);
	return rc;
}

/* A line for each damaged file. */
static void print_tsv(const struct cli *cli, const json_t *results)
{
	static const struct column columns[] = {
		{"path", "", ALIGN_LEFT}, {"state", "", ALIGN_LEFT}, {"nodes", "", ALIGN_LEFT}};
	struct fs_rows rows;

	fs_rows_begin(&rows, cli, columns, sizeof columns / sizeof columns[0]);
	for (size_t i = 0; i < json_array_size(results); i++) {
		const json_t *files = json_object_get(json_array_get(results, i), "files");
		for (size_t k = 0; k < json_array_size(files); k++)
			fs_rows_add(&rows, json_incref(json_array_get(files, k)));
	}
	fs_rows_end(&rows, false);
}

static int run_check(struct cli *cli)
{
	struct volume_check c = {.results = json_array()};
	struct err e = {0};

	fs_run_init(&c.run, cli);
	progress_init(&c.progress);
	fs_run_learn_nodes(&c.run);
	int rc = fs_run_each(&c.run, check_one, &c, &e);
	if (rc)
		c.run.code = cli_fail(cli, &e);
	else
		c.run.code = c.bad ? EXIT_VIOLATION : c.degraded ? EXIT_DEGRADED : EXIT_DONE;
	if (!rc && cli->output == OUTPUT_TABLE && json_array_size(c.results) == 0)
		fprintf(stderr, "No file system exists yet; 'drover fs create NAME' creates one\n");
	if (!rc && cli->output == OUTPUT_JSON)
		output_json(stdout, json_incref(c.results));
	else if (!rc && cli->output == OUTPUT_TSV)
		print_tsv(cli, c.results);
	json_decref(c.results);
	return fs_run_done(&c.run);
}

static const struct flag check_flags[] = {
	{"repair", 0, FLAG_BOOL, NULL, NULL, "replace damaged copies with good ones now"},
	{0},
};

const struct command command_fs_check = {
	.name = "fs check",
	.arguments = "[NAME...]",
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT,
	.help = "verify every copy of every file",
	.details = "Each node verifies the checksums of its copies, and damaged files are listed. "
		   "Exit codes: 7 data is damaged or lost, 3 copies are missing or on unreachable "
		   "nodes.",
	.flags = check_flags,
	.run = run_check,
};
