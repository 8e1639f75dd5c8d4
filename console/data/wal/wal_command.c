/* drover wal */
#include "common/client_json.h"
#include "common/clock.h"
#include "common/durable.h"
#include "common/proto/incarnation.h"
#include "common/proto/user_shard.h"
#include "console/cluster/cluster.h"
#include "console/cli/cli.h"
#include "console/data/feed/log_range.h"
#include "console/data/feed/log_reader.h"
#include "console/data/feed/namespaces.h"
#include "console/data/wal/wal_tell.h"
#include "console/data/feed/change.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define LAST_SHOWN "20"
#define FOLLOW_MS 1000
#define STATUS_MS 1000
#define POSITION_MS 1000    /* a feed without new changes reports its position this often */
#define SYNC_MS 1000	    /* between syncs of a feed that goes into a file */
#define LOOKED_AT_ONCE 1000 /* number of entries read at once, if few are to be shown */

struct wal_dump {
	struct cli *cli;
	struct log_reader reader;
	json_t *namespaces; /* the answer to RPC_NAMESPACES */
	uint64_t unknown;   /* an id that it lacks, which is not asked for again */
	struct change_options options;
	struct change_printer *printer;
	struct tx_position from, until;
	uint64_t printed_ms; /* time of the last line or position */
	bool all;	     /* the user named `all`: always read from the current members */
	char namespace[SQL_NAMESPACE_MAX]; /* that -d and --shard name */
};

/* Returns a namespace's name. Asks the cluster again if the id is unknown, because the namespace
 * may be new. */
static const char *namespace_name(void *ctx, uint64_t id)
{
	struct wal_dump *run = ctx;
	const char *name;

	if (run->options.scope.group == 0)
		return "(meta)";
	name = namespaces_name(run->namespaces, id);
	if (name || id == run->unknown)
		return name;
	json_t *list = client_get_json(run->cli->client, log_reader_node(&run->reader)->id,
				       RPC_NAMESPACES, 5000);
	if (list) {
		json_decref(run->namespaces);
		run->namespaces = list;
	}
	name = namespaces_name(run->namespaces, id);
	if (!name)
		run->unknown = id;
	return name;
}

/* A failing disk shows itself only when a saved feed is synced. */
static int sync_output(struct err *e)
{
	struct stat st;
	bool is_file = fstat(STDOUT_FILENO, &st) == 0 && S_ISREG(st.st_mode);
	int sys = is_file ? durable_sync(STDOUT_FILENO) : 0;

	return sys ? err_sys(e, ERR_IO, sys, "cannot write the output") : 0;
}

/* Fails if the output cannot be written, so that a feed into a full disk stops. */
static int flush(struct err *e)
{
	static uint64_t synced_ms;

	errno = 0;
	if (fflush(stdout) != 0 || ferror(stdout))
		return err_sys(e, ERR_IO, errno ? errno : EIO, "cannot write the output");
	if (clock_mono_ms() < synced_ms + SYNC_MS)
		return 0;
	synced_ms = clock_mono_ms();
	return sync_output(e);
}

/* Whether only one namespace or table is shown. Other entries are not counted then. */
static bool is_restricted(const struct wal_dump *run)
{
	return run->options.scope.namespace_id || run->options.scope.table;
}

static int print_page(struct wal_dump *run, struct log_page *page, uint64_t *next, uint64_t *left,
		      struct err *e)
{
	struct log_entry entry;
	int rc = 0;

	while (*left > 0 && *next <= run->until.seq && (rc = log_page_next(page, &entry, e)) == 1) {
		*next = entry.index + 1;
		rc = change_print(run->printer, &entry, e);
		*left -= !is_restricted(run) || change_printed(run->printer) == entry.index;
		if (rc)
			break;
	}
	return rc < 0 ? rc : flush(e);
}

/* Handles entries that are no longer in the log. For people they are reported and skipped. For
 * programs it is an error, because the output would seem complete. */
