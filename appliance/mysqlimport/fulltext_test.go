package mysqlimport

import (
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
	p.source.Must("CREATE TABLE words_on (s TEXT, FULLTEXT (s)); INSERT words_on VALUES ('thé vert'), ('the cat'), ('about the dog'), ('the end'), ('thé or the tea')")
	p.source.Must("SET innodb_ft_enable_stopword = OFF; CREATE TABLE empty_off (s TEXT, FULLTEXT (s)); " +
		"CREATE TABLE ngram_off (s TEXT, FULLTEXT k (s) WITH PARSER ngram); INSERT ngram_off VALUES ('java mail')")
	const (
		searchWords = "SELECT s FROM shop.words_on WHERE MATCH (s) AGAINST ('the cat') ORDER BY s"
		searchNgram = "SELECT s FROM shop.ngram_off WHERE MATCH (s) AGAINST ('java' IN BOOLEAN MODE)"
		searchEmpty = "INSERT shop.empty_off VALUES ('about'); SELECT s FROM shop.empty_off WHERE MATCH (s) AGAINST ('about' IN BOOLEAN MODE)"
	)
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
	wantNotes(run(), "shop.words_on may find other rows on the target, which lacks the source's innodb_ft_max_token_size='20'\n",
		"in shop.old may find other rows on the target, which lacks the source's ft_max_word_len='30'\n")
	p.same(searchWords)

	// The manual's two remedies for an index that was built under a session's setting.
	following := p.config
	following.Once = false
	switchOver := p.start(following, Following)
	p.wantOnTarget(searchNgram, "[]")
	p.target.Must("SET SESSION innodb_ft_enable_stopword = OFF; ALTER TABLE shop.ngram_off DROP INDEX k; ALTER TABLE shop.ngram_off ADD FULLTEXT k (s) WITH PARSER ngram")
	if _, err := switchOver(); err != nil {
		t.Fatal(err)
	}
	p.same(searchWords, searchNgram)
	p.target.Must("SET GLOBAL innodb_ft_enable_stopword = OFF")
	wantNotes(run(), "innodb_ft_enable_stopword='ON'")
	p.same(searchNgram, searchEmpty)

	p.target.Must("SET GLOBAL innodb_ft_enable_stopword = ON")
	p.source.Must("DROP DATABASE shop; CREATE DATABASE shop; CREATE TABLE shop.list (value VARCHAR(9)); SET GLOBAL innodb_ft_server_stopword_table = 'shop/list'; " +
		"SET GLOBAL innodb_ft_enable_stopword = OFF, SESSION innodb_ft_enable_stopword = OFF; CREATE TABLE shop.unused (s TEXT, FULLTEXT (s))")
	wantNotes(run(), "indexes of shop.unused are built without stop words", "innodb_ft_server_stopword_table='shop/list'")
	p.same("INSERT shop.unused VALUES ('about'); SELECT COUNT(*) FROM shop.unused WHERE MATCH (s) AGAINST ('about' IN BOOLEAN MODE)")
}

func TestFulltextTablesThatChangeTheirEngineAreNamed(t *testing.T) {
	var notes []string
	im := &importer{source: new(server), target: new(server), config: &Config{Note: func(text string) { notes = append(notes, text) }}}
	const indexed = "CREATE TABLE `t` (\n  `s` text,\n  FULLTEXT KEY `s` (`s`)\n)"
	im.noteFulltext([]*table{
		{objectName: objectName{"TABLE", "shop", "kept"}, engine: "MyISAM", create: indexed},
		{objectName: objectName{"TABLE", "shop", "converted"}, engine: "MyISAM", create: indexed, changesEngine: true},
		{objectName: objectName{"TABLE", "shop", "plain"}, engine: "MyISAM", create: "CREATE TABLE `t` (\n  `s` text\n)", changesEngine: true},
	})
	if len(notes) != 1 || !strings.Contains(notes[0], "searches in shop.converted may find other rows") {
		t.Errorf("got the notes %q", notes)
	}
}
