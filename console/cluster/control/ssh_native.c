/* The implementation with libssh2: see ssh_link.h. */
#include "common/clock.h"
#include "common/file.h"
#include "console/cluster/control/known_hosts.h"
#include "console/cluster/control/ssh_link.h"

#include <errno.h>
#include <libssh2.h>
#include <libssh2_sftp.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define KNOWN_BYTES_MAX (16u << 20)
#define KEEPALIVE_S 10
#define PART_BYTES (256 * 1024) /* with 4 KiB an upload has only a tenth of the speed */

struct native {
	struct ssh_link link;
	int fd;
	LIBSSH2_SESSION *session; /* non-blocking; one operation at a time */
	LIBSSH2_CHANNEL *channel;
};

/* Waits before a call that returned EAGAIN is repeated, which must be done with the same
 * arguments. */
static int rest(struct native *n, uint64_t deadline_ms, struct err *e)
{
	int ways = libssh2_session_block_directions(n->session), next_s;
	short events = 0;

	/* A packet that was sent partly must be completed by the same call. */
	if (!(ways & LIBSSH2_SESSION_BLOCK_OUTBOUND))
		libssh2_keepalive_send(n->session, &next_s);
	else
		events |= POLLOUT;
	if (ways & LIBSSH2_SESSION_BLOCK_INBOUND || !events)
		events |= POLLIN;
	return ssh_link_wait(n->fd, events, deadline_ms, e);
}

/* Repeats the call. Sets rc to its final result, or `waited` to the reason why there is none. */
#define REPEAT(rc, waited, n, deadline_ms, e, call)               \
	do {                                                      \
		(waited) = 0;                                     \
		while (((rc) = (call)) == LIBSSH2_ERROR_EAGAIN && \
		       !((waited) = rest(n, deadline_ms, e)))     \
			;                                         \
	} while (0)

static int broken(struct native *n, const char *what, struct err *e)
{
	char *text = NULL;
	int code = libssh2_session_last_error(n->session, &text, NULL, 0);

	return err_set(e, ERR_UNREACHABLE, "%s: %s (%d)", what, text ? text : "lost", code);
}

static int await(int fd, short events, uint32_t timeout_ms, struct err *e)
{
	uint64_t deadline_ms = clock_mono_ms() + timeout_ms;
	struct pollfd p = {.fd = fd, .events = events};
	int rc = 0;

	while (rc == 0 && poll(&p, 1, 0) <= 0)
		rc = ssh_link_wait(fd, events, deadline_ms, e);
	return rc == ERR_TIMEOUT
		       ? err_set(e, ERR_UNREACHABLE, "no response within %u s", timeout_ms / 1000)
		       : rc;
}

static int connect_one(const struct addrinfo *to, int *ret_fd, struct err *e)
{
	int fd = socket(to->ai_family, to->ai_socktype | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	int on = 1, lost_ms = SSH_SILENCE_MS, failed = 0, rc = 0;
	socklen_t size = sizeof failed;

	if (fd < 0)
		return err_sys(e, ERR_IO, errno, "socket");
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
	setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &lost_ms, sizeof lost_ms);
	if (connect(fd, to->ai_addr, to->ai_addrlen) && errno != EINPROGRESS)
		failed = errno;
	if (!failed)
		rc = await(fd, POLLOUT, SSH_DIAL_MS, e);
	if (!failed && rc == 0)
		getsockopt(fd, SOL_SOCKET, SO_ERROR, &failed, &size);
	if (failed)
		rc = err_sys(e, ERR_UNREACHABLE, failed, "no connection");
	/* The server sends the first message. */
	if (rc == 0)
		rc = await(fd, POLLIN, SSH_HELLO_MS, e);
	if (rc)
		close(fd);
	else
		*ret_fd = fd;
	return rc;
}

static int connect_to(const struct ssh_settings *s, int *ret_fd, struct err *e)
{
	struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *all;
	char port[16];

	snprintf(port, sizeof port, "%u", s->port);
	int rc = getaddrinfo(s->host, port, &hints, &all);
	if (rc)
		return err_set(e, ERR_UNREACHABLE, "%s: %s", s->host, gai_strerror(rc));
	rc = ERR_UNREACHABLE;
	for (const struct addrinfo *at = all; at && rc == ERR_UNREACHABLE; at = at->ai_next)
		rc = connect_one(at, ret_fd, e);
	freeaddrinfo(all);
	return rc;
}

