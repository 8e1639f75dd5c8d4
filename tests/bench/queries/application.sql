-- wp-meta-sort
SELECT SQL_CALC_FOUND_ROWS p.ID FROM posts p JOIN postmeta m ON p.ID=m.post_id WHERE m.meta_key='_price'
  AND p.type='product' AND p.status='publish' GROUP BY p.ID ORDER BY MAX(m.meta_value+0) DESC, p.ID LIMIT 12
-- wp-meta-three
SELECT SQL_CALC_FOUND_ROWS p.ID FROM posts p JOIN postmeta a ON p.ID=a.post_id JOIN postmeta b ON p.ID=b.post_id
  JOIN postmeta c ON p.ID=c.post_id WHERE (a.meta_key='_price' AND CAST(a.meta_value AS DECIMAL(10,2)) BETWEEN 10
  AND 200) AND (b.meta_key='_stock_status' AND b.meta_value='instock') AND (c.meta_key='_featured'
  AND c.meta_value='yes') AND p.type='product' AND (p.status='publish' OR p.status='private') GROUP BY p.ID
  ORDER BY p.post_date DESC LIMIT 12
-- wp-meta-or
SELECT SQL_CALC_FOUND_ROWS p.ID FROM posts p JOIN postmeta a ON p.ID=a.post_id JOIN postmeta b ON p.ID=b.post_id
  WHERE ((a.meta_key='_featured' AND a.meta_value='yes') OR (b.meta_key='_stock_status'
  AND b.meta_value='outofstock')) AND p.type='product' AND p.status='publish' GROUP BY p.ID
  ORDER BY p.post_date DESC LIMIT 12
-- wp-meta-not-exists
SELECT SQL_CALC_FOUND_ROWS p.ID FROM posts p LEFT JOIN postmeta a ON p.ID=a.post_id AND a.meta_key='_x7'
  LEFT JOIN postmeta b ON p.ID=b.post_id WHERE (a.post_id IS NULL OR (b.meta_key='_x7' AND b.meta_value='no'))
  AND p.type='post' AND p.status='publish' GROUP BY p.ID ORDER BY p.post_date DESC LIMIT 12
-- wp-by-sku
SELECT p.ID FROM posts p JOIN postmeta m ON p.ID=m.post_id WHERE p.type IN ('product','variation')
  AND p.status<>'trash' AND m.meta_key='_sku' AND m.meta_value='SKU-19000' LIMIT 1
-- wp-by-value
SELECT post_id FROM postmeta WHERE meta_value='u77@example.org'
-- wp-value-number
SELECT post_id FROM postmeta WHERE meta_key='_customer_user' AND meta_value=77
-- wp-order-search
SELECT DISTINCT post_id FROM postmeta WHERE meta_value LIKE '%{mid}%'
  AND meta_key IN ('_billing_name','_billing_email','_x1','_x2')
-- wp-distinct-keys
SELECT DISTINCT meta_key FROM postmeta WHERE meta_key NOT BETWEEN '_' AND '_z' HAVING meta_key NOT LIKE '\_%'
  ORDER BY meta_key LIMIT 30
-- wp-key-prefix
SELECT COUNT(*) FROM postmeta WHERE meta_key LIKE '\_billing\_%'
-- wp-orphans
SELECT COUNT(*) FROM postmeta m LEFT JOIN posts p ON p.ID=m.post_id WHERE p.ID IS NULL
-- wp-thumb-join
SELECT COUNT(*), MAX(p.post_date) FROM postmeta m JOIN posts p ON p.ID=m.meta_value WHERE m.meta_key='_thumb'
-- wp-unused-media
SELECT COUNT(*) FROM posts p WHERE p.type='attachment' AND p.ID<2000 AND NOT EXISTS (SELECT 1 FROM postmeta m
  WHERE m.meta_key='_thumb' AND m.meta_value=p.ID)
-- wp-search
SELECT SQL_CALC_FOUND_ROWS ID FROM posts WHERE (title LIKE '%{rare}%' OR content LIKE '%{rare}%')
  AND type IN ('post','product') AND status='publish'
  ORDER BY title LIKE '%{rare}%' DESC, post_date DESC LIMIT 10
