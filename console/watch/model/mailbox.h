/* Passes texts from agents from the network's threads to the thread that reads them.
 *
 * It is bounded. When it is full, the oldest text with the same node and label is dropped, because
 * a newer status contains everything that the older one did. If there is none, the oldest text of
 * all is dropped.
 *
 * Threads: any may put; one takes.
 */
#ifndef DROVER_CONSOLE_WATCH_MODEL_MAILBOX_H
#define DROVER_CONSOLE_WATCH_MODEL_MAILBOX_H

#include "common/buf.h"
#include "common/err.h"

#define MAILBOX_LETTERS_MAX 4096
#define MAILBOX_BYTES_MAX (32u << 20)

struct letter {
	struct letter *next; /* for the mailbox */
	uint64_t at_us;	     /* when it arrived, wall clock */
	uint32_t node;	     /* id; 0: none */
	int label;	     /* set by the sender: the kind of text */
	size_t size_bytes;
	char text[];
};

struct model_mailbox;
int mailbox_new(struct model_mailbox **ret_mailbox, struct err *e);
void mailbox_free(struct model_mailbox *m); /* NULL is fine */

/* Copies the text. Never waits. If memory runs out, the text is lost. */
void mailbox_put(struct model_mailbox *m, uint32_t node, int label, struct slice text);
/* Returns NULL if it is empty. The caller frees the letter. */
struct letter *mailbox_take(struct model_mailbox *m);

/* Readable after a put or a ring, until mailbox_rest. */
int mailbox_fd(const struct model_mailbox *m);
/* Wakes the reader for data from another source. */
void mailbox_ring(struct model_mailbox *m);
/* Call it when the reader has taken everything: the descriptor is no longer readable. Returns false
 * if something has arrived meanwhile. */
bool mailbox_rest(struct model_mailbox *m);

#endif
