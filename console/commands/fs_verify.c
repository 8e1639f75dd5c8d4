#include "console/commands/fs_verify.h"

#include "console/control/control.h"
#include "console/cli/cli.h"

#include <stdlib.h>

#define PAGE 256
#define VERIFY_MS 30000 /* for one chunk of 4 MiB, on a busy disk */
#define BAD_BYTES_MAX (256u << 20)

/* COPY_KNOWN: the cluster knows that it is damaged, and makes another one. */
enum copy { COPY_NONE, COPY_GOOD, COPY_BAD, COPY_KNOWN, COPY_UNKNOWN };

struct page {
	struct fs_run *run;
	struct fs_chunk chunks[PAGE];
	enum copy copies[PAGE][FS_COPIES_MAX];
	size_t n;
};

/* One node's part of a page. */
struct share {
	struct page *page;
	uint32_t node;
	bool away; /* it does not answer, so it is not asked again */
	pthread_t thread;
	bool started;
};

void fs_verified_init(struct fs_verified *v)
{
	*v = (struct fs_verified){0};
	buf_init(&v->bad, BAD_BYTES_MAX);
}

void fs_verified_done(struct fs_verified *v)
{
	buf_done(&v->bad);
}

static int ask(const struct fs_run *r, const struct fs_chunk *c, uint32_t node,
	       enum chunk_verb verb, uint32_t from, struct err *e)
{
	const struct chunk_request request = {
		.verb = verb,
		.id = {volume_number(r->volume), c->session, c->number},
		.length = c->length,
		.sum = c->sum,
		.node = from,
	};
	struct buf body, answer;

	buf_init(&body, 4096);
	buf_init(&answer, 4096);
	chunk_request_put(&body, &request);
	int rc = client_rpc(r->cli->client, node, RPC_CHUNK, buf_slice(&body), VERIFY_MS, &answer,
			    e);
	buf_done(&body);
	buf_done(&answer);
	return rc;
}

static enum copy verify_copy(struct share *s, const struct fs_chunk *c)
{
	struct err e = {0};

	if (s->away || cli_interrupted())
		return COPY_UNKNOWN;
	switch (ask(s->page->run, c, s->node, CHUNK_VERIFY, 0, &e)) {
	case 0:
		return COPY_GOOD;
	case ERR_CORRUPT:
	case ERR_NOT_FOUND:
		return COPY_BAD;
	case ERR_UNREACHABLE:
	case ERR_CLOSED:
	case ERR_TIMEOUT:
		s->away = true;
		break;
	}
	return COPY_UNKNOWN;
}

static void *run_share(void *ctx)
{
	struct share *s = ctx;

	for (size_t i = 0; i < s->page->n; i++) {
		const struct fs_chunk *c = &s->page->chunks[i];
		for (uint32_t k = 0; k < c->nodes_n; k++) {
			enum copy *copy = &s->page->copies[i][k];
			if (c->copies[k].node != s->node || *copy == COPY_NONE)
				continue;
			/* One that was damaged may be good again. */
			bool known = *copy == COPY_KNOWN;
			*copy = verify_copy(s, c);
			if (known && *copy != COPY_GOOD)
				*copy = COPY_KNOWN;
		}
	}
	return NULL;
}

/* Each node in a thread of its own. Without one the copies are verified here. */
static void verify_page(struct share *shares, size_t n)
{
	for (size_t i = 0; i < n; i++)
		shares[i].started = control_thread(run_share, &shares[i], &shares[i].thread) == 0;
	for (size_t i = 0; i < n; i++) {
		if (shares[i].started)
			pthread_join(shares[i].thread, NULL);
		else
			run_share(&shares[i]);
	}
}

static uint32_t repair_copies(struct page *p, size_t i, uint32_t good_node, struct err *why)
{
	const struct fs_chunk *c = &p->chunks[i];
	uint32_t done = 0;

	for (uint32_t k = 0; k < c->nodes_n; k++)
		done += p->copies[i][k] == COPY_BAD &&
			ask(p->run, c, c->copies[k].node, CHUNK_FETCH, good_node, why) == 0;
	return done;
}

static uint32_t count(const struct page *p, size_t i, enum copy what)
{
	uint32_t n = 0;

	for (uint32_t k = 0; k < p->chunks[i].nodes_n; k++)
		n += p->copies[i][k] == what;
	return n;
}

