#include "agent/members/features.h"

#include "agent/base/fatal.h"
#include "agent/base/problems.h"
#include "agent/members/announcement.h"
#include "agent/members/features_note.h"
#include "agent/members/identity.h"
#include "agent/members/member_list.h"
#include "agent/members/sqlite_versions.h"
#include "agent/net/peers.h"
#include "agent/store/derived/libraries.h"
#include "common/log.h"
#include "common/proto/value.h"
#include "common/version.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#define TELL_MS 60000
#define HOLDS_MS 5000 /* problems are reported again every second */

static const unsigned levels[FEATURES_END] = {
	[FEATURE_ANNOUNCED] = 2,
	[FEATURE_FS] = 2,
	[FEATURE_MYSQL_FUNCTIONS] = 2,
	[FEATURE_INCARNATION] = 3,
	[FEATURE_PRIVILEGES] = 3,
	[FEATURE_ZONE_RULES] = 3,
	[FEATURE_READ_LOCK] = 3,
	[FEATURE_ISOLATION] = 3,
	[FEATURE_FS_SHARING] = 3,
	[FEATURE_SETTINGS] = 3,
	[FEATURE_BACKUP] = 3,
	[FEATURE_MYSQL_FORMAT_2] = 3,
	[FEATURE_STATISTICS] = 3,
	[FEATURE_ONLINE] = 3,
	[FEATURE_NAMESPACE_OPTIONS] = 3,
	[FEATURE_PLACEMENT] = 3,
	[FEATURE_SQLITE_VERSIONS] = 4,
	[FEATURE_DUPLICATE_LOCKS] = 4,
	[FEATURE_TYPED_REQUESTS] = 4,
	[FEATURE_LEASE] = 4,
	[FEATURE_PROXY] = 4,
	[FEATURE_APPLICATIONS] = 4,
	[FEATURE_MERGE_FORMAT_2] = 4,
	[FEATURE_OPERATIONS] = 4,
	[FEATURE_CORRECTIONS] = 5,
	[FEATURE_MERGE_FORMAT_3] = 5,
	[FEATURE_PLANNED_NAMESPACE] = 5,
	[FEATURE_CHECKSUMS] = 5,
	[FEATURE_GLOBAL_VARIABLES] = 5,
	[FEATURE_SECOND_PASSWORD] = 5,
	[FEATURE_ID_RANGES] = 5,
	[FEATURE_REPLAY] = 5,
	[FEATURE_DEFAULT_CLIENTS] = 5,
	[FEATURE_EFFECTS] = 5,
	[FEATURE_OPTIONAL_ITEMS] = 5,
};

struct features {
	struct features_options o;
	struct peers *peers;
	atomic_uint level;
	atomic_uint
		agreed; /* committed in group 0, perhaps not recorded in the data directory yet */
	uint64_t libraries; /* this node's fingerprint */
	atomic_bool mixed_libraries;
	struct sqlite_versions *sqlite;
	/* For each row of the member list: what was logged last, and when it may be repeated. */
	struct logged {
		enum announcement_verdict verdict;
		uint64_t again_ms;
	} logged[CONF_NODES_MAX];
	pthread_mutex_t lock; /* guards the fields below */
	char waits_for[FEATURES_WAITS_MAX];
	struct announced_fitness fitness;
	size_t said_n;
	struct {
		uint32_t id;
		struct announcement said;
	} said[CONF_NODES_MAX];
};

bool features_on(const struct features *f, enum feature feature)
{
	return features_level(f) >= levels[feature];
}

unsigned features_level_of(enum feature feature)
{
	return levels[feature];
}

unsigned features_level(const struct features *f)
{
	return atomic_load_explicit(&f->level, memory_order_acquire);
}

const atomic_bool *features_mixed_libraries(const struct features *f)
{
	return &f->mixed_libraries;
}

struct sqlite_versions *features_sqlite(const struct features *f)
{
	return f->sqlite;
}

int features_new(struct features **ret_features, const struct features_options *o, struct err *e)
{
	struct features *f = calloc(1, sizeof *f);
	unsigned noted = 0;

	if (!f)
		return err_set(e, ERR_NOMEM, "no memory for the feature level");
	int rc = features_note_read(o->conf, o->env->disk, &noted, e);
	if (rc == 0 && noted > VERSION_FEATURES)
		rc = err_set(e, ERR_UNSUPPORTED,
			     "%s belongs to a cluster at feature level %u, but this "
			     "droverd " DROVER_VERSION
			     " supports only levels up to %d. Nothing was changed. Run the "
			     "previous version of this node, or a later one",
			     o->conf->data, noted, VERSION_FEATURES);
	if (rc == 0 && !(f->sqlite = sqlite_versions_new(o->members, o->conf->id)))
		rc = err_set(e, ERR_NOMEM, "no memory for the members' SQLite versions");
	if (rc < 0) {
		free(f);
		return rc;
	}
	f->o = *o;
	f->libraries = libraries_fingerprint();
	pthread_mutex_init(&f->lock, NULL);
	if (o->env->features > noted)
		noted = o->env->features;
	atomic_store(&f->level, noted > VERSION_FEATURES_FIRST ? noted : VERSION_FEATURES_FIRST);
	atomic_store(&f->agreed, atomic_load(&f->level));
	*ret_features = f;
	return 0;
}

