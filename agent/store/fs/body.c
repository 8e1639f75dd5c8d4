#include "agent/store/fs/body.h"

#include "agent/store/fs/chunk_row.h"
#include "agent/store/fs/session.h"

#include <errno.h>
#include <string.h>

#define AT_ONCE 64		 /* pieces read before they are changed */
#define MAP_BYTES_MAX (1u << 20) /* of one answer */
#define SMALL_MAP_BYTES_MAX 2048 /* about 64 pieces */

struct body_piece {
	uint64_t offset, length, session, number, chunk_offset;
};

/* Adds `delta` to the chunk's reference count. */
static int refer(struct fsdb_work *w, uint64_t ino, const struct body_piece *p, int delta)
{
	if (delta == 0)
		return 0;
	if (p->session)
		return fsdb_do(w, FSDB_CHUNK_REFER,
			       WITH(num(p->session), num(p->number), num((uint64_t)(int64_t)delta),
				    num((uint64_t)w->now_ns)));
	int has = fsdb_has(w, FSDB_PIECE_INLINE, WITH(num(ino), num(FS_INLINE_MAX)));
	return has ? (has < 0 ? has : 0) : fsdb_do(w, FSDB_INLINE_DROP, WITH(num(ino)));
}

/* Takes the bytes between `from` and `to` out of the piece. */
static int cut(struct fsdb_work *w, struct stored_inode *i, const struct body_piece *p,
	       uint64_t from, uint64_t to)
{
	uint64_t ino = i->a.ino, end = p->offset + p->length;
	bool head = p->offset<from, tail = end> to;
	int code;

	if (head)
		code = fsdb_do(w, FSDB_PIECE_CUT,
			       WITH(num(ino), num(p->offset), num(from - p->offset)));
	else
		code = fsdb_do(w, FSDB_PIECE_DROP, WITH(num(ino), num(p->offset)));
	if (!code && tail)
		code = fsdb_do(w, FSDB_PIECE_ADD,
			       WITH(num(ino), num(to), num(end - to), num(p->session),
				    num(p->number), num(p->chunk_offset + (to - p->offset))));
	i->a.stored -= (tail ? to : end) - (head ? from : p->offset);
	return code ? code : refer(w, ino, p, head + tail - 1);
}

static int read_pieces(struct fsdb_work *w, uint64_t ino, uint64_t from, uint64_t to,
		       struct body_piece *ret_pieces, unsigned *ret_n)
{
	sqlite3_stmt *stmt;
	unsigned n = 0;
	int got = fsdb_ask(w, FSDB_PIECES, &stmt, WITH(num(ino), num(from), num(to)));

	for (; got > 0 && n < AT_ONCE; got = fsdb_next(w, stmt)) {
		struct body_piece *p = &ret_pieces[n];
		p->offset = (uint64_t)sqlite3_column_int64(stmt, 0);
		p->length = (uint64_t)sqlite3_column_int64(stmt, 1);
		p->session = (uint64_t)sqlite3_column_int64(stmt, 2);
		p->number = (uint64_t)sqlite3_column_int64(stmt, 3);
		p->chunk_offset = (uint64_t)sqlite3_column_int64(stmt, 4);
		n += p->offset + p->length > from;
	}
	if (got > 0)
		fsdb_end(stmt);
	*ret_n = n;
	return got < 0 ? got : 0;
}

/* Punches a hole in a file without FS_INLINE; *left counts down, and at 0 it stops early. */
static int clear(struct fsdb_work *w, struct stored_inode *i, uint64_t from, uint64_t to,
		 unsigned *left)
{
	struct body_piece pieces[AT_ONCE];
	unsigned n = AT_ONCE;
	int code = 0;

	while (!code && n == AT_ONCE && *left > 0) {
		code = read_pieces(w, i->a.ino, from, to, pieces, &n);
		for (unsigned k = 0; k < n && !code && *left > 0; k++, --*left)
			code = cut(w, i, &pieces[k], from, to);
	}
	return code;
}

