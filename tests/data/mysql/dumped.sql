-- A database that a dump has to bring whole from MariaDB to drover and back: tests/e2e/mysql/mysql_show.t
CREATE DATABASE dumped CHARACTER SET utf8mb4 COLLATE utf8mb4_unicode_ci;
USE dumped;
CREATE TABLE types (
  id INT UNSIGNED NOT NULL AUTO_INCREMENT PRIMARY KEY, a TINYINT(1) DEFAULT 0,
  b DECIMAL(10,3) UNSIGNED DEFAULT 1.5,
  c VARCHAR(50) CHARACTER SET latin1 COLLATE latin1_general_cs DEFAULT 'é''x',
  d DATETIME(3) DEFAULT '2024-01-05' ON UPDATE CURRENT_TIMESTAMP(3),
  e ENUM('a', 'b''c', 'ü') DEFAULT 'ü', f SET('x', 'y'), g BIT(5) DEFAULT b'101', h BLOB, i JSON,
  j YEAR, k TIME(6), l TIMESTAMP NULL, m DOUBLE(8,3), n CHAR(3) BINARY,
  o TEXT COLLATE utf8mb4_bin COMMENT 'c;o--mment', p FLOAT, q INT(5) ZEROFILL, r BINARY(4),
  s DATE DEFAULT '2024-01-01', u INT INVISIBLE DEFAULT 3, v INT AS (a + 1) VIRTUAL,
  w INT AS (a + 2) STORED, x VARCHAR(36) DEFAULT (CONCAT('x', 5 * 3)),
  UNIQUE KEY uk (c(5), e), KEY kx (d DESC), KEY k3 (o(10)), FULLTEXT KEY ft (o),
  CHECK (a < 100), CONSTRAINT nm CHECK (b > 0)
) COMMENT='table;''c' AUTO_INCREMENT=77 ROW_FORMAT=DYNAMIC;
INSERT INTO types (a, c, f, g, h, i, j, k, l, m, n, o, p, q, r) VALUES
  (1, 'é', 'x,y', b'11', x'00ff27', '{"a": [1,2]}', 2024, '12:13:14.123456', '2024-01-05 10:00:00',
   1.5, 'abc', 't\'e\nx\\t', 0.1, 42, 'ab'),
  (2, 'b', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
CREATE TABLE child (id BIGINT PRIMARY KEY, tid INT UNSIGNED, CONSTRAINT fk1 FOREIGN KEY (tid)
  REFERENCES types (id) ON DELETE SET NULL ON UPDATE CASCADE);
INSERT INTO child VALUES (1, 77), (2, NULL);
CREATE TABLE `we``ird t` (`c 1` INT, `select` VARCHAR(5), KEY `k 1` (`c 1`));
CREATE VIEW v1 AS SELECT t.id, t.c, COUNT(*) n FROM types t LEFT JOIN child c ON c.tid = t.id
  GROUP BY t.id, t.c HAVING n > 0;
CREATE VIEW v2 (aa, bb) AS SELECT id, CONCAT(c, '!') FROM types WHERE a < 10 WITH CHECK OPTION;
CREATE VIEW before_v2 AS SELECT * FROM v2;
DELIMITER //
CREATE TRIGGER `tr1` BEFORE INSERT ON `types` FOR EACH ROW BEGIN
  IF NEW.a IS NULL THEN SET NEW.a = 5; END IF;
  SET NEW.o = CONCAT(NEW.o, ';');
END//
DELIMITER ;
