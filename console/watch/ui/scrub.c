#include "console/watch/ui/scrub.h"

#define SPEED_MIN 0.125
#define SPEED_MAX 64

void scrub_init(struct scrub_bar *s, bool replay)
{
	*s = (struct scrub_bar){.live = !replay, .playing = replay, .speed = 1};
}

static void hold_inside(struct scrub_bar *s)
{
	if (s->at_us < s->begin_us)
		s->at_us = s->begin_us;
	if (s->at_us > s->end_us)
		s->at_us = s->end_us;
}

uint64_t scrub_tick(struct scrub_bar *s, uint64_t wall_us, uint64_t begin_us, uint64_t end_us)
{
	uint64_t passed_us = s->tick_us && wall_us > s->tick_us ? wall_us - s->tick_us : 0;

	s->tick_us = wall_us;
	s->begin_us = begin_us;
	s->end_us = end_us;
	if (s->live || s->at_end)
		s->at_us = end_us;
	else if (s->playing)
		s->at_us += (uint64_t)((double)passed_us * s->speed);
	hold_inside(s);
	return s->at_us;
}

void scrub_go(struct scrub_bar *s, uint64_t at_us)
{
	s->live = s->at_end = false;
	s->at_us = at_us;
	hold_inside(s);
}

void scrub_move(struct scrub_bar *s, double seconds, bool replay)
{
	uint64_t by_us = (uint64_t)((seconds < 0 ? -seconds : seconds) * 1e6);

	if (seconds >= 0) {
		if (s->live)
			return;
		scrub_go(s, s->at_us + by_us);
		s->live = !replay && s->at_us == s->end_us;
		return;
	}
	if (s->live)
		s->playing = false;
	scrub_go(s, s->at_us > by_us ? s->at_us - by_us : 0);
}

void scrub_pause(struct scrub_bar *s)
{
	if (s->live)
		s->playing = false;
	else
		s->playing = !s->playing;
	s->live = false;
}

void scrub_faster(struct scrub_bar *s, bool faster)
{
	double speed = faster ? s->speed * 2 : s->speed / 2;

	if (speed >= SPEED_MIN && speed <= SPEED_MAX)
		s->speed = speed;
}
