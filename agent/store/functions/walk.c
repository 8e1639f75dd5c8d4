#include "agent/store/functions/walk.h"

#include "common/array.h"
#include "common/utf8.h"

#include <stdlib.h>
#include <string.h>

#define FEW 8 /* rows of a branch that are cheaper to read than to search for its end */
#define NO_BRANCH SIZE_MAX

enum search { FORWARD, BACKWARD, NULLS, SEARCHES_N };

/* What the heap holds. */
struct walk_entry {
	enum { ROW, EQUAL, BRANCH } kind; /* EQUAL: a branch whose texts are all the same */
	int type;			  /* of its values */
	int64_t rowid;
	struct slice first, last; /* in the index; both NUL-terminated */
	size_t shared_n;	  /* length of its strings' common prefix */
	uint8_t bytes[];
};

struct index_walk {
	sqlite3 *db;
	enum letters_order order;
	enum walk_way way;
	char *table, *column;
	struct buf least, most, span_from, span_to;
	bool has_least, has_most;
	sqlite3_stmt *searches[SEARCHES_N];
	struct buf behind; /* the first text that may follow a branch */
	struct walk_entry **heap;
	size_t heap_n, heap_cap;
	struct walk_entry *current; /* whose rows are being returned */
	sqlite3_stmt *rows;	    /* … if it has several */
	int rc;			    /* the first error */
};

/* --- the index --- */

static int nocase(struct slice a, struct slice b)
{
	size_t n = a.n < b.n ? a.n : b.n;
	int by = n ? sqlite3_strnicmp((const char *)a.p, (const char *)b.p, (int)n) : 0;

	return by ? by : (a.n > b.n) - (a.n < b.n);
}

/* Turns a prefix into the first string after all that have it. NOCASE folds to lower case. */
static void pass_beginning(struct buf *b)
{
	if (!buf_ok(b) || b->len == 0)
		return;
	uint8_t *last = &b->data[b->len - 1];
	*last = *last == '@' ? '[' : (uint8_t)(*last + (*last >= 'A' && *last <= 'Z' ? 33 : 1));
}

void walk_span(enum letters_order order, struct slice bound, bool most, struct buf *b)
{
	letters_fold_plain(order, bound, b);
	if (!most)
		return;
	/* Other alphabets have their capitals and their small letters far apart. */
	if (b->len == 0 || b->data[0] >= 0x80) {
		buf_cut(b, 0);
		buf_append(b, "\x7f", 1);
	}
	pass_beginning(b);
}

/* Begins a search at the text, or before it if it goes backward. NULL: an error. */
static sqlite3_stmt *search(struct index_walk *w, enum search which, struct slice text)
{
	static const char *const forms[] = {
		[FORWARD] = "COLLATE NOCASE>=?1 ORDER BY 2 COLLATE NOCASE",
		[BACKWARD] = "COLLATE NOCASE<?1 ORDER BY 2 COLLATE NOCASE DESC",
		[NULLS] = "IS NULL",
	};
	sqlite3_stmt **stmt = &w->searches[which];

	if (!*stmt && !w->rc) {
		char *sql = sqlite3_mprintf("SELECT rowid,t.\"%w\" FROM \"%w\" t WHERE t.\"%w\" %s",
					    w->column, w->table, w->column, forms[which]);
		w->rc = sql ? sqlite3_prepare_v2(w->db, sql, -1, stmt, NULL) : SQLITE_NOMEM;
		sqlite3_free(sql);
	}
	sqlite3_reset(*stmt);
	if (!w->rc && which != NULLS)
		w->rc = sqlite3_bind_text64(*stmt, 1, text.n ? (const char *)text.p : "", text.n,
					    SQLITE_TRANSIENT, SQLITE_UTF8);
	return w->rc ? NULL : *stmt;
}

static bool step(struct index_walk *w, sqlite3_stmt *stmt, struct walk_row *ret)
{
	int rc = w->rc ? w->rc : sqlite3_step(stmt);

	if (rc != SQLITE_ROW) {
		w->rc = rc == SQLITE_DONE ? 0 : rc;
		return false;
	}
	ret->rowid = sqlite3_column_int64(stmt, 0);
	ret->type = sqlite3_column_type(stmt, 1);
	const void *p = sqlite3_column_blob(stmt, 1);
	ret->value = slice_of(p ? p : "", p ? (size_t)sqlite3_column_bytes(stmt, 1) : 0);
	return true;
}

