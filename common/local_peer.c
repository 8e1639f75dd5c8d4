#include "common/local_peer.h"

#include "common/log.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <pwd.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define FIRST_PERSON 1000 /* the lowest uid that Linux distributions give to people */
#define ACCOUNT_BYTES 16384
#define ENDS_MAX 128
#define LOG_INTERVAL_MS 60000

/* The connection from the other process's view: `own` is that process's end. */
struct ends {
	struct sockaddr_storage own, other;
};

static bool find_ends(int fd, struct ends *ret_ends)
{
	socklen_t own_n = sizeof ret_ends->own, other_n = sizeof ret_ends->other;

	return getpeername(fd, (struct sockaddr *)&ret_ends->own, &own_n) == 0 &&
	       getsockname(fd, (struct sockaddr *)&ret_ends->other, &other_n) == 0 &&
	       (ret_ends->own.ss_family == AF_INET || ret_ends->own.ss_family == AF_INET6);
}

/* Returns the address as IPv4 if possible, so that connections of either family are found. */
static int address_of(const struct sockaddr_storage *a, uint32_t *ret_words, uint16_t *ret_port)
{
	const struct sockaddr_in *v4 = (const void *)a;
	const struct sockaddr_in6 *v6 = (const void *)a;

	memset(ret_words, 0, 16);
	if (a->ss_family == AF_INET) {
		*ret_words = v4->sin_addr.s_addr;
		*ret_port = v4->sin_port;
		return AF_INET;
	}
	memcpy(ret_words, &v6->sin6_addr, 16);
	*ret_port = v6->sin6_port;
	if (!IN6_IS_ADDR_V4MAPPED(&v6->sin6_addr))
		return AF_INET6;
	ret_words[0] = ret_words[3];
	memset(ret_words + 1, 0, 12);
	return AF_INET;
}

bool local_peer_is_unix(int fd)
{
	int family;
	socklen_t n = sizeof family;

	return getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &family, &n) == 0 && family == AF_UNIX;
}

static bool unix_owner(int fd, uid_t *ret_uid)
{
	struct ucred peer;
	socklen_t n = sizeof peer;

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &n) != 0)
		return false;
	*ret_uid = peer.uid;
	return true;
}

/* --- by sock_diag(7) --- */

/* For a socket that its process has closed, older kernels report root as owner, but no inode. */
static bool is_owned(uid_t uid, unsigned long inode)
{
	return uid != 0 || inode != 0;
}

/* Asks the kernel about one socket; NULL: no answer. */
static const struct inet_diag_msg *ask_kernel(const struct ends *ends, uint8_t *answer, size_t size)
{
	struct {
		struct nlmsghdr head;
		struct inet_diag_req_v2 what;
	} ask = {
		.head = {.nlmsg_len = sizeof ask,
			 .nlmsg_type = SOCK_DIAG_BY_FAMILY,
			 .nlmsg_flags = NLM_F_REQUEST},
		.what = {.sdiag_protocol = IPPROTO_TCP,
			 .idiag_states = UINT32_MAX,
			 .id.idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}},
	};
	struct inet_diag_sockid *id = &ask.what.id;
	const struct nlmsghdr *head = (const void *)answer;

	ask.what.sdiag_family = (uint8_t)address_of(&ends->own, id->idiag_src, &id->idiag_sport);
	address_of(&ends->other, id->idiag_dst, &id->idiag_dport);
	int fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
	if (fd < 0)
		return NULL;
	ssize_t n = send(fd, &ask, sizeof ask, 0);
	/* The answer is available as soon as the question is sent. */
	if (n > 0)
		n = recv(fd, answer, size, MSG_DONTWAIT);
	close(fd);
	return n >= (ssize_t)NLMSG_LENGTH(sizeof(struct inet_diag_msg)) &&
			       head->nlmsg_type == SOCK_DIAG_BY_FAMILY
		       ? NLMSG_DATA(answer)
		       : NULL;
}

