/* The end of `drover regain`, as the new admin: recovers what group 0 holds, and prints who still
 * has access.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_ADMIN_REGAIN_REVIEW_H
#define DROVER_CONSOLE_ADMIN_REGAIN_REVIEW_H

#include "console/admin/regain/survey.h"
#include "console/cli/command.h"

/* Writes keys/backup.key and the cluster files of users with keys, unless they exist. Lists users.
 * `first`: the administrator's directory is new. The backup key is then also copied to
 * KEYS_LOST_BACKUP_KEY, to record that the lost directory contained it. */
int review_cluster(struct cli *cli, bool first, struct err *e);
/* Lists the keys that each host's sshd accepts, as far as the login can read them. */
int review_ssh_keys(const struct host_survey *s, struct err *e);

#endif
