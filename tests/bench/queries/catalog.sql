-- show-tables
SHOW TABLES
-- show-one
SHOW TABLES LIKE 't77'
-- show-columns
SHOW FULL COLUMNS FROM t77
-- table-exists
SELECT COUNT(*) FROM information_schema.TABLES WHERE table_schema=DATABASE() AND table_name='t77'
-- columns-of-one
SELECT column_name, data_type FROM information_schema.COLUMNS WHERE table_schema=DATABASE() AND table_name='t77'
-- columns-of-all
SELECT table_name, column_name, data_type FROM information_schema.COLUMNS WHERE table_schema=DATABASE()
-- keys-of-one
SELECT index_name, column_name FROM information_schema.STATISTICS WHERE table_schema='many' AND table_name='t77'
-- foreign-keys-of-one
SELECT k.column_name, r.delete_rule FROM information_schema.KEY_COLUMN_USAGE k
  JOIN information_schema.REFERENTIAL_CONSTRAINTS r ON r.constraint_name=k.constraint_name
  AND r.constraint_schema=k.table_schema WHERE k.table_schema='many' AND k.table_name='t71'
-- referring-to-one
SELECT table_name FROM information_schema.KEY_COLUMN_USAGE WHERE referenced_table_schema='many'
  AND referenced_table_name='t0'
-- tables-with-columns
SELECT c.column_name FROM information_schema.TABLES t
  JOIN information_schema.COLUMNS c ON c.table_schema=t.table_schema AND c.table_name=t.table_name
  WHERE t.table_schema='many' AND t.table_name='t77'
-- sizes
SELECT COUNT(data_length+index_length) FROM information_schema.TABLES WHERE table_schema='many'
