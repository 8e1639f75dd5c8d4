#include "console/data/backup/forward.h"

#include "console/cli/cli.h"
#include "console/cluster/cluster.h"
#include "console/data/feed/change.h"
#include "console/data/feed/log_reader.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define COPY_PAGES 4096
#define PAGE_ENTRIES 1000
#define STATUS_MS 3000
#define QUORUM_WAIT_MS 5000

/* Which lines are wanted, and where they go. */
struct sink {
	uint32_t group;
	uint64_t namespace_id; /* 0: all */
	uint64_t from;	       /* the first entry of the log to read; 0: the oldest */
	forward_take *take;
	void *ctx;
};

static int make_dir(struct forward *f, struct err *e)
{
	int rc = scratch_make(f->dir, e);

	if (rc)
		f->dir[0] = 0;
	else
		snprintf(f->path, sizeof f->path, "%s/state.db", f->dir);
	return rc;
}

void forward_done(struct forward *f)
{
	static const char *const names[] = {"", "-journal", "-wal", "-shm"};

	if (!f->dir[0])
		return;
	for (size_t i = 0; i < 4; i++) {
		char path[640];
		snprintf(path, sizeof path, "%s%s", f->path, names[i]);
		unlink(path);
	}
	rmdir(f->dir);
	f->dir[0] = 0;
}

/* Uses SQLite's backup function, so that the copy is complete even if the file is in use or has a
 * WAL. */
static int copy(const char *from_path, const char *to_path, bool (*interrupted)(void),
		struct err *e)
{
	sqlite3 *from = NULL, *to = NULL;
	int rc = db_open_read(from_path, &from, e), step = SQLITE_OK;

	if (rc)
		return rc;
	if (sqlite3_open_v2(to_path, &to, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, NULL) !=
	    SQLITE_OK)
		rc = db_error(to, e);
	sqlite3_backup *b = rc ? NULL : sqlite3_backup_init(to, "main", from, "main");
	while (b && step == SQLITE_OK && !interrupted())
		step = sqlite3_backup_step(b, COPY_PAGES);
	if (!rc && (!b || sqlite3_backup_finish(b) != SQLITE_OK))
		rc = db_error(to, e);
	if (!rc && interrupted())
		rc = err_set(e, ERR_CLOSED, "interrupted");
	sqlite3_close(from);
	sqlite3_close(to);
	return rc;
}

/* A feed that was killed may leave an incomplete line, to which the next feed appends its first
 * line. That line is a "start", which says from where the data is complete. This searches for the
 * beginning of a line. The same characters may also occur inside a line, but then the rest of it is
 * not valid JSON. */
static bool parse_behind_torn(struct slice text, struct feed_line *ret_line)
{
	static const char begin[] = "{\"seq\":";

	for (size_t i = 1; i + sizeof begin < text.n; i++) {
		if (memcmp(text.p + i, begin, sizeof begin - 1) != 0)
			continue;
		if (feed_line_parse(slice_of(text.p + i, text.n - i), ret_line, NULL) != 0)
			continue;
		if (ret_line->op == FEED_START)
			return true;
		feed_line_done(ret_line);
	}
	return false;
}

static int apply_text(const struct sink *r, struct slice text, const char *name, uint64_t number,
		      bool *ret_past, struct err *e)
{
	struct feed_line line;
	int rc = feed_line_parse(text, &line, e);

	if (rc == ERR_INVALID && parse_behind_torn(text, &line))
		rc = 0;
	if (rc) {
		err_wrap(e, "%s, line %" PRIu64, name, number);
		return rc;
	}
	rc = r->take(r->ctx, &line, ret_past, e);
	feed_line_done(&line);
	return rc;
}

/* Whether the last line is incomplete, because the feed was interrupted. */
static bool is_torn(struct slice line)
{
	return line.n == 0 || line.p[line.n - 1] != '\n';
}

static int spool(FILE *from, FILE **ret_copy, struct err *e)
{
	struct forward place = {.dir = ""};
	char block[65536];
	int rc = make_dir(&place, e);
	FILE *to = rc ? NULL : fopen(place.path, "w+e");

	if (!rc && !to)
		rc = err_sys(e, ERR_IO, errno, "%s", place.path);
	forward_done(&place);
	if (!to)
		return rc;
	for (size_t n; (n = fread(block, 1, sizeof block, from)) > 0;) {
		if (fwrite(block, 1, n, to) != n)
			break;
	}
	if (ferror(from) || ferror(to) || fflush(to) != 0) {
		rc = err_sys(e, ERR_IO, errno, "cannot copy the feed to %s", place.path);
		fclose(to);
		return rc;
	}
	*ret_copy = to;
	return 0;
}

int forward_open_feed(const char *name, bool reread, FILE **ret_feed, struct err *e)
{
	FILE *f = strcmp(name, "-") ? fopen(name, "re") : fdopen(dup(STDIN_FILENO), "r");

	if (!f)
		return err_sys(e, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, errno, "%s", name);
	if (!reread || ftell(f) >= 0) {
		*ret_feed = f;
		return 0;
	}
	int rc = spool(f, ret_feed, e);
	fclose(f);
	return rc;
}

