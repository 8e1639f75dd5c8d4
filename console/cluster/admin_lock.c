#include "console/cluster/admin_lock.h"

#include "common/clock.h"
#include "console/cluster/control/control.h"
#include "console/cluster/control/quote.h"
#include "console/cluster/control/ssh.h"
#include "console/cli/cli.h"

#include <errno.h>
#include <pwd.h>
#include <signal.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define RENEW_MS 60000

/* The file contains "SHELL ID SINCE RENEWED WHO". SHELL is the process at the other end of the
 * holder's connection, which may take a moment to notice that the connection is gone. $dead is the
 * ID of a holder that is known to have ended. */
static const char take_script[] =
	"touch droverd.admin 2>/dev/null; [ -w droverd.admin ] || exit 0\n"
	"take() {\n"
	"	exec 9>>droverd.admin\n"
	"	flock 9 2>/dev/null\n"
	"	read -r shell id since renewed who <droverd.admin\n"
	"	now=$(date +%s)\n"
	"	[ \"$id\" != \"$mine\" ] && [ \"$id\" != \"$dead\" ] &&\n"
	"		[ -e \"/proc/${shell:-none}\" ] &&\n"
	"		[ $((now - renewed)) -lt 600 ] && return 1\n"
	"	[ \"$id\" = \"$mine\" ] || since=$now\n"
	"	echo \"$login_pid $mine $since $now $me\" >droverd.admin\n"
	"}\n"
	"tries=15\n"
	"until take; do\n"
	"	exec 9>&-\n"
	"	[ $((tries -= 1)) -gt 0 ] || { echo \"$since $id $who\"; exit; }\n"
	"	sleep 0.1 2>/dev/null || sleep 1\n"
	"done\n";

static const char release_script[] =
	"read -r _ id _ <droverd.admin && [ \"$id\" = \"$mine\" ] && : >droverd.admin\n"
	"exit 0\n";

/* The lock that this program holds. */
static struct {
	char id[17];
	struct node_set nodes;
	uint64_t renewed_ms;
} held;

/* Names the current user, for the message to another administrator. */
static void name_me(char *ret_text, size_t size)
{
	const char *user = getuid() == 0 ? getenv("SUDO_USER") : NULL;
	const struct passwd *own = user ? NULL : getpwuid(getuid());
	char host[HOST_NAME_MAX + 1] = "";

	gethostname(host, sizeof host - 1);
	snprintf(ret_text, size, "%s@%s", user ? user : own ? own->pw_name : "somebody", host);
}

static int run(const struct conf_node *node, const char *text, const char *dead,
	       struct buf *ret_said, struct err *e)
{
	struct buf script;
	char me[400];

	name_me(me, sizeof me);
	size_t n = strlen(me);
	snprintf(me + n, sizeof me - n, ", process %d", (int)getpid());
	buf_init(&script, 8192);
	buf_printf(&script, "mine=%s dead=%s me=", held.id, dead);
	quote_word(&script, me);
	buf_printf(&script, "\n%s", text);
	int rc = ssh_run(node, buf_str(&script), ret_said, e);
	buf_done(&script);
	return rc;
}

/* Whether the holder was a program on this machine that no longer runs. If the cable was unplugged,
 * its connection may last much longer. */
static bool has_ended(const char *who)
{
	const char *process = strstr(who, ", process ");
	char me[400];

	name_me(me, sizeof me);
	if (!process || strlen(me) != (size_t)(process - who) || strncmp(me, who, strlen(me)) != 0)
		return false;
	return kill((pid_t)strtol(process + 10, NULL, 10), 0) && errno == ESRCH;
}

static int take_one(const struct conf_node *node, struct err *e)
{
	char since[40] = "?", id[17] = "", who[400] = "";
	long long at_s;
	struct buf said;
	struct tm tm;

	buf_init(&said, 4096);
	run(node, take_script, "none", &said, NULL);
	bool taken = sscanf(buf_str(&said), "%lld %16s %399[^\n]", &at_s, id, who) == 3;
	buf_clear(&said);
	if (taken && has_ended(who)) {
		run(node, take_script, id, &said, NULL);
		taken = said.len > 0;
	}
	buf_done(&said);
	if (!taken)
		return 0;
	time_t at = at_s;
	if (gmtime_r(&at, &tm))
		strftime(since, sizeof since, "%F %T UTC", &tm);
	return err_set(e, ERR_REFUSED,
		       "%s, has been changing nodes since %s (lock on the host of %s); try again "
		       "when it has finished",
		       who, since, node->name);
}

int admin_lock_renew(struct err *e)
{
	uint64_t now_ms = clock_mono_ms();
	int rc = 0;

	if (held.renewed_ms && now_ms - held.renewed_ms < RENEW_MS)
		return 0;
	for (uint32_t i = 0; rc == 0 && i < held.nodes.n; i++)
		rc = take_one(held.nodes.nodes[i], e);
	held.renewed_ms = rc ? 0 : now_ms;
	return rc;
}

struct reaching {
	const struct cluster_conf *conf;
	const struct node_set *made;
	const struct conf_node *nodes[CONF_NODES_MAX];
	bool is_there[CONF_NODES_MAX];
};

static void reach(void *ctx, size_t i)
{
	struct reaching *r = ctx;
	bool make = false;

	for (uint32_t j = 0; j < r->made->n; j++)
		make |= r->made->nodes[j] == r->nodes[i];
	r->is_there[i] = (make ? ssh_make_dir(r->conf, r->nodes[i], NULL)
			       : ssh_run(r->nodes[i], "", NULL, NULL)) == 0;
}

int admin_lock_take(const struct cluster_conf *conf, const struct node_set *made, struct err *e)
{
	struct reaching r = {.conf = conf, .made = made};
	size_t n = 0;

	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		if (conf->nodes[i].control == CONF_CONTROL_SSH)
			r.nodes[n++] = &conf->nodes[i];
	}
	control_each(r.nodes, n, reach, &r);
	snprintf(held.id, sizeof held.id, "%08x%08x", randombytes_random(), randombytes_random());
	held.nodes.n = 0;
	held.renewed_ms = 0;
	for (size_t i = 0; i < n; i++) {
		if (r.is_there[i])
			held.nodes.nodes[held.nodes.n++] = r.nodes[i];
	}
	int rc = admin_lock_renew(e);
	if (rc)
		admin_lock_release();
	return rc;
}

static void release_one(void *ctx, size_t i)
{
	(void)ctx;
	run(held.nodes.nodes[i], release_script, "none", NULL, NULL);
}

void admin_lock_release(void)
{
	/* After ^C no host is contacted any more; the lock ends with the connection. */
	if (!cli_interrupted())
		control_each(held.nodes.nodes, held.nodes.n, release_one, NULL);
	held.nodes.n = 0;
}