static int clear_all(struct fsdb_work *w, struct stored_inode *i, uint64_t from, uint64_t to)
{
	unsigned left = UINT32_MAX;

	return from < to && i->a.stored ? clear(w, i, from, to, &left) : 0;
}

/* Makes `data` the whole inline contents of a file that is inline or has been emptied. */
static int put_inline(struct fsdb_work *w, struct stored_inode *i, struct slice data)
{
	int code = 0;

	if (data.n)
		code = fsdb_do(w, FSDB_INLINE_SET, WITH(num(i->a.ino), bytes(data)));
	else if (i->a.flags & FS_INLINE && i->a.size)
		code = fsdb_do(w, FSDB_INLINE_DROP, WITH(num(i->a.ino)));
	i->a.flags |= FS_INLINE;
	i->a.size = i->a.stored = data.n;
	return code;
}

static int get_inline(struct fsdb_work *w, uint64_t ino, uint8_t *ret_bytes, size_t *ret_n)
{
	sqlite3_stmt *stmt;
	int got = fsdb_ask(w, FSDB_INLINE_GET, &stmt, WITH(num(ino)));

	*ret_n = 0;
	if (got <= 0)
		return got;
	struct slice s = fsdb_blob(stmt, 0);
	*ret_n = s.n < FS_INLINE_MAX ? s.n : FS_INLINE_MAX;
	memcpy(ret_bytes, s.p, *ret_n);
	fsdb_end(stmt);
	return 0;
}

/* From now on the file may have pieces. */
static int leave_inline(struct fsdb_work *w, struct stored_inode *i)
{
	bool has = i->a.flags & FS_INLINE && i->a.size;

	i->a.flags &= ~(uint32_t)FS_INLINE;
	return has ? fsdb_do(w, FSDB_PIECE_ADD,
			     WITH(num(i->a.ino), num(0), num(i->a.size), num(0), num(i->a.ino),
				  num(0)))
		   : 0;
}

/* Sets `length` bytes from `offset` on to 0, within FS_INLINE_MAX, and the size. */
static int change_inline(struct fsdb_work *w, struct stored_inode *i, uint64_t offset,
			 uint64_t length, uint64_t size)
{
	uint8_t content[FS_INLINE_MAX] = {0};
	size_t n = 0;
	int code = i->a.size ? get_inline(w, i->a.ino, content, &n) : 0;

	if (code)
		return code;
	memset(content + offset, 0, length);
	return put_inline(w, i, slice_of(content, size));
}

int body_resize(struct fsdb_work *w, struct stored_inode *i, uint64_t size)
{
	int code = 0;

	if (size > FSDB_SIZE_MAX)
		return EFBIG;
	if (size == i->a.size)
		return 0;
	if (i->a.flags & FS_INLINE && size <= FS_INLINE_MAX)
		return size < i->a.size ? change_inline(w, i, size, i->a.size - size, size)
					: change_inline(w, i, i->a.size, size - i->a.size, size);
	if (i->a.flags & FS_INLINE)
		code = leave_inline(w, i);
	else if (size < i->a.size)
		code = clear_all(w, i, size, FSDB_SIZE_MAX);
	i->a.size = size;
	if (size == 0)
		i->a.flags |= FS_INLINE;
	return code;
}

int body_drop(struct fsdb_work *w, struct stored_inode *i, unsigned pieces_max, bool *ret_all)
{
	int code = 0;

	if (i->a.flags & FS_INLINE)
		code = put_inline(w, i, slice_of(NULL, 0));
	else if (i->a.stored)
		code = clear(w, i, 0, FSDB_SIZE_MAX, &pieces_max);
	*ret_all = pieces_max > 0 || i->a.stored == 0;
	return code;
}

/* --- operations --- */

