#include "agent/chunks/chunk_file.h"

#include "common/crc32c.h"
#include "common/large.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define MAGIC "DROVCHK1"
/* A sync of so many bytes does not hold up others for long. */
#define WRITE_OUT_BYTES (256u << 10)
#define LARGE_BYTES (1u << 20) /* chunks of this size are written past the system's cache */

static int damaged(const struct chunk_id *id, const char *what, struct err *e)
{
	return err_set(e, ERR_CORRUPT, "the copy of chunk %llx-%llx on this node is damaged: %s",
		       (unsigned long long)id->session, (unsigned long long)id->number, what);
}

static bool is_transient(int sys_errno)
{
	return sys_errno == EMFILE || sys_errno == ENFILE || sys_errno == ENOMEM ||
	       sys_errno == ENOBUFS || sys_errno == EAGAIN || sys_errno == EINTR;
}

int chunk_read_failed(const struct err *why, struct err *e)
{
	int code = why->code == ERR_IO && !is_transient(why->sys_errno) ? ERR_CORRUPT : why->code;

	if (e) {
		*e = *why;
		e->code = code;
	}
	return code;
}

uint32_t chunk_head_sum(const struct chunk_head *head)
{
	return chunk_sum(head->sums, chunk_blocks(head->length));
}

/* to: CHUNK_HEAD_BYTES */
static void encode_head(const struct chunk_head *head, uint8_t *to)
{
	struct buf b = {.data = to, .cap = CHUNK_HEAD_BYTES, .max = CHUNK_HEAD_BYTES};

	memset(to, 0, CHUNK_HEAD_BYTES);
	buf_append(&b, MAGIC, strlen(MAGIC));
	wire_u64(&b, head->id.volume);
	wire_u64(&b, head->id.session);
	wire_u64(&b, head->id.number);
	wire_u32(&b, head->length);
	for (uint32_t i = 0; i < chunk_blocks(head->length); i++)
		wire_u32(&b, head->sums[i]);
	wire_u32(&b, crc32c(0, b.data, b.len));
}

static bool decode_head(struct slice in, struct chunk_head *ret_head)
{
	struct rd r = rd_of(in);
	struct slice magic = rd_take(&r, strlen(MAGIC));

	if (!slice_eq(magic, slice_str(MAGIC)))
		return false;
	ret_head->id.volume = rd_u64(&r);
	ret_head->id.session = rd_u64(&r);
	ret_head->id.number = rd_u64(&r);
	ret_head->length = rd_u32(&r);
	if (ret_head->length == 0 || ret_head->length > CHUNK_BYTES_MAX)
		return false;
	for (uint32_t i = 0; i < chunk_blocks(ret_head->length); i++)
		ret_head->sums[i] = rd_u32(&r);
	uint32_t sum = crc32c(0, in.p, (size_t)(r.p - in.p));
	return rd_u32(&r) == sum && rd_ok(&r);
}

static int write_cached(const struct disk *disk, struct disk_file *f, uint8_t *head,
			const uint8_t *bytes, uint32_t n, struct err *e)
{
	const struct iovec parts[] = {{head, CHUNK_HEAD_BYTES}, {(void *)(uintptr_t)bytes, n}};
	int rc = disk->pwritev(f, parts, 2, 0, e);

	if (rc == 0 && n > WRITE_OUT_BYTES)
		disk->write_out(f, 0, CHUNK_HEAD_BYTES + n);
	return rc;
}

/* Writes with direct I/O, which needs aligned memory. Copying the bytes into it costs much less
 * than going through the page cache. */
