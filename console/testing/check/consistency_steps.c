/* The steps of the consistency run. They use two tables: `accounts`, whose rows are read back as
 * one text, "1=100 2=0", and `events`, whose rows the change feed must deliver. */
#include "console/testing/check/consistency.h"

#include "common/clock.h"
#include "common/json.h"
#include "console/testing/check/same_data.h"
#include "console/data/feed/change.h"
#include "console/data/feed/feed_line.h"
#include "console/data/feed/log_reader.h"
#include "console/cli/cli.h"

#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#define STATE \
	"SELECT group_concat(id || '=' || balance, ' ') FROM (SELECT * FROM accounts ORDER BY id)"
#define STATE_MAX 200
#define ADD_ONE "UPDATE accounts SET balance = balance + 1 WHERE id = 1"
#define EVENTS 10
#define FEED_MS 200 /* a feed waits so long for the next entry */

__attribute__((format(printf, 2, 3))) static void tell(struct consistency *c, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(c->detail, sizeof c->detail, fmt, ap);
	va_end(ap);
}

/* "n1, n2 and r1" */
static const char *names(const struct consistency *c, uint32_t n)
{
	static char text[200];
	size_t at = 0;

	for (uint32_t i = 0; i < n && at < sizeof text; i++)
		at += (size_t)snprintf(text + at, sizeof text - at, "%s%s",
				       i == 0	   ? ""
				       : i + 1 < n ? ", "
						   : " and ",
				       c->nodes[i]->name);
	return text;
}

static int create_namespace(struct consistency *c, struct err *e)
{
	char sql[SQL_NAMESPACE_MAX + 40];

	snprintf(sql, sizeof sql, "CREATE NAMESPACE %s", c->namespace);
	c->is_made = true;
	int rc = asker_write(c->first, sql, e);
	if (rc == ERR_AUTH) {
		c->is_made = false;
		return err_set(e, rc,
			       "the test needs its own namespace, and user '%s' may not create "
			       "one; run it as a writer or admin",
			       c->cli->conf->user);
	}
	if (!rc)
		rc = consistency_await_namespace(c, true, e);
	c->first->namespace = c->last->namespace = c->namespace;
	if (!rc)
		tell(c, "%s on %s", c->namespace, names(c, c->nodes_n));
	return rc;
}

static int create_tables(struct consistency *c, struct err *e)
{
	int rc = asker_write(c->first,
			     "CREATE TABLE accounts(id INTEGER PRIMARY KEY, balance "
			     "INTEGER NOT NULL)",
			     e);

	if (!rc)
		rc = asker_write(c->first,
				 "CREATE TABLE events(n INTEGER PRIMARY KEY, text "
				 "TEXT NOT NULL)",
				 e);
	if (!rc)
		tell(c, "accounts and events, in group %u", c->group);
	return rc;
}

/* Every node must read exactly this. Members are read first: from them the client learns how new
 * the replicas' answers have to be. */
static int expect(struct consistency *c, const char *state, struct err *e)
{
	char read[STATE_MAX];

	for (uint32_t i = 0; i < c->whole_n; i++) {
		const struct conf_node *node = c->nodes[i];
		int rc =
			asker_read(c->last, node, i < c->members_n ? SQL_LINEARIZABLE : SQL_SESSION,
				   STATE, read, sizeof read, e);
		/* The node lacks the table or namespace, although it had confirmed its creation. */
		if (rc == ERR_SQL || rc == ERR_NOT_FOUND)
			e->code = ERR_CORRUPT;
		if (rc)
			return err_wrap(e, "a read on %s", node->name);
		if (strcmp(read, state) != 0)
			return err_set(e, ERR_CORRUPT, "%s reads '%s' instead of '%s'", node->name,
				       read, state);
	}
	return 0;
}

static int write_and_read(struct consistency *c, struct err *e)
{
	int rc = asker_write(c->last, "INSERT INTO accounts VALUES(1, 100), (2, 0)", e);

	if (!rc)
		rc = expect(c, "1=100 2=0", e);
	if (!rc)
		tell(c, "written through %s, read on %s", c->last->node->name,
		     names(c, c->whole_n));
	return rc;
}

/* Moves 40 from one account to the other, in several requests. Nobody else may see anything of it
 * before the end. */
static int transfer(struct consistency *c, enum sql_step end, const char *before, struct err *e)
{
	int rc = asker_step(c->first, SQL_STEP_FIRST,
			    "UPDATE accounts SET balance = balance - 40 WHERE id = 1", e);

	if (!rc)
		rc = asker_step(c->first, SQL_STEP_NEXT,
				"UPDATE accounts SET balance = balance + 40 WHERE id = 2", e);
	if (!rc)
		rc = expect(c, before, e);
	return rc ? rc : asker_step(c->first, end, NULL, e);
}