static int get_file(struct fsdb_work *w, uint64_t ino, struct stored_inode *ret_inode)
{
	int code = fsdb_inode_get(w, ino, ret_inode);

	if (code)
		return code;
	return S_ISREG(ret_inode->a.mode) ? 0 : S_ISDIR(ret_inode->a.mode) ? EISDIR : EINVAL;
}

static int finish(struct fsdb_work *w, const struct stored_inode *i, struct fs_reply *reply)
{
	reply->has_attr = true;
	reply->attr = fsdb_inode_attr(i);
	return fsdb_inode_set(w, i);
}

static void put_piece(struct fsdb_work *w, sqlite3_stmt *stmt)
{
	struct fs_piece p = {
		.offset = (uint64_t)sqlite3_column_int64(stmt, 0),
		.length = (uint64_t)sqlite3_column_int64(stmt, 1),
		.session = (uint64_t)sqlite3_column_int64(stmt, 2),
		.number = (uint64_t)sqlite3_column_int64(stmt, 3),
		.chunk_offset = (uint32_t)sqlite3_column_int64(stmt, 4),
		.chunk_length = (uint32_t)sqlite3_column_int64(stmt, 5),
		.sum = (uint32_t)sqlite3_column_int64(stmt, 6),
	};
	struct chunk_copies copies;

	if (p.session == 0)
		p.chunk_length = FS_INLINE_MAX;
	chunk_copies_read(fsdb_blob(stmt, 7), &copies);
	for (uint32_t k = 0; k < copies.n; k++)
		if (copies.of[k].state == FS_COPY_GOOD)
			p.nodes[p.nodes_n++] = copies.of[k].node;
	fs_piece_put(w->data, &p);
}

static int map_inline(struct fsdb_work *w, uint64_t ino)
{
	uint8_t content[FS_INLINE_MAX];
	size_t n;
	int code = get_inline(w, ino, content, &n);

	buf_append(w->data, content, n);
	return code;
}

static int map_pieces(struct fsdb_work *w, uint64_t ino, uint64_t from, uint64_t to,
		      size_t bytes_max, bool *ret_more)
{
	sqlite3_stmt *stmt;
	int got = fsdb_ask(w, FSDB_PIECES_MAP, &stmt, WITH(num(ino), num(from), num(to)));

	for (; got > 0 && w->data->len < bytes_max; got = fsdb_next(w, stmt))
		if (sqlite3_column_int64(stmt, 0) + sqlite3_column_int64(stmt, 1) > (int64_t)from)
			put_piece(w, stmt);
	*ret_more = got > 0;
	if (got > 0)
		fsdb_end(stmt);
	return got < 0 ? got : 0;
}

int body_map(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	struct stored_inode i;
	int code = get_file(w, op->ino, &i);

	if (code)
		return code;
	reply->has_attr = true;
	reply->attr = fsdb_inode_attr(&i);
	if ((i.a.flags | op->flags) & FS_INLINE)
		return map_inline(w, op->ino);
	if (op->offset >= i.a.size)
		return 0;
	uint64_t to = op->length && op->length < i.a.size - op->offset ? op->offset + op->length
								       : i.a.size;
	return map_pieces(w, op->ino, op->offset, to, MAP_BYTES_MAX, &reply->more);
}

int body_map_small(struct fsdb_work *w, const struct stored_inode *i, struct fs_reply *reply)
{
	bool more = false;
	int code = 0;

	if (i->a.stored && i->a.flags & FS_INLINE)
		code = map_inline(w, i->a.ino);
	else if (i->a.stored)
		code = map_pieces(w, i->a.ino, 0, i->a.size, SMALL_MAP_BYTES_MAX, &more);
	if (more)
		buf_clear(w->data);
	reply->number = !more;
	return code;
}

