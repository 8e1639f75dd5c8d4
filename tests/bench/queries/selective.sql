-- optional-filter
SELECT id FROM orders WHERE (77 IS NULL OR customer_id=77) AND (NULL IS NULL OR status=NULL)
-- optional-text
SELECT id FROM customers WHERE ('u7@example.org'='' OR email='u7@example.org')
-- optional-zero
SELECT id FROM orders WHERE (customer_id=77 OR 77=0)
-- optional-coalesce
SELECT id FROM orders WHERE customer_id=COALESCE(77,customer_id)
-- false-or
SELECT id FROM orders WHERE 1=0 OR customer_id=77
-- false-and
SELECT id FROM orders WHERE 1=0 AND total>5
-- not-unequal
SELECT id FROM orders WHERE NOT (customer_id<>77)
-- not-less
SELECT id FROM orders WHERE NOT (created<'2024-10-19')
-- equals-true
SELECT id FROM orders WHERE (customer_id=77)=TRUE
-- unequal-rare
SELECT id FROM jobs WHERE state<>'done'
-- not-in-rare
SELECT id FROM jobs WHERE state NOT IN ('done','dropped')
-- unequal-zero
SELECT id, due FROM jobs WHERE tries<>0
-- not-null-rare
SELECT id, due FROM jobs WHERE failed_at IS NOT NULL
-- null-safe
SELECT id FROM orders WHERE customer_id<=>77
-- null-safe-text
SELECT id FROM customers WHERE email<=>'u7@example.org'
-- row-greater
SELECT id FROM orders WHERE (created,id)>('2023-05-05',0) ORDER BY created, id LIMIT 5
-- row-equal-text
SELECT id FROM customers WHERE (email,country) IN (('u7@example.org','US'),('u8@example.org','US'))
-- due-now
SELECT id FROM jobs WHERE due<NOW()-INTERVAL 10 YEAR
-- due-unix
SELECT id FROM jobs WHERE due BETWEEN FROM_UNIXTIME(1620000000) AND FROM_UNIXTIME(1620010000)
-- date-literal
SELECT id FROM orders WHERE created>=DATE('2023-05-05') AND created<DATE_ADD('2023-05-05',INTERVAL 1 DAY)
-- binary-key
SELECT id FROM jobs WHERE token=UNHEX(MD5(7))
-- unsigned-last
SELECT id FROM jobs ORDER BY id DESC LIMIT 1
-- unsigned-range
SELECT id FROM jobs WHERE id>39990 ORDER BY id LIMIT 5
-- unsigned-join
SELECT j.id FROM orders o JOIN jobs j ON j.id=o.id+1 WHERE o.customer_id=77
-- text-binary
SELECT id FROM customers WHERE email=BINARY 'u7@example.org'
-- text-collate-bin
SELECT id FROM customers WHERE email='u7@example.org' COLLATE utf8mb4_bin
-- text-like-binary
SELECT id FROM customers WHERE email LIKE BINARY 'u777%'
-- text-like-whole
SELECT id FROM customers WHERE email LIKE 'u7@example.org'
-- text-like-concat
SELECT id FROM customers WHERE email LIKE CONCAT('u777','%')
-- text-like-escape
SELECT id FROM customers WHERE email LIKE 'u777%' ESCAPE '!'
-- text-lower-value
SELECT id FROM customers WHERE email=LOWER('U7@example.org')
-- text-or-like
SELECT id FROM customers WHERE email LIKE 'u777%' OR name LIKE 'zzz%'
-- text-subquery
SELECT id FROM customers WHERE email=(SELECT email FROM orders WHERE id=5)
-- text-in-union
SELECT id FROM customers WHERE email IN (SELECT email FROM orders WHERE id=5 UNION SELECT email FROM orders
  WHERE id=6)
-- stored-function
SELECT id FROM orders WHERE customer_id=same_id(77)
-- index-expression
SELECT id FROM profiles WHERE LOWER(email)='u7@example.org'
-- index-generated
SELECT id FROM profiles WHERE city='c77'
-- index-generated-match
SELECT id FROM profiles WHERE id*2=154
-- index-array
SELECT id FROM profiles WHERE 77 MEMBER OF (doc->'$.zips')
-- view-by-text
SELECT id FROM v_orders WHERE email='u7@example.org'
-- view-newest
SELECT id, name FROM v_orders ORDER BY created DESC LIMIT 5
-- view-union
SELECT id FROM v_both WHERE email='u7@example.org'
-- view-totals-in
SELECT * FROM v_totals WHERE customer_id IN (7,8,9)
-- view-totals-join
SELECT c.id, t.s FROM customers c JOIN v_totals t ON t.customer_id=c.id WHERE c.id=77
-- left-to-inner
SELECT o.id FROM orders o LEFT JOIN customers c ON c.id=o.customer_id
  WHERE c.email IN ('u7@example.org','u8@example.org')
