CREATE TABLE categories (
  id INT NOT NULL AUTO_INCREMENT PRIMARY KEY,
  parent_id INT NULL,
  name VARCHAR(60) NOT NULL,
  slug VARCHAR(60) NOT NULL,
  UNIQUE KEY slug (slug),
  KEY parent (parent_id)
);
CREATE TABLE customers (
  id INT UNSIGNED NOT NULL AUTO_INCREMENT PRIMARY KEY,
  email VARCHAR(120) NOT NULL,
  first_name VARCHAR(50) NOT NULL,
  last_name VARCHAR(50) NOT NULL,
  country CHAR(2) NOT NULL,
  city VARCHAR(60) NOT NULL,
  tier ENUM('basic','silver','gold','platinum') NOT NULL DEFAULT 'basic',
  active TINYINT(1) NOT NULL DEFAULT 1,
  birthday DATE NULL,
  settings JSON NULL,
  created_at TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP,
  deleted_at DATETIME NULL,
  UNIQUE KEY email (email),
  KEY name (last_name, first_name),
  KEY country (country),
  KEY active (active),
  KEY created (created_at)
);
CREATE TABLE products (
  id INT NOT NULL AUTO_INCREMENT PRIMARY KEY,
  category_id INT NOT NULL,
  sku VARCHAR(20) NOT NULL,
  name VARCHAR(120) NOT NULL,
  description TEXT,
  brand VARCHAR(40) NOT NULL,
  price DECIMAL(10,2) NOT NULL,
  stock INT NOT NULL,
  weight DOUBLE NULL,
  visible TINYINT(1) NOT NULL,
  updated_at DATETIME NOT NULL,
  UNIQUE KEY sku (sku),
  KEY category_price (category_id, price),
  KEY brand (brand),
  KEY price (price),
  KEY visible (visible),
  FULLTEXT KEY words (name, description),
  FOREIGN KEY (category_id) REFERENCES categories (id)
);
CREATE TABLE orders (
  id BIGINT NOT NULL AUTO_INCREMENT PRIMARY KEY,
  shop_id INT NOT NULL,
  customer_id INT UNSIGNED NOT NULL,
  number CHAR(12) NOT NULL,
  status ENUM('new','paid','shipped','delivered','cancelled','refunded') NOT NULL,
  total DECIMAL(12,2) NOT NULL,
  coupon VARCHAR(20) NULL,
  created_at TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP,
  shipped_at DATETIME NULL,
  UNIQUE KEY number (number),
  KEY shop (shop_id),
  KEY customer_created (customer_id, created_at),
  KEY status (status),
  KEY created (created_at),
  KEY total (total),
  FOREIGN KEY (customer_id) REFERENCES customers (id)
);
CREATE TABLE order_items (
  order_id BIGINT NOT NULL,
  line SMALLINT NOT NULL,
  product_id INT NOT NULL,
  quantity INT NOT NULL,
  price DECIMAL(10,2) NOT NULL,
  PRIMARY KEY (order_id, line),
  KEY product (product_id),
  FOREIGN KEY (order_id) REFERENCES orders (id),
  FOREIGN KEY (product_id) REFERENCES products (id)
);
CREATE TABLE payments (
  id BIGINT UNSIGNED NOT NULL AUTO_INCREMENT PRIMARY KEY,
  order_id BIGINT NOT NULL,
  method VARCHAR(20) NOT NULL,
  amount DECIMAL(20,4) NOT NULL,
  rate DECIMAL(36,18) NOT NULL,
  paid_at DATETIME(6) NOT NULL,
  KEY by_order (order_id),
  KEY method_paid (method, paid_at),
  KEY amount (amount),
  KEY rate (rate)
);
CREATE TABLE reviews (
  id INT NOT NULL AUTO_INCREMENT PRIMARY KEY,
  product_id INT NOT NULL,
  customer_id INT UNSIGNED NOT NULL,
  stars TINYINT NOT NULL,
  body TEXT NOT NULL,
  written DATE NOT NULL,
  KEY product_written (product_id, written),
  KEY customer (customer_id),
  KEY stars (stars),
  FULLTEXT KEY body (body)
);
CREATE TABLE product_tags (
  product_id INT NOT NULL,
  tag VARCHAR(30) NOT NULL,
  PRIMARY KEY (product_id, tag),
  KEY tag (tag)
);