/* Two transactions change the same row, and the first to commit must win. The second reads the row
 * before that commit and updates it afterwards, so it must get a conflict. */
static int collide(struct consistency *c, struct err *e)
{
	struct err refused = {0};
	int rc = asker_step(c->first, SQL_STEP_FIRST, ADD_ONE, e);

	if (!rc)
		rc = asker_step(c->last, SQL_STEP_FIRST,
				"SELECT balance FROM accounts WHERE id = 1", e);
	if (!rc)
		rc = asker_step(c->first, SQL_STEP_COMMIT, NULL, e);
	if (rc)
		return rc;
	rc = asker_step(c->last, SQL_STEP_NEXT, ADD_ONE, &refused);
	if (!rc)
		rc = asker_step(c->last, SQL_STEP_COMMIT, NULL, &refused);
	if (!rc)
		return err_set(e, ERR_CORRUPT,
			       "two transactions read and changed the same row, and both were "
			       "committed");
	if (rc != ERR_CONFLICT) {
		*e = refused;
		return rc;
	}
	tell(c, "the first to commit won");
	return 0;
}

/* A transaction that ends by itself, since the leader has changed, has done nothing and is begun
 * again. */
static bool begin_again(int rc, uint64_t deadline_ms)
{
	if (rc != ERR_CONFLICT || clock_mono_ms() >= deadline_ms || cli_interrupted())
		return false;
	cli_sleep_ms(50);
	return true;
}

static int commit(struct consistency *c, struct err *e)
{
	uint64_t deadline_ms = clock_mono_ms() + c->timeout_ms;
	int rc;

	do {
		rc = transfer(c, SQL_STEP_COMMIT, "1=100 2=0", e);
	} while (begin_again(rc, deadline_ms));
	if (!rc)
		rc = expect(c, "1=60 2=40", e);
	if (!rc)
		tell(c, "invisible before COMMIT, then visible on %s", names(c, c->whole_n));
	return rc;
}

static int roll_back(struct consistency *c, struct err *e)
{
	uint64_t deadline_ms = clock_mono_ms() + c->timeout_ms;
	int rc;

	do {
		rc = transfer(c, SQL_STEP_ROLLBACK, "1=60 2=40", e);
	} while (begin_again(rc, deadline_ms));
	if (!rc)
		rc = expect(c, "1=60 2=40", e);
	if (!rc)
		tell(c, "no changes visible on %s", names(c, c->whole_n));
	return rc;
}

static int conflict(struct consistency *c, struct err *e)
{
	uint64_t deadline_ms = clock_mono_ms() + c->timeout_ms;
	int rc;

	do {
		rc = collide(c, e);
	} while (begin_again(rc, deadline_ms));
	return rc ? rc : expect(c, "1=61 2=40", e);
}

/* --- the change feed --- */

struct feed {
	struct consistency *c;
	struct log_reader reader;
	struct change_printer *printer;
	uint64_t next; /* entry */
	int64_t came;  /* rows */
};

static void event_text(int64_t n, char *ret_text, size_t size)
{
	snprintf(ret_text, size, "event %" PRId64 " of %d", n, EVENTS);
}

static const char *namespace_name(void *ctx, uint64_t id)
{
	const struct feed *f = ctx;

	return id == f->c->namespace_id ? f->c->namespace : NULL;
}

/* Implements change_take: the line must be the next row that was written. */
static int take_line(void *ctx, struct slice text)
{
	struct feed *f = ctx;
	struct feed_line line;
	char wanted[40];

	if (feed_line_parse(text, &line, NULL))
		return ERR_CORRUPT;
	event_text(f->came + 1, wanted, sizeof wanted);
	bool right = line.op == FEED_INSERT && json_field_int(line.key, "n") == f->came + 1 &&
		     strcmp(json_field_text(line.after, "text"), wanted) == 0;
	feed_line_done(&line);
	f->came += right;
	return right ? 0 : ERR_CORRUPT;
}

static int write_events(struct consistency *c, struct err *e)
{
	char sql[120], text[40];
	int rc = 0;

	for (int64_t n = 1; !rc && n <= EVENTS; n++) {
		event_text(n, text, sizeof text);
		snprintf(sql, sizeof sql, "INSERT INTO events VALUES(%" PRId64 ", '%s')", n, text);
		rc = asker_write(n % 2 ? c->first : c->last, sql, e);
	}
	return rc;
}

