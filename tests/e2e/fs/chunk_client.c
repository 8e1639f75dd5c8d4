/* Asks one node of a cluster for chunks, whose bytes follow from their number:
 *
 *   chunk_client CLUSTER_INI NODE put|get|verify VOLUME SESSION NUMBER BYTES [COUNT]
 *   chunk_client CLUSTER_INI NODE space
 *   chunk_client CLUSTER_INI NODE leave|stay      announces or withdraws its removal
 *
 * With COUNT it goes on with the next numbers, and prints each that was done at once. The exit code
 * is 0 if all were done; otherwise the error's name is the last word of stderr's line.
 */
#include "common/proto/chunk.h"
#include "common/clock.h"
#include "common/prng.h"
#include "console/cli/cli.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ANSWER_MS 30000
#define LEASE_MS 3600000

static uint8_t bytes[CHUNK_BYTES_MAX];
static struct cli cli;
static uint32_t node;

static void fill(const struct chunk_request *r)
{
	struct prng dice = {r->id.session << 32 | r->id.number};

	for (uint32_t i = 0; i + 8 <= sizeof bytes; i += 8) {
		uint64_t v = prng_next(&dice);
		memcpy(bytes + i, &v, 8);
	}
}

static int ask(struct chunk_request *r, struct buf *answer, struct err *e)
{
	struct buf body;

	buf_init(&body, 2 * CHUNK_BYTES_MAX);
	chunk_request_put(&body, r);
	buf_append(&body, r->data.p, r->data.n);
	int rc = client_rpc(cli.client, node, RPC_CHUNK, buf_slice(&body), ANSWER_MS, answer, e);
	buf_done(&body);
	return rc;
}

static int check_part(const struct chunk_request *r, struct slice answer, struct err *e)
{
	uint32_t sums[CHUNK_BLOCKS_MAX];
	struct chunk_part part;

	if (!chunk_part_decode(answer, &part) || part.chunk_length != r->length)
		return err_set(e, ERR_PROTOCOL, "the answer is malformed");
	chunk_sums(part.data.p, (uint32_t)part.data.n, sums);
	if (part.offset != 0 || part.data.n != r->length ||
	    memcmp(sums, part.sums, part.blocks * sizeof *sums) != 0 ||
	    memcmp(part.data.p, bytes, r->length) != 0)
		return err_set(e, ERR_CORRUPT, "these are other bytes");
	return 0;
}

static int do_one(struct chunk_request *r, struct buf *answer, struct err *e)
{
	fill(r);
	r->blocks = chunk_blocks(r->length);
	chunk_sums(bytes, r->length, r->sums);
	r->sum = chunk_sum(r->sums, r->blocks);
	r->data = slice_of(bytes, r->verb == CHUNK_PUT ? r->length : 0);
	buf_clear(answer);
	int rc = ask(r, answer, e);
	return rc == 0 && r->verb == CHUNK_GET ? check_part(r, buf_slice(answer), e) : rc;
}

static int print_space(struct buf *answer, struct err *e)
{
	struct chunk_request r = {.verb = CHUNK_SPACE};
	struct chunk_space s;
	int rc = ask(&r, answer, e);

	if (rc == 0 && !chunk_space_decode(buf_slice(answer), &s))
		rc = err_set(e, ERR_PROTOCOL, "the answer is malformed");
	if (rc == 0)
		printf("{\"disk_bytes\":%llu,\"free_bytes\":%llu,\"chunks\":%llu,\"chunk_bytes\":%"
		       "llu}\n",
		       (unsigned long long)s.disk_bytes, (unsigned long long)s.free_bytes,
		       (unsigned long long)s.chunks, (unsigned long long)s.chunk_bytes);
	return rc;
}

static int do_word(const char *word, struct buf *answer, struct err *e)
{
	struct chunk_request r = {.verb = CHUNK_DRAIN, .node = node};

	if (strcmp(word, "space") == 0)
		return print_space(answer, e);
	if (strcmp(word, "leave") == 0)
		r.length = LEASE_MS;
	else if (strcmp(word, "stay") != 0)
		return err_set(e, ERR_INVALID, "unknown request");
	return ask(&r, answer, e);
}

static int do_all(int argc, char **argv, struct buf *answer, struct err *e)
{
	struct chunk_request r = {.verb = strcmp(argv[3], "put") == 0	? CHUNK_PUT
					  : strcmp(argv[3], "get") == 0 ? CHUNK_GET
									: CHUNK_VERIFY};
	int rc = 0;

	r.id.volume = strtoull(argv[4], NULL, 0);
	r.id.session = strtoull(argv[5], NULL, 0);
	r.id.number = strtoull(argv[6], NULL, 0);
	r.length = (uint32_t)strtoul(argv[7], NULL, 0);
	for (long left = argc > 8 ? atol(argv[8]) : 1; left > 0 && rc == 0; left--, r.id.number++) {
		rc = do_one(&r, answer, e);
		if (rc == 0) {
			printf("%llu\n", (unsigned long long)r.id.number);
			fflush(stdout);
		}
	}
	return rc;
}

int main(int argc, char **argv)
{
	struct err e = {0};
	struct buf answer;
	int rc = ERR_INVALID;

	buf_init(&answer, 2 * CHUNK_BYTES_MAX);
	cli.config = argc > 1 ? argv[1] : NULL;
	node = argc > 2 ? (uint32_t)atoi(argv[2]) : 0;
	if ((argc >= 8 || argc == 4) && cli_load(&cli, &e) == 0 && cli_connect(&cli) == 0)
		rc = argc == 4 ? do_word(argv[3], &answer, &e) : do_all(argc, argv, &answer, &e);
	if (rc)
		fprintf(stderr, "chunk_client: %s: %s\n", e.text, err_name(rc));
	buf_done(&answer);
	cli_done(&cli);
	link_exit(rc != 0);
}
