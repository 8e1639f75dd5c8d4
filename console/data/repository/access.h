/* Collects what is needed to open a backup repository: its URL, its key and the credentials.
 *
 * Secrets come from files, the environment or the cluster, never from arguments, and no message
 * repeats them.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_REPOSITORY_ACCESS_H
#define DROVER_CONSOLE_DATA_REPOSITORY_ACCESS_H

#include "console/cli/command.h"

#include <limits.h>

#define ACCESS_FLAGS                                                                          \
	{"key-file", 0,	   FLAG_TEXT,                                                         \
	 "FILE",     NULL, "the repository's key (default: the cluster's keys/backup.key)"},  \
	{                                                                                     \
		"credentials", 0, FLAG_TEXT, "FILE", NULL,                                    \
			"S3 credentials in AWS's format (default: the AWS_* variables, else " \
			"~/.aws/credentials)"                                                 \
	}

struct access {
	json_t *target; /* as in agent/backup/repository/repository.h; the caller frees it, also
			   after a failure */
	char key_path[PATH_MAX];
	bool key_is_new;
};

/* Does this argument name a repository, rather than a backup file or directory? */
bool access_is_repository(const char *word);
/* `creates`: generates the key file if there is none. */
int access_read(struct cli *cli, const char *url, bool creates, struct access *a, struct err *e);
/* After access_read: whether the key was in a directory that `drover regain` has replaced. */
bool access_key_is_lost(const struct cluster_conf *conf, const struct access *a);
/* For reading. If `url` is NULL or names the cluster's own repository, the cluster supplies what
 * the user has not. ERR_REFUSED: there is neither a URL nor a continuous backup. */
int access_find(struct cli *cli, const char *url, struct access *a, struct err *e);
/* Does the URL name the repository to which the running cluster ships? */
bool access_is_own(struct cli *cli, const char *url);

#endif
