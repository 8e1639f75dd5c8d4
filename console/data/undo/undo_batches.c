/* Sends the plan in batches, the transaction's last change first.
 *
 * A row may be blocked only because one that it depends on is in another batch. So blocked rows are
 * sent again, in alternating directions, for as long as that helps. The last pass has batches that
 * are as large as possible, for rows that can only change together.
 */
#include "console/data/undo/undo.h"

#include "common/clock.h"
#include "console/cli/cli.h"

#include <inttypes.h>
#include <stdlib.h>

#define BATCH_ROWS 1000
#define BATCH_BYTES (1u << 20)
#define JOINT_BYTES (8u << 20)
#define PACED_ROWS 50 /* a slow batch is halved, but not below this */
#define SLOW_MS 50
#define FAILURES_MAX 10 /* in a row, such as lost leaders */
#define TIMEOUT_MS 60000
#define OUTDATED_MAX 1000 /* batches in a row */

enum pass_kind { PASS_REHEARSAL, PASS_PACED, PASS_JOINT };

struct pass {
	struct undo *u;
	enum pass_kind kind;
	bool forward;
	int64_t at; /* the last row of the last batch */
	size_t rows_max;
	unsigned failures, outdated;
	uint64_t done, total;
	/* The current batch: */
	struct buf changes, refusals;
	size_t n, refused_n;
	int64_t ids[UNDO_CHANGES_MAX];
};

static int send_step(struct undo *u, enum sql_step step, struct slice changes,
		     struct sql_answer *ret_answer, struct err *e)
{
	const struct value params[] = {value_int((int64_t)u->namespace_id), value_blob(changes)};
	struct sql_request q = {.client = u->client};
	const struct client_request r = {
		.namespace = u->namespace,
		.mode = SQL_WRITE,
		.level = SQL_LINEARIZABLE,
		.timeout_ms = changes.n || step == SQL_STEP_COMMIT ? TIMEOUT_MS : 0,
		.step = step,
		.passed_on = &q};
	struct buf statement;

	buf_init(&statement, SQL_REQUEST_BYTES_MAX);
	if (step == SQL_STEP_FIRST) {
		sql_request_add(&(struct sql_writer){.b = &statement}, slice_str(UNDO_STATEMENT),
				params, 2);
		q.statements = buf_slice(&statement);
		q.statements_n = 1;
		u->transactions++;
	}
	if (step == SQL_STEP_COMMIT)
		q.sequence = undo_tag(u->position) << UNDO_TAG_SHIFT | ++u->commits;
	q.transaction = u->transactions;
	buf_clear(&u->response);
	int rc = buf_ok(&statement)
			 ? client_wait(u->tables.caller, &r, &u->response, ret_answer, e)
			 : err_set(e, ERR_LIMIT, "a row is larger than a request can hold");
	buf_done(&statement);
	return rc;
}

/* If that fails, the transaction has ended anyway, or will with the connection. */
static void roll_back(struct undo *u)
{
	send_step(u, SQL_STEP_ROLLBACK, slice_str(""), &(struct sql_answer){0}, &(struct err){0});
}

int undo_probe(struct undo *u, uint64_t *ret_seq, struct err *e)
{
	struct sql_answer answer = {0};
	int rc = ERR_CONFLICT;

	for (int tries = 0; rc == ERR_CONFLICT && tries < 2 && !cli_interrupted(); tries++)
		rc = send_step(u, SQL_STEP_FIRST, slice_str(""), &answer, e);
	*ret_seq = answer.index;
	if (rc == ERR_CONFLICT) /* the request has reached no leader */
		rc = e->code = ERR_TIMEOUT;
	else
		roll_back(u);
	if (rc == ERR_SQL && e->detail.reason == REASON_SYNTAX)
		return err_set(
			e, ERR_REFUSED,
			"the leader runs a release before 0.4.0; run 'drover upgrade' first");
	return cli_interrupted() ? err_set(e, ERR_CLOSED, "interrupted") : rc;
}

