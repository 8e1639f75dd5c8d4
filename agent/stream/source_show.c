/* The state of connected replicas for other threads, and the check whether they may follow. */
#include "agent/stream/source_state.h"

#include "common/log.h"

#include <string.h>

void source_show(struct stream_source *s)
{
	pthread_mutex_lock(&s->lock);
	for (struct stream_follower *f = s->followers; f; f = f->next) {
		struct stream_replica *r = &f->shown;
		r->id = f->id;
		memcpy(r->name, f->name, sizeof r->name);
		r->sent_bytes = f->sent_bytes;
		r->raw_bytes = f->raw_bytes;
		r->groups_n = s->o.groups_n;
		for (uint32_t g = 0; g < s->o.groups_n; g++) {
			const struct subscription *sub = &f->subs[g];
			r->filtered |= sub->filter.namespaces.n > 0 || sub->filter.tables.n > 0;
			r->groups[g] = (struct stream_replica_group){
				.group = g,
				.subscribed = sub->active,
				.sent = sub->next ? sub->next - 1 : 0,
				.acked = sub->acked,
				.credit_left =
					sub->credit > sub->used ? sub->credit - sub->used : 0};
		}
	}
	pthread_mutex_unlock(&s->lock);
}

uint64_t stream_source_needs(struct stream_source *s, uint32_t group)
{
	uint64_t least = UINT64_MAX;

	pthread_mutex_lock(&s->lock);
	for (struct stream_follower *f = s->followers; f; f = f->next) {
		const struct stream_replica_group *g = &f->shown.groups[group];
		if (g->subscribed && g->acked + 1 < least)
			least = g->acked + 1;
	}
	pthread_mutex_unlock(&s->lock);
	return least;
}

bool stream_source_serves(struct stream_source *s, uint32_t replica)
{
	bool found = false;

	pthread_mutex_lock(&s->lock);
	for (struct stream_follower *f = s->followers; f; f = f->next)
		found |= f->shown.id == replica;
	pthread_mutex_unlock(&s->lock);
	return found;
}

size_t stream_source_list(struct stream_source *s, struct stream_replica *ret_list, size_t max)
{
	size_t n = 0;

	pthread_mutex_lock(&s->lock);
	for (struct stream_follower *f = s->followers; f && n < max; f = f->next)
		ret_list[n++] = f->shown;
	pthread_mutex_unlock(&s->lock);
	for (size_t i = 0; i < n; i++) {
		for (uint32_t g = 0; g < ret_list[i].groups_n; g++) {
			struct stream_view v;
			s->o.view(s->o.ctx, g, &v);
			ret_list[i].groups[g].committed = v.committed;
		}
	}
	return n;
}

int source_check_incarnation(struct stream_source *s, const struct incarnation *its, struct err *e)
{
	struct incarnation own =
		s->o.incarnation ? s->o.incarnation(s->o.ctx) : (struct incarnation){0};

	if (!incarnation_is_foreign(its, &own))
		return 0;
	return err_set(e, ERR_REFUSED,
		       "the replica's data belongs to another cluster (incarnation %llu, its "
		       "source's is %llu); move its data directory away, except offline/, to let "
		       "it copy everything",
		       (unsigned long long)its->id, (unsigned long long)own.id);
}

bool source_may_stay(struct stream_source *s, struct stream_follower *f, uint64_t now_ms)
{
	struct err e;

	if (!s->o.may_follow || now_ms < f->looked_at_ms + FOLLOWERS_LOOKED_AT_MS)
		return true;
	f->looked_at_ms = now_ms;
	if (source_check_incarnation(s, &f->incarnation, &e) == 0 &&
	    s->o.may_follow(s->o.ctx, f->id, f->understands, NULL, &e) == 0)
		return true;
	log_warn("stream", "stopped streaming to %s: %s", f->name, e.text);
	for (uint32_t g = 0; g < s->o.groups_n; g++)
		f->subs[g].active = false;
	link_close(f->link);
	return false;
}
