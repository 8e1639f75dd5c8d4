#include "console/cluster/cluster_edit.h"

#include "common/config/conf_proxy.h"
#include "common/config/ini_edit.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

/* Matches "[node 4]" as the parser does. */
static bool is_section_of(struct slice line, uint32_t id)
{
	char text[80];
	unsigned long got;
	char *end;

	snprintf(text, sizeof text, "%.*s", (int)line.n, (const char *)line.p);
	const char *at = text + strspn(text, " \t");
	if (strncasecmp(at, "[node", 5) != 0 || !isspace((unsigned char)at[5]))
		return false;
	got = strtoul(at + 5, &end, 10);
	return got == id && *end == ']';
}

static bool has_section(struct slice text, uint32_t id)
{
	while (text.n > 0) {
		if (is_section_of(ini_edit_line(&text), id))
			return true;
	}
	return false;
}

/* Writes the fields that [node N] and [peer N] have in common. */
static void put_node(struct buf *b, const char *kind, const struct conf_node *node)
{
	static const char *const roles[] = {"voter", "learner", "replica"};
	char standard[32], key[2 * LINK_KEY_BYTES + 1];

	buf_printf(b, "[%s %u]\n", kind, node->id);
	snprintf(standard, sizeof standard, "n%u", node->id);
	if (strcmp(standard, node->name) != 0)
		buf_printf(b, "name = %s\n", node->name);
	if (node->role != CONF_VOTER)
		buf_printf(b, "role = %s\n", roles[node->role]);
	key_to_hex(node->key, key);
	buf_printf(b, "peer = %s\nrpc = %s\nkey = %s\n", node->peer, node->rpc, key);
}

/* Writes a directory of this machine in its shortest form. */
static void put_dir(struct buf *b, const struct cluster_conf *c, const struct conf_node *node)
{
	char standard[CONF_PATH_MAX];
	size_t dir_n = strlen(c->dir);

	snprintf(standard, sizeof standard, "%.*s/node%u", (int)(sizeof standard - 32), c->dir,
		 node->id);
	if (node->dir[0] && strcmp(standard, node->dir) != 0)
		buf_printf(b, "dir = %s\n",
			   strncmp(node->dir, c->dir, dir_n) == 0 && node->dir[dir_n] == '/'
				   ? node->dir + dir_n + 1
				   : node->dir);
}

static void put_far(struct buf *b, const struct conf_node *node)
{
	char standard[32];

	buf_printf(b, "control = ssh\n");
	if (node->ssh[0])
		buf_printf(b, "ssh = %s\n", node->ssh);
	if (node->sudo)
		buf_printf(b, "sudo = yes\n");
	snprintf(standard, sizeof standard, "node%u", node->id);
	if (strcmp(standard, node->dir) != 0)
		buf_printf(b, "dir = %s\n", node->dir);
}

static void put_section(struct buf *b, const struct cluster_conf *c, const struct conf_node *node)
{
	buf_append(b, "\n", 1);
	put_node(b, "node", node);
	if (node->control == CONF_CONTROL_SSH)
		put_far(b, node);
	else
		put_dir(b, c, node);
	if (node->control == CONF_CONTROL_NONE)
		buf_printf(b, "control = none\n");
	if (node->control == CONF_CONTROL_CONTAINER)
		buf_printf(b, "control = container\nimage = %s\n",
			   node->image[0] ? node->image : CONF_IMAGE);
	if (node->options[0])
		buf_printf(b, "options = %s\n", node->options);
}

int cluster_edit_add(const struct cluster_conf *c, const struct conf_node *node, struct err *e)
{
	struct buf b;

	buf_init(&b, INI_EDIT_BYTES_MAX);
	int rc = ini_edit_read(c->path, &b, e);
	if (rc == 0 && has_section(buf_slice(&b), node->id))
		rc = err_set(e, ERR_EXISTS, "%s already has a [node %u]", c->path, node->id);
	if (rc == 0) {
		if (b.len > 0 && b.data[b.len - 1] != '\n')
			buf_append(&b, "\n", 1);
		put_section(&b, c, node);
		rc = ini_edit_write(c->path, &b, e);
	}
	buf_done(&b);
	return rc;
}

/* Appends the text with [node N] commented out, or without that section if `why` is NULL. */
static bool put_without(struct buf *b, struct slice text, uint32_t id, const char *why)
{
	bool inside = false, found = false;

	while (text.n > 0) {
		struct slice line = ini_edit_line(&text);
		bool begins = is_section_of(line, id);
		if (ini_edit_is_section(line))
			inside = begins;
		found |= begins;
		if (inside && !why)
			continue;
		if (begins)
			buf_printf(b, "# %s\n", why);
		if (inside && line.p[0] != '\n' && line.p[0] != '#')
			buf_append(b, "#", 1);
		buf_append(b, line.p, line.n);
	}
	return found;
}

