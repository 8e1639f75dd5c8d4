/* File operations (common/proto/fs.h), in some of the worlds: clients make, rename and remove files
 * in one directory, with names that each uses once, and join, leave and end sessions.
 *
 *   - Each request is executed at most once, however often it is sent: a second time, its name
 * would exist already, or be missing.
 *   - What was acknowledged is there at the end, exactly, and nothing else but what has an unknown
 *     outcome. The directory's generation tells how many changes there were.
 *   - A session that has ended changes nothing any more.
 *   - No chunk that a file refers to is ever called dead.
 */
#include "tests/sim/agent_session.h"

#include "common/proto/fs.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define SCRIBES_MAX 4
#define FILES_MAX 4096 /* names that one scribe uses */
#define ASK_US 6000000
#define PAUSE_US 20000
#define SPACE "files"

enum state { UNUSED, HERE, GONE, MAYBE };

struct file {
	enum state state;
	uint64_t ino;
	uint64_t chunk_session, chunk; /* 0: its content is inline */
	unsigned twin; /* MAYBE: exactly one of the two exists; 0: none is known to */
	bool seen;
};

/* The first three change the directory. */
enum task { MAKE, RENAME, REMOVE, JOIN, NUMBERS, LEAVE, STALE, KNOWN, EXPIRE };

struct scribe {
	struct session s;
	unsigned number;
	enum task task;
	uint64_t session, ended, chunks;
	uint64_t number_next, numbers; /* of inodes */
	unsigned file, to;	       /* of the task */
	unsigned files_n;	       /* the first is not used */
	struct file files[FILES_MAX];
};

struct scribes {
	unsigned n;
	struct scribe row[SCRIBES_MAX];
	struct session setup;
	bool formatted, ready, stopped, reading, read;
	uint64_t changes, unknown; /* of the directory */
	uint64_t successes;
	char last[64]; /* name read at the end */
};

static void next_in(struct scribe *k, uint64_t us);

/* --- requests --- */

static void send(struct session *s, const struct fs_op *ops, unsigned n, enum sql_level level,
		 void (*done)(struct session *, int, const struct sql_answer *))
{
	struct buf b;
	bool writes = false;

	buf_init(&b, 1 << 16);
	for (unsigned i = 0; i < n; i++) {
		fs_op_put(&b, &ops[i]);
		writes |= fs_writes(ops[i].verb);
	}
	struct value v = value_blob(buf_slice(&b));
	struct session_statement st = {FS_STATEMENT, &v, 1};
	session_ask(s, SPACE, writes ? SQL_WRITE : SQL_READ, level, &st, 1, ASK_US, done);
	buf_done(&b);
}

/* Returns how many replies there are, at most 2. */
static unsigned replies_of(const struct sql_answer *a, struct fs_reply *ret_replies)
{
	struct sql_result_cursor cursor;
	struct sql_result result;
	unsigned n = 0;

	sql_result_cursor_init(&cursor, a);
	if (sql_result_next(&cursor, &result) != 1 || result.kind != SQL_ROWS || result.rows_n != 1)
		return 0;
	struct value v = value_get(&result.values);
	struct rd r = rd_of(v.type == VALUE_BLOB ? v.s : slice_str(""));
	while (n < 2 && fs_reply_next(&r, &ret_replies[n]))
		n++;
	return n;
}

static void name_of(const struct scribe *k, unsigned file, char *ret_name)
{
	snprintf(ret_name, 32, "%u-%05u", k->number, file);
}

/* A file that is there for certain; 0: none. */
static unsigned some_file(struct scribe *k)
{
	for (unsigned tries = 0; tries < 20 && k->files_n > 1; tries++) {
		unsigned at = 1 + (unsigned)world_random(k->s.w, k->files_n - 1);
		if (k->files[at].state == HERE)
			return at;
	}
	return 0;
}

/* --- answers --- */

