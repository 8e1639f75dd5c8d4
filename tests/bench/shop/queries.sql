-- One query a line. A comment names the class of the queries after it; "zone" runs them with a time zone.
-- lookup
SELECT * FROM customers WHERE id = 1234
SELECT id, first_name FROM customers WHERE email = 'user777@example.com'
SELECT * FROM products WHERE sku = 'SKU-000421'
SELECT * FROM orders WHERE number = 'N00000004242'
SELECT id, name, price FROM products WHERE id IN (3, 14, 159, 265, 358, 979)
SELECT * FROM order_items WHERE order_id = 4711
SELECT * FROM order_items WHERE (order_id, line) IN ((10, 1), (20, 1), (30, 2))
SELECT EXISTS(SELECT 1 FROM orders WHERE customer_id = 99 AND status = 'delivered')
SELECT id FROM customers WHERE email = 'user5@example.com' OR id = 77
SELECT id, email FROM customers WHERE last_name = 'Müller' AND first_name = 'Anna'
SELECT id, email FROM customers WHERE email LIKE 'user123%'
SELECT JSON_UNQUOTE(JSON_EXTRACT(settings, '$.language')) FROM customers WHERE id = 42
SELECT * FROM payments WHERE id = 3000
-- page
SELECT id, total FROM orders ORDER BY id DESC LIMIT 20
SELECT id, total FROM orders ORDER BY id LIMIT 20 OFFSET 5000
SELECT id, total FROM orders WHERE id > 3000 ORDER BY id LIMIT 50
SELECT id, created_at FROM orders ORDER BY created_at DESC LIMIT 20
SELECT id, total, created_at FROM orders WHERE customer_id = 321 ORDER BY created_at DESC LIMIT 10
SELECT id, name, price FROM products WHERE category_id = 17 ORDER BY price, id LIMIT 24
SELECT id, name, price FROM products WHERE visible = 1 ORDER BY price DESC, id DESC LIMIT 24
SELECT id, last_name, first_name FROM customers ORDER BY last_name, first_name, id LIMIT 25
SELECT id, name FROM products ORDER BY name, id LIMIT 25
SELECT id, total FROM orders WHERE status = 'new' ORDER BY id LIMIT 20
SELECT id, total FROM orders WHERE status = 'delivered' ORDER BY created_at DESC LIMIT 20
SELECT id, total FROM orders WHERE shop_id = 1 ORDER BY created_at DESC LIMIT 20
SELECT id, total FROM orders WHERE status IN ('shipped', 'delivered') ORDER BY id DESC LIMIT 20
SELECT id, amount FROM payments WHERE method = 'card' ORDER BY paid_at DESC LIMIT 20
SELECT id, email FROM customers WHERE deleted_at IS NULL AND active = 1 ORDER BY created_at DESC LIMIT 15
-- open range
SELECT id, total FROM orders WHERE created_at >= '2024-12-28' ORDER BY id
SELECT id, total FROM orders WHERE created_at >= '2024-12-28' ORDER BY id LIMIT 20
SELECT id, total FROM orders WHERE created_at >= '2023-02-01' ORDER BY id LIMIT 20
SELECT id, total FROM orders WHERE total > 4900 ORDER BY id
SELECT id, name FROM products WHERE price < 3 ORDER BY id DESC LIMIT 100
SELECT id, email FROM customers WHERE created_at < '2021-01-05' ORDER BY id
-- keyset
SELECT id, created_at FROM orders WHERE created_at > '2024-06-01 10:00:00' OR (created_at = '2024-06-01 10:00:00' AND id > 100) ORDER BY created_at, id LIMIT 20
SELECT id, total FROM orders WHERE total < 200 OR (total = 200 AND id < 5000) ORDER BY total DESC, id DESC LIMIT 20
SELECT id, price FROM products WHERE (price, id) > (250.00, 17) ORDER BY price, id LIMIT 20
SELECT order_id, line FROM order_items WHERE order_id > 5000 OR (order_id = 5000 AND line > 1) ORDER BY order_id, line LIMIT 50
SELECT id FROM orders WHERE shop_id = 1 AND (created_at < '2023-06-01' OR (created_at = '2023-06-01' AND id < 9)) ORDER BY created_at DESC, id DESC LIMIT 20
-- enum
SELECT id, status FROM orders ORDER BY status, id LIMIT 20
SELECT id, status FROM orders ORDER BY status DESC, id DESC LIMIT 20
SELECT status FROM orders ORDER BY status LIMIT 20
SELECT status, COUNT(*) FROM orders GROUP BY status ORDER BY status
SELECT id, tier FROM customers WHERE country = 'NZ' ORDER BY tier DESC, id LIMIT 20
SELECT COUNT(*) FROM orders WHERE status = 'refunded'
-- ends
SELECT MAX(id) FROM orders
SELECT MIN(id), MAX(id) FROM orders
SELECT MIN(price), MAX(price) FROM products
SELECT MIN(price), MAX(price) FROM products WHERE category_id = 17
SELECT MIN(created_at), MAX(created_at) FROM orders
SELECT MIN(total), MAX(total), MAX(id) FROM orders
SELECT MAX(paid_at) FROM payments WHERE method = 'card'
SELECT MIN(email), MAX(email) FROM customers
-- groups of a key
SELECT category_id, MAX(price) FROM products GROUP BY category_id
SELECT category_id, MIN(price), MAX(price) FROM products GROUP BY category_id
SELECT method, MAX(paid_at) FROM payments GROUP BY method
SELECT customer_id, MAX(created_at) FROM orders GROUP BY customer_id ORDER BY customer_id LIMIT 100
SELECT shop_id, MAX(id) FROM orders GROUP BY shop_id
SELECT DISTINCT status FROM orders
SELECT DISTINCT country FROM customers ORDER BY country
SELECT DISTINCT shop_id FROM orders
SELECT DISTINCT brand FROM products ORDER BY brand
SELECT COUNT(DISTINCT method) FROM payments
SELECT tag FROM product_tags GROUP BY tag
-- choice of a key
SELECT COUNT(*) FROM orders WHERE shop_id = 1 AND created_at BETWEEN '2024-03-01' AND '2024-03-03'
SELECT id, total FROM orders WHERE status = 'delivered' AND customer_id = 500
SELECT id FROM orders WHERE status = 'delivered' AND created_at >= '2024-05-01' AND created_at < '2024-05-02'
SELECT id FROM orders WHERE shop_id = 1 AND total > 4900
SELECT id FROM orders WHERE status = 'new' AND created_at >= '2023-06-01'
SELECT id FROM customers WHERE active = 1 AND country = 'NZ'
SELECT id FROM customers WHERE active = 0 AND country = 'US'
SELECT id FROM products WHERE visible = 1 AND price BETWEEN 10 AND 11
SELECT id FROM reviews WHERE stars = 5 AND customer_id = 808
SELECT id FROM customers WHERE active = 1 AND last_name LIKE 'Zim%'
-- join
SELECT o.id, c.email FROM orders o JOIN customers c ON c.id = o.customer_id WHERE o.id = 2020
SELECT p.name, i.quantity, i.price FROM order_items i JOIN products p ON p.id = i.product_id WHERE i.order_id = 999
SELECT o.id, o.total FROM orders o JOIN customers c ON c.id = o.customer_id WHERE c.email = 'user42@example.com' AND o.status = 'delivered'
SELECT o.id, c.last_name FROM orders o JOIN customers c ON c.id = o.customer_id ORDER BY o.created_at DESC LIMIT 20
SELECT o.id FROM orders o JOIN customers c ON c.id = o.customer_id WHERE c.country = 'NZ' AND o.shop_id = 1
SELECT c.email FROM customers c JOIN orders o ON o.customer_id = c.id WHERE c.active = 1 AND o.created_at >= '2024-12-30'
SELECT DISTINCT c.id, c.email FROM customers c JOIN orders o ON o.customer_id = c.id JOIN order_items i ON i.order_id = o.id WHERE i.product_id = 1500 AND o.status = 'delivered'
SELECT SUM(i.quantity) FROM order_items i JOIN products p ON p.id = i.product_id JOIN categories k ON k.id = p.category_id WHERE k.slug = 'category-33' AND p.visible = 1
SELECT p.id, p.name FROM products p JOIN product_tags t ON t.product_id = p.id WHERE t.tag = 'tag7' AND p.visible = 1 ORDER BY p.price, p.id LIMIT 20
SELECT p.id, COUNT(r.id), AVG(r.stars) FROM products p LEFT JOIN reviews r ON r.product_id = p.id WHERE p.category_id = 5 GROUP BY p.id
SELECT o.id FROM orders o LEFT JOIN payments y ON y.order_id = o.id WHERE y.id IS NULL AND o.status = 'paid'
SELECT k.name, parent.name FROM categories k LEFT JOIN categories parent ON parent.id = k.parent_id ORDER BY k.id
SELECT o.number, y.amount FROM payments y JOIN orders o ON o.id = y.order_id WHERE y.method = 'card' AND o.customer_id = 77
-- subquery
SELECT id FROM customers WHERE id IN (SELECT customer_id FROM orders WHERE total > 4900)
SELECT COUNT(*) FROM customers c WHERE NOT EXISTS (SELECT 1 FROM orders o WHERE o.customer_id = c.id)
SELECT c.id FROM customers c WHERE EXISTS (SELECT 1 FROM orders o WHERE o.customer_id = c.id AND o.total > 4900)
SELECT c.id, (SELECT COUNT(*) FROM orders o WHERE o.customer_id = c.id) FROM customers c ORDER BY c.id LIMIT 50
SELECT c.id, (SELECT MAX(created_at) FROM orders o WHERE o.customer_id = c.id) FROM customers c WHERE c.country = 'NZ'
SELECT id, price FROM products WHERE category_id = 9 AND price > (SELECT AVG(price) FROM products WHERE category_id = 9)
SELECT id FROM orders WHERE customer_id = 12 AND id IN (SELECT order_id FROM order_items WHERE quantity > 1)
SELECT p.id FROM products p JOIN (SELECT category_id, MAX(price) AS top FROM products GROUP BY category_id) m ON m.category_id = p.category_id AND m.top = p.price
SELECT c.id, s.spent FROM customers c JOIN (SELECT customer_id, SUM(total) AS spent FROM orders GROUP BY customer_id) s ON s.customer_id = c.id WHERE c.id = 300
WITH RECURSIVE tree AS (SELECT id FROM categories WHERE id = 2 UNION ALL SELECT k.id FROM categories k JOIN tree ON k.parent_id = tree.id) SELECT COUNT(*) FROM products WHERE category_id IN (SELECT id FROM tree)
SELECT id FROM orders WHERE customer_id = 5 UNION SELECT id FROM orders WHERE total > 4950
-- report
SELECT COUNT(*) FROM orders
SELECT COUNT(*), SUM(total), AVG(total) FROM orders WHERE created_at >= '2024-11-01'
SELECT DATE(created_at) AS day, COUNT(*), SUM(total) FROM orders WHERE created_at >= '2024-12-01' GROUP BY day ORDER BY day
SELECT DATE_FORMAT(created_at, '%Y-%m') AS month, SUM(total) FROM orders GROUP BY month ORDER BY month
SELECT COUNT(*) FROM orders WHERE YEAR(created_at) = 2024
SELECT COUNT(*) FROM orders WHERE DATE(created_at) = '2024-05-05'
SELECT product_id, SUM(quantity * price) AS revenue FROM order_items GROUP BY product_id ORDER BY revenue DESC, product_id LIMIT 10
SELECT c.country, SUM(o.total) FROM orders o JOIN customers c ON c.id = o.customer_id GROUP BY c.country
SELECT customer_id, COUNT(*) AS n FROM orders GROUP BY customer_id HAVING n >= 12
SELECT SUM(CASE WHEN status = 'cancelled' THEN 1 ELSE 0 END), SUM(coupon IS NOT NULL) FROM orders
SELECT city, COUNT(*) FROM customers GROUP BY city
SELECT COUNT(DISTINCT customer_id) FROM orders WHERE created_at >= '2024-10-01'
SELECT id, total, SUM(total) OVER (ORDER BY id) FROM orders WHERE customer_id = 321
SELECT id FROM (SELECT id, ROW_NUMBER() OVER (PARTITION BY category_id ORDER BY price DESC, id) AS n FROM products) t WHERE n <= 2
SELECT product_id, GROUP_CONCAT(tag ORDER BY tag) FROM product_tags WHERE product_id <= 100 GROUP BY product_id
SELECT COUNT(*) FROM products WHERE name LIKE '%lamp%'
SELECT ROUND(AVG(DATEDIFF(shipped_at, created_at)), 2) FROM orders WHERE status = 'shipped'
SELECT stars, COUNT(*) FROM reviews WHERE product_id = 77 GROUP BY stars
-- wide decimal
SELECT SUM(amount) FROM payments
SELECT method, SUM(amount), AVG(amount) FROM payments GROUP BY method
SELECT id, amount FROM payments ORDER BY amount DESC, id DESC LIMIT 10
SELECT id, rate FROM payments ORDER BY rate, id LIMIT 10
SELECT MAX(amount) FROM payments
SELECT MIN(rate), MAX(rate) FROM payments
SELECT COUNT(*) FROM payments WHERE amount BETWEEN 100 AND 101
SELECT id FROM payments WHERE rate > 1.998
SELECT SUM(amount * rate) FROM payments WHERE order_id < 5000
SELECT SUM(rate) FROM payments
-- full text
SELECT id FROM products WHERE MATCH(name, description) AGAINST('walnut')
SELECT id FROM products WHERE MATCH(name, description) AGAINST('+walnut +lamp' IN BOOLEAN MODE)
SELECT COUNT(*) FROM reviews WHERE MATCH(body) AGAINST('disappoint*' IN BOOLEAN MODE)
SELECT id FROM reviews WHERE MATCH(body) AGAINST('"arrived broken"' IN BOOLEAN MODE)
SELECT id, stars FROM reviews WHERE MATCH(body) AGAINST('+refund -broken' IN BOOLEAN MODE) AND stars = 1
-- zone
SELECT id, created_at FROM orders ORDER BY created_at DESC LIMIT 20
SELECT * FROM orders ORDER BY created_at LIMIT 20
SELECT MAX(created_at) FROM orders
SELECT MIN(created_at), MAX(created_at) FROM customers
SELECT id, created_at FROM orders WHERE created_at >= '2024-07-01' AND created_at < '2024-07-02' ORDER BY created_at
SELECT id FROM orders WHERE status = 'delivered' ORDER BY created_at DESC, id DESC LIMIT 20
SELECT o.id, c.email FROM orders o JOIN customers c ON c.id = o.customer_id ORDER BY o.created_at DESC LIMIT 20
SELECT DATE(created_at) AS day, COUNT(*) FROM orders WHERE created_at >= '2024-12-01' GROUP BY day
SELECT id, created_at FROM orders WHERE customer_id = 321 ORDER BY created_at DESC LIMIT 5
SELECT * FROM orders WHERE created_at < '2024-03-01' ORDER BY created_at DESC LIMIT 20 OFFSET 40
SELECT DISTINCT created_at FROM orders ORDER BY created_at DESC LIMIT 5
SELECT customer_id, MAX(created_at) FROM orders WHERE customer_id IN (5, 6, 7) GROUP BY customer_id
SELECT UNIX_TIMESTAMP(MAX(created_at)) FROM orders WHERE status = 'delivered'
SELECT * FROM (SELECT id, created_at FROM orders ORDER BY created_at DESC LIMIT 10) t ORDER BY id
SELECT id FROM orders WHERE created_at = (SELECT MAX(created_at) FROM orders)
-- mixed
SELECT * FROM orders WHERE status = 'delivered' ORDER BY total DESC, id DESC LIMIT 10
SELECT * FROM orders WHERE total > 100 AND created_at > '2024-12-20' ORDER BY id DESC LIMIT 50
SELECT * FROM orders WHERE created_at > '2024-06-01' ORDER BY id LIMIT 20
SELECT * FROM orders WHERE created_at > '2024-12-01' ORDER BY id
SELECT * FROM orders WHERE status <> 'delivered' AND created_at > '2024-12-25' ORDER BY id
SELECT * FROM orders WHERE status IN ('new', 'paid') ORDER BY created_at LIMIT 50
SELECT * FROM orders ORDER BY status, created_at DESC LIMIT 20
SELECT * FROM orders WHERE shop_id = 1 ORDER BY status, id LIMIT 20
SELECT * FROM orders ORDER BY status, id LIMIT 20 OFFSET 1000
SELECT DISTINCT status FROM orders ORDER BY status
SELECT status, MIN(id), MAX(id) FROM orders GROUP BY status
SELECT status, MAX(total) FROM orders GROUP BY status
SELECT DISTINCT last_name, first_name FROM customers WHERE last_name LIKE 'S%'
SELECT DISTINCT category_id FROM products WHERE visible = 1
SELECT DISTINCT product_id FROM order_items
SELECT COUNT(DISTINCT product_id) FROM order_items
SELECT order_id, MAX(line) FROM order_items WHERE order_id BETWEEN 100 AND 200 GROUP BY order_id
SELECT category_id, MAX(price) FROM products WHERE category_id < 50 GROUP BY category_id
SELECT method, MAX(paid_at) FROM payments WHERE paid_at < '2024-01-01' GROUP BY method
SELECT method, MIN(paid_at) FROM payments WHERE method IN ('card', 'paypal') GROUP BY method
SELECT MIN(paid_at), MAX(paid_at) FROM payments WHERE method = 'card'
SELECT MAX(id) - MIN(id) FROM orders WHERE shop_id = 1
SELECT MIN(id), MAX(id), COUNT(*) FROM orders
SELECT MAX(id) FROM orders WHERE created_at < '2024-01-01'
SELECT MIN(id) FROM orders WHERE created_at >= '2024-12-30'
SELECT id, name FROM products WHERE name > 'M' OR (name = 'M' AND id > 5) ORDER BY name, id LIMIT 20
SELECT id FROM customers WHERE last_name > 'Kim' OR (last_name = 'Kim' AND first_name > 'Ben') OR (last_name = 'Kim' AND first_name = 'Ben' AND id > 9) ORDER BY last_name, first_name, id LIMIT 20
SELECT id FROM orders WHERE (created_at, id) < ('2024-06-01 00:00:00', 500) ORDER BY created_at DESC, id DESC LIMIT 20
SELECT o.id, c.email FROM orders o LEFT JOIN customers c ON c.id = o.customer_id WHERE o.status = 'delivered' ORDER BY o.created_at DESC LIMIT 20
SELECT o.id, c.email FROM orders o JOIN customers c ON c.id = o.customer_id WHERE c.country = 'US' ORDER BY o.id DESC LIMIT 20
SELECT o.id FROM customers c JOIN orders o ON o.customer_id = c.id AND o.total > 4900 WHERE c.active = 1
SELECT p.name, SUM(i.quantity) FROM orders o JOIN order_items i ON i.order_id = o.id JOIN products p ON p.id = i.product_id WHERE o.created_at >= '2024-12-29' AND p.visible = 1 GROUP BY p.id
SELECT COUNT(*) FROM order_items i JOIN products p ON p.id = i.product_id JOIN categories k ON k.id = p.category_id WHERE k.name = 'Category 7'
SELECT COUNT(*) FROM orders o JOIN customers c ON c.id = o.customer_id WHERE c.city = 'Babaki' AND o.status = 'delivered'
SELECT r.id, c.first_name FROM reviews r JOIN customers c ON c.id = r.customer_id WHERE r.stars = 5 ORDER BY r.id DESC LIMIT 10
SELECT id FROM orders WHERE customer_id IN (SELECT id FROM customers WHERE country = 'NZ') AND status = 'delivered'
SELECT id FROM orders WHERE status = 'delivered' AND (customer_id = 5 OR number = 'N00000000007')
SELECT id FROM products WHERE MATCH(name, description) AGAINST('walnut granite') AND visible = 1 ORDER BY price, id LIMIT 10
SELECT COUNT(*) FROM (SELECT id, MATCH(body) AGAINST('refund') AS score FROM reviews WHERE MATCH(body) AGAINST('refund') ORDER BY score DESC LIMIT 10) t
SELECT COUNT(*) FROM products WHERE MATCH(name, description) AGAINST('lamp')
SELECT COUNT(*) FROM products WHERE MATCH(name, description) AGAINST('bababa')
SELECT COUNT(*) FROM (SELECT id FROM products WHERE MATCH(name, description) AGAINST('bababa' IN BOOLEAN MODE) LIMIT 10) t
SELECT r.id FROM reviews r JOIN products p ON p.id = r.product_id WHERE MATCH(p.name, p.description) AGAINST('walnut') AND r.stars = 5
SELECT method, SUM(rate), AVG(rate), MAX(rate) FROM payments GROUP BY method
SELECT COUNT(*) FROM payments WHERE amount * rate > 1500
SELECT id FROM payments ORDER BY amount * rate DESC LIMIT 5
SELECT MAX(amount * 2) FROM payments
SELECT ROUND(SUM(amount / 3), 2) FROM payments
SELECT COUNT(DISTINCT amount) FROM payments WHERE order_id < 20000
SELECT id, rate FROM payments WHERE order_id BETWEEN 100 AND 1100
SELECT COUNT(*) FROM payments WHERE amount > rate
