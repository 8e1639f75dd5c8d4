#include "console/fs/commands/fs_verify.h"

#include "console/cluster/control/control.h"
#include "console/cli/cli.h"

#include <stdlib.h>

#define PAGE 256
#define VERIFY_MS 30000 /* for one chunk of 4 MiB, on a busy disk */
#define BAD_BYTES_MAX (256u << 20)

enum copy {
	COPY_NONE,
	COPY_GOOD,
	COPY_BAD,
	COPY_ABSENT,
	COPY_KNOWN,    /* the cluster knows that it is damaged, and makes another one */
	COPY_UNKNOWN,  /* its node does not answer; it still counts */
	COPY_STRANDED, /* its node has been down for so long that it does not count */
};

struct verify_page {
	struct fs_run *run;
	struct fs_chunk chunks[PAGE];
	enum copy copies[PAGE][FS_COPIES_MAX];
	size_t n;
	struct buf findings; /* encoded fs_copy, where the metadata are wrong */
	bool records;	     /* false once that has failed */
};

/* One node's part of a page. */
struct share {
	struct verify_page *page;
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
		return COPY_BAD;
	case ERR_NOT_FOUND:
		return COPY_ABSENT;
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
			/* Copies recorded as damaged are verified too: they may be good again. */
			enum copy found = verify_copy(s, c);
			if (found == COPY_GOOD || (found != COPY_UNKNOWN && *copy != COPY_KNOWN))
				*copy = found;
		}
	}
	return NULL;
}

/* Uses one thread per node. If one cannot be started, this thread verifies that node's copies. */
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

static void note(struct verify_page *p, const struct fs_chunk *c, uint32_t k,
		 enum fs_copy_state state)
{
	fs_copy_put(&p->findings,
		    &(struct fs_copy){c->session, c->number, c->copies[k].node, state});
}

static uint32_t count(const struct verify_page *p, size_t i, enum copy what)
{
	uint32_t n = 0;

	for (uint32_t k = 0; k < p->chunks[i].nodes_n; k++)
		n += p->copies[i][k] == what;
	return n;
}

/* Lists a chunk's bad copies, and repairs them from node `source` unless that is 0. */
static void take_bad(struct verify_page *p, size_t i, bool needed, uint32_t source,
		     struct fs_bad_chunk *bad, struct err *why)
{
	const struct fs_chunk *c = &p->chunks[i];

	for (uint32_t k = 0; k < c->nodes_n; k++) {
		enum copy copy = p->copies[i][k];
		/* A copy already recorded as damaged is ignored if there are enough others. */
		if (copy != COPY_BAD && copy != COPY_ABSENT && !(copy == COPY_KNOWN && needed))
			continue;
		bad->nodes[bad->nodes_n++] = c->copies[k].node;
		if (source && ask(p->run, c, c->copies[k].node, CHUNK_FETCH, source, why) == 0) {
			bad->repaired++;
			note(p, c, k, FS_COPY_GOOD);
		} else if (copy != COPY_KNOWN) {
			note(p, c, k, copy == COPY_BAD ? FS_COPY_BAD : FS_COPY_NONE);
		}
	}
}

/* If a copy is recorded as bad but was verified as good, records it as good again, until the chunk
 * has `wanted` copies. Further ones stay bad: they were moved away on purpose. */
static void take_recovered(struct verify_page *p, size_t i, uint32_t wanted)
{
	const struct fs_chunk *c = &p->chunks[i];
	uint32_t counted = count(p, i, COPY_UNKNOWN);

	for (uint32_t k = 0; k < c->nodes_n; k++)
		counted += p->copies[i][k] == COPY_GOOD && c->copies[k].state != FS_COPY_BAD;
	for (uint32_t k = 0; k < c->nodes_n && counted < wanted; k++) {
		if (p->copies[i][k] == COPY_GOOD && c->copies[k].state == FS_COPY_BAD) {
			note(p, c, k, FS_COPY_GOOD);
			counted++;
		}
	}
}

