USE shop;
SHOW TABLES;
SELECT COUNT(*) FROM places;
SELECT total FROM payroll;
INSERT INTO jobs VALUES (1, 'ann');
-- These three are denied.
SELECT * FROM wages;
SELECT * FROM jobs;
DELETE FROM places;
