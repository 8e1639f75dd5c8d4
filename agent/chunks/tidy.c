#include "agent/chunks/tidy.h"

#include "agent/chunks/chunk_file.h"
#include "agent/chunks/decide.h"
#include "common/clock.h"
#include "common/log.h"

#include <stdlib.h>
#include <unistd.h>

#define BATCH 1000
#define VOLUMES_MAX 4096

enum fs_chunk_state tidy_verdict(const uint8_t *answers, size_t n)
{
	enum fs_chunk_state verdict = FS_CHUNK_KEEP;
	size_t dead = 0;

	for (size_t i = 0; i < n; i++) {
		dead += answers[i] == FS_CHUNK_DEAD;
		if (answers[i] == FS_CHUNK_STRAY)
			verdict = FS_CHUNK_STRAY;
	}
	return n > 0 && dead == n ? FS_CHUNK_DEAD : verdict;
}

/* What one request tells the metadata. */
struct tidy_report {
	struct buf copies, forgotten;
};

static void news_init(struct tidy_report *n)
{
	buf_init(&n->copies, FS_REQUEST_BYTES_MAX / 2);
	buf_init(&n->forgotten, FS_REQUEST_BYTES_MAX / 2);
}

static void news_add(struct tidy_report *n, const struct tidy *t, uint64_t session, uint64_t number,
		     enum fs_copy_state state)
{
	fs_copy_put(&n->copies, &(struct fs_copy){session, number, t->node, state});
}

static int news_tell(struct tidy_report *n, struct tidy *t, uint64_t volume, struct err *e)
{
	int rc = buf_ok(&n->copies) && buf_ok(&n->forgotten)
			 ? chunk_owners_tell(&t->owners, t->asker, volume, buf_slice(&n->copies),
					     buf_slice(&n->forgotten), e)
			 : err_set(e, ERR_NOMEM, "no memory to report chunks");

	buf_done(&n->copies);
	buf_done(&n->forgotten);
	return rc;
}

/* Moves a copy to the trash. Returns whether that was done. */
static bool discard(struct tidy *t, const struct chunk_id *id)
{
	static struct log_limit limit;
	uint64_t left_out;
	struct err e;
	int rc = chunk_dir_remove(t->directory, id, &e);

	if (rc < 0 && rc != ERR_NOT_FOUND && log_allowed_every(&limit, 60000, &left_out))
		log_warn("files", "cannot remove an unneeded copy: %s; check the disk", e.text);
	return rc == 0;
}

/* --- from the disk's side --- */

/* Asks one namespace for the state of n chunks, and stores that of chunk i in answers[i * step]. */
static int ask_owner(struct tidy *t, const char *name, const struct chunk_id *ids, size_t n,
		     uint8_t *answers, size_t step, struct err *e)
{
	struct fs_op op = {.verb = FS_CHUNKS_KNOWN, .to = t->node};
	struct fs_reply reply;
	struct buf body;

	buf_init(&body, FS_REQUEST_BYTES_MAX / 2);
	for (size_t i = 0; i < n; i++)
		fs_id_put(&body, ids[i].session, ids[i].number);
	op.data = buf_slice(&body);
	int rc = buf_ok(&body) ? chunk_asker_file(t->asker, name, &op, &reply, e)
			       : err_set(e, ERR_NOMEM, "no memory to query chunks");
	buf_done(&body);
	if (rc == 0 && reply.data.n != n)
		rc = err_set(e, ERR_PROTOCOL, "%s: incomplete response to a chunk query", name);
	for (size_t i = 0; i < n && rc == 0; i++)
		answers[i * step] = reply.data.p[i];
	return rc;
}

static int act(struct tidy *t, const struct chunk_id *id, enum fs_chunk_state verdict,
	       struct tidy_report *news, struct err *e)
{
	uint32_t length;

	if (verdict == FS_CHUNK_DEAD) {
		if (!discard(t, id))
			return 0;
		t->removed++;
		news_add(news, t, id->session, id->number, FS_COPY_NONE);
		fs_id_put(&news->forgotten, id->session, id->number);
	} else if (verdict == FS_CHUNK_STRAY) {
		int rc = chunk_dir_check(t->directory, id, &length, e);
		if (rc < 0 && rc != ERR_CORRUPT)
			return rc == ERR_NOT_FOUND ? 0 : rc;
		news_add(news, t, id->session, id->number, rc ? FS_COPY_BAD : FS_COPY_GOOD);
	}
	return 0;
}

static int tidy_batch(struct tidy *t, const struct chunk_id *ids, size_t n, struct err *e)
{
	const struct chunk_owner *one;
	size_t owners = 0, at = 0;
	struct tidy_report news;
	int rc = 0;

	while (chunk_owners_next(&t->owners, ids->volume, &at))
		owners++;
	uint8_t *answers = calloc(n, owners + 1);
	if (!answers)
		return err_set(e, ERR_NOMEM, "no memory to query chunks");
	at = 0;
	for (size_t i = 0; rc == 0 && (one = chunk_owners_next(&t->owners, ids->volume, &at)); i++)
		rc = ask_owner(t, one->name, ids, n, answers + i, owners, e);
	news_init(&news);
	for (size_t i = 0; i < n && rc == 0; i++)
		rc = act(t, &ids[i], tidy_verdict(answers + i * owners, owners), &news, e);
	free(answers);
	int report_rc = news_tell(&news, t, ids->volume, rc ? NULL : e);
	return rc ? rc : report_rc;
}

