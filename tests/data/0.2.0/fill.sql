-- MySQL-defined tables with every column type, and the other kinds of schema object.
CREATE DATABASE shop COLLATE utf8mb4_general_ci;
USE shop;
CREATE TABLE numbers (
	id INT AUTO_INCREMENT PRIMARY KEY, t TINYINT, tu TINYINT UNSIGNED, s SMALLINT, m MEDIUMINT,
	z INT(6) UNSIGNED ZEROFILL, b BIGINT, bu BIGINT UNSIGNED, flag BOOLEAN, bits BIT(10), y YEAR,
	money DECIMAL(10, 2), wide DECIMAL(40, 10), f FLOAT, fixed FLOAT(7, 2), d DOUBLE,
	KEY (bu), KEY (wide));
INSERT INTO numbers VALUES
	(NULL, -128, 0, -32768, -8388608, 0, -9223372036854775808, 0, FALSE, b'0', 1901, -99999999.99,
		-123456789012345678901234567890.0123456789, -1.5, -0.25, -1e300),
	(NULL, 127, 255, 32767, 8388607, 42, 9223372036854775807, 18446744073709551615, TRUE, b'1111111111',
		2155, 0.1, 123456789012345678901234567890.0123456789, 3.25, 12345.67, 0.1);
INSERT INTO numbers () VALUES ();
CREATE TABLE times (
	id INT PRIMARY KEY, d DATE, t TIME, t6 TIME(6), dt DATETIME, dt3 DATETIME(3), ts TIMESTAMP(6) NULL,
	KEY (ts));
SET time_zone = '+02:00';
INSERT INTO times VALUES
	(1, '1000-01-01', '-838:59:59', '00:00:00.000001', '1000-01-01', '2024-02-29 23:59:59.999',
		'1970-01-01 02:00:01'),
	(2, '9999-12-31', '838:59:59', '12:34:56.5', '9999-12-31 23:59:59', '2000-01-01',
		'2024-07-01 12:00:00.25'),
	(3, NULL, NULL, NULL, NULL, NULL, NULL);
CREATE TABLE strings (
	id INT PRIMARY KEY, c CHAR(5), v VARCHAR(20), tt TINYTEXT, t TEXT, mt MEDIUMTEXT, lt LONGTEXT,
	e ENUM('small', 'large', 'huge'), s SET('red', 'green', 'blue'), j JSON, b BINARY(4),
	vb VARBINARY(8), tb TINYBLOB, bl BLOB, mb MEDIUMBLOB, lb LONGBLOB, g GEOMETRY,
	UNIQUE KEY (v), FULLTEXT KEY (t));
INSERT INTO strings VALUES
	(1, 'ab ', 'Café', '', 'sheep graze quietly', 'it''s "quoted"', REPEAT('long ', 2000), 'large',
		'blue,red', '{"a": [1, 2.5, null], "b": "é"}', x'00ff', x'00', '', x'deadbeef', x'01',
		REPEAT(x'02', 9000), x'000000000101000000000000000000f03f0000000000000040'),
	(2, '🐑', 'zebra', 'tab\there', 'dogs herd sheep', NULL, NULL, 'small', '', '[]', NULL, NULL, NULL,
		NULL, NULL, NULL, NULL);

CREATE TABLE customers (id INT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(20) NOT NULL UNIQUE)
	AUTO_INCREMENT = 100 COMMENT 'who buys';
CREATE TABLE orders (
	id BIGINT AUTO_INCREMENT PRIMARY KEY, customer INT NOT NULL, quantity INT NOT NULL DEFAULT 1,
	price DECIMAL(8, 2), total DECIMAL(10, 2) AS (quantity * price) STORED,
	doubled INT AS (quantity * 2) VIRTUAL, CONSTRAINT positive CHECK (quantity > 0),
	CONSTRAINT buyer FOREIGN KEY (customer) REFERENCES customers (id) ON DELETE CASCADE);
CREATE TABLE audit (id INT AUTO_INCREMENT PRIMARY KEY, what VARCHAR(40));
CREATE TRIGGER order_added AFTER INSERT ON orders FOR EACH ROW
	INSERT INTO audit (what) VALUES (CONCAT('order ', NEW.id, ' of ', NEW.customer));
CREATE TRIGGER name_trimmed BEFORE INSERT ON customers FOR EACH ROW SET NEW.name = TRIM(NEW.name);
CREATE VIEW spending AS
	SELECT c.name, SUM(o.total) AS spent FROM customers c JOIN orders o ON o.customer = c.id GROUP BY c.name;
CREATE FUNCTION with_tax(net DECIMAL(10, 2)) RETURNS DECIMAL(10, 2) DETERMINISTIC RETURN net * 1.2;
DELIMITER //
CREATE PROCEDURE reorder(IN who INT, IN times INT)
BEGIN
	WHILE times > 0 DO
		INSERT INTO orders (customer, quantity, price) VALUES (who, times, 2.50);
		SET times = times - 1;
	END WHILE;
END//
DELIMITER ;
INSERT INTO customers (name) VALUES (' Ann '), ('Bob'), ('Gone');
DELETE FROM customers WHERE name = 'gone';
CALL reorder(100, 2);
