#include "console/client/mysql_link.h"

#include "console/client/libmariadb.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#define CONNECT_SECONDS_MAX 20 /* even if the timeout for responses is longer */

/* The server's numbers and those of the library, which begin with 2000. */
static const struct {
	unsigned from, to;
	int code;
} codes[] = {
	{1213, 1213, ERR_CONFLICT}, /* deadlock */
	{1020, 1020, ERR_CONFLICT}, /* changed since the snapshot */
	{1205, 1205, ERR_BUSY},	    /* lock wait timeout */
	{1040, 1040, ERR_BUSY},	    /* too many connections */
	{1203, 1203, ERR_BUSY},	    /* of this user */
	{1226, 1226, ERR_BUSY},	    /* some other limit of the user */
	{1317, 1317, ERR_BUSY},	    /* interrupted */
	{1969, 1969, ERR_BUSY},	    /* statement timeout */
	{3024, 3024, ERR_BUSY},
	{1007, 1007, ERR_EXISTS},
	{1050, 1050, ERR_EXISTS},
	{1062, 1062, ERR_EXISTS}, /* duplicate key */
	{1049, 1049, ERR_NOT_FOUND},
	{1146, 1146, ERR_NOT_FOUND},
	{1044, 1045, ERR_AUTH},
	{1142, 1143, ERR_AUTH},
	{1227, 1227, ERR_AUTH},
	{1698, 1698, ERR_AUTH},
	{3159, 3159, ERR_AUTH},
	{1021, 1021, ERR_DISK_FULL},
	{1104, 1104, ERR_LIMIT}, /* the answer is too large */
	{1114, 1114, ERR_DISK_FULL},
	{1118, 1118, ERR_LIMIT}, /* row size */
	{1153, 1153, ERR_LIMIT}, /* packet */
	{1235, 1235, ERR_UNSUPPORTED},
	{1048, 1048, ERR_INVALID}, /* invalid value: null, range, text, length */
	{1264, 1265, ERR_INVALID},
	{1292, 1292, ERR_INVALID},
	{1366, 1366, ERR_INVALID},
	{1406, 1406, ERR_INVALID},
	{1053, 1053, ERR_CLOSED}, /* shutdown */
	{1152, 1152, ERR_CLOSED},
	{1158, 1161, ERR_CLOSED},
	{1927, 1927, ERR_CLOSED}, /* killed */
	{4031, 4031, ERR_CLOSED}, /* idle for too long */
	{2000, 2999, ERR_CLOSED},
};

static int code_of(unsigned number, const char *text)
{
	/* MySQL has no error number for an unknown outcome, so drover sends the generic one. */
	if (number == 1105 && strncmp(text, "Outcome unknown", 15) == 0)
		return ERR_CLOSED;
	for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
		if (number >= codes[i].from && number <= codes[i].to)
			return codes[i].code;
	}
	return ERR_REFUSED;
}

int mysql_error(struct mysql_link *l, void *statement, struct err *e)
{
	unsigned number = statement ? maria.stmt_number(statement) : maria.number(l->connection);
	const char *text = statement ? maria.stmt_error(statement) : maria.error(l->connection);
	int code = code_of(number, text);

	l->number = number;
	return err_set(e, code, "%s (%u)", text, number);
}

/* --- connecting --- */

/* The connection that this thread is making, and what is known about it. */
static thread_local struct {
	void *connection;
	bool verify; /* the certificate and the host name */
	bool written;
} connecting;

/* The library refuses a server without TLS only if it is to verify the certificate; otherwise it
 * logs in without encryption. So verification is on until the first packet is written, which can
 * then only be the request for TLS. If this is never called, it stays on. */
static void on_packet(int written, void *connection, const unsigned char *bytes, size_t n)
{
	(void)bytes, (void)n;
	if (!written || connection != connecting.connection || connecting.written)
		return;
	connecting.written = true;
	if (!connecting.verify)
		maria.options(connection, MARIA_TLS_VERIFY, &(char){0});
}

static void watch_packets(void)
{
	maria.watch_packets(1, on_packet);
}

/* From version 3.4 on, the library uses TLS by default, and has other rules for verification. */
static bool is_new_library(void)
{
	return maria.client_version() >= 30400;
}

/* Whether the library checks the certificate against a given CA while verification is off. If not,
 * VERIFY_CA has to check the host name too. */
static bool verifies_ca_alone(void)
{
	const char *tls = "";

	maria.info(NULL, MARIA_TLS_LIBRARY, &tls);
	return !is_new_library() && strncmp(tls, "OpenSSL", 7) == 0;
}