bool local_peer_owner(int fd, uid_t *ret_uid)
{
	/* The kernel gives the same answer for a closed socket and if it was built without this
	 * feature. The list of all sockets is read only if the kernel has never answered. */
	static atomic_bool answers;
	alignas(struct nlmsghdr) uint8_t answer[1024];
	struct ends ends;

	if (!find_ends(fd, &ends))
		return local_peer_is_unix(fd) && unix_owner(fd, ret_uid);
	const struct inet_diag_msg *m = ask_kernel(&ends, answer, sizeof answer);
	if (!m)
		return !atomic_load(&answers) && local_peer_owner_listed(fd, ret_uid);
	atomic_store(&answers, true);
	*ret_uid = m->idiag_uid;
	return is_owned(m->idiag_uid, m->idiag_inode);
}

/* --- by /proc/net/tcp and tcp6 --- */

static void put_end(const struct sockaddr_storage *a, bool v6, char *ret_text, size_t size)
{
	uint32_t w[4];
	uint16_t port;

	if (address_of(a, w, &port) == AF_INET6)
		snprintf(ret_text, size, "%08X%08X%08X%08X:%04X", w[0], w[1], w[2], w[3],
			 ntohs(port));
	else if (v6)
		snprintf(ret_text, size, "0000000000000000%08X%08X:%04X", htonl(0xffff), w[0],
			 ntohs(port));
	else
		snprintf(ret_text, size, "%08X:%04X", w[0], ntohs(port));
}

static bool find_listed(const struct ends *ends, bool v6, uid_t *ret_uid)
{
	char own[48], other[48], both[ENDS_MAX], line[512];
	FILE *f = fopen(v6 ? "/proc/net/tcp6" : "/proc/net/tcp", "re");
	unsigned long inode;
	bool found = false;

	put_end(&ends->own, v6, own, sizeof own);
	put_end(&ends->other, v6, other, sizeof other);
	snprintf(both, sizeof both, ": %s %s ", own, other);
	while (f && !found && fgets(line, sizeof line, f)) {
		const char *at = strstr(line, both);
		found = at &&
			sscanf(at + strlen(both), "%*s %*s %*s %*s %u %*s %lu", ret_uid, &inode) ==
				2 &&
			is_owned(*ret_uid, inode);
	}
	if (f)
		fclose(f);
	return found;
}

bool local_peer_owner_listed(int fd, uid_t *ret_uid)
{
	struct ends ends;

	return find_ends(fd, &ends) &&
	       (find_listed(&ends, false, ret_uid) || find_listed(&ends, true, ret_uid));
}

/* --- accounts --- */

bool local_peer_account_is_person(uid_t uid)
{
	struct passwd entry, *found = NULL;
	char text[ACCOUNT_BYTES];

	if (uid == 0 || uid == geteuid())
		return true;
	if (uid < FIRST_PERSON || getpwuid_r(uid, &entry, text, sizeof text, &found) || !found)
		return false;
	const char *slash = strrchr(found->pw_shell, '/');
	const char *shell = slash ? slash + 1 : found->pw_shell;
	return strcmp(shell, "nologin") != 0 && strcmp(shell, "false") != 0;
}

bool local_peer_is_person(int fd)
{
	static struct log_limit limit;
	uint64_t left_out;
	uid_t uid;
	bool known = local_peer_owner(fd, &uid);

	if (known && local_peer_account_is_person(uid))
		return true;
	if (!log_allowed_every(&limit, LOG_INTERVAL_MS, &left_out))
		return false;
	if (known)
		log_info("main",
			 "a loopback connection must log in: it comes from uid %u, which may be a "
			 "service acting for others (%llu similar suppressed)",
			 uid, (unsigned long long)left_out);
	else
		log_info("main",
			 "a loopback connection must log in: the kernel does not report its owner "
			 "(%llu similar suppressed)",
			 (unsigned long long)left_out);
	return false;
}
