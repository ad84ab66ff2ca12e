package sql_test

import (
	"strings"
	"testing"
)

// TestShowCreateInCreatorsCharset reads definitions as mysqldump does, and as an ordinary client does.
func TestShowCreateInCreatorsCharset(t *testing.T) {
	for _, h := range []*house{newHouse(t), newHouse84(t)} {
		g := h.guest("test")
		g.run("CREATE TABLE t (s VARCHAR(9)) ENGINE=MyISAM", "")
		for _, c := range []struct{ kind, rest string }{
			{"TRIGGER", " BEFORE INSERT ON t FOR EACH ROW SET NEW.s = 'caf\xe9'"},
			{"FUNCTION", "() RETURNS CHAR(4) DETERMINISTIC RETURN 'caf\xe9'"},
			{"PROCEDURE", "(caf\xe9 INT) DO 1"},
			{"EVENT", " ON SCHEDULE EVERY 1 DAY DISABLE DO SET @a = 'caf\xe9'"},
			{"VIEW", " AS SELECT 'caf\xe9' a"},
		} {
			g.run("SET NAMES latin1", "")
			g.run("CREATE "+c.kind+" x"+c.rest, "")
			for results, want := range map[string]string{"binary": "caf\xe9", "NULL": "caf\xe9", "latin1": "caf\xe9", "utf8": "café"} {
				g.run("SET character_set_results = "+results, "")
				g.run("SHOW CREATE "+c.kind+" x", want)
			}
		}
	}
}

// TestDefinitionsBeyond16Bits checks the parts of a definition that have 16 bits in a .frm file.
func TestDefinitionsBeyond16Bits(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE t (a INT, KEY (a) KEY_BLOCK_SIZE=66560) ENGINE=MyISAM KEY_BLOCK_SIZE=65544", "")
	g.run("INSERT INTO t VALUES (1)", "")
	g.run("SHOW CREATE TABLE t", "KEY_BLOCK_SIZE=65535")
	g.run("CREATE TABLE u (a INT, KEY (a) KEY_BLOCK_SIZE=66560) ENGINE=MyISAM", "")
	g.run("SHOW CREATE TABLE u", "KEY_BLOCK_SIZE=16384") // the largest block of MyISAM

	key := ", KEY (a) COMMENT '" + strings.Repeat("x", 1024) + "'"
	g.run("CREATE TABLE v (a INT"+strings.Repeat(key, 64)+") ENGINE=MyISAM", "names and comments exceed 65535 bytes")
	g.run("CREATE TABLE v (a INT"+strings.Repeat(key, 62)+") ENGINE=MyISAM", "")
}
