#include "common/clock.h"
#include "common/file.h"
#include "console/cli/cli.h"
#include "console/cli/event.h"
#include "console/cluster/members.h"
#include "console/data/offline/queues.h"
#include "console/data/offline/send.h"

#include <inttypes.h>
#include <limits.h>
#include <unistd.h>

/* The queue that the arguments name. */
struct queue_source {
	uint32_t node; /* 0: it is a file */
	char node_name[LINK_NAME_MAX];
	char title[256];
	bool is_live;
	int64_t ahead_us;
	struct queue_contents contents;
};

static int no_member(const char *word, struct err *e)
{
	return err_set(e, ERR_INVALID,
		       "no member named '%s' (drover member list); the queue of a "
		       "removed replica can be read with --file",
		       word);
}

static const json_t *current_member(const json_t *list, const char *word)
{
	const json_t *m = members_named(list, word);

	return strcmp(json_field_text(m, "role"), "removed") == 0 ? NULL : m;
}

static int find_queue(struct cli *cli, struct queue_source *s, struct err *e)
{
	json_t *list, *q;
	bool found = false;
	size_t i;

	if (members_list(cli, &list, e))
		return e->code;
	const json_t *m = current_member(list, cli->argv[0]);
	s->node = json_field_count32(m, "id");
	json_field_copy(m, "name", s->node_name, sizeof s->node_name);
	json_decref(list);
	if (!s->node)
		return no_member(cli->argv[0], e);
	if (queues_list(cli, s->node, &list, e))
		return err_wrap(e, "%s", s->node_name);
	s->ahead_us = json_field_int(list, "time_us") - (int64_t)clock_wall_us();
	json_array_foreach(json_object_get(list, "queues"), i, q)
	{
		if (strcmp(json_field_text(q, "queue"), cli->argv[1]) != 0)
			continue;
		found = true;
		s->is_live = strcmp(json_field_text(q, "state"), "live") == 0;
	}
	json_decref(list);
	snprintf(s->title, sizeof s->title, "%s of %s", cli->argv[1], s->node_name);
	return found ? 0
		     : err_set(e, ERR_NOT_FOUND, "there is no queue %s; see 'drover offline list'",
			       s->title);
}

/* For JSON lines, it reads the queue file beside them if there is one. */
static int read_file(const char *path, struct queue_source *s, struct err *e)
{
	const char *name = strrchr(path, '/') ? strrchr(path, '/') + 1 : path;
	char beside[PATH_MAX] = "";
	struct buf file;

	if (slice_ends(slice_str(name), QUEUE_LINES_SUFFIX))
		snprintf(beside, sizeof beside, "%.*s" QUEUE_ASIDE_PREFIX "%.*s" QUEUE_SUFFIX,
			 (int)(name - path), path, (int)(strlen(name) - strlen(QUEUE_LINES_SUFFIX)),
			 name);
	path = access(beside, F_OK) == 0 ? beside : path;
	snprintf(s->title, sizeof s->title, "%s", name);
	buf_init(&file, CONTENTS_BYTES_MAX);
	int rc = file_read(path, &file);
	if (rc)
		rc = err_sys(e, ERR_IO, rc, "%s", path);
	else if (!buf_ok(&file))
		rc = err_set(e, ERR_NOMEM, "no memory for %s", path);
	else if (contents_parse(&s->contents, name, buf_slice(&file), e))
		rc = err_wrap(e, "%s", path);
	buf_done(&file);
	return rc;
}

static int read_source(struct cli *cli, struct queue_source *s, struct err *e)
{
	if (cli->argc != (cli_given(cli, "file") ? 0 : 2))
		return err_set(e, ERR_INVALID, "give either NODE and QUEUE, or --file");
	if (cli->argc == 0)
		return read_file(cli_text(cli, "file"), s, e);
	if ((!cli->conf && cli_load(cli, e)) || find_queue(cli, s, e))
		return e->code;
	return queues_read(cli, s->node, cli->argv[1], &s->contents, e);
}