/* --- the heap --- */

static struct walk_entry *part_new(struct index_walk *w, const struct walk_row *first,
				   struct slice last)
{
	size_t n = first->value.n;
	struct walk_entry *p = malloc(sizeof *p + n + last.n + 2);

	if (!p) {
		w->rc = SQLITE_NOMEM;
		return NULL;
	}
	*p = (struct walk_entry){
		.kind = ROW, .type = first->type, .rowid = first->rowid, .shared_n = n};
	*(uint8_t *)mempcpy(p->bytes, first->value.p, n) = 0;
	*(uint8_t *)mempcpy(p->bytes + n + 1, last.p, last.n) = 0;
	p->first = slice_of(p->bytes, n);
	p->last = slice_of(p->bytes + n + 1, last.n);
	return p;
}

static struct letters_place place_of(const struct walk_entry *p, int side)
{
	return (struct letters_place){slice_of(p->first.p, p->shared_n),
				      p->kind == BRANCH ? side : LETTERS_AT};
}

static int rank(const struct walk_entry *p)
{
	return p->type == SQLITE_NULL ? 0 : p->type == SQLITE_BLOB ? 2 : 1;
}

static bool comes_before(const struct index_walk *w, const struct walk_entry *a,
			 const struct walk_entry *b)
{
	int side = w->way == WALK_DOWN ? LETTERS_BEHIND : LETTERS_BEFORE, by = rank(a) - rank(b);

	if (w->way == WALK_REST)
		return false;
	if (by == 0 && a->type == SQLITE_BLOB) {
		by = memcmp(a->first.p, b->first.p,
			    a->first.n < b->first.n ? a->first.n : b->first.n);
		by = by ? by : (a->first.n > b->first.n) - (a->first.n < b->first.n);
	} else if (by == 0) {
		by = letters_compare_places(w->order, place_of(a, side), place_of(b, side));
	}
	by = by ? by : (a->rowid > b->rowid) - (a->rowid < b->rowid);
	return w->way == WALK_DOWN ? by > 0 : by < 0;
}

/* Whether `a` is not below the walk's lower bound, and `b` is not above its upper bound. */
static bool is_within(const struct index_walk *w, struct letters_place a, struct letters_place b)
{
	struct letters_place least = {buf_slice(&w->least), LETTERS_BEFORE},
			     most = {buf_slice(&w->most), LETTERS_BEHIND};

	return (!w->has_least || letters_compare_places(w->order, a, least) >= 0) &&
	       (!w->has_most || letters_compare_places(w->order, b, most) <= 0);
}

/* Whether this range of the index lies within walk_span(), which SQLite reads without the walk. */
static bool is_in_span(const struct index_walk *w, struct slice first, struct slice behind)
{
	return w->way == WALK_REST && nocase(first, buf_slice(&w->span_from)) >= 0 &&
	       nocase(behind, buf_slice(&w->span_to)) <= 0;
}

/* Drops what is outside of the bounds. */
static void push(struct index_walk *w, struct walk_entry *take_part)
{
	struct walk_entry *p = take_part;

	if (p && !ARRAY_RESERVE(w->heap, w->heap_cap, w->heap_n + 1))
		w->rc = SQLITE_NOMEM;
	if (!p || w->rc ||
	    (rank(p) == 1 &&
	     !is_within(w, place_of(p, LETTERS_BEHIND), place_of(p, LETTERS_BEFORE)))) {
		free(p);
		return;
	}
	size_t at = w->heap_n++;
	for (; at > 0 && comes_before(w, p, w->heap[(at - 1) / 2]); at = (at - 1) / 2)
		w->heap[at] = w->heap[(at - 1) / 2];
	w->heap[at] = p;
}

static struct walk_entry *pop(struct index_walk *w)
{
	struct walk_entry *top = w->heap[0], *p = w->heap[--w->heap_n];
	size_t at = 0;