-- wp-terms
SELECT SQL_CALC_FOUND_ROWS p.ID FROM posts p LEFT JOIN term_rel r ON p.ID=r.object_id
  WHERE r.term_id IN (0,1,2,3) AND p.ID NOT IN (SELECT object_id FROM term_rel WHERE term_id IN (9))
  AND p.type='product' AND p.status='publish' GROUP BY p.ID ORDER BY p.post_date DESC LIMIT 10
-- wp-archive
SELECT YEAR(post_date) y, MONTH(post_date) m, COUNT(ID) FROM posts WHERE type='post' AND status='publish'
  GROUP BY YEAR(post_date), MONTH(post_date) ORDER BY y DESC, m DESC
-- wp-pivot
SELECT p.ID, MAX(CASE WHEN m.meta_key='_order_total' THEN m.meta_value END), MAX(CASE WHEN m.meta_key='_billing_email' THEN m.meta_value END)
  FROM posts p JOIN postmeta m ON m.post_id=p.ID WHERE p.type='shop_order' GROUP BY p.ID
-- wp-sales-report
SELECT DATE(p.post_date) d, ROUND(SUM(m.meta_value),2) FROM posts p JOIN postmeta m ON m.post_id=p.ID
  AND m.meta_key='_order_total' WHERE p.type='shop_order' AND p.status IN ('publish','x')
  AND p.post_date>='2023-01-01' GROUP BY d
-- wp-prime-cache
SELECT post_id, meta_key, meta_value FROM postmeta WHERE post_id IN ({ids_200}) ORDER BY meta_id
-- eav-list
SELECT e.id, IF(s1.id>0,s1.value,s0.value) st, n.value, d.value FROM entity e
  JOIN eav_int s0 ON s0.entity_id=e.id AND s0.attr=1 AND s0.store=0 LEFT JOIN eav_int s1 ON s1.entity_id=e.id
  AND s1.attr=1 AND s1.store=1 JOIN eav_text n ON n.entity_id=e.id AND n.attr=1 AND n.store=0
  JOIN eav_dec d ON d.entity_id=e.id AND d.attr=2 AND d.store=0 WHERE IF(s1.id>0,s1.value,s0.value)=1
  ORDER BY n.value, e.id LIMIT 20
-- eav-facets
SELECT a.value, COUNT(DISTINCT a.entity_id) FROM eav_int a JOIN eav_dec d ON d.entity_id=a.entity_id AND d.attr=1
  WHERE a.attr=2 AND d.value BETWEEN 50 AND 300 GROUP BY a.value
-- eav-union
SELECT * FROM (SELECT entity_id, attr, value FROM eav_text UNION ALL SELECT entity_id, attr, value FROM eav_int
  UNION ALL SELECT entity_id, attr, value FROM eav_dec) u WHERE entity_id=77
-- count-all
SELECT COUNT(*) FROM postmeta
-- count-soft-deleted
SELECT COUNT(*) FROM orders WHERE deleted_at IS NULL
-- count-distinct-text
SELECT COUNT(DISTINCT email) FROM orders
-- offset-key
SELECT * FROM orders ORDER BY id LIMIT 20 OFFSET 90000
-- offset-date
SELECT * FROM orders ORDER BY created DESC, id DESC LIMIT 20 OFFSET 50000
-- offset-name
SELECT * FROM customers ORDER BY name, id LIMIT 20 OFFSET 10000
-- top-decimal
SELECT id FROM orders ORDER BY total DESC, id LIMIT 20
-- top-wide-decimal
SELECT id FROM orders ORDER BY tax DESC, id LIMIT 20
-- top-text
SELECT id FROM orders ORDER BY email, id LIMIT 20
-- sort-text
SELECT id FROM orders ORDER BY email, id LIMIT 20 OFFSET 80000
-- random-row
SELECT COUNT(*) FROM (SELECT id FROM orders ORDER BY RAND() LIMIT 5) x
-- sum-decimal
SELECT SUM(total), AVG(total), SUM(tax) FROM orders
-- sum-product
SELECT product_id, SUM(qty*price) s FROM items GROUP BY product_id ORDER BY s DESC LIMIT 10
-- group-status
SELECT status, COUNT(*), SUM(total) FROM orders GROUP BY status
-- group-low
SELECT qty, COUNT(*), SUM(price) FROM items GROUP BY qty
-- group-decimal
SELECT price, COUNT(*) c FROM items GROUP BY price ORDER BY c DESC, price LIMIT 10
-- group-day
SELECT DATE(created) d, COUNT(*), SUM(total) FROM orders GROUP BY d
-- group-month
SELECT DATE_FORMAT(paid,'%Y-%m') d, COUNT(*), SUM(total-tax) FROM orders GROUP BY d
-- group-zone
SELECT DATE(CONVERT_TZ(created,'+00:00','+02:00')) d, COUNT(*) FROM orders GROUP BY d
-- group-text
SELECT email, COUNT(*) c FROM orders GROUP BY email HAVING c>14
-- group-rollup
SELECT status, YEAR(created) y, SUM(total) FROM orders GROUP BY status, y WITH ROLLUP
-- group-join
SELECT c.country, COUNT(DISTINCT o.id), SUM(i.qty*i.price) FROM customers c JOIN orders o ON o.customer_id=c.id
  JOIN items i ON i.order_id=o.id WHERE o.created>='2024-01-01' GROUP BY c.country
