#include "common/proto/tx_position.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

static bool take_number(const char *text, char **ret_end, uint64_t *ret_number)
{
	*ret_number = strtoull(text, ret_end, 10);
	return isdigit((unsigned char)text[0]) && *ret_number >= 1 && *ret_number <= INT64_MAX;
}

bool tx_position_parse(const char *text, struct tx_position *ret_position)
{
	struct tx_position p = {0};
	char *end;

	if (!take_number(text, &end, &p.seq) ||
	    (*end == '/' && !take_number(end + 1, &end, &p.tx)) || *end)
		return false;
	*ret_position = p;
	return true;
}

struct tx_position_text tx_position_text(struct tx_position p)
{
	struct tx_position_text t;

	if (p.tx)
		snprintf(t.text, sizeof t.text, "%" PRIu64 "/%" PRIu64, p.seq, p.tx);
	else
		snprintf(t.text, sizeof t.text, "%" PRIu64, p.seq);
	return t;
}
