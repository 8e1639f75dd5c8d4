#include "agent/members/announcement.h"

#include "agent/members/identity.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SETTINGS_MAX 64 /* in one announcement */
#define FOUNDER_KEY "founder"
#define LIBRARIES_KEY "libraries"
#define SQLITE_KEY "sqlite"
#define SQLITE_OPTIONS_KEY "sqlite options"
#define WAIT_KEY "disk wait"
#define RANK_KEY "fitness"
#define DAMAGED_KEY "damaged"
#define UNUSABLE_KEY "unusable"

static const char *const since[] = VERSION_SINCE;
static_assert(sizeof since / sizeof since[0] == VERSION_FEATURES - VERSION_FEATURES_FIRST + 1,
	      "each level has its release");

const char *const announced_keys[ANNOUNCED_SETTINGS] = {
	[ANNOUNCED_SHARDS] = "[node] shards",
	[ANNOUNCED_SESSIONS] = "[store] sessions",
};

static void put_setting(struct buf *b, const char *key, uint64_t value)
{
	char text[24];

	snprintf(text, sizeof text, "%llu", (unsigned long long)value);
	wire_str(b, key);
	wire_str(b, text);
}

void announcement_put(struct buf *b, const struct announcement *a)
{
	wire_varint(b, a->understands);
	wire_varint(b, a->level);
	wire_str(b, a->version);
	wire_varint(b, ANNOUNCED_SETTINGS + (a->founder ? 1u : 0u) + (a->libraries ? 1u : 0u) +
			       (a->sqlite.version ? 2u : 0u) + (a->fitness.wait_ms ? 4u : 0u));
	for (unsigned i = 0; i < ANNOUNCED_SETTINGS; i++)
		put_setting(b, announced_keys[i], a->settings[i]);
	if (a->founder)
		put_setting(b, FOUNDER_KEY, a->founder);
	if (a->libraries)
		put_setting(b, LIBRARIES_KEY, a->libraries);
	if (a->sqlite.version) {
		put_setting(b, SQLITE_KEY, a->sqlite.version);
		put_setting(b, SQLITE_OPTIONS_KEY, a->sqlite.options);
	}
	if (a->fitness.wait_ms) {
		put_setting(b, WAIT_KEY, a->fitness.wait_ms);
		put_setting(b, RANK_KEY, a->fitness.rank);
		put_setting(b, DAMAGED_KEY, a->fitness.damaged);
		put_setting(b, UNUSABLE_KEY, a->fitness.unusable);
	}
	if (a->incarnation.id)
		identity_put(b, &a->incarnation);
}

static void take_setting(struct announcement *a, struct slice key, struct slice value)
{
	char text[24];

	if (value.n == 0 || value.n >= sizeof text)
		return;
	memcpy(text, value.p, value.n);
	text[value.n] = 0;
	if (slice_eq(key, slice_str(FOUNDER_KEY)))
		a->founder = strtoull(text, NULL, 10);
	if (slice_eq(key, slice_str(LIBRARIES_KEY)))
		a->libraries = strtoull(text, NULL, 10);
	if (slice_eq(key, slice_str(SQLITE_KEY)))
		a->sqlite.version = (uint32_t)strtoul(text, NULL, 10);
	if (slice_eq(key, slice_str(SQLITE_OPTIONS_KEY)))
		a->sqlite.options = (uint32_t)strtoul(text, NULL, 10);
	if (slice_eq(key, slice_str(WAIT_KEY)))
		a->fitness.wait_ms = (uint32_t)strtoul(text, NULL, 10);
	if (slice_eq(key, slice_str(RANK_KEY)))
		a->fitness.rank = (uint32_t)strtoul(text, NULL, 10);
	if (slice_eq(key, slice_str(DAMAGED_KEY)))
		a->fitness.damaged = strtoull(text, NULL, 10);
	if (slice_eq(key, slice_str(UNUSABLE_KEY)))
		a->fitness.unusable = strtoull(text, NULL, 10);
	for (unsigned i = 0; i < ANNOUNCED_SETTINGS; i++) {
		if (slice_eq(key, slice_str(announced_keys[i])))
			a->settings[i] = strtoull(text, NULL, 10);
	}
}

static bool is_printable(const char *text)
{
	for (; *text; text++) {
		if (*text <= ' ' || *text > '~')
			return false;
	}
	return true;
}

