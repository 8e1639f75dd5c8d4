/* One HTTP request and its answer, the connection that it came on, and the server's state.
 *
 * An exchange is a chain of steps that run on the connection's thread, which is libmicrohttpd's or,
 * for most SQL over plain HTTP, one of direct.c. A step either answers, names the next step, or
 * starts work that another thread finishes: it first calls exchange_pause(), then hands the work
 * over. The other thread stores the outcome in the exchange and calls exchange_resume(), and the
 * next step runs.
 */
#ifndef DROVER_AGENT_HTTP_EXCHANGE_H
#define DROVER_AGENT_HTTP_EXCHANGE_H

#include "agent/http/server.h"
#include "agent/request/base/local_api.h"
#include "agent/request/base/sessions.h"

#include <microhttpd.h>
#include <pthread.h>
#include <time.h>

#define HTTP_CHALLENGE "Basic realm=\"drover\""

struct direct;
struct exchange;
struct http_daemon;
struct http_direct;
struct sql_exchange;
struct http_stream;
struct http_feed;

typedef void exchange_step(struct exchange *x);

/* The phase of a connection, which decides how long a slow client may take. */
enum http_phase { HTTP_TAKING, HTTP_RUNNING, HTTP_ANSWERING, HTTP_FEEDING };

struct http_conn {
	struct http_conn *next, *previous;
	struct http_server *server;
	const struct http_daemon *daemon;
	struct direct *direct; /* NULL: the connection is libmicrohttpd's */
	int fd;
	bool anonymous;	   /* needs no login if its requests look local (login.c) */
	bool unread;	   /* the answer was sent before the body was read */
	atomic_bool ended; /* the session was killed: send nothing more */
	atomic_bool *stop; /* NULL, or set soon after `ended`; guarded by the server's lock */
	atomic_int phase;
	atomic_uint_fast64_t since_ms;
	struct listed_session *session;
	char host[64];
	bool loopback;
};

struct http_route {
	const char *method, *path;
	exchange_step *run;
	bool open; /* needs no login */
};

struct exchange {
	struct http_server *server;
	struct http_conn *conn;
	struct MHD_Connection *connection; /* NULL: one of direct.c */
	struct direct *direct;
	struct exchange *next_resumed; /* direct.c */
	const struct http_route *route;
	exchange_step *next_step;
	bool begun, paused, answered;
	bool head; /* HEAD: the answer is sent without its body */
	uint64_t begun_us;
	struct buf body;
	size_t held; /* bytes counted for body and answer */
	/* The user, once authenticated. */
	struct login user;
	/* Queue of passwords to check (login.c). */
	struct exchange *next_check;
	char name[LINK_NAME_MAX];
	char account[ACCOUNT_MAX]; /* matches `name` and the client's address; "": none */
	char password[LOGIN_PASSWORD_MAX + 1];
	int check_rc;
	/* The answer. */
	unsigned status;
	const char *type;
	const char *allow;  /* 405: the methods that the path accepts */
	bool challenge;	    /* 401: say how to log in */
	const char *policy; /* Content-Security-Policy of a page */
	uint64_t seq;	    /* 0: none to report */
	struct buf answer;
	struct MHD_Response *response; /* used instead of `answer` */
	struct sql_exchange *sql;      /* owned by sql.c */
	struct http_stream *stream;    /* owned by stream.c */
	/* feed.c: the read that finds the end of the log. */
	struct local_request end_read;
	uint64_t log_end; /* 0: not known */
};

#define HTTP_LINGERING_MAX 16 /* each uses a descriptor */
struct http_lingering {
	int fd;
	uint64_t until_ms;
};

struct http_server {
	struct service *service;
	const struct agent_conf *conf;
	struct http_direct *direct; /* accepts all connections */
	/* Used by daemon.c. */
	bool tls;
	pthread_mutex_t daemon_lock; /* held to replace `daemon`, and to give it a connection */
	struct http_daemon *daemon;  /* the newest */
	struct timespec stamps[2];   /* modification times of certificate and key */
	unsigned failures;	     /* failed attempts to load newer ones */
	atomic_bool stopping;
	atomic_uint_fast64_t held, under_way, connections_n;
	pthread_mutex_t lock; /* guards the lists */
	struct http_conn *connections;
	struct http_conn *handed;    /* on their way to libmicrohttpd */
	struct sql_exchange *unused; /* kept by sql.c */
	struct http_feed *feeds;
	struct http_lingering lingering[HTTP_LINGERING_MAX];
	unsigned lingering_n;
	pthread_t keeper; /* drops slow clients and wakes feeds */
	/* Checks passwords. */
	pthread_t checker;
	pthread_mutex_t check_lock;
	pthread_cond_t check_filled;
	struct exchange *checks, **checks_last;
	unsigned checks_n;
	/* Metrics. */
	atomic_uint_fast64_t answers[6]; /* by the first digit of the status */
	atomic_uint_fast64_t dropped, logins_failed, took_us, buckets[12];
};

void exchange_pause(struct exchange *x);
void exchange_resume(struct exchange *x); /* callable from any thread */
/* Sends the answer that is in x->answer. */
void exchange_answer(struct exchange *x, unsigned status, const char *type);
/* Answers {"status":"error", …}; `code` is for programs. */
void exchange_fail(struct exchange *x, unsigned status, const char *code, const char *text);
/* Counts more bytes held in memory. Returns false if the limit is exceeded; the exchange has then
 * failed. */
bool exchange_hold(struct exchange *x, size_t bytes);
const char *exchange_header(const struct exchange *x, const char *name); /* NULL if absent */
/* Creates and drives an exchange: for the code that reads requests and sends responses. */
struct exchange *exchange_new(struct http_server *s, struct http_conn *c); /* NULL: no memory */
void exchange_route(struct exchange *x, const char *method, const char *path);
void exchange_take(struct exchange *x, const void *body, size_t n); /* a part of the body */
/* Runs steps until the exchange is answered (true) or paused (false). */
bool exchange_run(struct exchange *x);
void exchange_answers(struct exchange *x, enum http_phase phase); /* call just before sending */
void exchange_free(struct exchange *x);
/* The life of a connection. The caller closes the descriptor after http_conn_close. */
struct http_conn *http_conn_open(struct http_server *s, int fd);
void http_conn_enter(struct http_conn *c, enum http_phase phase); /* restarts its time limit */
void http_conn_close(struct http_conn *c);
/* Gives the connection, and what waits in its socket, to libmicrohttpd. */
void http_conn_hand_over(struct http_conn *c);
/* Returns the connection that was handed over with this descriptor; NULL: none was. */
struct http_conn *http_conn_take_handed(struct http_server *s, int fd);
struct http_conn *http_conn_direct(struct http_server *s); /* any of direct.c's; NULL: none left */
/* libmicrohttpd's callbacks. */
enum MHD_Result http_handle(void *server, struct MHD_Connection *connection, const char *path,
			    const char *method, const char *version, const char *data,
			    size_t *data_n, void **exchange);
void http_completed(void *server, struct MHD_Connection *connection, void **exchange,
		    enum MHD_RequestTerminationCode why);
/* Ends the connections of clients that are too slow. MHD's own timeout restarts with every byte. */
void http_drop_slow(struct http_server *s);
/* Ends all connections of this daemon. */
void http_end_connections(struct http_server *s, const struct http_daemon *d);

#endif
