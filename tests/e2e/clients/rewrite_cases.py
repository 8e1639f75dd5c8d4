"""Statements for each of the planner's rewrites. The expected rows are those of MySQL 8.4."""

TABLES = [
    """CREATE TABLE buyer (id INT PRIMARY KEY, name VARCHAR(20) COLLATE utf8mb4_0900_ai_ci,
       city VARCHAR(20), KEY (name))""",
    """CREATE TABLE sale (id INT PRIMARY KEY, buyer INT, tries INT NOT NULL, code VARCHAR(20),
       KEY (buyer), KEY (tries), KEY (code))""",
    "CREATE TABLE line (id INT PRIMARY KEY, sale INT NOT NULL, article INT, KEY (sale), KEY (article))",
    """CREATE TABLE article (id INT PRIMARY KEY, ean INT UNIQUE, grams INT, added TIMESTAMP NULL,
       tare TINYINT AS (COALESCE(grams, 0) + 1) STORED, hour INT AS (HOUR(added)) STORED,
       KEY (tare), KEY (hour))""",
    "CREATE TABLE job (id INT PRIMARY KEY, tries INT, state VARCHAR(9), KEY (tries), KEY (state))",
    "CREATE TABLE visit (id INT PRIMARY KEY, added DATETIME, KEY (added))",
    """CREATE VIEW sold AS SELECT s.id, s.buyer, l.article, 1 AS one, COALESCE(l.article, 0) AS known
       FROM sale s JOIN line l ON l.sale = s.id""",
    "CREATE VIEW sold_again AS SELECT buyer, article, one + 1 AS two FROM sold WHERE id < 13",
    "CREATE VIEW codes AS SELECT code, COUNT(*) AS n FROM sale GROUP BY code",
    "CREATE VIEW totals AS SELECT buyer, COUNT(*) AS n FROM sale GROUP BY buyer",
    """CREATE VIEW buyer_totals AS SELECT b.id, b.name, COUNT(s.id) AS n FROM buyer b
       LEFT JOIN sale s ON s.buyer = b.id GROUP BY b.id""",
    "CREATE VIEW events AS SELECT id, buyer, code FROM sale UNION ALL SELECT -id, article, 'b' FROM line",
    "CREATE VIEW nested0 AS SELECT s.id FROM buyer b JOIN sale s ON LOWER(s.code) = LOWER(b.city)",
    *(f"CREATE VIEW nested{i + 1} AS SELECT * FROM nested{i}" for i in range(12)),  # as deep as SQLite allows
]

# Buyer 4 has no sale, sale 12 no line, and sale 14 no buyer. Some strings differ only in case.
ROWS = [
    "SET time_zone = '+00:00'",
    "INSERT INTO buyer VALUES (1, 'ann', 'Rome'), (2, 'Ann', 'ROME'), (3, 'bob', 'Oslo'), (4, NULL, NULL)",
    """INSERT INTO sale VALUES (10, 1, 0, 'a'), (11, 1, 0, 'A'), (12, 2, 1, 'b'), (13, 3, 2, 'oslo'),
       (14, NULL, 3, NULL)""",
    "INSERT INTO line VALUES (20, 10, 1), (21, 10, NULL), (22, 11, 1), (23, 13, 2), (24, 14, 9)",
    """INSERT INTO article (id, ean, grams, added)
       VALUES (1, NULL, 5, '2024-01-01 10:00:00'), (2, NULL, NULL, '2024-01-01 12:00:00'), (3, 7, 6, NULL)""",
    "INSERT INTO visit VALUES (1, '2024-01-01 23:59:59'), (2, '2024-01-02'), (3, '2024-01-02')",
    # The store searches for rare values only among many common ones.
    "INSERT INTO job VALUES (1, -1, 'bad'), (2, 1, 'new'), (3, 4, 'Wait'), (4, NULL, NULL), (5, 3, 'SENT'), "
    + ", ".join(f"({i}, 0, 'done')" for i in range(6, 2000)),
    "ANALYZE TABLE job",
]

LARGE_ROWS = [
    """INSERT INTO buyer WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 49)
       SELECT a.i * 50 + b.i, CONCAT('n', a.i * 50 + b.i), CONCAT('c', a.i * 50 + b.i) FROM n a, n b""",
    "INSERT INTO sale SELECT id, id DIV 4, id = 7, CONCAT('c', id DIV 4) FROM buyer",
    "INSERT INTO line SELECT id, id DIV 2, id DIV 4 FROM buyer",
    "INSERT INTO article (id, ean, grams) SELECT id, id, id % 100 FROM buyer",
    "ANALYZE TABLE buyer, sale, line, article",
]


def outcome(run, script, after_marked=lambda: None):
    """Runs statements that semicolons separate, in a transaction that is rolled back if there are several.

    Returns their rows, sorted within each statement. The statement under test is the last, or begins with !.
    """
    statements = [sql.strip() for sql in script.split(";")]
    marked = next((sql for sql in statements if sql[0] == "!"), statements[-1])
    rows = []
    if len(statements) > 1:
        run("BEGIN")
    try:
        for sql in statements:
            rows += sorted(",".join("NULL" if v is None else str(v) for v in row)
                           for row in run(sql.lstrip("!")))
            if sql is marked:
                after_marked()
    finally:
        run("ROLLBACK")
    return " ".join(rows)


