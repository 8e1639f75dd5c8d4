#include "agent/store/snapshot/manifest.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define XXH_STATIC_LINKING_ONLY
#define XXH_INLINE_ALL
#include <xxhash.h>

#define PIECE_BYTES (1u << 20)
#define PATH_BYTES 4096
#define NUMBER_MAX ((uint64_t)INT64_MAX) /* the largest number that JSON readers handle */
#define SUM_HEX 32
#define SUM_BYTES (8 + SUM_HEX + 2) /* ,"sum":" … "} */

void manifest_done(struct manifest *m)
{
	free(m->files);
	free(m->dropped);
	m->files = NULL;
	m->dropped = NULL;
	m->files_n = m->dropped_n = 0;
}

int manifest_copy(struct manifest *ret, const struct manifest *from, struct err *e)
{
	struct manifest m = *from;

	m.files = calloc(from->files_n + 1, sizeof *m.files);
	m.dropped = calloc(from->dropped_n + 1, sizeof *m.dropped);
	if (!m.files || !m.dropped) {
		manifest_done(&m);
		return err_set(e, ERR_NOMEM, "no memory for a manifest");
	}
	if (from->files_n)
		memcpy(m.files, from->files, from->files_n * sizeof *m.files);
	if (from->dropped_n)
		memcpy(m.dropped, from->dropped, from->dropped_n * sizeof *m.dropped);
	*ret = m;
	return 0;
}

void manifest_file_name(uint64_t ns, char ret_name[MANIFEST_FILE_NAME_MAX])
{
	snprintf(ret_name, MANIFEST_FILE_NAME_MAX, "ns-%llu.db", (unsigned long long)ns);
}

uint64_t manifest_bytes(const struct manifest *m)
{
	uint64_t n = 0;

	for (size_t i = 0; i < m->files_n; i++)
		n += m->files[i].bytes;
	return n;
}

const struct manifest_file *manifest_find(const struct manifest *m, uint64_t ns)
{
	for (size_t i = 0; i < m->files_n; i++)
		if (m->files[i].ns == ns)
			return &m->files[i];
	return NULL;
}

/* --- the bytes --- */

static void sum_of(const void *p, size_t n, uint8_t ret_sum[16])
{
	XXH128_canonical_t canonical;

	XXH128_canonicalFromHash(&canonical, XXH3_128bits(p, n));
	memcpy(ret_sum, canonical.digest, 16);
}

static bool fits(const struct manifest *m)
{
	bool ok = m->files_n <= MANIFEST_FILES_MAX && m->dropped_n <= MANIFEST_DROPPED_MAX &&
		  m->members_n <= MANIFEST_MEMBERS_MAX && m->index <= NUMBER_MAX &&
		  m->term <= NUMBER_MAX && m->config_index <= NUMBER_MAX &&
		  m->made_us <= NUMBER_MAX && m->origin <= NUMBER_MAX;

	for (size_t i = 0; i < m->files_n && ok; i++)
		ok = m->files[i].ns <= NUMBER_MAX && m->files[i].bytes <= NUMBER_MAX &&
		     m->files[i].applied <= NUMBER_MAX;
	for (size_t i = 0; i < m->dropped_n && ok; i++)
		ok = m->dropped[i] <= NUMBER_MAX;
	return ok;
}

static void put_parts(const struct manifest *m, struct buf *b)
{
	buf_printf(b,
		   "{\"manifest\":%d,\"id\":\"%s\",\"group\":%u,\"index\":%llu,\"term\":%llu,"
		   "\"config_index\":%llu,\"made_us\":%llu,",
		   VERSION_MANIFEST, m->id, m->group, (unsigned long long)m->index,
		   (unsigned long long)m->term, (unsigned long long)m->config_index,
		   (unsigned long long)m->made_us);
	if (m->origin)
		buf_printf(b, "\"origin\":%llu,", (unsigned long long)m->origin);
	buf_printf(b, "\"members\":[");
	for (unsigned i = 0; i < m->members_n; i++)
		buf_printf(b, "%s{\"id\":%u,\"role\":%u}", i ? "," : "", m->members[i].id,
			   m->members[i].role);
	buf_printf(b, "],\"files\":[");
	for (size_t i = 0; i < m->files_n; i++) {
		const struct manifest_file *f = &m->files[i];
		buf_printf(b, "%s{\"ns\":%llu,\"bytes\":%llu,\"applied\":%llu,\"xxh3\":\"",
			   i ? "," : "", (unsigned long long)f->ns, (unsigned long long)f->bytes,
			   (unsigned long long)f->applied);
		buf_put_hex(b, slice_of(f->digest, sizeof f->digest));
		buf_printf(b, "\"}");
	}
	buf_printf(b, "],\"dropped\":[");
	for (size_t i = 0; i < m->dropped_n; i++)
		buf_printf(b, "%s%llu", i ? "," : "", (unsigned long long)m->dropped[i]);
	buf_printf(b, "]");
}