static int apply_file(const struct forward_options *o, const struct sink *r, struct err *e)
{
	const char *name = strcmp(o->changes_name, "-") ? o->changes_name : "standard input";
	FILE *f = o->changes;
	bool past = false;
	char *line = NULL;
	size_t size = 0;
	uint64_t number = 0;
	ssize_t n;
	int rc = 0;

	rewind(f);
	while (!rc && !past && (n = getline(&line, &size, f)) > 0) {
		struct slice text = slice_of(line, (size_t)n);
		number++;
		if (is_torn(text))
			break;
		rc = apply_text(r, text, name, number, &past, e);
		if (!rc && cli_interrupted())
			rc = err_set(e, ERR_CLOSED, "interrupted");
	}
	if (!rc && ferror(f))
		rc = err_sys(e, ERR_IO, errno, "cannot read %s", name);
	free(line);
	return rc;
}

/* Applies all lines that were printed from one page of the log. */
static int apply_lines(const struct sink *r, char *text, size_t n, bool *ret_past, struct err *e)
{
	char *at = text, *end = text + n;
	int rc = 0;

	while (!rc && !*ret_past && at < end) {
		char *newline = memchr(at, '\n', (size_t)(end - at));
		char *next = newline ? newline + 1 : end;
		rc = apply_text(r, slice_of(at, (size_t)(next - at)), "the log", 0, ret_past, e);
		at = next;
	}
	return rc;
}

static const char *no_name(void *ctx, uint64_t id)
{
	(void)ctx;
	(void)id;
	return NULL;
}

/* Converts a page of the log to lines of the feed and applies those, so that both sources use the
 * same code. */
static int apply_page(const struct sink *r, struct log_page *page, uint64_t *next, bool *ret_past,
		      struct err *e)
{
	struct change_options options = {
		.form = PRINT_JSON,
		.scope = {.group = r->group, .name = no_name, .namespace_id = r->namespace_id},
	};
	struct change_printer *printer = NULL;
	struct log_entry entry;
	char *text = NULL;
	size_t n = 0;
	int rc, more;

	options.out = open_memstream(&text, &n);
	if (!options.out)
		return err_set(e, ERR_NOMEM, "no memory to apply changes");
	rc = change_printer_new(&printer, &options, e);
	/* The first entries of the page may belong to other namespaces, for which nothing is
	 * printed. */
	if (!rc)
		rc = change_print_position(printer, "start", *next - 1, e);
	while (!rc && (more = log_page_next(page, &entry, e)) != 0) {
		rc = more < 0 ? more : change_print(printer, &entry, e);
		if (!rc)
			*next = entry.index + 1;
	}
	if (!rc)
		rc = change_print_position(printer, "position", *next - 1, e);
	change_printer_free(printer);
	if (fclose(options.out) != 0 && !rc)
		rc = err_set(e, ERR_NOMEM, "no memory to apply changes");
	if (!rc)
		rc = apply_lines(r, text, n, ret_past, e);
	free(text);
	return rc;
}

static int log_gone(const struct forward_options *o, const struct log_page *page, struct err *e)
{
	return err_set(e, ERR_REFUSED,
		       "the log of group %u begins with seq %" PRIu64
		       " and the backup ends with %" PRIu64
		       ": the entries in between are no longer in the log; use --changes with a "
		       "saved feed",
		       o->stamp->group, page->first_index, o->stamp->seq);
}

/* `end` is the last entry that the cluster is known to have committed. */
static int apply_pages(const struct forward_options *o, struct log_reader *reader, uint64_t end,
		       const struct sink *r, struct err *e)
{
	uint64_t next = r->from;
	struct log_page page;
	bool past = false;
	int rc = log_reader_fetch(reader, UINT64_MAX, 0, 0, &page, e);

	if (!rc && page.committed + 1 < next)
		return err_set(e, ERR_REFUSED,
			       "the log of group %u ends with seq %" PRIu64
			       ", before the backup's %" PRIu64
			       ": the backup is from another cluster",
			       o->stamp->group, page.committed, o->stamp->seq);
	if (!rc && !next)
		next = page.first_index ? page.first_index : 1;
	while (!rc && !past) {
		rc = log_reader_fetch(reader, next, PAGE_ENTRIES, 0, &page, e);
		if (!rc && next < page.first_index && !r->from) {
			next = page.first_index;
			continue;
		}
		if (!rc && next < page.first_index)
			rc = log_gone(o, &page, e);
		if (!rc && page.count == 0 && next <= end)
			rc = err_set(e, ERR_REFUSED,
				     "the log of %s ends before seq %" PRIu64
				     "; repeat the command when that node has caught up",
				     log_reader_node(reader)->name, end);
		if (rc || page.count == 0)
			break;
		rc = apply_page(r, &page, &next, &past, e);
		if (!rc && cli_interrupted())
			rc = err_set(e, ERR_CLOSED, "interrupted");
	}
	return rc;
}