def doubling_ctes(n):
    """Each query of WITH joins the previous one with itself, so that the last stands for 2^n tables."""
    ctes = (f"c{i + 1} AS (SELECT x.id FROM c{i} x JOIN c{i} y ON y.id = x.id)" for i in range(n))
    return f"WITH c0 AS (SELECT id FROM buyer), {', '.join(ctes)} SELECT id FROM c{n}"


FIRES, MUST_NOT, MAY = True, False, None

# For each rule: whether it fires, the statements, and their rows.
CASES = {
    "fold_constants": [
        (FIRES, "SELECT id FROM sale WHERE buyer = COALESCE(1, buyer)", "10 11"),
        (FIRES, "SELECT id FROM sale WHERE code = IFNULL('A', code)", "10 11"),
        (MUST_NOT, "SELECT id FROM sale WHERE buyer = COALESCE(NULL, buyer)", "10 11 12 13"),
        (MUST_NOT, "SELECT id FROM sale WHERE code = COALESCE(0, code)", ""),
        (MAY, """PREPARE p FROM 'SELECT id FROM buyer WHERE id = COALESCE(?, id)'; SET @v = 2, @none = NULL;
              EXECUTE p USING @v; EXECUTE p USING @none; EXECUTE p USING @v""", "2 1 2 3 4 2"),
        (FIRES, "SELECT id FROM sale WHERE 1 = 0 OR buyer = 1", "10 11"),
        (FIRES, "SELECT id FROM sale WHERE 2 IS NULL OR buyer = 2", "12"),
        (FIRES, "SELECT id FROM sale WHERE ('b' = '' AND tries = 0) OR code = 'b'", "12"),
        (FIRES, "SELECT id FROM sale WHERE 1 = 0 OR NULL = 1", ""),
        (MUST_NOT, "SELECT id FROM buyer WHERE 'a' = 'A' OR id = 1", "1 2 3 4"),
        (MUST_NOT, "SELECT id FROM buyer WHERE '0' = 0 OR id = 1", "1 2 3 4"),
        (MUST_NOT, "SELECT id FROM buyer WHERE (NULL OR id = 1) IS NULL", "2 3 4"),
        (MAY, "SELECT id FROM buyer WHERE NOT (NULL OR id = 1)", ""),
        (MAY, """PREPARE p FROM 'SELECT id FROM buyer WHERE ? IS NULL OR id = ?'; SET @v = 2, @none = NULL;
              EXECUTE p USING @v, @v; EXECUTE p USING @none, @none; EXECUTE p USING @v, @v""", "2 1 2 3 4 2"),
        (MAY, """SELECT (SELECT id FROM buyer WHERE (1 = 0 AND SUM(s.tries) > 0) OR id = 1)
              FROM sale s""", "1"),
    ],
    "push_not": [
        (FIRES, "SELECT id FROM sale WHERE NOT (buyer < 2)", "12 13"),
        (FIRES, "SELECT id FROM sale WHERE NOT (buyer = 1 AND code LIKE 'a%')", "12 13"),
        (FIRES, "SELECT id FROM sale WHERE NOT (buyer IS NULL OR tries BETWEEN 1 AND 2)", "10 11"),
        (FIRES, "SELECT id FROM buyer WHERE NOT (id IN (SELECT buyer FROM sale))", ""),
        (MUST_NOT, """SELECT id FROM buyer WHERE NOT (id < ALL (SELECT buyer FROM sale WHERE tries = 1
                   OR tries = 2))""", "2 3 4"),
        (MUST_NOT, "SELECT id FROM sale WHERE NOT (buyer <=> 1)", "12 13 14"),
    ],
    "inner_join": [
        (FIRES, """SELECT b.id, d.id FROM buyer b LEFT JOIN sale s ON s.buyer = b.id
                LEFT JOIN LATERAL (SELECT id FROM line WHERE sale = s.id ORDER BY id LIMIT 1) d ON TRUE
                WHERE s.tries < 2""", "1,20 1,22 2,NULL"),
        (FIRES, "SELECT b.id, s.id FROM buyer b LEFT JOIN sale s ON s.buyer = b.id WHERE s.tries IN (1, 2)",
         "2,12 3,13"),
        (FIRES, "SELECT b.id, s.id FROM sale s RIGHT JOIN buyer b ON s.buyer = b.id WHERE s.tries + 1 > 2",
         "3,13"),
        (FIRES, """SELECT b.id, l.id FROM buyer b LEFT JOIN sale s ON s.buyer = b.id
                JOIN line l ON l.sale = s.id""", "1,20 1,21 1,22 3,23"),
        (FIRES, """!DELETE b FROM buyer b LEFT JOIN sale s ON s.buyer = b.id WHERE s.tries IN (1, 2);
                SELECT id FROM buyer""", "1 4"),
        (MUST_NOT, """SELECT b.id FROM buyer b LEFT JOIN sale s ON s.buyer = b.id
                   WHERE s.tries = 1 OR b.id = 4""", "2 4"),
        (MUST_NOT, "SELECT b.id FROM buyer b LEFT JOIN sale s ON s.buyer = b.id WHERE s.tries IS NOT TRUE",
         "1 1 4"),
        (MUST_NOT, "SELECT b.id FROM buyer b LEFT JOIN sale s ON s.buyer = b.id WHERE s.tries IS UNKNOWN",
         "4"),
        (MUST_NOT, """SELECT b.id FROM buyer b LEFT JOIN sale s ON s.buyer = b.id
                   WHERE s.id NOT IN (SELECT sale FROM line WHERE id < 0)""", "1 1 2 3 4"),
        (MUST_NOT, """SELECT b.id, l.id FROM buyer b LEFT JOIN sale s ON s.buyer = b.id
                   LEFT JOIN line l ON l.sale = s.id""", "1,20 1,21 1,22 2,NULL 3,23 4,NULL"),
    ],
    "anti_join": [
        (MUST_NOT, """SELECT b.id, s.id FROM buyer b LEFT JOIN sale s ON s.buyer = b.id
                   LEFT JOIN LATERAL (SELECT s.id AS x FROM line WHERE s.tries > 0 LIMIT 1) d ON TRUE
                   WHERE d.x IS NULL""", "1,10 1,11 4,NULL"),
        (FIRES, "SELECT b.id FROM buyer b LEFT JOIN sale s ON s.buyer = b.id WHERE s.id IS NULL", "4"),
        (FIRES, """SELECT b.id FROM buyer b LEFT JOIN sale s ON s.buyer = b.id AND s.tries > 0
                WHERE s.buyer IS NULL""", "1 4"),
        (MAY, """CREATE TEMPORARY TABLE t (id INT PRIMARY KEY, buyer INT, KEY (buyer));
              INSERT INTO t VALUES (1, 1), (2, 1);
              !SELECT b.id FROM buyer b LEFT JOIN t ON t.buyer = b.id WHERE t.id IS NULL;
              DROP TEMPORARY TABLE t""", "2 3 4"),
        (MUST_NOT, "SELECT s.id FROM sale s LEFT JOIN line l ON l.sale = s.id WHERE l.article IS NULL",
         "10 12"),
        (MUST_NOT, """SELECT s.id FROM sale s LEFT JOIN line l ON l.sale = s.id
                   WHERE l.id IS NULL OR s.id = 10""", "10 10 12"),
    ],
    "flatten_join": [
        (FIRES, """SELECT b.id, s.id, l.id FROM buyer b
                LEFT JOIN (sale s JOIN line l ON l.sale = s.id) ON s.buyer = b.id""",
         "1,10,20 1,10,21 1,11,22 2,NULL,NULL 3,13,23 4,NULL,NULL"),
        (FIRES, """SELECT b.id, s.id, a.id FROM buyer b
                LEFT JOIN (sale s LEFT JOIN article a ON a.id = 3) ON s.buyer = b.id""",
         "1,10,3 1,11,3 2,12,3 3,13,3 4,NULL,NULL"),
        (FIRES, """SELECT b.id, l.id FROM sale s JOIN line l ON l.sale = s.id AND l.article = 2
                RIGHT JOIN buyer b ON s.buyer = b.id""", "1,NULL 2,NULL 3,23 4,NULL"),
        (MUST_NOT, """SELECT b.id, s.id FROM buyer b
                   LEFT JOIN (sale s LEFT JOIN line l ON l.sale = s.id) ON s.buyer = b.id AND l.id IS NULL""",
         "1,NULL 2,12 3,NULL 4,NULL"),
        (MUST_NOT, """SELECT b.id, l.id FROM buyer b
                   LEFT JOIN (sale s JOIN line l ON l.sale = s.id) ON s.buyer = b.id FOR UPDATE""",
         "1,20 1,21 1,22 2,NULL 3,23 4,NULL"),
        (FIRES, """SELECT x.id, l.id FROM sale x
                LEFT JOIN (sale s JOIN line l ON l.sale = s.id AND l.id = 22) ON s.tries = x.tries""",
         "10,22 11,22 12,NULL 13,NULL 14,NULL"),
    ],
    "merge_derived": [
        (FIRES, "SELECT b.id, v.* FROM buyer b LEFT JOIN sold v ON v.buyer = b.id",
         "1,10,1,1,1,1 1,10,1,NULL,1,0 1,11,1,1,1,1 2,NULL,NULL,NULL,NULL,NULL "
         "3,13,3,2,1,2 4,NULL,NULL,NULL,NULL,NULL"),
        (FIRES, "SELECT b.id, v.two FROM buyer b LEFT JOIN sold_again v ON v.buyer = b.id",
         "1,2 1,2 1,2 2,NULL 3,NULL 4,NULL"),
        (FIRES, """SELECT s.id, SUM(l.one) FROM buyer s LEFT JOIN sold l ON l.buyer = s.id
                GROUP BY s.id WITH ROLLUP""", "1,3 2,NULL 3,1 4,NULL NULL,4"),
        (FIRES, """SELECT b.id, d.up, JSON_LENGTH(JSON_ARRAY(d.j), '$[0]') FROM buyer b
                LEFT JOIN (SELECT buyer, UPPER(code) AS up, JSON_ARRAY(1, 2) AS j FROM sale) d
                ON d.buyer = b.id AND d.up = 'b'""", "1,NULL,1 2,B,2 3,NULL,1 4,NULL,1"),
        (FIRES, """SELECT b.id, RANK() OVER (ORDER BY v.known) FROM buyer b
                LEFT JOIN sold v ON v.buyer = b.id""", "1,3 1,4 1,4 2,1 3,6 4,1"),
        (MUST_NOT, """SELECT b.id, d.id FROM buyer b
                   LEFT JOIN (SELECT id, buyer FROM sale ORDER BY id LIMIT 1) d ON d.buyer = b.id""",
         "1,10 2,NULL 3,NULL 4,NULL"),
        (MUST_NOT, """SELECT b.id, d.id FROM buyer b
                   LEFT JOIN ((SELECT id, buyer FROM sale) ORDER BY id LIMIT 1) d ON d.buyer = b.id""",
         "1,10 2,NULL 3,NULL 4,NULL"),
        (MUST_NOT, """SELECT b.id, d.buyer FROM buyer b
                   LEFT JOIN (SELECT DISTINCT buyer FROM sale) d ON d.buyer = b.id""", "1,1 2,2 3,3 4,NULL"),
        (MAY, """SELECT b.id, d.n FROM buyer b
              LEFT JOIN (SELECT buyer, (SELECT MAX(s.id)) AS n FROM sale s WHERE id = 12) d
              ON d.buyer = b.id""", "1,NULL 2,12 3,NULL 4,NULL"),
    ],
    "merge_cte": [
        (FIRES, """WITH c AS (SELECT id, buyer FROM sale)
                SELECT x.id, y.id FROM c x JOIN c y ON y.buyer = x.buyer WHERE x.id = 10""", "10,10 10,11"),
        (MUST_NOT, """WITH c AS (SELECT id, RAND() AS r FROM buyer)
                   SELECT x.id FROM c x JOIN c y ON y.id = x.id AND y.r = x.r""", "1 2 3 4"),
        (MAY, doubling_ctes(7), "1 2 3 4"),
    ],
    "push_condition": [
        (MUST_NOT, """SELECT COUNT(*) FROM (SELECT DISTINCT name FROM buyer GROUP BY id) d
                   WHERE name LIKE 'a%'""", "1"),
        (FIRES, "SELECT id, n FROM buyer_totals WHERE name LIKE 'a%'", "1,2 2,1"),
        (FIRES, "SELECT id, n FROM buyer_totals WHERE LOWER(name) = LOWER('BOB')", "3,1"),
        (MUST_NOT, "SELECT n FROM codes WHERE code LIKE 'a%'", "2"),
        (FIRES, "SELECT id FROM events WHERE buyer = 1", "-20 -22 10 11"),
        (FIRES, "SELECT id FROM events WHERE id < 11", "-20 -21 -22 -23 -24 10"),
        (MUST_NOT, """SELECT id FROM (SELECT id FROM sale UNION ALL SELECT id FROM line ORDER BY id LIMIT 2) d
                   WHERE id > 10""", "11"),
        (MUST_NOT, """SELECT id FROM ((SELECT id FROM sale UNION ALL SELECT id FROM line)
                   ORDER BY id LIMIT 2) d WHERE id > 10""", "11"),
        (MUST_NOT, """SELECT n FROM (SELECT id AS n FROM sale UNION ALL SELECT code FROM sale) d
                   WHERE n < '2'""", "10 11 12 13 14"),
        (FIRES, """SELECT n FROM (SELECT added, COUNT(*) AS n FROM visit GROUP BY added) d
                WHERE added >= '2024-01-01' + INTERVAL 1 DAY""", "2"),
        (FIRES, "SELECT n FROM codes WHERE code = 'A'", "2"),
        (FIRES, "SELECT b.id, c.n FROM buyer b LEFT JOIN codes c ON c.code IN ('a', 'x') AND b.id = 1",
         "1,2 2,NULL 3,NULL 4,NULL"),
        (MUST_NOT, "SELECT n FROM codes WHERE code = BINARY 'b'", "1"),
        (MAY, "SELECT n FROM codes WHERE code = _binary'a'", "2"),
        (MAY, "PREPARE p FROM 'SELECT n FROM codes WHERE code = ?'; SET @v = BINARY 'a'; EXECUTE p USING @v",
         "2"),
        (MUST_NOT, """SELECT n FROM (SELECT code, COUNT(*) OVER () AS n FROM sale GROUP BY code) d
                   WHERE code = 'b'""", "4"),
        (MUST_NOT, """WITH c AS (SELECT code, COUNT(*) AS n FROM sale GROUP BY code)
                   SELECT y.n FROM c x, c y WHERE x.code = 'b'""", "1 1 1 2"),
        (MUST_NOT, """WITH c AS (SELECT code, COUNT(*) AS n FROM sale GROUP BY code)
                   SELECT n FROM c WHERE code = 'b' UNION ALL SELECT n FROM (TABLE c) d""", "1 1 1 1 2"),
    ],
    "push_join_key": [
        (FIRES, "SELECT n FROM totals WHERE buyer IN (SELECT id FROM buyer WHERE name = 'ann')", "1 2"),
        (FIRES, """SELECT n FROM totals t
                WHERE EXISTS (SELECT 1 FROM line l WHERE l.article = t.buyer AND l.id = 22)""", "2"),
        (FIRES, "SELECT id FROM events WHERE buyer IN (SELECT id FROM buyer WHERE id = 2)", "-23 12"),
        (MUST_NOT, "SELECT n FROM totals WHERE buyer NOT IN (SELECT id FROM buyer WHERE id = 1)", "1 1"),
        (MUST_NOT, """SELECT s.id FROM sale s JOIN (SELECT DISTINCT sale FROM line WHERE id = 22) d
                   ON d.sale = s.id WHERE s.tries = 0""", "11"),
        (FIRES, "SELECT b.id, t.n FROM buyer b LEFT JOIN totals t ON t.buyer = b.id WHERE b.id IN (1, 4)",
         "1,2 4,NULL"),
        (FIRES, "SELECT b.id, t.n FROM buyer b JOIN totals t ON t.buyer = b.id WHERE b.name = 'ann'",
         "1,2 2,1"),
        (MUST_NOT, """SELECT b.id, t.n FROM buyer b LEFT JOIN (SELECT buyer, COUNT(*) AS n FROM sale
                   GROUP BY buyer ORDER BY n DESC LIMIT 1) t ON t.buyer = b.id WHERE b.id = 2""", "2,NULL"),
        (MUST_NOT, "SELECT t.n FROM totals t LEFT JOIN buyer b ON t.buyer = b.id AND b.id = 2", "1 1 1 2"),
        (MAY, """WITH t AS (SELECT buyer, COUNT(*) AS n FROM sale GROUP BY buyer), buyer AS (SELECT 9 AS id)
              SELECT t.n FROM main.buyer b JOIN t ON t.buyer = b.id WHERE b.id = 1""", "2"),
    ],
    "exists_to_in": [
        (FIRES, """SELECT EXISTS (SELECT * FROM buyer b
                WHERE EXISTS (SELECT 1 FROM sale s WHERE s.buyer = b.id AND s.id = 12))""", "1"),
        (FIRES, """!DELETE FROM line WHERE EXISTS (SELECT 1 FROM sale s
                WHERE s.id = line.sale AND s.buyer = 1); SELECT id FROM line""", "23 24"),
        (FIRES, """SELECT id FROM buyer b WHERE EXISTS (SELECT 1 FROM sale s JOIN line l ON l.sale = s.id
                WHERE s.buyer = b.id AND l.article = 1)""", "1"),
        (FIRES, """SELECT id FROM buyer b WHERE EXISTS (SELECT 1 FROM sale s
                WHERE s.buyer = b.id AND s.id IN (12, 13) AND s.code = b.city)""", "3"),
        (MUST_NOT, """SELECT id FROM buyer b
                   WHERE EXISTS (SELECT COUNT(*) FROM sale s WHERE s.buyer = b.id AND s.id = 12)""",
         "1 2 3 4"),
        (MUST_NOT, """SELECT id FROM buyer b
                   WHERE NOT EXISTS (SELECT 1 FROM sale s WHERE s.buyer = b.id AND s.id = 12)""", "1 3 4"),
        (MUST_NOT, """SELECT id FROM buyer b
                   WHERE EXISTS (SELECT (SELECT MAX(s.id)) FROM sale s WHERE s.buyer = b.id AND s.id = 12)""",
         "1 2 3 4"),
    ],
    "correlate_in": [
        (FIRES, """SELECT l.id, d.id FROM line l LEFT JOIN (SELECT id FROM sale
                WHERE id = 14 AND buyer NOT IN (SELECT id FROM buyer)) d ON d.id = l.sale WHERE l.id = 24""",
         "24,NULL"),
        (FIRES, """SELECT id FROM sale WHERE id = 14
                AND buyer NOT IN (SELECT sale FROM line
                WHERE id < 22 AND article NOT IN (SELECT id FROM article))""", "14"),
        (FIRES, "SELECT id FROM buyer WHERE id IN (1, 4) AND id IN (SELECT buyer FROM sale)", "1"),
        (FIRES, "SELECT id FROM buyer WHERE id IN (1, 4) AND id NOT IN (SELECT buyer FROM sale)", ""),
        (FIRES, "SELECT id FROM sale WHERE id IN (10, 12) AND tries IN (SELECT buyer FROM sale)", "12"),
        (FIRES, """SELECT id FROM buyer WHERE id IN (1, 4)
                AND id NOT IN (SELECT buyer FROM sale WHERE buyer IS NOT NULL)""", "4"),
        (FIRES, """SELECT id FROM buyer WHERE id IN (1, 4)
                AND id NOT IN (SELECT buyer FROM sale WHERE id IS NOT NULL)""", ""),
        (FIRES, """!UPDATE buyer SET city = 'x' WHERE id IN (1, 4) AND id IN (SELECT buyer FROM sale);
                SELECT id FROM buyer WHERE city = 'x'""", "1"),
        (MUST_NOT, """!INSERT INTO line SELECT id + 20, id, 3 FROM sale
                   WHERE id IN (10, 11) AND buyer NOT IN (SELECT sale FROM line); SELECT id FROM line""",
         "20 21 22 23 24 30 31"),
        (MUST_NOT, """!UPDATE sale SET buyer = 9 WHERE id IN (10, 11)
                   AND buyer IN (SELECT buyer FROM (SELECT DISTINCT buyer FROM sale WHERE id = 10) d);
                   SELECT id FROM sale WHERE buyer = 9""", "10 11"),
        (FIRES, "SELECT id FROM sale WHERE id = 14 AND buyer NOT IN (SELECT id FROM buyer)", ""),
        (FIRES, "SELECT id FROM sale WHERE id = 14 AND buyer NOT IN (SELECT id FROM buyer WHERE id > 9)",
         "14"),
        (MUST_NOT, """SELECT id FROM sale WHERE id IN (13, 14)
                   AND (tries = 3 OR buyer NOT IN (SELECT id FROM buyer))""", "14"),
        (FIRES, """SELECT b.id FROM buyer b LEFT JOIN sale s ON s.buyer = b.id
                WHERE b.id = 4 AND s.id NOT IN (SELECT sale FROM line)""", ""),
        (FIRES, "SELECT id FROM events WHERE buyer = 1 AND id IN (SELECT sale FROM line)", "10 11"),
        (FIRES, "SELECT id FROM buyer WHERE id IN (SELECT buyer FROM sale) ORDER BY id DESC LIMIT 2", "2 3"),
        (FIRES, """SELECT id FROM buyer WHERE id IN (SELECT buyer FROM sale WHERE id = 13)
                AND id IN (SELECT s.buyer FROM sale s JOIN line l ON l.sale = s.id)""", "3"),
        (MUST_NOT, "SELECT id FROM buyer WHERE id = 4 AND (id IN (SELECT buyer FROM sale)) IS NULL", "4"),
    ],
    "row_not_in": [
        (FIRES, "SELECT id FROM sale WHERE (id, tries) NOT IN (SELECT sale, id FROM line)", "10 11 12 13 14"),
        (MUST_NOT, "SELECT id FROM sale WHERE (id, tries) NOT IN (SELECT sale, article FROM line)",
         "11 12 14"),
        (MUST_NOT, "SELECT id FROM sale WHERE (id, buyer) NOT IN (SELECT sale, id FROM line)", "10 11 12 13"),
        (MUST_NOT, """SELECT id FROM sale WHERE (id, tries) NOT IN
                   (SELECT s.id, l.id FROM line l RIGHT JOIN sale s ON l.sale = s.id)""", "10 11 13 14"),
    ],
    "expression_join": [
        (FIRES, """SELECT x.id, y.id FROM article x LEFT JOIN article y
                ON y.id % 2 = x.id % 2 AND y.grams = x.grams""", "1,1 2,NULL 3,3"),
        (FIRES, "SELECT x.id, y.id FROM visit x JOIN visit y ON DATE(y.added) = DATE(x.added) WHERE x.id < 3",
         "1,1 2,2 2,3"),
        (FIRES, """SELECT b.id, s.id FROM buyer b JOIN sale s ON CAST(s.code AS CHAR) = CAST(b.city AS CHAR)
                WHERE s.tries = 2""", "3,13"),
        (FIRES, "SELECT b.id, s.id FROM buyer b JOIN sale s ON LOWER(s.code) = LOWER(b.city)", "3,13"),
        (FIRES, """SELECT x.id, y.id FROM buyer x LEFT JOIN buyer y ON TRIM(y.city) = TRIM(x.city)
                AND y.id > 1""", "1,2 2,2 3,3 4,NULL"),
        (MUST_NOT, "SELECT b.id, s.id FROM buyer b JOIN sale s ON CONCAT(s.tries, '.0') = b.id + 0",
         "1,12 2,13 3,14"),
        (FIRES, """SELECT x.id, y.id FROM buyer x JOIN buyer y ON TRIM(y.city) = TRIM(x.city)
                AND y.id > x.id""", "1,2"),
        *((MUST_NOT, f"SELECT y.id FROM buyer x JOIN buyer y ON TRIM(y.city) = TRIM(x.city) AND {better}",
           "1 2 2 3")
          for better in ("y.id BETWEEN x.id AND x.id + 1", "y.id >= x.id AND x.id + 2 > y.id",
                         "y.id IN (x.id, x.id + 1)", "(y.id = x.id OR y.id <=> x.id + 1)")),
        (FIRES, "SELECT id FROM nested2", "13"),
        (MAY, "SELECT id FROM nested12", "13"),
    ],
    "rare_values": [
        (MAY, """WITH c AS (SELECT id, sale FROM line) SELECT a.id, b.id FROM job a, c c1, c c2, job b
              WHERE a.id = c1.sale AND c2.sale = b.id AND c2.id = c1.id + 1 AND (a.id = 11 OR b.tries = 9)""",
         "11,13"),
        (FIRES, "SELECT j.id FROM job j JOIN sale s ON s.buyer = j.id WHERE j.state = 'new' OR s.buyer = 3",
         "2 3"),
        (FIRES, "SELECT id FROM job WHERE tries <> 0", "1 2 3 5"),
        (FIRES, "SELECT id FROM job WHERE tries NOT IN (3, 0)", "1 2 3"),
        (FIRES, "SELECT id FROM job WHERE state NOT IN ('DONE', 'sent')", "1 2 3"),
        (FIRES, "SELECT id FROM sale WHERE code IS NOT NULL", "10 11 12 13"),
        (MAY, "SELECT id FROM job WHERE " + " AND ".join(f"tries <> {i}" for i in range(900)), "1"),
        (FIRES, "SELECT id FROM job WHERE tries <> 0 OR id = 10", "1 10 2 3 5"),
    ],
    "binary_search": [
        (FIRES, "SELECT id FROM buyer WHERE name = BINARY 'Ann'", "2"),
        (FIRES, "SELECT id FROM buyer WHERE name LIKE BINARY 'a_n%'", "1"),
        (FIRES, "SELECT id FROM buyer WHERE name = 'ann' COLLATE utf8mb4_bin", "1"),
        (MUST_NOT, "SELECT id FROM buyer WHERE name NOT LIKE BINARY 'a%'", "2 3"),
        (MUST_NOT, "SELECT id FROM buyer WHERE name LIKE BINARY 'xann' ESCAPE 'x'", "1"),
    ],
    "generated_column": [
        (FIRES, "SELECT id FROM article WHERE COALESCE(grams, 0) + 1 = 6", "1"),
        (MUST_NOT, "SELECT id FROM article WHERE COALESCE(grams, 0) + 2 = 7", "1"),
        (MUST_NOT, """SELECT l.id FROM line l LEFT JOIN article a IGNORE INDEX (tare) ON a.id = l.article
                   WHERE COALESCE(a.grams, 0) + 1 = 1""", "21 23 24"),
        (MAY, """SET time_zone = '+02:00'; !SELECT id FROM article IGNORE INDEX (hour) WHERE HOUR(added) = 12;
              SET time_zone = '+00:00'""", "1"),
    ],
    "drop_grouping": [
        (MUST_NOT, """SELECT b.id, COUNT(*) FROM buyer b JOIN sale s ON s.buyer = b.id WHERE s.tries >= 0
                   GROUP BY id ORDER BY 2 DESC LIMIT 1""", "1,2"),
        (FIRES, "SELECT id, name FROM buyer GROUP BY id ORDER BY id DESC LIMIT 2", "3,bob 4,NULL"),
        (FIRES, """SELECT s.id, b.name FROM sale s LEFT JOIN buyer b ON b.id = s.buyer
                GROUP BY s.id ORDER BY s.id""", "10,ann 11,ann 12,Ann 13,bob 14,NULL"),
        (MUST_NOT, "SELECT ean FROM article GROUP BY ean ORDER BY ean", "7 NULL"),
        (MUST_NOT, "SELECT b.id FROM buyer b JOIN sale s ON s.buyer = b.id GROUP BY b.id ORDER BY b.id",
         "1 2 3"),
        (MUST_NOT, "SELECT id, COUNT(*) FROM buyer GROUP BY id ORDER BY id", "1,1 2,1 3,1 4,1"),
    ],
}

