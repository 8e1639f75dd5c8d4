/* Asks the load test that runs on this machine, if there is one, how it goes, and puts the answers
 * into a mailbox: once a second, on a thread of its own, since an answer may take its time.
 *
 * Threads: one calls; see mailbox.h.
 */
#ifndef DROVER_CONSOLE_WATCH_MODEL_LOAD_WATCH_H
#define DROVER_CONSOLE_WATCH_MODEL_LOAD_WATCH_H

#include "console/watch/model/mailbox.h"

struct load_watch;

/* The mailbox must outlive it. NULL: no memory or no thread; nothing is watched then. */
struct load_watch *load_watch_new(struct model_mailbox *mailbox, int label);
void load_watch_free(struct load_watch *w); /* NULL is fine */

#endif
