#include "console/cluster/control/ssh_link.h"

#include "common/clock.h"
#include "console/cli/cli.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

int ssh_link_wait(int fd, short events, uint64_t deadline_ms, struct err *e)
{
	struct pollfd p = {.fd = fd, .events = events};
	uint64_t now_ms = clock_mono_ms();

	if (cli_interrupted())
		return err_set(e, ERR_CLOSED, "interrupted");
	if (now_ms >= deadline_ms)
		return err_set(e, ERR_TIMEOUT, "timed out");
	uint64_t left_ms = deadline_ms - now_ms;
	if (poll(&p, 1, left_ms < 200 ? (int)left_ms + 1 : 200) < 0 && errno != EINTR)
		return err_sys(e, ERR_IO, errno, "poll");
	return 0;
}

/* Prints this only once for each host, so that it does not appear again with every command. */
static void say_once(const char *host, const char *why)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	static char reported[CONF_NODES_MAX][CONF_TEXT_MAX];
	static unsigned reported_n;
	bool is_new = true;

	pthread_mutex_lock(&lock);
	for (unsigned i = 0; i < reported_n; i++)
		is_new &= strcmp(reported[i], host) != 0;
	if (is_new && reported_n < CONF_NODES_MAX)
		snprintf(reported[reported_n++], sizeof reported[0], "%s", host);
	if (is_new)
		fprintf(stderr, "drover: using the ssh program to reach %s: %s\n", host, why);
	pthread_mutex_unlock(&lock);
}

int ssh_link_open(struct ssh_link **ret_link, const struct ssh_place *place, struct err *e)
{
	uint64_t deadline_ms = clock_mono_ms() + SSH_CONNECT_MS;
	struct ssh_settings *settings = malloc(sizeof *settings);
	struct err why = {0};

	if (!settings)
		return err_set(e, ERR_NOMEM, "no memory for a connection");
	int rc = ssh_settings_ask(place, settings, &why);
	if (rc == 0 && place->sudo)
		rc = ssh_program_open(ret_link, place, deadline_ms, &why);
	else if (rc == 0 && settings->through_other)
		rc = err_set(&why, ERR_UNSUPPORTED, "your ssh configuration goes through a proxy");
	else if (rc == 0 && settings->revokes)
		rc = err_set(&why, ERR_UNSUPPORTED, "your ssh configuration has RevokedHostKeys");
	else if (rc == 0)
		rc = ssh_native_open(ret_link, place, settings, deadline_ms, &why);
	free(settings);
	if (rc == ERR_UNSUPPORTED) {
		say_once(place->host, why.text);
		rc = ssh_program_open(ret_link, place, clock_mono_ms() + SSH_CONNECT_MS, &why);
	}
	/* Callers only need to know that the host cannot be reached. */
	if (rc == ERR_TIMEOUT)
		return err_set(e, ERR_UNREACHABLE, "ssh to %s: no response within %d s",
			       place->host, SSH_CONNECT_MS / 1000);
	return rc ? err_set(e, rc, "ssh to %s: %.400s", place->host, why.text) : 0;
}
