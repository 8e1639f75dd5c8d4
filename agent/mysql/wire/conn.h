/* A client's connection: reads packets and writes responses, through TLS and compression. It runs
 * no command and hands itself to no thread; serve.h does both.
 *
 * A failure of the socket drops the connection, which is freed once its session is not busy.
 *
 * Threads: the one that owns the session (session.h).
 */
#ifndef DROVER_AGENT_MYSQL_WIRE_CONN_H
#define DROVER_AGENT_MYSQL_WIRE_CONN_H

#include "agent/mysql/session/session.h"
#include "agent/mysql/wire/charset.h"
#include "agent/mysql/wire/compress.h"
#include "agent/mysql/wire/rows.h"
#include "agent/mysql/wire/secure.h"

#include <stddef.h>

#define PORTION_BYTES 65536 /* of a result, between two writes */
#define CONN_AWAY (1u << 31)

enum phase {
	PHASE_LOGIN,
	PHASE_SWITCHED, /* the auth plugin was switched; the next packet is the proof */
	PHASE_PASSWORD, /* the next packet is the password itself */
	PHASE_ENCRYPTED_PASSWORD,
	PHASE_READY,
	PHASE_SPARE, /* a proxy's connection without a session */
};

/* The TLS between a client and its proxy, as the proxy reports it. All zero: there is none. */
struct proxy_tls {
	uint32_t cipher; /* IANA's number */
	bool has_print;
	uint8_t print[SECURE_PRINT_BYTES]; /* of the proxy's certificate */
};

struct mysql_conn {
	struct mysql_server *server;
	struct mysql_loop *loop;
	int fd; /* -1: closed */
	bool loopback;
	struct secure *secure;	       /* NULL: not encrypted */
	struct compressed *compressed; /* NULL: the client does not want it */
	bool shaking;		       /* the TLS handshake is in progress */
	bool readable;		       /* there may be more to read */
	bool input_ends;	       /* EPOLLRDHUP was seen; epoll will not report it again */
	bool writable;		       /* the socket accepts more */
	bool patient;		       /* the socket's timeout follows net_write_timeout */
	bool drains;		       /* closing, all is written: further input is discarded */
	/* 0 while the loop has the connection. While it is away, with a submitted request or on
	 * another thread: CONN_AWAY, plus the epoll events that have arrived meanwhile. */
	atomic_uint away;
	bool alone;    /* no other client was active at its latest request */
	bool queries;  /* its latest request only reads, so a disconnection may cancel it */
	bool answered; /* the thread that had the answer has written the response */
	struct mysql_conn *done_next;

	enum phase phase;
	bool changing; /* this login is a COM_CHANGE_USER */
	/* The session's account is empty during the login if the name has none for this client.
	 * This says whether it has any. */
	bool name_is_taken;
	uint64_t login_since_ms;
	uint64_t account_version; /* of the password and role that the client has logged in with */
	uint8_t salt[PACKET_SALT_BYTES];
	char plugin[32];
	uint32_t capabilities; /* before the login: those that the greeting has offered */
	uint16_t collation;    /* which the client named at its login */
	struct charsets charsets;

	struct proxied *proxied; /* NULL: the peer is the client itself */
	bool expects_relay;	 /* the next packet is the proxy's own */
	struct packet_in relay;
	struct proxy_tls proxy_tls;
	bool repeats_login; /* another node began this login (RELAY_IN_LOGIN) */

	struct packet_in in;
	bool whole;		  /* in.payload is complete, and stays until the session is idle */
	uint64_t packet_since_ms; /* start of an incomplete packet; 0: there is none */
	struct buf rest;	  /* input after the current packet, from rest_at on */
	size_t rest_at;
	struct buf converted; /* the command's texts in UTF-8, if the client uses another set */

	struct buf out;
	size_t sent;
	struct packet_out packets;
	struct wire_rows rows;		      /* the part of a result that is still to be written */
	bool more;			      /* another response follows it */
	bool continues;			      /* it is streamed, and `rows` is not its last part */
	struct wire_cursor *filled, *fetched; /* cursor.h: being opened; sending rows */

	struct mysql_session session;
};

static inline struct mysql_conn *conn_of(struct mysql_session *s)
{
	return (struct mysql_conn *)((char *)s - offsetof(struct mysql_conn, session));
}

/* NULL: no memory. */
struct mysql_conn *conn_new(struct mysql_loop *l, int fd, const char *host, bool loopback);
/* Lists the session under session.host, and chooses a salt. */
void conn_begin_login(struct mysql_conn *c);
void conn_free(struct mysql_conn *c);
/* Closes the socket; the session is `lost`. While the connection is away, other threads may use
 * its socket and session.listed, so the loop must call this again when it is back. */
void conn_drop(struct mysql_conn *c);
/* Has the client closed its side? Any thread. */
bool conn_peer_closed(const struct mysql_conn *c);
/* session_client.hung_up */
bool conn_hung_up(struct mysql_session *s, bool despite_input);

/* 1: the next packet is in in.payload, or with expects_relay in relay.payload. 0: there is none, or
 * the last command is not finished. Otherwise an error of packet_feed. */
int conn_read(struct mysql_conn *c);
/* Writes as much of `out` as the socket takes. true: that was all. */
bool conn_write(struct mysql_conn *c);
/* Call it when all is written and no result is in progress: closes, or prepares for a command. */
void conn_written(struct mysql_conn *c);
/* Frees the memory of the last command, except up to keep_bytes per buffer. */
void conn_rest(struct mysql_conn *c, size_t keep_bytes);
/* Frees in.payload early, if it is large. */
void conn_release_packet(struct mysql_conn *c);

/* Continues the TLS handshake on another thread, which calls `done`; call conn_shaken after that.
 */
void conn_shake(struct mysql_conn *c, void (*done)(void *conn));
void conn_shaken(struct mysql_conn *c);
/* The status flags of an OK or EOF. `more`: another response follows. */
uint16_t conn_status(const struct mysql_conn *c, bool more);

#endif
