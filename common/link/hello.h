/* The signed hello at the start of every link (drover-formats(7), "Hello").
 *
 * Three fixed-size steps; each end sends its own as soon as possible:
 *   greeting  160 bytes: magic, version, kind, purpose (the dialer's; the
 *             listener sends 0), node id, a hash of the cluster id, a fresh
 *             nonce, public key, name
 *   proof     64 bytes: Ed25519 over a context text, which end is signing,
 *             both greetings (the dialer's first) and the cluster id
 *   verdict   1 byte: 0, or why this end refuses the other
 *
 * Both signatures cover both nonces, so a recorded hello cannot be replayed. They also cover the
 * signer's side, so an end's own proof cannot be sent back to it. Before a proof is verified, only
 * these fixed sizes are read, and nothing in a greeting is trusted. The design follows the signed
 * Diffie-Hellman family of protocols (SIGMA), but without a key exchange, because TLS provides
 * secrecy.
 *
 * Pure: bytes in, bytes out; the link calls `trust`. Threads: one at a time.
 */
#ifndef DROVER_COMMON_LINK_HELLO_H
#define DROVER_COMMON_LINK_HELLO_H

#include "common/link.h"

#define HELLO_GREETING_BYTES 160
#define HELLO_PROOF_BYTES 64
#define HELLO_VERDICT_BYTES 1
#define HELLO_CLUSTER_MAX 128 /* bytes of a cluster id, NUL included */

enum hello_step { HELLO_GREETING, HELLO_PROOF, HELLO_VERDICT, HELLO_OVER };

enum hello_verdict {
	HELLO_WELCOME = 0,
	HELLO_UNTRUSTED = 1,  /* wrong key for the identity, or it may not do this */
	HELLO_NO_PURPOSE = 2, /* this purpose is not served here */
	HELLO_NOT_YOU = 3,    /* the dialer expected another identity */
	HELLO_NOT_YOURS = 4,  /* the TLS certificate names another key */
};

struct hello {
	enum hello_step step; /* what the other end must send next */
	bool dialer;
	enum link_purpose purpose; /* a listener learns it from the greeting */
	char cluster_id[HELLO_CLUSTER_MAX];
	uint8_t secret[LINK_SECRET_BYTES];
	uint8_t mine[HELLO_GREETING_BYTES];
	uint8_t theirs[HELLO_GREETING_BYTES];
	struct link_identity peer; /* claimed after the greeting, proven after the proof */
};

/* `purpose` is only used for a dialer. cluster_id is shorter than HELLO_CLUSTER_MAX. */
void hello_init(struct hello *h, const struct link_identity *self, const uint8_t *secret,
		const char *cluster_id, bool dialer, enum link_purpose purpose);
/* Erases the secret. */
void hello_done(struct hello *h);

/* Size of the next step; 0 when the hello is complete. */
size_t hello_needs(const struct hello *h);

/* false: these first bytes, however few, cannot be the start of a greeting. */
bool hello_plausible(struct slice in);

/* Each takes exactly hello_needs() bytes. Greeting: fills this end's proof, to be sent. */
int hello_take_greeting(struct hello *h, const uint8_t *in, uint8_t *ret_proof, struct err *e);
int hello_take_proof(struct hello *h, const uint8_t *in, struct err *e);
int hello_take_verdict(struct hello *h, const uint8_t *in, struct err *e);

#endif
