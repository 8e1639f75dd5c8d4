/* Evidence that the administrator's secret keys exist somewhere else.
 *
 * The user names a copy, which is compared with the keys in use. KEY_COPIES_FILE, beside
 * cluster.ini, remembers where and when each key was last seen, by its fingerprint. A rotated key
 * therefore has no copy until the next comparison. The file holds no secret. It is ignored if it is
 * damaged, or was written for another directory: that may be the very copy which is now in use.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_ADMIN_DOCTOR_KEY_COPIES_H
#define DROVER_CONSOLE_ADMIN_DOCTOR_KEY_COPIES_H

#include "common/config/conf.h"
#include "common/json.h"
#include "common/proto/fingerprint.h"

#define KEY_COPIES_FILE "key-copies.json"

struct key_copy {
	const char *title;   /* "the backup key" */
	const char *unknown; /* why the key in use cannot be identified; else NULL */
	struct fingerprint fingerprint;
	uint64_t seen_us; /* 0: no copy is known */
	char place[CONF_PATH_MAX];
};

struct key_copies {
	unsigned n;
	struct key_copy of[3]; /* the user's key, and those of the CA and the backup if in use */
	bool compared;	       /* in this run */
};

/* `backup`: the cluster's backup status, or NULL. */
void key_copies_load(const struct cluster_conf *conf, const json_t *backup,
		     struct key_copies *ret_copies);
/* Looks for the keys, under any name, in the file or directory `place` and in its subdirectory
 * keys, and records the result. A key that is no longer there is forgotten. Files on the file
 * system of the user's key do not count. ERR_INVALID: `place` is missing, or on that file system.
 */
int key_copies_compare(const struct cluster_conf *conf, const char *place,
		       struct key_copies *copies, struct err *e);

#endif
