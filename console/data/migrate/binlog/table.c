#include "console/data/migrate/binlog/table.h"

#include "common/mysql/packet.h"
#include "console/data/migrate/binlog/charset.h"

#include <stdlib.h>

static const struct {
	const char *name;
	uint8_t bytes;
} types[256] = {
	[TYPE_TINY] = {"tinyint", 1},
	[TYPE_SHORT] = {"smallint", 2},
	[TYPE_INT24] = {"mediumint", 3},
	[TYPE_LONG] = {"int", 4},
	[TYPE_LONGLONG] = {"bigint", 8},
	[TYPE_FLOAT] = {"float", 4},
	[TYPE_DOUBLE] = {"double", 8},
	[TYPE_YEAR] = {"year", 1},
	[TYPE_DATE] = {"date", 3},
	[TYPE_TIME] = {"time", 3},
	[TYPE_TIME2] = {"time", 3},
	[TYPE_DATETIME] = {"datetime", 8},
	[TYPE_DATETIME2] = {"datetime", 5},
	[TYPE_TIMESTAMP] = {"timestamp", 4},
	[TYPE_TIMESTAMP2] = {"timestamp", 4},
	[TYPE_NEWDECIMAL] = {"decimal", 0},
	[TYPE_BIT] = {"bit", 0},
	[TYPE_ENUM] = {"enum", 0},
	[TYPE_SET] = {"set", 0},
};

/* Two bits of the real type hold the inverted high bits of the length. */
static bool read_string_type(struct binlog_column *c, struct rd *metadata)
{
	unsigned first = rd_u8(metadata);

	c->type = first | 0x30;
	c->bytes = (~first & 0x30) << 4 | rd_u8(metadata);
	if (c->type != TYPE_STRING)
		return (c->type == TYPE_ENUM || c->type == TYPE_SET) && c->bytes <= 8;
	c->length_bytes = c->bytes > 255 ? 2 : 1;
	return true;
}

static bool read_column(struct binlog_column *c, uint8_t type, struct rd *metadata)
{
	c->compressed = type == TYPE_COMPRESSED_BLOB || type == TYPE_COMPRESSED_VARCHAR;
	c->type = !c->compressed ? type : type == TYPE_COMPRESSED_BLOB ? TYPE_BLOB : TYPE_VARCHAR;
	c->bytes = types[type].bytes;
	switch (c->type) {
	case TYPE_FLOAT:
	case TYPE_DOUBLE:
		return rd_u8(metadata) == c->bytes;
	case TYPE_TIME2:
	case TYPE_DATETIME2:
	case TYPE_TIMESTAMP2:
		c->precision = rd_u8(metadata);
		c->bytes += (c->precision + 1) / 2;
		return c->precision <= 6;
	case TYPE_NEWDECIMAL:
		c->precision = rd_u8(metadata);
		c->scale = rd_u8(metadata);
		c->bytes = (unsigned)binlog_decimal_bytes(c->precision, c->scale);
		return c->bytes;
	case TYPE_BIT:
		c->precision = rd_u8(metadata);
		c->precision += 8u * rd_u8(metadata);
		c->bytes = (c->precision + 7) / 8;
		return c->bytes <= 8;
	case TYPE_VARCHAR:
		c->bytes = rd_u16(metadata);
		c->length_bytes = c->bytes > 255 ? 2 : 1;
		return true;
	case TYPE_STRING:
		return read_string_type(c, metadata);
	case TYPE_BLOB:
	case TYPE_JSON:
	case TYPE_GEOMETRY:
		c->length_bytes = rd_u8(metadata);
		return c->length_bytes >= 1 && c->length_bytes <= 4;
	default:
		return c->bytes;
	}
}

