/* A simple model of what a log should hold, for comparison with a real log in its tests.
 *
 * The model keeps every change in the order in which it was staged. After a crash the log must
 * equal the model after some prefix of these changes, which must include everything that was
 * reported as durable.
 */
#ifndef DROVER_TESTS_UNIT_KITS_WAL_MODEL_H
#define DROVER_TESTS_UNIT_KITS_WAL_MODEL_H

#include "agent/wal/wal.h"

struct wal_model;

/* The seed decides the sizes, terms and choices. */
struct wal_model *wal_model_new(uint64_t seed, unsigned groups, uint32_t entry_bytes_max);
struct wal_model *wal_model_copy(const struct wal_model *m);
void wal_model_free(struct wal_model *m);

uint64_t wal_model_prng(struct wal_model *m);

/* These stage a change in the log and in the model. Each returns the result of wal_stage. */
int wal_model_append(struct wal_model *m, struct wal *w, uint32_t group, unsigned entries,
		     struct err *e);
int wal_model_truncate(struct wal_model *m, struct wal *w, uint32_t group, uint64_t from,
		       unsigned entries, struct err *e);
int wal_model_hard(struct wal_model *m, struct wal *w, uint32_t group, struct err *e);
int wal_model_meta(struct wal_model *m, struct wal *w, uint32_t group, uint32_t bytes,
		   struct err *e);
int wal_model_compact(struct wal_model *m, struct wal *w, uint32_t group, uint64_t index,
		      struct err *e);
/* Makes one of these changes at random. */
int wal_model_act(struct wal_model *m, struct wal *w, struct err *e);
uint64_t wal_model_last(struct wal_model *m, uint32_t group);
uint64_t wal_model_first(struct wal_model *m, uint32_t group);

/* Everything staged so far is durable. */
void wal_model_synced(struct wal_model *m);

/* Does the log equal the model after some prefix of the changes that includes all durable ones? The
 * model then drops the other changes. Reads every entry. */
bool wal_model_matches(struct wal_model *m, struct wal *w);
/* Returns the number of changes that are staged and not known to be durable. */
size_t wal_model_staged(const struct wal_model *m);
/* Reduces the model to the durable changes and the next n. */
void wal_model_cut(struct wal_model *m, size_t n);

/* Checks an entry's payload, which follows from its position and term. */
bool wal_model_entry_right(struct wal_model *m, uint32_t group, const struct wal_entry *entry);

#endif
