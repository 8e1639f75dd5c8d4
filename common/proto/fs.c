#include "common/proto/fs.h"

#include <string.h>
#include <sys/stat.h>

bool fs_writes(enum fs_verb verb)
{
	return verb >= FS_FORMAT;
}

uint32_t fs_without_setuid(uint32_t mode)
{
	return mode & ~(uint32_t)(mode & S_IXGRP ? S_ISUID | S_ISGID : S_ISUID);
}

/* --- operations --- */

static uint32_t fields_of(const struct fs_op *op)
{
	uint32_t has = op->has;

	has |= op->ino ? FS_HAS_INO : 0;
	has |= op->name.n ? FS_HAS_NAME : 0;
	has |= op->to ? FS_HAS_TO : 0;
	has |= op->to_name.n ? FS_HAS_TO_NAME : 0;
	has |= op->session ? FS_HAS_SESSION : 0;
	has |= op->number ? FS_HAS_NUMBER : 0;
	has |= op->flags ? FS_HAS_FLAGS : 0;
	has |= op->mode ? FS_HAS_MODE : 0;
	has |= op->uid ? FS_HAS_UID : 0;
	has |= op->gid ? FS_HAS_GID : 0;
	has |= op->rdev ? FS_HAS_RDEV : 0;
	has |= op->offset ? FS_HAS_OFFSET : 0;
	has |= op->length ? FS_HAS_LENGTH : 0;
	has |= op->atime_ns ? FS_HAS_ATIME : 0;
	has |= op->mtime_ns ? FS_HAS_MTIME : 0;
	has |= op->data.n ? FS_HAS_DATA : 0;
	return has;
}

void fs_op_put(struct buf *b, const struct fs_op *op)
{
	uint32_t has = fields_of(op);

	wire_u8(b, (uint8_t)op->verb);
	wire_varint(b, has);
	if (has & FS_HAS_INO)
		wire_varint(b, op->ino);
	if (has & FS_HAS_NAME)
		wire_bytes(b, op->name);
	if (has & FS_HAS_TO)
		wire_varint(b, op->to);
	if (has & FS_HAS_TO_NAME)
		wire_bytes(b, op->to_name);
	if (has & FS_HAS_SESSION)
		wire_varint(b, op->session);
	if (has & FS_HAS_NUMBER)
		wire_varint(b, op->number);
	if (has & FS_HAS_FLAGS)
		wire_varint(b, op->flags);
	if (has & FS_HAS_MODE)
		wire_varint(b, op->mode);
	if (has & FS_HAS_UID)
		wire_varint(b, op->uid);
	if (has & FS_HAS_GID)
		wire_varint(b, op->gid);
	if (has & FS_HAS_RDEV)
		wire_varint(b, op->rdev);
	if (has & FS_HAS_OFFSET)
		wire_varint(b, op->offset);
	if (has & FS_HAS_LENGTH)
		wire_varint(b, op->length);
	if (has & FS_HAS_ATIME)
		wire_svarint(b, op->atime_ns);
	if (has & FS_HAS_MTIME)
		wire_svarint(b, op->mtime_ns);
	if (has & FS_HAS_DATA)
		wire_bytes(b, op->data);
}

static uint32_t get_u32(struct rd *r)
{
	uint64_t v = rd_varint(r);

	if (v > UINT32_MAX)
		r->bad = true;
	return r->bad ? 0 : (uint32_t)v;
}

bool fs_op_next(struct rd *r, struct fs_op *ret_op)
{
	struct fs_op op = {0};

	if (r->bad || rd_left(r) == 0)
		return false;
	op.verb = (enum fs_verb)rd_u8(r);
	op.has = get_u32(r);
	if (op.has >= FS_HAS_DATA * 2)
		r->bad = true;
	if (op.has & FS_HAS_INO)
		op.ino = rd_varint(r);
	if (op.has & FS_HAS_NAME)
		op.name = rd_bytes(r);
	if (op.has & FS_HAS_TO)
		op.to = rd_varint(r);
	if (op.has & FS_HAS_TO_NAME)
		op.to_name = rd_bytes(r);
	if (op.has & FS_HAS_SESSION)
		op.session = rd_varint(r);
	if (op.has & FS_HAS_NUMBER)
		op.number = rd_varint(r);
	if (op.has & FS_HAS_FLAGS)
		op.flags = get_u32(r);
	if (op.has & FS_HAS_MODE)
		op.mode = get_u32(r);
	if (op.has & FS_HAS_UID)
		op.uid = get_u32(r);
	if (op.has & FS_HAS_GID)
		op.gid = get_u32(r);
	if (op.has & FS_HAS_RDEV)
		op.rdev = get_u32(r);
	if (op.has & FS_HAS_OFFSET)
		op.offset = rd_varint(r);
	if (op.has & FS_HAS_LENGTH)
		op.length = rd_varint(r);
	if (op.has & FS_HAS_ATIME)
		op.atime_ns = rd_svarint(r);
	if (op.has & FS_HAS_MTIME)
		op.mtime_ns = rd_svarint(r);
	if (op.has & FS_HAS_DATA)
		op.data = rd_bytes(r);
	*ret_op = op;
	return !r->bad;
}

