/* A position in a group's log, as commands print and accept it: SEQ is an entry, and SEQ/TX one of
 * its transactions, counted from 1. A transaction in several entries is SEQ/1 of any of them.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_TX_POSITION_H
#define DROVER_COMMON_PROTO_TX_POSITION_H

#include <stdint.h>

struct tx_position {
	uint64_t seq;
	uint64_t tx; /* 0: the whole entry */
};

struct tx_position_text {
	char text[44];
};

/* false unless the whole text is a position, with numbers from 1 to INT64_MAX. */
bool tx_position_parse(const char *text, struct tx_position *ret_position);
struct tx_position_text tx_position_text(struct tx_position p);

#endif
