/* Keeps out of the log what the SQLite library of some member could not apply.
 *
 * Definitions travel as text, so each is checked before the leader runs it
 * (common/sqlite/dialect.h). gate_rows.h does the same for values that followers must parse. The
 * store only finds out what is needed; its sqlite_gate knows the members
 * (agent/members/sqlite_versions.h). A store without one accepts everything. Restores and imports
 * are checked like any other request.
 *
 * Errors: ERR_UNSUPPORTED, and nothing was changed.
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_SCHEMA_GATE_H
#define DROVER_AGENT_STORE_SCHEMA_GATE_H

#include "agent/store/base/request.h"
#include "agent/store/schema/schema.h"
#include "agent/store/sqlite/connection.h"
#include "common/sqlite/need.h"

/* Call it before a statement runs whose text will be logged. */
int gate_admit(const struct sqlite_gate *gate, struct schema *s, const struct store_request *r,
	       const struct statement *st, struct err *e);
/* The same for a statement that replaces a table's text (replace.h). */
int gate_admit_replacement(const struct sqlite_gate *gate, const struct store_request *r,
			   struct slice text, struct err *e);
/* Call it after columns were added to a table, from `first` on; -1: only the last. Each node reads
 * their defaults for the existing rows itself, so these must not depend on the version while the
 * members have different ones. The caller undoes the change after an error. */
int gate_admit_added(const struct sqlite_gate *gate, struct connection *c, const char *table,
		     int first, struct err *e);
/* Reports what a statement needs, after it has run here or was applied from the log. */
void gate_used(const struct sqlite_gate *gate, struct slice sql);
/* Call it when applying a logged statement has failed. If this library lacks something that the
 * statement needs, *e then says so. */
void gate_explain(struct slice sql, struct err *e);

/* Checks that this library can write to a file that was just opened, and reports what its
 * definitions need. */
int gate_open(const struct sqlite_gate *gate, struct connection *c, struct err *e);

#endif
