package sqlshard

import (
	"testing"

	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/personality"
)

// TestCountersAndWordsAfterFailover checks the state that each replica derives from the rows: AUTO_INCREMENT counters and
// FULLTEXT indexes.
func TestCountersAndWordsAfterFailover(t *testing.T) {
	before := smallDirectory
	defer func() { smallDirectory = before }()
	smallDirectory.Personality = personality.MySQL84
	simulate(t, 3, func(c *cluster) {
		for _, text := range []string{"CREATE DATABASE blog", "CREATE TABLE blog.author (id INT PRIMARY KEY)",
			"CREATE TABLE blog.post (id INT AUTO_INCREMENT PRIMARY KEY, author INT, body TEXT, FOREIGN KEY (author) REFERENCES blog.author (id) ON DELETE CASCADE)",
			"INSERT INTO blog.author VALUES (1), (2)", "INSERT INTO blog.post (author, body) VALUES (1, 'the fox'), (2, 'the hen'), (1, 'owl')",
			"SET innodb_ft_enable_stopword = OFF; ALTER TABLE blog.post ADD FULLTEXT (body)",
			"UPDATE blog.post SET id = 20 WHERE id = 2", "DELETE FROM blog.author WHERE id = 2"} {
			c.run(text)
		}
		const search = "SELECT SUM(id) FROM blog.post WHERE MATCH (body) AGAINST ('the')"
		c.wantEverywhere(search, "1")
		c.crash(diotest.Tears(1)[0], c.nodes...)
		for _, n := range c.nodes {
			c.start(n)
		}
		c.transfer(c.followers()[0])
		c.run("INSERT INTO blog.post (body) VALUES ('the end')")
		c.wantEverywhere(search, "22")
		c.wantEqual()
	})
}
