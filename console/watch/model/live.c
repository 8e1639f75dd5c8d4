#include "console/watch/model/live.h"

#include "common/clock.h"
#include "common/log_search.h"
#include "console/cluster/cluster.h"
#include "console/cluster/logs/log_stream.h"
#include "console/cluster/members.h"
#include "console/cluster/control/control.h"
#include "console/watch/model/container_watch.h"
#include "console/watch/model/load_watch.h"
#include "console/watch/model/mailbox.h"
#include "console/watch/model/newest.h"
#include "console/text/display.h"
#include "console/cli/cli.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define LOOK_MS 200
#define FILE_MS 1000 /* interval for reading changes of cluster.ini */
#define LAST_LINES 200
#define LINES_AT_ONCE 500 /* lines read from files before the caller continues */
#define SILENT_MS 3000	  /* a running process counts as unreachable after this time */
#define QUIET_MS 1500	  /* a container that reports nothing for so long is looked at */
#define SECOND_BYTES 19	  /* of a timestamp without its fraction */
#define RECORDS_MAX 100	  /* event records awaiting their log lines; then all are dropped */

/* Labels of texts in the mailbox. */
enum { OF_STATUS, OF_PULSE, OF_LOG, OF_ENTRY, OF_LOAD, OF_RECORD };

struct live_node {
	struct live *live;
	const struct conf_node *conf;
	struct rpc_conn *conn; /* NULL: the node was removed, or its address is invalid */
	/* The state that was reported last, or will be next. */
	enum node_state state;
	pid_t pid;
	char why[160];
	bool cut_off;
	bool looked;
	bool has_news;
	uint64_t silent_ms;	      /* time since which it should have answered, but did not */
	uint64_t reported_ms;	      /* time of its last report */
	struct control_look over_ssh; /* valid if `probed` */
	bool silent, probed;
	json_t *records; /* of events whose lines have not arrived yet, by line */
	/* Written by the network's threads, so protected by live's lock: */
	bool heard; /* the first attempt to connect has succeeded or failed */
	bool up;
	char lost[160];
};

struct live {
	struct hub *hub;
	struct cluster_conf *conf; /* a copy, because commands may change that of cli */
	struct timespec conf_time;
	struct model_mailbox *mailbox;
	struct log_stream *logs;
	struct log_record line; /* the next line, if has_line */
	bool has_line;
	unsigned lines;			    /* lines returned since the caller's last turn */
	struct container_watch *containers; /* NULL: there are none */
	struct load_watch *loads;	    /* NULL: no memory */
	struct newest *newest;
	bool wants_entries;
	json_int_t members_index;
	bool has_cluster_news;
	uint64_t opened_ms;
	uint64_t look_ms, file_ms; /* time of the next check */
	pthread_mutex_t lock;
	uint32_t nodes_n;
	struct live_node nodes[CONF_NODES_MAX]; /* in the order of conf */
};

/* The following three functions are called on the network's threads. */

static void on_state(void *ctx, struct rpc_conn *c, bool up, const struct err *why)
{
	struct live_node *node = ctx;

	(void)c;
	pthread_mutex_lock(&node->live->lock);
	node->heard = true;
	node->up = up;
	snprintf(node->lost, sizeof node->lost, "%.159s", why ? why->text : "");
	pthread_mutex_unlock(&node->live->lock);
}

static void on_status(void *ctx, const char *topic, uint64_t number, struct slice item)
{
	struct live_node *node = ctx;

	(void)number;
	mailbox_put(node->live->mailbox, node->conf->id, topic[0] == 'p' ? OF_PULSE : OF_STATUS,
		    item);
}

static void on_log(void *ctx, const char *topic, uint64_t number, struct slice item)
{
	struct live_node *node = ctx;

	(void)number;
	mailbox_put(node->live->mailbox, node->conf->id,
		    strcmp(topic, "log") == 0 ? OF_LOG : OF_RECORD, item);
}

