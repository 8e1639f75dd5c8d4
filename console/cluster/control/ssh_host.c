#include "console/cluster/control/ssh_host.h"

#include "common/clock.h"

#include <errno.h>
#include <pthread.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define FAILED_MS 30000 /* after a failure, the host is assumed to be down this long */
#define IDLE_MS 10000	/* after this time without use, the connection is tested */
#define HOSTS_MAX (2 * CONF_NODES_MAX) /* each with and without sudo */
#define PART_BYTES 65536
#define SENTINEL_BYTES 40

struct host {
	struct ssh_place place;
	pthread_mutex_t lock; /* protects all fields below */
	struct ssh_link *link;
	uint64_t used_ms;   /* last use of the link */
	uint64_t failed_ms; /* time of the last failure; 0: none */
	struct err why;
	char sentinel[SENTINEL_BYTES]; /* random; precedes the exit status in the output */
};

static struct host *hosts[HOSTS_MAX];
static pthread_mutex_t hosts_lock = PTHREAD_MUTEX_INITIALIZER;

static struct host *host_of(const struct conf_node *node, struct err *e)
{
	struct ssh_place place;
	struct host *h = NULL;
	unsigned i = 0;

	ssh_place_of(node, &place);
	pthread_mutex_lock(&hosts_lock);
	while (i < HOSTS_MAX && hosts[i] &&
	       (strcmp(hosts[i]->place.host, place.host) != 0 ||
		strcmp(hosts[i]->place.user, place.user) != 0 ||
		strcmp(hosts[i]->place.port, place.port) != 0 ||
		hosts[i]->place.sudo != place.sudo))
		i++;
	if (i < HOSTS_MAX && !hosts[i] && (hosts[i] = calloc(1, sizeof *hosts[i]))) {
		hosts[i]->place = place;
		pthread_mutex_init(&hosts[i]->lock, NULL);
	}
	if (i < HOSTS_MAX)
		h = hosts[i];
	pthread_mutex_unlock(&hosts_lock);
	if (!h)
		err_set(e, ERR_LIMIT, "too many connections to open one to %s", place.host);
	return h;
}

/* The destination of output: a buffer or a file descriptor. */
struct ssh_output {
	struct buf *said;
	int fd;
};

static int drain(const struct ssh_output *d, const char *p, size_t n, struct err *e)
{
	if (d->fd < 0) {
		buf_append(d->said, p, n);
		return buf_ok(d->said) ? 0 : err_set(e, ERR_LIMIT, "too much output");
	}
	while (n > 0) {
		ssize_t took = write(d->fd, p, n);
		if (took < 0 && errno != EINTR)
			return err_sys(e, ERR_IO, errno, "cannot use a temporary file");
		p += took > 0 ? took : 0;
		n -= took > 0 ? (size_t)took : 0;
	}
	return 0;
}

/* Passes everything before the sentinel to the drain. After the sentinel come the exit status and a
 * newline. */
static int read_answer(struct host *h, uint64_t deadline_ms, const struct ssh_output *d,
		       int *ret_code, struct err *e)
{
	char *text = malloc(PART_BYTES + 1);
	size_t n = 0, sentinel_n = strlen(h->sentinel);
	int rc = text ? 0 : err_set(e, ERR_NOMEM, "no memory for a response");

	while (rc == 0) {
		size_t more = 0;
		rc = h->link->ops->read(h->link, text + n, PART_BYTES - n, deadline_ms, &more, e);
		if (rc)
			break;
		if (more == 0) {
			rc = err_set(e, ERR_UNREACHABLE, "the remote shell exited");
			break;
		}
		n += more;
		char *sentinel = memmem(text, n, h->sentinel, sentinel_n);
		if (sentinel && memchr(sentinel, '\n', n - (size_t)(sentinel - text))) {
			text[n] = 0;
			*ret_code = (int)strtol(sentinel + sentinel_n, NULL, 10);
			rc = drain(d, text, (size_t)(sentinel - text), e);
			break;
		}
		/* Keep what may be the beginning of the sentinel. */
		size_t done = sentinel	       ? (size_t)(sentinel - text)
			      : n > sentinel_n ? n - sentinel_n
					       : 0;
		rc = drain(d, text, done, e);
		memmove(text, text + done, n - done);
		n -= done;
	}
	free(text);
	return rc;
}

