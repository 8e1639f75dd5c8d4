/* A mailbox: many threads post, one thread takes, in the order of posting.
 *
 * Mail is intrusive: the poster allocates a struct that begins with `struct mail`, and posting it
 * passes ownership to the taker. Mail caused by the outside world is bounded (mailbox_offer). Mail
 * between the node's own parts is bounded by the work they have in progress, so it is always
 * accepted (mailbox_post).
 */
#ifndef DROVER_AGENT_BASE_MAILBOX_H
#define DROVER_AGENT_BASE_MAILBOX_H

#include <pthread.h>
#include <stddef.h>
#include <stdint.h>

struct mail {
	struct mail *next;
};

struct mailbox {
	pthread_mutex_t lock;
	pthread_cond_t filled;
	struct mail *first;
	struct mail **last;
	size_t offered; /* waiting mail that came by mailbox_offer */
	size_t offered_max;
	bool taker_waits;
};

void mailbox_init(struct mailbox *b, size_t offered_max);

void mailbox_post(struct mailbox *b, struct mail *m);
/* false: full, nothing was posted. mailbox_taken() frees the slots. */
bool mailbox_offer(struct mailbox *b, struct mail *m);
void mailbox_taken(struct mailbox *b, size_t n);

bool mailbox_waits(struct mailbox *b); /* is there any mail? */

/* Takes all waiting mail, as a list in order. If there is none, waits for some until the monotonic
 * time wake_us, then returns NULL. 0: does not wait. */
struct mail *mailbox_take(struct mailbox *b, uint64_t wake_us);

#endif