void features_peers(struct features *f, struct peers *peers)
{
	f->peers = peers;
	peers_require(peers, features_level(f));
}

void features_agreed(struct features *f, unsigned level)
{
	unsigned before = atomic_load(&f->agreed);

	while (level > before && !atomic_compare_exchange_weak(&f->agreed, &before, level))
		;
}

int features_row(void *ctx, const struct value *v, unsigned n)
{
	if (n != 1 || v[0].type != VALUE_BLOB || v[0].s.n != 1)
		return ERR_CORRUPT;
	features_agreed(ctx, v[0].s.p[0]);
	return 0;
}

/* Applies the level that group 0 has agreed on, after recording it in the data directory. */
static void take_effect(struct features *f)
{
	static struct log_limit limit;
	unsigned agreed = atomic_load(&f->agreed);
	uint64_t left_out;
	struct err e;

	if (agreed <= atomic_load(&f->level))
		return;
	if (agreed > VERSION_FEATURES) {
		err_set(&e, ERR_UNSUPPORTED,
			"the cluster is at feature level %u, but this droverd " DROVER_VERSION
			" supports only levels up to %d; upgrade this node",
			agreed, VERSION_FEATURES);
		agent_fatal("members", &e);
	}
	if (features_note_write(f->o.conf, f->o.env->disk, agreed, &e) < 0) {
		if (log_allowed_every(&limit, TELL_MS, &left_out))
			log_warn("members", "cannot enable feature level %u yet: %s", agreed,
				 e.text);
		return;
	}
	atomic_store_explicit(&f->level, agreed, memory_order_release);
	peers_require(f->peers, agreed);
	log_info("members",
		 "the cluster is at feature level %u now: all members run drover %s or later, and "
		 "older versions can no longer join",
		 agreed, announcement_since(agreed));
}

/* --- announcements of others --- */

static struct announcement own(const struct features *f)
{
	return (struct announcement){
		.understands = VERSION_FEATURES,
		.level = features_level(f),
		.version = DROVER_VERSION,
		.incarnation = identity_get(f->o.identity),
		.founder = identity_founder(f->o.identity),
		.libraries = f->libraries,
		.sqlite = sqlite_versions_of(f->sqlite, f->o.conf->id),
		.settings = {[ANNOUNCED_SHARDS] = f->o.conf->shards,
			     [ANNOUNCED_SESSIONS] = f->o.conf->sessions},
	};
}

static bool has_other_libraries(const struct features *f, const struct announcement *theirs)
{
	return theirs->libraries && theirs->libraries != f->libraries;
}

void features_announce(struct features *f, struct buf *b)
{
	struct announcement a = own(f);

	pthread_mutex_lock(&f->lock);
	a.fitness = f->fitness;
	pthread_mutex_unlock(&f->lock);
	announcement_put(b, &a);
}

bool features_set_fitness(struct features *f, const struct announced_fitness *fitness)
{
	pthread_mutex_lock(&f->lock);
	bool changed = memcmp(&f->fitness, fitness, sizeof *fitness) != 0;
	f->fitness = *fitness;
	pthread_mutex_unlock(&f->lock);
	return changed;
}

unsigned features_announced(struct features *f, uint32_t peer, struct slice body)
{
	struct announcement mine = own(f), theirs;
	size_t at = 0;

	/* An unreadable announcement comes from an unknown version. */
	if (!announcement_get(&theirs, body))
		return 0;
	theirs.stranger = identity_is_stranger(f->o.identity, theirs.founder);
	sqlite_versions_heard(f->sqlite, peer, theirs.sqlite);
	if (has_other_libraries(f, &theirs))
		atomic_store(&f->mixed_libraries, true);
	pthread_mutex_lock(&f->lock);
	while (at < f->said_n && f->said[at].id != peer)
		at++;
	if (at < CONF_NODES_MAX) {
		f->said_n += at == f->said_n;
		f->said[at].id = peer;
		f->said[at].said = theirs;
	}
	pthread_mutex_unlock(&f->lock);
	return announcement_judge(&mine, &theirs, "", NULL, NULL, 0) <= ANNOUNCED_APART
		       ? 0
		       : theirs.understands;
}

void features_put_founders(struct features *f, struct buf *b)
{
	uint64_t self = identity_founder(f->o.identity);

	if (self)
		wire_varint(b, self);
	pthread_mutex_lock(&f->lock);
	for (size_t i = 0; i < f->said_n; i++) {
		if (f->said[i].said.founder)
			wire_varint(b, f->said[i].said.founder);
	}
	pthread_mutex_unlock(&f->lock);
}

/* A peer that announces nothing now may have announced something before it was downgraded. */
static struct announcement said_by(struct features *f, uint32_t id, unsigned standing)
{
	struct announcement a = {.understands = VERSION_FEATURES_FIRST,
				 .level = VERSION_FEATURES_FIRST};

