/* The statements of a schema change that decide the contents of one table and its indexes.
 *
 * A script is made from the texts of the change's log entry, and is encoded as a series of byte
 * strings: the table's name, then the statements. Statements that do not concern rows (triggers,
 * views) are left out. It also has the leader's checks, queries that fail if a row is not
 * acceptable, which are not in the log.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_STORE_ONLINE_SCRIPT_H
#define DROVER_AGENT_STORE_ONLINE_SCRIPT_H

#include "common/proto/logged_sql.h"
#include "common/proto/sql.h"

struct script {
	char table[LOGGED_NAME_BYTES];
	struct slice statements; /* borrowed; read them with rd_bytes() */
	bool vacuums;		 /* a VACUUM, which names no table */
	bool builds;		 /* it has something to prepare */
	bool copies;		 /* false: it only adds indexes to the rows as they are */
	bool has_checks;
	bool keeps_indexes; /* it copies, and uses the table's old indexes */
	/* Each resulting row depends only on the old row with the same rowid. Only then can rows
	 * that change during the preparation be converted again. */
	bool by_row;
};

/* false: it is malformed, or has an unknown statement. */
bool script_decode(struct script *s, struct slice encoded);
/* Encodes the script of a log entry that may lack its END. false: the entry has rows, or more than
 * one transaction. */
bool script_encode(struct buf *b, const char *table, struct slice payload);
/* Whether the entry's script is this one, apart from checks. */
bool script_matches(const struct script *s, struct slice payload);
/* Whether a statement has the name of this column. */
bool script_mentions(const struct script *s, const char *column);

#endif
