#include "console/cluster/control/ports.h"

#include "common/config/conf.h"
#include "common/file.h"
#include "common/listen.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <netinet/in.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define COMMAND_MAX 160

bool address_in_use(const char *address)
{
	struct sockaddr_in at = {.sin_family = AF_INET,
				 .sin_port = htons((uint16_t)conf_address_port(address))};
	const int one = 1;
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return false;
	at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
	bool used = bind(fd, (struct sockaddr *)&at, sizeof at) != 0 && errno == EADDRINUSE;
	close(fd);
	return used;
}

bool ports_are_free(int64_t first, int64_t n)
{
	char address[32];

	for (int64_t port = first; port < first + n; port++) {
		snprintf(address, sizeof address, "127.0.0.1:%lld", (long long)port);
		if (address_in_use(address))
			return false;
	}
	return true;
}

uint16_t port_free_from(uint16_t first)
{
	for (uint16_t port = first; port < first + 100; port++) {
		if (ports_are_free(port, 1))
			return port;
	}
	return 0;
}

/* Returns the command line of the process, truncated. */
static void command_of(const char *pid, char ret_command[COMMAND_MAX])
{
	char path[300];

	snprintf(path, sizeof path, "/proc/%s/cmdline", pid);
	ssize_t n = file_read_text(path, ret_command, COMMAND_MAX);
	while (n > 0 && !ret_command[n - 1])
		n--;
	for (ssize_t i = 0; i < n; i++) {
		if (!isprint((unsigned char)ret_command[i]))
			ret_command[i] = ' ';
	}
	ret_command[n > 0 ? n : 0] = 0;
}

void port_holder(const char *address, char *ret_text, size_t size)
{
	unsigned port = conf_address_port(address);
	char command[COMMAND_MAX];
	const struct dirent *entry;
	struct listen_socket s;

	snprintf(ret_text, size, "another process");
	if (!listen_find(port, 0, &s))
		return;
	const struct passwd *owner = getpwuid(s.uid);
	if (owner && s.uid != geteuid())
		snprintf(ret_text, size, "a process of user %s", owner->pw_name);
	DIR *all = opendir("/proc");
	while (all && (entry = readdir(all))) {
		if (!isdigit((unsigned char)entry->d_name[0]) ||
		    !listen_is_held_by(&s, atoi(entry->d_name), false))
			continue;
		command_of(entry->d_name, command);
		snprintf(ret_text, size, "process %s (%s)", entry->d_name, command);
		break;
	}
	if (all)
		closedir(all);
}
