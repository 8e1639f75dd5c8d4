#include "console/data/migrate/server_url.h"

#include "common/file.h"
#include "console/client/libmariadb.h"

#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <strings.h>
#include <unistd.h>

#define FILE_BYTES_MAX (1u << 20)
#define CONNECT_MS 20000

enum { USER, PASSWORD, SSL_MODE, SSL_CA, SSL_CERT, SSL_KEY, SSL_VERIFY, SSL, OPTIONS };
static const char *const names[OPTIONS] = {
	"user", "password", "ssl-mode", "ssl-ca", "ssl-cert", "ssl-key", "ssl-verify-server-cert",
	"ssl",
};

static char *trim(char *text)
{
	size_t n = strlen(text);

	while (n && isspace((unsigned char)text[n - 1]))
		text[--n] = 0;
	return text + strspn(text, " \t");
}

static void cut_comment(char *text)
{
	for (char quote = 0; *text && (quote || *text != '#'); text++) {
		if (quote && *text == '\\' && text[1])
			text++;
		else if (*text == quote)
			quote = 0;
		else if (!quote && (*text == '\'' || *text == '"'))
			quote = *text;
	}
	*text = 0;
}

static char *unquote(char *value)
{
	static const char escapes[] = "btnrs\\'\"", meanings[] = "\b\t\n\r \\'\"";
	size_t n = strlen(value);

	if (n > 1 && strchr("'\"", value[0]) && value[n - 1] == value[0]) {
		value[n - 1] = 0;
		value++;
	}
	char *to = value;
	for (const char *from = value; *from; from++) {
		const char *escape = from[0] == '\\' && from[1] ? strchr(escapes, from[1]) : NULL;
		*to++ = escape ? meanings[escape - escapes] : *from;
		from += escape != NULL;
	}
	*to = 0;
	return value;
}

static void take_option(char *line, const char *values[OPTIONS])
{
	char *name = trim(strsep(&line, "="));
	const char *value = line ? unquote(trim(line)) : NULL;

	for (char *c; (c = strchr(name, '_'));)
		*c = '-';
	if (strncmp(name, "loose-", 6) == 0)
		name += 6;
	for (size_t i = 0; i < OPTIONS; i++) {
		if (strcasecmp(name, names[i]) != 0)
			continue;
		bool off = value && (!strcmp(value, "0") || !strcasecmp(value, "off") ||
				     !strcasecmp(value, "false"));
		values[i] = i < SSL_VERIFY ? value : off ? NULL : "true";
	}
}

/* The values point into *text. */
static int read_file(const char *given, struct buf *text, const char *values[OPTIONS],
		     struct err *e)
{
	const char *home = getenv("HOME");
	char usual[PATH_MAX];
	bool ours = false;

	snprintf(usual, sizeof usual, "%s/.my.cnf", home ? home : "");
	const char *path = given ? given : usual;
	if (!given && (!home || access(usual, F_OK)))
		return 0;
	if (file_read(path, text))
		return err_sys(e, ERR_INVALID, errno, "cannot read the option file %s", path);
	char *rest = buf_str(text)[0] ? (char *)text->data : NULL;
	if (slice_begins(buf_slice(text), "\xef\xbb\xbf"))
		rest += 3;
	for (char *line; (line = strsep(&rest, "\n"));) {
		cut_comment(line);
		line = trim(line);
		if (line[0] == '!')
			fprintf(stderr,
				"drover: ignoring an !include in %s; name that file with "
				"--defaults-file\n",
				path);
		else if (line[0] == '[')
			ours = strcasecmp(line, "[client]") == 0 ||
			       strcasecmp(line, "[drover]") == 0;
		else if (ours)
			take_option(line, values);
	}
	return 0;
}

static void add_option(struct buf *url, const char *name, const char *value)
{
	if (!value || !value[0])
		return;
	buf_printf(url, "%c%s=", slice_has(buf_slice(url), "?") ? '&' : '?', name);
	for (; *value; value++)
		buf_printf(url, "%%%02X", (unsigned char)*value);
}

static int parse(struct buf *url, struct mysql_address *ret_address, struct err *e)
{
	return mysql_address_parse(ret_address, &(struct connect_options){.address = buf_str(url)},
				   e);
}

