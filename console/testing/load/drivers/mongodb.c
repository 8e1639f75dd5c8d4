#include "console/testing/load/drivers/mongodb.h"

#include "console/testing/load/drivers/document.h"
#include "console/testing/load/drivers/mongodb_address.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BATCH_BYTES_MAX ((size_t)1 << 30)
#define EMPTY_DOCUMENT_BYTES 5
#define DUPLICATE_KEY 11000

struct mongodb {
	struct source source;
	struct mongodb_address address;
	struct mongo_client *client;
	struct mongo_document *documents; /* of a batch; all documents_max are initialised */
	const struct mongo_document **pointers;
	size_t documents_max;
	struct parsed_row row;
};

/* --- errors --- */

/* Whether the server fails with this code while it shuts down or changes its role. */
static bool is_passing(int64_t code)
{
	static const int32_t codes[] = {
		6,     7, 89, 9001, /* of a router: it cannot reach a shard */
		43,		    /* CursorNotFound */
		91,		    /* ShutdownInProgress */
		134,		    /* ReadConcernMajorityNotAvailableYet */
		175,		    /* QueryPlanKilled */
		189,		    /* PrimarySteppedDown */
		262,		    /* ExceededTimeLimit */
		10107,		    /* NotWritablePrimary */
		11600,		    /* InterruptedAtShutdown */
		11602,		    /* InterruptedDueToReplStateChange */
		13435,		    /* NotPrimaryNoSecondaryOk */
		13436,		    /* NotPrimaryOrSecondary */
	};

	for (size_t i = 0; i < sizeof(codes) / sizeof(*codes); i++) {
		if (code == codes[i])
			return true;
	}
	return false;
}

static int code_of(const struct mongo_error *error)
{
	switch (error->domain) {
	case MONGO_SERVER_SELECTION:
		return ERR_UNREACHABLE;
	case MONGO_STREAM:
	case MONGO_PROTOCOL:
		return ERR_CLOSED;
	case MONGO_WRITE_CONCERN: /* UnknownReplWriteConcern, UnsatisfiableWriteConcern */
		return error->code == 79 || error->code == 100 ? ERR_REFUSED : ERR_CLOSED;
	case MONGO_SERVER:
		break;
	default:
		if (error->domain != MONGO_CLIENT || error->code != MONGO_CLIENT_AUTHENTICATE)
			return ERR_INVALID;
		/* A connection that is lost while logging in has the same code. */
		return strstr(error->text, "socket") ? ERR_UNREACHABLE : ERR_AUTH;
	}
	if (error->code == 112 || error->code == 251) /* WriteConflict, NoSuchTransaction */
		return ERR_CONFLICT;
	if (error->code == 18 || error->code == 13) /* AuthenticationFailed, Unauthorized */
		return ERR_AUTH;
	return is_passing(error->code) ? ERR_CLOSED : ERR_REFUSED;
}

static int tell(struct mongodb *m, const struct mongo_error *error, bool writing, const char *what,
		struct err *e)
{
	int code = code_of(error);

	/* The library sends a batch in parts and retries them, so some may have been written even
	 * if it found no server in the end. */
	if (writing && (code == ERR_CLOSED || code == ERR_UNREACHABLE || code == ERR_CONFLICT))
		code = ERR_UNKNOWN_OUTCOME;
	return err_set(e, code, "MongoDB at %s, %s: %s", m->address.place, what, error->text);
}

/* --- opening --- */

static void free_documents(struct mongodb *m)
{
	while (m->documents_max > 0)
		mongo.document_destroy(&m->documents[--m->documents_max]);
	free(m->documents);
	free(m->pointers);
}

static void mongodb_close(struct source *s)
{
	struct mongodb *m = (struct mongodb *)s;

	if (m->client)
		mongo.client_destroy(m->client);
	parsed_row_done(&m->row);
	free_documents(m);
	free(m);
}

/* --- commands --- */