-- group-concat
SELECT order_id, GROUP_CONCAT(product_id ORDER BY id) FROM items WHERE order_id<30000 GROUP BY order_id
  ORDER BY 2 DESC, 1 LIMIT 10
-- date-function
SELECT COUNT(*) FROM orders WHERE DATE(created)='2023-05-05'
-- date-difference
SELECT AVG(TIMESTAMPDIFF(SECOND,created,paid)) FROM orders WHERE created+INTERVAL 30 DAY<'2024-01-01'
-- join-unindexed-text
SELECT COUNT(*) FROM legacy l JOIN orders o ON o.email=l.mail4
-- join-unindexed-left
SELECT COUNT(*), COUNT(l.id) FROM customers c LEFT JOIN legacy l ON l.mail4=c.email WHERE c.id<=5000
-- join-unindexed-decimal
SELECT COUNT(*) FROM legacy l JOIN orders o ON o.total=l.amount
-- join-decimal-scales
SELECT COUNT(*) FROM legacy l JOIN items i ON i.price=l.amount WHERE i.id<=20000
-- join-charsets
SELECT COUNT(*) FROM legacy l JOIN customers c ON c.email=l.email
-- join-charsets-left
SELECT COUNT(l.id) FROM customers c LEFT JOIN legacy l ON c.email=l.email WHERE c.id<=3000
-- join-int-to-text
SELECT COUNT(*) FROM legacy l JOIN customers c ON c.ext=l.ext WHERE c.id<=5000
-- join-text-to-int
SELECT COUNT(*) FROM legacy l JOIN customers c ON c.id=l.ref
-- join-lower
SELECT COUNT(*) FROM legacy l JOIN customers c ON LOWER(c.email)=LOWER(l.mail4) WHERE c.id<=3000
-- join-date
SELECT COUNT(*) FROM legacy l JOIN customers c ON DATE(c.created)=l.day
-- join-date-to-datetime
SELECT COUNT(*) FROM legacy l JOIN events e ON e.at=l.day WHERE e.id<=3000
-- join-concat
SELECT COUNT(*) FROM legacy l JOIN entity e ON e.sku=CONCAT('SKU-',l.id)
-- join-derived-text
SELECT COUNT(*), SUM(t.s) FROM customers c LEFT JOIN (SELECT email, SUM(total) s FROM orders WHERE id<20000
  GROUP BY email) t ON t.email=c.email WHERE c.id<=3000
-- join-derived-int
SELECT COUNT(*), SUM(t.s) FROM customers c LEFT JOIN (SELECT customer_id, SUM(total) s FROM orders
  GROUP BY customer_id) t ON t.customer_id=c.id
-- join-derived-day
SELECT COUNT(*), SUM(b.n) FROM (SELECT DATE(created) d, COUNT(*) n FROM customers GROUP BY d) a
  LEFT JOIN (SELECT DATE(created) d, COUNT(*) n FROM orders GROUP BY d) b ON a.d=b.d
