/* Makes and renews the keys and certificates of nodes and users, for `cert`, `key` and `user`.
 *
 * They are kept beside cluster.ini: node.key and node.crt in a node's directory, NAME.key and
 * NAME.crt in keys/. Running agents notice new files within a second or two.
 */
#ifndef DROVER_CONSOLE_CLUSTER_KEYS_H
#define DROVER_CONSOLE_CLUSTER_KEYS_H

#include "console/cluster/members.h"

#define KEYS_PATH_MAX (CONF_PATH_MAX + 80)
/* `drover regain` copies the backup key here, to record that the lost directory contained it. */
#define KEYS_LOST_BACKUP_KEY "keys/backup.key.lost"

struct keys_owner {
	char name[LINK_NAME_MAX];
	struct conf_node *node; /* NULL: a user */
	char key[KEYS_PATH_MAX], cert[KEYS_PATH_MAX];
};

/* Finds a node by name or id, or else a user by name. ERR_INVALID. */
int keys_find(struct cli *cli, const char *word, struct keys_owner *ret_owner, struct err *e);
/* Makes a new certificate for the existing key, and the authority if there is none. A node on
 * another host gets it with its renewals (far_certificates.h). If a member signs instead of this
 * machine, the certificate is valid for CERT_S. */
int keys_issue(struct cli *cli, const struct keys_owner *o, uint64_t for_s, struct err *e);
/* The same; *ret_where is the certificate's path, or says how it got to another host. */
int keys_issue_where(struct cli *cli, const struct keys_owner *o, uint64_t for_s,
		     const char **ret_where, struct err *e);
/* Makes a new key and, with TLS, a certificate. When this returns, the old ones are worthless and
 * every running node knows the new key. May be repeated after a failure. ERR_REFUSED: the node is
 * on a host that ssh does not control. */
int keys_rotate(struct cli *cli, struct keys_owner *o, struct err *e);

/* Returns [{name, role, key}], which the caller frees. */
int keys_users(struct cli *cli, json_t **ret_list, struct err *e);
const json_t *keys_user(const json_t *list, const char *name); /* NULL: none */
/* role: of enum link_role. */
int keys_set_user(struct cli *cli, const char *name, enum link_role role, const uint8_t *key,
		  struct err *e);
int keys_drop_user(struct cli *cli, const char *name, struct err *e);
/* Writes NAME.ini beside cluster.ini: the same cluster, for that user. */
int keys_write_ini(const struct cluster_conf *conf, const struct keys_owner *o, char *ret_path,
		   size_t size, struct err *e);
bool keys_role_parse(const char *text, enum link_role *ret_role);

/* Returns the public key for the secret one at `path`, which is created if there is none. A key
 * that an interrupted attempt has left is reused, because the cluster may know it already. */
int keys_load_or_make(const char *path, uint8_t *ret_key, struct err *e);

#endif
