#include "console/watch/model/load_watch.h"

#include "common/clock.h"
#include "common/strand.h"
#include "console/cli/running_load.h"

#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define PAUSE_MS 1000
#define ANSWER_MS 800
#define ANSWER_BYTES_MAX (1u << 20)

struct load_watch {
	struct model_mailbox *mailbox;
	int label;
	struct strand strand;
};

/* The coordinator may listen on all addresses; here it is asked on loopback. */
static int dial(char *address)
{
	struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *found;
	struct timeval patience = {.tv_usec = ANSWER_MS * 1000};
	char *colon = strrchr(address, ':');
	int fd = -1;

	if (!colon)
		return -1;
	*colon = 0;
	if (address[0] == '[' && colon[-1] == ']') {
		colon[-1] = 0;
		address++;
	}
	bool any = strcmp(address, "*") == 0 || strcmp(address, "0.0.0.0") == 0 ||
		   strcmp(address, "::") == 0;
	if (getaddrinfo(any ? "127.0.0.1" : address, colon + 1, &hints, &found))
		return -1;
	for (const struct addrinfo *a = found; a && fd < 0; a = a->ai_next) {
		fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
		if (fd < 0)
			continue;
		setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
		setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
		if (connect(fd, a->ai_addr, a->ai_addrlen)) {
			close(fd);
			fd = -1;
		}
	}
	freeaddrinfo(found);
	return fd;
}

static void ask(struct load_watch *w, int fd, struct buf *answer)
{
	static const char request[] = "GET /live.json HTTP/1.1\r\nHost: localhost\r\n\r\n";
	ssize_t n = send(fd, request, sizeof request - 1, MSG_NOSIGNAL);
	uint64_t until_ms = clock_mono_ms() + 2 * ANSWER_MS;

	while (n > 0 && clock_mono_ms() < until_ms) {
		uint8_t *to = buf_reserve(answer, 16384);
		n = to ? recv(fd, to, 16384, 0) : -1;
		if (n > 0)
			answer->len += (size_t)n;
	}
	const char *text = buf_str(answer), *body = strstr(text, "\r\n\r\n");
	if (n == 0 && body && strncmp(text, "HTTP/1.1 200", 12) == 0)
		mailbox_put(w->mailbox, 0, w->label, slice_str(body + 4));
}

static void look(struct load_watch *w)
{
	char address[300];
	struct buf answer;

	if (!running_load_find(address, sizeof address))
		return;
	int fd = dial(address);
	if (fd < 0)
		return;
	buf_init(&answer, ANSWER_BYTES_MAX);
	ask(w, fd, &answer);
	buf_done(&answer);
	close(fd);
}

static uint64_t run(void *ctx)
{
	look(ctx);
	return clock_mono_us() + PAUSE_MS * 1000;
}

struct load_watch *load_watch_new(struct model_mailbox *mailbox, int label)
{
	struct load_watch *w = calloc(1, sizeof *w);

	if (!w)
		return NULL;
	w->mailbox = mailbox;
	w->label = label;
	strand_init(&w->strand, run, w, false);
	if (strand_start(&w->strand, "load-watch", NULL) == 0)
		return w;
	load_watch_free(w);
	return NULL;
}

void load_watch_free(struct load_watch *w)
{
	if (!w)
		return;
	strand_stop(&w->strand);
	strand_done(&w->strand);
	free(w);
}