bool mysql_link_skips_host_name(const struct mysql_address *a)
{
	const char *host = a->url.hosts[0].name;

	return a->tls == MYSQL_TLS_VERIFY_IDENTITY && is_new_library() &&
	       (!strcmp(host, "localhost") || !strcmp(host, "127.0.0.1") || !strcmp(host, "::1"));
}

static void set_tls(void *connection, const struct mysql_address *a)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	char wanted = a->has_mode ? a->tls >= MYSQL_TLS_PREFERRED : is_new_library();
	char required = a->tls >= MYSQL_TLS_REQUIRED;

	maria.options(connection, MARIA_TLS_ENFORCE, &wanted);
	maria.options(connection, MARIA_TLS_VERIFY, &required);
	if (!required)
		return;
	if (a->fingerprint[0])
		maria.options(connection, MARIA_TLS_FINGERPRINT, a->fingerprint);
	if (a->cert[0]) {
		maria.options(connection, MARIA_TLS_CERT, a->cert);
		maria.options(connection, MARIA_TLS_KEY, a->key[0] ? a->key : a->cert);
	}
	if (a->ca[0])
		maria.options(connection, MARIA_TLS_CA, a->ca);
	else if (a->tls >= MYSQL_TLS_VERIFY_CA && is_new_library())
		/* Without a CA, these versions accept self-signed certificates. */
		maria.options(connection, MARIA_TLS_CA_DIRECTORY, "/etc/ssl/certs");
	pthread_once(&once, watch_packets);
	connecting.connection = connection;
	connecting.written = false;
	connecting.verify = a->tls == MYSQL_TLS_VERIFY_IDENTITY ||
			    (a->tls == MYSQL_TLS_VERIFY_CA && !(a->ca[0] && verifies_ca_alone()));
}

static void set_options(void *connection, const struct mysql_address *a, bool socket,
			uint32_t timeout_ms)
{
	unsigned seconds = (timeout_ms + 999) / 1000, none = 0;
	unsigned connect = seconds < CONNECT_SECONDS_MAX ? seconds : CONNECT_SECONDS_MAX;
	unsigned protocol = socket ? MARIA_PROTOCOL_SOCKET : MARIA_PROTOCOL_TCP;

	maria.options(connection, MARIA_CONNECT_TIMEOUT,
		      a->connect_seconds ? &a->connect_seconds : &connect);
	maria.options(connection, MARIA_READ_TIMEOUT, &seconds);
	maria.options(connection, MARIA_WRITE_TIMEOUT, &seconds);
	maria.options(connection, MARIA_PROTOCOL, &protocol);
	maria.options(connection, MARIA_CHARSET, "utf8mb4");
	/* Disable LOAD DATA LOCAL, with which a server could request any local file. */
	maria.options(connection, MARIA_LOCAL_INFILE, &none);
	set_tls(connection, a);
}

static int try_connect(struct mysql_link *l, const struct mysql_address *a,
		       const struct address_host *h, uint32_t timeout_ms, struct err *e)
{
	bool socket = h->name[0] == '/', required = a->tls >= MYSQL_TLS_REQUIRED;
	char place[ADDRESS_PLACE_MAX];
	struct err failed = {0};

	l->connection = maria.init(NULL);
	if (!l->connection)
		return err_set(e, ERR_NOMEM, "no memory for a connection");
	set_options(l->connection, a, socket, timeout_ms);
	bool connected = maria.connect(l->connection, socket ? NULL : h->name, a->url.user,
				       a->url.password, NULL, socket ? 0 : h->port,
				       socket ? h->name : NULL, MARIA_FOUND_ROWS);
	connecting.connection = NULL;
	if (connected && (!required || maria.cipher(l->connection)))
		return 0;
	int rc = mysql_error(l, NULL, &failed);
	mysql_link_close(l);
	address_place(h, place, sizeof place);
	if (connected || (required && l->number == MARIA_TLS_ERROR && !connecting.written))
		return err_set(e, ERR_REFUSED,
			       "%s: the address requires TLS, but the server does not offer it",
			       place);
	return err_set(e, rc == ERR_CLOSED ? ERR_UNREACHABLE : rc, "%s: %s", place, failed.text);
}

/* Uses the first host that can be reached. */
static int connect_any(struct mysql_link *l, const struct mysql_address *a, uint32_t timeout_ms,
		       struct err *e)
{
	struct err failed = {0};
	int rc = ERR_UNREACHABLE;

	for (size_t i = 0; i < a->url.hosts_n && rc == ERR_UNREACHABLE; i++)
		rc = try_connect(l, a, &a->url.hosts[i], timeout_ms, &failed);
	if (rc && e)
		*e = failed;
	return rc;
}