static int skip_gone(struct wal_dump *run, const struct log_page *page, uint64_t *next,
		     struct err *e)
{
	if (run->cli->output == OUTPUT_JSON)
		return log_reader_gone(&run->reader, *next, page, e);
	fprintf(stderr,
		"drover wal: %s has entries from %" PRIu64
		" on; earlier ones are no longer in its log\n",
		log_reader_node(&run->reader)->name, page->first_index);
	*next = page->first_index;
	return 0;
}

/* Implements change_take_line. Returns 1 to stop: one line proves that there is something to
 * show. */
static int is_shown(void *ctx, const struct change_line *l, struct err *e)
{
	(void)ctx, (void)l, (void)e;
	return 1;
}

/* Counts the entries from `from` to `to` that have something to show. If there are at least n,
 * *ret_begin is the first of the last n. */
static int count_shown(struct wal_dump *run, struct change_walk *walk, uint64_t from, uint64_t to,
		       uint64_t n, uint64_t *ret_begin, uint64_t *ret_n, struct err *e)
{
	uint64_t shown[LOOKED_AT_ONCE], count = 0, next = from;
	struct log_entry entry;
	struct log_page page;
	int rc = 0;

	while (!rc && next <= to) {
		rc = log_reader_fetch(&run->reader, next, to - next + 1, 0, &page, e);
		/* The log was truncated meanwhile. */
		if (!rc && next < page.first_index)
			next = page.first_index;
		else if (!rc && page.count == 0)
			break;
		while (!rc && next <= to && (rc = log_page_next(&page, &entry, e)) == 1) {
			rc = change_walk_entry(walk, &entry, is_shown, NULL, e);
			if (rc == 1)
				shown[count++] = entry.index;
			rc = rc < 0 ? rc : 0;
			next = entry.index + 1;
		}
	}
	*ret_n = count;
	if (count >= n)
		*ret_begin = shown[count - n];
	return rc;
}

/* Finds the first of the last n entries up to `end` that have something to show. */
static int find_begin(struct wal_dump *run, uint64_t first, uint64_t end, uint64_t n,
		      uint64_t *ret_from, struct err *e)
{
	struct change_walk *walk = NULL;
	int rc = change_walk_new(&walk, &run->options.scope, e);
	uint64_t begin = first;

	while (!rc && n > 0 && end >= first && !cli_interrupted()) {
		uint64_t from = end - first >= LOOKED_AT_ONCE ? end - LOOKED_AT_ONCE + 1 : first;
		uint64_t found = 0;
		rc = count_shown(run, walk, from, end, n, &begin, &found, e);
		n -= found < n ? found : n;
		end = from - 1;
	}
	change_walk_free(walk);
	*ret_from = begin;
	return rc;
}

/* Refuses a position beyond the end of the log: it comes from another history, and waiting for it
 * would skip changes. The page's node may just be behind, so the leader decides. */
static int check_end(struct wal_dump *run, const struct log_page *page, uint64_t next,
		     struct err *e)
{
	uint32_t group = run->options.scope.group;
	uint64_t end = page->committed;
	int rc = 0;

	if (next - 1 <= end)
		return 0;
	struct cluster_view *view = cluster_look(run->cli, STATUS_MS, e);
	if (!view)
		return e->code;
	for (uint32_t i = 0; i < view->n; i++) {
		const struct group_status *g = node_group(&view->nodes[i], group);
		if (g && g->last > end)
			end = g->last;
	}
	if (next - 1 > end && view->health != HEALTH_NO_QUORUM && cluster_leader(view, group))
		rc = err_set(e, ERR_REFUSED,
			     "the position is after entry %" PRIu64
			     ", but the log of group %u ends at %" PRIu64
			     ": the cluster was rebuilt or recovered, or is a different one. Take "
			     "a new backup and continue from its seq",
			     next - 1, group, end);
	cluster_view_free(view);
	return rc;
}

