#include "console/proxy/transfer.h"

#include "common/version.h"
#include "console/proxy/listeners.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#define VARIABLE LISTENERS_PREFIX "TRANSFER"
#define RECORD_BYTES_MAX (4 * (size_t)RELAY_BYTES_MAX)

enum { RECEIVE, SEND, POSITIONS, INHERITED_N };
enum { CLIENT, RECORD, PASSED_N };

union control {
	struct cmsghdr header;
	char space[CMSG_SPACE(PASSED_N * sizeof(int))];
};

static void close_all(const int *fds, size_t n)
{
	while (n-- > 0)
		close(fds[n]);
}

/* --- the queue --- */

static bool inherit(const char *identity, int ret_fds[INHERITED_N])
{
	const char *value = getenv(VARIABLE);
	char *at = NULL;
	int fds[INHERITED_N];

	if (!value)
		return false;
	long version = strtol(value, &at, 10);
	for (int i = 0; i < INHERITED_N; i++) {
		fds[i] = (int)strtol(at, &at, 10);
		if (*at != ' ' || fcntl(fds[i], F_SETFD, FD_CLOEXEC))
			return false;
	}
	if (version != VERSION_TRANSFER || strcmp(at + 1, identity) != 0) {
		close_all(fds, INHERITED_N);
		return false;
	}
	memcpy(ret_fds, fds, sizeof fds);
	return true;
}

int transfer_open(struct proxy_transfer *t, const struct cluster_conf *conf, struct err *e)
{
	char identity[sizeof conf->id + sizeof conf->user];
	int fds[INHERITED_N] = {[POSITIONS] = -1};

	snprintf(identity, sizeof identity, "%s %s", conf->id, conf->user);
	t->inherited = inherit(identity, fds);
	if (!t->inherited &&
	    socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, fds))
		return err_sys(e, ERR_IO, errno, "cannot create a socket");
	if (shared_positions_open(&t->positions, fds[POSITIONS], e))
		return e->code;
	t->receive_fd = fds[RECEIVE];
	t->send_fd = fds[SEND];
	snprintf(t->variable, sizeof t->variable, VARIABLE "=%d %d %d %d %s", VERSION_TRANSFER,
		 t->receive_fd, t->send_fd, t->positions.fd, identity);
	return 0;
}

void transfer_leave(struct proxy_transfer *t)
{
	close(t->receive_fd);
	t->receive_fd = -1;
}

/* Uses shutdown(), because a successor of release 0.4.0 keeps its copy of the descriptor open. */
void transfer_close(struct proxy_transfer *t)
{
	shutdown(t->receive_fd, SHUT_RDWR);
}

bool transfer_is_closed(const struct proxy_transfer *t)
{
	return poll(&(struct pollfd){.fd = t->send_fd}, 1, 0) > 0;
}

/* --- sending --- */

bool transfer_is_possible(const struct proxy_session *s)
{
	const struct endpoint *client = &s->client.endpoint;

	return proxy_session_is_at_rest(s) && (s->attached || !s->backend) && !s->held.len &&
	       !s->client.closing && !client->tls && !client->failed &&
	       !endpoint_is_blocked(client);
}

static bool write_record(const struct proxy_session *s, int fd)
{
	struct buf record, items;

	buf_init(&record, RECORD_BYTES_MAX);
	buf_init(&items, RELAY_BYTES_MAX);
	items_put(&s->items, &items);
	wire_varint(&record, s->id);
	wire_varint(&record, s->flags);
	wire_varint(&record, s->group);
	wire_varint(&record, s->abandoned);
	wire_str(&record, s->host);
	wire_bytes(&record, buf_slice(&items));
	wire_bytes(&record, buf_slice(&s->journal));
	wire_bytes(&record, slice_from(buf_slice(&s->client.in), s->client.taken));
	bool written = buf_ok(&items) && buf_ok(&record) &&
		       write(fd, record.data, record.len) == (ssize_t)record.len;
	buf_done(&items);
	buf_done(&record);
	return written;
}