/* Adds what *a, the address so far, leaves open. */
static void add_defaults(struct buf *url, const struct mysql_address *a, const char *file[OPTIONS])
{
	const char *password = getenv("MYSQL_PWD");

	if (!a->has_user)
		add_option(url, "user", file[USER]);
	if (!a->url.password[0])
		add_option(url, "password", password ? password : file[PASSWORD]);
	if (a->has_mode && a->tls == MYSQL_TLS_DISABLED)
		return;
	add_option(url, "ssl-mode", file[SSL_MODE]);
	add_option(url, "requiressl", file[SSL]);
	add_option(url, "ssl-verify-server-cert", file[SSL_VERIFY]);
	add_option(url, "ssl-ca", a->ca[0] ? NULL : file[SSL_CA]);
	add_option(url, "ssl-cert", a->cert[0] ? NULL : file[SSL_CERT]);
	add_option(url, "ssl-key", a->cert[0] ? NULL : file[SSL_KEY]);
}

static int ask_password(struct side *server, struct err *e)
{
	struct address *url = &server->address.url;

	if (!isatty(STDIN_FILENO))
		return err_set(
			e, ERR_INVALID,
			"--password needs a terminal; set MYSQL_PWD, or use --defaults-file");
	fprintf(stderr, "Password of %s at %s: ", url->user, server->name);
	int rc = cli_read_hidden(url->password, sizeof url->password, e);
	url->password[strcspn(url->password, "\n")] = 0;
	return rc;
}

int server_url_read(const struct cli *cli, struct side *ret_server, struct err *e)
{
	struct mysql_address *a = &ret_server->address;
	const char *file[OPTIONS] = {0};
	struct buf url, text;

	*ret_server = (struct side){0};
	buf_init(&url, FILE_BYTES_MAX);
	buf_init(&text, FILE_BYTES_MAX);
	buf_put_text(&url, cli->argv[0]);
	for (size_t i = SSL_MODE; i < SSL_VERIFY; i++)
		add_option(&url, names[i], cli_text(cli, names[i]));
	add_option(&url, names[SSL_VERIFY], cli_flag(cli, names[SSL_VERIFY]) ? "true" : NULL);
	int rc = parse(&url, a, e);
	if (rc == 0 && (rc = read_file(cli_text(cli, "defaults-file"), &text, file, e)) == 0) {
		add_defaults(&url, a, file);
		rc = parse(&url, a, e);
	}
	buf_done(&url);
	buf_done(&text);
	a->url.location = a->url.options = "";
	if (rc)
		return rc;
	if (a->url.hosts_n > 1)
		return err_set(
			e, ERR_INVALID,
			"name one server: positions in the binary log differ between servers");
	if (!a->has_mode)
		a->tls = a->url.hosts[0].name[0] == '/' ? MYSQL_TLS_DISABLED : MYSQL_TLS_PREFERRED;
	a->has_mode = true;
	address_place(&a->url.hosts[0], ret_server->name, sizeof ret_server->name);
	return cli_flag(cli, "password") ? ask_password(ret_server, e) : 0;
}

int server_url_probe(struct side *server, struct err *e)
{
	struct mysql_link link;
	int rc = mysql_link_connect(&link, &server->address, CONNECT_MS, e);

	if (rc == ERR_AUTH && !server->address.url.password[0]) {
		if (!isatty(STDIN_FILENO))
			return err_wrap(e, "no password was found in MYSQL_PWD or an option file");
		if ((rc = ask_password(server, e)) == 0)
			rc = mysql_link_connect(&link, &server->address, CONNECT_MS, e);
	}
	if (rc)
		return rc;
	const char *info = maria.server_info(link.connection);
	server->flavor = strstr(info, "MariaDB") ? FLAVOR_MARIADB : FLAVOR_MYSQL;
	server->version = (unsigned)maria.server_version(link.connection);
	if (strstr(info, "-drover-"))
		rc = err_set(e, ERR_INVALID,
			     "%s is a drover node; the URL must name the MySQL or MariaDB server",
			     server->name);
	else if (server->version < 80000)
		rc = err_set(e, ERR_REFUSED,
			     "%s is %s; upgrade it to 8.0, or load a dump ('man drover-import')",
			     server->name, link.version);
	mysql_link_close(&link);
	return rc;
}