/* Runs a command such as {drop: "users"}, or {ping: 1} without a collection. *ret_reply (may be
 * NULL) is to be destroyed after success. */
static int command(struct mongodb *m, const char *name, const char *collection, const char *what,
		   struct mongo_document *ret_reply, struct mongo_error *ret_error, struct err *e)
{
	struct mongo_document document, filter, own = {0};
	struct mongo_document *reply = ret_reply ? ret_reply : &own;
	struct mongo_error error = {0};
	bool lists = strcmp(name, "listCollections") == 0;
	bool writes = strcmp(name, "create") == 0 || strcmp(name, "drop") == 0;

	mongo.document_init(&document);
	if (collection && !lists)
		document_text(&document, name, collection);
	else
		document_int(&document, name, 1);
	if (lists) {
		mongo.begin_object(&document, "filter", -1, &filter);
		document_text(&filter, "name", collection);
		mongo.end_object(&document, &filter);
		document_bool(&document, "nameOnly", true);
	}
	/* Only write_command applies the write concern. Both go to the primary. */
	bool ok = writes ? mongo.write_command(m->client, m->address.database, &document, NULL,
					       reply, &error)
			 : mongo.command(m->client, m->address.database, &document, NULL, reply,
					 &error);
	mongo.document_destroy(&document);
	if (ok && ret_reply)
		return 0;
	mongo.document_destroy(reply);
	if (ret_error)
		*ret_error = error;
	return ok ? 0 : tell(m, &error, false, what, e);
}

static struct slice bytes_of(const struct mongo_document *d)
{
	return slice_of(mongo.document_data(d), d->len);
}

static int mongodb_open(struct source **ret_source, const struct connect_options *o, struct err *e)
{
	struct mongodb *m = calloc(1, sizeof(*m));

	if (!m)
		return err_set(e, ERR_NOMEM, "out of memory for a source");
	m->source.kind = &source_mongodb;
	int rc = mongodb_address_open(&m->address, o, &m->client, e);
	if (rc == 0)
		rc = command(m, "ping", NULL, "connecting", NULL, NULL, e);
	if (rc < 0) {
		mongodb_close(&m->source);
		return rc;
	}
	*ret_source = &m->source;
	return 0;
}

static void mongodb_version(struct source *s, char *ret_text, size_t size)
{
	struct mongodb *m = (struct mongodb *)s;
	struct mongo_document reply;
	struct mongo_value version;

	snprintf(ret_text, size, "MongoDB");
	if (command(m, "buildInfo", NULL, "asking for its version", &reply, NULL, NULL) < 0)
		return;
	if (document_find(bytes_of(&reply), "version", &version) && version.type == MONGO_TEXT)
		snprintf(ret_text, size, "MongoDB %.*s", (int)version.n, version.p);
	mongo.document_destroy(&reply);
}

static int mongodb_check(const struct data_table *t, uint32_t batch, struct err *e)
{
	(void)batch;
	if (strchr(t->name, '$') || strncmp(t->name, "system.", 7) == 0)
		return err_set(e, ERR_INVALID,
			       "table '%s' cannot be a collection: MongoDB allows no '$' in its "
			       "name and no 'system.' prefix",
			       t->name);
	for (uint32_t i = 0; i < t->columns_n; i++) {
		const char *name = t->columns[i].name;
		if (name[0] == '$' || strchr(name, '.'))
			return err_set(e, ERR_INVALID,
				       "table %s, column '%s': a dot or a leading '$' in a field "
				       "name has a special meaning in MongoDB; rename the column",
				       t->name, name);
		if (strcmp(name, "_id") == 0 && i != t->key)
			return err_set(e, ERR_INVALID,
				       "table %s: column _id must be the primary key, because "
				       "MongoDB uses this name for it",
				       t->name);
	}
	return 0;
}

/* Whether a reply to listCollections has any. */
static bool has_collection(struct slice reply)
{
	struct mongo_value cursor, batch;

	return document_find(reply, "cursor", &cursor) && cursor.type == MONGO_OBJECT &&
	       document_find(slice_of(cursor.p, cursor.n), "firstBatch", &batch) &&
	       batch.type == MONGO_ARRAY && batch.n > EMPTY_DOCUMENT_BYTES;
}