/* Checks all pieces before any is stored; *ret_end is where the last one ends. */
static int check_pieces(struct fsdb_work *w, const struct fs_op *op, uint64_t *ret_end)
{
	struct rd r = rd_of(op->data);
	struct fs_piece p;
	uint64_t end = 0;
	int code = 0;

	while (!code && fs_piece_next(&r, &p)) {
		if (++w->pieces > BODY_PIECES_MAX)
			return E2BIG;
		if (p.offset > FSDB_SIZE_MAX - p.length)
			return EFBIG;
		if (p.offset + p.length > end)
			end = p.offset + p.length;
		code = chunk_row_may_name(w, op->session, &p);
	}
	*ret_end = end;
	return code ? code : r.bad ? EINVAL : 0;
}

/* The offsets of the pieces count from `origin`. */
static int put_pieces(struct fsdb_work *w, struct stored_inode *i, struct slice data,
		      uint64_t origin)
{
	struct rd r = rd_of(data);
	struct fs_piece p;
	int code = data.n ? leave_inline(w, i) : 0;

	while (!code && fs_piece_next(&r, &p)) {
		p.offset += origin;
		if (p.offset + p.length > i->a.size)
			i->a.size = p.offset + p.length;
		code = clear_all(w, i, p.offset, p.offset + p.length);
		if (!code)
			code = chunk_row_name(w, &p);
		if (!code)
			code = fsdb_do(w, FSDB_PIECE_ADD,
				       WITH(num(i->a.ino), num(p.offset), num(p.length),
					    num(p.session), num(p.number), num(p.chunk_offset)));
		i->a.stored += p.length;
	}
	return code;
}

/* Makes the file empty, and its size 0. */
static int empty(struct fsdb_work *w, struct stored_inode *i)
{
	return i->a.size || i->a.stored ? body_resize(w, i, 0) : 0;
}

static int finish_write(struct fsdb_work *w, const struct fs_op *op, struct stored_inode *i,
			struct fs_reply *reply)
{
	fsdb_inode_touch(i, w->now_ns);
	if (op->has & FS_HAS_MTIME)
		i->a.mtime_ns = op->mtime_ns;
	if (op->flags & FS_UNPRIVILEGED)
		i->a.mode = fs_without_setuid(i->a.mode);
	return finish(w, i, reply);
}

int body_write(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	bool whole = op->flags & FS_INLINE;
	struct stored_inode i;
	uint64_t end = op->data.n;
	int code = fsdb_session_check(w, op->session);

	if (!code)
		code = get_file(w, op->ino, &i);
	if (!code && whole && (op->data.n > FS_INLINE_MAX || op->length > FSDB_SIZE_MAX))
		code = EFBIG;
	if (!code && !whole)
		code = check_pieces(w, op, &end);
	if (!code && op->length > FSDB_SIZE_MAX)
		code = EFBIG;
	if (code)
		return code;
	if (op->flags & FS_CUT || (whole && !(i.a.flags & FS_INLINE)))
		code = empty(w, &i);
	if (!code && whole)
		code = put_inline(w, &i, op->data);
	if (!code && !whole)
		code = put_pieces(w, &i, op->data, 0);
	if (!code && op->length > i.a.size)
		code = body_resize(w, &i, op->length);
	return code ? code : finish_write(w, op, &i, reply);
}

/* The bytes in the metadata of a file, while ranges of them are replaced. */
struct patch {
	uint8_t content[FS_INLINE_MAX];
	size_t n;
};

/* A file without FS_INLINE gets a piece of session 0. */
static int patch_range(struct fsdb_work *w, struct stored_inode *i, struct patch *p,
		       uint64_t offset, struct slice data)
{
	uint64_t ino = i->a.ino, end = offset + data.n;

	if (offset > p->n)
		memset(p->content + p->n, 0, offset - p->n);
	memcpy(p->content + offset, data.p, data.n);
	if (end > p->n)
		p->n = end;
	if (i->a.flags & FS_INLINE)
		return 0;
	int code = clear_all(w, i, offset, end);
	i->a.stored += data.n;
	if (end > i->a.size)
		i->a.size = end;
	return code ? code
		    : fsdb_do(w, FSDB_PIECE_ADD,
			      WITH(num(ino), num(offset), num(data.n), num(0), num(ino),
				   num(offset)));
}