static int run_on(struct host *h, struct slice script, uint64_t timeout_ms,
		  const struct ssh_output *d, int *ret_code, struct err *e)
{
	uint64_t deadline_ms = clock_mono_ms() + timeout_ms;
	struct buf b;

	buf_init(&b, 1u << 20);
	buf_printf(&b, "(\n%.*s\n) </dev/null 2>&1; echo %s$?\n", (int)script.n,
		   (const char *)script.p, h->sentinel);
	int rc = buf_ok(&b) ? h->link->ops->write(h->link, b.data, b.len, deadline_ms, e)
			    : err_set(e, ERR_LIMIT, "the script is too long");
	buf_done(&b);
	if (rc == 0)
		rc = read_answer(h, deadline_ms, d, ret_code, e);
	h->used_ms = clock_mono_ms();
	return rc;
}

static void drop(struct host *h)
{
	if (h->link)
		h->link->ops->free(h->link);
	h->link = NULL;
}

static int reach(struct host *h, struct err *e)
{
	uint64_t now_ms = clock_mono_ms();
	struct buf said;
	int code;

	if (h->link && now_ms - h->used_ms > IDLE_MS) {
		buf_init(&said, 64);
		if (run_on(h, slice_str(":"), SSH_CONNECT_MS, &(struct ssh_output){&said, -1},
			   &code, NULL))
			drop(h);
		buf_done(&said);
	}
	if (h->link)
		return 0;
	if (h->failed_ms && now_ms - h->failed_ms < FAILED_MS)
		return err_set(e, h->why.code, "%s", h->why.text);
	h->failed_ms = 0;
	int rc = ssh_link_open(&h->link, &h->place, &h->why);
	if (rc) {
		/* Errors that the user can fix are not cached, so the next call tries again. */
		h->failed_ms = rc == ERR_UNREACHABLE ? clock_mono_ms() : 0;
		return err_set(e, rc, "%s", h->why.text);
	}
	snprintf(h->sentinel, sizeof h->sentinel, "=drover-%08x%08x-", randombytes_random(),
		 randombytes_random());
	return 0;
}

/* Closes the link: output that arrives later would be taken for the next answer. */
static int give_up(struct host *h, int rc, const struct err *why, struct err *e)
{
	drop(h);
	return err_set(e, rc, "ssh to %s: %.400s", h->place.host, why->text);
}

int ssh_host_run(const struct conf_node *node, struct slice script, uint64_t timeout_ms,
		 struct buf *ret_said, int out_fd, int *ret_code, struct err *e)
{
	struct host *h = host_of(node, e);
	struct err why = {0};

	if (!h)
		return ERR_LIMIT;
	pthread_mutex_lock(&h->lock);
	int rc = reach(h, e);
	if (rc == 0) {
		rc = run_on(h, script, timeout_ms, &(struct ssh_output){ret_said, out_fd}, ret_code,
			    &why);
		if (rc)
			give_up(h, rc, &why, e);
	}
	pthread_mutex_unlock(&h->lock);
	return rc;
}

int ssh_host_put(const struct conf_node *node, int fd, const char *path, struct err *e)
{
	struct host *h = host_of(node, e);
	struct err why = {0};

	if (!h)
		return ERR_LIMIT;
	pthread_mutex_lock(&h->lock);
	int rc = reach(h, e);
	if (rc == 0) {
		rc = h->link->ops->put(h->link, fd, path, &why);
		h->used_ms = clock_mono_ms();
		if (rc)
			give_up(h, rc, &why, e);
	}
	pthread_mutex_unlock(&h->lock);
	return rc;
}
