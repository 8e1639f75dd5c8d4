CREATE TABLE jobs (
  id BIGINT UNSIGNED AUTO_INCREMENT PRIMARY KEY, state VARCHAR(12) NOT NULL, tries INT NOT NULL, failed_at DATETIME,
  due TIMESTAMP NOT NULL, token BINARY(16) NOT NULL, KEY (state), KEY (tries), KEY (failed_at), KEY (due), KEY (token));
INSERT INTO jobs
  SELECT id, IF(id % 2000, 'done', 'waiting'), IF(id % 2000, 0, 2), IF(id % 2000, NULL, created), created, UNHEX(MD5(id))
  FROM orders WHERE id <= 40000;
CREATE TABLE profiles (
  id INT PRIMARY KEY, email VARCHAR(120) NOT NULL, doc JSON NOT NULL, city VARCHAR(40) AS (doc->>'$.city') VIRTUAL,
  n INT AS (id * 2) STORED, KEY (city), KEY (n));
INSERT INTO profiles (id, email, doc)
  SELECT id, email, JSON_OBJECT('city', CONCAT('c', id), 'zips', JSON_ARRAY(id, id + 100000)) FROM customers;
CREATE INDEX lowered ON profiles ((LOWER(email)));
CREATE INDEX zips ON profiles ((CAST(doc->'$.zips' AS UNSIGNED ARRAY)));
CREATE VIEW v_orders AS
  SELECT o.id, o.total, o.created, c.email, c.name FROM orders o LEFT JOIN customers c ON c.id = o.customer_id;
CREATE VIEW v_totals AS SELECT customer_id, COUNT(*) n, SUM(total) s FROM orders GROUP BY customer_id;
CREATE VIEW v_both AS SELECT id, email FROM customers UNION ALL SELECT id + 100000, email FROM profiles;
CREATE FUNCTION same_id(x INT) RETURNS INT DETERMINISTIC RETURN x;
ANALYZE TABLE jobs, profiles;