bool fs_needs_level_3(struct slice ops)
{
	struct rd r = rd_of(ops);
	struct fs_op op;

	while (fs_op_next(&r, &op))
		if (op.verb == FS_PROBE || op.verb == FS_LOCK_FIND || op.verb == FS_LOCK_WAIT ||
		    op.verb == FS_FRAGMENTS || op.verb == FS_COMPACT || op.verb == FS_JOIN_READER ||
		    op.verb == FS_CONFIGURE || op.verb == FS_PURGE)
			return true;
	return false;
}

bool fs_needs_admin(struct slice ops)
{
	struct rd r = rd_of(ops);
	struct fs_op op;

	while (fs_op_next(&r, &op))
		if (op.verb == FS_CONFIGURE || op.verb == FS_PURGE)
			return true;
	return false;
}

/* --- replies --- */

static void put_attr(struct buf *b, const struct fs_attr *a)
{
	wire_varint(b, a->ino);
	wire_varint(b, a->flags);
	wire_varint(b, a->mode);
	wire_varint(b, a->uid);
	wire_varint(b, a->gid);
	wire_varint(b, a->nlink);
	wire_varint(b, a->rdev);
	wire_varint(b, a->size);
	wire_varint(b, a->stored);
	wire_svarint(b, a->atime_ns);
	/* Send differences, since the three times are usually equal. */
	wire_svarint(b, (int64_t)((uint64_t)a->mtime_ns - (uint64_t)a->atime_ns));
	wire_svarint(b, (int64_t)((uint64_t)a->ctime_ns - (uint64_t)a->mtime_ns));
	wire_varint(b, a->generation);
	wire_varint(b, a->parent);
}

static void get_attr(struct rd *r, struct fs_attr *ret_attr)
{
	struct fs_attr *a = ret_attr;

	a->ino = rd_varint(r);
	a->flags = get_u32(r);
	a->mode = get_u32(r);
	a->uid = get_u32(r);
	a->gid = get_u32(r);
	a->nlink = get_u32(r);
	a->rdev = get_u32(r);
	a->size = rd_varint(r);
	a->stored = rd_varint(r);
	a->atime_ns = rd_svarint(r);
	a->mtime_ns = (int64_t)((uint64_t)a->atime_ns + (uint64_t)rd_svarint(r));
	a->ctime_ns = (int64_t)((uint64_t)a->mtime_ns + (uint64_t)rd_svarint(r));
	a->generation = rd_varint(r);
	a->parent = rd_varint(r);
}

enum { REPLY_ATTR = 1, REPLY_MORE = 2, REPLY_NUMBER = 4, REPLY_DATA = 8 };

void fs_reply_put(struct buf *b, const struct fs_reply *reply)
{
	unsigned has = (reply->has_attr ? REPLY_ATTR : 0) | (reply->more ? REPLY_MORE : 0) |
		       (reply->number ? REPLY_NUMBER : 0) | (reply->data.n ? REPLY_DATA : 0);

	wire_varint(b, (uint64_t)reply->error);
	wire_u8(b, (uint8_t)has);
	if (has & REPLY_ATTR)
		put_attr(b, &reply->attr);
	if (has & REPLY_NUMBER)
		wire_varint(b, reply->number);
	if (has & REPLY_DATA)
		wire_bytes(b, reply->data);
}

bool fs_reply_next(struct rd *r, struct fs_reply *ret_reply)
{
	struct fs_reply reply = {0};

	if (r->bad || rd_left(r) == 0)
		return false;
	reply.error = (int)get_u32(r);
	unsigned has = rd_u8(r);
	reply.has_attr = has & REPLY_ATTR;
	reply.more = has & REPLY_MORE;
	if (has & REPLY_ATTR)
		get_attr(r, &reply.attr);
	if (has & REPLY_NUMBER)
		reply.number = rd_varint(r);
	if (has & REPLY_DATA)
		reply.data = rd_bytes(r);
	*ret_reply = reply;
	return !r->bad;
}

