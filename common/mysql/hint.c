#include "common/mysql/hint.h"

#include "common/sql_token.h"

const char *const hint_openings[HINT_KINDS] = {HINT_KEY,     HINT_DENSE,  HINT_FEW,
					       HINT_MANY,    HINT_WORDS,  HINT_TOTALS,
					       HINT_MEMBERS, HINT_FILTER, HINT_PROBE};

/* A comment separates tokens, so each leaves a space. */
void hint_extract(struct slice sql, struct buf *text, struct buf *hints)
{
	struct hint h = {.kind = HINT_KINDS};
	size_t start = text->len, copied = 0;

	for (size_t at = slice_has(sql, HINT_END) ? 0 : sql.n, end; at < sql.n; at = end) {
		end = strchr("'`\"[", sql.p[at]) ? token_skip_quoted(sql, at)
						 : token_skip_comment(sql, at);
		end += end == at;
		struct slice comment = slice_of(sql.p + at, end - at);
		if (!slice_begins(comment, "/*?") || !slice_ends(comment, "*/"))
			continue;
		buf_append(text, sql.p + copied, at - copied);
		copied = end;
		if (h.kind < HINT_KINDS && slice_eq(comment, slice_str(HINT_END))) {
			wire_u8(hints, h.kind);
			wire_bytes(hints, h.arguments);
			wire_varint(hints, h.from);
			wire_varint(hints, text->len - start);
		}
		buf_put_text(text, " ");
		h = (struct hint){.arguments = slice_of(comment.p, comment.n - 2),
				  .from = text->len - start};
		while (h.kind < HINT_KINDS && !slice_take(&h.arguments, hint_openings[h.kind]))
			h.kind++;
	}
	buf_append(text, sql.p + copied, sql.n - copied);
}

bool hint_next(struct rd *hints, struct slice text, struct hint *h)
{
	size_t after = h->to;

	h->kind = rd_u8(hints);
	h->arguments = rd_bytes(hints);
	h->from = rd_varint(hints);
	h->to = rd_varint(hints);
	return rd_ok(hints) && h->kind < HINT_KINDS && after <= h->from && h->from <= h->to &&
	       h->to <= text.n;
}
