#include "agent/store/fs/chunk_row.h"

#include "agent/store/fs/holders.h"
#include "agent/store/fs/session.h"

#include <errno.h>
#include <stdio.h>

#define S_NS 1000000000LL
#define HOUR_NS (3600 * S_NS)
#define CLOCKS_DIFFER_NS (60 * S_NS)
#define SUM_REFUSED 1 /* in the row of a given up chunk: it exceeded the quota */
#define LIST_MAX 5000
#define COPIES_TEXT_MAX (FS_COPIES_MAX * 12)

struct chunk_record {
	uint32_t length, sum;
	int64_t refs, since_ns;
	struct chunk_copies copies;
};

void chunk_copies_read(struct slice text, struct chunk_copies *ret_copies)
{
	struct chunk_copies c = {0};

	for (size_t at = 0; at < text.n && c.n < FS_COPIES_MAX; at++) {
		bool bad = text.p[at] == '-';
		uint32_t node = 0;
		for (at += bad; at < text.n && text.p[at] != ' '; at++)
			node = node * 10 + (uint32_t)(text.p[at] - '0');
		c.of[c.n].node = node;
		c.of[c.n++].state = bad ? FS_COPY_BAD : FS_COPY_GOOD;
	}
	*ret_copies = c;
}

/* Binds as text, so that people can read it with SQL. */
static struct value copies_text(const struct chunk_copies *c, char *text, size_t size)
{
	size_t n = 0;

	for (uint32_t i = 0; i < c->n; i++)
		n += (size_t)snprintf(text + n, size - n, "%s%s%u", i ? " " : "",
				      c->of[i].state == FS_COPY_BAD ? "-" : "", c->of[i].node);
	return value_text(slice_of(text, n));
}

/* Sets a node's copy; false: there is no room for another. */
static bool set_copy(struct chunk_copies *c, uint32_t node, enum fs_copy_state state)
{
	uint32_t at = 0;

	while (at < c->n && c->of[at].node != node)
		at++;
	if (state == FS_COPY_NONE) {
		if (at < c->n)
			c->of[at] = c->of[--c->n];
		return true;
	}
	if (at == FS_COPIES_MAX)
		return false;
	c->n += at == c->n;
	c->of[at].node = node;
	c->of[at].state = state;
	return true;
}

/* 1: there is such a row; 0; or an error. */
static int get(struct fsdb_work *w, uint64_t session, uint64_t number, struct chunk_record *ret_row)
{
	sqlite3_stmt *stmt;
	int got = fsdb_ask(w, FSDB_CHUNK_GET, &stmt, WITH(num(session), num(number)));

	if (got <= 0)
		return got;
	ret_row->length = (uint32_t)sqlite3_column_int64(stmt, 0);
	ret_row->sum = (uint32_t)sqlite3_column_int64(stmt, 1);
	ret_row->refs = sqlite3_column_int64(stmt, 2);
	ret_row->since_ns = sqlite3_column_int64(stmt, 3);
	chunk_copies_read(fsdb_blob(stmt, 4), &ret_row->copies);
	fsdb_end(stmt);
	return 1;
}

static int expired_ns(struct fsdb_work *w, int64_t margin_ns, int64_t *ret_ns)
{
	int64_t hours = 0, purged_ns = 0;
	int code = fsdb_super(w, FSDB_TRASH_HOURS, &hours);

	if (!code)
		code = fsdb_super(w, FSDB_PURGED, &purged_ns);
	/* Without a trash period, an unused chunk expires at once and cannot be referenced
	 * again. */
	int64_t ns = hours ? w->now_ns - hours * HOUR_NS - margin_ns : w->now_ns;
	*ret_ns = ns > purged_ns ? ns : purged_ns;
	return code;
}

int chunk_row_expired_ns(struct fsdb_work *w, int64_t *ret_ns)
{
	return expired_ns(w, 0, ret_ns);
}

static bool has_staying_copy(const struct fs_piece *p)
{
	for (uint32_t i = 0; i < p->nodes_n; i++) {
		enum holder_state state = holders_state(p->nodes[i]);
		if (state == HOLDER_MEMBER || state == HOLDER_LOST)
			return true;
	}
	return false;
}