static void connect_node(struct live_node *node)
{
	struct link_identity who = {
		.kind = LINK_NODE, .role = LINK_ROLE_NODE, .node_id = node->conf->id};
	struct err e = {0};

	memcpy(who.key, node->conf->key, sizeof who.key);
	int rc = rpc_conn_new(&node->conn, node->live->hub, node->conf->rpc, &who, on_state, node,
			      &e);
	if (rc) {
		on_state(node, NULL, false, &e);
		return;
	}
	/* An older agent that does not know a topic sends nothing for it. If memory runs out, only
	 * the process's state is shown. */
	rpc_subscribe(node->conn, "stats", on_status, node, NULL);
	rpc_subscribe(node->conn, "pulse", on_status, node, NULL);
	if (conf_is_here(node->conf))
		return;
	rpc_subscribe(node->conn, "log_records", on_log, node, NULL);
	rpc_subscribe(node->conn, "log", on_log, node, NULL);
}

static void disconnect_node(struct live_node *node)
{
	if (node->live->newest)
		newest_forget(node->live->newest, node->conn);
	rpc_conn_free(node->conn);
	node->conn = NULL;
}

/* Connects to new nodes and disconnects from those that were removed. */
static void follow_members(struct live *l)
{
	for (uint32_t i = 0; i < l->conf->nodes_n; i++) {
		struct live_node *node = &l->nodes[i];
		if (i == l->nodes_n) {
			*node = (struct live_node){.live = l,
						   .conf = &l->conf->nodes[i],
						   .silent_ms = clock_mono_ms(),
						   .records = json_object()};
			l->nodes_n++;
		}
		if (node->conf->removed && node->conn)
			disconnect_node(node);
		else if (!node->conf->removed && !node->conn)
			connect_node(node);
	}
	l->has_cluster_news = true;
}

static struct live_node *node_by_id(struct live *l, uint32_t id)
{
	for (uint32_t i = 0; i < l->nodes_n; i++) {
		if (l->nodes[i].conf->id == id)
			return &l->nodes[i];
	}
	return NULL;
}

/* Updates a known node's directory and addresses from the file. */
static void take_place(struct live_node *node, const struct conf_node *from)
{
	struct conf_node *to = (struct conf_node *)(uintptr_t)node->conf;

	if (node->conn && strcmp(to->rpc, from->rpc) != 0)
		disconnect_node(node);
	to->control = from->control;
	memcpy(to->dir, from->dir, sizeof to->dir);
	memcpy(to->peer, from->peer, sizeof to->peer);
	memcpy(to->rpc, from->rpc, sizeof to->rpc);
}

static void read_file(struct live *l)
{
	struct cluster_conf *now;
	struct stat st;

	if (stat(l->conf->path, &st) || (st.st_mtim.tv_sec == l->conf_time.tv_sec &&
					 st.st_mtim.tv_nsec == l->conf_time.tv_nsec))
		return;
	now = malloc(sizeof *now);
	/* A file that is being written is read again after its next change. */
	if (now && cluster_conf_load(l->conf->path, now, NULL) == 0 &&
	    strcmp(now->id, l->conf->id) == 0) {
		for (uint32_t i = 0; i < now->nodes_n; i++) {
			struct live_node *node = node_by_id(l, now->nodes[i].id);
			if (node)
				take_place(node, &now->nodes[i]);
			else if (l->conf->nodes_n < CONF_NODES_MAX)
				l->conf->nodes[l->conf->nodes_n++] = now->nodes[i];
		}
		follow_members(l);
	}
	free(now);
	l->conf_time = st.st_mtim;
}

static void see(struct live_node *node, enum node_state state, pid_t pid, const char *why)
{
	if (node->looked && node->state == state && node->pid == pid && strcmp(node->why, why) == 0)
		return;
	node->looked = node->has_news = true;
	node->state = state;
	node->pid = pid;
	snprintf(node->why, sizeof node->why, "%s", why);
}

/* While a container's agent reports, its engine need not be asked. */
static void look_at_container(struct live_node *node, uint64_t now_ms, const char *lost)
{
	struct live *l = node->live;
	struct control_look look;

	node->cut_off = false;
	if (now_ms - node->reported_ms < QUIET_MS) {
		see(node, NODE_UP, 0, "");
		return;
	}
	if (!l->containers)
		l->containers = container_watch_new();
	container_watch_look(l->containers, node->conf, &look);
	node->cut_off = look.lacks == CONTROL_LACKS_NETWORK;
	if (look.state == CONTROL_DOWN)
		see(node, NODE_DOWN, 0, "");
	else if (look.state == CONTROL_PAUSED)
		see(node, NODE_PAUSED, look.pid, "");
	else if (node->cut_off)
		see(node, NODE_UNREACHABLE, 0, "disconnected from its network; heal reconnects it");
	else if (look.state == CONTROL_RUNNING || lost[0])
		see(node, NODE_UNREACHABLE, 0, lost);
	if (node->conn)
		rpc_conn_nudge(node->conn);
}

