// Package words splits text into the words of InnoDB's FULLTEXT indexes.
//
// disk/innodb uses a Splitter to maintain an index, and disk/sql/fulltext uses the same Splitter to search it. An Alphabet
// knows which characters belong to words, and also serves MyISAM's searches.
//
// The rules are part of the file format: a stored index lacks the words that another rule would find. Those that
// a user can choose are therefore stored with each index, as disk.WordRules.
package words
