-- MySQL tables with generated columns, an expression index, foreign keys and triggers.
CREATE DATABASE shop;
USE shop;
CREATE TABLE customers (
	id INT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(20) COLLATE utf8mb4_0900_ai_ci NOT NULL UNIQUE,
	loud VARCHAR(20) AS (UPPER(name)) STORED);
CREATE TABLE orders (
	id BIGINT AUTO_INCREMENT PRIMARY KEY, customer INT NOT NULL, doubled INT AS (quantity * 2) VIRTUAL,
	quantity INT NOT NULL DEFAULT 1, total DECIMAL(10, 2) AS (quantity * price) STORED, price DECIMAL(8, 2),
	KEY by_cents ((price * 100)), KEY (doubled), CONSTRAINT positive CHECK (quantity > 0),
	CONSTRAINT buyer FOREIGN KEY (customer) REFERENCES customers (id) ON DELETE CASCADE);
CREATE TABLE reviews (
	id INT PRIMARY KEY, author VARCHAR(20) COLLATE utf8mb4_0900_ai_ci,
	CONSTRAINT writer FOREIGN KEY (author) REFERENCES customers (name) ON UPDATE CASCADE ON DELETE SET NULL);
CREATE TABLE refunds (id INT PRIMARY KEY, order_id BIGINT, FOREIGN KEY (order_id) REFERENCES orders (id));
CREATE TABLE audit (id INT AUTO_INCREMENT PRIMARY KEY, what VARCHAR(40));
CREATE TRIGGER name_trimmed BEFORE INSERT ON customers FOR EACH ROW SET NEW.name = TRIM(NEW.name);
CREATE TRIGGER order_added AFTER INSERT ON orders FOR EACH ROW
	INSERT INTO audit (what) VALUES (CONCAT('order ', NEW.id, ' of ', NEW.customer));
CREATE TRIGGER order_changed AFTER UPDATE ON orders FOR EACH ROW
	INSERT INTO audit (what) VALUES (CONCAT('total ', OLD.total, ' to ', NEW.total));
DELIMITER //
CREATE PROCEDURE reorder(IN who INT, IN times INT)
BEGIN
	WHILE times > 0 DO
		INSERT INTO orders (customer, quantity, price) VALUES (who, times, 2.55);
		SET times = times - 1;
	END WHILE;
END//
DELIMITER ;
INSERT INTO customers (name) VALUES (' Zoë '), ('Bob'), ('René');
CALL reorder(1, 2);
CALL reorder(2, 1);
INSERT INTO reviews VALUES (1, 'Zoë'), (2, 'René');
INSERT INTO refunds VALUES (1, 3);

-- Large enough to be changed online: once by building an index, and once by copying the table.
CREATE TABLE parcels (id INT AUTO_INCREMENT PRIMARY KEY, grams INT, label VARCHAR(9));
INSERT INTO parcels (grams, label)
	WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 300)
	SELECT i * 7, CONCAT('p', i) FROM n;
CREATE UNIQUE INDEX by_label ON parcels (label);
ALTER TABLE parcels MODIFY grams DECIMAL(9, 1), ADD kilos DECIMAL(9, 4) AS (grams / 1000) STORED, ADD KEY (grams);
