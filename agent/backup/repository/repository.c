#include "agent/backup/repository/repository.h"

#include "common/proto/wire.h"
#include "common/version.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <zstd.h>

/* The label: MAGIC, a version byte, the id, the encrypted owner, and a checksum of all this. */
#define LABEL "repository"
#define MAGIC "drover backup repository\n"
#define LABEL_BYTES_MAX 4096
#define ID_BYTES 16
#define CHECKSUM_BYTES 16
#define NONCE_BYTES crypto_aead_xchacha20poly1305_ietf_NPUBBYTES
#define TAG_BYTES crypto_aead_xchacha20poly1305_ietf_ABYTES
#define SEALED_BYTES_MAX (2 * REPOSITORY_OBJECT_BYTES_MAX)
#define ZSTD_LEVEL 1

int repository_damaged(const char *name, struct err *e)
{
	return err_set(e, ERR_CORRUPT,
		       "object %s of the repository is damaged: it was truncated or altered", name);
}

static int seal(const struct repository *r, const char *name, struct slice data, struct buf *to,
		struct err *e)
{
	size_t bound = ZSTD_compressBound(data.n);
	uint8_t *nonce = buf_reserve(to, NONCE_BYTES + bound + TAG_BYTES);

	if (!nonce)
		return err_set(e, ERR_NOMEM, "no memory to encrypt %s", name);
	uint8_t *body = nonce + NONCE_BYTES;
	size_t n = ZSTD_compress(body, bound, data.p, data.n, ZSTD_LEVEL);
	if (ZSTD_isError(n))
		return err_set(e, ERR_NOMEM, "cannot compress %s: %s", name, ZSTD_getErrorName(n));
	randombytes_buf(nonce, NONCE_BYTES);
	crypto_aead_xchacha20poly1305_ietf_encrypt(body, NULL, body, n, (const uint8_t *)name,
						   strlen(name), NULL, nonce, r->key);
	to->len += NONCE_BYTES + n + TAG_BYTES;
	return 0;
}

/* Overwrites `sealed`. */
static int unseal(const struct repository *r, const char *name, uint8_t *sealed, size_t n,
		  struct buf *to, struct err *e)
{
	unsigned long long packed;

	if (n < NONCE_BYTES + TAG_BYTES)
		return repository_damaged(name, e);
	uint8_t *body = sealed + NONCE_BYTES;
	if (crypto_aead_xchacha20poly1305_ietf_decrypt(body, &packed, NULL, body, n - NONCE_BYTES,
						       (const uint8_t *)name, strlen(name), sealed,
						       r->key))
		return repository_damaged(name, e);
	unsigned long long size = ZSTD_getFrameContentSize(body, packed);
	if (size > to->max)
		return repository_damaged(name, e);
	buf_clear(to);
	if (size && !buf_reserve(to, size))
		return err_set(e, ERR_NOMEM, "no memory to read %s", name);
	if (ZSTD_decompress(to->data, size, body, packed) != size)
		return repository_damaged(name, e);
	to->len = size;
	return 0;
}

int repository_put(struct repository *r, const char *name, struct slice data, struct err *e)
{
	struct buf sealed;

	buf_init(&sealed, SEALED_BYTES_MAX);
	/* An unmounted share is an empty directory, in which the object would be lost. */
	int rc = r->remote ? 0 : objects_has(r->objects, LABEL, e);
	if (rc == ERR_NOT_FOUND)
		rc = err_set(e, ERR_UNREACHABLE,
			     "the repository has disappeared from its directory; check that it is "
			     "mounted");
	if (!rc)
		rc = seal(r, name, data, &sealed, e);
	if (!rc)
		rc = objects_put(r->objects, name, buf_slice(&sealed), e);
	buf_done(&sealed);
	return rc;
}

int repository_get(struct repository *r, const char *name, struct buf *data, struct err *e)
{
	struct buf sealed;

	buf_init(&sealed, SEALED_BYTES_MAX);
	int rc = objects_get(r->objects, name, &sealed, e);
	if (rc == ERR_NOT_FOUND)
		err_set(e, rc, "object %s is missing from the repository", name);
	else if (!rc)
		rc = unseal(r, name, sealed.data, sealed.len, data, e);
	buf_done(&sealed);
	return rc;
}

int repository_put_json(struct repository *r, const char *name, json_t *take_json, struct err *e)
{
	char *text = json_dumps(take_json, JSON_COMPACT);
	int rc = text ? repository_put(r, name, slice_str(text), e)
		      : err_set(e, ERR_NOMEM, "no memory to write %s", name);

	free(text);
	json_decref(take_json);
	return rc;
}

int repository_get_json(struct repository *r, const char *name, json_t **ret_json, struct err *e)
{
	struct buf text;

	buf_init(&text, REPOSITORY_OBJECT_BYTES_MAX);
	int rc = repository_get(r, name, &text, e);
	if (!rc && !(*ret_json = json_loads(buf_str(&text), 0, NULL)))
		rc = repository_damaged(name, e);
	buf_done(&text);
	return rc;
}

static int found_one(void *ctx, const char *name, struct err *e)
{
	(void)ctx, (void)name, (void)e;
	return 1;
}

int repository_has_any(struct repository *r, const char *prefix, struct err *e)
{
	return objects_list(r->objects, prefix, found_one, NULL, e);
}

static void derive_key(struct repository *r, const uint8_t *user_key, const uint8_t *id)
{
	crypto_generichash(r->key, sizeof r->key, id, ID_BYTES, user_key, REPOSITORY_KEY_BYTES);
}