/* Only while a node is silent does the caller look at it over ssh (live_probed). Returns false if
 * that has shown nothing yet. */
static bool look_over_ssh(struct live_node *node, uint64_t now_ms, bool up, const char *lost)
{
	const struct control_look *look = &node->over_ssh;

	node->silent = up && node->reported_ms
			       ? now_ms - node->reported_ms >= QUIET_MS
			       : lost[0] || now_ms - node->live->opened_ms >= QUIET_MS;
	node->probed &= node->silent;
	if (!node->probed)
		return false;
	if (look->state == CONTROL_DOWN)
		see(node, NODE_DOWN, 0, "");
	else if (look->state == CONTROL_PAUSED)
		see(node, NODE_PAUSED, look->pid, "");
	else
		see(node, NODE_UNREACHABLE, 0,
		    look->lacks == CONTROL_LACKS_HOST ? "its host does not respond" : lost);
	if (node->conn && look->state == CONTROL_RUNNING)
		rpc_conn_nudge(node->conn);
	return true;
}

static void look_at(struct live_node *node, uint64_t now_ms)
{
	struct control_look look = {.state = CONTROL_UNKNOWN};
	char lost[sizeof node->lost];

	pthread_mutex_lock(&node->live->lock);
	bool heard = node->heard, up = node->up;
	memcpy(lost, node->lost, sizeof lost);
	pthread_mutex_unlock(&node->live->lock);
	if (node->conf->control == CONF_CONTROL_CONTAINER) {
		look_at_container(node, now_ms, lost);
		return;
	}
	if (node->conf->control == CONF_CONTROL_SSH && look_over_ssh(node, now_ms, up, lost))
		return;
	if (node->conf->control == CONF_CONTROL_LOCAL)
		control_of(node->conf)->look(node->conf, &look);
	if (look.state != CONTROL_RUNNING || up)
		node->silent_ms = now_ms;
	switch (look.state) {
	case CONTROL_UNKNOWN:
		if (heard)
			see(node, up ? NODE_UP : NODE_UNREACHABLE, 0, lost);
		break;
	case CONTROL_DOWN:
		see(node, NODE_DOWN, 0, "");
		break;
	case CONTROL_PAUSED:
		see(node, NODE_PAUSED, look.pid, "");
		break;
	case CONTROL_RUNNING:
		/* A process without a pid is about to end. */
		if (!look.pid)
			break;
		if (!up && node->conn)
			rpc_conn_nudge(node->conn);
		if (now_ms - node->silent_ms < SILENT_MS)
			see(node, NODE_UP, look.pid, "");
		else
			see(node, NODE_UNREACHABLE, look.pid, lost);
		break;
	}
}

static json_t *look_of(const struct live_node *node)
{
	json_t *o = json_pack("{s:s}", "state", node_state_name(node->state));

	if (node->pid)
		json_object_set_new(o, "pid", json_integer(node->pid));
	if (node->why[0])
		json_object_set_new(o, "why", json_string(node->why));
	if (node->probed && node->over_ssh.lacks == CONTROL_LACKS_HOST)
		json_object_set_new(o, "no_host", json_true());
	if (node->cut_off)
		json_object_set_new(o, "cut_off", json_true());
	return o;
}

static void open_logs(struct live *l)
{
	const struct control_log all = {.lines = UINT64_MAX};

	for (uint32_t i = 0; i < l->conf->nodes_n; i++) {
		const struct conf_node *node = &l->conf->nodes[i];
		int fd;
		if (conf_is_here(node) && control_of(node)->open_log(node, &all, &fd, NULL) == 0)
			log_stream_add(l->logs, node, fd, LAST_LINES, NULL);
	}
}

static void look_at_logs(struct live *l)
{
	/* Not while a line is pending: its text belongs to a file that renewing may close. */
	if (l->has_line)
		return;
	for (uint32_t i = 0; i < l->conf->nodes_n; i++)
		log_stream_renew(l->logs, &l->conf->nodes[i]);
	l->has_line = log_stream_next(l->logs, true, &l->line);
}