static void read_version(struct mysql_link *l)
{
	const char *info = maria.server_info(l->connection);
	const char *drover = info ? strstr(info, "-drover-") : NULL;

	l->arrays = info && strstr(info, "MariaDB");
	if (drover)
		snprintf(l->version, sizeof l->version, "drover %s", drover + 8);
	else if (info)
		snprintf(l->version, sizeof l->version, "%s %.*s", l->arrays ? "MariaDB" : "MySQL",
			 (int)strcspn(info, "-"), info);
}

static int set_session(struct mysql_link *l, uint32_t timeout_ms, struct err *e)
{
	char statement[100], **row;
	unsigned long *lengths;
	void *result;
	int rc = mysql_run(l, slice_str("SET time_zone = '+00:00', sql_mode = 'STRICT_ALL_TABLES'"),
			   e);

	if (rc)
		return rc;
	/* Makes a lock wait time out on the server before the client gives up, so that the
	 * statement is known to have failed. drover has a limit of its own. */
	snprintf(statement, sizeof statement, "SET innodb_lock_wait_timeout = %u",
		 timeout_ms < 2000 ? 1 : timeout_ms / 1000 - 1);
	mysql_run(l, slice_str(statement), NULL);
	rc = mysql_ask(l, slice_str("SELECT @@max_allowed_packet"), &result, e);
	if (rc)
		return rc;
	rc = mysql_next(l, result, &row, &lengths, e);
	if (rc == 0 && row && row[0])
		l->packet_bytes = strtoull(row[0], NULL, 10);
	maria.free_result(result);
	if (l->packet_bytes < 1024)
		l->packet_bytes = 1u << 20;
	return rc;
}

int mysql_link_connect(struct mysql_link *l, const struct mysql_address *a, uint32_t timeout_ms,
		       struct err *e)
{
	int rc = maria_load(e);

	*l = (struct mysql_link){0};
	if (rc == 0)
		rc = connect_any(l, a, timeout_ms, e);
	if (rc == 0)
		read_version(l);
	return rc;
}

int mysql_link_open(struct mysql_link *l, const struct connect_options *o,
		    const char *default_database, bool *ret_missing, struct err *e)
{
	struct mysql_address a;
	int rc = mysql_address_parse(&a, o, e);

	*l = (struct mysql_link){0};
	if (rc == 0) {
		rc = mysql_link_connect(l, &a, o->timeout_ms, e);
		snprintf(l->database, sizeof l->database, "%s",
			 a.url.path[0] ? a.url.path : default_database);
	}
	explicit_bzero(a.url.password, sizeof a.url.password);
	if (rc == 0)
		rc = set_session(l, o->timeout_ms, e);
	if (rc == 0) {
		rc = mysql_choose(l, l->database, e);
		*ret_missing = rc == ERR_NOT_FOUND;
		if (*ret_missing)
			rc = 0;
	}
	if (rc)
		mysql_link_close(l);
	return rc;
}

void mysql_link_close(struct mysql_link *l)
{
	if (!l->connection)
		return;
	maria.close(l->connection);
	l->connection = NULL;
}

void mysql_link_cut(struct mysql_link *l)
{
	/* Closing then resets the connection. Otherwise the server would wait for a minute until it
	 * can send the rest, and keep the table locked. */
	const struct linger at_once = {1, 0};
	int fd = maria.socket(l->connection);

	setsockopt(fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
	shutdown(fd, SHUT_RDWR);
}

int mysql_choose(struct mysql_link *l, const char *database, struct err *e)
{
	return maria.select_database(l->connection, database) ? mysql_error(l, NULL, e) : 0;
}

int mysql_run(struct mysql_link *l, struct slice statement, struct err *e)
{
	if (!l->connection)
		return err_set(e, ERR_CLOSED, "connection lost");
	return maria.query(l->connection, (const char *)statement.p, statement.n)
		       ? mysql_error(l, NULL, e)
		       : 0;
}

int mysql_ask(struct mysql_link *l, struct slice query, void **ret_result, struct err *e)
{
	int rc = mysql_run(l, query, e);

	if (rc)
		return rc;
	*ret_result = maria.use_result(l->connection);
	return *ret_result ? 0 : mysql_error(l, NULL, e);
}

int mysql_next(struct mysql_link *l, void *result, char ***ret_row, unsigned long **ret_lengths,
	       struct err *e)
{
	*ret_row = maria.fetch_row(result);
	if (*ret_row)
		*ret_lengths = maria.fetch_lengths(result);
	else if (maria.number(l->connection))
		return mysql_error(l, NULL, e);
	return 0;
}
