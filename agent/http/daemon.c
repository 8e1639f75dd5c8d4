#include "agent/http/daemon.h"

#include "agent/request/base/service.h"
#include "common/config/conf.h"
#include "common/log.h"
#include "common/thread.h"
#include "common/tls/cert.h"
#include "common/tls/cert_key.h"
#include "common/tls/former.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#define THREADS 2
#define HEADERS_BYTES 12288 /* per connection, including its buffers */
#define IDLE_S 60
#define SPARE 64 /* connections that MHD has ended and still counts */
#define PEM_MAX 65536
#define FAILURES_BEFORE_WARNING \
	3 /* failures before a warning: key and certificate change one by one */
#define REASONS_BYTES 300
#define OLDER_MAX 4 /* older daemons that still have connections */

static const char *const names[] = {"http.crt", "http.key"};

struct http_daemon {
	struct http_daemon *older;
	struct http_server *server;
	struct MHD_Daemon *mhd;
	atomic_uint connections; /* includes those that MHD's threads have yet to take up */
	char *pem[2];		 /* certificate and key, needed while MHD runs; NULL: plain HTTP */
};

/* Collects MHD's messages on this thread during start, which explain a failure. */
static thread_local char *reasons;

static void log_mhd(void *ctx, const char *fmt, va_list ap)
{
	static struct log_limit limit;
	uint64_t left_out;
	char text[REASONS_BYTES];

	(void)ctx;
	vsnprintf(text, sizeof text, fmt, ap);
	text[strcspn(text, "\n")] = 0;
	if (reasons) {
		size_t n = strlen(reasons);
		snprintf(reasons + n, REASONS_BYTES - n, "%s%s", n ? " " : "", text);
	}
	if (log_allowed(&limit, &left_out))
		log_debug("http", "%s (%llu similar suppressed)", text,
			  (unsigned long long)left_out);
}

static void free_daemon(struct http_daemon *d)
{
	for (int i = 0; i < 2; i++) {
		if (d->pem[i])
			sodium_memzero(d->pem[i], PEM_MAX);
		free(d->pem[i]);
	}
	free(d);
}

/* The node's own certificate serves where plain HTTP is not allowed and there is no http.crt. */
static bool uses_node_certificate(const struct agent_conf *conf)
{
	char path[CONF_PATH_MAX + 16];

	snprintf(path, sizeof path, "%s/%s", conf->dir, names[0]);
	return !conf->insecure && !conf_address_is_loopback(conf->http) &&
	       conf_tls_on(&conf->tls) && access(path, F_OK) != 0;
}

static void path_of(const struct agent_conf *conf, int i, char ret_path[CONF_PATH_MAX + 16])
{
	const struct former_paths node = former_paths_of(conf);

	if (uses_node_certificate(conf))
		snprintf(ret_path, CONF_PATH_MAX + 16, "%s", i ? node.key : node.cert);
	else
		snprintf(ret_path, CONF_PATH_MAX + 16, "%s/%s", conf->dir, names[i]);
}

/* Returns NULL if the file does not exist. */
static char *read_pem(const struct agent_conf *conf, int i)
{
	char path[CONF_PATH_MAX + 16];
	char *text = calloc(1, PEM_MAX);

	path_of(conf, i, path);
	FILE *f = fopen(path, "re");
	bool ok = f && text &&
		  (i && uses_node_certificate(conf) ? cert_key_pem(path, text, PEM_MAX, NULL) == 0
						    : fread(text, 1, PEM_MAX - 1, f) > 0);
	if (f)
		fclose(f);
	if (ok)
		return text;
	free(text);
	return NULL;
}

static void stamp(const struct http_server *s, struct timespec *ret_stamps)
{
	char path[CONF_PATH_MAX + 16];
	struct stat st;

	for (int i = 0; i < 2; i++) {
		path_of(s->conf, i, path);
		ret_stamps[i] = stat(path, &st) == 0 ? st.st_mtim : (struct timespec){0};
	}
}

static void notify(void *ctx, struct MHD_Connection *connection, void **socket,
		   enum MHD_ConnectionNotificationCode what)
{
	struct http_daemon *d = ctx;

	if (what == MHD_CONNECTION_NOTIFY_STARTED) {
		const union MHD_ConnectionInfo *info =
			MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);
		*socket = http_conn_take_handed(d->server, info->connect_fd);
	} else if (*socket) {
		http_conn_close(*socket);
		atomic_fetch_sub(&d->connections, 1);
	}
}

/* Wraps http_handle() to give libmicrohttpd's own threads a signal stack. */
static enum MHD_Result handle(void *ctx, struct MHD_Connection *connection, const char *path,
			      const char *method, const char *version, const char *data,
			      size_t *data_n, void **exchange)
{
	thread_add_signal_stack();
	return http_handle(ctx, connection, path, method, version, data, data_n, exchange);
}