static int mongodb_look(struct source *s, const struct data_table *t,
			struct source_found *ret_found, struct err *e)
{
	struct mongodb *m = (struct mongodb *)s;
	struct source_found found = {0};
	struct mongo_document reply;
	struct mongo_value n;

	int rc = command(m, "listCollections", t->name, t->name, &reply, NULL, e);
	if (rc < 0)
		return rc;
	found.exists = has_collection(bytes_of(&reply));
	mongo.document_destroy(&reply);
	if (found.exists) {
		rc = command(m, "count", t->name, t->name, &reply, NULL, e);
		if (rc < 0)
			return rc;
		if (document_find(bytes_of(&reply), "n", &n))
			found.rows = (uint64_t)document_number(&n);
		mongo.document_destroy(&reply);
	}
	*ret_found = found;
	return 0;
}

/* Runs a command on a collection. The error `done_before` (already done) counts as success. */
static int change_collection(struct mongodb *m, const char *name, const char *collection,
			     uint32_t done_before, struct err *e)
{
	struct mongo_error error = {0};
	struct err own;

	int rc = command(m, name, collection, collection, NULL, &error, &own);
	if (rc == 0 || (error.domain == MONGO_SERVER && error.code == done_before))
		return 0;
	if (e)
		*e = own;
	return rc;
}

static int mongodb_create(struct source *s, const struct data_table *t, struct err *e)
{
	int rc = mongodb_check(t, 0, e);

	return rc < 0 ? rc : change_collection((struct mongodb *)s, "create", t->name, 48, e);
}

static int mongodb_drop(struct source *s, const struct data_table *t, struct err *e)
{
	return change_collection((struct mongodb *)s, "drop", t->name, 26, e);
}

/* --- batches --- */

static int reserve_documents(struct mongodb *m, size_t n, struct err *e)
{
	if (n <= m->documents_max)
		return 0;
	free_documents(m);
	m->documents = aligned_alloc(sizeof(*m->documents), n * sizeof(*m->documents));
	m->pointers = calloc(n, sizeof(*m->pointers));
	if (!m->documents || !m->pointers)
		return err_set(e, ERR_NOMEM, "out of memory for a batch of %zu rows", n);
	for (size_t i = 0; i < n; i++) {
		mongo.document_init(&m->documents[i]);
		m->pointers[i] = &m->documents[i];
	}
	m->documents_max = n;
	return 0;
}

/* The writeErrors of a reply: documents that the server rejected. */
struct refusal {
	uint32_t n;	   /* all of them */
	uint32_t others;   /* that are no duplicates */
	bool passing;	   /* one of them failed because the server changed its role */
	uint64_t position; /* index in the batch of the first non-duplicate, or else the first */
	char text[256];
};

static void find_refusals(struct slice reply, struct refusal *r)
{
	struct mongo_value errors, item, code, index, text;
	struct mongo_iter it;

	*r = (struct refusal){0};
	if (!document_find(reply, "writeErrors", &errors) || errors.type != MONGO_ARRAY ||
	    !mongo.iter_init(&it, errors.p, errors.n))
		return;
	while (document_next(&it, &item)) {
		struct slice error = slice_of(item.p, item.n);
		if (item.type != MONGO_OBJECT || !document_find(error, "code", &code) ||
		    !document_find(error, "index", &index))
			continue;
		bool duplicate = document_number(&code) == DUPLICATE_KEY;
		if (r->n++ == 0 || (!duplicate && !r->others)) {
			r->position = (uint64_t)document_number(&index);
			if (document_find(error, "errmsg", &text) && text.type == MONGO_TEXT)
				snprintf(r->text, sizeof(r->text), "%.*s", (int)text.n, text.p);
		}
		r->others += !duplicate;
		r->passing |= is_passing(document_number(&code));
	}
}

