/* `droverd replay`: works on a SQLite file outside any cluster, for `drover restore` and `drover
 * backup`. It applies changes as a follower does, and has the store's SQL functions and collations.
 * The protocol is in common/proto/replay_wire.h.
 *
 * It needs no configuration and listens on no port. A writable file is a disposable copy: nothing
 * is synced, and its content is undefined after a failure.
 *
 * Threads: one.
 */
#ifndef DROVER_AGENT_STARTUP_REPLAY_H
#define DROVER_AGENT_STARTUP_REPLAY_H

/* Serves the socket until the other end closes it or a request fails, then closes it. Returns the
 * exit code. */
int replay_serve(int take_fd);

#endif