int manifest_encode(const struct manifest *m, struct buf *b, struct err *e)
{
	size_t begin = b->len;
	uint8_t sum[16];

	if (!fits(m))
		return err_set(e, ERR_LIMIT,
			       "a snapshot of %zu files with %zu dropped namespaces, at %llu, does "
			       "not fit into a manifest",
			       m->files_n, m->dropped_n, (unsigned long long)m->index);
	put_parts(m, b);
	if (buf_ok(b)) {
		sum_of(b->data + begin, b->len - begin, sum);
		buf_printf(b, ",\"sum\":\"");
		buf_put_hex(b, slice_of(sum, sizeof sum));
		buf_printf(b, "\"}");
	}
	if (!buf_ok(b))
		return err_set(e, ERR_NOMEM, "no memory for a manifest");
	return 0;
}

static int not_sound(struct err *e, const char *what)
{
	return err_set(e, ERR_CORRUPT, "the snapshot manifest is damaged: %s", what);
}

static bool take_number(const json_t *from, const char *key, uint64_t *ret)
{
	json_t *v = json_object_get(from, key);

	if (!json_is_integer(v) || json_integer_value(v) < 0)
		return false;
	*ret = (uint64_t)json_integer_value(v);
	return true;
}

static bool take_hex(const json_t *from, const char *key, uint8_t ret[16])
{
	const char *text = json_string_value(json_object_get(from, key));

	if (!text || strlen(text) != SUM_HEX || strspn(text, "0123456789abcdef") != SUM_HEX)
		return false;
	for (int i = 0; i < 16; i++) {
		unsigned byte = 0;
		sscanf(text + 2 * i, "%2x", &byte);
		ret[i] = (uint8_t)byte;
	}
	return true;
}

static bool take_head(struct manifest *m, const json_t *root)
{
	const char *id = json_string_value(json_object_get(root, "id"));
	uint64_t form = 0, group = 0;

	if (!id || strlen(id) != sizeof m->id - 1 ||
	    strspn(id, "0123456789abcdef") != sizeof m->id - 1)
		return false;
	memcpy(m->id, id, sizeof m->id);
	if (!take_number(root, "manifest", &form) || form != VERSION_MANIFEST ||
	    !take_number(root, "group", &group) || group > UINT32_MAX ||
	    !take_number(root, "index", &m->index) || !take_number(root, "term", &m->term) ||
	    !take_number(root, "config_index", &m->config_index) ||
	    !take_number(root, "made_us", &m->made_us) ||
	    (json_object_get(root, "origin") && !take_number(root, "origin", &m->origin)))
		return false;
	m->group = (uint32_t)group;
	return true;
}

static bool take_members(struct manifest *m, const json_t *list)
{
	if (!json_is_array(list) || json_array_size(list) > MANIFEST_MEMBERS_MAX)
		return false;
	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *row = json_array_get(list, i);
		uint64_t id = 0, role = 0;
		if (!take_number(row, "id", &id) || id > UINT32_MAX ||
		    !take_number(row, "role", &role) || role > UINT8_MAX)
			return false;
		m->members[m->members_n++] = (struct manifest_member){(uint32_t)id, (uint8_t)role};
	}
	return true;
}

static bool take_files(struct manifest *m, const json_t *list)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *row = json_array_get(list, i);
		struct manifest_file *f = &m->files[i];
		if (!take_number(row, "ns", &f->ns) || !take_number(row, "bytes", &f->bytes) ||
		    !take_number(row, "applied", &f->applied) ||
		    !take_hex(row, "xxh3", f->digest) || (i > 0 && f->ns <= f[-1].ns) ||
		    f->applied > m->index)
			return false;
		m->files_n++;
	}
	return true;
}

