#include "console/data/backup/replay.h"

#include "common/proto/logged_sql.h"
#include "common/clock.h"
#include "common/proto/loss.h"
#include "common/proto/replay_wire.h"
#include "console/data/feed/feed_record.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define COMMIT_CHANGES 20000
#define REPLACEMENT "\xef\xbf\xbd" /* U+FFFD */

struct replay {
	struct local_agent *agent;
	struct buf payload; /* of the current change */
	struct stamp backup;
	struct until until;
	bool found; /* a transaction that `until` names exactly */
	json_t *losses;
	struct replay_state state;
	bool started;	 /* a "start" was seen, or lines that do not need one */
	bool foreign;	 /* the current feed belongs to another namespace */
	bool past;	 /* the end was reached */
	uint64_t seq, n; /* last change of the last complete transaction */
	bool open;	 /* a transaction is incomplete: */
	uint64_t tx, open_seq, open_n, open_time_us, open_changes;
	uint64_t open_end; /* the seq of its last part; 0: it has only one entry */
	uint64_t uncommitted, reached_us;
	struct horizon horizon;
	/* The changes since the savepoint "perhaps" may be after the end. */
	bool perhaps;
	uint64_t perhaps_seq;	  /* the first of them */
	struct replay_state sure; /* the state before them */
};

int replay_new(struct replay **ret_replay, struct local_agent *agent, const struct stamp *backup,
	       const struct until *until, struct err *e)
{
	struct replay *r = calloc(1, sizeof *r);

	if (!r)
		return err_set(e, ERR_NOMEM, "no memory to apply changes");
	r->agent = agent;
	r->backup = *backup;
	r->until = *until;
	r->horizon = (struct horizon){.time_us = until->time_us, .now_us = clock_wall_us()};
	r->seq = r->state.covered = backup->seq;
	r->n = UINT64_MAX;
	buf_init(&r->payload, REPLAY_WIRE_BYTES_MAX);
	/* The changes may use sqlite_sequence although the backup lacks it: a temporary table,
	 * which the feed leaves out, may have created it. */
	int rc = local_agent_execute(agent,
				     "BEGIN; CREATE TABLE drover_counter(id INTEGER PRIMARY KEY "
				     "AUTOINCREMENT); DROP TABLE drover_counter",
				     e);
	if (rc)
		replay_free(r);
	else
		*ret_replay = r;
	return rc;
}

void replay_free(struct replay *r)
{
	if (!r)
		return;
	buf_done(&r->payload);
	free(r);
}

void replay_note_losses(struct replay *r, json_t *losses)
{
	r->losses = losses;
}

void replay_state(const struct replay *r, struct replay_state *ret_state)
{
	*ret_state = r->state;
	ret_state->reached_us = r->reached_us;
	ret_state->started = r->started;
}

static int take_back(struct replay *r, struct err *e)
{
	if (!r->open)
		return 0;
	r->open = false;
	return local_agent_execute(r->agent, "ROLLBACK TO change; RELEASE change", e);
}

static int finish_transaction(struct replay *r, struct err *e)
{
	int rc = local_agent_execute(r->agent, "RELEASE change", e);

	r->open = false;
	r->seq = r->state.seq = r->open_seq;
	r->n = r->open_n;
	r->state.time_us = r->open_time_us;
	r->state.transactions++;
	r->state.changes += r->open_changes;
	r->uncommitted += r->open_changes;
	if (rc || r->perhaps || r->uncommitted < COMMIT_CHANGES)
		return rc;
	r->uncommitted = 0;
	return local_agent_execute(r->agent, "COMMIT; BEGIN", e);
}

/* Keeps or discards the changes since the savepoint. */
static int settle(struct replay *r, bool in, struct err *e)
{
	if (!r->perhaps)
		return 0;
	r->perhaps = false;
	if (in)
		return local_agent_execute(r->agent, "RELEASE perhaps", e);
	r->state = r->sure;
	return local_agent_execute(r->agent, "ROLLBACK TO perhaps; RELEASE perhaps", e);
}

/* Called before a transaction begins: checks whether its time is after the end. */
static int look_at_time(struct replay *r, const struct feed_line *l, struct err *e)
{
	enum horizon_side side = horizon_look(&r->horizon, l->seq, l->time_us);
	int rc = 0;

	if (side == HORIZON_PAST) {
		r->past = true;
	} else if (side == HORIZON_PERHAPS && !r->perhaps) {
		r->sure = r->state;
		r->perhaps = true;
		r->perhaps_seq = l->seq;
		rc = local_agent_execute(r->agent, "SAVEPOINT perhaps", e);
	} else if (side == HORIZON_BEFORE) {
		if (!r->state.doubt_first)
			r->state.doubt_first = r->perhaps ? r->perhaps_seq : l->seq;
		r->state.doubt_last = l->seq;
		rc = settle(r, true, e);
	}
	return rc;
}