/* Determines the first entry and the number of entries to show. */
static int choose_range(struct wal_dump *run, uint64_t *ret_from, uint64_t *ret_n, struct err *e)
{
	struct cli *cli = run->cli;
	int64_t n = cli_number(cli, "number");
	const char *incarnation = cli_text(cli, "incarnation");
	struct log_page page;
	int rc;

	if (n < 0)
		return err_set(e, ERR_INVALID, "-n must be a number of entries");
	if (incarnation && !(run->reader.incarnation = incarnation_parse_id(incarnation)))
		return err_set(e, ERR_INVALID,
			       "--incarnation must be the 18-digit id that drover status shows");
	rc = log_reader_fetch(&run->reader, UINT64_MAX, 0, 0, &page, e);
	if (rc)
		return rc;
	run->until.seq = UINT64_MAX - 1;
	if (cli_given(cli, "from") &&
	    log_range_end(&run->reader, cli_text(cli, "from"), false, &run->from, e))
		return err_wrap(e, "--from");
	if (cli_given(cli, "until") &&
	    log_range_end(&run->reader, cli_text(cli, "until"), true, &run->until, e))
		return err_wrap(e, "--until");
	change_printer_set_ends(run->printer, run->from, run->until);
	*ret_n = cli_given(cli, "from") && !cli_given(cli, "number") ? UINT64_MAX : (uint64_t)n;
	if (cli_given(cli, "from")) {
		*ret_from = run->from.seq;
		return check_end(run, &page, *ret_from, e);
	}
	uint64_t end = page.committed < run->until.seq ? page.committed : run->until.seq;
	if (is_restricted(run))
		return find_begin(run, page.first_index, end, *ret_n, ret_from, e);
	*ret_from = end >= (uint64_t)n ? end - (uint64_t)n + 1 : 1;
	if (*ret_from < page.first_index)
		*ret_from = page.first_index;
	return 0;
}

/* Prints entries up to the current end of the log. */
static int print_range(struct wal_dump *run, uint64_t *next, uint64_t n, struct err *e)
{
	struct log_page page;
	int rc;

	while (n > 0 && *next <= run->until.seq && !cli_interrupted()) {
		rc = log_reader_fetch(&run->reader, *next,
				      is_restricted(run) && n < LOOKED_AT_ONCE ? LOOKED_AT_ONCE : n,
				      0, &page, e);
		if (!rc && *next < page.first_index) {
			rc = skip_gone(run, &page, next, e);
			if (!rc)
				continue;
		}
		if (!rc)
			rc = print_page(run, &page, next, &n, e);
		if (rc || page.count == 0)
			return rc;
	}
	return 0;
}

static int print_position(struct wal_dump *run, const char *op, uint64_t seq, struct err *e)
{
	/* "start" and "position" lines vouch for whole entries, so they exclude an entry that is
	 * printed only in part. */
	if (strcmp(op, "start") == 0)
		seq += run->from.tx > 1;
	else
		seq -= run->until.tx && seq == run->until.seq;
	change_printer_set_incarnation(run->printer, run->reader.incarnation);
	return change_print_position(run->printer, op, seq, e);
}

/* Reports the position of a feed with few changes. Its reader must know how far it has come,
 * because the log is truncated later. */
static int tell_position(struct wal_dump *run, uint64_t next, struct err *e)
{
	uint64_t now_ms = clock_mono_ms(), printed = change_printed(run->printer);
	int rc;

	if (next <= 1 || printed >= next - 1 || now_ms - run->printed_ms < POSITION_MS)
		return 0;
	run->printed_ms = now_ms;
	rc = print_position(run, "position", next - 1, e);
	return rc ? rc : flush(e);
}

