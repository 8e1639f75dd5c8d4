#include "agent/store/fs/compaction.h"

#include "agent/store/fs/body.h"
#include "agent/store/fs/chunk_row.h"
#include "agent/store/fs/inode.h"
#include "agent/store/fs/session.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define ROWS_MAX 16384 /* inodes, or pieces of one file, that one operation reads */
#define GROUP_PIECES_MAX 1024
#define WASTE_BYTES_MIN 65536

/* A group is rewritten if that saves enough pieces or chunks, or frees enough unused bytes. */
struct threshold {
	unsigned saved, bytes_per_saved; /* minimum saved; maximum bytes copied for each */
	unsigned waste_percent;		 /* minimum bytes freed, relative to the bytes copied */
};
static const struct threshold idle_file = {3, 256 << 10, 25}, active_file = {256, 16 << 10, 100};

struct piece_fragment {
	struct fs_piece piece;
	uint64_t refs;	      /* pieces in its chunk */
	uint64_t waste_bytes; /* its share of the chunk's unused bytes */
};

/* Consecutive pieces of one file. */
struct piece_page {
	struct piece_fragment all[ROWS_MAX];
	struct piece_fragment *by_chunk[ROWS_MAX];
	size_t n;
	uint64_t next; /* offset of the following page; 0: there is none */
};

/* --- FS_FRAGMENTS --- */

/* Leaves out pieces that have no good copy to read, which includes those of session 0. */
static int read_page(struct fsdb_work *w, uint64_t ino, uint64_t offset, struct piece_page *page)
{
	const struct fs_op op = {.verb = FS_MAP, .ino = ino, .offset = offset};
	struct fs_reply map = {0};
	struct fs_piece p = {0};
	int code = body_map(w, &op, &map);
	struct rd r = rd_of(buf_slice(w->data));

	for (page->n = 0; page->n < ROWS_MAX && fs_piece_next(&r, &p);) {
		page->all[page->n] = (struct piece_fragment){.piece = p};
		page->by_chunk[page->n] = &page->all[page->n];
		page->n += p.nodes_n > 0;
	}
	page->next = !r.bad && (map.more || rd_left(&r) > 0) ? p.offset + p.length : 0;
	buf_clear(w->data);
	return code;
}

static int compare_chunks(const void *x, const void *y)
{
	const struct fs_piece *a = &(*(struct piece_fragment *const *)x)->piece;
	const struct fs_piece *b = &(*(struct piece_fragment *const *)y)->piece;

	if (a->session != b->session)
		return a->session < b->session ? -1 : 1;
	return a->number < b->number ? -1 : a->number > b->number;
}

/* A chunk that also has pieces outside the page counts as fully used. */
static int count_waste(struct fsdb_work *w, struct piece_page *page)
{
	struct piece_fragment **f = page->by_chunk;

	qsort(f, page->n, sizeof *f, compare_chunks);
	for (size_t first = 0, end = 0; first < page->n; first = end) {
		const struct fs_piece *p = &f[first]->piece;
		uint64_t used = 0;
		sqlite3_stmt *stmt;
		int got = fsdb_ask(w, FSDB_CHUNK_GET, &stmt, WITH(num(p->session), num(p->number)));
		if (got <= 0)
			return got;
		uint64_t refs = (uint64_t)sqlite3_column_int64(stmt, 2);
		fsdb_end(stmt);
		while (end < page->n && compare_chunks(&f[first], &f[end]) == 0)
			used += f[end++]->piece.length;
		for (size_t i = first; i < end; i++) {
			f[i]->refs = refs;
			if (end - first == refs && used > 0 && used < p->chunk_length)
				f[i]->waste_bytes =
					(p->chunk_length - used) * f[i]->piece.length / used;
		}
	}
	return 0;
}

/* Returns how many of the n pieces form the next group. */
static size_t group_size(const struct piece_fragment *f, size_t n)
{
	uint64_t bytes = 0;
	size_t i = 0;

	while (i < n && i < GROUP_PIECES_MAX && (bytes += f[i].piece.length) <= CHUNK_BYTES_MAX)
		i++;
	return i ? i : 1;
}

/* Removes the pieces that are too large to be copied for the sake of the others. Returns how many
 * remain. */
static size_t spare_large_pieces(struct piece_fragment *f, size_t n, const struct threshold *t)
{
	while (n > 0) {
		uint64_t bytes = 0;
		size_t at = 0;
		for (size_t i = 0; i < n; i++) {
			bytes += f[i].piece.length;
			at = f[i].piece.length > f[at].piece.length ? i : at;
		}
		if (2 * f[at].piece.length <= bytes || f[at].refs > 1 ||
		    100 * f[at].waste_bytes >= t->waste_percent * f[at].piece.length)
			break;
		memmove(&f[at], &f[at + 1], (--n - at) * sizeof *f);
	}
	return n;
}

static bool is_worth_rewriting(const struct piece_fragment *f, size_t n, const struct threshold *t)
{
	uint64_t bytes = 0, waste_bytes = 0, joined = 0, chunks = 0;

	for (size_t i = 0; i < n; i++) {
		bytes += f[i].piece.length;
		waste_bytes += f[i].waste_bytes;
		joined +=
			i > 0 && f[i - 1].piece.offset + f[i - 1].piece.length == f[i].piece.offset;
		chunks += f[i].refs == 1;
	}
	uint64_t saved = chunks > joined ? chunks - 1 : joined;
	return (saved >= t->saved && saved * t->bytes_per_saved >= bytes) ||
	       (waste_bytes >= WASTE_BYTES_MIN && 100 * waste_bytes >= t->waste_percent * bytes);
}

