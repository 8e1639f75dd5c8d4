#include "agent/wal/decided.h"

#include "common/mark.h"
#include "common/proto/change.h"

enum fate { FATE_UNDECIDED = 1, FATE_COMPLETE, FATE_ABANDONED };

/* Decodes an entry that is a part; false: it is not. For part 0, `first` is its own index. */
static bool part_of(const struct wal_entry *entry, struct record_part *ret_part)
{
	struct record_head head;

	if (!wal_entry_is_part(entry) || !record_head_decode(blob_slice(entry->data), &head))
		return false;
	*ret_part = head.part;
	if (head.part.number == 0)
		ret_part->first = entry->index;
	return true;
}

bool wal_entry_is_part(const struct wal_entry *entry)
{
	return entry->kind == LOG_ENTRY_DATA && entry->data->size_bytes > 0 &&
	       entry->data->data[0] == RECORD_FORM_PART;
}

/* Returns an enum fate, or an error. */
static int fate_of(struct wal *w, const struct wal_span *span, const struct record_part *part,
		   struct err *e)
{
	uint64_t last = part->first + part->count - 1;
	uint64_t at = last < span->commit ? last : span->commit;
	struct record_part other;
	struct wal_entry entry;
	size_t n = 0;
	int rc = wal_read(w, span->group, at, 1, 1, &entry, &n, e);

	if (rc || n == 0)
		return rc ? rc : FATE_UNDECIDED;
	bool continues = part_of(&entry, &other) && other.first == part->first &&
			 other.first + other.number == at;
	wal_entries_unref(&entry, 1);
	return !continues ? FATE_ABANDONED : at == last ? FATE_COMPLETE : FATE_UNDECIDED;
}

static int make_empty(struct wal_entry *entry, struct err *e)
{
	MARK(part_of_an_abandoned_write);
	struct blob *empty = blob_new("", 0);

	if (!empty)
		return err_set(e, ERR_NOMEM, "no memory to read the log");
	blob_unref(entry->data);
	entry->data = empty;
	return 0;
}

int wal_read_decided(struct wal *w, const struct wal_span *span, struct wal_entry *ret_entries,
		     size_t *ret_n, struct err *e)
{
	uint64_t known = 0; /* `fate` belongs to the request that begins at this index */
	size_t n = 0, kept = 0;
	int fate = 0;
	int rc = wal_read(w, span->group, span->from, span->n, span->max_bytes, ret_entries, &n, e);

	for (; rc == 0 && kept < n; kept++) {
		struct wal_entry *entry = &ret_entries[kept];
		struct record_part part;
		if (!part_of(entry, &part))
			continue;
		/* Another entry has come between the parts. */
		bool displaced = part.first + part.number != entry->index;
		if (!displaced && part.first != known) {
			known = part.first;
			fate = fate_of(w, span, &part, e);
		}
		if (displaced || fate == FATE_ABANDONED)
			rc = make_empty(entry, e);
		else if (fate == FATE_UNDECIDED)
			break;
		else if (fate < 0)
			rc = fate;
	}
	*ret_n = rc ? 0 : kept;
	wal_entries_unref(ret_entries + *ret_n, n - *ret_n);
	return rc;
}