static int with_source(struct cli *cli, int (*run)(struct cli *cli, struct queue_source *s))
{
	struct queue_source s = {0};
	struct err e = {0};
	int code = read_source(cli, &s, &e) ? cli_fail(cli, &e) : EXIT_DONE;
	size_t damaged = code ? 0 : json_array_size(s.contents.damage);

	for (size_t i = 0; i < damaged; i++)
		fprintf(stderr, "warning: %s\n",
			json_string_value(json_array_get(s.contents.damage, i)));
	if (code == EXIT_DONE)
		code = run(cli, &s);
	contents_done(&s.contents);
	return code == EXIT_DONE && damaged ? EXIT_DEGRADED : code;
}

static void time_cell(struct output_table *t, uint64_t time_us)
{
	char text[CLOCK_TEXT_BYTES];

	clock_format_us(time_us, text);
	table_cell(t, TINT_PLAIN, "%s", time_us ? text : "-");
}

/* --- list --- */

static void describe_set_aside(struct cli *cli, uint32_t node, json_t *q)
{
	struct queue_contents c = {0};
	struct err e = {0};

	if (queues_read(cli, node, json_field_text(q, "queue"), &c, &e))
		json_object_set_new(q, "error", json_text(slice_str(e.text)));
	else if (json_array_size(c.damage))
		json_object_set(q, "error", json_array_get(c.damage, 0));
	json_object_update_new(
		q, json_pack("{s:o,s:I,s:I,s:I}", "namespace", json_text(slice_str(c.namespace)),
			     "transactions", (json_int_t)c.readable, "oldest_us",
			     (json_int_t)c.oldest_us, "bytes", (json_int_t)c.transactions.len));
	contents_done(&c);
}

static int list_member(struct cli *cli, const json_t *m, json_t *queues, struct err *e)
{
	uint32_t node = json_field_count32(m, "id");
	json_t *list, *q;
	size_t i;

	if (queues_list(cli, node, &list, e))
		return err_wrap(e, "%s", json_field_text(m, "name"));
	json_array_foreach(json_object_get(list, "queues"), i, q)
	{
		json_object_set(q, "node", json_object_get(m, "name"));
		if (strcmp(json_field_text(q, "state"), "live") != 0)
			describe_set_aside(cli, node, q);
		json_array_append(queues, q);
	}
	json_decref(list);
	return 0;
}

static void print_queues(const struct cli *cli, const json_t *queues)
{
	static const struct column columns[] = {
		{"node", "NODE", ALIGN_LEFT},
		{"queue", "QUEUE", ALIGN_LEFT},
		{"namespace", "NAMESPACE", ALIGN_LEFT},
		{"state", "STATE", ALIGN_LEFT},
		{"transactions", "TRANSACTIONS", ALIGN_RIGHT},
		{"oldest", "OLDEST", ALIGN_LEFT},
		{"error", "ERROR", ALIGN_LEFT},
	};
	struct output_table *t = table_new(columns, sizeof columns / sizeof *columns);

	for (size_t i = 0; i < json_array_size(queues); i++) {
		const json_t *q = json_array_get(queues, i);
		for (size_t k = 0; columns[k].align == ALIGN_LEFT; k++)
			table_cell(t, TINT_PLAIN, "%s", json_field_text(q, columns[k].key));
		table_cell(t, TINT_PLAIN, "%" PRIu64, json_field_count(q, "transactions"));
		time_cell(t, json_field_count(q, "oldest_us"));
		table_cell(t, TINT_WARN, "%s", json_field_text(q, "error"));
	}
	table_print(t, stdout, cli->output, cli->color, "\n");
	table_free(t);
}

static int run_list(struct cli *cli)
{
	struct err e = {0};
	json_t *list, *m;
	int code = EXIT_DONE;
	size_t i;

	if (members_list(cli, &list, &e))
		return cli_fail(cli, &e);
	const json_t *only = cli->argc ? current_member(list, cli->argv[0]) : NULL;
	if (cli->argc && !only) {
		json_decref(list);
		no_member(cli->argv[0], &e);
		return cli_fail(cli, &e);
	}
	json_t *queues = json_array(), *unreachable = json_array();
	json_array_foreach(json_object_get(list, "members"), i, m)
	{
		if ((only ? m != only : !queues_is_replica(m)) ||
		    list_member(cli, m, queues, &e) == 0)
			continue;
		code = cli_fail(cli, &e);
		json_array_append(unreachable, json_object_get(m, "name"));
	}
	if (cli->output == OUTPUT_JSON)
		output_json(stdout,
			    json_pack("{s:O,s:O}", "queues", queues, "unreachable", unreachable));
	else
		print_queues(cli, queues);
	json_decref(queues);
	json_decref(unreachable);
	json_decref(list);
	return code;
}