/* --- lists --- */

void fs_piece_put(struct buf *b, const struct fs_piece *p)
{
	wire_varint(b, p->offset);
	wire_varint(b, p->length);
	wire_varint(b, p->session);
	wire_varint(b, p->number);
	wire_varint(b, p->chunk_offset);
	wire_varint(b, p->chunk_length);
	wire_u32(b, p->sum);
	wire_varint(b, p->nodes_n);
	for (uint32_t i = 0; i < p->nodes_n; i++)
		wire_varint(b, p->nodes[i]);
}

static uint32_t get_copies(struct rd *r)
{
	uint64_t n = rd_count(r, 1);

	if (n > FS_COPIES_MAX)
		r->bad = true;
	return r->bad ? 0 : (uint32_t)n;
}

bool fs_piece_next(struct rd *r, struct fs_piece *ret_piece)
{
	struct fs_piece p = {0};

	if (r->bad || rd_left(r) == 0)
		return false;
	p.offset = rd_varint(r);
	p.length = rd_varint(r);
	p.session = rd_varint(r);
	p.number = rd_varint(r);
	p.chunk_offset = get_u32(r);
	p.chunk_length = get_u32(r);
	p.sum = rd_u32(r);
	p.nodes_n = get_copies(r);
	for (uint32_t i = 0; i < p.nodes_n; i++)
		p.nodes[i] = get_u32(r);
	if (p.length == 0 || p.chunk_length > CHUNK_BYTES_MAX || p.length > p.chunk_length ||
	    p.chunk_offset > p.chunk_length - p.length || p.offset > UINT64_MAX - p.length)
		r->bad = true;
	*ret_piece = p;
	return !r->bad;
}

void fs_range_put(struct buf *b, uint64_t offset, struct slice bytes)
{
	wire_varint(b, offset);
	wire_bytes(b, bytes);
}

bool fs_range_next(struct rd *r, uint64_t *ret_offset, struct slice *ret_bytes)
{
	if (r->bad || rd_left(r) == 0)
		return false;
	*ret_offset = rd_varint(r);
	*ret_bytes = rd_bytes(r);
	if (ret_bytes->n == 0 || *ret_offset > FS_INLINE_MAX ||
	    ret_bytes->n > FS_INLINE_MAX - *ret_offset)
		r->bad = true;
	return !r->bad;
}

void fs_entry_put(struct buf *b, const struct fs_entry *entry)
{
	wire_bytes(b, entry->name);
	wire_varint(b, entry->ino);
	wire_varint(b, entry->type | (entry->has_attr ? 1 : 0));
	if (entry->has_attr)
		put_attr(b, &entry->attr);
}

bool fs_entry_next(struct rd *r, struct fs_entry *ret_entry)
{
	struct fs_entry entry = {0};

	if (r->bad || rd_left(r) == 0)
		return false;
	entry.name = rd_bytes(r);
	entry.ino = rd_varint(r);
	entry.type = get_u32(r);
	entry.has_attr = entry.type & 1;
	entry.type &= ~1u;
	if (entry.has_attr)
		get_attr(r, &entry.attr);
	*ret_entry = entry;
	return !r->bad;
}

void fs_info_put(struct buf *b, const struct fs_info *info)
{
	wire_u64(b, info->volume);
	wire_varint(b, info->copies);
	wire_varint(b, info->trash_hours);
	wire_varint(b, info->files);
	wire_varint(b, info->bytes);
	wire_varint(b, info->chunks);
	wire_varint(b, info->chunk_bytes);
	wire_varint(b, info->missing);
	wire_varint(b, info->lost);
	wire_varint(b, info->gone);
	wire_varint(b, info->sessions);
	wire_varint(b, info->quota_bytes);
	wire_varint(b, info->used_bytes);
	wire_varint(b, info->gone_bytes);
	wire_varint(b, info->metadata_bytes);
}

