/* A store rig whose stores change tables online and rewrite their files, with real workers.
 *
 * The test plays the node: it passes scripts to the stores, flushes when a worker asks for it, and
 * serves the log. Tables of ONLINE_RIG_ROWS rows count as large.
 *
 * Threads: the test's. There is one such rig at a time.
 */
#ifndef DROVER_TESTS_UNIT_KITS_ONLINE_RIG_H
#define DROVER_TESTS_UNIT_KITS_ONLINE_RIG_H

#include "tests/unit/kits/store_rig.h"

#define ONLINE_RIG_ROWS 10

void online_rig_open(struct rig *g);
/* The same, but RIG_NS was made before feature level 5, and has no checksums. */
void online_rig_open_old(struct rig *g);
/* Like rig_must(), but workers may read the entry. */
void online_rig_must(struct rig *g, const char *text);

/* Has `s`, the leader or the follower, prepare this schema change or VACUUM. Whenever the worker
 * needs a flush, between() runs first, unless it is NULL. */
void online_rig_prepare(struct rig *g, struct store *s, const char *text,
			void (*between)(struct rig *g));
/* Executes the prepared request, on both stores. */
void online_rig_finish(struct rig *g, struct store *s, const char *text);
/* Gives checksums to the file of `s`, with between() as above. Returns the outcome. */
int online_rig_convert(struct rig *g, struct store *s, void (*between)(struct rig *g),
		       struct err *e);
/* Replaces the file of `s` by the pages of `donor`'s. between(), which may be NULL, runs before and
 * after they are read. */
void online_rig_replace(struct rig *g, struct store *s, struct store *donor, const char *keep_dir,
			void (*between)(struct rig *g));
/* Called while a store replaces its file, unless it is NULL. */
extern void (*online_rig_on_replaced)(void);
/* Flushes until the store's worker has ended. */
void online_rig_settle(struct store *s);

#endif