static void took_effect(struct scribe *k, const struct fs_reply *reply)
{
	struct file *f = &k->files[k->file], *to = &k->files[k->to];

	k->s.w->scribes->changes += k->task <= REMOVE;
	switch (k->task) {
	case MAKE:
		f->state = HERE;
		break;
	case RENAME:
		*to = *f;
		f->state = GONE;
		break;
	case REMOVE:
		f->state = GONE;
		break;
	case JOIN:
		k->session = reply->number;
		k->chunks = 0;
		break;
	case NUMBERS:
		k->number_next = reply->number;
		k->numbers = FS_NUMBERS;
		break;
	case LEAVE:
		k->ended = k->session;
		k->session = 0;
		break;
	case STALE:
		world_fail(k->s.w, "scribe %u: an ended session has changed something", k->number);
		break;
	case KNOWN:
		if (reply->data.n != 1 || reply->data.p[0] == FS_CHUNK_DEAD)
			world_fail(k->s.w, "scribe %u: the chunk of file %u is called dead",
				   k->number, k->file);
		break;
	default:
		break;
	}
}

static void may_have_effect(struct scribe *k)
{
	k->s.w->scribes->unknown += k->task <= REMOVE;
	if (k->task <= REMOVE)
		k->files[k->file].state = MAYBE;
	if (k->task == RENAME) {
		k->files[k->to].state = MAYBE;
		k->files[k->to].twin = k->file;
		k->files[k->file].twin = k->to;
	}
	if (k->task == LEAVE)
		k->session = 0;
}

static void done(struct session *s, int status, const struct sql_answer *a)
{
	struct scribe *k = (struct scribe *)s;
	struct fs_reply replies[2] = {{0}};
	unsigned n = status ? 0 : replies_of(a, replies);

	agent_counters[COUNT_FILES] += status == 0;
	s->w->scribes->successes += status == 0;
	if (status == ERR_UNKNOWN_OUTCOME)
		may_have_effect(k);
	else if (status == 0 && (n == 0 || (k->task == MAKE && n != 2)))
		world_fail(s->w, "scribe %u: the replies are missing", k->number);
	else if (status == 0 && replies[0].error == ESTALE) /* clocks may differ by minutes */
		k->session = 0;
	else if (status == 0 && (replies[0].error || replies[1].error))
		world_fail(s->w, "scribe %u, task %d, file %u: %s", k->number, (int)k->task,
			   k->file,
			   strerror(replies[0].error ? replies[0].error : replies[1].error));
	else if (status == 0)
		took_effect(k, &replies[0]);
	next_in(k, world_delay(s->w, PAUSE_US));
}

/* --- tasks --- */

/* As `drover fs put` does: a file and its content in one request. */
static void make_file(struct scribe *k, const char *name)
{
	static const uint8_t content[100];
	struct file *f = &k->files[k->file];
	struct buf data;

	buf_init(&data, 256);
	f->ino = k->number_next++;
	k->numbers--;
	struct fs_op ops[2] = {{.verb = FS_MAKE,
				.ino = FS_ROOT,
				.to = f->ino,
				.name = slice_str(name),
				.mode = S_IFREG | 0644,
				.session = k->session,
				.flags = FS_EXCLUSIVE},
			       {.verb = FS_WRITE,
				.ino = f->ino,
				.session = k->session,
				.flags = FS_AFTER | FS_INLINE,
				.data = slice_of(content, sizeof content)}};
	if (world_chance(k->s.w, 500)) {
		struct fs_piece p = {.length = sizeof content,
				     .session = f->chunk_session = k->session,
				     .number = f->chunk = ++k->chunks,
				     .chunk_length = sizeof content,
				     .nodes_n = 1,
				     .nodes = {1}};
		fs_piece_put(&data, &p);
		ops[1].data = buf_slice(&data);
		ops[1].flags = FS_AFTER;
	}
	send(&k->s, ops, 2, SQL_SESSION, done);
	buf_done(&data);
}

static void ask_known(struct scribe *k)
{
	struct fs_op op = {.verb = FS_CHUNKS_KNOWN};
	struct buf data;

	buf_init(&data, 64);
	fs_id_put(&data, k->files[k->file].chunk_session, k->files[k->file].chunk);
	op.data = buf_slice(&data);
	send(&k->s, &op, 1, SQL_LINEARIZABLE, done);
	buf_done(&data);
}