bool fs_info_get(struct slice in, struct fs_info *ret_info)
{
	struct rd r = rd_of(in);

	ret_info->volume = rd_u64(&r);
	ret_info->copies = get_u32(&r);
	ret_info->trash_hours = get_u32(&r);
	ret_info->files = rd_varint(&r);
	ret_info->bytes = rd_varint(&r);
	ret_info->chunks = rd_varint(&r);
	ret_info->chunk_bytes = rd_varint(&r);
	ret_info->missing = rd_varint(&r);
	ret_info->lost = rd_varint(&r);
	ret_info->gone = rd_varint(&r);
	ret_info->sessions = get_u32(&r);
	ret_info->quota_bytes = rd_left(&r) ? rd_varint(&r) : 0;
	ret_info->used_bytes = rd_left(&r) ? rd_varint(&r) : 0;
	ret_info->gone_bytes = rd_left(&r) ? rd_varint(&r) : 0;
	ret_info->metadata_bytes = rd_left(&r) ? rd_varint(&r) : 0;
	return rd_ok(&r); /* a later version may add more */
}

void fs_chunk_put(struct buf *b, const struct fs_chunk *c)
{
	wire_varint(b, c->session);
	wire_varint(b, c->number);
	wire_varint(b, c->length);
	wire_u32(b, c->sum);
	wire_u8(b, c->gone);
	wire_varint(b, c->nodes_n);
	for (uint32_t i = 0; i < c->nodes_n; i++) {
		wire_varint(b, c->copies[i].node);
		wire_u8(b, (uint8_t)c->copies[i].state);
	}
}

bool fs_chunk_next(struct rd *r, struct fs_chunk *ret_chunk)
{
	struct fs_chunk c = {0};

	if (r->bad || rd_left(r) == 0)
		return false;
	c.session = rd_varint(r);
	c.number = rd_varint(r);
	c.length = get_u32(r);
	c.sum = rd_u32(r);
	c.gone = rd_u8(r);
	c.nodes_n = get_copies(r);
	for (uint32_t i = 0; i < c.nodes_n; i++) {
		c.copies[i].node = get_u32(r);
		c.copies[i].state = (enum fs_copy_state)rd_u8(r);
	}
	*ret_chunk = c;
	return !r->bad;
}

void fs_id_put(struct buf *b, uint64_t session, uint64_t number)
{
	wire_varint(b, session);
	wire_varint(b, number);
}

bool fs_id_next(struct rd *r, uint64_t *ret_session, uint64_t *ret_number)
{
	if (r->bad || rd_left(r) == 0)
		return false;
	*ret_session = rd_varint(r);
	*ret_number = rd_varint(r);
	return !r->bad;
}

void fs_copy_put(struct buf *b, const struct fs_copy *c)
{
	wire_varint(b, c->session);
	wire_varint(b, c->number);
	wire_varint(b, c->node);
	wire_u8(b, (uint8_t)c->state);
}

bool fs_copy_next(struct rd *r, struct fs_copy *ret_copy)
{
	struct fs_copy c = {0};

	if (r->bad || rd_left(r) == 0)
		return false;
	c.session = rd_varint(r);
	c.number = rd_varint(r);
	c.node = get_u32(r);
	c.state = (enum fs_copy_state)rd_u8(r);
	*ret_copy = c;
	return !r->bad;
}

void fs_lock_put(struct buf *b, const struct fs_lock *lock)
{
	wire_varint(b, lock->session);
	wire_varint(b, lock->owner);
	wire_varint(b, lock->offset);
	wire_varint(b, lock->length);
	wire_u8(b, lock->exclusive);
}

bool fs_lock_next(struct rd *r, struct fs_lock *ret_lock)
{
	if (r->bad || rd_left(r) == 0)
		return false;
	ret_lock->session = rd_varint(r);
	ret_lock->owner = rd_varint(r);
	ret_lock->offset = rd_varint(r);
	ret_lock->length = rd_varint(r);
	ret_lock->exclusive = rd_u8(r);
	return !r->bad;
}

void fs_session_put(struct buf *b, const struct fs_session *s)
{
	wire_varint(b, s->session);
	wire_bytes(b, s->host);
	wire_bytes(b, s->mount_point);
	wire_varint(b, s->process);
	wire_svarint(b, s->seen_ns);
}

bool fs_session_next(struct rd *r, struct fs_session *ret_session)
{
	struct fs_session s = {0};

	if (r->bad || rd_left(r) == 0)
		return false;
	s.session = rd_varint(r);
	s.host = rd_bytes(r);
	s.mount_point = rd_bytes(r);
	s.process = rd_varint(r);
	s.seen_ns = rd_svarint(r);
	*ret_session = s;
	return !r->bad;
}