# Statements on LARGE_ROWS, and whether their last subquery runs for each outer row instead of once.
# Nearly all sales have the same number of tries, so each search for it could read them all.
PROBES = {
    "SELECT id FROM sale WHERE id < 99 AND tries IN (SELECT tries FROM sale WHERE buyer + id < 0)": False,
    "SELECT id FROM sale WHERE id < 99 AND tries IN (SELECT tries FROM sale)": True,
    "SELECT id FROM sale WHERE id < 99 AND buyer IN (SELECT buyer FROM sale WHERE tries + id < 0)": True,
    "SELECT id FROM sale WHERE tries NOT IN (SELECT tries FROM sale WHERE buyer + id > 0) LIMIT 1": False,
    "SELECT id FROM sale WHERE buyer IN (SELECT id FROM buyer WHERE city > 'c1')": False,
    "SELECT id FROM sale WHERE buyer IN (SELECT id FROM buyer WHERE city > 'c1') LIMIT 5": True,
    "SELECT id FROM sale WHERE buyer IN (SELECT id FROM buyer WHERE city = 'c1') LIMIT 5": False,
    "SELECT id FROM sale WHERE buyer IN (SELECT id FROM buyer WHERE name = 'n1') LIMIT 5": False,
    "SELECT id FROM sale WHERE buyer IN (SELECT id FROM job) LIMIT 5": False,
    "SELECT EXISTS (SELECT * FROM sale WHERE buyer IN (SELECT id FROM buyer WHERE city > 'c1'))": True,
    """SELECT d.id FROM buyer b JOIN LATERAL (SELECT id FROM sale WHERE buyer = b.id LIMIT 2) d
       WHERE b.id = 7 AND b.id IN (SELECT article FROM line)""": True,
    "SELECT id FROM sale WHERE code LIKE 'c77' ESCAPE '|' AND buyer NOT IN (SELECT id FROM buyer)": True,
    "SELECT id FROM events WHERE buyer = 7 AND id IN (SELECT sale FROM line)": True,
    """SELECT id FROM sale WHERE buyer IN (SELECT id FROM buyer WHERE name = 'n1')
       AND id IN (SELECT sale FROM line)""": True,
}

