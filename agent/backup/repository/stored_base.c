#include "agent/backup/repository/stored_base.h"

#include "agent/backup/repository/parallel.h"
#include "agent/store/namespace/namespace.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#define PART_BYTES (2u << 20)
#define THREADS 4
#define DIRECTORY "base/%" PRIu64 "-%016" PRIx64 "/"
#define PREFIX DIRECTORY "%u-"
#define COMPARED DIRECTORY "compared"

struct base_transfer {
	const struct stored_base *s;
	uint32_t group;
	const struct manifest_file *file;
	char path[PATH_MAX];
	int fd;
};

static void manifest_name(const struct stored_base *s, uint32_t group, char *ret_name)
{
	snprintf(ret_name, OBJECTS_NAME_MAX, PREFIX "manifest", s->base->epoch, s->base->id, group);
}

/* Returns the part's size. */
static size_t describe_part(const struct base_transfer *t, size_t part, char *ret_name)
{
	uint64_t left = t->file->bytes - (uint64_t)part * PART_BYTES;

	snprintf(ret_name, OBJECTS_NAME_MAX, PREFIX "%" PRIu64 "-%zu", t->s->base->epoch,
		 t->s->base->id, t->group, t->file->ns, part);
	return left < PART_BYTES ? left : PART_BYTES;
}

static int put(const struct stored_base *s, const char *name, struct slice data, struct err *e)
{
	int rc;

	do
		rc = s->review(s->ctx, repository_put(s->repository, name, data, e), e);
	while (rc == 1);
	return rc;
}

static int upload_part(void *ctx, size_t part, struct err *e)
{
	const struct base_transfer *t = ctx;
	char name[OBJECTS_NAME_MAX];
	size_t n = describe_part(t, part, name);
	struct blob *b = blob_new(NULL, (uint32_t)n);

	if (!b)
		return err_set(e, ERR_NOMEM, "no memory for a base copy");
	ssize_t got = pread(t->fd, b->data, n, (off_t)part * PART_BYTES);
	int rc = got == (ssize_t)n
			 ? put(t->s, name, blob_slice(b), e)
			 : err_sys(e, ERR_IO, got < 0 ? errno : EIO, "cannot read %s", t->path);
	blob_unref(b);
	return rc;
}

static int download_part(void *ctx, size_t part, struct err *e)
{
	const struct base_transfer *t = ctx;
	char name[OBJECTS_NAME_MAX];
	size_t n = describe_part(t, part, name);
	off_t offset = (off_t)part * PART_BYTES;
	struct buf b;

	buf_init(&b, n);
	int rc = repository_get(t->s->repository, name, &b, e);
	ssize_t written = rc ? 0 : pwrite(t->fd, b.data, b.len, offset);
	if (!rc && written != (ssize_t)b.len)
		rc = err_sys(e, ERR_IO, written < 0 ? errno : ENOSPC, "cannot write %s", t->path);
	/* Lets the disk work during the download. The sync that follows reports its errors. */
	sync_file_range(t->fd, offset, (off_t)n, SYNC_FILE_RANGE_WRITE);
	buf_done(&b);
	return rc;
}

static int transfer_files(const struct stored_base *s, const struct manifest *m, bool upload,
			  struct err *e)
{
	/* A directory has no latency to hide, and the node has other work. */
	unsigned threads = upload && !s->repository->remote ? 1 : THREADS;
	int rc = 0;

	for (size_t i = 0; i < m->files_n && !rc; i++) {
		struct base_transfer t = {.s = s, .group = m->group, .file = &m->files[i]};
		namespace_path(s->dir, t.file->ns, t.path, sizeof t.path);
		t.fd = open(t.path, O_CLOEXEC | (upload ? O_RDONLY : O_WRONLY | O_CREAT | O_EXCL),
			    0600);
		if (t.fd < 0)
			return err_sys(e, ERR_IO, errno, "cannot open %s", t.path);
		rc = parallel_run((t.file->bytes + PART_BYTES - 1) / PART_BYTES, threads,
				  upload ? upload_part : download_part, &t, e);
		if (close(t.fd) < 0 && !rc)
			rc = err_sys(e, ERR_IO, errno, "cannot close %s", t.path);
		if (!rc)
			rc = manifest_verify_file(t.file, disk_real(), s->dir, NULL, NULL, e);
	}
	return rc;
}

int stored_base_upload(const struct stored_base *s, const struct manifest *m, struct err *e)
{
	char name[OBJECTS_NAME_MAX];
	struct buf b;

	buf_init(&b, MANIFEST_BYTES_MAX);
	manifest_name(s, m->group, name);
	int rc = manifest_encode(m, &b, e);
	if (!rc)
		rc = put(s, name, buf_slice(&b), e);
	buf_done(&b);
	return rc ? rc : transfer_files(s, m, true, e);
}

int stored_base_put_voters(const struct stored_base *s, json_t *voters, struct err *e)
{
	char name[OBJECTS_NAME_MAX];
	int rc;

	snprintf(name, sizeof name, COMPARED, s->base->epoch, s->base->id);
	do {
		rc = repository_put_json(s->repository, name, json_pack("{s:O}", "voters", voters),
					 e);
		rc = s->review(s->ctx, rc, e);
	} while (rc == 1);
	return rc;
}

int stored_base_voters(struct repository *r, const struct inventory_base *base, json_t **ret_voters,
		       struct err *e)
{
	char name[OBJECTS_NAME_MAX];
	json_t *record = NULL;

	snprintf(name, sizeof name, COMPARED, base->epoch, base->id);
	int rc = repository_get_json(r, name, &record, e);
	if (rc && rc != ERR_NOT_FOUND)
		return rc;
	json_t *voters = json_object_get(record, "voters");
	*ret_voters = json_is_array(voters) ? json_incref(voters) : json_array();
	json_decref(record);
	return 0;
}

int stored_base_manifest(const struct stored_base *s, uint32_t group, struct manifest *ret_manifest,
			 struct err *e)
{
	char name[OBJECTS_NAME_MAX];
	struct buf b;

	buf_init(&b, MANIFEST_BYTES_MAX);
	manifest_name(s, group, name);
	int rc = repository_get(s->repository, name, &b, e);
	if (!rc)
		rc = manifest_decode(ret_manifest, buf_slice(&b), e);
	buf_done(&b);
	return rc;
}

static int probe_group(void *ctx, size_t group, struct err *e)
{
	struct manifest m;
	int rc = stored_base_manifest(ctx, (uint32_t)group, &m, e);

	if (!rc)
		manifest_done(&m);
	return rc;
}

int stored_base_probe(struct repository *r, const struct inventory *v,
		      const struct inventory_base *base, struct err *e)
{
	struct stored_base s = {.repository = r, .base = base};

	return parallel_run(v->groups_n, r->remote ? PARALLEL_THREADS_MAX : 1, probe_group, &s, e);
}

int stored_base_download(const struct stored_base *s, const struct manifest *m, struct err *e)
{
	return transfer_files(s, m, false, e);
}
