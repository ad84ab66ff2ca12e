CREATE DATABASE shop;
USE shop;
CREATE TABLE maker (name VARCHAR(20) PRIMARY KEY, seen TIMESTAMP(3), code CHAR(3) COLLATE utf8mb4_0900_as_cs UNIQUE, old VARCHAR(9) COLLATE utf8mb4_general_ci, legacy TEXT CHARACTER SET utf8mb3);
CREATE TABLE item (
  id INT AUTO_INCREMENT PRIMARY KEY, maker VARCHAR(20), price DECIMAL(8,2) CHECK (price > 0), title VARCHAR(500), doc JSON DEFAULT (JSON_OBJECT('k', 'é')),
  token BINARY(16) DEFAULT (UUID_TO_BIN(UUID())), secret INT DEFAULT 4 INVISIBLE, gross DECIMAL(9,2) AS (price * 1.2) STORED, k VARCHAR(20) AS (doc->>'$.k'),
  CONSTRAINT loose CHECK (price < 5) NOT ENFORCED, CONSTRAINT plain CHECK (title NOT REGEXP '^\\d'), FOREIGN KEY (maker) REFERENCES maker (name) ON DELETE CASCADE,
  UNIQUE KEY by_title ((LOWER(title))), KEY unused (gross) INVISIBLE, KEY by_k (k, price DESC), FULLTEXT words (title));
CREATE TABLE note (body TEXT, size INT AS (CHAR_LENGTH(body)), FULLTEXT (body) WITH PARSER ngram);
CREATE TABLE part (n INT, twice INT AS (n * 2) STORED, KEY ((n + 1))) PARTITION BY HASH (n) PARTITIONS 2;
CREATE TRIGGER shop.a_second BEFORE INSERT ON shop.item FOR EACH ROW SET NEW.price = NEW.price + 1;
CREATE TRIGGER z_first BEFORE INSERT ON item FOR EACH ROW PRECEDES a_second SET NEW.price = NEW.price * 3, NEW.title = CONCAT(NEW.title, ' 🐼');
CREATE VIEW ranked AS WITH r AS (SELECT id, RANK() OVER w place FROM item WINDOW w AS (ORDER BY price DESC)) SELECT r.*, '🐼' icon FROM r;
CREATE VIEW counted (n) AS WITH RECURSIVE c (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM c WHERE n < 5) SELECT n FROM c EXCEPT SELECT id FROM item;
CREATE VIEW spread AS SELECT i.id, j.k, l.cheaper FROM item i, JSON_TABLE(i.doc, '$' COLUMNS (k VARCHAR(9) PATH '$.k')) j, LATERAL (SELECT COUNT(*) cheaper FROM item o WHERE o.price < i.price) l;
CREATE FUNCTION tagged(s VARCHAR(20)) RETURNS VARCHAR(30) DETERMINISTIC RETURN CONCAT(REGEXP_REPLACE(s, '\\s', '_'), '🐼', s = 'a');
CREATE FUNCTION older(s VARCHAR(20) CHARACTER SET utf8mb4 COLLATE utf8mb4_general_ci) RETURNS TEXT CHARACTER SET utf8mb4 COLLATE utf8mb4_general_ci DETERMINISTIC RETURN COLLATION(s);
CREATE PROCEDURE top() SELECT id, SUM(price) OVER (ORDER BY id) FROM item ORDER BY id;
CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO INSERT note (body) VALUES ('🐼');
INSERT maker VALUES ('a', NULL, 'x', '🐼', 'é'), ('a ', '2020-02-03 04:05:06.7896', 'X', '', NULL);
INSERT item (maker, price, title, secret) VALUES ('a', 1, 'green bamboo', 7), ('a ', 9.5, 'red bamboo shoots', 8), ('a', 2, 'gone', 9);
DELETE FROM item WHERE id = 3;
INSERT note (body) VALUES ('熊猫吃竹子'), ('熊猫吃竹子'), (NULL);
INSERT part (n) VALUES (1), (2), (NULL);
CREATE TABLE hit (at DATETIME, tag VARBINARY(2)) STATS_PERSISTENT=0 STATS_SAMPLE_PAGES=9 PARTITION BY RANGE COLUMNS (tag) SUBPARTITION BY KEY (at) SUBPARTITIONS 2
  (PARTITION low VALUES LESS THAN (0xF0), PARTITION high VALUES LESS THAN (MAXVALUE));
INSERT hit WITH RECURSIVE d (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM d WHERE n < 20) SELECT 20240100 + n, CHAR(230 + n) FROM d;
DELETE FROM hit PARTITION (highsp0);
CREATE VIEW common (n) AS SELECT n FROM part INTERSECT ALL SELECT column_0 FROM (VALUES ROW(1), ROW(7)) v;
CREATE VIEW summed AS SELECT maker, GROUPING(maker) total, COUNT(*) n FROM item GROUP BY maker WITH ROLLUP;
CREATE VIEW packed AS SELECT JSON_OBJECTAGG(id, REGEXP_SUBSTR(title, '\\p{L}+', 1, 2)) words, JSON_LENGTH(JSON_ARRAYAGG(doc)) n FROM item;
CREATE TABLE digest SELECT words, place, s.k FROM packed, common JOIN ranked ON id = n JOIN spread s USING (id);
CREATE PROCEDURE claim() SELECT id FROM item ORDER BY id LIMIT 1 FOR UPDATE OF item SKIP LOCKED;
