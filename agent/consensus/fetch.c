#include "agent/consensus/fetch.h"

#include "agent/base/fatal.h"
#include "agent/base/mailbox.h"
#include "common/log.h"
#include "common/thread.h"

#include <pthread.h>
#include <stdlib.h>

/* An append whose entries must be read from disk. */
struct entry_fetch {
	struct mail mail;
	uint32_t group;
	bool stop;
	struct raft_message message;
};

struct fetcher {
	const struct loop_options *o;
	struct loop *loop;
	struct mailbox box;
	pthread_t thread;
	bool running;
};

bool fetcher_add(struct fetcher *f, uint32_t group, const struct raft_message *m)
{
	struct entry_fetch *one = calloc(1, sizeof *one);

	if (!one)
		return false;
	one->group = group;
	one->message = *m;
	mailbox_post(&f->box, &one->mail);
	return true;
}

/* The log may have been truncated since the core asked: only entries that still have the terms in
 * the message may be sent with it. */
static size_t same_terms(const struct raft_message *m, const struct wal_entry *entries, size_t n)
{
	uint32_t run = 0;

	for (size_t i = 0; i < n; i++) {
		while (run + 1 < m->runs_n && m->runs[run + 1].first <= entries[i].index)
			run++;
		if (m->runs_n == 0 || entries[i].term != m->runs[run].term)
			return i;
	}
	return n;
}

static void fetch_one(struct fetcher *f, struct entry_fetch *one)
{
	struct wal_entry entries[FETCH_ENTRIES_MAX];
	struct raft_message *m = &one->message;
	size_t n = 0, want = m->count < FETCH_ENTRIES_MAX ? m->count : FETCH_ENTRIES_MAX;
	uint64_t size_bytes = 0, left_out;
	uint32_t count = 0;
	struct err e;
	static struct log_limit limit;

	int rc = wal_read(f->o->wal, one->group, m->prev_index + 1, want, f->o->conf->append_bytes,
			  entries, &n, &e);
	/* With a damaged log the peer would be stuck until another node leads, so exit. The
	 * exception is if a repair will compact past the entries, so that the peer gets a snapshot.
	 * That is possible only for committed entries. */
	if (rc == ERR_CORRUPT && !(e.detail.reason == REASON_DAMAGED && f->o->conf->auto_repair &&
				   m->prev_index + want <= m->commit))
		agent_fatal("log", &e);
	/* ERR_NOT_FOUND: compacted meanwhile, so the peer gets a snapshot. */
	if (rc < 0 && rc != ERR_NOT_FOUND && log_allowed(&limit, &left_out))
		log_error("log", "cannot read entries for node %u: %s", m->to, e.text);
	size_t same = rc == 0 ? same_terms(m, entries, n) : 0;
	if (same > 0) {
		m->count = (uint32_t)same;
		if (peers_send(f->o->peers, one->group, m, entries, same)) {
			count = (uint32_t)same;
			for (size_t i = 0; i < same; i++)
				size_bytes += entries[i].data->size_bytes;
		}
	}
	if (rc == 0)
		wal_entries_unref(entries, n);
	loop_sent(f->loop, one->group, m->to, m->prev_index, count, size_bytes);
}

/* Returns false to stop. */
static bool fetch_all(struct fetcher *f, struct mail *list)
{
	bool go_on = true;

	while (list) {
		struct entry_fetch *one = (struct entry_fetch *)list;
		list = list->next;
		if (one->stop)
			go_on = false;
		else
			fetch_one(f, one);
		free(one);
	}
	return go_on;
}

static void *run(void *arg)
{
	struct fetcher *f = arg;

	while (fetch_all(f, mailbox_take(&f->box, UINT64_MAX)))
		;
	return NULL;
}

void fetcher_step(struct fetcher *f)
{
	fetch_all(f, mailbox_take(&f->box, 0));
}

bool fetcher_waits(struct fetcher *f)
{
	return mailbox_waits(&f->box);
}

int fetcher_new(struct fetcher **ret_fetcher, const struct loop_options *o, struct loop *loop,
		struct err *e)
{
	struct fetcher *f = calloc(1, sizeof *f);

	if (!f)
		return err_set(e, ERR_NOMEM, "no memory to read the log for peers");
	f->o = o;
	f->loop = loop;
	mailbox_init(&f->box, 0);
	*ret_fetcher = f;
	return 0;
}

int fetcher_run(struct fetcher *f, struct err *e)
{
	f->running = thread_spawn(&f->thread, "fetch", run, f, e) == 0;
	return f->running ? 0 : ERR_IO;
}

void fetcher_stop(struct fetcher *f)
{
	struct entry_fetch *one = calloc(1, sizeof *one);

	/* Without memory the thread keeps waiting: the process is about to end. */
	if (!one)
		return;
	one->stop = true;
	mailbox_post(&f->box, &one->mail);
	if (f->running)
		pthread_join(f->thread, NULL);
	else
		run(f);
}
