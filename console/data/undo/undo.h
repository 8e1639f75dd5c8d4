/* Reverses one committed transaction while the database is in use.
 *
 *   undo_original.c  reads the transaction and its old values into a plan
 *   undo_later.c     follows each row through the rest of the log, and finds the conflicts
 *   undo_batches.c   sends the plan to the leader (agent/store/undo/undo_batch.h)
 *
 * Every row from the log or the backup is first brought to its table's current shape
 * (logged_rows.h), so the plan and the batches know only current names and formats.
 *
 * Invariants:
 *   - A batch commits only after the log has been read up to the point at which its rows were
 *     locked, and has shown nothing new about them. The current values are never compared.
 *   - The log is read without a gap, and from one incarnation.
 *   - A schema change of its tables while it runs ends it, before another batch commits.
 *   - Nothing is stored but the changed rows. The client id and sequence number of a batch say
 *     which transaction it undoes, so a repeated or concurrent run finds in the log what is done.
 *
 * After any failure, the batches that have committed stay, and another run does the rest.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_UNDO_UNDO_H
#define DROVER_CONSOLE_DATA_UNDO_UNDO_H

#include "common/proto/account.h"
#include "common/proto/tx_position.h"
#include "console/data/repository/full_log.h"
#include "console/data/undo/plan.h"
#include "console/text/progress.h"

struct undo {
	/* Set by the caller: */
	struct cli *cli; /* connected; its flag "table" selects tables */
	const char *scratch;
	struct tx_position position; /* becomes that of the transaction's beginning */
	uint64_t incarnation;	     /* 0: the current one */

	/* From undo_open(): */
	char namespace[SQL_NAMESPACE_MAX], user[ACCOUNT_MAX];
	uint64_t namespace_id, time_us;
	bool sharded;	      /* it is a user shard, or has some */
	bool merges;	      /* replicas may have offline writes for it */
	bool logs_old_values; /* the namespace currently logs old values */
	bool from_backup;     /* some old values were read from the backup */
	bool atomic;	      /* one batch holds all that is pending */
	struct undo_tables tables;
	struct undo_plan *plan;
	/* After a refusal: the NUL-terminated names of the tables that the transaction dropped, and
	 * whether another schema change is the reason. */
	struct buf dropped;
	bool alters;
	bool recreated; /* one of those tables exists again */

	/* Private: */
	struct full_log log;
	struct change_walk *walk;
	struct undo_history history;
	uint64_t history_seq; /* the next entry to add to it; 0: it is not being read yet */
	uint32_t statements;  /* before the current change, in its transaction */
	struct progress progress;
	struct tx_position end; /* of the transaction */
	uint64_t next_seq;	/* the first entry that undo_later.c has not read */
	uint64_t client, transactions, commits;
	int64_t batch_first, batch_last; /* range of ids of the rows in the open batch */
	bool batch_outdated;		 /* a later transaction has affected one of them */
	struct buf key, old, new, later, response;
};

/* Makes the plan, and changes nothing. ERR_REFUSED: it cannot be undone. Call undo_done() in any
 * case. */
int undo_open(struct undo *u, const char *namespace, struct err *e);
/* Carries out the plan. Afterwards no row is pending. */
int undo_run(struct undo *u, struct err *e);
void undo_done(struct undo *u);

/* Private: */

#define UNDO_FINAL 0 /* in undo_row.obstacles: a conflict that no other undo can resolve */
/* A batch's client id begins with UNDO_CLIENT, and its sequence number with undo_tag(). */
#define UNDO_CLIENT 0x756e646full
#define UNDO_CLIENT_SHIFT 32
#define UNDO_TAG_SHIFT 24
uint64_t undo_tag(struct tx_position p);
/* Where the change's transaction begins. */
struct tx_position undo_position_of(const struct change_line *l);
/* Passes the namespace's changes in these entries to take(), which may be NULL. */
int undo_read_log(struct undo *u, uint64_t first, uint64_t last, change_take_line *take, void *ctx,
		  struct err *e);
/* Starts following a table through the schema changes that come after the change `l`. */
struct undo_walk undo_walk_of(const struct undo *u, const struct change_line *l,
			      struct slice table);
/* Replaces *b by the known cells. Call undo_store() afterwards, which checks the buffers. */
struct slice undo_encode(struct buf *b, const struct undo_table *t, const struct undo_cell *row);
int undo_store(struct undo *u, const struct undo_row *row, struct err *e);

/* Reads the transaction, and the schema changes up to the entry `latest`. */
int undo_read_original(struct undo *u, uint64_t latest, struct err *e);
/* Completes the plan's rows and adds their claims, the index entries by which later changes find
 * them (plan.h). */
int undo_complete_original(struct undo *u, struct err *e);
/* Claims the keys of a row, after undo_plan_cells(). */
int undo_add_claims(struct undo *u, const struct undo_row *row, struct err *e);
/* Reads on up to this entry. */
int undo_read_later(struct undo *u, uint64_t seq, struct err *e);
/* Checks that the leader would accept a batch. Returns its latest entry. */
int undo_probe(struct undo *u, uint64_t *ret_seq, struct err *e);
/* Sets `atomic`, and if so, finds the blocked rows with a batch that is rolled back. */
int undo_rehearse(struct undo *u, struct err *e);

#endif