static enum task choose(struct scribe *k)
{
	uint64_t dice = world_random(k->s.w, 100);

	if (!k->session)
		return k->ended && dice < 50 ? STALE : JOIN;
	if (!k->numbers)
		return NUMBERS;
	k->file = some_file(k);
	if (dice < 3)
		return LEAVE;
	if (dice < 6)
		return EXPIRE;
	if (dice < 15 && k->files[k->file].chunk)
		return KNOWN;
	return dice < 55 || !k->file ? MAKE : dice < 80 ? RENAME : REMOVE;
}

static void act(struct scribe *k)
{
	struct fs_op op = {.ino = FS_ROOT, .session = k->session};
	char name[32], to_name[32];

	k->task = choose(k);
	if (k->files_n + 1 >= FILES_MAX)
		return;
	if (k->task == MAKE)
		k->file = k->files_n++;
	else if (k->task == RENAME)
		k->to = k->files_n++;
	name_of(k, k->file, name);
	name_of(k, k->to, to_name);
	world_trace(k->s.w, "scribe %u: task %d, file %u, to %u", k->number, (int)k->task, k->file,
		    k->to);
	switch (k->task) {
	case MAKE:
		make_file(k, name);
		return;
	case KNOWN:
		ask_known(k);
		return;
	case RENAME:
		op.verb = FS_RENAME;
		op.name = slice_str(name);
		op.to = FS_ROOT;
		op.to_name = slice_str(to_name);
		break;
	case REMOVE:
		op.verb = FS_REMOVE;
		op.name = slice_str(name);
		break;
	case JOIN:
		op = (struct fs_op){.verb = FS_JOIN};
		break;
	case NUMBERS:
		op.verb = FS_NUMBERS_TAKE;
		break;
	case LEAVE:
		op.verb = FS_LEAVE;
		break;
	case STALE:
		op.verb = FS_SET;
		op.session = k->ended;
		op.mode = 0700;
		break;
	case EXPIRE:
		op = (struct fs_op){.verb = FS_EXPIRE};
		break;
	}
	send(&k->s, &op, 1, SQL_SESSION, done);
}

static void fire_next(struct world *w, struct event *ev)
{
	struct scribe *k = ev->p;

	event_free(ev);
	if (!w->scribes->stopped)
		act(k);
}

static void next_in(struct scribe *k, uint64_t us)
{
	struct event *ev = event_new(k->s.w, fire_next, us);

	ev->p = k;
	event_push(k->s.w, ev);
}

/* --- beginning and end --- */

static void setup_next(struct session *s, int status, const struct sql_answer *a)
{
	struct scribes *all = s->w->scribes;
	struct session_statement make = {"CREATE NAMESPACE IF NOT EXISTS " SPACE, NULL, 0};
	struct fs_op format = {.verb = FS_FORMAT, .mode = 0755, .number = 1};
	struct fs_reply reply[2];

	s->min_index = 0; /* the next namespace may be in another group */
	if (status == 0 && all->formatted && replies_of(a, reply) == 1)
		all->ready = reply[0].error == 0 || reply[0].error == EEXIST;
	else if (status == 0)
		all->formatted = true; /* from now on it asks for that */
	if (all->ready) {
		for (unsigned i = 0; i < all->n; i++)
			next_in(&all->row[i], world_random(s->w, 20000));
	} else if (all->stopped) {
		return;
	} else if (all->formatted) {
		send(s, &format, 1, SQL_SESSION, setup_next);
	} else {
		session_ask(s, "main", SQL_WRITE, SQL_SESSION, &make, 1, ASK_US, setup_next);
	}
}

void scribes_init(struct world *w)
{
	struct scribes *all = calloc(1, sizeof *all);

	assert(all);
	w->scribes = all;
	all->n = 1 + (unsigned)world_random(w, SCRIBES_MAX);
	for (unsigned i = 0; i < all->n; i++) {
		session_init(&all->row[i].s, w, 400 + i);
		all->row[i].number = i;
		all->row[i].files_n = 1;
	}
	session_init(&all->setup, w, 399);
}

void scribes_begin(struct world *w)
{
	if (w->scribes)
		setup_next(&w->scribes->setup, ERR_TIMEOUT, NULL);
}

