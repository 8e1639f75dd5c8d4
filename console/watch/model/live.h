/* Reports the state of the running cluster as news (news.h).
 *
 * It subscribes to every agent's `pulse` and `stats` feeds, and looks at the processes through
 * their control a few times a second. Logs are read from the nodes' files, so that the last lines
 * before a crash are included; if the files are on another host, they come from the `log` feed. The
 * newest changes in the replicated logs are fetched only while somebody looks at them.
 *
 * A node that dies, hangs or comes back is news, never an error. Nodes that are added to the
 * cluster or removed from it are followed (members.h).
 *
 * Threads: data that arrives on NNG's threads is put into a bounded mailbox and signalled on
 * live_fd(). If the mailbox is full, a newer status of a node replaces its oldest one. All
 * functions must be called from one thread, and none of them waits for an agent.
 */
#ifndef DROVER_CONSOLE_WATCH_MODEL_LIVE_H
#define DROVER_CONSOLE_WATCH_MODEL_LIVE_H

#include "console/cli/command.h"
#include "console/watch/model/news.h"

struct live;
/* Connects as cli's user. cli must have its cluster loaded and must outlive ret_live. Fails only if
 * no node could ever be asked: no key, no memory. */
int live_new(struct live **ret_live, struct cli *cli, struct err *e);
void live_free(struct live *l);

/* Readable if live_next has something to return. */
int live_fd(const struct live *l);
/* Looks at processes and files when that is due. Call it at least ten times a second. Returns the
 * time until the next call is needed, in ms. */
uint32_t live_tick(struct live *l);
/* Returns false if there is no more news now. The caller frees the news. */
bool live_next(struct live *l, struct news *ret_news);

/* Whether to fetch the newest changes in the logs, which costs the nodes some work. */
void live_want_entries(struct live *l, bool wanted);

/* Returns the number of silent nodes on ssh hosts, and their names. Looking at them would block, so
 * the caller runs `drover observe NODE...` and passes each line to live_probed. */
size_t live_silent(const struct live *l, const char **ret_names);
void live_probed(struct live *l, const struct news *look);

#endif
