#include "console/proxy/install/site.h"

#include "console/cluster/control/quote.h"
#include "console/cluster/control/ssh.h"
#include "console/cluster/deploy.h"
#include "console/proxy/install/bundle.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#define SCRIPT_BYTES_MAX 65536
#define UNIT "drover-proxy@%s-%s.service"

static const char proxy_script[] = {
#embed "console/cluster/control/proxy.sh" suffix(, )
	0};
static const char proxy_unit_text[] = {
#embed "console/cluster/control/drover-proxy@.service" suffix(, )
	0};

static void begin(struct buf *b, const struct site_job *j)
{
	buf_init(b, SCRIPT_BYTES_MAX);
	buf_printf(b, "unit=" UNIT " changed=%d restart=%d drain=%u socket=", j->conf->id,
		   j->proxy->host.name, j->changed, j->restart, j->proxy->drain_ms / 1000);
	quote_word(b, j->proxy->socket);
	buf_printf(b, "\n%s", proxy_script);
}

/* Calls a function of proxy.sh. */
static int call(struct site_job *j, const char *function, struct err *e)
{
	char line[16] = "";
	struct buf script;

	begin(&script, j);
	buf_printf(&script, "%s\n", function);
	int rc = ssh_ask(&j->proxy->host, buf_str(&script), line, sizeof line, e);
	j->changed |= strcmp(line, "changed") == 0;
	buf_done(&script);
	return rc;
}

static int set_boot(struct site_job *j, enum boot_by by, struct err *e)
{
	struct boot boot;
	struct buf script;

	begin(&script, j);
	int rc = boot_set_service(&j->proxy->host, buf_str(&script), proxy_unit_text, by, false,
				  &boot, e);
	if (rc == 0)
		boot_describe(&boot, "proxy install", j->note, sizeof j->note);
	buf_done(&script);
	return rc;
}

static int compare(const struct conf_proxy *p, const char *path, const char *name, unsigned mode,
		   int *ret_fd, bool *ret_same, struct err *e)
{
	*ret_fd = open(path, O_RDONLY | O_CLOEXEC);
	return *ret_fd < 0 ? err_sys(e, ERR_IO, errno, "%s", path)
			   : ssh_holds(&p->host, *ret_fd, name, mode, ret_same, e);
}

/* Copies a file as NAME.next, unless NAME is the same already. */
static int offer(struct site_job *j, const char *path, const char *name, unsigned mode,
		 const char *then, struct err *e)
{
	char next[32];
	bool same = true;
	int fd, rc = compare(j->proxy, path, name, mode, &fd, &same, e);

	snprintf(next, sizeof next, "%s.next", name);
	j->changed |= !same;
	if (rc == 0 && !same && !j->dry_run)
		rc = ssh_put(&j->proxy->host, fd, next, mode, then, e);
	if (fd >= 0)
		close(fd);
	return rc;
}

static int offer_file(struct site_job *j, const char *name, struct err *e)
{
	return offer(j, bundle_path(j->conf, j->proxy, name).text, name, 0600, "", e);
}

static int offer_program(struct site_job *j, struct err *e)
{
	return offer(j, "/proc/self/exe", "drover", 0700, DEPLOY_TRY_PROGRAM("drover"), e);
}

/* Discards what an interrupted attempt has left. */
static int clear_offers(struct site_job *j, struct err *e)
{
	int rc = ssh_run(&j->proxy->host, j->dry_run ? "" : "rm -f ./*.next\n", NULL, e);

	if (rc == ERR_NOT_FOUND)
		err_set(e, rc,
			"%s is missing on its host; 'drover proxy install --name %s' restores it",
			j->proxy->host.dir, j->proxy->host.name);
	return rc;
}

static int put_keys(struct site_job *j, struct err *e)
{
	static const char *const names[] = {BUNDLE_KEY, BUNDLE_CA, BUNDLE_RENEWALS, BUNDLE_CERT};
	int rc = clear_offers(j, e);

	for (size_t i = 0; rc == 0 && i < sizeof names / sizeof names[0]; i++) {
		if (i == 0 || access(bundle_path(j->conf, j->proxy, names[i]).text, F_OK) == 0)
			rc = offer_file(j, names[i], e);
	}
	return rc ? rc : call(j, "take_keys", e);
}

static int activate(struct site_job *j, struct err *e)
{
	int rc = call(j, "activate", e);

	return rc ? rc : call(j, "check_proxy", e);
}

static int install(struct site_job *j, struct err *e)
{
	int rc = ssh_make_dir(j->conf, &j->proxy->host, e);

	/* The steps below set it again if the files on the host differ. */
	j->changed = false;
	if (rc == 0)
		rc = put_keys(j, e);
	if (rc == 0)
		rc = offer_program(j, e);
	if (rc == 0)
		rc = offer_file(j, BUNDLE_INI, e);
	if (rc == 0)
		rc = set_boot(j, j->no_systemd ? BOOT_CRON : BOOT_SYSTEMD, e);
	return rc ? rc : activate(j, e);
}

static int upgrade(struct site_job *j, struct err *e)
{
	int rc = clear_offers(j, e);

	if (rc == 0)
		rc = offer_program(j, e);
	return rc || j->dry_run ? rc : activate(j, e);
}

static int remove_proxy(struct site_job *j, struct err *e)
{
	int rc = call(j, "stop_proxy", e);

	if (rc == ERR_NOT_FOUND) {
		/* Its unit may have outlived its directory. */
		rc = ssh_make_dir(j->conf, &j->proxy->host, e);
		rc = rc ? rc : call(j, "stop_proxy", e);
	}
	if (rc == 0)
		rc = set_boot(j, BOOT_NOBODY, e);
	return rc ? rc : call(j, "remove_files", e);
}

int site_ssh_check_key(const struct cluster_conf *c, const struct conf_proxy *p, struct err *e)
{
	const struct bundle_path key = bundle_path(c, p, BUNDLE_KEY);
	bool same = false;
	int fd = -1,
	    rc = ssh_run(&p->host, "[ -e " BUNDLE_KEY " ] || [ -e " BUNDLE_INI " ] || exit 3\n",
			 NULL, e);

	if (rc)
		return rc == ERR_NOT_FOUND ? 0 : rc;
	if (access(key.text, F_OK) == 0)
		rc = compare(p, key.text, BUNDLE_KEY, 0600, &fd, &same, e);
	if (fd >= 0)
		close(fd);
	return rc || same ? rc
			  : err_set(e, ERR_REFUSED,
				    "%s on %s belongs to a proxy whose key is not on this machine",
				    p->host.dir, p->host.ssh);
}

const struct site site_ssh = {install, upgrade, put_keys, remove_proxy};
