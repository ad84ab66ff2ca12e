CREATE TABLE accounts (id INT PRIMARY KEY, n BIGINT NOT NULL);
INSERT accounts (id, n) VALUES (0, 0), (1, 0), (2, 0), (3, 0), (4, 0), (5, 0), (6, 0), (7, 0), (8, 0), (9, 0);
INSERT accounts SELECT id + 10, 0 FROM accounts;
CREATE TABLE orders (id INT PRIMARY KEY, n INT NOT NULL, changed TIMESTAMP, KEY (n));
CREATE TABLE items (id INT AUTO_INCREMENT PRIMARY KEY, order_id INT NOT NULL, n INT NOT NULL,
  FOREIGN KEY (order_id) REFERENCES orders (id) ON UPDATE CASCADE ON DELETE CASCADE);
CREATE TABLE notes (step INT, order_id INT, FOREIGN KEY (order_id) REFERENCES orders (id) ON UPDATE CASCADE ON DELETE SET NULL);
CREATE TABLE journal (step INT, n INT, token CHAR(36));
CREATE TABLE audit (step INT, n INT);
CREATE TABLE totals (step INT PRIMARY KEY, n INT);
CREATE TABLE tags (id INT AUTO_INCREMENT PRIMARY KEY, step INT UNIQUE, n INT);
CREATE TABLE payments (id INT AUTO_INCREMENT PRIMARY KEY, step INT, source INT, target INT, n INT);
CREATE TABLE tickets (id INT AUTO_INCREMENT PRIMARY KEY, step INT);
CREATE TABLE stubs (ticket INT, step INT, n INT);
CREATE TABLE files (id INT AUTO_INCREMENT PRIMARY KEY, step INT, data LONGBLOB);
CREATE TABLE parts (step INT, n INT, KEY (step)) PARTITION BY HASH (n) PARTITIONS 3;
CREATE VIEW open_orders AS SELECT id, n FROM orders WHERE n > 0 WITH CHECK OPTION;
CREATE TRIGGER untagged AFTER DELETE ON tags FOR EACH ROW INSERT audit (step, n) VALUES (OLD.step, OLD.n);
CREATE TRIGGER paid AFTER INSERT ON payments FOR EACH ROW BEGIN
  UPDATE accounts SET n = n - NEW.n WHERE id = NEW.source;
  UPDATE accounts SET n = n + NEW.n WHERE id = NEW.target;
END;
CREATE FUNCTION record(s INT, m INT) RETURNS INT BEGIN
  INSERT journal (step, n) VALUES (s, m);
  INSERT audit (step, n) VALUES (s, m);
  RETURN m;
END;
CREATE PROCEDURE place(s INT) BEGIN
  INSERT orders (id, n) VALUES (s, 10);
  INSERT items (order_id, n) VALUES (s, 1), (s, 2);
  INSERT notes (step, order_id) VALUES (s, s);
END;
CREATE PROCEDURE place_and_commit(s INT) BEGIN
  DECLARE EXIT HANDLER FOR 1205, 1213 BEGIN ROLLBACK; RESIGNAL; END;
  START TRANSACTION;
  CALL place(s);
  COMMIT;
END
