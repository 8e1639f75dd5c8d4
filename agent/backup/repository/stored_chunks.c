#include "agent/backup/repository/stored_chunks.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

void stored_chunks_name(const struct chunk_ref *c, char *ret_name)
{
	snprintf(ret_name, OBJECTS_NAME_MAX,
		 "chunks/%016" PRIx64 "/%016" PRIx64 "-%016" PRIx64 "-%08x", c->id.volume,
		 c->id.session, c->id.number, c->sum);
}

int stored_chunks_get(struct repository *r, const struct chunk_ref *c, struct buf *data,
		      struct err *e)
{
	char name[OBJECTS_NAME_MAX];

	stored_chunks_name(c, name);
	int rc = repository_get(r, name, data, e);
	return rc || chunk_matches(buf_slice(data), c->length, c->sum)
		       ? rc
		       : repository_damaged(name, e);
}

int stored_chunks_put_refs(struct repository *r, uint64_t epoch, const struct chunk_ref *batch,
			   size_t n, struct err *e)
{
	char name[OBJECTS_NAME_MAX];
	struct buf b;

	buf_init(&b, REPOSITORY_OBJECT_BYTES_MAX);
	for (size_t i = 0; i < n; i++) {
		stored_chunks_name(&batch[i], name);
		buf_append(&b, name, strlen(name) + 1);
	}
	snprintf(name, sizeof name, "refs/%" PRIu64 "/%08x%08x", epoch, randombytes_random(),
		 randombytes_random());
	int rc = buf_ok(&b) ? repository_put(r, name, buf_slice(&b), e)
			    : err_set(e, ERR_NOMEM, "no memory to write %s", name);
	buf_done(&b);
	return rc;
}

int stored_chunks_read_refs(struct repository *r, const char *name, objects_found *found, void *ctx,
			    struct err *e)
{
	struct buf b;

	buf_init(&b, REPOSITORY_OBJECT_BYTES_MAX);
	int rc = repository_get(r, name, &b, e);
	if (!rc && b.len && b.data[b.len - 1])
		rc = repository_damaged(name, e);
	for (size_t at = 0; !rc && at < b.len; at += strlen((const char *)b.data + at) + 1)
		rc = found(ctx, (const char *)b.data + at, e);
	buf_done(&b);
	return rc;
}