static void read_known(const char *path, const struct ssh_settings *s, struct known_keys *keys)
{
	struct buf text;

	buf_init(&text, KNOWN_BYTES_MAX);
	if (file_read(path, &text) == 0 && text.len)
		known_hosts_find(buf_slice(&text), s->known_as, s->known_port, keys);
	buf_done(&text);
}

/* Reports an unknown host key, with the command that adds it. With an alias, that command replaces
 * the real host name that ssh-keyscan prints. */
static int unknown(const struct ssh_place *place, const struct ssh_settings *s, struct err *e)
{
	char alias[300] = "";

	if (strcmp(s->known_as, s->host) != 0)
		snprintf(alias, sizeof alias, " | sed 's/^[^# ]*/%s/'", s->known_as);
	return err_set(e, ERR_AUTH,
		       "unknown host key. Connect once with 'ssh%s%s %s' and verify it, or, on a "
		       "trusted network: ssh-keyscan -p %u %s%s >>%s",
		       place->port[0] ? " -p " : "", place->port, place->host, s->port, s->host,
		       alias, s->known_mine);
}

/* Returns the known_hosts file whose lines about this host gave the result. */
static const char *file_that_says(const struct ssh_settings *s, struct slice key,
				  enum known_answer answer)
{
	const char *file = s->known_mine;
	struct known_keys *keys = malloc(sizeof *keys);

	for (unsigned i = 0; keys && i < s->known_n; i++) {
		*keys = (struct known_keys){.n = 0};
		read_known(s->known[i], s, keys);
		if (known_keys_check(keys, key) == answer) {
			file = s->known[i];
			break;
		}
	}
	free(keys);
	return file;
}

static int judge_key(struct native *n, const struct ssh_settings *s, const struct known_keys *keys,
		     struct err *e)
{
	size_t size;
	int type;
	const char *key = libssh2_session_hostkey(n->session, &size, &type);

	if (!key)
		return broken(n, "no host key", e);
	enum known_answer answer = known_keys_check(keys, slice_of(key, size));
	const char *file = file_that_says(s, slice_of(key, size), answer);
	switch (answer) {
	case KNOWN_SAME:
		return 0;
	case KNOWN_NONE:
		return unknown(&n->link.place, s, e);
	case KNOWN_REVOKED:
		return err_set(e, ERR_AUTH, "its host key is marked as @revoked in %s", file);
	case KNOWN_OTHER:
		break;
	}
	char name[300];
	snprintf(name, sizeof name, s->known_port == 22 ? "%s" : "[%s]:%u", s->known_as,
		 s->known_port);
	return err_set(e, ERR_AUTH,
		       "THE HOST KEY HAS CHANGED: this may be a man-in-the-middle attack. If the "
		       "host was reinstalled, remove the old key: ssh-keygen -f %s -R '%s'",
		       file, name);
}

/* Connects with a type of host key that known_hosts contains, whatever the server prefers. */
static int greet(struct native *n, const struct ssh_settings *s, uint64_t deadline_ms,
		 struct err *e)
{
	struct known_keys *keys = calloc(1, sizeof *keys);
	char types[128];
	int rc = 0, waited;

