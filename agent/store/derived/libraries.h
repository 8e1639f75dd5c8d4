/* A fingerprint of the libraries that SQL functions get their results from: the math library, PCRE2
 * and zlib. Files record it (derived.h). Members announce it, so that definitions which every node
 * evaluates itself can be rejected where the nodes would not agree (agent/store/run/portable.h).
 *
 * The math library is sampled rather than asked for its version: one version picks different code
 * on different processors.
 *
 * Threads: any. The first call takes about a millisecond.
 */
#ifndef DROVER_AGENT_STORE_DERIVED_LIBRARIES_H
#define DROVER_AGENT_STORE_DERIVED_LIBRARIES_H

#include <stdint.h>

/* Never 0. */
uint64_t libraries_fingerprint(void);
/* The same, but it also covers the version of SQLite. */
uint64_t libraries_with_sqlite(void);

#endif
