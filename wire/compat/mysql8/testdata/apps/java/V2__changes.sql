INSERT INTO account (name, facts) VALUES ('Zoë 🐼', '{"city": "Oslo"}'), ('Al', NULL);
CALL book(1, gross(10), @number);
ALTER TABLE account RENAME COLUMN name TO owner, ALGORITHM = INPLACE, LOCK = NONE;
ALTER TABLE account ADD closed DATE AFTER open, ALGORITHM = INSTANT;
CREATE INDEX largest ON entry (amount DESC);