-- left-to-inner-like
SELECT o.id FROM orders o LEFT JOIN customers c ON c.id=o.customer_id WHERE c.email LIKE 'u777%'
-- left-to-inner-ints
SELECT o.id FROM orders o LEFT JOIN items i ON i.order_id=o.id WHERE i.product_id IN (4000,4001)
-- left-nested
SELECT c.id, i.qty FROM customers c LEFT JOIN (orders o JOIN items i ON i.order_id=o.id) ON o.customer_id=c.id
  WHERE c.id=77
-- left-nested-left
SELECT c.id, i.qty FROM customers c LEFT JOIN (orders o
  LEFT JOIN items i ON i.order_id=o.id) ON o.customer_id=c.id WHERE c.email='u7@example.org'
-- left-derived-join
SELECT c.id, x.qty FROM customers c LEFT JOIN (SELECT o.customer_id, i.qty FROM orders o
  JOIN items i ON i.order_id=o.id) x ON x.customer_id=c.id WHERE c.id IN (7,8)
-- left-derived-distinct
SELECT DISTINCT c.id, x.status FROM customers c LEFT JOIN (SELECT customer_id, status FROM orders
  WHERE deleted_at IS NULL) x ON x.customer_id=c.id WHERE c.id IN (7,8)
-- left-derived-count
SELECT c.id, COUNT(x.status) FROM customers c LEFT JOIN (SELECT customer_id, status FROM orders
  WHERE deleted_at IS NULL) x ON x.customer_id=c.id WHERE c.id IN (7,8) GROUP BY c.id
-- right-join
SELECT o.id FROM orders o RIGHT JOIN customers c ON c.id=o.customer_id WHERE c.id=77
-- join-or
SELECT o.id FROM customers c JOIN orders o ON o.customer_id=c.id OR o.id=c.id WHERE c.id=77
-- lateral
SELECT c.id, x.id FROM customers c, LATERAL (SELECT id FROM orders o WHERE o.customer_id=c.id
  ORDER BY created DESC LIMIT 2) x WHERE c.id<5
-- cte-twice
WITH o AS (SELECT id, customer_id FROM orders WHERE deleted_at IS NULL) SELECT b.id FROM o a
  JOIN o b ON a.customer_id=b.customer_id WHERE a.id=77
-- in-subquery-page
SELECT id FROM orders WHERE id IN (SELECT order_id FROM items WHERE qty=5) ORDER BY id DESC LIMIT 10
-- in-subquery-nested
SELECT id FROM items WHERE id=77 AND order_id IN (SELECT id FROM orders WHERE customer_id IN (SELECT id
  FROM customers WHERE country<>'XX'))
-- not-in-one-row
SELECT id FROM orders WHERE customer_id=77 AND id NOT IN (SELECT order_id FROM items WHERE qty=5)
-- in-subquery-or
SELECT id FROM orders WHERE id=77 AND (status='x' OR id IN (SELECT order_id FROM items WHERE qty>1))
-- exists-nested
SELECT id FROM customers c WHERE EXISTS (SELECT 1 FROM orders o WHERE o.customer_id=c.id AND EXISTS (SELECT 1
  FROM items i WHERE i.order_id=o.id AND i.product_id=4000))
-- exists-through
SELECT id FROM orders o WHERE EXISTS (SELECT * FROM customers c JOIN term_rel r ON r.object_id=c.id
  WHERE c.id=o.customer_id AND c.email='u7@example.org')
-- group-page
SELECT c.id, COUNT(o.id) FROM customers c LEFT JOIN orders o ON o.customer_id=c.id GROUP BY c.id
  ORDER BY c.id LIMIT 10
-- group-page-down
SELECT c.id, COUNT(o.id) FROM customers c LEFT JOIN orders o ON o.customer_id=c.id GROUP BY c.id
  ORDER BY c.id DESC LIMIT 10
-- join-page
SELECT o.id, c.name FROM orders o JOIN customers c ON c.id=o.customer_id WHERE c.country='US'
  ORDER BY o.created DESC LIMIT 10
-- union-page (any rows)
SELECT * FROM (SELECT id FROM orders UNION ALL SELECT id FROM items) x LIMIT 1
-- max-join
SELECT MAX(o.created) FROM orders o JOIN customers c ON c.id=o.customer_id WHERE c.email='u7@example.org'
