/* Keys that act on the selected nodes, or else on the one at the cursor: rows for the key table of
 * each view in which nodes can be selected.
 *
 * Which keys work depends on the current state of the nodes, even while an earlier moment is shown,
 * because commands act on the current cluster.
 */
#ifndef DROVER_CONSOLE_WATCH_UI_VIEWS_NODE_KEYS_H
#define DROVER_CONSOLE_WATCH_UI_VIEWS_NODE_KEYS_H

#include "console/watch/ui/ui.h"

void node_keys_mark(struct ui *ui, void *state);
void node_keys_mark_all(struct ui *ui, void *state); /* selects none if all are selected */
void node_keys_start(struct ui *ui, void *state);
void node_keys_stop(struct ui *ui, void *state);
void node_keys_kill(struct ui *ui, void *state);
void node_keys_pause(struct ui *ui, void *state);
void node_keys_resume(struct ui *ui, void *state);
void node_keys_restart(struct ui *ui, void *state);
void node_keys_transfer(struct ui *ui, void *state);
void node_keys_partition(struct ui *ui, void *state);
void node_keys_heal(struct ui *ui, void *state);
void node_keys_snapshot(struct ui *ui, void *state);
void node_keys_remove(struct ui *ui, void *state);

bool node_keys_any(const struct ui *ui, const void *state);
bool node_keys_any_down(const struct ui *ui, const void *state);
bool node_keys_any_running(const struct ui *ui, const void *state);
bool node_keys_any_paused(const struct ui *ui, const void *state);
bool node_keys_none_paused(const struct ui *ui, const void *state);
bool node_keys_any_cut(const struct ui *ui, const void *state);

/* clang-format off */
#define NODE_KEYS \
	{'s', NULL, "start", "start the selected nodes", \
	 node_keys_start, node_keys_any_down, KEY_ACTS}, \
	{'x', NULL, "stop", "stop them gracefully, transferring leadership first", \
	 node_keys_stop, node_keys_any_running, KEY_ACTS}, \
	{'k', NULL, "kill", "kill them immediately, like a crash", \
	 node_keys_kill, node_keys_any_running, KEY_ACTS}, \
	{'p', NULL, "resume", "resume paused nodes", \
	 node_keys_resume, node_keys_any_paused, KEY_ACTS}, \
	{'p', NULL, "pause", "freeze them, like a hung machine", \
	 node_keys_pause, node_keys_none_paused, KEY_ACTS}, \
	{'h', NULL, "heal", "heal all network partitions", \
	 node_keys_heal, node_keys_any_cut, KEY_ACTS}, \
	{'P', NULL, "partition", "open the network partition editor", \
	 node_keys_partition, node_keys_any, KEY_ACTS}, \
	{'t', NULL, "lead", "transfer leadership to the node", \
	 node_keys_transfer, node_keys_any_running, KEY_ACTS}, \
	{'r', NULL, "restart", "restart the selected nodes, one at a time", \
	 node_keys_restart, node_keys_any_running, KEY_ACTS}, \
	{'S', NULL, NULL, "take a snapshot on the nodes and truncate their logs", \
	 node_keys_snapshot, node_keys_any_running, KEY_ACTS}, \
	{'D', NULL, NULL, "remove the node from the cluster", \
	 node_keys_remove, node_keys_any, KEY_ACTS}, \
	{' ', "Space", "select", "select or deselect the node at the cursor", \
	 node_keys_mark, node_keys_any, 0}, \
	{'a', NULL, NULL, "select all nodes, or none", \
	 node_keys_mark_all, node_keys_any, 0}
/* clang-format on */

#endif