int cluster_edit_remove(const struct cluster_conf *c, uint32_t id, const char *why, struct err *e)
{
	struct buf old, text;

	buf_init(&old, INI_EDIT_BYTES_MAX);
	buf_init(&text, INI_EDIT_BYTES_MAX);
	int rc = ini_edit_read(c->path, &old, e);
	bool found = rc == 0 && put_without(&text, buf_slice(&old), id, why);
	/* Also remove the empty line before the section. */
	if (found && !why && text.len > 1 && memcmp(text.data + text.len - 2, "\n\n", 2) == 0)
		text.len--;
	if (found)
		rc = ini_edit_write(c->path, &text, e);
	buf_done(&old);
	buf_done(&text);
	return rc;
}

/* Matches "[peer 2]", with any blanks. */
static bool is_section_named(struct slice line, const char *kind, const char *word)
{
	char text[CONF_LINE_MAX + 2], got_kind[16], got_word[LINK_NAME_MAX];

	snprintf(text, sizeof text, "%.*s", (int)line.n, (const char *)line.p);
	return sscanf(text, " [%15[a-zA-Z] %63[^] \t]", got_kind, got_word) == 2 &&
	       strcasecmp(got_kind, kind) == 0 && strcmp(got_word, word) == 0;
}

int cluster_edit_key(const char *path, const char *kind, const char *word, const uint8_t *key,
		     struct err *e)
{
	struct buf old, text;
	bool inside = false, found = false;
	char hex[2 * LINK_KEY_BYTES + 1];

	key_to_hex(key, hex);
	buf_init(&old, INI_EDIT_BYTES_MAX);
	buf_init(&text, INI_EDIT_BYTES_MAX);
	int rc = ini_edit_read(path, &old, e);
	struct slice rest = buf_slice(&old);
	while (rc == 0 && rest.n > 0) {
		struct slice line = ini_edit_line(&rest);
		if (ini_edit_is_section(line))
			inside = is_section_named(line, kind, word);
		bool is_key = inside && ini_edit_is_key(line, "key");
		found |= is_key;
		if (is_key)
			buf_printf(&text, "key = %s\n", hex);
		else
			buf_append(&text, line.p, line.n);
	}
	if (rc == 0 && found)
		rc = ini_edit_write(path, &text, e);
	buf_done(&old);
	buf_done(&text);
	return rc;
}

int cluster_edit_learn(const struct cluster_conf *c, const struct conf_node *node, struct err *e)
{
	char hex[2 * LINK_KEY_BYTES + 1];
	struct buf old, text;

	key_to_hex(node->key, hex);
	buf_init(&old, INI_EDIT_BYTES_MAX);
	buf_init(&text, INI_EDIT_BYTES_MAX);
	int rc = ini_edit_read(c->path, &old, e);
	struct slice rest = buf_slice(&old);
	while (rc == 0 && rest.n > 0) {
		struct slice line = ini_edit_line(&rest);
		buf_append(&text, line.p, line.n);
		if (is_section_of(line, node->id))
			buf_printf(&text, "key = %s\n", hex);
	}
	if (rc == 0)
		rc = ini_edit_write(c->path, &text, e);
	buf_done(&old);
	buf_done(&text);
	return rc;
}

static bool are_founders(const struct cluster_conf *c, const struct agent_conf *a)
{
	bool same = !a->joined && a->peers_n == c->nodes_n;

	for (uint32_t i = 0; i < c->nodes_n && same; i++) {
		const struct conf_node *n = &c->nodes[i], *p = &a->peers[i];
		same = n->id == p->id && n->role == p->role && strcmp(n->name, p->name) == 0 &&
		       strcmp(n->peer, p->peer) == 0 && strcmp(n->rpc, p->rpc) == 0 &&
		       memcmp(n->key, p->key, sizeof n->key) == 0;
	}
	return same;
}

static void put_founders(struct buf *b, const struct cluster_conf *c)
{
	for (uint32_t i = 0; i < c->nodes_n; i++) {
		put_node(b, "peer", &c->nodes[i]);
		buf_append(b, "\n", 1);
	}
}

/* Puts all new sections where the first of the old ones was. */
static void replace_peers(struct buf *b, const struct cluster_conf *c, struct slice text)
{
	bool inside = false, found = false;

	while (text.n > 0) {
		struct slice line = ini_edit_line(&text);
		unsigned id;
		char start[32];
		if (ini_edit_is_section(line)) {
			snprintf(start, sizeof start, "%.*s", (int)line.n, (const char *)line.p);
			inside = sscanf(start, " [peer %u", &id) == 1;
			if (inside && !found)
				put_founders(b, c);
			found |= inside;
		}
		if (!inside)
			buf_append(b, line.p, line.n);
	}
	if (!found)
		put_founders(b, c);
}