static bool take_dropped(struct manifest *m, const json_t *list)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		json_t *v = json_array_get(list, i);
		if (!json_is_integer(v) || json_integer_value(v) < 0)
			return false;
		m->dropped[i] = (uint64_t)json_integer_value(v);
		if (i > 0 && m->dropped[i] <= m->dropped[i - 1])
			return false;
		m->dropped_n++;
	}
	return true;
}

static int take_all(struct manifest *m, const json_t *root, struct err *e)
{
	const json_t *files = json_object_get(root, "files");
	const json_t *dropped = json_object_get(root, "dropped");

	if (!take_head(m, root) || !take_members(m, json_object_get(root, "members")))
		return not_sound(e, "invalid header");
	if (!json_is_array(files) || json_array_size(files) > MANIFEST_FILES_MAX ||
	    !json_is_array(dropped) || json_array_size(dropped) > MANIFEST_DROPPED_MAX)
		return not_sound(e, "invalid lists");
	m->files = calloc(json_array_size(files) + 1, sizeof *m->files);
	m->dropped = calloc(json_array_size(dropped) + 1, sizeof *m->dropped);
	if (!m->files || !m->dropped)
		return err_set(e, ERR_NOMEM, "no memory for a manifest");
	if (!take_files(m, files) || !take_dropped(m, dropped))
		return not_sound(e, "invalid file or dropped namespace");
	return 0;
}

/* Length of the part before the sum, after checking the sum; 0: it is wrong. */
static size_t summed(struct slice bytes)
{
	struct buf tail;
	uint8_t sum[16];
	bool right;

	if (bytes.n <= SUM_BYTES || bytes.n > MANIFEST_BYTES_MAX)
		return 0;
	size_t n = bytes.n - SUM_BYTES;
	sum_of(bytes.p, n, sum);
	buf_init(&tail, SUM_BYTES + 1);
	buf_printf(&tail, ",\"sum\":\"");
	buf_put_hex(&tail, slice_of(sum, sizeof sum));
	buf_printf(&tail, "\"}");
	right = buf_ok(&tail) && slice_eq(buf_slice(&tail), slice_of(bytes.p + n, SUM_BYTES));
	buf_done(&tail);
	return right ? n : 0;
}

int manifest_decode(struct manifest *ret, struct slice bytes, struct err *e)
{
	struct manifest m = {0};
	json_error_t ignored;

	if (!summed(bytes))
		return not_sound(e, "checksum mismatch");
	json_t *root = json_loadb((const char *)bytes.p, bytes.n, JSON_REJECT_DUPLICATES, &ignored);
	if (!root)
		return not_sound(e, "invalid JSON");
	uint64_t form = 0;
	take_number(root, "manifest", &form);
	int rc = form > VERSION_MANIFEST ? err_set(e, ERR_UNSUPPORTED,
						   "the snapshot has format %llu, but this drover "
						   "reads %d; a later version is required",
						   (unsigned long long)form, VERSION_MANIFEST)
					 : take_all(&m, root, e);
	json_decref(root);
	if (rc) {
		manifest_done(&m);
		return rc;
	}
	*ret = m;
	return 0;
}

/* --- the file --- */

static int path_of(const char *dir, const char *name, char *ret_path, struct err *e)
{
	int n = snprintf(ret_path, PATH_BYTES, "%s/%s", dir, name);

	if (n < 0 || n >= PATH_BYTES)
		return err_set(e, ERR_LIMIT, "the name of directory %s is too long", dir);
	return 0;
}

int manifest_save(const struct manifest *m, const struct disk *d, const char *dir, struct err *e)
{
	struct buf b;

	buf_init(&b, MANIFEST_BYTES_MAX);
	int rc = manifest_encode(m, &b, e);
	if (!rc)
		rc = disk_replace(d, dir, MANIFEST_NAME, ".part", buf_slice(&b), true, e);
	buf_done(&b);
	return rc;
}

static int read_file(const struct disk *d, const char *path, struct buf *b, struct err *e)
{
	struct disk_file *f = NULL;
	uint64_t size = 0;
	size_t got = 0;
	int rc = d->open(d->ctx, path, DISK_READ, &f, e);

	if (rc)
		return rc;
	rc = d->size(f, &size, e);
	if (!rc && size > MANIFEST_BYTES_MAX)
		rc = err_set(e, ERR_CORRUPT, "it is %llu bytes long", (unsigned long long)size);
	if (!rc && !buf_reserve(b, size + 1))
		rc = err_set(e, ERR_NOMEM, "no memory for a manifest");
	if (!rc)
		rc = d->pread(f, b->data, size, 0, &got, e);
	if (!rc)
		b->len = got;
	d->close(f);
	return rc;
}

