/* Free ports for the peers' servers, below those that the system gives to outgoing connections. */
#ifndef DROVER_TESTS_BENCH_PORTS_H
#define DROVER_TESTS_BENCH_PORTS_H

#include "common/clock.h"
#include "common/err.h"
#include "console/cluster/control/ports.h"

#include <stdlib.h>

#define BENCH_PORT_FROM 20000
#define BENCH_PORT_TO 32000

/* n in a row. */
static inline int bench_ports(unsigned n, unsigned *ret_first, struct err *e)
{
	unsigned seed = (unsigned)clock_mono_us();

	for (int tries = 0; tries < 100; tries++) {
		unsigned first = BENCH_PORT_FROM +
				 (unsigned)rand_r(&seed) % (BENCH_PORT_TO - BENCH_PORT_FROM);
		if (ports_are_free(first, n)) {
			*ret_first = first;
			return 0;
		}
	}
	return err_set(e, ERR_IO, "no %u free ports in a row", n);
}

#endif
