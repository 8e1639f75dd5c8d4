/* The snapshots of transactions: frozen states of a namespace. An isolated transaction
 * (SQL_SNAPSHOT) has one on any node.
 *
 * A snapshot is a read transaction on a connection of its own, so it needs neither the store's
 * thread nor leadership. Its first step freezes what SQLite has committed; the caller waits until
 * that is new enough. Every answer's index is the namespace's newest entry in the snapshot.
 *
 * A step may carry the rows that its transaction has written (nonlocking.h) in its `context`. They
 * go into an overlay (overlay.h), on which all later queries run. Rows of tables that the snapshot
 * lacks are dropped.
 *
 * A snapshot ends with ROLLBACK, with the client's next one, or by the time limits of transactions.
 * Its steps then get ERR_CONFLICT. Bounds: transactions.open_max snapshots, and FROZEN_SPARE_MAX
 * idle connections for reuse.
 *
 * A transaction at the native protocol's isolation level owns its snapshot (view.h), which then has
 * no limits of its own. Any thread may read it until the transaction writes or ends. If one is
 * doing so at that moment, it ends the snapshot when it has finished.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_STORE_TRANSACTION_FROZEN_H
#define DROVER_AGENT_STORE_TRANSACTION_FROZEN_H

#include "agent/store/base/options.h"
#include "agent/store/base/request.h"

#define FROZEN_SPARE_MAX 32
/* Each snapshot has files open. From this many on, new ones are refused while the databases' share
 * of file descriptors is used up. */
#define FROZEN_CROWDED_MAX 1000

struct frozen_list;

int frozen_list_new(struct frozen_list **ret, struct store *s, struct err *e);
void frozen_list_free(struct frozen_list *l); /* waits for running steps; NULL is fine */
void frozen_set_limits(struct frozen_list *l, const struct store_options *o);
/* Ends the snapshots whose time is up, and closes connections that are no longer used. */
void frozen_expire(struct frozen_list *l);
uint32_t frozen_count(struct frozen_list *l);

bool store_frozen_exists(struct store *s, const struct sql_request *q);
/* Whether a new snapshot should wait, because a checkpoint needs a moment without any. An `urgent`
 * one waits only while the WAL is being restarted. */
bool store_frozen_must_wait(struct store *s, uint64_t ns, bool urgent);
/* Answers a FIRST or NEXT step in *r. false: it needs more than ms_max (0: no limit of its own),
 * and can be repeated. */
bool store_frozen_read(struct store *s, uint64_t ns, struct store_request *r, uint32_t ms_max,
		       uint64_t *ret_index);
/* Answers a NEXT step that reads several snapshots, without the transaction's own rows. Returns the
 * index for the response. */
struct attached;
uint64_t store_frozen_read_attached(struct store *s, const struct attached *a,
				    struct store_request *r);
/* Keeps a snapshot from going idle while its client receives a result. With `ageless`, the time
 * since it was last used does not count against total_ms either. */
void store_frozen_keep(struct store *s, uint64_t client, uint64_t number, bool ageless);
void store_frozen_end(struct store *s, uint64_t client, uint64_t number);

/* For the store's thread. Takes a snapshot of what SQLite has committed, which the namespace has
 * already counted among its views. */
struct frozen;
struct namespace;
int frozen_own(struct namespace *ns, uint64_t client, uint64_t number, struct frozen **ret,
	       struct err *e);
void frozen_disown(struct frozen_list *l, struct frozen *f);
uint64_t frozen_used_ms(struct frozen_list *l, const struct frozen *f); /* by any thread */
/* As reader_view_execute(), on the snapshot that the step's transaction owns. ERR_REFUSED: another
 * thread is reading it, or there is none. */
int frozen_read_owned(struct frozen_list *l, uint64_t ns, struct store_request *r, uint32_t ms_max,
		      bool *ret_writes, struct err *e);

/* Whether this step only reads such a snapshot, so that the store's thread is not needed. */
bool store_transaction_lends(struct store *s, uint64_t ns, const struct sql_request *q);
/* Responds to such a step as store_execute() would. false: the step needs store_execute(), because
 * it would write, the transaction has moved on, or ms_max (0: the limit of any statement) was too
 * short. */
bool store_transaction_read(struct store *s, uint64_t ns, struct store_request *r, uint32_t ms_max);

#endif