void scribes_done(struct world *w)
{
	struct scribes *all = w->scribes;

	for (unsigned i = 0; all && i < all->n; i++)
		session_done(&all->row[i].s);
	if (all)
		session_done(&all->setup);
	free(all);
}

void scribes_stop(struct world *w)
{
	if (w->scribes)
		w->scribes->stopped = true;
}

bool scribes_idle(const struct world *w)
{
	bool busy = w->scribes && w->scribes->setup.busy;

	for (unsigned i = 0; w->scribes && i < w->scribes->n; i++)
		busy |= w->scribes->row[i].s.busy;
	return !busy;
}

uint64_t scribes_successes(const struct world *w)
{
	return w->scribes ? w->scribes->successes : UINT64_MAX;
}

void scribes_forget_successes(struct world *w)
{
	if (w->scribes)
		w->scribes->successes = 0;
}

static void judge(struct world *w, const struct scribe *k)
{
	for (unsigned i = 1; i < k->files_n && !w->failure[0]; i++) {
		const struct file *f = &k->files[i];
		if ((f->state == HERE && !f->seen) ||
		    ((f->state == GONE || f->state == UNUSED) && f->seen))
			world_fail(w, "scribe %u: file %u is %s", k->number, i,
				   f->seen ? "there, and was removed or never made" : "lost");
		else if (f->twin && f->seen == k->files[f->twin].seen)
			world_fail(
				w,
				"scribe %u: of files %u and %u, one was renamed to the other, %s",
				k->number, i, f->twin,
				f->seen ? "both are there" : "both are lost");
	}
}

static void see(struct world *w, const struct fs_entry *entry)
{
	struct scribes *all = w->scribes;
	unsigned number = SCRIBES_MAX, file = 0;

	snprintf(all->last, sizeof all->last, "%.*s", (int)entry->name.n, entry->name.p);
	if (sscanf(all->last, "%u-%u", &number, &file) != 2 || number >= all->n ||
	    file >= all->row[number].files_n) {
		world_fail(w, "nobody has made file %s", all->last);
		return;
	}
	struct file *f = &all->row[number].files[file];
	f->seen = true;
	if (f->state == HERE && (entry->ino != f->ino || entry->attr.size != 100 ||
				 entry->attr.stored != 100 || entry->attr.nlink != 1))
		world_fail(w, "file %s is another one", all->last);
}

static void read_next(struct session *s);

static void read_done(struct session *s, int status, const struct sql_answer *a)
{
	struct world *w = s->w;
	struct scribes *all = w->scribes;
	struct fs_reply reply[2];
	struct fs_entry entry;

	if (status || replies_of(a, reply) != 1 || reply[0].error) {
		world_fail(w, "a last read failed with %s in a cluster without faults",
			   err_name(status));
		return;
	}
	struct rd r = rd_of(reply[0].data);
	while (!w->failure[0] && fs_entry_next(&r, &entry))
		see(w, &entry);
	if (reply[0].more) {
		read_next(s);
		return;
	}
	uint64_t changes = reply[0].attr.generation - 1;
	if (changes < all->changes || changes > all->changes + all->unknown)
		world_fail(w,
			   "the directory has changed %" PRIu64 " times, of which %" PRIu64
			   " were acknowledged and %" PRIu64 " are unknown",
			   changes, all->changes, all->unknown);
	for (unsigned i = 0; i < all->n; i++)
		judge(w, &all->row[i]);
	all->read = true;
}

static void read_next(struct session *s)
{
	struct fs_op op = {.verb = FS_LIST,
			   .ino = FS_ROOT,
			   .name = slice_str(s->w->scribes->last),
			   .flags = FS_ATTRS};

	send(s, &op, 1, SQL_LINEARIZABLE, read_done);
}

void scribes_last_reads(struct world *w)
{
	if (!w->scribes || !w->scribes->ready)
		return;
	w->scribes->reading = true;
	read_next(&w->scribes->setup);
}

bool scribes_read_all(const struct world *w)
{
	return !w->scribes || !w->scribes->reading || w->scribes->read;
}