/* --- show --- */

static void put_json(struct buf *b, const struct queue_contents *c)
{
	struct rd r = rd_of(buf_slice(&c->transactions));
	size_t n = 0;

	buf_put_text(b, "{\"namespace\":");
	json_put_text(b, slice_str(c->namespace));
	buf_put_text(b, ",\"transactions\":[");
	for (struct queued t; queued_next(&r, &t);) {
		struct row_change change = {0};
		struct rd changes = rd_of(t.changes);
		if (!t.time_us)
			continue;
		buf_printf(b, "%s{\"transaction\":%" PRIu64 ",\"time_us\":%" PRIu64 ",\"user\":",
			   n++ ? "," : "", t.number, t.time_us);
		json_put_text(b, t.user);
		buf_put_text(b, ",\"changes\":[");
		for (size_t i = 0; row_change_next(&changes, &change); i++) {
			buf_put_text(b, i ? ",{" : "{");
			row_change_json(b, &change);
			buf_put_text(b, "}");
		}
		buf_put_text(b, "]}");
	}
	buf_put_text(b, "],\"damage\":");
	json_put(b, c->damage);
	buf_put_text(b, "}\n");
}

static void row_cell(struct output_table *t, struct buf *b, const struct row_change *change,
		     const struct rd *row)
{
	if (row)
		row_change_json_row(b, change, *row);
	table_cell(t, TINT_PLAIN, "%s", buf_str(b));
	buf_cut(b, 0);
}

static void print_changes(const struct cli *cli, const struct queue_contents *c, struct buf *b)
{
	static const struct column columns[] = {
		{"transaction", "TRANSACTION", ALIGN_RIGHT},
		{"time", "TIME", ALIGN_LEFT},
		{"user", "USER", ALIGN_LEFT},
		{"table", "TABLE", ALIGN_LEFT},
		{"op", "OPERATION", ALIGN_LEFT},
		{"before", "BEFORE", ALIGN_LEFT},
		{"after", "AFTER", ALIGN_LEFT},
	};
	struct output_table *out = table_new(columns, sizeof columns / sizeof *columns);
	struct rd r = rd_of(buf_slice(&c->transactions));

	for (struct queued t; queued_next(&r, &t);) {
		struct row_change x = {0};
		for (struct rd changes = rd_of(t.changes); row_change_next(&changes, &x);) {
			table_cell(out, TINT_PLAIN, "%" PRIu64, t.number);
			time_cell(out, t.time_us);
			table_cell(out, TINT_PLAIN, "%.*s", (int)t.user.n, (const char *)t.user.p);
			table_cell(out, TINT_PLAIN, "%.*s", (int)x.table.n,
				   (const char *)x.table.p);
			table_cell(out, TINT_PLAIN, "%s", row_operation_name(x.operation));
			row_cell(out, b, &x, x.operation == ROW_INSERT ? NULL : &x.before);
			row_cell(out, b, &x, x.operation == ROW_DELETE ? NULL : &x.after);
		}
	}
	table_print(out, stdout, cli->output, cli->color, "\n");
	table_free(out);
}

static int show(struct cli *cli, struct queue_source *s)
{
	struct err e = {0};
	struct buf b;

	buf_init(&b, SIZE_MAX);
	if (cli->output == OUTPUT_JSON)
		put_json(&b, &s->contents);
	else
		print_changes(cli, &s->contents, &b);
	fputs(buf_str(&b), stdout);
	if (!buf_ok(&b))
		err_set(&e, ERR_NOMEM, "no memory to show the queue");
	buf_done(&b);
	return e.code ? cli_fail(cli, &e) : EXIT_DONE;
}

static int run_show(struct cli *cli)
{
	return with_source(cli, show);
}

/* --- merge, discard --- */

static int apply_from(const struct cli *cli, struct queue_source *s, struct err *e)
{
	int64_t from;

	if (s->is_live || s->contents.is_doubtful)
		return err_set(
			e, ERR_INVALID, "--from has no effect, since %s",
			s->is_live ? "the replica merges a live queue by itself"
				   : "all transactions are listed without an intact queue file");
	if (cli_number_within(cli, "from", 1, (int64_t)s->contents.last + 1, &from, e))
		return e->code;
	return contents_doubt_before(&s->contents, (uint64_t)from, e);
}