/* Puts the first group of the page that is worth rewriting into `pieces`. Returns the offset at
 * which the search continues, or 0 if it has reached the end of the file. */
static uint64_t find_group(struct piece_page *page, const struct threshold *t, struct buf *pieces)
{
	for (size_t at = 0, size; at < page->n; at += size) {
		struct piece_fragment *f = &page->all[at];
		size = group_size(f, page->n - at);
		if (page->next && at > 0 && at + size == page->n) /* it may be incomplete */
			return f->piece.offset;
		uint64_t end = f[size - 1].piece.offset + f[size - 1].piece.length;
		size_t n = spare_large_pieces(f, size, t);
		if (!is_worth_rewriting(f, n, t))
			continue;
		for (size_t i = 0; i < n; i++)
			fs_piece_put(pieces, &f[i].piece);
		return end;
	}
	return page->next;
}

static int search(struct fsdb_work *w, const struct fs_op *op, struct piece_page *page,
		  struct fs_reply *reply)
{
	sqlite3_stmt *stmt;
	struct stored_inode i;
	size_t rows = 0;
	int code = 0, got = fsdb_ask(w, FSDB_INODES, &stmt, WITH(num(op->ino)));

	for (; got > 0; got = fsdb_next(w, stmt)) {
		fsdb_inode_read(stmt, 0, &i);
		reply->number = i.a.ino == op->ino ? op->offset : 0;
		if (++rows > ROWS_MAX)
			break;
		if (!i.a.stored || i.a.flags & (FS_INLINE | INODE_DEAD) ||
		    i.a.ctime_ns < op->atime_ns)
			continue;
		code = read_page(w, i.a.ino, reply->number, page);
		if (!code)
			code = count_waste(w, page);
		if (code)
			break;
		rows += page->n;
		reply->number = find_group(
			page, i.a.ctime_ns > op->mtime_ns ? &active_file : &idle_file, w->data);
		if (reply->number)
			break;
	}
	if (got <= 0)
		return got;
	fsdb_end(stmt);
	reply->more = reply->has_attr = true;
	reply->attr = fsdb_inode_attr(&i);
	return code;
}

int compaction_find(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	struct piece_page *page = malloc(sizeof *page);
	int code = page ? search(w, op, page, reply)
			: err_set(w->e, ERR_NOMEM, "no memory to look for fragmented files");

	free(page);
	return code;
}

/* --- FS_COMPACT --- */

/* Checks that the old pieces are in order, are in other chunks, and exactly fill the new one. */
static int check_pieces(struct fsdb_work *w, const struct fs_piece *chunk, struct rd old)
{
	uint64_t bytes = 0, end = 0;
	struct fs_piece p;

	while (fs_piece_next(&old, &p)) {
		if (++w->pieces > BODY_PIECES_MAX)
			return E2BIG;
		if (p.session == 0 || p.offset < end)
			return EINVAL;
		bytes += p.length;
		end = p.offset + p.length;
	}
	if (old.bad || bytes != chunk->chunk_length)
		return EINVAL;
	int used = fsdb_has(w, FSDB_CHUNK_GET, WITH(num(chunk->session), num(chunk->number)));
	return used > 0 ? EEXIST : used;
}

/* Returns 1 if the file had exactly this piece, 0 if not, or an error. */
static int remove_piece(struct fsdb_work *w, uint64_t ino, const struct fs_piece *p)
{
	int has = fsdb_has(w, FSDB_PIECE_IS,
			   WITH(num(ino), num(p->offset), num(p->length), num(p->session),
				num(p->number), num(p->chunk_offset)));

	if (has <= 0)
		return has;
	int code = fsdb_do(w, FSDB_PIECE_DROP, WITH(num(ino), num(p->offset)));
	if (!code)
		code = fsdb_do(w, FSDB_CHUNK_REFER,
			       WITH(num(p->session), num(p->number), num((uint64_t)-1),
				    num((uint64_t)w->now_ns)));
	return code ? code : 1;
}

static int add_piece(struct fsdb_work *w, uint64_t ino, const struct fs_piece *p)
{
	if (p->length == 0)
		return 0;
	int code = chunk_row_name(w, p);
	return code ? code
		    : fsdb_do(w, FSDB_PIECE_ADD,
			      WITH(num(ino), num(p->offset), num(p->length), num(p->session),
				   num(p->number), num(p->chunk_offset)));
}

int compaction_replace(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	struct rd r = rd_of(op->data);
	struct fs_piece joined, old;

	if (!fs_piece_next(&r, &joined))
		return EINVAL;
	int code = fsdb_session_check(w, op->session);
	if (!code)
		code = check_pieces(w, &joined, r);
	if (!code)
		code = chunk_row_may_name(w, op->session, &joined);
	joined.length = 0;
	for (uint32_t at = 0; !code && fs_piece_next(&r, &old); at += (uint32_t)old.length) {
		int removed = remove_piece(w, op->ino, &old);
		if (removed <= 0) {
			code = removed;
			continue;
		}
		reply->number++;
		if (joined.length == 0 || joined.offset + joined.length != old.offset) {
			code = add_piece(w, op->ino, &joined);
			joined.offset = old.offset;
			joined.chunk_offset = at;
			joined.length = 0;
		}
		joined.length += old.length;
	}
	return code ? code : add_piece(w, op->ino, &joined);
}