static void judge(struct page *p, size_t i, bool repair, struct fs_verified *v)
{
	const struct fs_chunk *c = &p->chunks[i];
	struct fs_bad_chunk bad = {.session = c->session, .number = c->number};
	uint32_t wanted = volume_copies(p->run->volume), good_node = 0;
	uint32_t good = count(p, i, COPY_GOOD), unknown = count(p, i, COPY_UNKNOWN);

	for (uint32_t k = 0; k < c->nodes_n; k++) {
		/* What was damaged matters no more once there are enough others. */
		if (p->copies[i][k] == COPY_KNOWN && good + unknown < wanted)
			p->copies[i][k] = COPY_BAD;
		if (p->copies[i][k] == COPY_GOOD)
			good_node = c->copies[k].node;
		else if (p->copies[i][k] == COPY_BAD)
			bad.nodes[bad.nodes_n++] = c->copies[k].node;
	}
	bad.lost = good + unknown == 0;
	if (repair && good && bad.nodes_n)
		bad.repaired = repair_copies(p, i, good_node, &v->why);
	v->chunks++;
	/* While chunks are moved between nodes, some have a copy too many. */
	uint32_t counted = good < wanted ? good : wanted;
	v->copies += counted;
	v->spare += good - counted;
	v->bytes += (uint64_t)counted * c->length;
	v->unchecked += unknown;
	v->damaged += bad.nodes_n;
	v->repaired += bad.repaired;
	v->lost += bad.lost;
	v->missing += good + unknown + bad.nodes_n < wanted;
	if (bad.nodes_n || bad.lost)
		buf_append(&v->bad, &bad, sizeof bad);
}

static int read_page(struct page *p, uint64_t *session, uint64_t *number, bool *ret_more,
		     struct err *e)
{
	const struct fs_op op = {
		.verb = FS_CHUNKS, .session = *session, .number = *number, .length = PAGE};
	struct fs_reply reply;
	struct fs_chunk c;
	int rc = fs_run_ask(p->run, &op, &reply, e);

	if (rc)
		return rc;
	struct rd rd = rd_of(reply.data);
	p->n = 0;
	*ret_more = false;
	while (fs_chunk_next(&rd, &c)) {
		*session = c.session;
		*number = c.number;
		*ret_more = reply.more;
		if (!c.gone && p->n < PAGE)
			p->chunks[p->n++] = c;
	}
	return rd.bad ? err_set(e, ERR_PROTOCOL, "cannot decode the list of chunks") : 0;
}

/* Sets `gone` if the chunk was replaced or removed after the page was read, since its copies may
 * then have been deleted. */
static int refresh(struct page *p, size_t i, struct err *e)
{
	struct fs_chunk *c = &p->chunks[i], now;
	const struct fs_op op = {
		.verb = FS_CHUNKS, .session = c->session, .number = c->number - 1, .length = 1};
	struct fs_reply reply;
	int rc = fs_run_ask(p->run, &op, &reply, e);

	if (rc)
		return rc;
	struct rd rd = rd_of(reply.data);
	c->gone = !fs_chunk_next(&rd, &now) || now.session != c->session ||
		  now.number != c->number || now.gone;
	return 0;
}

/* Before anybody has looked. What a former member has does not count. */
static void expect_copies(struct page *p, size_t i)
{
	static const enum copy expected[] = {[FS_COPY_GOOD] = COPY_UNKNOWN,
					     [FS_COPY_BAD] = COPY_KNOWN,
					     [FS_COPY_NONE] = COPY_NONE};
	const struct fs_chunk *c = &p->chunks[i];

	for (uint32_t k = 0; k < c->nodes_n; k++)
		p->copies[i][k] = fs_run_node(p->run, c->copies[k].node)
					  ? expected[c->copies[k].state]
					  : COPY_NONE;
}

int fs_verify(struct fs_run *r, bool repair, void (*told)(void *ctx, const struct fs_verified *v),
	      void *ctx, struct fs_verified *v, struct err *e)
{
	const struct cluster_conf *conf = r->cli->conf;
	struct share shares[CONF_NODES_MAX] = {0};
	struct page *p = malloc(sizeof *p);
	uint64_t session = 0, number = 0;
	bool more = true;
	int rc = 0;

	if (!p)
		return err_set(e, ERR_NOMEM, "out of memory for the list of chunks");
	p->run = r;
	for (uint32_t i = 0; i < conf->nodes_n; i++)
		shares[i] = (struct share){.page = p, .node = conf->nodes[i].id};
	while (more && !rc && !cli_interrupted()) {
		rc = read_page(p, &session, &number, &more, e);
		for (size_t i = 0; i < p->n; i++)
			expect_copies(p, i);
		if (!rc)
			verify_page(shares, conf->nodes_n);
		for (size_t i = 0; i < p->n && !rc && !cli_interrupted(); i++) {
			if (count(p, i, COPY_BAD) || count(p, i, COPY_KNOWN))
				rc = refresh(p, i, e);
			if (!rc && !p->chunks[i].gone)
				judge(p, i, repair, v);
		}
		if (told)
			told(ctx, v);
	}
	free(p);
	if (!rc && !buf_ok(&v->bad))
		rc = err_set(e, ERR_NOMEM, "out of memory for damaged chunks");
	return rc;
}

/* Chunks come in the order of their ids, and so do the bad ones. */
static int compare(const void *key, const void *row)
{
	const struct fs_bad_chunk *a = key, *b = row;

	if (a->session != b->session)
		return a->session < b->session ? -1 : 1;
	return a->number < b->number ? -1 : a->number > b->number;
}

const struct fs_bad_chunk *fs_verified_find(const struct fs_verified *v, uint64_t session,
					    uint64_t number)
{
	const struct fs_bad_chunk key = {.session = session, .number = number};

	return v->bad.len ? bsearch(&key, v->bad.data, v->bad.len / sizeof key, sizeof key, compare)
			  : NULL;
}
