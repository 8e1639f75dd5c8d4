-- The rows that this selects are those that the log must yield as new rows.
-- tests/unit/kits/binlog_kit.c describes the table.
SET sql_mode = '', time_zone = '+00:00';
CREATE TABLE t(i MEDIUMINT, u BIGINT UNSIGNED, d DECIMAL(21,10), r DOUBLE, b BIT(9), y YEAR, dd DATE, t TIME(3),
	dt DATETIME(6), ts TIMESTAMP NULL, e ENUM('a''b','c'), s SET('x','y','z'), c CHAR(70), l VARCHAR(9) CHARSET latin1,
	w TEXT /*M! COMPRESSED */ CHARSET utf16, bi BINARY(3), j JSON, id /*M! UUID */ /*!80000 CHAR(36) */,
	ip /*M! INET6 */ /*!80000 VARCHAR(39) */ /*M! , UNIQUE(j) */ /*!80000 , KEY((i + 1)) */);
CREATE VIEW v AS SELECT i, u, d, r, b + 0, y + 0, dd, t, dt, ts, e, s, c, l, w, bi, j, id, ip FROM t;
BEGIN;
INSERT INTO t VALUES
	(-8388608, 18446744073709551615, -10000000002.0000000304, 1257731656395878.5, 257, 2155, '9999-12-31', '-00:00:00.001',
	'2024-02-29 23:59:58.000012', '2038-01-19 03:14:07', 1, 5, 'ü😀', 'café', REPEAT('a😀', 20), 'a',
	JSON_OBJECT('list', JSON_ARRAY(-1, 70000, 5000000000, 2e0, TRUE, NULL, 1.50), 'text', 'a"\n',
		'times', JSON_ARRAY(DATE'2020-01-02', TIME'-100:01:02.5', TIMESTAMP'2020-01-02 03:04:05'), 'bytes', x'4142'),
	'123e4567-e89b-12d3-a456-426655440000', '1::2:3:4:5:6:0'),
	(0, 0, 0, 1e-300, 0, 0, 0, '838:59:59', 0, 0, 0, 0, '', '', '', '', '[]', NULL, '::ffff:1.2.3.4');
SAVEPOINT `a``b`;
INSERT INTO t VALUES();
COMMIT;
SELECT * FROM v;
/*M! SET GLOBAL log_bin_compress = 1, GLOBAL log_bin_compress_min_len = 10 */;
/*!80000 SET binlog_row_value_options = PARTIAL_JSON */;
UPDATE t SET j = JSON_SET(JSON_REMOVE(j, '$.list[1]'), '$.text', 7, '$.n', 8, '$.list[9]', 9) WHERE i < 0;
SELECT * FROM v WHERE i < 0;
/*!80000 SET binlog_transaction_compression = 1 */;
UPDATE t SET c = REPEAT('c', 70);
SELECT * FROM v;
DELETE FROM t WHERE i = 0;
CREATE TABLE other.o AS SELECT 1 AS a;
XA START 'x';
DELETE FROM other.o;
XA END 'x';
XA PREPARE 'x';
XA COMMIT 'x';
CREATE USER u;
DROP TABLE other.o, t;