/* Follows the log until ^C. If no node answers it waits, also while it is still catching up. */
static int follow(struct wal_dump *run, uint64_t *next, struct err *e)
{
	struct log_page page;
	bool reported = false;

	while (*next <= run->until.seq && !cli_interrupted()) {
		uint64_t left = UINT64_MAX;
		int rc = log_reader_fetch(&run->reader, *next, 1000, FOLLOW_MS, &page, e);

		if (run->all)
			log_reader_follow(&run->reader);
		if (rc && log_reader_may_return(rc)) {
			if (!reported)
				fprintf(stderr, "drover wal: %s; waiting for it\n", e->text);
			reported = true;
			cli_sleep_ms(FOLLOW_MS);
			continue;
		}
		reported = reported && rc;
		if (!rc)
			rc = check_end(run, &page, *next, e);
		if (!rc && *next < page.first_index)
			rc = skip_gone(run, &page, next, e);
		else if (!rc)
			rc = print_page(run, &page, next, &left, e);
		if (!rc)
			rc = tell_position(run, *next, e);
		if (rc)
			return rc;
	}
	return 0;
}

static int choose_namespace(struct wal_dump *run, const char *name, struct err *e)
{
	struct cli *cli = run->cli;
	json_t *list = NULL;
	int rc = namespaces_ask(cli->client, cli->conf, &list, e);
	const json_t *found = rc ? NULL : namespaces_find(list, name, e);
	unsigned shards_n =
		user_shard_number(name) ? 0 : namespaces_options(found).of[OPTION_USER_SHARDS];

	if (found && (rc = user_shard_feed(name, shards_n, cli_text(cli, "shard"), "--shard",
					   run->namespace, e)) == 0)
		found = namespaces_find(list, run->namespace, e);
	uint32_t group = (uint32_t)json_integer_value(json_object_get(found, "group"));
	if (!rc && !found)
		rc = ERR_NOT_FOUND;
	if (!rc && cli_given(cli, "group") && group != run->options.scope.group)
		rc = err_set(e, ERR_INVALID, "namespace '%s' is in group %u, not %u", name, group,
			     run->options.scope.group);
	run->options.scope.group = group;
	run->options.scope.namespace_id =
		(uint64_t)json_integer_value(json_object_get(found, "id"));
	json_decref(list);
	return rc;
}

static int choose_group(struct wal_dump *run, struct err *e)
{
	struct cli *cli = run->cli;
	const char *namespace = cli_text(cli, "namespace");
	int64_t group = cli_number(cli, "group");
	char *end;

	if (group < 0 || group > cli->conf->shards)
		return err_set(e, ERR_INVALID, "--group must be 0 to %u", cli->conf->shards);
	run->options.scope.group = (uint32_t)group;
	run->options.scope.table = cli_text(cli, "table");
	if (cli_given(cli, "shard") && (!namespace || namespace[0] == '#'))
		return err_set(e, ERR_INVALID, "--shard requires -d with a namespace's name");
	if (!namespace)
		return 0;
	/* A dropped namespace has only its number, so the user must also name the group. */
	if (namespace[0] == '#') {
		run->options.scope.namespace_id = strtoull(namespace + 1, &end, 10);
		if (*end || !run->options.scope.namespace_id)
			return err_set(e, ERR_INVALID, "'%s' is not a namespace id", namespace);
		return 0;
	}
	run->options.scope.namespace = run->namespace;
	return choose_namespace(run, namespace, e);
}

static int choose_nodes(struct wal_dump *run, struct err *e)
{
	struct cli *cli = run->cli;
	struct node_set set = {.n = 0};
	int rc = choose_group(run, e);

	for (int i = 0; i < cli->argc; i++)
		run->all |= strcmp(cli->argv[i], "all") == 0;
	if (!rc)
		rc = cli_nodes(cli, cli->argc, cli->argv, &set, e);
	if (!rc)
		log_reader_init(&run->reader, cli->client, run->options.scope.group, set.nodes,
				set.n);
	if (!rc)
		wal_tell_left_out(cli, &run->reader, &set);
	return rc;
}