/* If two clusters do this at once, one label wins, and both then read that one. */
static int write_label(struct repository *r, const uint8_t *user_key,
		       const struct repository_owner *owner, struct err *e)
{
	uint8_t id[ID_BYTES], checksum[CHECKSUM_BYTES];
	struct buf label, plain;
	int rc = repository_has_any(r, "", e);

	if (rc)
		return rc < 0 ? rc
			      : err_set(e, ERR_REFUSED,
					"the location is neither empty nor a backup repository; "
					"use a new directory or prefix");
	randombytes_buf(id, sizeof id);
	derive_key(r, user_key, id);
	buf_init(&plain, LABEL_BYTES_MAX);
	wire_varint(&plain, owner->origin);
	wire_str(&plain, owner->cluster_id);
	buf_init(&label, LABEL_BYTES_MAX);
	buf_put_text(&label, MAGIC);
	wire_u8(&label, VERSION_REPOSITORY);
	buf_append(&label, id, sizeof id);
	rc = seal(r, LABEL, buf_slice(&plain), &label, e);
	crypto_generichash(checksum, sizeof checksum, label.data, label.len, NULL, 0);
	buf_append(&label, checksum, sizeof checksum);
	if (!buf_ok(&label) || !buf_ok(&plain))
		rc = err_set(e, ERR_NOMEM, "no memory to create a repository");
	if (!rc)
		rc = objects_create(r->objects, LABEL, buf_slice(&label), e);
	buf_done(&label);
	buf_done(&plain);
	return rc == ERR_EXISTS ? 0 : rc;
}

static int decode_label(struct repository *r, const uint8_t *user_key, struct buf *label,
			struct err *e)
{
	const size_t version_at = strlen(MAGIC), owner_at = version_at + 1 + ID_BYTES;
	uint8_t checksum[CHECKSUM_BYTES];
	struct buf plain;

	if (label->len < owner_at + sizeof checksum)
		return repository_damaged(LABEL, e);
	size_t end = label->len - sizeof checksum;
	crypto_generichash(checksum, sizeof checksum, label->data, end, NULL, 0);
	if (memcmp(checksum, label->data + end, sizeof checksum) != 0)
		return repository_damaged(LABEL, e);
	if (label->data[version_at] != VERSION_REPOSITORY)
		return err_set(e, ERR_UNSUPPORTED,
			       "the repository has format %u, but this version reads format %d; "
			       "upgrade drover",
			       label->data[version_at], VERSION_REPOSITORY);
	derive_key(r, user_key, label->data + version_at + 1);
	buf_init(&plain, LABEL_BYTES_MAX);
	int rc = unseal(r, LABEL, label->data + owner_at, end - owner_at, &plain, e);
	if (rc == ERR_CORRUPT) {
		rc = err_set(e, ERR_AUTH,
			     "wrong key: the repository was created with another key; give that "
			     "one with --key-file");
	} else if (!rc) {
		struct rd rd = rd_of(buf_slice(&plain));
		r->owner.origin = rd_varint(&rd);
		rd_text(&rd, r->owner.cluster_id, sizeof r->owner.cluster_id);
	}
	buf_done(&plain);
	return rc;
}

static int read_label(struct repository *r, const uint8_t *user_key,
		      const struct repository_options *o, struct err *e)
{
	struct buf label;

	buf_init(&label, SEALED_BYTES_MAX);
	int rc = objects_get(r->objects, LABEL, &label, e);
	if (rc == ERR_NOT_FOUND && o->create && !(rc = write_label(r, user_key, o->writer, e)))
		rc = objects_get(r->objects, LABEL, &label, e);
	if (rc == ERR_NOT_FOUND)
		err_set(e, rc,
			"there is no backup repository at %s: the object '" LABEL "' is missing",
			json_field_text(o->target, "url"));
	if (!rc) {
		rc = decode_label(r, user_key, &label, e);
		if (rc == ERR_AUTH && o->writer)
			rc = err_set(e, ERR_REFUSED,
				     "the repository has another key, so it may belong to another "
				     "cluster; use a new directory or prefix, or give its key with "
				     "--key-file");
	}
	if (!rc && o->writer && o->writer->origin != r->owner.origin)
		rc = err_set(e, ERR_REFUSED,
			     "the repository belongs to another cluster (%s, incarnation %" PRIu64
			     "); use a new directory or prefix, also after a restore",
			     r->owner.cluster_id, r->owner.origin);
	buf_done(&label);
	return rc;
}

int repository_open(struct repository **ret_repository, const struct repository_options *o,
		    struct err *e)
{
	const struct objects_options store = {
		.url = json_field_text(o->target, "url"),
		.access_key = json_string_value(json_object_get(o->target, "access_key")),
		.secret_key = json_string_value(json_object_get(o->target, "secret_key")),
		.session_token = json_string_value(json_object_get(o->target, "session_token")),
		.ca_pem = json_string_value(json_object_get(o->target, "ca")),
		.create = o->create,
		.stop = o->stop,
	};
	const char *hex = json_field_text(o->target, "key");
	uint8_t key[REPOSITORY_KEY_BYTES];
	size_t n;

	if (sodium_hex2bin(key, sizeof key, hex, strlen(hex), NULL, &n, NULL) || n != sizeof key)
		return err_set(e, ERR_INVALID, "a backup key consists of 64 hexadecimal digits");
	struct repository *r = calloc(1, sizeof *r);
	if (!r)
		return err_set(e, ERR_NOMEM, "no memory for a repository");
	r->remote = slice_continues_nocase(slice_str(store.url), "s3:");
	int rc = objects_open(&r->objects, &store, e);
	if (!rc)
		rc = read_label(r, key, o, e);
	if (rc)
		repository_free(r);
	else
		*ret_repository = r;
	return rc;
}

void repository_free(struct repository *r)
{
	if (!r)
		return;
	objects_free(r->objects);
	sodium_memzero(r, sizeof *r);
	free(r);
}
