// Package ascii is the codec of memcached's text and meta protocols: lines, tokens, numbers, meta
// flags and the parts of replies.
//
// The sessions of wire/memcache call this package. It imports no other package of this module, keeps no state
// between calls, does no I/O and does not allocate.
//
// # Types
//
//   - Request is one command line, split into tokens.
//   - Flags holds the parsed flags of a meta command.
//   - Dialect selects which of memcached's two parsers to follow where they differ.
//
// Slices from a Request or Flags borrow from the parsed line, and are valid until the next Parse. A
// decoded key borrows from the Flags.
//
// # Format
//
//	<command> <token>* [noreply] (\r\n | \n)
//	<data, of the length given by a token> \r\n
//
// Parsing ends after the command line. The session reads the data directly into an item.
//
// # Invariants
//
//  1. A token is a maximal run of bytes other than space. As in memcached, tokens beyond MaxTokens
//     are ignored.
//  2. Parsing takes linear time in the length of the line.
//  3. Numbers are parsed as memcached's C library parses them, for every input, including white
//     space, signs, overflow and truncation (number.go).
//
// # Limits
//
// MaxTokens is 23 (memcached's 24 includes an end marker). MaxKey is 250 bytes, MaxLine 2,048 bytes
// without a newline, and MaxOpaque 32 bytes.
package ascii