static int take_page(struct feed *f, struct log_page *page, struct err *e)
{
	struct log_entry entry;
	int rc = 0;

	if (f->next < page->first_index)
		return log_reader_gone(&f->reader, f->next, page, e);
	while (!rc && (rc = log_page_next(page, &entry, e)) == 1) {
		f->next = entry.index + 1;
		rc = change_print(f->printer, &entry, e);
		if (rc == ERR_CORRUPT)
			return err_set(e, rc,
				       "the feed of %s returned something other than row %" PRId64
				       " of %d, at entry %" PRIu64 " of group %u",
				       log_reader_node(&f->reader)->name, f->came + 1, EVENTS,
				       entry.index, f->c->group);
	}
	return rc;
}

/* Reads on from where the feed is, until all rows have come. */
static int follow(struct feed *f, struct err *e)
{
	uint64_t deadline_ms = clock_mono_ms() + f->c->timeout_ms;
	struct log_page page;
	int rc = 0;

	while (f->came < EVENTS) {
		rc = log_reader_fetch(&f->reader, f->next, 1000, FEED_MS, &page, e);
		if (!rc)
			rc = take_page(f, &page, e);
		if (rc && !log_reader_may_return(rc))
			return rc;
		if (rc)
			cli_sleep_ms(FEED_MS);
		if (cli_interrupted())
			return err_set(e, ERR_REFUSED, "interrupted");
		if (clock_mono_ms() >= deadline_ms)
			return rc ? rc
				  : err_set(e, ERR_TIMEOUT,
					    "the feed of %s has returned %" PRId64
					    " of %d rows so far",
					    log_reader_node(&f->reader)->name, f->came, EVENTS);
	}
	return 0;
}

static int feed(struct consistency *c, struct err *e)
{
	struct feed f = {.c = c};
	struct change_options o = {
		.form = PRINT_JSON,
		.take = take_line,
		.ctx = &f,
		.scope = {.group = c->group,
			  .name = namespace_name,
			  .ctx = &f,
			  .namespace_id = c->namespace_id,
			  .table = "events"},
	};
	struct log_page page = {0};
	int rc = change_printer_new(&f.printer, &o, e);

	log_reader_init(&f.reader, c->cli->client, c->group, c->nodes, c->members_n);
	if (!rc)
		rc = log_reader_fetch(&f.reader, UINT64_MAX, 0, 0, &page, e);
	if (!rc) {
		f.next = page.committed + 1;
		rc = write_events(c, e);
	}
	if (!rc)
		rc = follow(&f, e);
	if (!rc)
		tell(c, "%d rows from the log of %s", EVENTS, log_reader_node(&f.reader)->name);
	log_reader_done(&f.reader);
	change_printer_free(f.printer);
	return rc;
}

/* --- the end --- */

static int compare(struct consistency *c, struct err *e)
{
	uint64_t index = 0;
	int rc =
		same_data(c->cli->client, c->nodes, c->nodes_n, c->group, c->timeout_ms, &index, e);

	if (rc == ERR_AUTH) {
		rc = expect(c, "1=61 2=40", e);
		tell(c, "only reread on %s: digests require an admin", names(c, c->whole_n));
	} else if (!rc) {
		tell(c, "entry %" PRIu64 " of group %u on %s", index, c->group,
		     names(c, c->nodes_n));
	}
	return rc;
}

static int drop_namespace(struct consistency *c, struct err *e)
{
	char sql[SQL_NAMESPACE_MAX + 40];

	snprintf(sql, sizeof sql, "DROP NAMESPACE %s", c->namespace);
	c->first->namespace = NULL;
	int rc = asker_write(c->first, sql, e);
	if (!rc)
		rc = consistency_await_namespace(c, false, e);
	if (!rc) {
		c->is_made = false;
		tell(c, "gone from %s", names(c, c->nodes_n));
	}
	return rc;
}

const struct consistency_step consistency_steps[] = {
	{"a namespace created on the first node is visible on all", create_namespace},
	{"tables are created in it", create_tables},
	{"rows written through the last node are read on all", write_and_read},
	{"a transaction of several requests is committed as a whole", commit},
	{"a rolled-back transaction leaves no changes", roll_back},
	{"of two transactions changing one row, one is refused", conflict},
	{"a change feed returns the written rows in order", feed},
	{"all nodes hold the same data at the same log entry", compare},
	{"the namespace is dropped, and gone from all nodes", drop_namespace},
	{0},
};
