#include "common/host.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <string.h>
#include <strings.h>

#define HOST_MAX 255

bool host_address_is_loopback(const struct sockaddr *address)
{
	const struct sockaddr_in *v4 = (const void *)address;
	const struct sockaddr_in6 *v6 = (const void *)address;

	if (address->sa_family == AF_INET)
		return ntohl(v4->sin_addr.s_addr) >> 24 == 127;
	if (address->sa_family != AF_INET6)
		return false;
	return IN6_IS_ADDR_LOOPBACK(&v6->sin6_addr) ||
	       (IN6_IS_ADDR_V4MAPPED(&v6->sin6_addr) && v6->sin6_addr.s6_addr[12] == 127);
}

static bool is_port(const char *text)
{
	size_t n = strspn(text, "0123456789");

	return n > 0 && n <= 5 && text[n] == 0;
}

bool host_is_loopback(const char *host)
{
	const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM};
	struct addrinfo *found;
	struct in_addr v4;
	char name[HOST_MAX + 1];
	bool bracketed = host[0] == '[';
	size_t n = strcspn(host + bracketed, bracketed ? "]" : ":");
	const char *rest = host + bracketed + n;

	if (bracketed && *rest++ != ']')
		return false;
	if (n == 0 || n > HOST_MAX || (rest[0] && (rest[0] != ':' || !is_port(rest + 1))))
		return false;
	memcpy(name, host + bracketed, n);
	name[n] = 0;
	/* A name may end with a dot, the DNS root. */
	if (!bracketed && n > 1 && name[n - 1] == '.')
		name[n - 1] = 0;
	if (!bracketed && strcasecmp(name, "localhost") == 0)
		return true;
	/* Dotted-quad IPv4; getaddrinfo() below parses IPv6 and short forms such as 127.1. */
	if (inet_pton(AF_INET, name, &v4) == 1)
		return !bracketed && ntohl(v4.s_addr) >> 24 == 127;
	if (bracketed != (strchr(name, ':') != NULL) || getaddrinfo(name, NULL, &hints, &found))
		return false;
	bool loopback = host_address_is_loopback(found->ai_addr);
	freeaddrinfo(found);
	return loopback;
}