/* Records that nothing is missing up to seq. */
static void cover(struct replay *r, uint64_t seq)
{
	if (seq > r->state.covered)
		r->state.covered = seq;
}

static int check_gap(const struct replay *r, uint64_t begins, struct err *e)
{
	if (begins <= r->state.covered + 1)
		return 0;
	return err_set(e, ERR_REFUSED,
		       "changes are missing: there is a gap between seq %" PRIu64
		       " and seq %" PRIu64,
		       r->state.covered, begins);
}

static bool is_of_backup(const struct replay *r, const struct feed_line *l)
{
	if (l->namespace_id && r->backup.namespace_id)
		return l->namespace_id == r->backup.namespace_id;
	return l->namespace && strcasecmp(l->namespace, r->backup.namespace) == 0;
}

/* Checks whether the change continues the open transaction or begins the next one. */
static int begin_or_go_on(struct replay *r, const struct feed_line *l, struct err *e)
{
	bool same = r->open && l->seq == r->open_seq && l->tx == r->tx;
	uint64_t end = l->parts ? l->seq + l->parts - l->part : 0;

	if (r->open && end && end == r->open_end) {
		r->open_seq = l->seq;
		return 0;
	}
	if (same && l->n > r->open_n)
		return 0;
	/* The feed was interrupted here and resumed from an earlier position. */
	if (r->open &&
	    (same || l->seq < r->open_seq || (l->seq == r->open_seq && l->n <= r->open_n))) {
		int rc = take_back(r, e);
		if (rc)
			return rc;
	}
	if (r->open)
		return err_set(e, ERR_REFUSED,
			       "changes are missing: transaction %" PRIu64 " of seq %" PRIu64
			       " is incomplete",
			       r->tx, r->open_seq);
	int rc = look_at_time(r, l, e);
	if (rc || r->past)
		return rc;
	r->open = true;
	r->tx = l->tx;
	r->open_seq = l->seq;
	r->open_end = end;
	r->open_time_us = l->time_us;
	r->open_changes = 0;
	return local_agent_execute(r->agent, "SAVEPOINT change", e);
}

/* Whether a statement may add, remove, rename or retype a table or column. */
static bool changes_tables(struct slice sql)
{
	struct logged_sql s;

	logged_sql_read(sql, &s);
	return s.verb <= VERB_REDEFINE;
}

static int apply(struct replay *r, const struct feed_line *l, struct err *e)
{
	char label[200];

	snprintf(label, sizeof label, "change %" PRIu64 " of seq %" PRIu64 "%s%.80s%s", l->n,
		 l->seq, l->table ? ", in table " : "", l->table ? l->table : "",
		 l->table ? "," : "");
	r->state.changes_tables |= l->op == FEED_DDL && changes_tables(l->sql);
	if (l->op == FEED_DDL && !r->state.inexact_seq &&
	    !json_object_get(l->document, "sql_hex") &&
	    memmem(l->sql.p, l->sql.n, REPLACEMENT, sizeof REPLACEMENT - 1))
		r->state.inexact_seq = l->seq;
	buf_clear(&r->payload);
	int rc = feed_record_put(&r->payload, l, e);
	if (rc) {
		err_wrap(e, "change %" PRIu64 " of seq %" PRIu64, l->n, l->seq);
		return rc;
	}
	return local_agent_apply(r->agent, label, buf_slice(&r->payload), e);
}

/* A feed may be resumed in the middle of a transaction that has several entries. */
static bool spans_entries(const struct replay *r)
{
	return r->open && r->open_end;
}

/* The last entry of the line's transaction. */
static uint64_t last_entry(const struct feed_line *l)
{
	return l->seq + l->parts - l->part;
}

static bool is_named(const struct until *u, const struct feed_line *l)
{
	uint64_t first = l->parts ? l->seq + 1 - l->part : l->seq;

	if (!u->seq)
		return u->time_us && l->time_us == u->time_us + u->before;
	if (!u->tx && !u->before)
		return u->seq == last_entry(l);
	return first <= u->seq && u->seq <= last_entry(l) && (!u->tx || u->tx == l->tx);
}

static void note_loss(const struct replay *r, const struct feed_line *l)
{
	static const enum record_kind kinds[FEED_START] = {[FEED_INSERT] = RECORD_INSERT,
							   [FEED_UPDATE] = RECORD_UPDATE,
							   [FEED_DELETE] = RECORD_DELETE,
							   [FEED_DDL] = RECORD_TEXT,
							   [FEED_SEQUENCE] = RECORD_SEQUENCE};

	if (r->losses)
		loss_note(r->losses,
			  &(struct loss_change){l->tx, kinds[l->op],
						l->op == FEED_DDL ? l->sql : slice_str(l->table),
						NULL});
}