int chunk_row_may_name(struct fsdb_work *w, uint64_t session, const struct fs_piece *p)
{
	struct chunk_record row;
	int64_t limit_ns;
	int got = get(w, p->session, p->number, &row);

	if (got < 0)
		return got;
	if (!got && (p->session != session || !p->session || !p->nodes_n))
		return EINVAL;
	if (!got)
		return has_staying_copy(p) ? 0 : EHOSTDOWN;
	if (row.refs == 0 && row.length == 0) /* given up */
		return row.sum == SUM_REFUSED ? EDQUOT : ENODATA;
	if (row.length != p->chunk_length || row.sum != p->sum)
		return EINVAL;
	if (row.refs)
		return 0;
	int code = chunk_row_expired_ns(w, &limit_ns);
	if (code)
		return code;
	return row.copies.n && row.since_ns > limit_ns ? 0 : ENODATA;
}

int chunk_row_name(struct fsdb_work *w, const struct fs_piece *p)
{
	struct chunk_copies copies = {0};
	char text[COPIES_TEXT_MAX];

	for (uint32_t i = 0; i < p->nodes_n; i++)
		set_copy(&copies, p->nodes[i], FS_COPY_GOOD);
	return fsdb_do(w, FSDB_CHUNK_ADD,
		       WITH(num(p->session), num(p->number), num(p->chunk_length), num(p->sum),
			    copies_text(&copies, text, sizeof text)));
}

static bool has_node(const struct chunk_copies *c, uint64_t node)
{
	for (uint32_t i = 0; i < c->n; i++)
		if (c->of[i].node == node)
			return true;
	return node == 0;
}

int chunk_row_list(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	sqlite3_stmt *stmt;
	uint64_t max = op->length && op->length < LIST_MAX ? op->length : LIST_MAX, n = 0;
	int got = fsdb_ask(w, FSDB_CHUNKS, &stmt, WITH(num(op->session), num(op->number)));

	for (; got > 0; got = fsdb_next(w, stmt)) {
		struct chunk_copies copies;
		chunk_copies_read(fsdb_blob(stmt, 5), &copies);
		if (!has_node(&copies, op->to))
			continue;
		if (n++ == max)
			break;
		struct fs_chunk c = {
			.session = (uint64_t)sqlite3_column_int64(stmt, 0),
			.number = (uint64_t)sqlite3_column_int64(stmt, 1),
			.length = (uint32_t)sqlite3_column_int64(stmt, 2),
			.sum = (uint32_t)sqlite3_column_int64(stmt, 3),
			.gone = sqlite3_column_int64(stmt, 4) == 0,
			.nodes_n = copies.n,
		};
		for (uint32_t i = 0; i < copies.n; i++) {
			c.copies[i].node = copies.of[i].node;
			c.copies[i].state = copies.of[i].state;
			if (op->flags & FS_MARK_LOST && c.copies[i].state == FS_COPY_GOOD &&
			    !holders_count(c.copies[i].node))
				c.copies[i].state = FS_COPY_LOST;
		}
		fs_chunk_put(w->data, &c);
	}
	reply->more = got > 0;
	if (got > 0)
		fsdb_end(stmt);
	return got < 0 ? got : 0;
}

/* What FS_CHUNKS_KNOWN needs for each chunk. */
struct judge {
	uint64_t node;
	int64_t expired_ns, restored_ns, last_session;
};

/* Sets FS_CHUNK_DEAD only if no later operation can name the chunk. */
static int judge(struct fsdb_work *w, const struct judge *j, uint64_t session, uint64_t number,
		 enum fs_chunk_state *ret_state)
{
	struct chunk_record row;
	int got = get(w, session, number, &row);

	*ret_state = FS_CHUNK_KEEP;
	if (got < 0)
		return got;
	if (got) {
		if (row.refs == 0 && (row.length == 0 || row.since_ns <= j->expired_ns))
			*ret_state = FS_CHUNK_DEAD;
		else if (row.refs && !has_node(&row.copies, j->node))
			*ret_state = FS_CHUNK_STRAY;
		return 0;
	}
	/* A later session than any known: the metadata are older than the chunk. */
	if (session == 0 || session > (uint64_t)j->last_session || j->restored_ns > j->expired_ns)
		return 0;
	int alive = fsdb_has(w, FSDB_SESSION_GET, WITH(num(session)));
	if (alive == 0)
		*ret_state = FS_CHUNK_DEAD;
	return alive < 0 ? alive : 0;
}