static void add_change(struct pass *p, const struct undo_row *row)
{
	const struct undo_table *t = row->table;
	struct undo_change c = {row->verb, slice_str(t->name), row->key, row->old, {0}};

	if (row->verb == UNDO_UPDATE) {
		undo_plan_cells(row);
		for (uint32_t i = 0; i < t->width; i++)
			t->old[i].known = t->new[i].known;
		c.cells = undo_encode(&p->u->old, t, t->old);
		c.timestamps = buf_slice(&t->timestamps);
		p->changes.failed |= !buf_ok(&p->u->old);
	}
	undo_change_put(&p->changes, &c);
	p->ids[p->n++] = row->id;
}

static int fill_batch(struct pass *p, struct err *e)
{
	size_t bytes_max = p->kind == PASS_PACED ? BATCH_BYTES : JOINT_BYTES;
	struct undo_row row = {.id = p->at};
	struct undo *u = p->u;
	int found = 0;

	buf_clear(&p->changes);
	for (p->n = 0; p->n < p->rows_max && p->changes.len < bytes_max; add_change(p, &row)) {
		found = (p->forward ? undo_plan_next
				    : undo_plan_previous)(u->plan, UNDO_OPEN_STATES, &row, e);
		if (found != 1)
			break;
	}
	u->batch_first = p->forward ? p->at + 1 : row.id;
	u->batch_last = p->forward ? row.id : p->at - 1;
	u->batch_outdated = false;
	if (found < 0)
		return found;
	return buf_ok(&p->changes) ? 0 : err_set(e, ERR_NOMEM, "no memory for a batch");
}

/* Makes the changes, which locks their rows, and then reads the log up to there. */
static int open_batch(struct pass *p, struct err *e)
{
	struct undo *u = p->u;
	struct sql_answer answer;
	struct sql_result rows;

	if (send_step(u, SQL_STEP_FIRST, buf_slice(&p->changes), &answer, e))
		return e->code;
	/* Index 0 is an early answer, which may depend on entries that are not committed yet. */
	u->batch_outdated = answer.index == 0;
	if (!sql_first_rows(&answer, &rows) || rows.columns_n != 2 || rows.rows_n > p->n)
		return err_set(e, ERR_PROTOCOL, "the leader's response is malformed");
	p->refused_n = rows.rows_n;
	buf_clear(&p->refusals);
	buf_append(&p->refusals, rows.values.p, rd_left(&rows.values));
	if (!buf_ok(&p->refusals))
		return err_set(e, ERR_NOMEM, "no memory for a batch");
	log_reader_prefer(&u->log.nodes, caller_last_node(u->tables.caller));
	return undo_read_later(u, answer.index, e);
}

static int record_batch(struct pass *p, struct err *e)
{
	struct rd refusals = rd_of(buf_slice(&p->refusals));
	struct value refused = value_get(&refusals);
	struct undo_plan *plan = p->u->plan;
	int rc = 0;

	for (size_t i = 0; i < p->n && !rc; i++) {
		if (refused.type == VALUE_INT && refused.i == (int64_t)i) {
			rc = undo_plan_settle(plan, p->ids[i], UNDO_BLOCKED, value_get(&refusals).s,
					      e);
			refused = value_get(&refusals);
		} else if (p->kind != PASS_REHEARSAL) {
			rc = undo_plan_settle(plan, p->ids[i], UNDO_DONE, slice_str(""), e);
			p->done++;
		}
	}
	p->at = p->ids[p->n - 1];
	p->failures = p->outdated = 0;
	return rc;
}