static int start(struct http_daemon *d, struct err *e)
{
	struct http_server *s = d->server;
	const struct agent_conf *conf = s->conf;
	bool tls = d->pem[0] && d->pem[1];
	struct MHD_OptionItem options[] = {{MHD_OPTION_HTTPS_MEM_CERT, 0, d->pem[0]},
					   {MHD_OPTION_HTTPS_MEM_KEY, 0, d->pem[1]},
					   {MHD_OPTION_END, 0, NULL}};
	char said[REASONS_BYTES] = "";
	unsigned flags = MHD_ALLOW_SUSPEND_RESUME | MHD_USE_ERROR_LOG | MHD_USE_TURBO |
			 MHD_USE_NO_LISTEN_SOCKET | MHD_USE_EPOLL_INTERNAL_THREAD |
			 (tls ? MHD_USE_TLS : 0);
	/* direct.c enforces the connection limit. MHD's own must never be reached, because it then
	 * closes a connection without telling us. It divides that limit among its threads. */
	unsigned most = THREADS * (conf->http_connections + SPARE);

	if (!tls)
		options[0].option = MHD_OPTION_END;
	reasons = said;
	d->mhd = MHD_start_daemon(
		flags, 0, NULL, NULL, handle, s, MHD_OPTION_EXTERNAL_LOGGER, log_mhd, NULL,
		MHD_OPTION_THREAD_POOL_SIZE, THREADS, MHD_OPTION_CONNECTION_LIMIT, most,
		MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)HEADERS_BYTES,
		MHD_OPTION_CONNECTION_TIMEOUT, IDLE_S, MHD_OPTION_NOTIFY_COMPLETED, http_completed,
		s, MHD_OPTION_NOTIFY_CONNECTION, notify, d, MHD_OPTION_ARRAY, options,
		MHD_OPTION_END);
	reasons = NULL;
	if (d->mhd)
		return 0;
	if (uses_node_certificate(conf))
		return err_set(e, ERR_INVALID, "cannot serve HTTPS on %s with %s: %s", conf->http,
			       conf->tls.cert, said);
	return tls ? err_set(e, ERR_INVALID,
			     "cannot serve HTTPS on %s with %s/http.crt and http.key: %s",
			     conf->http, conf->dir, said)
		   : err_set(e, ERR_IO, "cannot serve HTTP on %s: %s", conf->http, said);
}

static int may_serve(const struct http_server *s, bool tls, struct err *e)
{
	const struct agent_conf *conf = s->conf;

	if (tls || conf->insecure || conf_address_is_loopback(conf->http))
		return 0;
	return err_set(e, ERR_REFUSED,
		       "http = %s is reachable from other machines and passwords would be sent "
		       "unencrypted: install a certificate and key as %s/http.crt and http.key, or "
		       "set insecure = yes on a trusted network",
		       conf->http, conf->dir);
}

/* Starts a daemon and puts it at the head of the list. */
static int add(struct http_server *s, struct err *e)
{
	struct http_daemon *d = calloc(1, sizeof *d);

	if (!d)
		return err_set(e, ERR_NOMEM, "no memory to serve HTTP");
	d->server = s;
	for (int i = 0; i < 2; i++)
		d->pem[i] = read_pem(s->conf, i);
	bool tls = d->pem[0] && d->pem[1];
	int rc = s->daemon && !tls ? err_set(e, ERR_NOT_FOUND, "http.crt or http.key is missing")
				   : may_serve(s, tls, e);
	if (rc == 0)
		rc = start(d, e);
	if (rc) {
		free_daemon(d);
		return rc;
	}
	d->older = s->daemon;
	pthread_mutex_lock(&s->daemon_lock);
	s->daemon = d;
	pthread_mutex_unlock(&s->daemon_lock);
	atomic_store(&s->service->https_until_s, tls ? cert_until_s(d->pem[0]) : 0);
	return 0;
}

int http_daemon_start(struct http_server *s, struct err *e)
{
	const struct agent_conf *conf = s->conf;

	stamp(s, s->stamps);
	if (add(s, e))
		return e->code;
	s->tls = s->daemon->pem[0] && s->daemon->pem[1];
	if (!s->tls && (s->daemon->pem[0] || s->daemon->pem[1]))
		log_warn("http",
			 "HTTP is not encrypted: it needs http.crt and http.key in %s, but only %s "
			 "is readable",
			 conf->dir, names[s->daemon->pem[0] == NULL]);
	return 0;
}

int http_daemon_check(struct http_server *s, struct err *e)
{
	static struct service unused;

	s->service = &unused;
	return add(s, e);
}

static void renew(struct http_server *s)
{
	struct timespec stamps[2];
	struct err e = {0};

	stamp(s, stamps);
	if (memcmp(stamps, s->stamps, sizeof stamps) == 0)
		return;
	if (!s->tls) {
		memcpy(s->stamps, stamps, sizeof stamps);
		log_warn("http", "%s or %s has changed, but HTTPS begins only after a restart",
			 names[0], names[1]);
	} else if (add(s, &e) == 0) {
		memcpy(s->stamps, stamps, sizeof stamps);
		s->failures = 0;
		log_info("http", "reloaded the HTTPS key and certificate");
	} else if (++s->failures == FAILURES_BEFORE_WARNING) {
		log_warn("http", "HTTPS keeps the previous certificate: %s", e.text);
	}
}

bool http_daemon_add(struct http_conn *c)
{
	struct http_server *s = c->server;
	struct sockaddr_storage address = {0};
	socklen_t n = sizeof address;

	getpeername(c->fd, (struct sockaddr *)&address, &n);
	pthread_mutex_lock(&s->daemon_lock);
	struct http_daemon *d = s->daemon;
	c->daemon = d;
	bool added = MHD_add_connection(d->mhd, c->fd, (struct sockaddr *)&address, n) == MHD_YES;
	atomic_fetch_add(&d->connections, added);
	pthread_mutex_unlock(&s->daemon_lock);
	return added;
}

void http_daemon_look(struct http_server *s)
{
	unsigned n = 0;

	renew(s);
	for (struct http_daemon **at = &s->daemon->older, *d; (d = *at);) {
		if (atomic_load(&d->connections) == 0) {
			*at = d->older;
			MHD_stop_daemon(d->mhd);
			free_daemon(d);
			continue;
		}
		if (++n > OLDER_MAX)
			http_end_connections(s, d);
		at = &d->older;
	}
}

void http_daemon_stop(struct http_server *s)
{
	for (struct http_daemon *d = s->daemon; d; d = d->older)
		MHD_stop_daemon(d->mhd);
}
