#include "common/container_address.h"

#include "common/clock.h"
#include "common/config/conf.h"
#include "common/thread.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LOOKUP_EVERY_MS 1000
#define SUBNET_HOSTS 256
#define HOST_NAME_SIZE (CONF_ID_MAX + LINK_NAME_MAX)

struct container {
	char name[HOST_NAME_SIZE];
	uint32_t fixed, current; /* in host byte order */
	uint64_t lookup_at_ms;	 /* UINT64_MAX while one runs */
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
/* Entries are never removed. Hosts that do not fit are not translated. */
static struct container containers[SUBNET_HOSTS];
static size_t containers_n;

/* 0: the host is not an IPv4 address. */
static uint32_t ip_of(const char *address)
{
	char host[INET_ADDRSTRLEN];
	struct in_addr in;
	int n = snprintf(host, sizeof host, "%.*s", (int)strcspn(address, ":"), address);

	return n < INET_ADDRSTRLEN && inet_pton(AF_INET, host, &in) == 1 ? ntohl(in.s_addr) : 0;
}

/* Lock held. */
static struct container *find(uint32_t fixed)
{
	for (size_t i = 0; i < containers_n; i++) {
		if (containers[i].fixed == fixed)
			return &containers[i];
	}
	return NULL;
}

void container_address_add(const char *node_name, const char *address)
{
	const char *network = getenv(CONTAINER_NETWORK_VARIABLE);
	uint32_t fixed = ip_of(address);

	if (!network || !network[0] || !fixed)
		return;
	pthread_mutex_lock(&lock);
	struct container *c = find(fixed);
	if (!c && containers_n < SUBNET_HOSTS) {
		c = &containers[containers_n++];
		c->fixed = c->current = fixed;
	}
	if (c)
		snprintf(c->name, sizeof c->name, "%s-%s", network, node_name);
	pthread_mutex_unlock(&lock);
}

/* The engine passes the name of an absent container on to other DNS servers, and a container may be
 * on several networks, so results outside the subnet are ignored. */
static uint32_t resolve(const char *name, uint32_t fixed)
{
	struct addrinfo hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM}, *found;
	uint32_t current = fixed;

	if (getaddrinfo(name, NULL, &hints, &found))
		return fixed;
	for (const struct addrinfo *a = found; a; a = a->ai_next) {
		struct sockaddr_in in;
		memcpy(&in, a->ai_addr, sizeof in);
		if (ntohl(in.sin_addr.s_addr) / SUBNET_HOSTS == fixed / SUBNET_HOSTS)
			current = ntohl(in.sin_addr.s_addr);
	}
	freeaddrinfo(found);
	return current;
}

static void *look_up(void *ctx)
{
	struct container *c = ctx;

	pthread_mutex_lock(&lock);
	const struct container copy = *c;
	pthread_mutex_unlock(&lock);
	uint32_t current = resolve(copy.name, copy.fixed);
	pthread_mutex_lock(&lock);
	c->current = current;
	c->lookup_at_ms = clock_mono_ms() + LOOKUP_EVERY_MS;
	pthread_mutex_unlock(&lock);
	return NULL;
}

const char *container_address_current(const char *address, char buffer[CONTAINER_ADDRESS_MAX])
{
	uint32_t fixed = ip_of(address);

	pthread_mutex_lock(&lock);
	struct container *c = find(fixed);
	uint32_t ip = c ? c->current : fixed;
	if (c && clock_mono_ms() >= c->lookup_at_ms &&
	    thread_spawn(NULL, "container-dns", look_up, c, NULL) == 0)
		c->lookup_at_ms = UINT64_MAX;
	pthread_mutex_unlock(&lock);
	if (ip == fixed)
		return address;
	snprintf(buffer, CONTAINER_ADDRESS_MAX, "%u.%u.%u.%u:%hu", ip >> 24, (ip >> 16) & 255,
		 (ip >> 8) & 255, ip & 255, (unsigned short)conf_address_port(address));
	return buffer;
}