	if (!keys)
		return err_set(e, ERR_NOMEM, "no memory for known_hosts");
	for (unsigned i = 0; i < s->known_n; i++)
		read_known(s->known[i], s, keys);
	known_keys_types(keys, types, sizeof types);
	if (keys->by_authority)
		rc = err_set(e, ERR_UNSUPPORTED,
			     "its host key is signed by a certificate authority");
	else if (!types[0] && keys->valid_n)
		rc = err_set(e, ERR_UNSUPPORTED, "only its RSA host key is known");
	else if (!types[0])
		rc = unknown(&n->link.place, s, e);
	if (rc)
		goto out;
	libssh2_session_method_pref(n->session, LIBSSH2_METHOD_HOSTKEY, types);
	REPEAT(rc, waited, n, deadline_ms, e, libssh2_session_handshake(n->session, n->fd));
	if (waited)
		rc = waited;
	else if (rc == LIBSSH2_ERROR_SOCKET_SEND || rc == LIBSSH2_ERROR_SOCKET_RECV ||
		 rc == LIBSSH2_ERROR_SOCKET_DISCONNECT || rc == LIBSSH2_ERROR_BANNER_RECV)
		rc = broken(n, "the service on that port is not an ssh server", e);
	else if (rc)
		rc = err_set(e, ERR_UNSUPPORTED,
			     "libssh2 and the server have no algorithm in common (%d)", rc);
	else
		rc = judge_key(n, s, keys, e);
out:
	free(keys);
	return rc;
}

/* libssh2 signs with RSA keys only in a way that servers no longer accept. Each such key would use
 * up one of the few attempts that servers allow. */
static bool is_rsa(const struct libssh2_agent_publickey *key)
{
	return key->blob_len > 11 && memcmp(key->blob + 4, "ssh-rsa", 7) == 0;
}

/* The same for a file. OpenSSH's own format begins with the public key, even if the rest is
 * encrypted. PEM names the algorithm in its first line, or by its object identifier. */
static bool is_rsa_file(const char *path)
{
	static const char oid[] = "\x2a\x86\x48\x86\xf7\x0d\x01\x01\x01";
	char text[1024];
	unsigned char data[sizeof text] = {0};

	if (file_read_text(path, text, sizeof text) < 0)
		return false;
	const char *body = strchr(text, '\n');
	if (!body || strncmp(text, "-----BEGIN RSA", 14) == 0)
		return body != NULL;
	/* This fails where the text is cut off or ends, but everything before that has been
	 * decoded. */
	sodium_base642bin(data, sizeof data, body, strlen(body), "\r\n", NULL, NULL,
			  sodium_base64_VARIANT_ORIGINAL);
	return memmem(data, sizeof data, "ssh-rsa", 7) ||
	       memmem(data, sizeof data, oid, sizeof oid - 1);
}

static bool is_usable(const char *key_file)
{
	return access(key_file, R_OK) == 0 && !is_rsa_file(key_file);
}

/* Without a usable key there is no point in connecting. Servers count clients that leave without
 * logging in, and block those that do so often. */
static bool has_keys(const struct ssh_settings *s)
{
	bool any = !s->identities_only && strcmp(s->agent, "none") != 0 &&
		   (s->agent[0] || getenv("SSH_AUTH_SOCK"));

	for (unsigned i = 0; i < s->keys_n && !any; i++)
		any = is_usable(s->keys[i]);
	return any;
}

/* Returns 0 if a key was accepted, 1 if none was. */
static int try_agent(struct native *n, const struct ssh_settings *s, uint64_t deadline_ms,
		     struct err *e)
{
	struct libssh2_agent_publickey *key = NULL;
	LIBSSH2_AGENT *agent;
	int rc = 1, waited = 0;

	if (s->identities_only || strcmp(s->agent, "none") == 0)
		return 1;
	agent = libssh2_agent_init(n->session);
	if (!agent)
		return 1;
	if (s->agent[0])
		libssh2_agent_set_identity_path(agent, s->agent);
	if (libssh2_agent_connect(agent) == 0 && libssh2_agent_list_identities(agent) == 0) {
		while (rc && !waited && libssh2_agent_get_identity(agent, &key, key) == 0) {
			if (!is_rsa(key))
				REPEAT(rc, waited, n, deadline_ms, e,
				       libssh2_agent_userauth(agent, s->user, key));
		}
		libssh2_agent_disconnect(agent);
	}
	libssh2_agent_free(agent);
	return waited ? waited : rc ? 1 : 0;
}

static int log_in(struct native *n, const struct ssh_settings *s, uint64_t deadline_ms,
		  struct err *e)
{
	int rc = try_agent(n, s, deadline_ms, e), waited = 0;

