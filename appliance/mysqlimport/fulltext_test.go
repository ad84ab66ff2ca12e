package mysqlimport

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func TestFulltextSettings(t *testing.T) {
	testenv.LongOnly(t)
	p := pairWith(t, mysqld.StartMySQL84(t, t.TempDir(), append(masterOptions(t), "--innodb-ft-max-token-size=20", "--ft-max-word-len=30")...))
	p.retarget()
	p.source.Must("CREATE DATABASE shop; USE shop; CREATE TABLE old (s TEXT, FULLTEXT (s)) ENGINE MyISAM")
	var searches []string
	for _, setting := range []string{"off", "on"} {
		for name, parser := range map[string]string{"words_" + setting: "", "ngram_" + setting: "WITH PARSER ngram"} {
			p.source.Must("SET innodb_ft_enable_stopword = %s; CREATE TABLE %s (s TEXT, `a) b` TEXT, FULLTEXT `k (` (s, `a) b`) %s); "+
				"INSERT %[2]s (s) VALUES ('about that bamboo'), ('where in')", setting, name, parser)
			for _, word := range []string{"about", "in", "bamboo"} {
				searches = append(searches, fmt.Sprintf("SELECT COUNT(*) FROM shop.%s WHERE MATCH (s, `a) b`) AGAINST ('%s' IN BOOLEAN MODE)", name, word))
			}
		}
	}
	p.config.Once, p.config.Overwrite = true, true
	run := func() (notesBeforeCopy string) {
		var progress Progress
		p.config.Note = func(text string) {
			if progress.Phase() == Checking {
				notesBeforeCopy += text + "\n"
			}
		}
		if _, err := Run(t.Context(), p.config, &progress); err != nil {
			t.Fatal(err)
		}
		return notesBeforeCopy
	}
	wantNotes := func(notes string, parts ...string) {
		for _, part := range parts {
			if !strings.Contains(notes, part) {
				t.Errorf("%q is missing from:\n%s", part, notes)
			}
		}
	}
	p.target.Must("SET GLOBAL innodb_ft_enable_stopword = OFF")
	wantNotes(run(), "stop words in shop.ngram_off, shop.words_off;", "innodb_ft_enable_stopword='ON'",
		"shop.words_on may find other rows on the target, which lacks the source's innodb_ft_max_token_size='20'\n",
		"in shop.old may find other rows on the target, which lacks the source's ft_max_word_len='30'\n")
	p.same(searches...)

	p.target.Must("SET GLOBAL innodb_ft_enable_stopword = ON")
	p.source.Must("DROP DATABASE shop; CREATE DATABASE shop; CREATE TABLE shop.list (value VARCHAR(9)); SET GLOBAL innodb_ft_server_stopword_table = 'shop/list'; " +
		"SET GLOBAL innodb_ft_enable_stopword = OFF, SESSION innodb_ft_enable_stopword = OFF; CREATE TABLE shop.unused (s TEXT, FULLTEXT (s))")
	wantNotes(run(), "innodb_ft_server_stopword_table='shop/list'")
	p.same("INSERT shop.unused VALUES ('about'); SELECT COUNT(*) FROM shop.unused WHERE MATCH (s) AGAINST ('about' IN BOOLEAN MODE)")
}
