#include "console/cluster/boot.h"

#include "common/buf.h"
#include "console/control/quote.h"
#include "console/control/ssh.h"

#include <string.h>

/* The content of scripts/droverd@.service, built in so that a copied drover program has it. */
extern const char unit_text[];
__asm__(".pushsection .rodata\n"
	".global unit_text\n"
	"unit_text: .incbin \"scripts/droverd@.service\"\n"
	".byte 0\n"
	".popsection\n");

/* See boot.sh. */
extern const char boot_script[];
__asm__(".pushsection .rodata\n"
	".global boot_script\n"
	"boot_script: .incbin \"console/control/boot.sh\"\n"
	".byte 0\n"
	".popsection\n");

static int run(const struct conf_node *node, const char *unit, const char *data, const char *by,
	       bool dry_run, struct buf *ret_said, struct err *e)
{
	struct buf script;

	buf_init(&script, 65536);
	buf_printf(&script, "unit=%s by=%s dry=%d text=", unit, by, dry_run);
	quote_word(&script, unit_text);
	buf_printf(&script, " data=");
	quote_word(&script, data);
	buf_printf(&script, "\n%s", boot_script);
	int rc = ssh_run_as_login(node, buf_str(&script), ret_said, e);
	buf_done(&script);
	return rc;
}

int boot_set(const struct cluster_conf *conf, const struct conf_node *node, const char *data,
	     bool no_systemd, bool dry_run, struct boot *ret_boot, struct err *e)
{
	struct boot boot = {0};
	char unit[2 * LINK_NAME_MAX + 32];
	struct buf said;

	buf_init(&said, 4096);
	snprintf(unit, sizeof unit, "droverd@%s-%s.service", conf->id, node->name);
	int rc = run(node, unit, data, no_systemd ? "cron" : "systemd", dry_run, &said, e);
	const char *text = buf_str(&said);
	boot.as_root = strstr(text, "\nroot\n");
	size_t n = strcspn(text, " \n");
	if (strncmp(text, "systemd", n) == 0)
		boot.by = BOOT_SYSTEMD;
	else if (strncmp(text, "cron", n) == 0)
		boot.by = BOOT_CRON;
	else
		snprintf(boot.why, sizeof boot.why, "%.*s", (int)strcspn(text, "\n"), text);
	boot.is_new = boot.by != BOOT_NOBODY && strncmp(text + n, " new", 4) == 0;
	buf_done(&said);
	if (rc == 0)
		*ret_boot = boot;
	return rc;
}

void boot_describe(const struct boot *boot, char *ret_text, size_t size)
{
	static const char *const ways[] = {
		[BOOT_NOBODY] = "; it will not start at boot: ",
		[BOOT_SYSTEMD] = ", systemd runs it",
		[BOOT_CRON] = ", cron starts it at boot",
	};

	snprintf(ret_text, size, "%s%s%s%s", ways[boot->by], boot->why,
		 boot->by == BOOT_NOBODY ? ": run 'drover start' after a reboot" : "",
		 boot->as_root ? "; it runs as root (drover-members(7), 'The service account')"
			       : "");
}

int boot_clear(const struct conf_node *node, struct err *e)
{
	return run(node, "", "", "nobody", false, NULL, e);
}