	for (size_t next = 1; next < w->heap_n; at = next, next = 2 * at + 1) {
		next += next + 1 < w->heap_n && comes_before(w, w->heap[next + 1], w->heap[next]);
		if (!comes_before(w, w->heap[next], p))
			break;
		w->heap[at] = w->heap[next];
	}
	w->heap[at] = p;
	return top;
}

/* --- branches --- */

/* The length of the character at this offset. 0: it cannot define a branch, since NOCASE stops at a
 * NUL, and a partial character may also be the start of a complete one. */
static size_t character_at(struct slice text, size_t at)
{
	uint32_t c;

	return at < text.n && text.p[at] ? utf8_next(slice_from(text, at), &c) : 0;
}

/* The length of the prefix that assigns the row to a sub-branch of the branch being split. */
static size_t branch_of(const struct walk_row *row, size_t shared_n)
{
	size_t n = character_at(row->value, shared_n);

	return row->type == SQLITE_TEXT && (n || row->value.n == shared_n) ? shared_n + n
									   : NO_BRANCH;
}

/* Sets w->behind. A branch that `ends` contains only its prefix. */
static void find_behind(struct index_walk *w, struct slice beginning, bool ends)
{
	buf_clear(&w->behind);
	buf_append(&w->behind, beginning.p, beginning.n);
	if (ends)
		buf_append(&w->behind, "", 1);
	else
		pass_beginning(&w->behind);
	w->rc = buf_ok(&w->behind) ? w->rc : SQLITE_NOMEM;
}

/* Whether the branch with this prefix, which ends before w->behind, may have rows to return. */
static bool is_wanted(const struct index_walk *w, struct slice beginning)
{
	return !is_in_span(w, beginning, buf_slice(&w->behind)) &&
	       is_within(w, (struct letters_place){beginning, LETTERS_BEHIND},
			 (struct letters_place){beginning, LETTERS_BEFORE});
}

/* Pushes the branch from this row to w->behind, with its longest common prefix. */
static void push_branch(struct index_walk *w, const struct walk_entry *row)
{
	struct walk_row first = {row->rowid, row->type, row->first}, last;
	size_t at = 0, n;

	if (!step(w, search(w, BACKWARD, buf_slice(&w->behind)), &last))
		return;
	struct walk_entry *p = part_new(w, &first, last.value);
	if (!p)
		return;
	while ((n = character_at(p->first, at)) && at + n <= p->last.n &&
	       nocase(slice_of(p->first.p + at, n), slice_of(p->last.p + at, n)) == 0)
		at += n;
	p->shared_n = at;
	p->kind = at == p->last.n ? EQUAL : BRANCH;
	if (is_in_span(w, p->first, slice_of(p->last.p, p->last.n + 1)))
		free(p);
	else
		push(w, p);
}

/* Takes the branch that starts at *row, with the given prefix length, and sets *row to the row
 * after it. false: there is none. */
static bool take_branch(struct index_walk *w, struct walk_row *row, size_t n, bool ends)
{
	struct slice beginning = slice_of(row->value.p, n);
	struct walk_entry *few[FEW];
	size_t few_n = 0;
	bool more = true, within = true;

	find_behind(w, beginning, ends);
	bool wanted = is_wanted(w, beginning);
	while (wanted && within && few_n < FEW) {
		few[few_n++] = part_new(w, row, slice_str(""));
		more = step(w, w->searches[FORWARD], row);
		within = more && row->type == SQLITE_TEXT &&
			 nocase(row->value, buf_slice(&w->behind)) < 0;
	}
	if (wanted && within)
		push_branch(w, few[0]);
	for (size_t i = 0; i < few_n; i++)
		if (within)
			free(few[i]);
		else
			push(w, few[i]);
	return within ? step(w, search(w, FORWARD, buf_slice(&w->behind)), row) : more;
}

static bool has_row(const struct walk_entry *p, const struct walk_row *row)
{
	return p->type == SQLITE_NULL ||
	       (row->type == SQLITE_TEXT && nocase(row->value, p->first) >= 0 &&
		nocase(row->value, p->last) <= 0);
}