/* A smaller batch holds its locks for less time, and is less likely to be outdated. */
static void pace(struct pass *p, uint64_t took_ms)
{
	if (p->u->batch_outdated || (took_ms > SLOW_MS && p->rows_max >= 2 * PACED_ROWS))
		p->rows_max = (p->rows_max + 1) / 2;
	else if (took_ms <= SLOW_MS || p->rows_max < PACED_ROWS)
		p->rows_max += p->rows_max / 2 + 1;
	if (p->rows_max > BATCH_ROWS)
		p->rows_max = BATCH_ROWS;
}

static int catch_up(struct undo *u, struct err *e)
{
	uint64_t latest;

	return undo_probe(u, &latest, e) ? e->code : undo_read_later(u, latest, e);
}

/* If the table was altered meanwhile, the log has the better explanation. */
static int recover(struct pass *p, struct err *e)
{
	struct err failure = *e;

	if (failure.code != ERR_UNKNOWN_OUTCOME && catch_up(p->u, e))
		return e->code;
	*e = failure;
	return e->code == ERR_CONFLICT && ++p->failures < FAILURES_MAX ? 0 : e->code;
}

static int send_batch(struct pass *p, struct err *e)
{
	struct undo *u = p->u;
	uint64_t began_ms = clock_mono_ms();
	int rc = open_batch(p, e);

	if (rc || u->batch_outdated || p->kind == PASS_REHEARSAL || p->refused_n == p->n)
		roll_back(u);
	else
		rc = send_step(u, SQL_STEP_COMMIT, slice_str(""), &(struct sql_answer){0}, e);
	if (rc)
		return recover(p, e);
	if (p->kind == PASS_PACED)
		pace(p, clock_mono_ms() - began_ms);
	if (!u->batch_outdated)
		return record_batch(p, e);
	return ++p->outdated < OUTDATED_MAX ? 0
					    : err_set(e, ERR_BUSY,
						      "other clients keep changing its rows; try "
						      "again when they write less");
}

/* Returns 1 if it has undone anything. */
static int run_pass(struct undo *u, enum pass_kind kind, bool forward, struct err *e)
{
	struct undo_counts counts;
	int rc = undo_plan_count(u->plan, NULL, &counts, e);

	if (rc || (rc = catch_up(u, e)))
		return rc;
	struct pass *p = calloc(1, sizeof *p);
	if (!p)
		return err_set(e, ERR_NOMEM, "no memory for a batch");
	p->u = u;
	p->kind = kind;
	p->forward = forward;
	p->at = forward ? 0 : INT64_MAX;
	p->rows_max = kind == PASS_PACED ? PACED_ROWS : UNDO_CHANGES_MAX;
	p->total = counts.states[UNDO_PENDING] + counts.states[UNDO_BLOCKED];
	buf_init(&p->changes, SIZE_MAX);
	buf_init(&p->refusals, SIZE_MAX);
	while (!rc && !(rc = fill_batch(p, e)) && p->n) {
		progress_tell(&u->progress, "%" PRIu64 " rows to go", p->total - p->done);
		rc = cli_interrupted() ? err_set(e, ERR_CLOSED, "interrupted") : send_batch(p, e);
	}
	progress_end(&u->progress);
	rc = rc ? rc : p->done > 0;
	buf_done(&p->changes);
	buf_done(&p->refusals);
	free(p);
	return rc;
}

int undo_rehearse(struct undo *u, struct err *e)
{
	struct undo_counts counts;

	if (undo_plan_count(u->plan, NULL, &counts, e))
		return e->code;
	u->atomic = counts.states[UNDO_PENDING] <= BATCH_ROWS && counts.bytes <= BATCH_BYTES;
	return u->atomic ? run_pass(u, PASS_REHEARSAL, false, e) : 0;
}

int undo_run(struct undo *u, struct err *e)
{
	int rc = u->atomic ? 0 : 1;

	for (bool forward = false; rc == 1; forward = !forward)
		rc = run_pass(u, PASS_PACED, forward, e);
	if (!rc)
		rc = run_pass(u, PASS_JOINT, false, e);
	return rc < 0 ? rc : 0;
}