bool announcement_get(struct announcement *ret_said, struct slice body)
{
	struct announcement a = {0};
	struct rd r = rd_of(body);
	uint64_t understands = rd_varint(&r), level = rd_varint(&r);

	rd_text(&r, a.version, sizeof a.version);
	uint64_t n = rd_count(&r, 2);
	if (!rd_ok(&r) || n > SETTINGS_MAX || understands < VERSION_FEATURES_FIRST ||
	    understands > UINT16_MAX || level > understands || !is_printable(a.version))
		return false;
	a.understands = (uint32_t)understands;
	a.level = (uint32_t)level;
	for (; n > 0; n--) {
		struct slice key = rd_bytes(&r);
		take_setting(&a, key, rd_bytes(&r));
	}
	if (!rd_ok(&r))
		return false;
	a.incarnation = identity_take(&r);
	if (!rd_ok(&r))
		a.incarnation = (struct incarnation){0};
	*ret_said = a;
	return true;
}

const char *announcement_since(unsigned level)
{
	return level >= VERSION_FEATURES_FIRST && level <= VERSION_FEATURES
		       ? since[level - VERSION_FEATURES_FIRST]
		       : "a later release";
}

static bool differs(const struct announcement *a, const struct announcement *b,
		    enum announced_setting i)
{
	return a->settings[i] != b->settings[i] && a->settings[i] != 0 && b->settings[i] != 0;
}

static enum announcement_verdict judge(const struct announcement *mine,
				       const struct announcement *theirs)
{
	if (theirs->level > mine->understands)
		return ANNOUNCED_SELF_OLD;
	if (mine->level > theirs->understands)
		return ANNOUNCED_PEER_OLD;
	if (theirs->stranger || incarnation_is_foreign(&mine->incarnation, &theirs->incarnation))
		return ANNOUNCED_FOREIGN;
	if (differs(mine, theirs, ANNOUNCED_SHARDS))
		return ANNOUNCED_APART;
	if (differs(mine, theirs, ANNOUNCED_SESSIONS))
		return ANNOUNCED_DIFFERS;
	return strcmp(mine->version, theirs->version) == 0 ? ANNOUNCED_SAME : ANNOUNCED_MIXED;
}

enum announcement_verdict announcement_judge(const struct announcement *mine,
					     const struct announcement *theirs, const char *name,
					     char *ret_detail, char *ret_remedy, size_t size)
{
	enum announcement_verdict v = judge(mine, theirs);
	enum announced_setting i = v == ANNOUNCED_APART ? ANNOUNCED_SHARDS : ANNOUNCED_SESSIONS;

	if (!ret_detail || !ret_remedy)
		return v;
	ret_detail[0] = ret_remedy[0] = 0;
	switch (v) {
	case ANNOUNCED_SELF_OLD:
		snprintf(ret_detail, size,
			 "this node is excluded: the cluster is at feature level %u, but drover %s "
			 "supports only levels up to %u; nothing was changed here",
			 theirs->level, mine->version, mine->understands);
		snprintf(ret_remedy, size, "upgrade this node to the version on %s, drover %s",
			 name, theirs->version);
		break;
	case ANNOUNCED_PEER_OLD:
		snprintf(ret_detail, size,
			 "%s is excluded: the cluster is at feature level %u, but its drover %s "
			 "supports only levels up to %u; nothing was changed there",
			 name, mine->level, theirs->version, theirs->understands);
		snprintf(ret_remedy, size, "install drover %s or later there: drover upgrade %s",
			 announcement_since(mine->level), name);
		break;
	case ANNOUNCED_FOREIGN:
		if (theirs->stranger)
			snprintf(ret_detail, size,
				 "%s is starting a new cluster, but this node has data of "
				 "incarnation %llu; they do not replicate",
				 name, (unsigned long long)mine->incarnation.id);
		else
			snprintf(ret_detail, size,
				 "%s has data of incarnation %llu, this node of %llu; they belong "
				 "to different clusters and do not replicate",
				 name, (unsigned long long)theirs->incarnation.id,
				 (unsigned long long)mine->incarnation.id);
		snprintf(ret_remedy, size,
			 "stop the node that has the wrong data directory, then restore or empty "
			 "that directory");
		break;
	case ANNOUNCED_APART:
	case ANNOUNCED_DIFFERS:
		snprintf(ret_detail, size, "%s has %s = %llu in its agent.ini, this node %llu%s",
			 name, announced_keys[i], (unsigned long long)theirs->settings[i],
			 (unsigned long long)mine->settings[i],
			 v == ANNOUNCED_APART ? "; they do not communicate, because they would map "
						"namespaces to different groups"
					      : "");
		snprintf(ret_remedy, size,
			 "it must be the same on every node: correct the one that differs from "
			 "the others, and restart that node");
		break;
	case ANNOUNCED_MIXED:
		snprintf(ret_detail, size, "%s runs drover %s, this node %s", name, theirs->version,
			 mine->version);
		snprintf(ret_remedy, size,
			 "the versions are compatible; finish the upgrade: drover upgrade "
			 "--rolling all");
		break;
	case ANNOUNCED_SAME:
		break;
	}
	return v;
}