static int insert(struct mongodb *m, const struct source_batch *b, struct err *e)
{
	const struct data_table *t = rows_table(b->rows);
	struct mongo_document options, reply;
	struct mongo_error error = {0};
	struct mongo_value concerns;
	struct refusal refusal;

	mongo.document_init(&options);
	document_bool(&options, "ordered", !b->again);
	struct mongo_collection *c = mongo.get_collection(m->client, m->address.database, t->name);
	bool ok = mongo.insert_many(c, m->pointers, b->n, &options, &reply, &error);
	mongo.document_destroy(&options);
	mongo.collection_destroy(c);
	find_refusals(bytes_of(&reply), &refusal);
	/* If there are duplicates too, the library's error omits write concern errors. */
	bool unconfirmed = document_find(bytes_of(&reply), "writeConcernErrors", &concerns);
	mongo.document_destroy(&reply);
	if (ok)
		return 0;
	if (refusal.n == 0)
		return tell(m, &error, true, t->name, e);
	if (refusal.passing || (refusal.others == 0 && b->again && unconfirmed))
		return err_set(e, ERR_UNKNOWN_OUTCOME,
			       "MongoDB at %s, table %s: the replica set did not confirm a batch",
			       m->address.place, t->name);
	if (refusal.others || !b->again)
		return err_set(e, refusal.others ? ERR_REFUSED : ERR_EXISTS,
			       "MongoDB at %s, table %s, row %llu: %s", m->address.place, t->name,
			       (unsigned long long)(b->first + refusal.position), refusal.text);
	return error.domain == MONGO_SERVER && error.code == DUPLICATE_KEY
		       ? 0
		       : tell(m, &error, true, t->name, e);
}

static int mongodb_write(struct source *s, const struct source_batch *b, uint64_t *bytes,
			 struct err *e)
{
	struct mongodb *m = (struct mongodb *)s;
	const struct data_table *t = rows_table(b->rows);
	int rc = reserve_documents(m, b->n, e);

	if (rc < 0)
		return rc;
	size_t size = 0;
	for (uint32_t i = 0; i < b->n && size <= BATCH_BYTES_MAX; i++) {
		mongo.document_clear(&m->documents[i]);
		document_row(&m->documents[i], t, rows_make(b->rows, b->first + i, 0));
		size += m->documents[i].len;
	}
	if (size > BATCH_BYTES_MAX)
		return err_set(
			e, ERR_LIMIT,
			"table %s: a batch of %u rows is larger than %zu MiB; choose a smaller "
			"--batch-size",
			t->name, b->n, BATCH_BYTES_MAX >> 20);
	*bytes += size;
	return insert(m, b, e);
}

/* --- single rows --- */

static int take_table(struct mongodb *m, const struct data_table *t, struct err *e)
{
	if (m->row.table == t) {
		parsed_row_clear(&m->row);
		return 0;
	}
	parsed_row_done(&m->row);
	return parsed_row_init(&m->row, t, e);
}

/* Gives the document with this key to `each`, or all documents if it is NULL. Reads from the
 * primary, or as the address's read preference says. */
static int find(struct mongodb *m, const struct data_table *t, const struct cell *key, bool primary,
		int (*each)(void *ctx, const struct cell *cells), void *ctx, struct err *e)
{
	struct mongo_document filter, options;
	const struct mongo_document *found;
	struct mongo_error error = {0};
	int rc = take_table(m, t, e);

	if (rc < 0)
		return rc;
	mongo.document_init(&filter);
	mongo.document_init(&options);
	if (key) {
		document_id(&filter, &t->columns[t->key].type, key);
		document_int(&options, "limit", 1);
	}
	struct mongo_collection *c = mongo.get_collection(m->client, m->address.database, t->name);
	void *prefs = primary ? mongo.read_prefs_new(MONGO_READ_PRIMARY) : NULL;
	struct mongo_cursor *cursor = mongo.find(c, &filter, &options, prefs);
	while (rc == 0 && mongo.cursor_next(cursor, &found)) {
		parsed_row_clear(&m->row);
		document_parse(&m->row, bytes_of(found));
		rc = each(ctx, m->row.cells);
	}
	if (rc == 0 && mongo.cursor_error(cursor, &error))
		rc = tell(m, &error, false, t->name, e);
	mongo.cursor_destroy(cursor);
	mongo.read_prefs_destroy(prefs);
	mongo.document_destroy(&filter);
	mongo.document_destroy(&options);
	mongo.collection_destroy(c);
	return rc;
}