int binlog_table_read(struct binlog_table *t, struct rd *r, struct err *e)
{
	struct slice codes = packet_get_string(r);
	struct rd metadata = rd_of(packet_get_string(r));

	*t = (struct binlog_table){.columns_n = codes.n};
	if (!rd_ok(r) || !codes.n || codes.n > BINLOG_COLUMNS_MAX)
		return binlog_malformed("a table map", e);
	if (!(t->columns = calloc(codes.n, sizeof *t->columns)))
		return err_set(e, ERR_NOMEM, "no memory for a table's columns");
	for (size_t i = 0; i < codes.n; i++) {
		if (!read_column(&t->columns[i], codes.p[i], &metadata))
			return err_set(e, ERR_REFUSED, "column %zu has the unsupported type %u",
				       i + 1, codes.p[i]);
		t->json_n += codes.p[i] == TYPE_JSON;
	}
	return rd_end(&metadata) ? 0 : binlog_malformed("a table map", e);
}

static unsigned long number_after(const char *full_type, char mark)
{
	const char *at = strchr(full_type, mark);

	return at ? strtoul(at + 1, NULL, 10) : 0;
}

/* The cluster shows these types as strings of the length of their text. */
static enum binlog_notation notation_of(const struct binlog_column *c, const char *type)
{
	if (c->bytes == 16 && (!strcmp(type, "uuid") || !strcmp(type, "char(36)")))
		return NOTATION_UUID;
	if ((c->bytes == 16 && (!strcmp(type, "inet6") || !strcmp(type, "varchar(39)"))) ||
	    (c->bytes == 4 && (!strcmp(type, "inet4") || !strcmp(type, "varchar(15)"))))
		return NOTATION_INET;
	return NOTATION_NONE;
}

static bool agrees(const struct binlog_column *c, const struct relation_column *as)
{
	unsigned long length = number_after(as->full_type, '(');
	struct slice type = slice_str(as->type);

	switch (c->type) {
	case TYPE_STRING:
	case TYPE_VARCHAR:
		return c->notation ||
		       ((slice_ends(type, "char") || slice_ends(type, "binary")) &&
			c->bytes == length * binlog_charset_width(as->charset) + c->compressed);
	case TYPE_BLOB:
		return slice_ends(type, "text") || slice_ends(type, "blob") ||
		       as->form == FORM_JSON;
	case TYPE_JSON:
		return as->form == FORM_JSON || slice_is(type, "longtext");
	case TYPE_GEOMETRY:
		return as->form == FORM_BYTES;
	default:
		if ((as->form == FORM_TIME || c->precision) &&
		    (c->precision != length || c->scale != number_after(as->full_type, ',')))
			return false;
		return types[c->type].name && slice_is(type, types[c->type].name);
	}
}

int binlog_table_describe(struct binlog_table *t, const struct relation *relation,
			  enum flavor source, struct err *e)
{
	if (relation == t->relation || !(t->relation = relation))
		return 0;
	size_t n = t->columns_n;
	/* MariaDB logs the hashes of long unique keys. MySQL omits the columns of its indexes. */
	while (n > relation->columns_n && source == FLAVOR_MARIADB &&
	       t->columns[n - 1].type == TYPE_LONGLONG)
		n--;
	if (n != relation->columns_n)
		return err_set(e, ERR_REFUSED, "it has %zu columns in the log, but %zu in the copy",
			       t->columns_n, relation->columns_n);
	for (size_t i = 0; i < n; i++) {
		const struct relation_column *as = &relation->columns[i];
		struct binlog_column *c = &t->columns[i];
		c->is_unsigned = as->form == FORM_NUMBER && strstr(as->full_type, "unsigned");
		if (source == FLAVOR_MARIADB && c->type == TYPE_STRING)
			c->notation = notation_of(c, as->full_type);
		if (agrees(c, as))
			continue;
		/* The log does not give the size of these values. */
		if (c->type == TYPE_TIME || c->type == TYPE_DATETIME || c->type == TYPE_TIMESTAMP)
			return err_set(e, ERR_REFUSED,
				       "column %s has the time format of MariaDB 5.3; convert it "
				       "with ALTER TABLE ... FORCE",
				       as->name);
		return err_set(e, ERR_REFUSED,
			       "column %s is %.60s in the copy, but has another type or character "
			       "set in the log",
			       as->name, as->full_type);
	}
	return 0;
}