int cluster_edit_founders(const struct cluster_conf *c, const char *agent_ini, struct err *e)
{
	static const struct ini_setting founder = {"joined", "no"};
	struct agent_conf *a = malloc(sizeof *a);
	struct buf old, peers, text;

	int rc = a ? agent_conf_load(agent_ini, a, e)
		   : err_set(e, ERR_NOMEM, "no memory to read %s", agent_ini);
	bool same = rc == 0 && are_founders(c, a), joined = rc == 0 && a->joined;
	free(a);
	if (rc || same)
		return rc;
	buf_init(&old, INI_EDIT_BYTES_MAX);
	buf_init(&peers, INI_EDIT_BYTES_MAX);
	buf_init(&text, INI_EDIT_BYTES_MAX);
	rc = ini_edit_read(agent_ini, &old, e);
	if (rc == 0) {
		replace_peers(&peers, c, buf_slice(&old));
		if (joined)
			ini_edit_set(&text, buf_slice(&peers), "node", &founder, 1);
		rc = ini_edit_write(agent_ini, joined ? &text : &peers, e);
	}
	buf_done(&old);
	buf_done(&peers);
	buf_done(&text);
	return rc;
}

static bool has_tls_settings(const struct conf_proxy *p)
{
	return p && (p->tls != CONF_TLS_AUTO || p->tls_cert[0]);
}

int cluster_edit_proxy(const struct cluster_conf *c, const struct conf_proxy *p, struct err *e)
{
	static const char *const uses[] = {"auto", "yes", "no"};
	const struct conf_node *host = &p->host;
	char section[LINK_NAME_MAX + 8], drain[16];
	struct ini_setting settings[13] = {
		{"listen", p->listen},	 {"socket", p->socket[0] ? p->socket : "off"},
		{"metrics", p->metrics}, {"insecure", p->insecure ? "yes" : "no"},
		{"drain_ms", drain},
	};
	size_t n = 5;
	struct buf old, text;

	snprintf(section, sizeof section, "proxy %s", host->name);
	snprintf(drain, sizeof drain, "%u", p->drain_ms);
	/* Release 0.4.0 can read the file as long as it lacks these keys. */
	if (has_tls_settings(p) || has_tls_settings(conf_proxy_find(c, host->name))) {
		settings[n++] = (struct ini_setting){"tls", uses[p->tls]};
		settings[n++] =
			(struct ini_setting){"tls_cert", p->tls_cert[0] ? p->tls_cert : "off"};
		settings[n++] = (struct ini_setting){"tls_key", p->tls_key[0] ? p->tls_key : "off"};
	}
	if (p->no_replay)
		settings[n++] = (struct ini_setting){"replay", "no"};
	if (host->control == CONF_CONTROL_SSH) {
		settings[n++] = (struct ini_setting){"control", "ssh"};
		settings[n++] = (struct ini_setting){"ssh", host->ssh};
		settings[n++] = (struct ini_setting){"sudo", host->sudo ? "yes" : "no"};
		settings[n++] = (struct ini_setting){"dir", host->dir};
	} else if (host->control == CONF_CONTROL_CONTAINER) {
		settings[n++] = (struct ini_setting){"control", "container"};
		settings[n++] = (struct ini_setting){"address", host->peer};
		settings[n++] =
			(struct ini_setting){"image", host->image[0] ? host->image : CONF_IMAGE};
	}
	buf_init(&old, INI_EDIT_BYTES_MAX);
	buf_init(&text, INI_EDIT_BYTES_MAX);
	int rc = ini_edit_read(c->path, &old, e);
	if (rc == 0) {
		ini_edit_set(&text, buf_slice(&old), section, settings, n);
		rc = ini_edit_write(c->path, &text, e);
	}
	buf_done(&old);
	buf_done(&text);
	return rc;
}

int cluster_edit_remove_proxy(const struct cluster_conf *c, const char *name, struct err *e)
{
	struct buf old, text;
	bool inside = false;

	buf_init(&old, INI_EDIT_BYTES_MAX);
	buf_init(&text, INI_EDIT_BYTES_MAX);
	int rc = ini_edit_read(c->path, &old, e);
	for (struct slice rest = buf_slice(&old); rest.n > 0;) {
		struct slice line = ini_edit_line(&rest);
		if (ini_edit_is_section(line))
			inside = is_section_named(line, "proxy", name);
		/* Comments may be about the next section. */
		if (!inside || line.p[0] == '#' || line.p[0] == ';')
			buf_append(&text, line.p, line.n);
	}
	if (rc == 0 && text.len != old.len)
		rc = ini_edit_write(c->path, &text, e);
	buf_done(&old);
	buf_done(&text);
	return rc;
}