	snprintf(a.version, sizeof a.version, "%s", announcement_since(VERSION_FEATURES_FIRST));
	pthread_mutex_lock(&f->lock);
	for (size_t i = 0; i < f->said_n && standing != PEER_STANDING_SILENT; i++) {
		if (f->said[i].id == id)
			a = f->said[i].said;
	}
	pthread_mutex_unlock(&f->lock);
	return a;
}

struct announced_fitness features_fitness_of(struct features *f, uint32_t id)
{
	return said_by(f, id, VERSION_FEATURES).fitness;
}

static void judge_peer(struct features *f, const struct member_row *row, unsigned standing,
		       uint64_t now_ms, struct logged *logged)
{
	static const enum problem_kind kinds[] = {
		[ANNOUNCED_SELF_OLD] = PROBLEM_INCOMPATIBLE,
		[ANNOUNCED_PEER_OLD] = PROBLEM_INCOMPATIBLE,
		[ANNOUNCED_FOREIGN] = PROBLEM_INCOMPATIBLE,
		[ANNOUNCED_APART] = PROBLEM_SETTING,
		[ANNOUNCED_DIFFERS] = PROBLEM_SETTING,
		[ANNOUNCED_MIXED] = PROBLEM_VERSION,
	};
	struct announcement mine = own(f), theirs = said_by(f, row->id, standing);
	char detail[PROBLEM_TEXT_MAX], remedy[PROBLEM_TEXT_MAX];
	enum announcement_verdict v =
		announcement_judge(&mine, &theirs, row->name, detail, remedy, sizeof detail);

	if (v == ANNOUNCED_SAME)
		return;
	problem_found(f->o.problems, kinds[v], v == ANNOUNCED_SELF_OLD ? 0 : row->id, HOLDS_MS,
		      remedy, "%s", detail);
	if (v == ANNOUNCED_MIXED || (v == logged->verdict && now_ms < logged->again_ms))
		return;
	*logged = (struct logged){v, now_ms + TELL_MS};
	log_warn("members", "%s; %s", detail, remedy);
}

/* Reports only connected peers; the others report their problems themselves. */
static void judge_peers(struct features *f, uint64_t now_ms)
{
	struct member_row *rows;
	unsigned standing;
	bool mixed = false;
	size_t n;

	if (member_list_all(f->o.members, &rows, &n) < 0)
		return;
	for (size_t i = 0; i < n; i++) {
		if (rows[i].role == MEMBER_REMOVED || rows[i].id == f->o.conf->id)
			continue;
		struct announcement last = said_by(f, rows[i].id, VERSION_FEATURES);

		mixed |= has_other_libraries(f, &last);
		if (peers_standing(f->peers, rows[i].id, &standing))
			judge_peer(f, &rows[i], standing, now_ms, &f->logged[i % CONF_NODES_MAX]);
	}
	atomic_store(&f->mixed_libraries, mixed);
	free(rows);
}

void features_step(struct features *f, uint64_t now_ms)
{
	take_effect(f);
	judge_peers(f, now_ms);
}

void features_wait_for(struct features *f, const char *whom)
{
	pthread_mutex_lock(&f->lock);
	snprintf(f->waits_for, sizeof f->waits_for, "%s", whom);
	pthread_mutex_unlock(&f->lock);
}

int features_missing(struct features *f, enum feature feature, const char *what, struct err *e)
{
	const char *since = announcement_since(levels[feature]), *unheard = "another node";
	struct member_row *rows;
	unsigned standing;
	size_t n;
	int code = member_list_all(f->o.members, &rows, &n);

	if (code < 0)
		return err_set(e, code, "cannot read the member list");
	for (size_t i = 0; i < n && !code; i++) {
		if (rows[i].role == MEMBER_REMOVED || rows[i].id == f->o.conf->id)
			continue;
		if (!peers_standing(f->peers, rows[i].id, &standing))
			unheard = rows[i].name;
		else if (standing < levels[feature])
			code = err_set(e, ERR_UNSUPPORTED,
				       "%s need drover %s or later on every node, but %s runs an "
				       "older version: drover upgrade %s",
				       what, since, rows[i].name, rows[i].name);
	}
	if (!code)
		code = err_set(e, ERR_BUSY,
			       "%s need drover %s or later on every node, and the version of %s is "
			       "not known yet",
			       what, since, unheard);
	free(rows);
	return code;
}

bool features_all_heard(struct features *f)
{
	struct member_row *rows;
	unsigned standing;
	bool all = true;
	size_t n;

	if (member_list_all(f->o.members, &rows, &n) < 0)
		return false;
	for (size_t i = 0; i < n; i++)
		all &= rows[i].role == MEMBER_REMOVED || rows[i].id == f->o.conf->id ||
		       peers_standing(f->peers, rows[i].id, &standing);
	free(rows);
	return all;
}

json_t *features_json(struct features *f)
{
	pthread_mutex_lock(&f->lock);
	json_t *o = json_pack("{s:i,s:i,s:s?}", "level", (int)features_level(f), "understands",
			      VERSION_FEATURES, "waits_for", f->waits_for[0] ? f->waits_for : NULL);
	pthread_mutex_unlock(&f->lock);
	return o;
}
