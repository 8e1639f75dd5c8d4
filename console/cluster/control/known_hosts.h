/* Finds the keys of a host in known_hosts files (sshd(8), SSH_KNOWN_HOSTS FILE FORMAT).
 *
 * libssh2 is used only to compare hashed names. The rest is done here, because libssh2 supports
 * neither wildcards nor @revoked, and stops at the first malformed line; here such a line is
 * skipped.
 *
 * Threads: any. */
#ifndef DROVER_CONSOLE_CLUSTER_CONTROL_KNOWN_HOSTS_H
#define DROVER_CONSOLE_CLUSTER_CONTROL_KNOWN_HOSTS_H

#include "common/buf.h"

#define KNOWN_KEYS_MAX 32

struct known_key {
	char type[32];	  /* "ssh-ed25519" */
	char base64[800]; /* the key; 4096 bits of RSA take 716 */
	bool revoked;
};

struct known_keys {
	unsigned n;
	unsigned valid_n; /* number of keys that are not revoked */
	struct known_key keys[KNOWN_KEYS_MAX];
	bool by_authority; /* @cert-authority line for the host: only ssh can check it */
};

enum known_answer { KNOWN_SAME, KNOWN_NONE, KNOWN_OTHER, KNOWN_REVOKED };

/* Adds the keys that the lines of a file list for the host. */
void known_hosts_find(struct slice text, const char *host, unsigned port, struct known_keys *keys);
enum known_answer known_keys_check(const struct known_keys *keys, struct slice key);
/* Lists the known key types that libssh2 supports: "ssh-ed25519,ecdsa-sha2-nistp256"; "": none. */
void known_keys_types(const struct known_keys *keys, char *ret_types, size_t size);

#endif