	for (unsigned i = 0; rc == 1 && i < s->keys_n; i++) {
		if (!is_usable(s->keys[i]))
			continue;
		/* An empty passphrase, because NULL is not allowed for every kind of file. */
		REPEAT(rc, waited, n, deadline_ms, e,
		       libssh2_userauth_publickey_fromfile(n->session, s->user, NULL, s->keys[i],
							   ""));
		rc = waited ? waited : rc ? 1 : 0;
	}
	return rc == 1 ? err_set(e, ERR_UNSUPPORTED,
				 "no key that libssh2 can use is accepted for %s", s->user)
		       : rc;
}

static int open_shell(struct native *n, uint64_t deadline_ms, struct err *e)
{
	int rc, waited = 0;

	while (!(n->channel = libssh2_channel_open_session(n->session)) &&
	       libssh2_session_last_errno(n->session) == LIBSSH2_ERROR_EAGAIN && !waited)
		waited = rest(n, deadline_ms, e);
	if (waited || !n->channel)
		return waited ? waited : broken(n, "cannot open a session", e);
	REPEAT(rc, waited, n, deadline_ms, e, libssh2_channel_exec(n->channel, SSH_SHELL));
	return waited ? waited : rc ? broken(n, "cannot start a shell", e) : 0;
}

static int native_read(struct ssh_link *l, void *p, size_t room, uint64_t deadline_ms,
		       size_t *ret_n, struct err *e)
{
	struct native *n = (struct native *)l;
	ssize_t got;
	int waited;

	REPEAT(got, waited, n, deadline_ms, e, libssh2_channel_read(n->channel, p, room));
	if (waited)
		return waited;
	if (got < 0)
		return broken(n, "connection lost", e);
	*ret_n = (size_t)got;
	return 0;
}

static int native_write(struct ssh_link *l, const void *p, size_t size, uint64_t deadline_ms,
			struct err *e)
{
	struct native *n = (struct native *)l;

	for (size_t at = 0; at < size;) {
		ssize_t took;
		int waited;
		REPEAT(took, waited, n, deadline_ms, e,
		       libssh2_channel_write(n->channel, (const char *)p + at, size - at));
		if (waited)
			return waited;
		if (took < 0)
			return broken(n, "connection lost", e);
		at += (size_t)took;
	}
	return 0;
}

static int send_file(struct native *n, LIBSSH2_SFTP_HANDLE *file, int fd, struct err *e)
{
	char *part = malloc(PART_BYTES);
	off_t from = 0;
	ssize_t size;
	int rc = part ? 0 : err_set(e, ERR_NOMEM, "no memory for an upload"), waited;

	while (rc == 0 && (size = pread(fd, part, PART_BYTES, from)) != 0) {
		if (size < 0)
			rc = err_sys(e, ERR_IO, errno, "cannot read the file");
		for (ssize_t at = 0, took; rc == 0 && at < size; at += took) {
			uint64_t deadline_ms = clock_mono_ms() + SSH_SILENCE_MS;
			REPEAT(took, waited, n, deadline_ms, e,
			       libssh2_sftp_write(file, part + at, (size_t)(size - at)));
			if (waited)
				rc = waited;
			else if (took < 0)
				rc = broken(n, "the upload was interrupted", e);
		}
		from += size;
	}
	free(part);
	return rc;
}

static int open_file(struct native *n, const char *path, LIBSSH2_SFTP **ret_sftp,
		     LIBSSH2_SFTP_HANDLE **ret_file, struct err *e)
{
	uint64_t deadline_ms = clock_mono_ms() + SSH_SILENCE_MS;
	LIBSSH2_SFTP *sftp;
	LIBSSH2_SFTP_HANDLE *file;
	int waited = 0;

	while (!(sftp = libssh2_sftp_init(n->session)) &&
	       libssh2_session_last_errno(n->session) == LIBSSH2_ERROR_EAGAIN && !waited)
		waited = rest(n, deadline_ms, e);
	if (waited)
		return waited;
	if (!sftp)
		return broken(n, "SFTP is not available; is 'Subsystem sftp' in its sshd_config?",
			      e);
	while (!(file = libssh2_sftp_open(sftp, path,
					  LIBSSH2_FXF_WRITE | LIBSSH2_FXF_CREAT | LIBSSH2_FXF_TRUNC,
					  LIBSSH2_SFTP_S_IRUSR | LIBSSH2_SFTP_S_IWUSR)) &&
	       libssh2_session_last_errno(n->session) == LIBSSH2_ERROR_EAGAIN && !waited)
		waited = rest(n, deadline_ms, e);
	*ret_sftp = sftp;
	*ret_file = file;
	if (!file && !waited)
		return err_set(e, ERR_IO, "cannot write %s (SFTP error %lu)", path,
			       libssh2_sftp_last_error(sftp));
	return waited;
}

