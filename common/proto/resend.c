#include "common/proto/resend.h"

#include <endian.h>
#include <string.h>

#define RESEND_MARK 0x80 /* no version of a request has this number */

void resend_put(uint64_t age_ms, uint8_t ret_prefix[RESEND_PREFIX_BYTES])
{
	uint32_t age = htole32(age_ms > UINT32_MAX ? UINT32_MAX : age_ms ? (uint32_t)age_ms : 1);

	ret_prefix[0] = RESEND_MARK;
	memcpy(ret_prefix + 1, &age, sizeof age);
}

uint32_t resend_take(struct slice *request)
{
	uint32_t age;

	if (request->n < RESEND_PREFIX_BYTES || request->p[0] != RESEND_MARK)
		return 0;
	memcpy(&age, request->p + 1, sizeof age);
	*request = slice_from(*request, RESEND_PREFIX_BYTES);
	return le32toh(age);
}
