#include "console/watch/ui/frame.h"

#include <string.h>

void frame_of(struct pane screen, bool scrub, int message_h, struct frame *ret_frame)
{
	struct frame f = {.too_small = screen.h < FRAME_H_MIN || screen.w < FRAME_W_MIN};
	int message_y = screen.h - 1 - message_h, scrub_h = scrub ? 1 : 0;

	if (!f.too_small) {
		f.tabs = pane_part(screen, 0, 0, 1, screen.w);
		f.body = pane_part(screen, 1, 0, message_y - scrub_h - 1, screen.w);
		f.scrub = pane_part(screen, message_y - scrub_h, 0, scrub_h, screen.w);
		f.message = pane_part(screen, message_y, 0, message_h, screen.w);
		f.hints = pane_part(screen, screen.h - 1, 0, 1, screen.w);
	}
	*ret_frame = f;
}

static int needed(size_t n, const int *widths)
{
	int sum = -1;

	for (size_t i = 0; i < n; i++)
		sum += widths[i] ? widths[i] + 1 : 0;
	return sum;
}

void frame_columns(int room, size_t n, const int *widths, const int *ranks, int wide,
		   int *ret_widths)
{
	memcpy(ret_widths, widths, n * sizeof *widths);
	while (needed(n, ret_widths) > room) {
		size_t least = n;
		for (size_t i = 0; i < n; i++) {
			if (ret_widths[i] && ranks[i] > 0 &&
			    (least == n || ranks[i] >= ranks[least]))
				least = i;
		}
		if (least == n)
			return;
		ret_widths[least] = 0;
	}
	if (wide >= 0 && ret_widths[wide])
		ret_widths[wide] += room - needed(n, ret_widths);
}
