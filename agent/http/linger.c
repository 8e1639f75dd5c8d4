#include "agent/http/linger.h"

#include "common/clock.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define LINGER_MS 30000
#define SCRAP_BYTES 65536
#define READS_AT_ONCE 64

void http_linger(struct http_server *s, int fd)
{
	int own = dup(fd);

	if (own < 0)
		return;
	shutdown(own, SHUT_WR);
	pthread_mutex_lock(&s->lock);
	bool room = s->lingering_n < HTTP_LINGERING_MAX;
	if (room)
		s->lingering[s->lingering_n++] =
			(struct http_lingering){own, clock_mono_ms() + LINGER_MS};
	pthread_mutex_unlock(&s->lock);
	if (!room)
		close(own);
}

/* Returns false when the client has closed the connection or it has failed. */
static bool drain(int fd)
{
	static char scrap[SCRAP_BYTES]; /* used by the keeper thread only */
	ssize_t n = 1;

	for (int i = 0; i < READS_AT_ONCE && n > 0; i++)
		n = recv(fd, scrap, sizeof scrap, MSG_DONTWAIT);
	return n > 0 || (n < 0 && (errno == EAGAIN || errno == EINTR));
}

/* Drains the first n lingering sockets, and closes those that have ended or timed out. Meanwhile,
 * other threads only append to s->lingering. */
static void look(struct http_server *s, const struct http_lingering *all, unsigned n)
{
	bool over[HTTP_LINGERING_MAX] = {false};
	unsigned left = 0;

	for (unsigned i = 0; i < n; i++) {
		over[i] = !drain(all[i].fd) || clock_mono_ms() >= all[i].until_ms;
		if (over[i])
			close(all[i].fd);
	}
	pthread_mutex_lock(&s->lock);
	for (unsigned i = 0; i < s->lingering_n; i++)
		if (i >= n || !over[i])
			s->lingering[left++] = s->lingering[i];
	s->lingering_n = left;
	pthread_mutex_unlock(&s->lock);
}

void http_linger_wait(struct http_server *s, unsigned ms)
{
	uint64_t now_ms = clock_mono_ms(), until_ms = now_ms + ms;
	struct http_lingering all[HTTP_LINGERING_MAX];
	struct pollfd fds[HTTP_LINGERING_MAX];

	for (; now_ms < until_ms; now_ms = clock_mono_ms()) {
		pthread_mutex_lock(&s->lock);
		unsigned n = s->lingering_n;
		memcpy(all, s->lingering, n * sizeof *all);
		pthread_mutex_unlock(&s->lock);
		for (unsigned i = 0; i < n; i++)
			fds[i] = (struct pollfd){.fd = all[i].fd, .events = POLLIN};
		poll(fds, n, (int)(until_ms - now_ms));
		look(s, all, n);
	}
}
