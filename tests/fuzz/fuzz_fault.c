/* Any bytes as a fault request. An accepted one must be the same after encoding it again. */
#include "common/proto/fault.h"
#include "tests/fuzz/target.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct fault_request first, second;
	struct err e;
	struct buf b;

	if (fault_request_decode(&first, (struct slice){data, size}, &e) < 0)
		return 0;
	buf_init(&b, 65536);
	fault_request_encode(&b, &first);
	if (!buf_ok(&b) || fault_request_decode(&second, buf_slice(&b), &e) < 0 ||
	    first.op != second.op || first.faults_n != second.faults_n ||
	    first.peers_n != second.peers_n)
		abort();
	for (uint32_t i = 0; i < first.faults_n; i++) {
		if (first.faults[i].peer != second.faults[i].peer ||
		    first.faults[i].ways != second.faults[i].ways ||
		    first.faults[i].for_ms != second.faults[i].for_ms)
			abort();
	}
	if (memcmp(first.peers, second.peers, first.peers_n * sizeof first.peers[0]) != 0)
		abort();
	buf_done(&b);
	return 0;
}