static int show(struct wal_dump *run, struct err *e)
{
	uint64_t from = 0, n = 0;
	int rc = wal_tell_filters(run->cli, &run->reader, e);

	wal_tell_namespaces(run->cli, run->options.scope.group);
	if (!rc)
		rc = choose_range(run, &from, &n, e);

	if (rc)
		return rc;
	change_print_heads(run->printer);
	if (cli_given(run->cli, "from"))
		rc = print_position(run, "start", from - 1, e);
	if (!rc && cli_flag(run->cli, "follow"))
		rc = follow(run, &from, e);
	else if (!rc)
		rc = print_range(run, &from, n, e);
	/* Confirms that the last entry was printed completely. */
	if (!rc && cli_given(run->cli, "from"))
		rc = print_position(run, "position", from - 1, e);
	return rc;
}

static int run_wal(struct cli *cli)
{
	struct wal_dump run = {.cli = cli};
	struct err e = {0};
	int rc = cli_connect(cli);

	if (rc)
		return cli_fail(cli, &cli->err);
	run.options.out = stdout;
	run.options.form = (enum print_form)cli->output;
	run.options.scope.name = namespace_name;
	run.options.scope.ctx = &run;
	run.options.scope.cluster_id = cli->conf->id;
	rc = choose_nodes(&run, &e);
	if (!rc)
		rc = change_printer_new(&run.printer, &run.options, &e);
	if (!rc)
		rc = show(&run, &e);
	if (!rc)
		rc = flush(&e);
	if (!rc)
		rc = sync_output(&e);
	change_printer_free(run.printer);
	json_decref(run.namespaces);
	log_reader_done(&run.reader);
	if (rc)
		return cli_fail(cli, &e);
	return cli_interrupted() ? EXIT_INTERRUPTED : EXIT_DONE;
}

static const struct flag wal_flags[] = {
	{"group", 'g', FLAG_NUMBER, "N", "1", "the group whose log to read; 0 is meta"},
	{"namespace", 'd', FLAG_TEXT, "NAMESPACE", NULL,
	 "only changes to this namespace, from its group's log (default: all in the group)"},
	{"shard", 0, FLAG_TEXT, "N|shared", NULL,
	 "with -d: this user shard, or the shared tables, of a namespace with USER_SHARDS"},
	{"table", 't', FLAG_TEXT, "TABLE", NULL, "only changes to this table, and all DDL"},
	{"from", 0, FLAG_TEXT, "POSITION|TIME", NULL,
	 "where to begin (default: the most recent entries)"},
	{"incarnation", 0, FLAG_TEXT, "ID", NULL,
	 "refuse a cluster of another incarnation, where --from means something else"},
	{"until", 0, FLAG_TEXT, "POSITION|TIME", NULL, "the last entry, transaction or time"},
	{"number", 'n', FLAG_NUMBER, "N", LAST_SHOWN,
	 "number of matching entries to show (with --from: all)"},
	{"follow", 'f', FLAG_BOOL, NULL, NULL, "keep printing entries as they are committed"},
	{0},
};

const struct command command_wal = {
	.name = "wal",
	.arguments = "NODE...",
	.arguments_min = 1,
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_READS,
	.help = "show the changes in a node's log, or stream them as a change feed",
	.details =
		"Prints one line per committed change: its position (SEQ/TX), term, time, "
		"namespace, table, operation, user, the row's key and its values (for an update, "
		"the changed ones; with the namespace option FEED_ROWS = 'FULL', the whole row "
		"before and after). DDL appears as the statement. If several nodes are named and "
		"one fails, reading continues on the next from the same entry.\n\n"
		"With -o json, --from and -f this is the change feed; "
		"drover-change-data-capture(7) describes its format and how to resume. It never "
		"skips entries: it exits with 8 if they are no longer in the log, if the cluster "
		"is another incarnation, or if the log ends before --from.",
	.flags = wal_flags,
	.run = run_wal,
};
