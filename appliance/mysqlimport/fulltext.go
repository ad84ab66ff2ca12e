package mysqlimport

import (
	"regexp"
	"strings"
)

// A FULLTEXT index of InnoDB keeps the stop words and token sizes that it was built with. SHOW CREATE TABLE shows neither,
// and a search does not reveal them: 'the' also finds 'thé'. The import therefore relies on the global settings alone.

var fulltextKey = regexp.MustCompile(`(?m)^ *FULLTEXT KEY `)

// tokenVariables decide which words a new index of InnoDB has. The import cannot set them on the target.
var tokenVariables = []string{"innodb_ft_min_token_size", "innodb_ft_max_token_size", "ngram_token_size",
	"innodb_ft_server_stopword_table", "innodb_ft_user_stopword_table"}

// myisamSearchVariables change the results of every search in a MyISAM table.
var myisamSearchVariables = []string{"ft_min_word_len", "ft_max_word_len", "ft_stopword_file", "ft_boolean_syntax", "ft_query_expansion_limit"}

func (t *table) hasFulltext() bool { return fulltextKey.MatchString(maskQuoted(t.create)) }

// noteFulltext names the tables whose indexes get no stop words, and those whose searches may have other results.
func (im *importer) noteFulltext(tables []*table) {
	var converted, unfiltered, innodb, myisam []string
	for _, t := range tables {
		switch {
		case !t.hasFulltext():
		case t.changesEngine:
			converted = append(converted, t.path())
		case !t.isTransactional():
			myisam = append(myisam, t.path())
		case t.indexesStopwords:
			unfiltered = append(unfiltered, t.path())
			fallthrough
		default:
			innodb = append(innodb, t.path())
		}
	}
	if converted != nil {
		im.config.Note("FULLTEXT searches in " + strings.Join(converted, ", ") + " may find other rows on the target, which stores these tables in InnoDB: " +
			"its minimum word length, stop words and ranking differ from MyISAM's")
	}
	if unfiltered != nil {
		im.config.Note("the FULLTEXT indexes of " + strings.Join(unfiltered, ", ") + " are built without stop words, because the source's innodb_ft_enable_stopword is OFF")
	}
	note := func(tables, variables []string) {
		if list := differingVariables(im.source, im.target, variables); tables != nil && list != nil {
			im.config.Note("FULLTEXT searches in " + strings.Join(tables, ", ") + " may find other rows on the target, which lacks the source's " + strings.Join(list, " "))
		}
	}
	note(innodb, tokenVariables)
	note(myisam, myisamSearchVariables)
}
