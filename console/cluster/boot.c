#include "console/cluster/boot.h"

#include "common/buf.h"
#include "console/cluster/control/quote.h"
#include "console/cluster/control/ssh.h"

#include <string.h>

static const char unit_text[] = {
#embed "scripts/droverd@.service" suffix(, )
	0};
static const char boot_script[] = {
#embed "console/cluster/control/boot.sh" suffix(, )
	0};

#define SCRIPT_BYTES_MAX 65536
#define AGENT "kind=droverd prepare="

int boot_set_service(const struct conf_node *host, const char *variables, const char *unit,
		     enum boot_by by, bool dry_run, struct boot *ret_boot, struct err *e)
{
	static const char *const ways[] = {
		[BOOT_NOBODY] = "nobody", [BOOT_SYSTEMD] = "systemd", [BOOT_CRON] = "cron"};
	struct boot boot = {0};
	struct buf script, said;

	buf_init(&said, 4096);
	buf_init(&script, SCRIPT_BYTES_MAX);
	buf_printf(&script, "%s\nby=%s dry=%d text=", variables, ways[by], dry_run);
	quote_word(&script, unit);
	buf_printf(&script, "\n%s", boot_script);
	int rc = ssh_run_as_login(host, buf_str(&script), &said, e);
	buf_done(&script);
	const char *text = buf_str(&said);
	boot.as_root = strstr(text, "\nroot\n");
	size_t n = strcspn(text, " \n");
	/* An error message may also begin with "systemd" or "cron", so check what follows. */
	bool is_set = text[n] == '\n' || strncmp(text + n, " new\n", 5) == 0;
	if (is_set && strncmp(text, "systemd", n) == 0)
		boot.by = BOOT_SYSTEMD;
	else if (is_set && strncmp(text, "cron", n) == 0)
		boot.by = BOOT_CRON;
	else
		snprintf(boot.why, sizeof boot.why, "%.*s", (int)strcspn(text, "\n"), text);
	boot.is_new = boot.by != BOOT_NOBODY && strncmp(text + n, " new", 4) == 0;
	buf_done(&said);
	if (rc == 0)
		*ret_boot = boot;
	return rc;
}

int boot_set(const struct cluster_conf *conf, const struct conf_node *node, const char *data,
	     bool no_systemd, bool dry_run, struct boot *ret_boot, struct err *e)
{
	struct buf b;

	buf_init(&b, SCRIPT_BYTES_MAX);
	buf_printf(&b, AGENT " unit=droverd@%s-%s.service data=", conf->id, node->name);
	quote_word(&b, data);
	int rc = boot_set_service(node, buf_str(&b), unit_text,
				  no_systemd ? BOOT_CRON : BOOT_SYSTEMD, dry_run, ret_boot, e);
	buf_done(&b);
	return rc;
}

void boot_describe(const struct boot *boot, const char *start, char *ret_text, size_t size)
{
	static const char *const ways[] = {
		[BOOT_NOBODY] = "; it will not start at boot: ",
		[BOOT_SYSTEMD] = ", systemd runs it",
		[BOOT_CRON] = ", cron starts it at boot",
	};
	char advice[64];

	snprintf(advice, sizeof advice, ": run 'drover %s' after a reboot", start);
	snprintf(ret_text, size, "%s%s%s%s", ways[boot->by], boot->why,
		 boot->by == BOOT_NOBODY ? advice : "",
		 boot->as_root ? "; it runs as root (drover-membership(7), 'The service account')"
			       : "");
}

int boot_clear(const struct conf_node *node, struct err *e)
{
	return boot_set_service(node, AGENT, "", BOOT_NOBODY, false, &(struct boot){0}, e);
}
