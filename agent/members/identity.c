#include "agent/members/identity.h"

#include "agent/members/identity_files.h"
#include "common/log.h"
#include "common/proto/value.h"
#include "common/proto/wire.h"
#include "agent/base/fatal.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#define WARN_MS 3600000

struct identity {
	const struct agent_conf *conf;
	pthread_mutex_t lock; /* guards the fields up to `founders` */
	struct incarnation now;
	uint64_t founder; /* this node's token, once it is recorded */
	bool has_row;
	unsigned founders_n;
	uint64_t founders[CONF_NODES_MAX + 1];
	/* Used by identity_save. */
	struct identity_label label;
	bool saved;
	struct timespec data_changed; /* of the data directory, when its parts were labelled */
	struct log_limit limit;
};

int identity_new(struct identity **ret_identity, const struct agent_conf *conf,
		 const struct environment *env, struct err *e)
{
	struct identity *id = calloc(1, sizeof *id);

	if (!id)
		return err_set(e, ERR_NOMEM, "no memory for the node's identity");
	int rc = conf->dir[0] ? identity_files_check(conf, &id->label, e) : 0;
	if (rc < 0) {
		free(id);
		return rc;
	}
	while (conf->dir[0] && id->label.token == 0)
		id->label.token = env->random(env->random_ctx);
	id->conf = conf;
	id->now = id->label.incarnation;
	pthread_mutex_init(&id->lock, NULL);
	*ret_identity = id;
	return 0;
}

struct incarnation identity_get(struct identity *id)
{
	pthread_mutex_lock(&id->lock);
	struct incarnation now = id->now;
	pthread_mutex_unlock(&id->lock);
	return now;
}

uint64_t identity_founder(struct identity *id)
{
	pthread_mutex_lock(&id->lock);
	uint64_t founder = id->now.id ? 0 : id->founder;
	pthread_mutex_unlock(&id->lock);
	return founder;
}

bool identity_is_stranger(struct identity *id, uint64_t founder)
{
	pthread_mutex_lock(&id->lock);
	bool stranger = founder != 0 && id->has_row;
	for (unsigned i = 0; i < id->founders_n; i++)
		stranger &= id->founders[i] != founder;
	pthread_mutex_unlock(&id->lock);
	return stranger;
}

void identity_put(struct buf *b, const struct incarnation *i)
{
	wire_varint(b, i->id);
	wire_varint(b, i->origin);
	wire_varint(b, i->generation);
}

struct incarnation identity_take(struct rd *r)
{
	struct incarnation i;

	i.id = rd_varint(r);
	i.origin = rd_varint(r);
	i.generation = rd_varint(r);
	if (!incarnation_is_valid(&i))
		r->bad = true;
	return i;
}

int identity_row(void *ctx, const struct value *v, unsigned n)
{
	struct identity *id = ctx;
	struct err e;

	if (n != 1 || v[0].type != VALUE_BLOB)
		return ERR_CORRUPT;
	struct rd r = rd_of(v[0].s);
	struct incarnation row = identity_take(&r), own = identity_get(id);
	if (!rd_ok(&r))
		return ERR_CORRUPT;
	if (incarnation_is_foreign(&row, &own)) {
		err_set(&e, ERR_REFUSED,
			"%s holds files of two clusters: group 0 belongs to incarnation %" PRIu64
			", the directory to %" PRIu64 ". Move the whole data directory away to let "
			"this node copy from the others",
			id->conf->data, row.id, own.id);
		agent_fatal("members", &e);
	}
	if (row.generation < own.generation)
		return 0;
	pthread_mutex_lock(&id->lock);
	id->now = row;
	id->has_row = true;
	for (id->founders_n = 0; rd_ok(&r) && rd_left(&r) > 0 && id->founders_n <= CONF_NODES_MAX;)
		id->founders[id->founders_n++] = rd_varint(&r);
	pthread_mutex_unlock(&id->lock);
	if (row.id != own.id)
		log_info("members", "the cluster's incarnation is %" PRIu64, row.id);
	return 0;
}

/* Have entries been added to the data directory or removed from it since the last call? */
static bool data_has_changed(struct identity *id)
{
	struct timespec before = id->data_changed;
	struct stat st;

	if (stat(id->conf->data, &st) < 0)
		return false;
	id->data_changed = st.st_mtim;
	return before.tv_sec != st.st_mtim.tv_sec || before.tv_nsec != st.st_mtim.tv_nsec;
}

bool identity_save(struct identity *id)
{
	struct incarnation now = identity_get(id);
	bool changed = now.id != id->label.incarnation.id;
	uint64_t left_out;
	struct err e;

	id->label.incarnation = now;
	id->label.founder &= now.id == 0;
	if (!id->conf->dir[0] || !(data_has_changed(id) || changed || !id->saved))
		return changed;
	id->saved = identity_files_write(id->conf, &id->label, &e) == 0;
	/* If the label cannot be saved, stop being a founder: a token that is announced only later
	 * might be missing from group 0's row of founders. */
	id->label.founder &= id->saved;
	pthread_mutex_lock(&id->lock);
	id->founder = id->label.founder ? id->label.token : 0;
	pthread_mutex_unlock(&id->lock);
	if (!id->saved && log_allowed_every(&id->limit, WARN_MS, &left_out))
		log_warn("members", "cannot record which cluster this node's data belongs to: %s",
			 e.text);
	return changed;
}

int identity_outvoted(const struct agent_conf *conf, uint64_t own, uint64_t theirs, unsigned others,
		      unsigned voters, struct err *e)
{
	char text[48] = "a cluster that has no incarnation id yet";

	if (others <= voters / 2)
		return 0;
	if (theirs)
		snprintf(text, sizeof text, "incarnation %" PRIu64, theirs);
	return err_set(e, ERR_REFUSED,
		       "%s belongs to another cluster (incarnation %" PRIu64
		       "): %u of the %u voters of %s run %s. Restore this node's own data, or move "
		       "the whole data directory away to let the node copy from the others; see "
		       "droverd(8), Incarnations",
		       conf->data, own, others, voters, conf->cluster_id, text);
}