/* Moves the line's record, if there is one, from `records` to the result. */
static json_t *line_of(const char *text, size_t n, json_t *records)
{
	json_t *of = json_pack("{s:o}", "line", json_text(slice_of(text, n)));
	const char *line = json_field_text(of, "line");

	json_object_set(of, "event", json_object_get(records, line));
	json_object_del(records, line);
	return of;
}

static json_t *line_of_file(const struct log_record *r)
{
	/* Threads may write their records slightly out of order, so search the whole second. */
	json_t *query =
		r->is_event ? json_pack("{s:s#,s:s,s:[o]}", "since", r->when, SECOND_BYTES, "until",
					r->when, "words", json_text(slice_str(r->text)))
			    : NULL;
	json_t *records = query ? log_search_records(query, r->node->dir) : NULL;
	json_t *of = line_of(r->line, strlen(r->line), records);

	json_decref(records);
	json_decref(query);
	return of;
}

static bool next_line(struct live *l, struct news *ret_news)
{
	if (!l->has_line || l->lines == LINES_AT_ONCE)
		return false;
	l->lines++;
	*ret_news = (struct news){.at_us = clock_steady_us(),
				  .node = l->line.node->id,
				  .kind = NEWS_LOG,
				  .of = line_of_file(&l->line)};
	l->has_line = log_stream_next(l->logs, true, &l->line);
	return true;
}

static void tell_newest(struct live *l, const struct live_node *node, const json_t *status)
{
	const json_t *groups = json_object_get(status, "groups");

	/* Replicas are not asked for entries, because their logs may be filtered. */
	if (!l->wants_entries || !node->conn || node->conf->role == CONF_REPLICA)
		return;
	for (size_t i = 0; i < json_array_size(groups); i++) {
		const json_t *g = json_array_get(groups, i);
		newest_report(l->newest, node->conn, (uint32_t)json_field_int(g, "group"),
			      strcmp(json_field_text(g, "role"), "leader") == 0,
			      (uint64_t)json_field_int(g, "committed"));
	}
}

static void learn(struct live *l, struct live_node *node, const json_t *status)
{
	json_int_t members = json_field_int(status, "members_index");

	tell_newest(l, node, status);
	if (members <= l->members_index)
		return;
	l->members_index = members;
	if (members_merge(l->conf, json_object_get(status, "members")))
		follow_members(l);
}

static bool read_letter(struct live *l, const struct letter *letter, struct news *ret_news)
{
	static const enum news_kind kinds[] = {NEWS_STATUS, NEWS_STATUS, NEWS_LOG,
					       NEWS_ENTRY,  NEWS_LOAD,	 NEWS_LOG};
	struct live_node *node = letter->node ? node_by_id(l, letter->node) : NULL;
	enum news_kind kind = kinds[letter->label];
	json_t *of;

	/* The node was removed meanwhile, or its log is read from the file. */
	if (node && (node->conf->removed || (kind == NEWS_LOG && conf_is_here(node->conf))))
		return false;
	if (node && letter->label == OF_RECORD) {
		if (json_object_size(node->records) == RECORDS_MAX)
			json_object_clear(node->records);
		log_search_add_record(node->records, slice_of(letter->text, letter->size_bytes));
		return false;
	}
	if (kind == NEWS_LOG)
		of = line_of(letter->text, letter->size_bytes, node ? node->records : NULL);
	else
		of = json_loadb(letter->text, letter->size_bytes, 0, NULL);
	if (!json_is_object(of)) {
		json_decref(of);
		return false;
	}
	if (node && kind == NEWS_STATUS) {
		node->reported_ms = clock_mono_ms();
		learn(l, node, of);
	}
	*ret_news = (struct news){letter->at_us, letter->node, kind, of};
	return true;
}

static bool next_letter(struct live *l, struct news *ret_news)
{
	struct letter *letter;
	bool is_news = false;

	while (!is_news && (letter = mailbox_take(l->mailbox))) {
		is_news = read_letter(l, letter, ret_news);
		free(letter);
	}
	return is_news;
}

