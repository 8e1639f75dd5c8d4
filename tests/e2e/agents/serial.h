/* The sums that droverd-serial keeps in the file $DROVER_SERIAL_DIR/PID. */
#ifndef DROVER_TESTS_E2E_AGENTS_SERIAL_H
#define DROVER_TESTS_E2E_AGENTS_SERIAL_H

#include <stdint.h>

struct serial_time {
	_Atomic uint64_t strands_ns, locks_ns; /* of event loops and readers */
	_Atomic uint64_t writer_ns; /* of group 1's writer, on whichever thread it runs */
};

#endif