-- join-duplicates
SELECT COUNT(*) FROM legacy a JOIN legacy b ON a.mail4=b.mail4 AND a.id<b.id
-- latest-per-group
SELECT COUNT(*) FROM orders o JOIN (SELECT customer_id, MAX(created) m FROM orders
  GROUP BY customer_id) x ON x.customer_id=o.customer_id AND x.m=o.created
-- latest-anti-join
SELECT COUNT(*) FROM orders a LEFT JOIN orders b ON b.customer_id=a.customer_id AND b.created>a.created
  WHERE b.id IS NULL AND a.id>70000
-- latest-window
SELECT COUNT(*) FROM (SELECT ROW_NUMBER() OVER (PARTITION BY customer_id ORDER BY created DESC) n FROM orders) x
  WHERE n=1
-- running-sum
SELECT MAX(s) FROM (SELECT SUM(total) OVER (ORDER BY id) s FROM orders) x
-- in-ints
SELECT COUNT(*), MAX(name) FROM customers WHERE id IN ({ids})
-- in-quoted-ints
SELECT COUNT(*) FROM orders WHERE customer_id IN ({quoted_ids})
-- in-texts
SELECT COUNT(*) FROM customers WHERE email IN ({emails})
-- in-texts-unindexed
SELECT COUNT(*) FROM orders WHERE email IN ({emails})
-- in-ints-on-text
SELECT COUNT(*) FROM legacy WHERE ref IN ({ids})
-- not-in-ints
SELECT COUNT(*) FROM orders WHERE customer_id NOT IN ({ids})
-- in-pairs
SELECT COUNT(*) FROM term_rel WHERE (object_id,term_id) IN ({pairs})
-- or-pairs
SELECT COUNT(*) FROM term_rel WHERE {alternatives}
-- order-by-field
SELECT id FROM customers WHERE id IN ({ids_1000}) ORDER BY FIELD(id,{ids_1000}) LIMIT 20
-- or-columns
SELECT id FROM customers WHERE email='u7@example.org' OR ext='100900' OR name='nobody'
-- or-subquery
SELECT COUNT(*) FROM orders WHERE customer_id=7 OR id IN (SELECT order_id FROM items WHERE product_id=4000)
-- correlated-count
SELECT c.id, (SELECT COUNT(*) FROM orders o WHERE o.customer_id=c.id AND o.status='done') n FROM customers c
  ORDER BY n DESC, id LIMIT 10
-- correlated-last
SELECT SUM((SELECT total FROM orders o WHERE o.customer_id=c.id ORDER BY created DESC LIMIT 1)) FROM customers c
-- exists-unindexed
SELECT COUNT(*) FROM customers c WHERE c.id<=3000 AND EXISTS (SELECT 1 FROM legacy l WHERE l.mail4=c.email)
-- not-exists-unindexed
SELECT COUNT(*) FROM customers c WHERE c.id<=5000 AND NOT EXISTS (SELECT 1 FROM legacy l WHERE l.ext=c.id+100000)
-- not-in-subquery
SELECT COUNT(*) FROM customers WHERE email NOT IN (SELECT email FROM orders)
-- not-in-pairs
SELECT COUNT(*) FROM items WHERE id<=3000 AND (order_id,product_id) NOT IN (SELECT object_id,term_id
  FROM term_rel)
-- exists-join
SELECT COUNT(*) FROM customers c WHERE EXISTS (SELECT 1 FROM orders o JOIN items i ON i.order_id=o.id
  WHERE o.customer_id=c.id AND i.product_id=4000)
-- in-join
SELECT id FROM customers c WHERE c.id=77 AND c.id IN (SELECT o.customer_id FROM orders o
  JOIN items i ON i.order_id=o.id WHERE i.qty>1)
-- derived-pushdown
SELECT * FROM (SELECT customer_id, COUNT(*) n, SUM(total) s FROM orders GROUP BY customer_id) x
  WHERE customer_id=77
-- derived-pushdown-text
SELECT * FROM (SELECT c.email, COUNT(*) n FROM customers c JOIN orders o ON o.customer_id=c.id
  GROUP BY c.email) x WHERE email='u77@example.org'