int chunk_row_known(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	struct rd r = rd_of(op->data);
	enum fs_chunk_state state;
	uint64_t session, number;
	struct judge j = {.node = op->to};
	int code = expired_ns(w, CLOCKS_DIFFER_NS, &j.expired_ns);

	(void)reply;
	if (!code)
		code = fsdb_super(w, FSDB_LAST_SESSION, &j.last_session);
	if (!code)
		code = fsdb_super(w, FSDB_RESTORED, &j.restored_ns);
	while (!code && fs_id_next(&r, &session, &number)) {
		code = judge(w, &j, session, number, &state);
		wire_u8(w->data, (uint8_t)state);
	}
	return code ? code : r.bad ? EINVAL : 0;
}

static int give_up(struct fsdb_work *w, struct slice ids, uint32_t sum)
{
	struct rd r = rd_of(ids);
	uint64_t session, number;
	int code = 0;

	while (!code && fs_id_next(&r, &session, &number))
		code = fsdb_do(w, FSDB_CHUNK_GIVE_UP,
			       WITH(num(session), num(number), num((uint64_t)w->now_ns), num(sum)));
	return code;
}

int chunk_row_refuse(struct fsdb_work *w, struct slice ids)
{
	return give_up(w, ids, SUM_REFUSED);
}

int chunk_row_sweep(struct fsdb_work *w)
{
	if (w->now_ns - w->db->swept_ns < HOUR_NS)
		return 0;
	w->db->swept_ns = w->now_ns;
	return fsdb_do(w, FSDB_GIVEN_UP_DROP, WITH(num((uint64_t)(w->now_ns - HOUR_NS))));
}

int chunk_row_give_up(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	struct rd checked = rd_of(op->data);
	uint64_t session, number;
	int code = fsdb_session_check(w, op->session);

	(void)reply;
	while (fs_id_next(&checked, &session, &number))
		if (session != op->session)
			return EINVAL;
	return code ? code : checked.bad ? EINVAL : give_up(w, op->data, 0);
}

/* Are there fewer than `wanted` good copies without this node's? */
static bool is_needed(const struct chunk_copies *c, uint32_t node, int64_t wanted)
{
	for (uint32_t i = 0; i < c->n; i++)
		wanted -= c->of[i].node != node && c->of[i].state == FS_COPY_GOOD;
	return wanted > 0;
}

int chunk_row_copy(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	struct rd r = rd_of(op->data), checked = r;
	int64_t wanted = 0;
	struct fs_copy c;
	struct chunk_record row;
	int got = 0, code = op->flags & FS_SPARE ? fsdb_super(w, FSDB_COPIES, &wanted) : 0;

	if (code)
		return code;
	while (fs_copy_next(&checked, &c))
		if (c.node == 0 || c.state < FS_COPY_GOOD || c.state > FS_COPY_NONE)
			return EINVAL;
	if (checked.bad)
		return EINVAL;
	while (got >= 0 && fs_copy_next(&r, &c)) {
		char text[COPIES_TEXT_MAX];
		got = get(w, c.session, c.number, &row);
		if (got <= 0 ||
		    (c.state != FS_COPY_GOOD && is_needed(&row.copies, c.node, wanted)) ||
		    !set_copy(&row.copies, c.node, c.state))
			continue;
		reply->number++;
		got = fsdb_do(w, FSDB_CHUNK_COPIES,
			      WITH(num(c.session), num(c.number),
				   copies_text(&row.copies, text, sizeof text)));
	}
	return got < 0 ? got : 0;
}

int chunk_row_forget(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply)
{
	struct rd r = rd_of(op->data), checked = r;
	uint64_t session, number;
	struct chunk_record row;
	int got = 0;

	(void)reply;
	while (fs_id_next(&checked, &session, &number))
		;
	if (checked.bad)
		return EINVAL;
	while (got >= 0 && fs_id_next(&r, &session, &number)) {
		got = get(w, session, number, &row);
		if (got > 0 && row.refs == 0 && row.copies.n == 0 && row.length > 0)
			got = fsdb_do(w, FSDB_CHUNK_DROP, WITH(num(session), num(number)));
	}
	return got < 0 ? got : 0;
}
