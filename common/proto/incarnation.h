/* A cluster's incarnation: tells its history from that of every other cluster, including one with
 * the same name, keys and addresses.
 *
 * The id is a random number of 18 decimal digits. A cluster gets one when it reaches feature
 * level 3, and a new one from each `droverd recover`, which may lose entries and reuse their
 * indexes. So a position in the log is meaningful only together with the id.
 *
 * A recovered cluster keeps its log, and a node that replays this log passes through the earlier
 * incarnations. Nodes therefore accept each other if their incarnations are related: they have the
 * same origin, and are not two different recoveries of one predecessor.
 *
 * Threads: no state.
 */
#ifndef DROVER_COMMON_PROTO_INCARNATION_H
#define DROVER_COMMON_PROTO_INCARNATION_H

#include <jansson.h>
#include <stdint.h>

#define INCARNATION_DIGITS 18

/* All zero: none, or not known yet. */
struct incarnation {
	uint64_t id;
	uint64_t origin;     /* the id of generation 1 */
	uint64_t generation; /* 1, plus the number of recoveries */
};

/* The incarnation that follows `before`, which may be none. `random`: 64 random bits. */
struct incarnation incarnation_next(const struct incarnation *before, uint64_t random);
bool incarnation_is_valid(const struct incarnation *i); /* false for none */
/* Are both known, and unrelated? */
bool incarnation_is_foreign(const struct incarnation *a, const struct incarnation *b);

/* Returns 0 unless the whole text is an id. */
uint64_t incarnation_parse_id(const char *text);

/* {"id":"…","origin":"…","generation":1}, or null. Ids are strings, since they do not fit into a
 * double. */
json_t *incarnation_json(const struct incarnation *i);
/* Reads the member "incarnation" of a node's status; none if it is missing or malformed. */
struct incarnation incarnation_of_status(const json_t *status);

#endif
