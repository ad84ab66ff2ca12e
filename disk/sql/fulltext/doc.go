// Package fulltext tokenizes strings and computes relevance for MATCH … AGAINST.
//
// Package expressions calls it. It works on strings in a collation and knows nothing of tables.
//
// # Types
//
//   - Tokenizer splits strings into words and compares them.
//   - BooleanQuery is a search IN BOOLEAN MODE, with its operators. It needs no index.
//   - NaturalQuery is a search in natural language mode. It must count the words of all rows before
//     it can score one.
//   - InnoDBQuery is a search of an InnoDB table in either mode. Package words splits its text, and the engine stores its index.
//
// # Invariants
//
//  1. Words, weights and the order in which they are summed are those of MyISAM in MySQL 5.5.9, so
//     that the scores are identical. An InnoDBQuery follows MySQL 8.4.
//  2. A query holds state for the current row and must be used by one goroutine at a time.
//
// An Index lists the rows that contain each word, so that a search reads only candidate rows. The Index lives in
// memory, and is built at the first search of an open table.
package fulltext