static int patch_end(struct fsdb_work *w, struct stored_inode *i, const struct patch *p)
{
	struct slice content = slice_of(p->content, p->n);

	return i->a.flags & FS_INLINE
		       ? put_inline(w, i, content)
		       : fsdb_do(w, FSDB_INLINE_SET, WITH(num(i->a.ino), bytes(content)));
}

static int patch_begin(struct fsdb_work *w, const struct stored_inode *i, struct patch *ret_patch)
{
	ret_patch->n = 0;
	return i->a.stored ? get_inline(w, i->a.ino, ret_patch->content, &ret_patch->n) : 0;
}

int body_patch(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	struct rd r = rd_of(op->data), checked = r;
	struct patch p;
	struct stored_inode i;
	struct slice data;
	uint64_t offset;
	int code = fsdb_session_check(w, op->session);

	while (fs_range_next(&checked, &offset, &data))
		if (++w->pieces > BODY_PIECES_MAX)
			return E2BIG;
	if (!code)
		code = checked.bad || !op->data.n ? EINVAL : get_file(w, op->ino, &i);
	if (!code)
		code = patch_begin(w, &i, &p);
	while (!code && fs_range_next(&r, &offset, &data))
		code = patch_range(w, &i, &p, offset, data);
	if (!code)
		code = patch_end(w, &i, &p);
	return code ? code : finish_write(w, op, &i, reply);
}

static int append_bytes(struct fsdb_work *w, struct stored_inode *i, struct slice data)
{
	struct patch p;

	if (i->a.size > FS_INLINE_MAX || data.n > FS_INLINE_MAX - i->a.size)
		return EOVERFLOW;
	int code = patch_begin(w, i, &p);
	if (!code)
		code = patch_range(w, i, &p, i->a.size, data);
	return code ? code : patch_end(w, i, &p);
}

static int append_pieces(struct fsdb_work *w, const struct fs_op *op, struct stored_inode *i)
{
	uint64_t length = 0;
	int code = check_pieces(w, op, &length);

	if (!code && length > FSDB_SIZE_MAX - i->a.size)
		code = EFBIG;
	return code ? code : put_pieces(w, i, op->data, i->a.size);
}

int body_append(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	struct stored_inode i;
	int code = op->data.n ? fsdb_session_check(w, op->session) : EINVAL;

	if (code || (code = get_file(w, op->ino, &i)))
		return code;
	code = op->flags & FS_INLINE ? append_bytes(w, &i, op->data) : append_pieces(w, op, &i);
	/* Writing removes the file's capabilities. For other writes the kernel does that. */
	if (!code && i.a.flags & INODE_XATTRS)
		code = fsdb_do(w, FSDB_XATTR_DROP,
			       WITH(num(op->ino), bytes(slice_str(FS_CAPABILITY))));
	return code ? code : finish_write(w, op, &i, reply);
}

int body_punch(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	struct stored_inode i;
	int code = get_file(w, op->ino, &i);

	if (code)
		return code;
	uint64_t size = i.a.size;
	uint64_t from = op->offset < size ? op->offset : size;
	uint64_t to = op->length < size - from ? from + op->length : size;
	if (to > from)
		code = i.a.flags & FS_INLINE ? change_inline(w, &i, from, to - from, size)
					     : clear_all(w, &i, from, to);
	fsdb_inode_touch(&i, w->now_ns);
	return code ? code : finish(w, &i, reply);
}

int body_grow(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	struct stored_inode i;
	int code = get_file(w, op->ino, &i);

	if (!code && op->length > i.a.size) {
		code = body_resize(w, &i, op->length);
		fsdb_inode_touch(&i, w->now_ns);
	}
	return code ? code : finish(w, &i, reply);
}
