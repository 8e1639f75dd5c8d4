/* Private to the loop: loop.c (the thread and its work), loop_mail.c (the posting functions). */
#ifndef DROVER_AGENT_CONSENSUS_LOOP_STATE_H
#define DROVER_AGENT_CONSENSUS_LOOP_STATE_H

#include "agent/base/mailbox.h"
#include "agent/consensus/balancer.h"
#include "agent/consensus/core.h"
#include "agent/consensus/elections.h"
#include "agent/consensus/fitness_watch.h"
#include "agent/consensus/loop.h"
#include "agent/consensus/loop_snapshot.h"
#include "agent/consensus/cork.h"
#include "agent/consensus/notices.h"
#include "agent/consensus/raft_words.h"
#include "agent/consensus/reconcile.h"
#include "agent/consensus/rejoin.h"
#include "common/prng.h"
#include "common/strand.h"

#include <pthread.h>
#include <stdatomic.h>

enum loop_mail_kind {
	LOOP_RECEIVE,
	LOOP_PERSISTED,
	LOOP_PROPOSE,
	LOOP_TRANSFER,
	LOOP_DRAINED,
	LOOP_SENT,
	LOOP_UNREACHABLE,
	LOOP_TERMS,
	LOOP_RETIRE,
	LOOP_SNAPSHOT, /* loop_snapshot.c */
};

struct loop_mail {
	struct mail mail;
	enum loop_mail_kind kind;
	uint32_t group;
	union {
		struct message message;
		struct {
			size_t rows_n;
			struct wal_synced *rows;
		};
		struct {
			struct blob *data;
			void *token;
			bool more;
		};
		struct {
			raft_id target;
			char by[LINK_NAME_MAX];
			loop_transferred *done;
			void *done_ctx;
		};
		struct {
			uint64_t serial;
			bool quiet;
		};
		struct {
			raft_id peer;
			uint64_t prev_index;
			uint32_t count;
			uint64_t size_bytes;
		};
		struct {
			uint32_t terms_peer;
			struct buf terms;
		};
		struct loop_snapshot snapshot;
	};
};

struct loop {
	struct loop_options o;
	struct core *core;
	struct rejoin rejoin;
	struct reconcile *reconcile;
	_Atomic(struct core *) shown; /* `core` for other threads, once it exists */
	atomic_bool asking_shown;     /* rejoin.asking for other threads */
	struct mailbox box;
	_Atomic(struct core_read *) reads[CORE_GROUPS_MAX]; /* from loop_read, newest first */
	/* A bit for each group with a read confirmation in progress. The loop runs anyway when that
	 * ends, so further reads need not wake it. */
	atomic_uint_fast64_t confirming;
	struct strand strand;
	struct fetcher *fetcher;
	struct core_options core_options;
	uint64_t applied[CORE_GROUPS_MAX];
	struct prng random; /* for timeouts only, not for security */
	uint64_t peers_tick_ms, ask_terms_ms;
	uint64_t led_ms;  /* when group 0 last had a known leader */
	unsigned adopted; /* groups whose adopted term is durable */
	bool founded;
	struct raft_words_logged logged[CORE_GROUPS_MAX];
	struct election elections[CORE_GROUPS_MAX];
	struct handover handovers[CORE_GROUPS_MAX];
	atomic_uint_fast64_t handing_over; /* loop_handing_over */
	struct balancer *balancer;
	struct fitness_watch fitness;
	struct notices notices;
	struct cork cork;
};

/* In loop_mail.c. Never returns NULL: without memory the process ends. */
struct loop_mail *loop_mail_new(enum loop_mail_kind kind, uint32_t group);
void loop_post(struct loop *l, struct loop_mail *take_mail);
void loop_mail_free(struct loop_mail *m);

#endif