static bool next_look(struct live *l, struct news *ret_news)
{
	struct news r = {.at_us = clock_steady_us()};

	if (l->has_cluster_news) {
		l->has_cluster_news = false;
		r.kind = NEWS_CLUSTER;
		r.of = news_cluster(l->conf);
		*ret_news = r;
		return true;
	}
	for (uint32_t i = 0; i < l->nodes_n; i++) {
		struct live_node *node = &l->nodes[i];
		if (!node->has_news)
			continue;
		node->has_news = false;
		r.node = node->conf->id;
		r.kind = NEWS_LOOK;
		r.of = look_of(node);
		*ret_news = r;
		return true;
	}
	return false;
}

bool live_next(struct live *l, struct news *ret_news)
{
	do {
		if (next_look(l, ret_news) || next_letter(l, ret_news) || next_line(l, ret_news))
			return true;
		if (l->has_line) {
			/* After LINES_AT_ONCE lines, yield to the caller and wake it again. */
			l->lines = 0;
			mailbox_ring(l->mailbox);
			return false;
		}
	} while (!mailbox_rest(l->mailbox));
	l->lines = 0;
	return false;
}

uint32_t live_tick(struct live *l)
{
	uint64_t now_ms = clock_mono_ms();
	bool has_news = l->has_cluster_news;

	if (now_ms < l->look_ms)
		return (uint32_t)(l->look_ms - now_ms);
	l->look_ms = now_ms + LOOK_MS;
	if (now_ms >= l->file_ms) {
		l->file_ms = now_ms + FILE_MS;
		read_file(l);
	}
	for (uint32_t i = 0; i < l->nodes_n; i++) {
		if (!l->nodes[i].conf->removed)
			look_at(&l->nodes[i], now_ms);
		has_news |= l->nodes[i].has_news;
	}
	look_at_logs(l);
	if (l->wants_entries)
		newest_ask(l->newest);
	if (has_news || l->has_line)
		mailbox_ring(l->mailbox);
	return LOOK_MS;
}

size_t live_silent(const struct live *l, const char **ret_names)
{
	size_t n = 0;

	for (uint32_t i = 0; i < l->nodes_n; i++)
		if (l->nodes[i].silent && !l->nodes[i].conf->removed)
			ret_names[n++] = l->nodes[i].conf->name;
	return n;
}

void live_probed(struct live *l, const struct news *look)
{
	struct live_node *node = node_by_id(l, look->node);

	if (!node)
		return;
	node->probed = true;
	node->over_ssh = (struct control_look){json_field_count32(look->of, "state"),
					       (pid_t)json_field_count32(look->of, "pid"),
					       json_field_count32(look->of, "lacks")};
}

int live_fd(const struct live *l)
{
	return mailbox_fd(l->mailbox);
}

void live_want_entries(struct live *l, bool wanted)
{
	/* If there is no thread or memory, no entries are shown. The next call tries again. */
	if (wanted && !l->newest)
		newest_new(&l->newest, l->mailbox, OF_ENTRY, l->conf->shards + 1, NULL);
	l->wants_entries = wanted && l->newest;
}

int live_new(struct live **ret_live, struct cli *cli, struct err *e)
{
	struct log_filter all = {.least = LOG_DEBUG};

	if (cli_connect(cli)) {
		*e = cli->err;
		return e->code;
	}
	struct live *l = calloc(1, sizeof *l);
	if (!l)
		return err_set(e, ERR_NOMEM, "no memory to watch the cluster");
	pthread_mutex_init(&l->lock, NULL);
	l->opened_ms = clock_mono_ms();
	l->hub = cli->hub;
	l->conf = malloc(sizeof *l->conf);
	l->logs = log_stream_new(&all);
	int rc = l->conf && l->logs ? mailbox_new(&l->mailbox, e)
				    : err_set(e, ERR_NOMEM, "no memory to watch the cluster");
	if (rc) {
		live_free(l);
		return rc;
	}
	*l->conf = *cli->conf;
	l->loads = load_watch_new(l->mailbox, OF_LOAD);
	open_logs(l);
	follow_members(l);
	live_tick(l);
	*ret_live = l;
	return 0;
}

void live_free(struct live *l)
{
	if (!l)
		return;
	for (uint32_t i = 0; i < l->nodes_n; i++) {
		rpc_conn_free(l->nodes[i].conn);
		json_decref(l->nodes[i].records);
	}
	container_watch_free(l->containers);
	load_watch_free(l->loads);
	newest_free(l->newest);
	mailbox_free(l->mailbox);
	log_stream_free(l->logs);
	free(l->conf);
	pthread_mutex_destroy(&l->lock);
	free(l);
}
