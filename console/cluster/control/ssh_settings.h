/* Finds out how to reach a host: combines the entry in cluster.ini ([user@]host[:port]) with the
 * user's ssh configuration. `ssh -G` evaluates that, including Match and Include, so it is not
 * parsed here.
 *
 * Threads: any. */
#ifndef DROVER_CONSOLE_CLUSTER_CONTROL_SSH_SETTINGS_H
#define DROVER_CONSOLE_CLUSTER_CONTROL_SSH_SETTINGS_H

#include "common/config/conf.h"

#include <spawn.h>

#define SSH_FILES_MAX 8

/* A host as cluster.ini names it. */
struct ssh_place {
	char host[CONF_TEXT_MAX]; /* may be an alias from the ssh configuration */
	char user[64];		  /* "": from the ssh configuration */
	char port[8];		  /* "": from the ssh configuration */
	bool sudo;		  /* commands run through sudo */
};

struct ssh_settings {
	char host[256];
	/* The host's name in known_hosts: HostKeyAlias, which has no port there, or host. */
	char known_as[256];
	unsigned known_port; /* 22: the name has no port there */
	char user[64];
	unsigned port;
	char agent[CONF_PATH_MAX]; /* IdentityAgent; "": use SSH_AUTH_SOCK, "none": no agent */
	bool identities_only;	   /* do not try the agent's other keys */
	bool through_other;	   /* ProxyJump or ProxyCommand: only ssh itself can connect */
	bool revokes;		   /* RevokedHostKeys, in a format that only ssh can read */
	unsigned keys_n, known_n;
	char keys[SSH_FILES_MAX][CONF_PATH_MAX];  /* secret key files that may exist */
	char known[SSH_FILES_MAX][CONF_PATH_MAX]; /* known_hosts files that may exist */
	char known_mine[CONF_PATH_MAX];		  /* the one of them that the user may change */
};

/* Uses the node's `ssh` setting, or else the host of its rpc address. */
void ssh_place_of(const struct conf_node *node, struct ssh_place *ret_place);

/* Makes the beginning of an ssh command line: program, -p, -l. The caller appends further options,
 * "--" and the host. Returns the number of words, at most SSH_WORDS_MAX; they are borrowed from the
 * place. */
#define SSH_WORDS_MAX 5
size_t ssh_words(const struct ssh_place *place, const char **ret_argv);

/* Runs such a command line, unaffected by ^C on the terminal. Signals can end it even if the
 * calling thread blocks them. Returns an errno. */
int ssh_spawn(const char *const *argv, const posix_spawn_file_actions_t *actions, pid_t *ret_pid);

/* Parses the output of `ssh -G`. home replaces ~ in it. ERR_PROTOCOL: it names no host. */
int ssh_settings_parse(char *text, const char *home, struct ssh_settings *ret_settings,
		       struct err *e);
/* Runs ssh -G. ERR_NOT_FOUND: there is no ssh program. */
int ssh_settings_ask(const struct ssh_place *place, struct ssh_settings *ret_settings,
		     struct err *e);

#endif