bool transfer_send(struct proxy_transfer *t, struct proxy_session *s)
{
	int fds[PASSED_N] = {s->client.endpoint.fd, memfd_create("session", MFD_CLOEXEC)};
	uint8_t version = VERSION_TRANSFER;
	union control control = {.space = {0}};
	struct msghdr m = {.msg_iov = &(struct iovec){&version, 1},
			   .msg_iovlen = 1,
			   .msg_control = &control,
			   .msg_controllen = sizeof control};

	if (fds[RECORD] < 0)
		return false;
	control.header.cmsg_len = CMSG_LEN(sizeof fds);
	control.header.cmsg_level = SOL_SOCKET;
	control.header.cmsg_type = SCM_RIGHTS;
	memcpy(CMSG_DATA(&control.header), fds, sizeof fds);
	bool sent = write_record(s, fds[RECORD]) && sendmsg(t->send_fd, &m, MSG_NOSIGNAL) == 1;
	close(fds[RECORD]);
	/* Without this the node would take the session for aborted. */
	if (sent && s->backend)
		backend_send(s->backend, &(struct relay_message){.kind = RELAY_RELEASE});
	return sent;
}

/* --- receiving --- */

/* Leaves the datagram in the queue, since the kernel drops descriptors that exceed the limit. */
static bool peek(const struct proxy_transfer *t, uint8_t *ret_version, int ret_fds[PASSED_N])
{
	union control control = {.space = {0}};
	struct msghdr m = {.msg_iov = &(struct iovec){ret_version, 1},
			   .msg_iovlen = 1,
			   .msg_control = &control,
			   .msg_controllen = sizeof control};

	if (recvmsg(t->receive_fd, &m, MSG_PEEK | MSG_CMSG_CLOEXEC) != 1 || !CMSG_FIRSTHDR(&m))
		return false;
	size_t n = (control.header.cmsg_len - CMSG_LEN(0)) / sizeof(int);
	memcpy(ret_fds, CMSG_DATA(&control.header), n * sizeof(int));
	if (n < PASSED_N)
		close_all(ret_fds, n);
	return n == PASSED_N;
}

static bool read_record(struct proxy_session *s, struct slice record)
{
	struct rd r = rd_of(record);

	s->id = (uint32_t)rd_varint(&r);
	s->flags = (uint8_t)rd_varint(&r);
	s->group = (uint8_t)rd_varint(&r);
	s->abandoned = rd_varint(&r);
	rd_text(&r, s->host, sizeof s->host);
	struct slice items = rd_bytes(&r), journal = rd_bytes(&r), input = rd_bytes(&r);
	buf_append(&s->journal, journal.p, journal.n);
	buf_append(&s->client.in, input.p, input.n);
	return rd_ok(&r) && items_update(&s->items, items) && buf_ok(&s->journal) &&
	       buf_ok(&s->client.in);
}

static struct proxy_session *receive(struct proxy_transfer *t, struct proxy *proxy)
{
	int fds[PASSED_N];
	uint8_t version;

	if (!peek(t, &version, fds))
		return NULL;
	size_t n = (size_t)lseek(fds[RECORD], 0, SEEK_END);
	void *record = mmap(NULL, n, PROT_READ, MAP_PRIVATE, fds[RECORD], 0);
	struct proxy_session *s = record == MAP_FAILED ? NULL : calloc(1, sizeof *s);
	if (s) {
		recv(t->receive_fd, &version, 1, 0);
		proxy_session_init(s, proxy, fds[CLIENT]);
		s->command = (struct proxy_command){0};
		s->greeted = true;
		s->client.closing =
			version != VERSION_TRANSFER || !read_record(s, slice_of(record, n));
	} else {
		close(fds[CLIENT]);
	}
	if (record != MAP_FAILED)
		munmap(record, n);
	close(fds[RECORD]);
	return s;
}

/* Without the lock, two processes could peek at the same datagram, and then remove two. */
struct proxy_session *transfer_receive(struct proxy_transfer *t, struct proxy *proxy)
{
	if (t->receive_fd < 0 || lockf(t->positions.fd, F_LOCK, 0) != 0)
		return NULL;
	struct proxy_session *s = receive(t, proxy);
	int unlocked = lockf(t->positions.fd, F_ULOCK, 0);

	assert(unlocked == 0);
	(void)unlocked;
	return s;
}
