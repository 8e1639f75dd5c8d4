#include "common/proto/account.h"

#include <arpa/inet.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum rank { ANY = 1, PATTERN = 100, NETWORK = 200, LOCALHOST = 300, ADDRESS = 400 };

/* Writes an address in its one usual form, IPv4 also if it was mapped into IPv6. */
static bool normalize(const char *text, char *ret_address)
{
	struct in6_addr v6;
	struct in_addr v4;

	if (inet_pton(AF_INET, text, &v4) == 1)
		return inet_ntop(AF_INET, &v4, ret_address, ACCOUNT_HOST_MAX);
	if (inet_pton(AF_INET6, text, &v6) != 1)
		return false;
	if (IN6_IS_ADDR_V4MAPPED(&v6))
		return inet_ntop(AF_INET, &v6.s6_addr[12], ret_address, ACCOUNT_HOST_MAX);
	return inet_ntop(AF_INET6, &v6, ret_address, ACCOUNT_HOST_MAX);
}

/* Both results are in host byte order. */
static bool read_network(const char *host, uint32_t *ret_network, uint32_t *ret_mask)
{
	const char *slash = strchr(host, '/');
	char first[ACCOUNT_HOST_MAX], *end;
	struct in_addr network, mask;

	if (!slash || slash[1] < '0' || slash[1] > '9')
		return false;
	snprintf(first, sizeof first, "%.*s", (int)(slash - host), host);
	unsigned long bits = strtoul(slash + 1, &end, 10);
	if (*end == 0 && bits <= 32)
		mask.s_addr = htonl(bits ? UINT32_MAX << (32 - bits) : 0);
	else if (inet_pton(AF_INET, slash + 1, &mask) != 1)
		return false;
	if (inet_pton(AF_INET, first, &network) != 1 || network.s_addr & ~mask.s_addr)
		return false;
	*ret_network = ntohl(network.s_addr);
	*ret_mask = ntohl(mask.s_addr);
	return true;
}

static bool is_pattern(const char *host)
{
	return strpbrk(host, "%_") && host[strspn(host, "0123456789.%_")] == 0;
}

int account_make(const char *name, const char *host, char *ret_account, struct err *e)
{
	char address[ACCOUNT_HOST_MAX];
	uint32_t network, mask;

	if (strcasecmp(host, "localhost") == 0)
		host = "localhost";
	else if (strcasecmp(host, "localhost.localdomain") == 0) /* MediaWiki creates both */
		host = "localhost.localdomain";
	else if (normalize(host, address))
		host = address;
	else if (host[0] && (strlen(host) >= ACCOUNT_HOST_MAX ||
			     !(is_pattern(host) || read_network(host, &network, &mask))))
		return err_set(
			e, ERR_UNSUPPORTED,
			"the host '%.80s' is not supported, and host names are not resolved; "
			"use '%%', 'localhost', an IP address, a pattern such as '10.1.%%' or "
			"a network such as '10.1.0.0/16'",
			host);
	bool any = !host[0] || strcmp(host, "%") == 0;
	snprintf(ret_account, ACCOUNT_MAX, "%.63s%s%.63s", name, any ? "" : "@", any ? "" : host);
	return 0;
}

struct slice account_name(const char *account)
{
	return slice_of(account, strcspn(account, "@"));
}

const char *account_host(const char *account)
{
	const char *at = strchr(account, '@');

	return at ? at + 1 : "%";
}

static unsigned rank_pattern(const char *host, const char *address)
{
	char glob[ACCOUNT_HOST_MAX] = "";
	unsigned fixed = 0;

	for (size_t i = 0; host[i] && i + 1 < sizeof glob; i++) {
		glob[i] = host[i] == '%' ? '*' : host[i] == '_' ? '?' : host[i];
		fixed += glob[i] == host[i];
	}
	return fnmatch(glob, address, 0) == 0 ? PATTERN + fixed : 0;
}

unsigned account_rank(const char *account, const char *address)
{
	const char *host = account_host(account);
	char client[ACCOUNT_HOST_MAX];
	uint32_t network, mask;
	struct in_addr v4;

	if (strcmp(host, "%") == 0)
		return ANY;
	if (!normalize(address, client))
		return 0;
	if (strcmp(host, client) == 0)
		return ADDRESS;
	if (strcmp(host, "localhost") == 0 || strcmp(host, "localhost.localdomain") == 0)
		return strcmp(client, "127.0.0.1") == 0 || strcmp(client, "::1") == 0 ? LOCALHOST
										      : 0;
	if (inet_pton(AF_INET, client, &v4) != 1)
		return 0;
	if (read_network(host, &network, &mask))
		return (ntohl(v4.s_addr) & mask) == network
			       ? NETWORK + (unsigned)__builtin_popcount(mask)
			       : 0;
	return is_pattern(host) ? rank_pattern(host, client) : 0;
}