static void judge(struct verify_page *p, size_t i, bool repair, struct fs_verified *v)
{
	const struct fs_chunk *c = &p->chunks[i];
	struct fs_bad_chunk bad = {.session = c->session, .number = c->number};
	uint32_t wanted = volume_copies(p->run->volume), source = 0;
	uint32_t good = count(p, i, COPY_GOOD), unknown = count(p, i, COPY_UNKNOWN);
	uint32_t stranded = count(p, i, COPY_STRANDED);

	for (uint32_t k = 0; k < c->nodes_n && repair; k++) {
		if (p->copies[i][k] == COPY_GOOD)
			source = c->copies[k].node;
	}
	take_bad(p, i, good + unknown < wanted, source, &bad, &v->why);
	take_recovered(p, i, wanted);
	bad.lost = good + unknown == 0;
	v->chunks++;
	/* While chunks are moved between nodes, some have a copy too many. */
	uint32_t counted = good < wanted ? good : wanted;
	v->copies += counted;
	v->spare += good - counted;
	v->bytes += (uint64_t)counted * c->length;
	v->unchecked += unknown + stranded;
	v->damaged += bad.nodes_n;
	v->repaired += bad.repaired;
	v->lost += bad.lost;
	v->stranded += bad.lost && stranded > 0;
	v->missing += good + unknown + bad.repaired < wanted;
	if (bad.nodes_n || bad.lost)
		buf_append(&v->bad, &bad, sizeof bad);
}

/* A failure does not change the result: the nodes report their bad copies too. */
static void record(struct verify_page *p)
{
	const struct fs_op op = {.verb = FS_COPY, .data = buf_slice(&p->findings)};
	struct fs_reply reply;
	struct err e = {0};

	if (p->records && p->findings.len && buf_ok(&p->findings))
		p->records = fs_run_ask(p->run, &op, &reply, &e) == 0;
	buf_clear(&p->findings);
}

static int read_page(struct verify_page *p, uint64_t *session, uint64_t *number, bool *ret_more,
		     struct err *e)
{
	const struct fs_op op = {.verb = FS_CHUNKS,
				 .flags = FS_MARK_LOST,
				 .session = *session,
				 .number = *number,
				 .length = PAGE};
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
static int refresh(struct verify_page *p, size_t i, struct err *e)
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

/* Initializes the state of each copy from the metadata. Copies on former members do not count. */
static void expect_copies(struct verify_page *p, size_t i)
{
	static const enum copy expected[] = {[FS_COPY_GOOD] = COPY_UNKNOWN,
					     [FS_COPY_BAD] = COPY_KNOWN,
					     [FS_COPY_NONE] = COPY_NONE,
					     [FS_COPY_LOST] = COPY_STRANDED};
	const struct fs_chunk *c = &p->chunks[i];

	for (uint32_t k = 0; k < c->nodes_n; k++)
		p->copies[i][k] = fs_run_node(p->run, c->copies[k].node)
					  ? expected[c->copies[k].state]
					  : COPY_NONE;
}

int fs_verify(struct fs_run *r, bool repair,
	      void (*on_progress)(void *ctx, const struct fs_verified *v), void *ctx,
	      struct fs_verified *v, struct err *e)
{
	const struct cluster_conf *conf = r->cli->conf;
	struct share shares[CONF_NODES_MAX] = {0};
	struct verify_page *p = malloc(sizeof *p);
	uint64_t session = 0, number = 0;
	bool more = true;
	int rc = 0;

	if (!p)
		return err_set(e, ERR_NOMEM, "out of memory for the list of chunks");
	p->run = r;
	p->records = true;
	buf_init(&p->findings, FS_REQUEST_BYTES_MAX);
	for (uint32_t i = 0; i < conf->nodes_n; i++)
		shares[i] = (struct share){.page = p, .node = conf->nodes[i].id};
	while (more && !rc && !cli_interrupted()) {
		rc = read_page(p, &session, &number, &more, e);
		for (size_t i = 0; i < p->n; i++)
			expect_copies(p, i);
		if (!rc)
			verify_page(shares, conf->nodes_n);
		for (size_t i = 0; i < p->n && !rc && !cli_interrupted(); i++) {
			if (count(p, i, COPY_BAD) || count(p, i, COPY_ABSENT) ||
			    count(p, i, COPY_KNOWN))
				rc = refresh(p, i, e);
			if (!rc && !p->chunks[i].gone)
				judge(p, i, repair, v);
		}
		record(p);
		if (on_progress)
			on_progress(ctx, v);
	}
	buf_done(&p->findings);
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