/* Appends the chunks of one part to `waiting`, and calls tidy_batch() whenever that is full. */
static int tidy_part(struct tidy *t, uint64_t volume, unsigned part, struct chunk_id *waiting,
		     size_t *waiting_n, struct err *e)
{
	struct chunk_id *ids;
	size_t n;
	int rc = chunk_dir_list(t->directory, volume, part, &ids, &n, e);

	if (rc < 0)
		return rc == ERR_CORRUPT ? 0 : rc;
	for (size_t i = 0; i < n && rc == 0; i++) {
		waiting[(*waiting_n)++] = ids[i];
		if (*waiting_n < BATCH)
			continue;
		rc = tidy_batch(t, waiting, BATCH, e);
		*waiting_n = 0;
	}
	free(ids);
	return rc;
}

int tidy_volume(struct tidy *t, uint64_t volume, struct err *e)
{
	struct chunk_id *waiting = calloc(BATCH, sizeof *waiting);
	size_t n = 0;
	int rc = waiting ? 0 : err_set(e, ERR_NOMEM, "no memory to scan chunks");

	for (unsigned part = 0; part < CHUNK_DIR_PARTS && rc == 0; part++)
		rc = tidy_part(t, volume, part, waiting, &n, e);
	if (rc == 0 && n > 0)
		rc = tidy_batch(t, waiting, n, e);
	free(waiting);
	return rc;
}

int tidy_forgotten(struct tidy *t, uint64_t volume, struct err *e)
{
	for (unsigned part = 0; part < CHUNK_DIR_PARTS; part++) {
		struct chunk_id *ids = NULL;
		size_t n = 0;
		int rc = chunk_dir_list(t->directory, volume, part, &ids, &n, e);
		if (rc < 0 && rc != ERR_CORRUPT)
			return rc;
		for (size_t i = 0; i < n; i++)
			t->removed += discard(t, &ids[i]);
		free(ids);
	}
	return 0;
}

/* --- from the metadata's side --- */

/* Whether at least owner->copies of these nodes verify their copies successfully. */
static bool others_are_good(struct tidy *t, const struct chunk_owner *owner,
			    const struct fs_chunk *c, const uint32_t *others, unsigned n)
{
	const struct chunk_request r = {.verb = CHUNK_VERIFY,
					.id = {owner->volume, c->session, c->number},
					.length = c->length,
					.sum = c->sum};
	unsigned good = 0;
	struct buf answer;

	buf_init(&answer, 1024);
	for (unsigned i = 0; i < n && good < owner->copies; i++)
		good += chunk_cluster_ask(t->asker->cluster, others[i], &r, &answer, NULL) == 0;
	buf_done(&answer);
	return good >= owner->copies;
}

/* Removes this node's copy from the metadata, unless it is still needed. true: it was removed. */
static bool is_given_up(struct tidy *t, const struct chunk_owner *owner, const struct fs_chunk *c)
{
	struct fs_op op = {.verb = FS_COPY, .flags = FS_SPARE};
	struct fs_reply reply;
	struct buf body;

	buf_init(&body, 64);
	fs_copy_put(&body, &(struct fs_copy){c->session, c->number, t->node, FS_COPY_NONE});
	op.data = buf_slice(&body);
	bool done = buf_ok(&body) &&
		    chunk_asker_file(t->asker, owner->name, &op, &reply, NULL) == 0 &&
		    reply.number > 0;
	buf_done(&body);
	return done;
}

static bool is_called_bad(const struct fs_chunk *c, uint32_t node)
{
	for (uint32_t i = 0; i < c->nodes_n; i++) {
		if (c->copies[i].node == node)
			return c->copies[i].state == FS_COPY_BAD;
	}
	return false;
}

/* Rechecks a copy that has no replacement, and is unreadable or recorded as bad. An intact one (the
 * source of a move, or readable again) is recorded as good, since it is still needed. */
static int look_again(struct tidy *t, const struct chunk_id *id, const struct fs_chunk *c,
		      struct tidy_report *news, struct err *e)
{
	uint32_t length;
	int rc = chunk_dir_check(t->directory, id, &length, e);

	if (rc == 0)
		news_add(news, t, id->session, id->number, FS_COPY_GOOD);
	else if (rc == ERR_CORRUPT && !is_called_bad(c, t->node))
		news_add(news, t, id->session, id->number, FS_COPY_BAD);
	t->bad += rc == ERR_CORRUPT && !c->gone;
	return rc == ERR_CORRUPT || rc == ERR_NOT_FOUND ? 0 : rc;
}

static int look_at_copy(struct tidy *t, const struct chunk_owner *owner, const struct fs_chunk *c,
			struct tidy_report *news, struct err *e)
{
	const struct chunk_id id = {owner->volume, c->session, c->number};
	uint32_t others[FS_COPIES_MAX];
	bool has = true;
	int rc = chunk_dir_has(t->directory, &id, &has, e);
	bool suspect = rc == ERR_CORRUPT || is_called_bad(c, t->node);