/* Starts with the nodes that are up to date: the log of one that is cut off just ends early. */
static int apply_log(const struct forward_options *o, const struct sink *r, struct err *e)
{
	const struct conf_node *nodes[CONF_NODES_MAX];
	struct log_reader reader;
	uint32_t n = 0;

	if (!o->cli->dry_run && cluster_await_quorum(o->cli, QUORUM_WAIT_MS, e))
		return e->code;
	struct cluster_view *view = cluster_look(o->cli, STATUS_MS, e);
	if (!view)
		return e->code;
	uint64_t end = cluster_committed(view, r->group);
	for (int current = 1; current >= 0; current--) {
		for (uint32_t i = 0; i < view->n; i++) {
			const struct group_status *g = node_group(&view->nodes[i], r->group);
			if ((g && g->committed >= end) == current)
				nodes[n++] = view->nodes[i].conf;
		}
	}
	log_reader_init(&reader, o->cli->client, r->group, nodes, n);
	reader.incarnation = o->stamp->incarnation;
	int rc = apply_pages(o, &reader, end, r, e);
	log_reader_done(&reader);
	cluster_view_free(view);
	return rc;
}

int forward_read(const struct forward_options *o, uint32_t group, forward_take *take, void *ctx,
		 struct err *e)
{
	const struct sink sink = {.group = group, .take = take, .ctx = ctx};

	return o->changes ? apply_file(o, &sink, e) : apply_log(o, &sink, e);
}

static int take_line(void *replay, const struct feed_line *line, bool *ret_past, struct err *e)
{
	return replay_line(replay, line, ret_past, e);
}

static const char *flag_of(const struct forward_options *o)
{
	return o->until.before ? "--before" : "--until";
}

/* The log is complete up to the time at which reading began. A feed proves no more than its last
 * timestamp, since its recorder may have stopped at any time after that. */
static int check_reach(const struct forward_options *o, const struct replay_state *s,
		       uint64_t begin_us, struct err *e)
{
	uint64_t reached_us = begin_us;
	char time[CLOCK_TEXT_BYTES];

	if (o->changes && moment_parse(o->stamp->made_at, &reached_us, NULL) != 0)
		reached_us = 0;
	if (s->reached_us > reached_us)
		reached_us = s->reached_us;
	if (o->until.time_us <= reached_us)
		return 0;
	clock_format_us(reached_us, time);
	if (!o->changes)
		return err_set(e, ERR_REFUSED, "%s is in the future; the time is now %s",
			       flag_of(o), time);
	return err_set(e, ERR_REFUSED,
		       "the feed of group %u (namespace %s) is known to be complete only up to %s, "
		       "which is before %s; add the later changes, or omit %s to restore "
		       "all that it has",
		       o->stamp->group, o->stamp->namespace, time, flag_of(o), flag_of(o));
}

/* ERR_REFUSED: the wanted end is before the backup. */
static int check_until(const struct forward_options *o, struct err *e)
{
	uint64_t made_us;

	if (o->until.seq && o->until.seq < o->stamp->seq + (o->until.before || o->until.tx))
		return err_set(e, ERR_REFUSED,
			       "the backup already includes changes up to seq %" PRIu64
			       ", which is after %s; use an older backup",
			       o->stamp->seq, flag_of(o));
	/* The backup's own time may come from a clock that ran ahead, too. */
	if (o->until.time_us && moment_parse(o->stamp->made_at, &made_us, NULL) == 0 &&
	    o->until.time_us < made_us && made_us <= clock_wall_us())
		return err_set(e, ERR_REFUSED,
			       "the backup was taken at %s, which is after %s; use an older backup",
			       o->stamp->made_at, flag_of(o));
	return 0;
}

int forward_make(const struct forward_options *o, struct forward *ret_forward, struct err *e)
{
	struct forward f = {.dir = ""};
	struct replay *r = NULL;
	struct local_agent *agent = NULL;
	const struct local_agent_options ao = {f.path, true, cli_interrupted};
	uint64_t begin_us = clock_wall_us();
	int rc = check_until(o, e);

	if (rc)
		return rc;
	rc = make_dir(&f, e);
	if (!rc)
		rc = copy(o->path, f.path, cli_interrupted, e);
	if (!rc && (rc = local_agent_start(&agent, &ao, e)) != 0)
		err_wrap(e, "cannot apply changes to the backup");
	if (!rc)
		rc = replay_new(&r, agent, o->stamp, &o->until, e);
	if (!rc)
		replay_note_losses(r, o->losses);
	const struct sink sink = {o->stamp->group, o->stamp->namespace_id, o->stamp->seq + 1,
				  take_line, r};
	if (!rc)
		rc = o->changes ? apply_file(o, &sink, e) : apply_log(o, &sink, e);
	if (!rc)
		rc = replay_finish(r, e);
	if (!rc) {
		replay_state(r, &f.state);
		rc = check_reach(o, &f.state, begin_us, e);
	}
	replay_free(r);
	local_agent_free(agent);
	if (rc)
		forward_done(&f);
	else
		*ret_forward = f;
	return rc;
}
