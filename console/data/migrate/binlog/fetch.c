#include "console/data/migrate/binlog/fetch.h"

#include "common/cond.h"
#include "common/proto/wire.h"
#include "common/thread.h"
#include "console/client/libmariadb.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <sys/socket.h>
#include <unistd.h>

#define SILENCE_MS 30000
#define BATCH_BYTES (1u << 20)
#define LOG_UNREADABLE 1236
#define STOP_AT_END 1 /* a flag of COM_BINLOG_DUMP */

struct binlog_fetch {
	struct remote remote;
	int socket; /* a duplicate: the library closes its own after an error */
	pthread_t thread;
	struct buf taken;
	struct rd unread; /* of `taken` */
	bool uses_large;

	pthread_mutex_t lock;
	pthread_cond_t changed;
	struct buf batch;   /* events, each after its length */
	struct slice large; /* follows the batch, and stays in the library's buffer */
	struct err error;   /* follows both */
	bool closing;
};

static int failed(struct remote *r, struct err *e)
{
	mysql_error(&r->link, NULL, e);
	/* The server has one number for all failures to read its log. */
	if (r->link.number == LOG_UNREADABLE && r->side->flavor == FLAVOR_MARIADB &&
	    strstr(maria.error(r->link.connection), "truncated in the middle of event"))
		e->code = ERR_CORRUPT;
	return remote_failed(r, e);
}

static int send_request(struct remote *r, const char *file, uint64_t offset, unsigned flags,
			struct err *e)
{
	void *request = maria.rpl_init(r->link.connection, MARIA_RPL_VERSION);

	/* Falls back to version 1 of the API, for libmariadb before 3.3.5. */
	if (!request && !(request = maria.rpl_init(r->link.connection, 1)))
		return err_set(e, ERR_UNSUPPORTED,
			       "this version of libmariadb cannot read a binary log");
	maria.rpl_set(request, MARIA_RPL_FILE, file, strlen(file));
	maria.rpl_set(request, MARIA_RPL_START,
		      (unsigned long)(offset > UINT32_MAX ? BINLOG_FIRST_OFFSET : offset));
	/* A server disconnects any other replica with the same number. */
	maria.rpl_set(request, MARIA_RPL_SERVER_ID, randombytes_random() | 1u << 31);
	maria.rpl_set(request, MARIA_RPL_FLAGS, flags);
	int rc = maria.rpl_open(request) ? failed(r, e) : 0;
	maria.rpl_close(request);
	return rc;
}

static int request_log(struct remote *r, struct source_position from, unsigned flags, struct err *e)
{
	struct remote_rows files;
	size_t i = 0;

	/* Events have no checksum only until the first format description, which sets the
	 * algorithm. */
	if (mysql_link_connect(&r->link, &r->side->address, SILENCE_MS, e) ||
	    remote_run(
		    r, e,
		    "SET @master_binlog_checksum = 'NONE', @source_binlog_checksum = 'NONE', "
		    "@master_heartbeat_period = 1000000000, @source_heartbeat_period = 1000000000, "
		    "@mariadb_slave_capability = 4, net_write_timeout = 86400") ||
	    remote_query(r, &files, e, "SHOW BINARY LOGS"))
		return e->code;
	while (i < files.n && binlog_file_number(remote_cell(&files, i, 0)) != from.file)
		i++;
	int rc = remote_number(&files, i, 1) < from.offset
			 ? err_set(e, ERR_REFUSED, "the log %s",
				   i == files.n ? "was purged or reset"
						: "was reset, or lost its end in a crash")
			 : send_request(r, remote_text(&files, i, 0), from.offset, flags, e);
	remote_rows_done(&files);
	return rc;
}

static int read_event(struct remote *r, struct slice *ret_event, struct err *e)
{
	struct maria_connection *connection = r->link.connection;
	unsigned long n = maria.read_packet(connection);

	if (n >= MARIA_PACKET_ERROR)
		return failed(r, e);
	if (n == 0 || connection->packet[0] != 0)
		return err_set(e, ERR_CLOSED, "%s has stopped sending its binary log",
			       r->side->name);
	*ret_event = slice_of(connection->packet + 1, n - 1);
	return 0;
}

