/* Makes foreign keys compare as their columns do, where SQLite's comparison is stricter
 * (references.h).
 *
 * SQLite still enforces every foreign key, and values that it finds equal are also equal by the
 * column's collation. But it overlooks that 'KÖLN' refers to 'Köln', and that 'Koln' changes when
 * it becomes 'KOLN'. The writer makes up for that around each statement, for all protocols:
 *
 *   - When a parent's key goes away, the preupdate hook looks up the overlooked children. After the
 *     statement they get the key's action, unless they have been deleted or changed meanwhile.
 *     So an AFTER trigger of the parent still sees them.
 *   - A statement that SQLite refuses may be right. It is run again with SQLite's checks deferred,
 *     and their result is discarded.
 *   - SQLite only counts violations, so removing an overlooked child cancels out a real one. The
 *     hook therefore notes the values of all foreign keys, also of integers. They are checked here
 *     if a collated key has lost a row, or if SQLite's result was discarded.
 *
 * Invariant: a request that succeeds leaves no new orphan. Where a key cannot be checked here, as
 * on a generated column of SQLite's, SQLite's refusal stands. Only rows reach the log, so tables
 * and followers of any version need nothing.
 *
 * Bounds: 1 GiB of children that await their action. Beyond 64 MiB of noted values, whole tables
 * are checked instead.
 *
 * Threads: the writer's.
 */
#ifndef DROVER_AGENT_STORE_RUN_FOREIGN_H
#define DROVER_AGENT_STORE_RUN_FOREIGN_H

#include "agent/store/run/run.h"
#include "agent/store/schema/relations.h"

struct foreign;

/* Runs a writing statement through step(), once or twice, and completes its foreign keys. The
 * capture must be on. After an error, the caller undoes the request; in a script for each row the
 * statement has been undone. */
int foreign_write(struct run *run, struct statement *st, run_step *step, struct err *e);
/* For a write inside a statement (nested.h). If it fails with SQLite's `result`, foreign_cut()
 * forgets its changes. false: the failure may be wrong, so the statement must run again. `f` may be
 * NULL. */
struct foreign_mark {
	size_t checks_len, actions_len, departures_len;
};
struct foreign_mark foreign_mark(const struct foreign *f);
bool foreign_cut(struct foreign *f, const struct foreign_mark *mark, int result);
/* Call it before the schema's tables are freed. `f` may be NULL. */
void foreign_schema_changed(struct foreign *f);
/* Call it after the request's last statement, with its status. It makes the checks that were
 * deferred, and frees run->foreign. Returns `code` or a new error. */
int foreign_end(struct run *run, int code, struct err *e);

#endif