	if (rc < 0 && rc != ERR_CORRUPT)
		return rc;
	if (!has) {
		t->absent++;
		news_add(news, t, c->session, c->number, FS_COPY_NONE);
		if (c->gone)
			fs_id_put(&news->forgotten, c->session, c->number);
		return 0;
	}
	unsigned n = decide_extra(c, owner->copies, t->node, others);
	if (n == 0 || !others_are_good(t, owner, c, others, n))
		return suspect ? look_again(t, &id, c, news, e) : 0;
	if (is_given_up(t, owner, c) && discard(t, &id)) {
		t->extra++;
		news_add(news, t, c->session, c->number, FS_COPY_NONE);
	}
	return 0;
}

static int look_at_page(struct tidy *t, const struct chunk_owner *owner, struct slice page,
			struct fs_op *op, struct err *e)
{
	struct rd r = rd_of(page);
	struct tidy_report news;
	struct fs_chunk c;
	int rc = 0;

	news_init(&news);
	while (rc == 0 && fs_chunk_next(&r, &c)) {
		rc = look_at_copy(t, owner, &c, &news, e);
		op->session = c.session;
		op->number = c.number;
	}
	int report_rc = news_tell(&news, t, owner->volume, rc ? NULL : e);
	return rc ? rc : report_rc;
}

int tidy_owner(struct tidy *t, const struct chunk_owner *owner, struct err *e)
{
	struct fs_op op = {.verb = FS_CHUNKS, .to = t->node, .length = BATCH};
	struct fs_reply reply = {.more = true};
	struct buf page; /* a copy of the reply, which the next request overwrites */
	int rc = 0;

	buf_init(&page, FS_REQUEST_BYTES_MAX);
	while (reply.more && rc == 0) {
		rc = chunk_asker_file(t->asker, owner->name, &op, &reply, e);
		if (rc < 0)
			break;
		buf_clear(&page);
		buf_append(&page, reply.data.p, reply.data.n);
		rc = buf_ok(&page) ? look_at_page(t, owner, buf_slice(&page), &op, e)
				   : err_set(e, ERR_NOMEM, "no memory to scan chunks");
	}
	buf_done(&page);
	return rc;
}

/* --- reading copies --- */

int tidy_check(struct tidy *t, const struct chunk_id *id, uint32_t *ret_length, struct err *e)
{
	static struct log_limit limit;
	uint64_t left_out;
	struct tidy_report news;
	struct err why;
	int rc = chunk_dir_check(t->directory, id, ret_length, &why);

	if (rc < 0 && rc != ERR_CORRUPT && rc != ERR_NOT_FOUND)
		return chunk_read_failed(&why, e);
	if (rc < 0 && log_allowed_every(&limit, 10000, &left_out))
		log_warn("files", "a copy is %s and will be replaced: %s (%llu similar suppressed)",
			 rc == ERR_CORRUPT ? "damaged" : "missing", why.text,
			 (unsigned long long)left_out);
	news_init(&news);
	news_add(&news, t, id->session, id->number,
		 rc == 0	     ? FS_COPY_GOOD
		 : rc == ERR_CORRUPT ? FS_COPY_BAD
				     : FS_COPY_NONE);
	t->bad += rc == ERR_CORRUPT;
	return news_tell(&news, t, id->volume, e);
}

static int scrub_one(struct chunk_dir *f, const struct chunk_id *id, uint64_t bytes_per_s)
{
	uint64_t begun_us = clock_mono_us();
	uint32_t length = 0;
	int rc = chunk_dir_check(f, id, &length, NULL);
	uint64_t due_us = length * UINT64_C(1000000) / bytes_per_s;
	uint64_t took_us = clock_mono_us() - begun_us;

	if (took_us < due_us)
		usleep((useconds_t)(due_us - took_us));
	return rc;
}

int tidy_scrub(struct chunk_dir *f, unsigned part, uint64_t bytes_per_s,
	       void (*found)(void *ctx, const struct chunk_id *id), void *ctx, struct err *e)
{
	uint64_t *volumes = calloc(VOLUMES_MAX, sizeof *volumes);
	size_t volumes_n = 0;

	if (!volumes)
		return err_set(e, ERR_NOMEM, "no memory to check chunks");
	int rc = chunk_dir_volumes(f, volumes, VOLUMES_MAX, &volumes_n, e);
	for (size_t v = 0; v < volumes_n && (rc == 0 || rc == ERR_CORRUPT); v++) {
		struct chunk_id *ids = NULL;
		size_t n = 0;
		int listed = chunk_dir_list(f, volumes[v], part, &ids, &n, e);
		rc = listed ? listed : rc;
		for (size_t i = 0; i < n; i++) {
			int checked = scrub_one(f, &ids[i], bytes_per_s);
			if (checked < 0 && checked != ERR_NOT_FOUND)
				found(ctx, &ids[i]);
		}
		free(ids);
	}
	free(volumes);
	return rc;
}
