package sql

import "github.com/pandabeardb/panda/disk"

// wordRuleVariables are the global variables that wordRules reads. The log has innodb_ft_enable_stopword for each statement.
var wordRuleVariables = []string{"innodb_ft_min_token_size", "innodb_ft_max_token_size", "ngram_token_size"}

// wordRules returns the rules for the InnoDB FULLTEXT indexes that the session creates.
func (s schemaChange) wordRules() disk.WordRules {
	if !s.server.Personality().HasInnoDBFulltext() {
		return disk.WordRules{}
	}
	length := func(name string) uint8 { return uint8(s.server.variables.Number(name)) }
	return disk.WordRules{LengthMin: length("innodb_ft_min_token_size"), LengthMax: length("innodb_ft_max_token_size"),
		NgramLength: length("ngram_token_size"), SkipsStopwords: s.variables.Text("innodb_ft_enable_stopword") == "ON"}
}
