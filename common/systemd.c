#include "common/systemd.h"

#include "common/clock.h"
#include "common/listen.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define ADDRESS_WAIT_MS 20000

bool systemd_has_journal(void)
{
	const char *stream = getenv("JOURNAL_STREAM");
	char own[48];
	struct stat st;

	if (!stream || fstat(STDERR_FILENO, &st))
		return false;
	snprintf(own, sizeof own, "%ju:%ju", (uintmax_t)st.st_dev, (uintmax_t)st.st_ino);
	return strcmp(stream, own) == 0;
}

static const char *missing_address(const struct agent_conf *conf)
{
	const char *const all[] = {conf->peer, conf->rpc, conf->http, conf->mysql};

	for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
		if (conf_address_is_on(all[i]) && !listen_is_local(all[i]))
			return all[i];
	}
	return NULL;
}

bool systemd_await_addresses(const struct agent_conf *conf)
{
	const char *missing = getenv("NOTIFY_SOCKET") ? missing_address(conf) : NULL;
	const struct timespec pause = {.tv_nsec = 250000000};
	uint64_t until_ms = clock_mono_ms() + ADDRESS_WAIT_MS;
	sigset_t stop;

	if (!missing)
		return true;
	log_warn("main", "waiting for this host to get the address %s", missing);
	sigemptyset(&stop);
	sigaddset(&stop, SIGTERM);
	while (missing_address(conf) && clock_mono_ms() < until_ms) {
		if (sigtimedwait(&stop, NULL, &pause) == SIGTERM)
			return false;
	}
	return true;
}

void systemd_notify(const char *state)
{
	const char *path = getenv("NOTIFY_SOCKET");
	struct sockaddr_un to = {.sun_family = AF_UNIX};

	if (!path)
		return;
	size_t n = strnlen(path, sizeof to.sun_path);
	memcpy(to.sun_path, path, n);
	if (path[0] == '@')
		to.sun_path[0] = 0; /* an abstract address */
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0 || sendto(fd, state, strlen(state), MSG_NOSIGNAL, (struct sockaddr *)&to,
			     (socklen_t)(offsetof(struct sockaddr_un, sun_path) + n)) < 0)
		log_warn("main", "cannot notify systemd at %s: %s", path, strerror(errno));
	if (fd >= 0)
		close(fd);
}
