/* A backup repository: compressed and encrypted objects in an object store.
 *
 *   repository                          the format, a random id, and the cluster that owns it
 *   state/..., state-copy               what can be restored (stored_state.h)
 *   base/EPOCH-ID/...                   base copies (stored_base.h)
 *   log/EPOCH-GROUP/..., digests/...    log entries, and the cluster's digests (stored_log.h)
 *   chunks/VOLUME/..., refs/EPOCH/...   file contents, and who needs them (stored_chunks.h)
 *   verified                            the result of the last verification
 *   schedule                            how often the cluster verifies; missing: never
 *
 * An object is a random nonce, then a zstd frame encrypted with XChaCha20-Poly1305. The cipher's
 * key is derived from the user's key and the repository's id, and the object's name is
 * authenticated too. So an object that was truncated, altered, renamed or copied from another
 * repository does not decrypt. Only `repository` has a plain checksum, which tells damage from a
 * wrong key.
 *
 * Threads: any, concurrently. Calls block.
 */
#ifndef DROVER_AGENT_BACKUP_REPOSITORY_REPOSITORY_H
#define DROVER_AGENT_BACKUP_REPOSITORY_REPOSITORY_H

#include "agent/backup/objects/objects.h"
#include "common/config/conf.h"
#include "common/json.h"

#define REPOSITORY_KEY_BYTES 32
#define REPOSITORY_OBJECT_BYTES_MAX (40u << 20) /* more than a manifest, or a log entry */
#define REPOSITORY_VERIFIED "verified"		/* {"time_us":N,"error":""} */
#define REPOSITORY_SCHEDULE "schedule"		/* {"verify_every_ms":N} */

struct repository_owner {
	uint64_t origin; /* common/proto/incarnation.h */
	char cluster_id[CONF_ID_MAX];
};

struct repository {
	struct objects *objects;
	struct repository_owner owner;
	bool remote;
	uint8_t key[REPOSITORY_KEY_BYTES];
};

struct repository_options {
	/* "url", "key" in hex, and for S3 "access_key", "secret_key", "session_token", "ca". */
	const json_t *target;
	const struct repository_owner *writer; /* must be the owner; NULL: only for reading */
	bool create;			       /* if the store is empty */
	const atomic_bool *stop;	       /* as in objects.h */
};

/* ERR_NOT_FOUND: there is no repository. ERR_AUTH: the key or the credentials are wrong.
 * ERR_REFUSED: it belongs to another cluster. ERR_UNSUPPORTED: a later version wrote it. */
int repository_open(struct repository **ret_repository, const struct repository_options *o,
		    struct err *e);
void repository_free(struct repository *r);

int repository_put(struct repository *r, const char *name, struct slice data, struct err *e);
/* Replaces the content of `data`. ERR_NOT_FOUND and ERR_CORRUPT name the object. */
int repository_get(struct repository *r, const char *name, struct buf *data, struct err *e);
int repository_put_json(struct repository *r, const char *name, json_t *take_json, struct err *e);
int repository_get_json(struct repository *r, const char *name, json_t **ret_json, struct err *e);

/* Returns 1 if there is an object below the prefix, else 0 or an error. */
int repository_has_any(struct repository *r, const char *prefix, struct err *e);
/* Whether the error means missing or damaged data, rather than a failure to access the store. */
static inline bool repository_is_damage(int rc)
{
	return rc == ERR_NOT_FOUND || rc == ERR_CORRUPT;
}
/* The error for an object that cannot be decrypted or decoded. */
int repository_damaged(const char *name, struct err *e);

#endif
