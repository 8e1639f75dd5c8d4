/* Collects the tables in which some transactions have removed or overwritten data.
 *
 * A restore does this for the transactions that its --until names exactly, since a user who gives
 * the position or time of an accident wants the state before it.
 *
 * The result is a JSON object, {"orders": {"loss": an enum loss, "tx": 2}}, with
 * the first transaction that caused each table's worst loss.
 *
 * Threads: one for each object.
 */
#ifndef DROVER_COMMON_PROTO_LOSS_H
#define DROVER_COMMON_PROTO_LOSS_H

#include "common/json.h"
#include "common/proto/table_event.h"

/* After the last two, the table has no rows. */
enum loss { LOSS_NONE, LOSS_UPDATED, LOSS_DELETED, LOSS_ALTERED, LOSS_TRUNCATED, LOSS_DROPPED };

struct loss_change {
	uint64_t tx;	       /* in its entry */
	enum record_kind kind; /* all but INSERT, UPDATE, DELETE and TEXT are ignored */
	struct slice text;     /* the table of a row, or the statement */
	/* NULL for a change feed, which has no table events. */
	const struct logged_statement *statement;
};

/* Call it in log order. */
void loss_note(json_t *losses, const struct loss_change *c);

#endif
