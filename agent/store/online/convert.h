/* Gives checksums to a file that an earlier release has made, while writes continue.
 *
 * Pages have no room for them, so the worker rewrites the file (compact.h). Checksums would make
 * old damage look intact. So the caller first compares the copy's rows with the other nodes', and
 * the worker checks that its indexes agree with them (integrity.h).
 */
#ifndef DROVER_AGENT_STORE_ONLINE_CONVERT_H
#define DROVER_AGENT_STORE_ONLINE_CONVERT_H

#include "agent/store/base/options.h"

struct worker;

/* Any thread. */
void store_convert_begin(struct store *s, uint64_t ns);
/* Any thread. Returns 1 while it runs, and then its outcome. */
int store_convert_outcome(struct store *s, uint64_t ns, struct err *e);

/* Runs on the worker. Does nothing unless a conversion has been begun. */
void convert_if_wanted(struct worker *w);

#endif
