CREATE TABLE account (
  id BIGINT UNSIGNED AUTO_INCREMENT PRIMARY KEY, code BINARY(16) DEFAULT (UUID_TO_BIN('00000000-0000-0000-0000-000000000001')), name VARCHAR(40) NOT NULL UNIQUE COMMENT 'shown',
  balance DECIMAL(10, 2) DEFAULT 0 CHECK (balance >= 0), open BOOLEAN DEFAULT TRUE, facts JSON, city VARCHAR(20) AS (facts ->> '$.city'), made TIMESTAMP(3) DEFAULT NOW(3), KEY (city));
CREATE TABLE entry (account BIGINT UNSIGNED, n SMALLINT, amount FLOAT, kind ENUM('in', 'out'), flags BIT(3) DEFAULT b'10', took TIME(2), season YEAR, note MEDIUMTEXT,
  PRIMARY KEY (account, n), FOREIGN KEY (account) REFERENCES account (id) ON DELETE CASCADE);
CREATE VIEW running AS SELECT account, n, SUM(amount) OVER (PARTITION BY account ORDER BY n) total FROM entry;
CREATE TRIGGER booked AFTER INSERT ON entry FOR EACH ROW UPDATE account SET balance = balance + NEW.amount WHERE id = NEW.account;
CREATE FUNCTION gross(net DECIMAL(10, 2)) RETURNS DECIMAL(10, 2) DETERMINISTIC RETURN net * 1.2;
CREATE EVENT expire ON SCHEDULE EVERY 1 DAY DISABLE DO DELETE FROM entry;
DELIMITER //
CREATE PROCEDURE book(who BIGINT, how_much DOUBLE, OUT number INT)
BEGIN
  SELECT COUNT(*) + 1 INTO number FROM entry WHERE account = who FOR UPDATE;
  INSERT INTO entry (account, n, amount) VALUES (who, number, how_much);
END//