static int count_row(void *ctx, const struct cell *cells)
{
	(void)cells;
	++*(unsigned *)ctx;
	return 0;
}

static int mongodb_get(struct source *s, struct rows *rows, uint64_t row, struct err *e)
{
	struct mongodb *m = (struct mongodb *)s;
	const struct data_table *t = rows_table(rows);
	unsigned n = 0;

	int rc = find(m, t, rows_key(rows, row), false, count_row, &n, e);
	/* A secondary may not have it yet. */
	if (rc == 0 && n == 0)
		rc = find(m, t, rows_key(rows, row), true, count_row, &n, e);
	if (rc == 0 && n == 0)
		return err_set(e, ERR_NOT_FOUND, "MongoDB at %s, table %s: row %llu is missing",
			       m->address.place, t->name, (unsigned long long)row);
	return rc;
}

static int mongodb_put(struct source *s, struct rows *rows, uint64_t row, uint32_t version,
		       struct err *e)
{
	struct mongodb *m = (struct mongodb *)s;
	const struct data_table *t = rows_table(rows);
	const struct cell *cells = rows_make(rows, row, version);
	struct mongo_document selector, update, set, reply;
	struct mongo_error error = {0};
	struct mongo_value matched;

	if (t->columns_n == 1)
		return mongodb_get(s, rows, row, e);
	mongo.document_init(&selector);
	document_id(&selector, &t->columns[t->key].type, &cells[t->key]);
	mongo.document_init(&update);
	mongo.begin_object(&update, "$set", -1, &set);
	for (uint32_t i = 0; i < t->columns_n; i++) {
		if (i != t->key)
			document_cell(&set, t->columns[i].name, &t->columns[i].type, &cells[i]);
	}
	mongo.end_object(&update, &set);
	struct mongo_collection *c = mongo.get_collection(m->client, m->address.database, t->name);
	bool ok = mongo.update_one(c, &selector, &update, NULL, &reply, &error);
	mongo.document_destroy(&selector);
	mongo.document_destroy(&update);
	/* With w=0 the reply is empty. */
	bool found = !document_find(bytes_of(&reply), "matchedCount", &matched) ||
		     document_number(&matched) > 0;
	mongo.document_destroy(&reply);
	mongo.collection_destroy(c);
	if (!ok)
		return tell(m, &error, true, t->name, e);
	if (!found)
		return err_set(e, ERR_NOT_FOUND, "MongoDB at %s, table %s: row %llu is missing",
			       m->address.place, t->name, (unsigned long long)row);
	return 0;
}

static int mongodb_scan(struct source *s, const struct data_table *t,
			int (*each)(void *ctx, const struct cell *cells), void *ctx, struct err *e)
{
	return find((struct mongodb *)s, t, NULL, true, each, ctx, e);
}

const struct source_kind source_mongodb = {
	.name = "mongodb",
	.other = "mongo",
	.text = "MongoDB",
	.address = "mongodb://127.0.0.1:27017/loadtest",
	.traits = SOURCE_SINGLE_ROWS,
	.check = mongodb_check,
	.open = mongodb_open,
	.close = mongodb_close,
	.version = mongodb_version,
	.look = mongodb_look,
	.create = mongodb_create,
	.drop = mongodb_drop,
	.write = mongodb_write,
	.finish = source_nothing_to_finish,
	.get = mongodb_get,
	.put = mongodb_put,
	.scan = mongodb_scan,
};