int manifest_load(struct manifest *ret, const struct disk *d, const char *dir, struct err *e)
{
	struct err local = {0};
	char path[PATH_BYTES];
	struct buf b;

	e = e ? e : &local;
	if (path_of(dir, MANIFEST_NAME, path, e))
		return e->code;
	buf_init(&b, MANIFEST_BYTES_MAX + 1);
	int rc = read_file(d, path, &b, e);
	if (!rc)
		rc = manifest_decode(ret, buf_slice(&b), e);
	buf_done(&b);
	if (rc == ERR_CORRUPT)
		err_wrap(e, "%s", path);
	return rc;
}

/* --- what it says of the files --- */

struct manifest_check {
	const struct disk *disk;
	bool (*stop)(void *ctx);
	void *ctx;
	const char *path;
	XXH3_state_t *hash;
	uint8_t *piece;
};

static int hash_file(struct manifest_check *c, struct disk_file *f, uint64_t bytes, struct err *e)
{
	c->disk->will_read(f, 0, bytes);
	for (uint64_t at = 0; at < bytes;) {
		size_t n = bytes - at < PIECE_BYTES ? (size_t)(bytes - at) : PIECE_BYTES, got = 0;
		if (c->stop && c->stop(c->ctx))
			return err_set(e, ERR_CLOSED, "stopped while checking %s", c->path);
		int rc = c->disk->pread(f, c->piece, n, at, &got, e);
		if (rc)
			return rc;
		if (got != n)
			return err_set(e, ERR_CORRUPT, "%s was truncated while being read",
				       c->path);
		XXH3_128bits_update(c->hash, c->piece, n);
		at += n;
	}
	return 0;
}

static int check_open_file(struct manifest_check *c, const struct manifest_file *want,
			   struct disk_file *f, struct err *e)
{
	XXH128_canonical_t canonical;
	uint64_t bytes = 0;
	int rc = c->disk->size(f, &bytes, e);

	if (rc)
		return rc;
	if (bytes != want->bytes)
		return err_set(e, ERR_CORRUPT,
			       "%s has %llu bytes, the snapshot's manifest says %llu", c->path,
			       (unsigned long long)bytes, (unsigned long long)want->bytes);
	rc = hash_file(c, f, bytes, e);
	if (rc)
		return rc;
	XXH128_canonicalFromHash(&canonical, XXH3_128bits_digest(c->hash));
	if (memcmp(canonical.digest, want->digest, sizeof want->digest) != 0)
		return err_set(e, ERR_CORRUPT,
			       "%s is damaged: its digest does not match the snapshot's manifest",
			       c->path);
	return 0;
}

int manifest_verify_file(const struct manifest_file *want, const struct disk *d, const char *dir,
			 bool (*stop)(void *ctx), void *ctx, struct err *e)
{
	char path[PATH_BYTES], name[MANIFEST_FILE_NAME_MAX];
	struct manifest_check c = {.disk = d, .stop = stop, .ctx = ctx, .path = path};
	struct disk_file *f = NULL;

	manifest_file_name(want->ns, name);
	int rc = path_of(dir, name, path, e);
	if (rc)
		return rc;
	c.hash = XXH3_createState();
	c.piece = malloc(PIECE_BYTES);
	if (c.hash && c.piece) {
		XXH3_128bits_reset(c.hash);
		rc = d->open(d->ctx, path, DISK_READ, &f, e);
	} else {
		rc = err_set(e, ERR_NOMEM, "no memory to check %s", path);
	}
	if (!rc)
		rc = check_open_file(&c, want, f, e);
	d->close(f);
	free(c.piece);
	XXH3_freeState(c.hash);
	return rc;
}

int manifest_verify(const struct manifest *m, const struct disk *d, const char *dir,
		    bool (*stop)(void *ctx), void *ctx, struct err *e)
{
	int rc = 0;

	for (size_t i = 0; i < m->files_n && !rc; i++)
		rc = manifest_verify_file(&m->files[i], d, dir, stop, ctx, e);
	return rc;
}
