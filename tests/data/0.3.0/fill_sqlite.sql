-- Tables in SQLite's dialect. round(2.675, 2) depends on the version of SQLite, so it is in an index but
-- in no result.
CREATE TABLE prices(id INTEGER PRIMARY KEY, size INT AS (length(name)) VIRTUAL, name TEXT,
	twice REAL AS (amount * 2) STORED, amount REAL, sold INT DEFAULT 0);
CREATE INDEX by_rounded ON prices(round(amount, 2));
CREATE UNIQUE INDEX by_lower ON prices(lower(name));
CREATE UNIQUE INDEX unsold ON prices(amount) WHERE sold = 0;
INSERT INTO prices(name, amount, sold) VALUES('Tea', 2.675, 0), ('Cake', 4.5, 0), ('Scone', 4.5, 1);

CREATE TABLE readings(id INTEGER PRIMARY KEY, unused TEXT, value INT);
WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 300)
INSERT INTO readings SELECT i, 'x', i * i FROM n;
-- These two run online.
CREATE INDEX odd ON readings(value % 10, id) WHERE id % 2;
ALTER TABLE readings DROP COLUMN unused;
