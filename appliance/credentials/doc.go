// Package credentials reads the password files of the memcache protocol: memcached's authentication
// file (-Y) and the password sources of SASL (-S).
//
// The appliance opens the configured files and passes them to wire/memcache as Env.Token and
// Env.SASL. internal/textfile decodes the text files.
//
// # Types
//
//   - Tokens holds the users of -Y. It reads them at startup and on Reload.
//   - SASL holds the mechanisms, and the passwords from MEMCACHED_SASL_PWDB or from Cyrus SASL's
//     sasldb, which saslpasswd2 writes as a Berkeley DB hash file or a GDBM file.
//   - accounts is an immutable snapshot of one file, replaced atomically.
//   - digester computes the keyed digests that are compared in place of passwords.
//
// # Concurrency
//
// Several event loops may call Check, Plain and Response at once. Each call asks the kernel once
// whether a SASL file has changed, and rereads it if so. memcached reads the file on every attempt,
// and operators expect a new user to work immediately. Only the appliance calls the other methods.
//
// # Invariants
//
//  1. Credentials are compared as digests under a key that is new in every process, so timing
//     reveals nothing about a file's content.
//  2. If a file cannot be parsed, the previous users remain valid. A missing or unreadable SASL file counts as having
//     no users.
//  3. Passwords never appear in logs or errors.
//
// # Formats and limits
//
// The authentication file and MEMCACHED_SASL_PWDB consist of user:password lines, split as C's
// fgets splits them. sasldb.go and gdbm.go describe the two database formats.
//
// tokensMax and recordMax limit the users and the line length of -Y. maxFile and accountsMax limit
// a SASL file, and nameMax and passwordMax limit what a client sends.
package credentials
