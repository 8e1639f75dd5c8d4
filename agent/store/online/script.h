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

#include "common/proto/sql.h"

#define SCRIPT_NAME_MAX 512

enum script_kind {
	SCRIPT_UNKNOWN, /* not allowed in a script */
	SCRIPT_UNRELATED,
	SCRIPT_CREATE_INDEX,
	SCRIPT_DROP_INDEX,
	SCRIPT_RENAME_INDEX,
	SCRIPT_CREATE_TABLE,
	SCRIPT_DROP_TABLE,
	SCRIPT_ALTER_TABLE,
	SCRIPT_DROP_COLUMN,
	SCRIPT_REPLACE,	 /* the text of a table (schema/replace.h) */
	SCRIPT_SEQUENCE, /* a write to sqlite_sequence */
	SCRIPT_INSERT,
	SCRIPT_UPDATE,
	SCRIPT_DELETE,
	SCRIPT_CHECK,
	SCRIPT_VACUUM,
};

/* *ret_name: the table that the statement concerns, or the index that it drops; "" if none. */
enum script_kind script_kind_of(struct slice text, char ret_name[SCRIPT_NAME_MAX]);
/* The name of the index that a SCRIPT_CREATE_INDEX creates; "" if it is too long. */
void script_index_of(struct slice text, char ret_name[SCRIPT_NAME_MAX]);

struct script {
	char table[SCRIPT_NAME_MAX];
	struct slice statements; /* borrowed; read them with rd_bytes() */
	bool vacuums;		 /* it has no table */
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

/* Whether the text is a plain VACUUM. */
bool script_is_vacuum(struct slice text);
/* Finds the table whose rows a request would index or copy. false: there is none, or the request
 * does other things too. */
bool script_find_table(const struct sql_request *q, char ret_name[SCRIPT_NAME_MAX]);

#endif
