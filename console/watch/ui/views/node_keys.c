#include "console/watch/ui/views/node_keys.h"

#include "console/watch/ui/action.h"
#include "console/watch/ui/views/partition_editor.h"

static uint64_t all_nodes(const struct ui *ui)
{
	size_t n = model_nodes(ui->model);

	return n >= 64 ? UINT64_MAX : (UINT64_C(1) << n) - 1;
}

static uint64_t chosen(const struct ui *ui)
{
	return (ui->selected ? ui->selected : UINT64_C(1) << ui->node) & all_nodes(ui);
}

/* Whether one of the chosen nodes is in one of these states (bits 1 << state). */
static bool any_in(const struct ui *ui, unsigned states)
{
	uint64_t nodes = chosen(ui);

	for (size_t i = 0; i < model_nodes(ui->model); i++) {
		const struct sample *s = model_at(ui->model, i, model_end_us(ui->model));
		if ((nodes >> i & 1) && (states >> (s ? s->state : NODE_UNREACHABLE) & 1))
			return true;
	}
	return false;
}

bool node_keys_any(const struct ui *ui, const void *state)
{
	(void)state;
	return model_nodes(ui->model) > 0;
}

/* Nodes that cannot be controlled from here may be in any state. */
bool node_keys_any_down(const struct ui *ui, const void *state)
{
	(void)state;
	return any_in(ui, 1u << NODE_DOWN | 1u << NODE_UNREACHABLE);
}

bool node_keys_any_running(const struct ui *ui, const void *state)
{
	(void)state;
	return any_in(ui, 1u << NODE_UP | 1u << NODE_PAUSED | 1u << NODE_UNREACHABLE);
}

bool node_keys_any_paused(const struct ui *ui, const void *state)
{
	(void)state;
	return any_in(ui, 1u << NODE_PAUSED);
}

bool node_keys_none_paused(const struct ui *ui, const void *state)
{
	return node_keys_any_running(ui, state) && !node_keys_any_paused(ui, state);
}

bool node_keys_any_cut(const struct ui *ui, const void *state)
{
	(void)state;
	for (size_t i = 0; i < model_nodes(ui->model); i++) {
		const struct sample *s = model_at(ui->model, i, model_end_us(ui->model));
		if (model_node(ui->model, i)->cut_off)
			return true;
		for (uint32_t k = 0; s && s->reported && k < s->links_n; k++) {
			if (s->links[k].cut_in || s->links[k].cut_out)
				return true;
		}
	}
	return false;
}

void node_keys_mark(struct ui *ui, void *state)
{
	(void)state;
	ui->selected ^= UINT64_C(1) << ui->node;
}

void node_keys_mark_all(struct ui *ui, void *state)
{
	(void)state;
	ui->selected = ui->selected == all_nodes(ui) ? 0 : all_nodes(ui);
}

void node_keys_start(struct ui *ui, void *state)
{
	(void)state;
	action_on_chosen(ui, "start");
}

void node_keys_stop(struct ui *ui, void *state)
{
	(void)state;
	action_on_chosen(ui, "stop");
}

void node_keys_kill(struct ui *ui, void *state)
{
	(void)state;
	action_on_chosen(ui, "kill");
}

void node_keys_pause(struct ui *ui, void *state)
{
	(void)state;
	action_on_chosen(ui, "pause");
}

void node_keys_resume(struct ui *ui, void *state)
{
	(void)state;
	action_on_chosen(ui, "resume");
}

void node_keys_snapshot(struct ui *ui, void *state)
{
	(void)state;
	action_on_chosen(ui, "snapshot");
}

void node_keys_restart(struct ui *ui, void *state)
{
	bool several = __builtin_popcountll(chosen(ui)) > 1;

	(void)state;
	action_on_chosen(ui, several ? "restart --rolling" : "restart");
}

/* For commands that accept only one node. */
static void on_one(struct ui *ui, const char *command)
{
	if (__builtin_popcountll(chosen(ui)) > 1)
		ui_say(ui, STYLE_WARN,
		       "'%s' takes one node; press a to clear the selection, then pick one",
		       command);
	else
		action_on_chosen(ui, command);
}

void node_keys_transfer(struct ui *ui, void *state)
{
	(void)state;
	on_one(ui, "transfer");
}

void node_keys_remove(struct ui *ui, void *state)
{
	(void)state;
	on_one(ui, "member remove");
}

void node_keys_partition(struct ui *ui, void *state)
{
	(void)state;
	ui_open(ui, &view_partition, NULL);
}

void node_keys_heal(struct ui *ui, void *state)
{
	(void)state;
	action_run(ui, "heal");
}