static int prepare(struct cli *cli, struct queue_source *s, struct queue_sending *to, struct err *e)
{
	struct queue_contents *c = &s->contents;
	json_t *list;

	*to = (struct queue_sending){.contents = c,
				     .node_name = s->node_name,
				     .ahead_us = s->ahead_us,
				     .is_live = s->is_live,
				     .trusts_namespace = c->is_doubtful || cli_given(cli, "from"),
				     .namespace = cli_given(cli, "into") ? cli_text(cli, "into")
									 : c->namespace};
	if (!to->namespace[0])
		return err_set(e, ERR_INVALID,
			       "the queue's namespace is unknown; name it with --into");
	if (s->is_live && !slice_eq_nocase(slice_str(to->namespace), slice_str(c->namespace)))
		return err_set(e, ERR_REFUSED,
			       "the queue is live, and its replica would also merge it into %s; "
			       "leave out --into",
			       c->namespace);
	if (cli_given(cli, "from") && apply_from(cli, s, e))
		return e->code;
	c->node = c->node ? c->node : s->node;
	if (!s->node) {
		if (members_list(cli, &list, e))
			return e->code;
		if (!json_field_copy(members_find(list, c->node), "name", s->node_name,
				     sizeof s->node_name))
			strcpy(s->node_name, "unknown");
		json_decref(list);
	}
	if (c->is_doubtful)
		fprintf(stderr,
			"warning: without an intact queue file it is unknown what was merged "
			"before, so all transactions are listed as conflicts; check the data, and "
			"retry them\n");
	return send_prepare(cli, to, e);
}

static void print_merged(const struct cli *cli, const struct queue_sending *to, const char *counts)
{
	const struct queue_contents *c = to->contents;

	if (cli->output == OUTPUT_JSON)
		output_json(stdout,
			    json_pack("{s:s,s:I,s:I,s:I,s:I,s:O}", "namespace", to->namespace,
				      "transactions", (json_int_t)c->readable, "applied",
				      (json_int_t)to->applied, "listed", (json_int_t)to->listed,
				      "merged_before", (json_int_t)to->merged_before, "damage",
				      c->damage));
	else if (cli->output == OUTPUT_TSV)
		printf("applied\tlisted\tmerged_before\n%" PRIu64 "\t%" PRIu64 "\t%" PRIu64 "\n",
		       to->applied, to->listed, to->merged_before);
	else
		printf("%s: %s\n", to->namespace, counts);
}

static int merge(struct cli *cli, struct queue_source *s)
{
	bool removes = s->node && !s->is_live && !json_array_size(s->contents.damage);
	char what[512], counts[160];
	struct queue_sending to;
	struct err e = {0};

	if (prepare(cli, s, &to, &e))
		return cli_fail(cli, &e);
	snprintf(what, sizeof what, "%s (transactions: %" PRIu64 ") into %s%s", s->title,
		 s->contents.readable, to.namespace, removes ? ", and then remove it" : "");
	if (cli->dry_run) {
		printf("would merge %s\n", what);
		return EXIT_DONE;
	}
	if (!cli_confirm(cli, "Merge %s?", what))
		return EXIT_REFUSED;

	int rc = send_all(cli, &to, &e);
	snprintf(counts, sizeof counts,
		 "%" PRIu64 " applied, %" PRIu64 " listed in system.conflicts, %" PRIu64
		 " merged before",
		 to.applied, to.listed, to.merged_before);
	bool interrupted = cli_interrupted();
	cli_go_on();
	if (rc == 0 || rc == ERR_UNKNOWN_OUTCOME || to.applied || to.listed)
		event_record(cli, "merged %sthe offline queue %s into %s: %s",
			     rc ? "a part of " : "", s->title, to.namespace, counts);
	if (rc) {
		if (rc != ERR_REFUSED || to.applied || to.listed)
			err_wrap(&e, "the merge is incomplete (%s), and can be repeated", counts);
		int code = cli_fail(cli, &e);
		return interrupted ? EXIT_INTERRUPTED : code;
	}
	print_merged(cli, &to, counts);
	rc = removes ? queues_remove(cli, s->node, cli->argv[1], true, &e) : 0;
	if (rc == 0 || rc == ERR_NOT_FOUND)
		return EXIT_DONE;
	err_wrap(&e, "the queue is merged, but was not removed; repeat the command");
	return cli_fail(cli, &e);
}

