USE shop;
SHOW GRANTS FOR ann;
SELECT what FROM audit ORDER BY id;
SELECT EVENT_NAME, DEFINER, INTERVAL_VALUE, INTERVAL_FIELD, STARTS FROM information_schema.EVENTS;
SHOW CREATE TABLE places;
SELECT name, ST_AsText(at), ST_SRID(at), ST_AsText(plot), HEX(at) FROM places ORDER BY name;
SELECT ROUND(ST_Distance_Sphere(a.at, b.at) / 1000) FROM places a, places b WHERE a.id < b.id;
SELECT * FROM crm.contacts ORDER BY id;
-- The stored checks, keys and options still act. Four statements fail.
INSERT INTO places (id, at) VALUES (3, POINT(1, 2));
INSERT INTO places (id, at) VALUES (3, 'here');
INSERT INTO places (id, name, at) SELECT 3, 'åre', at FROM places WHERE id = 1;
DELETE FROM crm.contacts;
INSERT INTO places VALUES (3, 'Visby', ST_GeomFromText('POINT(57.5 18.25)', 4326), NULL, '[3]');
UPDATE places SET tags = '[1]' WHERE id = 2;
SELECT id FROM places WHERE 3 MEMBER OF (tags);
SELECT name FROM places ORDER BY name;