# Statements on LARGE_ROWS that read no whole table, except one that is computed and named d.
SEARCHES = [
    "SELECT n FROM buyer_totals d WHERE name LIKE 'n177%'",
    "SELECT n FROM totals d WHERE buyer IN (SELECT article FROM line WHERE sale = 7)",
    "SELECT id FROM sale WHERE buyer = COALESCE(7, buyer)",
    "SELECT l.id FROM sale s JOIN line l ON l.sale = s.id WHERE s.id = 7 OR l.article = 99",
    """SELECT id FROM line l WHERE EXISTS (SELECT 1 FROM buyer b
       WHERE b.id = l.article AND b.name = BINARY 'n777')""",
]

# For each rule: a statement on LARGE_ROWS, and the step of SQLite's plan that it has only without the rule.
PLANS = {
    "fold_constants": ("SELECT * FROM sale WHERE 7 IS NULL OR buyer = 7", "SCAN"),
    "push_not": ("SELECT * FROM sale WHERE NOT (id < 2490)", "SCAN"),
    "inner_join": ("SELECT s.* FROM sale s LEFT JOIN line l ON l.sale = s.id WHERE l.article IN (7, 8)",
                   "SCAN"),
    "anti_join": ("SELECT b.id FROM buyer b LEFT JOIN sale s ON s.buyer = b.id WHERE s.id IS NULL",
                  r"\(buyer=\?\) LEFT-JOIN"),
    "flatten_join": ("""SELECT l.id FROM buyer b LEFT JOIN (sale s JOIN line l ON l.sale = s.id)
                     ON s.buyer = b.id WHERE b.id = 7""", "SCAN"),
    "merge_derived": ("SELECT v.* FROM buyer b LEFT JOIN sold v ON v.buyer = b.id WHERE b.id = 7",
                      "SCAN (?!CONSTANT)"),
    "merge_cte": ("""WITH c AS (SELECT id, buyer FROM sale)
                  SELECT y.id FROM c x JOIN c y ON y.buyer = x.buyer WHERE x.id = 7""", "SCAN"),
    "push_condition": ("SELECT n FROM codes WHERE code = 'c7'", "SCAN sale"),
    "push_join_key": ("SELECT t.n FROM buyer b JOIN totals t ON t.buyer = b.id WHERE b.name = 'n7'",
                      "SCAN sale"),
    "exists_to_in": ("""SELECT * FROM buyer b WHERE EXISTS (SELECT 1 FROM sale s
                     JOIN line l ON l.sale = s.id WHERE s.buyer = b.id AND l.article = 7)""", "SCAN"),
    "correlate_in": ("""SELECT * FROM buyer WHERE id = 7
                     AND id IN (SELECT s.buyer FROM sale s JOIN line l ON l.sale = s.id)""", "SCAN"),
    "expression_join": ("SELECT s.id FROM buyer b JOIN sale s ON LOWER(s.code) = LOWER(b.city)",
                        "SCAN [bs].*SCAN [bs](?!.*AUTOMATIC)"),
    "rare_values": ("SELECT * FROM sale WHERE tries <> 0", "SCAN"),
    "binary_search": ("SELECT * FROM buyer WHERE name = BINARY 'n777'", "SCAN buyer"),
    "generated_column": ("SELECT * FROM article WHERE COALESCE(grams, 0) + 1 = 6", "SCAN"),
    "drop_grouping": ("SELECT id, buyer FROM sale GROUP BY id ORDER BY buyer LIMIT 3", "TEMP B-TREE"),
}