static int write_large(const struct disk *disk, struct disk_file *f, uint8_t *head,
		       const uint8_t *bytes, uint32_t n, struct err *e)
{
	size_t room = CHUNK_HEAD_BYTES + n + DISK_PAST_CACHE_BYTES;
	uint32_t tail = n % DISK_PAST_CACHE_BYTES;
	size_t body = CHUNK_HEAD_BYTES + n - tail;
	uint8_t *memory = large_new(room);

	if (!memory || !disk->past_cache || !disk->past_cache(f, true)) {
		if (memory)
			large_free(memory, room);
		return write_cached(disk, f, head, bytes, n, e);
	}
	uint8_t *p = memory + (-(uintptr_t)memory) % DISK_PAST_CACHE_BYTES;
	memcpy(p, head, CHUNK_HEAD_BYTES);
	memcpy(p + CHUNK_HEAD_BYTES, bytes, n - tail);
	struct err why = {0};
	int rc = disk_pwrite(disk, f, p, body, 0, &why);
	disk->past_cache(f, false);
	large_free(memory, room);
	/* The file system refuses direct I/O after all, or needs a larger alignment. */
	if (rc < 0 && why.sys_errno == EINVAL)
		return write_cached(disk, f, head, bytes, n, e);
	if (rc < 0 && e)
		*e = why;
	if (rc == 0 && tail)
		rc = disk_pwrite(disk, f, bytes + n - tail, tail, body, e);
	return rc;
}

int chunk_file_write(const struct disk *disk, const char *path, const struct chunk_head *head,
		     const void *bytes, struct err *e)
{
	uint8_t first[CHUNK_HEAD_BYTES];
	struct disk_file *f = NULL;
	int rc = disk->open(disk->ctx, path, DISK_CREATE, &f, e);

	if (rc < 0)
		return rc;
	encode_head(head, first);
	rc = (head->length < LARGE_BYTES ? write_cached : write_large)(disk, f, first, bytes,
								       head->length, e);
	if (rc == 0)
		rc = disk->sync(f, e);
	disk->close(f);
	return rc;
}

int chunk_file_open(const struct disk *disk, const char *path, struct disk_file **ret_file,
		    struct chunk_head *ret_head, struct err *e)
{
	uint8_t first[CHUNK_HEAD_BYTES];
	struct chunk_head head = {0};
	struct disk_file *f = NULL;
	uint64_t size = 0;
	size_t got = 0;
	struct err why;
	int rc = 0;

	if (disk->open(disk->ctx, path, DISK_READ, &f, &why) < 0)
		return chunk_read_failed(&why, e);
	if (disk->pread(f, first, sizeof first, 0, &got, &why) < 0 ||
	    disk->size(f, &size, &why) < 0)
		rc = chunk_read_failed(&why, e);
	else if (!decode_head(slice_of(first, got), &head))
		rc = err_set(e, ERR_CORRUPT, "%s is damaged: its header is unreadable", path);
	else if (size != CHUNK_HEAD_BYTES + (uint64_t)head.length)
		rc = damaged(&head.id, "wrong size", e);
	if (rc < 0) {
		disk->close(f);
		return rc;
	}
	*ret_file = f;
	*ret_head = head;
	return 0;
}

uint64_t chunk_file_bytes(const struct disk *disk, const char *path)
{
	struct disk_file *f;
	uint64_t size = 0;

	if (disk->open(disk->ctx, path, DISK_READ, &f, NULL) < 0)
		return 0;
	disk->size(f, &size, NULL);
	disk->close(f);
	return size;
}

int chunk_file_read(const struct disk *disk, struct disk_file *file, uint32_t offset, uint32_t n,
		    void *to, struct err *e)
{
	size_t got = 0;
	struct err why;

	if (disk->pread(file, to, n, CHUNK_HEAD_BYTES + (uint64_t)offset, &got, &why) < 0)
		return chunk_read_failed(&why, e);
	if (got != n)
		return err_set(e, ERR_CORRUPT, "the copy of a chunk on this node was truncated");
	return 0;
}

int chunk_file_check(const struct disk *disk, struct disk_file *file, const struct chunk_head *head,
		     struct err *e)
{
	uint8_t *block = malloc(CHUNK_BLOCK_BYTES);
	int rc = 0;

	if (!block)
		return err_set(e, ERR_NOMEM, "no memory to check a chunk");
	disk->will_read(file, CHUNK_HEAD_BYTES, head->length);
	for (uint32_t i = 0; i < chunk_blocks(head->length) && rc == 0; i++) {
		uint32_t at = i * CHUNK_BLOCK_BYTES, left = head->length - at;
		uint32_t n = left < CHUNK_BLOCK_BYTES ? left : CHUNK_BLOCK_BYTES;
		rc = chunk_file_read(disk, file, at, n, block, e);
		if (rc == 0 && crc32c(0, block, n) != head->sums[i])
			rc = damaged(&head->id, "checksum mismatch", e);
	}
	free(block);
	return rc;
}
