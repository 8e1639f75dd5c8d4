-- The objects that need feature level 4.
CREATE DATABASE shop;
USE shop;
CREATE TABLE places (
	id INT PRIMARY KEY, name VARCHAR(20) COLLATE utf8mb4_swedish_ci UNIQUE, at POINT NOT NULL SRID 4326,
	plot POLYGON SRID 0, tags JSON, SPATIAL KEY (at), KEY by_tag ((CAST(tags AS UNSIGNED ARRAY))));
INSERT INTO places VALUES
	(1, 'Åre', ST_GeomFromText('POINT(63.5 13)', 4326), ST_GeomFromText('POLYGON((0 0,4 0,4 4,0 4,0 0))'), '[1, 2]'),
	(2, 'Ystad', ST_GeomFromText('POINT(55.5 13.75)', 4326), NULL, '[2, 3]');
CREATE TABLE wages (name VARCHAR(20) PRIMARY KEY, amount INT);
INSERT INTO wages VALUES ('ann', 30), ('bob', 40);
CREATE TABLE jobs (id INT PRIMARY KEY, done_by VARCHAR(40));
CREATE TABLE audit (id INT AUTO_INCREMENT PRIMARY KEY, what VARCHAR(40));

CREATE USER owner IDENTIFIED BY 'owner-password';
GRANT ALL ON shop.* TO owner;
CREATE DEFINER = owner VIEW payroll AS SELECT SUM(amount) AS total FROM wages;
CREATE DEFINER = owner PROCEDURE note(IN what VARCHAR(40)) INSERT INTO audit (what) VALUES (what);
CREATE DEFINER = owner TRIGGER job_added AFTER INSERT ON jobs FOR EACH ROW CALL note(CONCAT('job ', NEW.id));
CREATE DEFINER = owner EVENT work ON SCHEDULE EVERY 1 SECOND STARTS '2020-01-01 00:00:00'
	DO UPDATE jobs SET done_by = 'event' WHERE done_by IS NULL;

-- MySQL's hash of ann-password.
CREATE USER ann IDENTIFIED BY PASSWORD '*623FD2DBD5432F553A37D1211A64613354706CFE';
GRANT SELECT ON shop.places TO ann;
GRANT SELECT ON shop.payroll TO ann;
GRANT INSERT ON shop.jobs TO ann;
