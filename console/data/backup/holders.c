#include "console/data/backup/holders.h"

#include "console/cli/cli.h"
#include "console/cluster/cluster.h"

#include <string.h>

#define STATUS_MS 3000
#define REQUEST_MS 20000
#define TRIES 3
#define PAUSE_MS 500
#define MESSAGE_BYTES_MAX (2 * CHUNK_BYTES_MAX)

static int ask(struct holders *h, struct holder *node, const struct chunk_request *r, struct err *e)
{
	struct buf body;
	int rc = 0;

	buf_init(&body, MESSAGE_BYTES_MAX);
	chunk_request_put(&body, r);
	buf_append(&body, r->data.p, r->data.n);
	if (!buf_ok(&body))
		rc = err_set(e, ERR_NOMEM, "no memory for a chunk");
	for (int i = 0; i < TRIES && buf_ok(&body); i++) {
		buf_clear(&h->response);
		rc = client_rpc(h->client, node->id, RPC_CHUNK, buf_slice(&body), REQUEST_MS,
				&h->response, e);
		node->up = rc != ERR_UNREACHABLE && rc != ERR_CLOSED && rc != ERR_TIMEOUT;
		if ((node->up && rc != ERR_BUSY) || cli_interrupted())
			break;
		cli_sleep_ms(PAUSE_MS);
	}
	buf_done(&body);
	return rc;
}

int holders_init(struct holders *h, struct cli *cli, struct err *e)
{
	const struct chunk_request r = {.verb = CHUNK_SPACE};
	struct cluster_view *view = cluster_look(cli, STATUS_MS, e);

	if (!view)
		return e->code;
	*h = (struct holders){.client = cli->client};
	buf_init(&h->response, MESSAGE_BYTES_MAX);
	for (uint32_t i = 0; i < view->n; i++) {
		const struct cluster_node *n = &view->nodes[i];
		struct chunk_space space;
		if (n->conf->role == CONF_REPLICA)
			continue;
		struct holder *node = &h->nodes[h->n++];
		*node = (struct holder){.id = n->conf->id, .up = n->state == NODE_UP};
		if (node->up && ask(h, node, &r, NULL) == 0 &&
		    chunk_space_decode(buf_slice(&h->response), &space))
			node->free_bytes = (int64_t)space.free_bytes;
	}
	cluster_view_free(view);
	return 0;
}

void holders_done(struct holders *h)
{
	buf_done(&h->response);
}

static bool is_listed(const struct held_chunk *c, uint32_t id)
{
	for (uint32_t i = 0; i < c->nodes_n; i++) {
		if (c->nodes[i] == id)
			return true;
	}
	return false;
}

static struct holder *next_node(struct holders *h, const struct held_chunk *c, bool *tried)
{
	struct holder *best = NULL;

	for (uint32_t i = 0; i < h->n && !(best && is_listed(c, best->id)); i++) {
		struct holder *node = &h->nodes[i];
		if (node->up && !tried[i] &&
		    (!best || is_listed(c, node->id) || node->free_bytes > best->free_bytes))
			best = node;
	}
	if (best)
		tried[best - h->nodes] = true;
	return best;
}

bool holders_get(struct holders *h, const struct held_chunk *c, uint8_t *ret_bytes)
{
	const struct chunk_request r = {.verb = CHUNK_GET, .id = c->id, .length = c->length};
	bool tried[CONF_NODES_MAX] = {0};
	struct chunk_part part;

	for (struct holder *node; (node = next_node(h, c, tried));) {
		if (ask(h, node, &r, NULL) == 0 &&
		    chunk_part_decode(buf_slice(&h->response), &part) &&
		    chunk_matches(part.data, c->length, c->sum)) {
			memcpy(ret_bytes, part.data.p, part.data.n);
			return true;
		}
	}
	return false;
}

int holders_send(struct holders *h, enum chunk_verb verb, struct held_chunk *c,
		 const uint8_t *bytes, uint32_t copies, struct err *e)
{
	const struct held_chunk listed = *c;
	const struct chunk_request verify = {
		.verb = CHUNK_VERIFY, .id = c->id, .length = c->length, .sum = c->sum};
	struct chunk_request r = verify;
	bool tried[CONF_NODES_MAX] = {0};
	int rc = err_set(e, ERR_UNREACHABLE, "no node responds; see 'drover status'");

	r.verb = verb;
	if (verb == CHUNK_GET)
		r.length = 0;
	if (verb == CHUNK_PUT) {
		r.data = slice_of(bytes, c->length);
		r.blocks = chunk_blocks(c->length);
		chunk_sums(bytes, c->length, r.sums);
	}
	c->nodes_n = 0;
	for (struct holder *node; c->nodes_n < copies && (node = next_node(h, &listed, tried));) {
		rc = ask(h, node, &r, e);
		/* A node that is over the quota rejects even a chunk that it has. */
		if (rc == 0 || (rc == ERR_DISK_FULL && ask(h, node, &verify, NULL) == 0)) {
			c->nodes[c->nodes_n++] = node->id;
			node->free_bytes -= (int64_t)r.data.n;
		}
	}
	return c->nodes_n ? 0 : rc;
}

void holders_keep_members(const struct holders *h, struct held_chunk *c)
{
	const struct held_chunk listed = *c;

	c->nodes_n = 0;
	for (uint32_t i = 0; i < h->n; i++) {
		if (is_listed(&listed, h->nodes[i].id))
			c->nodes[c->nodes_n++] = h->nodes[i].id;
	}
	if (c->nodes_n == 0)
		c->nodes[c->nodes_n++] = h->nodes[0].id;
}
