/* Any bytes as membership requests, join tokens, welcomes, configurations and member lists. */
#include "agent/consensus/core_config.h"
#include "agent/members/member_list.h"
#include "common/proto/member.h"
#include "tests/fuzz/target.h"

#include <stdlib.h>
#include <string.h>

static void configurations(struct slice in)
{
	struct config_list list, again;
	struct buf b;

	if (!configs_get(in, &list))
		return;
	buf_init(&b, CONFIGS_BYTES_MAX);
	configs_put(&b, &list);
	if (!configs_get(buf_slice(&b), &again) || list.n != again.n)
		abort();
	buf_done(&b);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct agent_conf conf;
	static struct member_list *members;
	struct member_request r;
	struct raft_config config;
	struct member_token token;
	struct cert_request certificate;
	struct cert_info info;
	struct slice in = {data, size};
	struct rd rd = rd_of(in);

	if (!members && member_list_new(&members, &conf, NULL) < 0)
		abort();
	member_request_decode(&r, in, NULL);
	cert_ask_decode(&certificate, in, NULL);
	config_decode(in, &config);
	configurations(in);
	member_list_take(members, &rd);
	char *text = malloc(size + 1);
	if (text) {
		memcpy(text, data, size);
		text[size] = 0;
		member_token_parse(text, &token, NULL);
		cert_read(text, &info, NULL);
		member_welcome(slice_of(text, size), &conf, NULL);
		conf.peers_n = 0;
	}
	free(text);
	return 0;
}
