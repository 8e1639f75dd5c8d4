-- Runs after the snapshot, so these entries are still in the log.
USE shop;
ALTER TABLE customers MODIFY name VARCHAR(40) NOT NULL, ADD COLUMN city VARCHAR(20) DEFAULT 'Wick';
INSERT INTO orders (customer, quantity, price) VALUES (101, 3, 0.10);
UPDATE times SET d = '2020-02-02' WHERE id = 3;
