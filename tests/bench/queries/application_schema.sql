CREATE TABLE posts (
  ID BIGINT UNSIGNED AUTO_INCREMENT PRIMARY KEY, author BIGINT UNSIGNED NOT NULL, post_date DATETIME NOT NULL,
  content LONGTEXT NOT NULL, title TEXT NOT NULL, status VARCHAR(20) NOT NULL, name VARCHAR(200) NOT NULL,
  parent BIGINT UNSIGNED NOT NULL, type VARCHAR(20) NOT NULL,
  KEY (name(191)), KEY tsd (type, status, post_date, ID), KEY (parent), KEY (author)) COLLATE utf8mb4_unicode_520_ci;
CREATE TABLE postmeta (
  meta_id BIGINT UNSIGNED AUTO_INCREMENT PRIMARY KEY, post_id BIGINT UNSIGNED NOT NULL, meta_key VARCHAR(255),
  meta_value LONGTEXT, KEY (post_id), KEY (meta_key(191))) COLLATE utf8mb4_unicode_520_ci;
CREATE TABLE term_rel (
  object_id BIGINT UNSIGNED NOT NULL, term_id BIGINT UNSIGNED NOT NULL, PRIMARY KEY (object_id, term_id), KEY (term_id));
CREATE TABLE customers (
  id INT PRIMARY KEY, email VARCHAR(120) NOT NULL, name VARCHAR(80) NOT NULL, country CHAR(2) NOT NULL,
  ext VARCHAR(20) NOT NULL, uid CHAR(36) NOT NULL, created DATETIME NOT NULL,
  UNIQUE KEY (email), KEY (name), KEY (ext), UNIQUE KEY (uid));
CREATE TABLE legacy (
  id INT PRIMARY KEY, email VARCHAR(120) CHARACTER SET utf8mb3 NOT NULL, mail4 VARCHAR(120) NOT NULL,
  ext INT NOT NULL, ref VARCHAR(20) NOT NULL, amount DECIMAL(10,2) NOT NULL, day DATE NOT NULL);
CREATE TABLE orders (
  id INT PRIMARY KEY, customer_id INT NOT NULL, status VARCHAR(20) NOT NULL, total DECIMAL(12,2) NOT NULL,
  tax DECIMAL(20,6) NOT NULL, created DATETIME NOT NULL, paid TIMESTAMP NULL, email VARCHAR(120) NOT NULL,
  coupon VARCHAR(20), deleted_at DATETIME, KEY (customer_id), KEY (created), KEY (status));
CREATE TABLE items (
  id INT PRIMARY KEY, order_id INT NOT NULL, product_id INT NOT NULL, qty INT NOT NULL, price DECIMAL(12,4) NOT NULL,
  KEY (order_id), KEY (product_id));
CREATE TABLE entity (id INT UNSIGNED PRIMARY KEY, sku VARCHAR(64) NOT NULL, KEY (sku));
CREATE TABLE eav_int (
  id INT PRIMARY KEY, attr SMALLINT UNSIGNED NOT NULL, store SMALLINT UNSIGNED NOT NULL,
  entity_id INT UNSIGNED NOT NULL, value INT, UNIQUE KEY (entity_id, attr, store), KEY (attr), KEY (store));
CREATE TABLE eav_text (
  id INT PRIMARY KEY, attr SMALLINT UNSIGNED NOT NULL, store SMALLINT UNSIGNED NOT NULL,
  entity_id INT UNSIGNED NOT NULL, value VARCHAR(255), UNIQUE KEY (entity_id, attr, store), KEY (attr), KEY (store));
CREATE TABLE eav_dec (
  id INT PRIMARY KEY, attr SMALLINT UNSIGNED NOT NULL, store SMALLINT UNSIGNED NOT NULL,
  entity_id INT UNSIGNED NOT NULL, value DECIMAL(20,6), UNIQUE KEY (entity_id, attr, store), KEY (attr), KEY (store));
CREATE TABLE events (id INT PRIMARY KEY, doc JSON NOT NULL, user_id INT NOT NULL, at DATETIME(3) NOT NULL, KEY (user_id, at));
CREATE TABLE docs (id INT PRIMARY KEY, title VARCHAR(200) NOT NULL, body TEXT NOT NULL, FULLTEXT (title, body));
CREATE TABLE tree (
  id INT PRIMARY KEY, parent INT, lft INT NOT NULL, rgt INT NOT NULL, path VARCHAR(100) NOT NULL,
  KEY (parent), KEY (lft, rgt), KEY (path));