int binlog_fetch_stamp(const struct side *server, struct source_position *at, struct err *e)
{
	struct remote r = {.side = server};
	struct slice event = {0};
	int rc = request_log(&r, *at, STOP_AT_END, e);

	for (int i = 0; i < 2 && rc == 0; i++)
		rc = read_event(&r, &event, e);
	if (rc == 0) {
		struct rd header = rd_of(event);
		at->stamp = rd_u32(&header);
	}
	remote_close(&r);
	return rc;
}

static void *read_ahead(void *ctx)
{
	struct binlog_fetch *f = ctx;
	struct err e = {0};

	for (bool ends = false; !ends;) {
		struct slice event = {0};
		int rc = read_event(&f->remote, &event, &e);

		pthread_mutex_lock(&f->lock);
		if (rc) {
			f->error = e;
		} else if (event.n < BATCH_BYTES && buf_reserve(&f->batch, 4 + event.n)) {
			wire_u32(&f->batch, (uint32_t)event.n);
			buf_append(&f->batch, event.p, event.n);
		} else {
			f->large = event;
		}
		pthread_cond_signal(&f->changed);
		while (!f->closing && (f->large.p || f->batch.len >= BATCH_BYTES))
			pthread_cond_wait(&f->changed, &f->lock);
		ends = rc || f->closing;
		pthread_mutex_unlock(&f->lock);
	}
	return NULL;
}

static void release(struct binlog_fetch *f)
{
	remote_close(&f->remote);
	if (f->socket >= 0)
		close(f->socket);
	buf_done(&f->taken);
	buf_done(&f->batch);
	pthread_cond_destroy(&f->changed);
	pthread_mutex_destroy(&f->lock);
	free(f);
}

int binlog_fetch_open(const struct side *server, struct source_position from,
		      struct binlog_fetch **ret_fetch, struct err *e)
{
	struct binlog_fetch *f = malloc(sizeof *f);

	if (!f)
		return err_set(e, ERR_NOMEM, "no memory to read the binary log");
	*f = (struct binlog_fetch){.remote.side = server, .socket = -1};
	buf_init(&f->taken, 3 * BATCH_BYTES);
	buf_init(&f->batch, 3 * BATCH_BYTES);
	pthread_mutex_init(&f->lock, NULL);
	cond_init_monotonic(&f->changed);
	int rc = request_log(&f->remote, from, 0, e);
	if (rc == 0 &&
	    (f->socket = fcntl(maria.socket(f->remote.link.connection), F_DUPFD_CLOEXEC, 0)) < 0)
		rc = err_sys(e, ERR_IO, errno, "cannot read the binary log");
	if (rc == 0)
		rc = thread_spawn(&f->thread, "binlog", read_ahead, f, e);
	if (rc)
		release(f);
	else
		*ret_fetch = f;
	return rc;
}

void binlog_fetch_close(struct binlog_fetch *f)
{
	if (!f)
		return;
	pthread_mutex_lock(&f->lock);
	f->closing = true;
	pthread_cond_signal(&f->changed);
	pthread_mutex_unlock(&f->lock);
	shutdown(f->socket, SHUT_RD);
	pthread_join(f->thread, NULL);
	release(f);
}

static int take(struct binlog_fetch *f, uint64_t until_ms, struct slice *ret_large, struct err *e)
{
	if (f->uses_large) {
		f->uses_large = false;
		f->large.p = NULL;
		pthread_cond_signal(&f->changed);
	}
	while (!f->batch.len && !f->large.p && !f->error.code) {
		if (cond_wait_until_ms(&f->changed, &f->lock, until_ms))
			return 0;
	}
	if (f->batch.len) {
		struct buf used = f->taken;
		f->taken = f->batch;
		f->batch = used;
		buf_clear(&f->batch);
		f->unread = rd_of(buf_slice(&f->taken));
		pthread_cond_signal(&f->changed);
	} else if (f->large.p) {
		f->uses_large = true;
		*ret_large = f->large;
	} else {
		*e = f->error;
		return e->code;
	}
	return 0;
}

int binlog_fetch_next(struct binlog_fetch *f, uint64_t until_ms, struct slice *ret_event,
		      struct err *e)
{
	int rc = 0;

	*ret_event = slice_of(NULL, 0);
	if (!rd_left(&f->unread)) {
		pthread_mutex_lock(&f->lock);
		rc = take(f, until_ms, ret_event, e);
		pthread_mutex_unlock(&f->lock);
	}
	if (rd_left(&f->unread))
		*ret_event = rd_take(&f->unread, rd_u32(&f->unread));
	return rc;
}
