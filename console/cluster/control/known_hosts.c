#include "console/cluster/control/known_hosts.h"

#include <fnmatch.h>
#include <libssh2.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#define LINE_MAX_BYTES 4096

/* libssh2 has no function that compares only names. This looks up the name with a key that cannot
 * be right: if libssh2 reports another key, the name matches. */
static bool is_hash_of(const char *hosts, const char *name)
{
	static const char some_key[] = "AAAAAAAAAAAAAAAAAAAAAAAA";
	char line[600];
	bool same = false;

	int n = snprintf(line, sizeof line, "%s ssh-ed25519 BBBBBBBBBBBBBBBBBBBBBBBB\n", hosts);
	if (n < 0 || (size_t)n >= sizeof line)
		return false;
	LIBSSH2_SESSION *session = libssh2_session_init();
	LIBSSH2_KNOWNHOSTS *known = session ? libssh2_knownhost_init(session) : NULL;
	if (known &&
	    libssh2_knownhost_readline(known, line, (size_t)n, LIBSSH2_KNOWNHOST_FILE_OPENSSH) == 0)
		same = libssh2_knownhost_check(known, name, some_key, sizeof some_key - 1,
					       LIBSSH2_KNOWNHOST_TYPE_PLAIN |
						       LIBSSH2_KNOWNHOST_KEYENC_BASE64,
					       NULL) == LIBSSH2_KNOWNHOST_CHECK_MISMATCH;
	if (known)
		libssh2_knownhost_free(known);
	if (session)
		libssh2_session_free(session);
	return same;
}

/* Matches a list such as "a,b*,!c": one pattern must match, and none with a '!'. */
static bool is_among(char *patterns, const char *name)
{
	bool found = false;
	char *rest;

	for (char *p = strtok_r(patterns, ",", &rest); p; p = strtok_r(NULL, ",", &rest)) {
		bool negated = p[0] == '!';
		char literal[300];
		size_t n = 0;
		/* Only * and ? are special in ssh's patterns. */
		for (const char *c = p + negated; *c && n < sizeof literal - 2; c++) {
			if (*c == '[' || *c == ']' || *c == '\\')
				literal[n++] = '\\';
			literal[n++] = *c;
		}
		literal[n] = 0;
		if (fnmatch(literal, name, FNM_CASEFOLD) != 0)
			continue;
		if (negated)
			return false;
		found = true;
	}
	return found;
}

static void take_line(char *line, const char *name, struct known_keys *keys)
{
	char *rest, *hosts = strtok_r(line, " \t\r", &rest), *marker = NULL;

	if (hosts && hosts[0] == '@') {
		marker = hosts;
		hosts = strtok_r(NULL, " \t\r", &rest);
	}
	const char *type = strtok_r(NULL, " \t\r", &rest);
	const char *key = type ? strtok_r(NULL, " \t\r", &rest) : NULL;
	if (!hosts || hosts[0] == '#' || !key || keys->n == KNOWN_KEYS_MAX)
		return;
	struct known_key *k = &keys->keys[keys->n];
	if (strlen(type) >= sizeof k->type || strlen(key) >= sizeof k->base64)
		return;
	if (!(hosts[0] == '|' ? is_hash_of(hosts, name) : is_among(hosts, name)))
		return;
	if (marker && strcmp(marker, "@cert-authority") == 0) {
		keys->by_authority = true;
		return;
	}
	if (marker && strcmp(marker, "@revoked") != 0)
		return;
	*k = (struct known_key){.revoked = marker != NULL};
	memcpy(k->type, type, strlen(type));
	memcpy(k->base64, key, strlen(key));
	keys->n++;
	keys->valid_n += !k->revoked;
}

static void find_name(struct slice text, const char *name, struct known_keys *keys)
{
	char line[LINE_MAX_BYTES];

	while (text.n > 0) {
		const uint8_t *end = memchr(text.p, '\n', text.n);
		size_t n = end ? (size_t)(end - text.p) : text.n;
		if (n < sizeof line) {
			memcpy(line, text.p, n);
			line[n] = 0;
			take_line(line, name, keys);
		}
		n += end != NULL;
		text.p += n;
		text.n -= n;
	}
}

void known_hosts_find(struct slice text, const char *host, unsigned port, struct known_keys *keys)
{
	char name[300];
	unsigned before = keys->valid_n;

	if (port != 22) {
		snprintf(name, sizeof name, "[%s]:%u", host, port);
		find_name(text, name, keys);
	}
	/* Like ssh, also accepts keys that are listed for the host without its port. */
	if (keys->valid_n == before)
		find_name(text, host, keys);
}

enum known_answer known_keys_check(const struct known_keys *keys, struct slice key)
{
	char base64[sizeof keys->keys[0].base64];
	enum known_answer answer = KNOWN_NONE;

	if (sodium_base64_ENCODED_LEN(key.n, sodium_base64_VARIANT_ORIGINAL) > sizeof base64)
		return KNOWN_NONE;
	sodium_bin2base64(base64, sizeof base64, key.p, key.n, sodium_base64_VARIANT_ORIGINAL);
	for (unsigned i = 0; i < keys->n; i++) {
		const struct known_key *k = &keys->keys[i];
		bool same = strcmp(k->base64, base64) == 0;
		if (same && k->revoked)
			return KNOWN_REVOKED;
		if (same)
			answer = KNOWN_SAME;
		else if (!k->revoked && answer == KNOWN_NONE)
			answer = KNOWN_OTHER;
	}
	return answer;
}

void known_keys_types(const struct known_keys *keys, char *ret_types, size_t size)
{
	static const char *const types[] = {"ssh-ed25519", "ecdsa-sha2-nistp256",
					    "ecdsa-sha2-nistp384", "ecdsa-sha2-nistp521"};
	size_t at = 0;

	ret_types[0] = 0;
	for (size_t t = 0; t < sizeof types / sizeof types[0]; t++) {
		bool known = false;
		for (unsigned i = 0; i < keys->n; i++)
			known |=
				!keys->keys[i].revoked && strcmp(keys->keys[i].type, types[t]) == 0;
		int n = known ? snprintf(ret_types + at, size - at, "%s%s", at ? "," : "", types[t])
			      : 0;
		if (n < 0 || (size_t)n >= size - at)
			return;
		at += (size_t)n;
	}
}
