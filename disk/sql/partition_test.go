package sql_test

import "testing"

// The expected results are those of MySQL 5.5.9. Without ORDER BY, rows are returned in partition order.
func TestPartitions(t *testing.T) {
	g := newHouse(t).guest("test")
	for _, c := range []struct{ statement, want string }{
		{"CREATE TABLE n (id INT) ENGINE=MyISAM", ""},
		{"INSERT INTO n VALUES (1),(2),(3),(4),(5),(6),(7),(8),(9),(10),(-1),(-7),(NULL),(97),(65),(100000),(123456789),(0)", ""},
		{"CREATE TABLE h (id INT) ENGINE=MyISAM PARTITION BY LINEAR HASH (id) PARTITIONS 5", ""},
		{"INSERT INTO h SELECT * FROM n", ""},
		{"SELECT GROUP_CONCAT(IFNULL(id, 'N')) FROM h", "8,N,100000,0,1,5,9,-7,97,65,123456789,2,6,10,3,7,-1,4"},
		{"CREATE TABLE k (id INT) ENGINE=MyISAM PARTITION BY KEY (id) PARTITIONS 5", ""},
		{"INSERT INTO k SELECT * FROM n", ""},
		{"SELECT GROUP_CONCAT(IFNULL(id, 'N')) FROM k", "2,4,6,8,10,-1,100000,0,-7,N,97,65,1,3,5,7,9,123456789"},
		{"CREATE TABLE r (id INT AUTO_INCREMENT PRIMARY KEY, b INT) ENGINE=InnoDB PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (5), PARTITION b VALUES LESS THAN (90))", ""},
		{"INSERT INTO r (b) VALUES (1),(2),(3),(4),(5)", ""},
		{"INSERT INTO r VALUES (90, 6)", "Table has no partition for value 90"},
		{"UPDATE r SET id = id + 20 WHERE id < 3", ""},
		{"SELECT GROUP_CONCAT(id, '=', b) FROM r", "3=3,4=4,5=5,21=1,22=2"},
		{"ALTER TABLE r DROP PARTITION a", ""},
		{"ALTER TABLE r REORGANIZE PARTITION b INTO (PARTITION c VALUES LESS THAN (22), PARTITION d VALUES LESS THAN MAXVALUE)", ""},
		{"SELECT GROUP_CONCAT(partition_name, partition_description) FROM information_schema.partitions WHERE table_name = 'r'", "c22,dMAXVALUE"},
		{"SELECT GROUP_CONCAT(id, '=', b) FROM r", "5=5,21=1,22=2"},
		{"ALTER TABLE r REMOVE PARTITIONING", ""},
		{"SELECT COUNT(*) FROM r", "3"},
	} {
		g.run(c.statement, c.want)
	}
}

func TestUnions(t *testing.T) {
	g := newHouse(t).guest("test")
	for _, c := range []struct{ statement, want string }{
		{"CREATE TABLE a (id INT NOT NULL, KEY (id)) ENGINE=MyISAM", ""},
		{"CREATE TABLE b LIKE a", ""},
		{"INSERT INTO a VALUES (1),(5)", ""},
		{"CREATE TABLE m (id INT NOT NULL, KEY (id)) ENGINE=MERGE UNION=(a, b) INSERT_METHOD=LAST", ""},
		{"INSERT INTO m VALUES (3)", ""},
		{"UPDATE m SET id = id + 10 WHERE id > 2", ""},
		{"SELECT GROUP_CONCAT(id) FROM a", "1,15"},
		{"SELECT GROUP_CONCAT(id) FROM b", "13"},
		{"ALTER TABLE m INSERT_METHOD=NO", ""},
		{"INSERT INTO m VALUES (4)", "Table 'm' is read only"},
		{"SELECT COUNT(*) FROM m", "3"},
		{"CREATE TABLE n (id BIGINT) ENGINE=MERGE UNION=(a)", ""},
		{"SELECT * FROM n", "differently defined"},
		{"DROP TABLE n, m", ""},
		{"SELECT COUNT(*) FROM a", "2"},
	} {
		g.run(c.statement, c.want)
	}
}