static int run_merge(struct cli *cli)
{
	return with_source(cli, merge);
}

static int run_discard(struct cli *cli)
{
	struct queue_source s = {0};
	struct err e = {0};

	if (find_queue(cli, &s, &e))
		return cli_fail(cli, &e);
	if (s.is_live) {
		err_set(&e, ERR_REFUSED,
			"%s is live, and clients may be building on it; to give it up, stop %s "
			"and move the queue's file out of data/offline",
			s.title, s.node_name);
		return cli_fail(cli, &e);
	}
	if (cli->dry_run) {
		printf("would discard %s\n", s.title);
		return EXIT_DONE;
	}
	if (!cli_confirm(cli, "Discard %s? Its writes may exist nowhere else.", s.title))
		return EXIT_REFUSED;
	if (queues_remove(cli, s.node, cli->argv[1], false, &e))
		return cli_fail(cli, &e);
	if (cli->output == OUTPUT_JSON)
		output_json(stdout, json_pack("{s:s,s:s,s:s}", "node", s.node_name, "queue",
					      cli->argv[1], "did", "discarded"));
	else if (cli->output == OUTPUT_TSV)
		printf("node\tqueue\tdid\n%s\t%s\tdiscarded\n", s.node_name, cli->argv[1]);
	else
		printf("discarded %s\n", s.title);
	return EXIT_DONE;
}

static const struct flag show_flags[] = {
	{"file", 0, FLAG_TEXT, "PATH", NULL, "read this file from a replica's data/offline"},
	{0},
};

static const struct flag merge_flags[] = {
	{"file", 0, FLAG_TEXT, "PATH", NULL, "read this file from a replica's data/offline"},
	{"into", 0, FLAG_TEXT, "NAMESPACE", NULL, "merge into this namespace, not the queue's own"},
	{"from", 0, FLAG_NUMBER, "NUMBER", NULL,
	 "apply the transactions from this one on, and only list earlier ones"},
	{0},
};

static const struct command command_list = {
	.name = "offline list",
	.arguments = "[NODE]",
	.arguments_max = 1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_READS,
	.help = "list the queues of the replicas",
	.details =
		"A live queue is merged when its replica reaches the cluster; only its unmerged "
		"transactions are counted. One that is set aside has lost its namespace, and waits "
		"for 'merge' or 'discard'. Fails if a replica does not respond.",
	.run = run_list,
};

static const struct command command_show = {
	.name = "offline show",
	.arguments = "[NODE QUEUE]",
	.arguments_max = 2,
	.traits = COMMAND_OUTPUT | COMMAND_READS,
	.help = "show a queue's transactions with their rows",
	.details = "Includes those that are merged already. With --file it needs no cluster. Exits "
		   "with 3 if a part of the queue is unreadable.",
	.flags = show_flags,
	.run = run_show,
};

static const struct command command_merge = {
	.name = "offline merge",
	.arguments = "[NODE QUEUE]",
	.arguments_max = 2,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_DESTRUCTIVE,
	.help = "merge a queue into a namespace",
	.details = "Each transaction is applied, or listed in system.conflicts. Those that the "
		   "namespace has merged before are skipped, so the command can be repeated. Then "
		   "a queue that was set aside is removed, unless it is damaged (exit code 3) or "
		   "was given with --file. A namespace that is neither the queue's own nor "
		   "restored from a backup needs --from.",
	.flags = merge_flags,
	.run = run_merge,
};

static const struct command command_discard = {
	.name = "offline discard",
	.arguments = "NODE QUEUE",
	.arguments_min = 2,
	.arguments_max = 2,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_DESTRUCTIVE,
	.help = "remove a queue that is set aside",
	.run = run_discard,
};

static const struct command *const parts[] = {&command_list, &command_show, &command_merge,
					      &command_discard, NULL};

const struct command command_offline = {
	.name = "offline",
	.arguments = "list|show|merge|discard",
	.arguments_min = 1,
	.arguments_max = -1,
	.help = "inspect and merge the replicas' offline writes",
	.details = "For admins. All but 'merge' also work if only the replica can be reached. See "
		   "drover-offline-writes(7).",
	.parts = parts,
};
