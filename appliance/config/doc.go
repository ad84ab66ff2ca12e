// Package config turns memcached's command line, or panda's configuration file and flags, into an
// immutable Config.
//
// At startup appliance/cli calls Memcached, or ReadSettings and Serve, and the appliance builds the
// node from the result. Parsing resolves no names and reads no environment, so the same
// input always gives the same Config or the same Exit. redis.go does the same for redis-server's
// arguments, and reads the redis.conf that they name.
//
// # Types
//
//   - Config is the node's configuration. Its Memcache field is wire/memcache's own type, so no
//     value is copied by hand between structs.
//   - Exit means that the program ends instead of starting. It carries requested output such as
//     help, or an error with memcached's exit code. The message is memcached's too, if memcached has one for that
//     error.
//   - option is a row of the table of flags or of -o suboptions, and setting is a row of the table
//     of `panda serve` settings. Every row ends in a set function on the same parser.
//
// # The tables
//
// Every flag and -o name of memcached 1.6.18 and 1.6.45 has a row, in one of three classes.
// Effective options do what they do in memcached. Accepted options are validated but have no
// effect, because they cannot matter here. Refused options are rejected by name, because accepting
// them would mislead. -h lists only the effective ones, since test suites read it to detect
// features. docs/flags.md is generated from the rows.
//
// Every setting has a row with its kind, range, default, help and rationale. The TOML reader, the
// flags of `panda serve`, --print-config and docs/settings.md all derive from these rows.
//
// # Adding a setting
//
// Add a row to config.settings and a non-default value to settings_test.go, then run make golden. A memcached flag goes
// into config.flags or config.suboptions. An option of mysqld or Redis is listed in variables.Support, mysqld.Support
// or conf.Support.
//
// # Invariants
//
//  1. Every memcached option is recognized.
//  2. A command line that memcached rejects is rejected with the same exit code.
//  3. -h lists nothing that does not work.
//  4. Serve listens on loopback by default, and the admin port listens only there.
//  5. A file is applied completely or not at all. An unknown key or an out-of-range value is
//     reported with its line and the allowed values.
//
// # Limits
//
// As in memcached, -I ranges from 1 KiB to 1 GiB and to at most half of -m, ports go up to 65,535,
// and the connection limit must leave room for one client. A configuration file may be up to 1 MiB.
//
// # Tests
//
// -rewrite regenerates the expected output in testdata. FuzzConfig fuzzes the parser.
package config
