package mysqlimport

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// A FULLTEXT index of InnoDB keeps the stop words and token sizes that it was built with. SHOW CREATE TABLE shows neither.

var fulltextKey = regexp.MustCompile(`(?m)^ *FULLTEXT KEY \S+ (\([^)]*\))( /\*!\d+ WITH PARSER)?`)

// defaultStopwords are those of InnoDB. The rarer ones come first, because the source collects all rows that have a word.
var defaultStopwords = strings.Fields(`und www com la de en who where how what when about will was are from this that with for
	i an as at be by it or on is in of to a the`)

// tokenVariables decide which words a new index of InnoDB has. The import cannot set them on the target.
var tokenVariables = []string{"innodb_ft_min_token_size", "innodb_ft_max_token_size", "ngram_token_size",
	"innodb_ft_server_stopword_table", "innodb_ft_user_stopword_table"}

// myisamSearchVariables change the results of every search in a MyISAM table.
var myisamSearchVariables = []string{"ft_min_word_len", "ft_max_word_len", "ft_stopword_file", "ft_boolean_syntax", "ft_query_expansion_limit"}

func (t *table) hasFulltext() bool { return fulltextKey.MatchString(maskQuoted(t.create)) }

// readStopwords sets t.indexesStopwords. Like readDefaults, it reads the table and must precede the snapshot.
func (im *importer) readStopwords(t *table) error {
	if !im.target.is8 || !t.isTransactional() {
		return nil
	}
	ngramLength, _ := strconv.Atoi(im.source.variables["ngram_token_size"])
	for _, at := range fulltextKey.FindAllStringSubmatchIndex(maskQuoted(t.create), -1) {
		if im.source.variables["innodb_ft_enable_stopword"] == "OFF" {
			t.indexesStopwords = true
			return nil
		}
		columns, isNgram := t.create[at[2]:at[3]], at[4] >= 0
		for _, word := range defaultStopwords {
			if isNgram && len(word) != ngramLength { // a longer word is found by those of its parts that are not stop words
				continue
			}
			found, err := im.source.value("1 FROM " + t.quoted() + " WHERE MATCH " + columns + " AGAINST ('" + word + "' IN BOOLEAN MODE) LIMIT 1")
			if found != "" || hasCode(err, codeTooManyMatches) {
				t.indexesStopwords = true
				return nil
			} else if err != nil && !hasCode(err, codeNoFulltextIndex) { // an invisible index cannot be searched
				return fmt.Errorf("%s: %w", t, err)
			}
		}
	}
	return nil
}

// noteFulltext names the tables whose indexes get no stop words, and those whose searches may have other results.
func (im *importer) noteFulltext(tables []*table) {
	var unfiltered, innodb, myisam []string
	for _, t := range tables {
		switch {
		case !t.hasFulltext():
		case !t.isTransactional():
			myisam = append(myisam, t.path())
		case t.indexesStopwords:
			unfiltered = append(unfiltered, t.path())
			fallthrough
		default:
			innodb = append(innodb, t.path())
		}
	}
	if unfiltered != nil {
		im.config.Note("the source does not use the default stop words in " + strings.Join(unfiltered, ", ") + "; their FULLTEXT indexes are built without stop words")
	}
	note := func(tables, variables []string) {
		if list := differingVariables(im.source, im.target, variables); tables != nil && list != nil {
			im.config.Note("FULLTEXT searches in " + strings.Join(tables, ", ") + " may find other rows on the target, which lacks the source's " + strings.Join(list, " "))
		}
	}
	note(innodb, tokenVariables)
	note(myisam, myisamSearchVariables)
}