/* On failure the caller closes the whole link, and with it everything that is open here. */
static int native_put(struct ssh_link *l, int fd, const char *path, struct err *e)
{
	struct native *n = (struct native *)l;
	LIBSSH2_SFTP *sftp = NULL;
	LIBSSH2_SFTP_HANDLE *file = NULL;
	int waited, rc = open_file(n, path, &sftp, &file, e);

	if (rc == 0)
		rc = send_file(n, file, fd, e);
	if (rc)
		return rc;
	uint64_t deadline_ms = clock_mono_ms() + SSH_SILENCE_MS;
	REPEAT(rc, waited, n, deadline_ms, e, libssh2_sftp_fsync(file));
	/* A server without this extension says so, which does no harm. A failure is reported only
	 * once: a later sync of the file would succeed. */
	if (!waited && rc == LIBSSH2_ERROR_SFTP_PROTOCOL &&
	    libssh2_sftp_last_error(sftp) != LIBSSH2_FX_OP_UNSUPPORTED)
		return err_set(e, ERR_IO, "cannot write %s to the host's disk", path);
	if (!waited)
		REPEAT(rc, waited, n, deadline_ms, e, libssh2_sftp_close(file));
	if (!waited && rc)
		return broken(n, "the upload was interrupted", e);
	if (!waited)
		REPEAT(rc, waited, n, deadline_ms, e, libssh2_sftp_shutdown(sftp));
	return waited;
}

/* Closes without saying goodbye, which would wait for the server. The shell there ends by
 * itself. */
static void native_free(struct ssh_link *l)
{
	struct native *n = (struct native *)l;

	if (n->fd >= 0)
		shutdown(n->fd, SHUT_RDWR);
	/* Unsent data cannot be sent any more, so this does not wait. */
	while (n->session && libssh2_session_free(n->session) == LIBSSH2_ERROR_EAGAIN)
		;
	if (n->fd >= 0)
		close(n->fd);
	free(n);
}

static const struct ssh_link_ops native_ops = {native_read, native_write, native_put, native_free};

static void begin_library(void)
{
	libssh2_init(0);
}

int ssh_native_open(struct ssh_link **ret_link, const struct ssh_place *place,
		    const struct ssh_settings *settings, uint64_t deadline_ms, struct err *e)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	struct native *n = calloc(1, sizeof *n);

	if (!n)
		return err_set(e, ERR_NOMEM, "no memory for a connection");
	if (!has_keys(settings)) {
		free(n);
		return err_set(e, ERR_UNSUPPORTED, "there is no key that libssh2 can use");
	}
	pthread_once(&once, begin_library);
	n->link = (struct ssh_link){&native_ops, *place};
	n->fd = -1;
	int rc = connect_to(settings, &n->fd, e);
	if (rc == 0) {
		n->session = libssh2_session_init();
		if (!n->session)
			rc = err_set(e, ERR_NOMEM, "no memory for a connection");
	}
	if (rc == 0) {
		libssh2_session_set_blocking(n->session, 0);
		rc = greet(n, settings, deadline_ms, e);
	}
	if (rc == 0)
		rc = log_in(n, settings, deadline_ms, e);
	if (rc == 0) {
		libssh2_keepalive_config(n->session, 1, KEEPALIVE_S);
		rc = open_shell(n, deadline_ms, e);
	}
	if (rc)
		native_free(&n->link);
	else
		*ret_link = &n->link;
	return rc;
}