/* NULL: the whole index. */
static void split(struct index_walk *w, const struct walk_entry *branch)
{
	size_t shared_n = branch ? branch->shared_n : 0;
	struct walk_row row;
	bool more = step(w, search(w, FORWARD, branch ? branch->first : slice_str("")), &row);

	while (more && (!branch || has_row(branch, &row))) {
		size_t n = branch_of(&row, shared_n);
		if (n == NO_BRANCH) {
			push(w, part_new(w, &row, slice_str("")));
			more = step(w, w->searches[FORWARD], &row);
		} else {
			more = take_branch(w, &row, n, n == shared_n);
		}
	}
}

/* --- rows --- */

/* Starts reading the part's rows in index order, if that order is acceptable. */
static sqlite3_stmt *read_whole(struct index_walk *w, const struct walk_entry *p)
{
	if (p->type == SQLITE_NULL)
		return search(w, NULLS, p->first);
	if (p->kind == BRANCH && (w->way != WALK_REST || !is_within(w, place_of(p, LETTERS_BEFORE),
								    place_of(p, LETTERS_BEHIND))))
		return NULL;
	return w->way == WALK_DOWN ? search(w, BACKWARD, slice_of(p->last.p, p->last.n + 1))
				   : search(w, FORWARD, p->first);
}

int walk_next(struct index_walk *w, struct walk_row *ret_row)
{
	while (!w->rows || !step(w, w->rows, ret_row) || !has_row(w->current, ret_row)) {
		free(w->current);
		w->current = NULL;
		w->rows = NULL;
		if (w->rc || w->heap_n == 0)
			return w->rc ? w->rc : SQLITE_DONE;
		const struct walk_entry *p = w->current = pop(w);
		if (p->kind == ROW) {
			*ret_row = (struct walk_row){p->rowid, p->type, p->first};
			break;
		}
		if (!(w->rows = read_whole(w, p)))
			split(w, p);
	}
	return SQLITE_ROW;
}

static void push_nulls(struct index_walk *w)
{
	struct walk_row none = {.type = SQLITE_NULL, .value = slice_str("")};
	struct walk_entry *p = part_new(w, &none, none.value);

	if (p)
		p->kind = EQUAL;
	push(w, p);
}

int walk_new(struct index_walk **ret_walk, sqlite3 *db, const struct walk_options *o)
{
	struct index_walk *w = calloc(1, sizeof *w);

	if (!w)
		return SQLITE_NOMEM;
	*w = (struct index_walk){.db = db,
				 .order = o->order,
				 .way = o->way,
				 .table = strdup(o->table),
				 .column = strdup(o->column),
				 .has_least = o->least.p != NULL,
				 .has_most = o->most.p != NULL};
	struct buf *texts[] = {&w->least, &w->most, &w->span_from, &w->span_to, &w->behind};
	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
		buf_init(texts[i], (size_t)sqlite3_limit(db, SQLITE_LIMIT_LENGTH, -1) + 1);
	buf_append(&w->least, o->least.p, o->least.n);
	buf_append(&w->most, o->most.p, o->most.n);
	walk_span(o->order, o->least, false, &w->span_from);
	walk_span(o->order, o->most, true, &w->span_to);
	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
		if (!buf_ok(texts[i]) || !w->table || !w->column)
			w->rc = SQLITE_NOMEM;
	if (o->way != WALK_REST && !w->has_least)
		push_nulls(w);
	split(w, NULL);
	int rc = w->rc;
	if (rc)
		walk_free(w);
	else
		*ret_walk = w;
	return rc;
}

void walk_free(struct index_walk *w)
{
	if (!w)
		return;
	for (size_t i = 0; i < SEARCHES_N; i++)
		sqlite3_finalize(w->searches[i]);
	for (size_t i = 0; i < w->heap_n; i++)
		free(w->heap[i]);
	free(w->heap);
	free(w->current);
	free(w->table);
	free(w->column);
	buf_done(&w->least);
	buf_done(&w->most);
	buf_done(&w->span_from);
	buf_done(&w->span_to);
	buf_done(&w->behind);
	free(w);
}