-- window-pushdown
SELECT * FROM (SELECT customer_id, id, ROW_NUMBER() OVER (PARTITION BY customer_id ORDER BY created DESC) n
  FROM orders) x WHERE customer_id=77 AND n<3
-- distinct-join-page
SELECT DISTINCT c.id, c.name, c.created FROM customers c LEFT JOIN orders o ON o.customer_id=c.id
  WHERE o.status='failed' ORDER BY c.created DESC LIMIT 20
-- json-filter
SELECT COUNT(*) FROM events WHERE doc->>'$.type'='buy' AND doc->'$.n'>500
-- json-group
SELECT doc->>'$.user.lang' l, COUNT(*), SUM(doc->'$.n') FROM events GROUP BY l
-- json-contains
SELECT COUNT(*) FROM events WHERE JSON_CONTAINS(doc,'"{tag}"','$.tags')
-- json-member
SELECT COUNT(*) FROM events WHERE '{tag}' MEMBER OF (doc->'$.tags')
-- json-table
SELECT t, COUNT(*) FROM events, JSON_TABLE(doc,'$.tags[*]' COLUMNS(t VARCHAR(20) PATH '$')) j WHERE id<20000
  GROUP BY t
-- json-sort
SELECT id FROM events ORDER BY JSON_EXTRACT(doc,'$.n') DESC, id LIMIT 10
-- json-join
SELECT COUNT(*) FROM events e JOIN customers c ON c.id=e.doc->>'$.user.id' WHERE c.country='PL' AND e.id<=3000
-- like-infix
SELECT COUNT(*) FROM docs WHERE body LIKE '%{rare}%'
-- like-accent
SELECT COUNT(*) FROM docs WHERE body LIKE '%CAFE%'
-- like-prefix
SELECT id FROM customers WHERE name LIKE '{mid}%' ORDER BY name, id LIMIT 10
-- like-lower
SELECT COUNT(*) FROM docs WHERE LOWER(body) LIKE '%{rare}%'
-- like-concat
SELECT COUNT(*) FROM customers WHERE CONCAT_WS(' ',name,email,ext) LIKE '%{mid}%'
-- like-number
SELECT COUNT(*) FROM orders WHERE id LIKE '%777%' OR total LIKE '%777%' OR created LIKE '%777%'
-- regexp
SELECT COUNT(*) FROM docs WHERE body REGEXP '{rare}|{mid}'
-- find-in-set
SELECT COUNT(*) FROM orders WHERE FIND_IN_SET(status,'open,failed')
-- fulltext-rare
SELECT id FROM docs WHERE MATCH(title,body) AGAINST('{rare}')
-- fulltext-common
SELECT COUNT(*) FROM docs WHERE MATCH(title,body) AGAINST('+{common} +{mid}*' IN BOOLEAN MODE)
-- fulltext-ranked
SELECT COUNT(*) FROM (SELECT id, MATCH(title,body) AGAINST('{common} {mid}') r FROM docs
  WHERE MATCH(title,body) AGAINST('{common} {mid}') ORDER BY r DESC LIMIT 10) x
-- fulltext-or
SELECT COUNT(*) FROM docs WHERE MATCH(title,body) AGAINST('{rare}' IN BOOLEAN MODE) OR id=7
-- fulltext-derived
SELECT COUNT(*) FROM (SELECT id FROM docs WHERE MATCH(title,body) AGAINST('{rare}' IN BOOLEAN MODE)
  UNION SELECT 7) x
-- tree-nested
SELECT n.id, COUNT(p.id) d FROM tree n JOIN tree p ON n.lft BETWEEN p.lft AND p.rgt GROUP BY n.id
  ORDER BY d DESC, n.id LIMIT 5
-- tree-recursive
WITH RECURSIVE t AS (SELECT id FROM tree WHERE parent IS NULL UNION ALL SELECT c.id FROM tree c
  JOIN t ON c.parent=t.id) SELECT COUNT(*) FROM t
-- tree-path
SELECT COUNT(*) FROM tree a JOIN tree b ON b.path LIKE CONCAT(a.path,'%') WHERE a.id<300
-- export-rows
SELECT * FROM orders WHERE id<=20000