static int take_change(struct replay *r, const struct feed_line *l, struct err *e)
{
	uint64_t seq = spans_entries(r) ? r->open_seq : r->seq;
	int rc;

	if (l->seq < seq || (l->seq == seq && l->n <= (spans_entries(r) ? r->open_n : r->n)))
		return 0;
	bool named = is_named(&r->until, l);
	r->found |= named;
	if (named && r->until.tx)
		r->until.seq = last_entry(l);
	if (named ? r->until.before : r->until.seq && l->seq > r->until.seq) {
		r->past = true;
		return take_back(r, e);
	}
	rc = begin_or_go_on(r, l, e);
	if (!rc && r->past)
		return 0;
	if (!rc)
		rc = apply(r, l, e);
	if (rc)
		return rc;
	r->open_n = l->n;
	r->open_changes++;
	if (named)
		note_loss(r, l);
	r->past = named && r->until.tx && l->last;
	return l->last ? finish_transaction(r, e) : 0;
}

/* Begins a feed. A feed of another namespace says nothing about this one, not even that nothing has
 * changed. */
static int start(struct replay *r, const struct feed_line *l, struct err *e)
{
	int rc = spans_entries(r) ? 0 : take_back(r, e);

	if (!rc && l->cluster_id && strcmp(l->cluster_id, r->backup.cluster_id) != 0)
		rc = err_set(e, ERR_REFUSED,
			     "the feed is from cluster %.80s, but the backup is from %s",
			     l->cluster_id, r->backup.cluster_id);
	if (!rc && l->incarnation && r->backup.incarnation &&
	    l->incarnation != r->backup.incarnation)
		rc = err_set(e, ERR_REFUSED,
			     "the feed belongs to incarnation %" PRIu64 " of the cluster, the "
			     "backup to %" PRIu64 ": the cluster was rebuilt or recovered in "
			     "between; use a backup and a feed of the same incarnation",
			     l->incarnation, r->backup.incarnation);
	r->foreign = (l->namespace || l->namespace_id) && !is_of_backup(r, l);
	if (rc || r->foreign)
		return rc;
	if (l->table)
		return err_set(e, ERR_REFUSED,
			       "the feed was restricted to table %s, so changes to other tables "
			       "are missing",
			       l->table);
	r->started = true;
	return check_gap(r, l->seq + 1, e);
}

int replay_line(struct replay *r, const struct feed_line *l, bool *ret_past, struct err *e)
{
	int rc = 0;

	*ret_past = r->past;
	if (r->past || (l->group != r->backup.group))
		return 0;
	if (l->op == FEED_START)
		return start(r, l, e);
	if (r->foreign)
		return 0;
	if (!r->started)
		rc = check_gap(r, l->seq, e);
	if (rc)
		return rc;
	r->started = true;
	/* An entry with changes may continue on the next line. All other lines mean that their
	 * entry is complete. */
	bool change = l->op < FEED_START;
	cover(r, l->seq - (change && l->seq > 0));
	if (l->time_us > r->reached_us)
		r->reached_us = l->time_us - (change && !l->last);
	if (change && is_of_backup(r, l)) {
		rc = take_change(r, l, e);
	} else if (r->open && l->seq >= (r->open_end ? r->open_end : r->open_seq) && !change) {
		rc = err_set(e, ERR_REFUSED,
			     "changes are missing: transaction %" PRIu64 " of seq %" PRIu64
			     " is incomplete",
			     r->tx, r->open_seq);
	} else if (r->until.seq && l->seq > r->until.seq) {
		r->past = true;
	}
	*ret_past = r->past;
	return rc;
}

int replay_finish(struct replay *r, struct err *e)
{
	int rc = take_back(r, e);

	if (!rc)
		rc = settle(r, false, e);
	if (!rc)
		rc = local_agent_query(r->agent, "COMMIT", NULL, e);
	if (!rc && r->until.seq && !r->past && r->state.covered < r->until.seq)
		rc = err_set(e, ERR_REFUSED,
			     "the changes are complete only up to seq %" PRIu64
			     ", not up to %" PRIu64,
			     r->state.covered, r->until.seq);
	if (!rc && r->until.tx && !r->found)
		rc = err_set(
			e, ERR_REFUSED,
			"namespace %s has no transaction %s; check the position, or give a time",
			r->backup.namespace, until_text(&r->until).text);
	return rc;
}
