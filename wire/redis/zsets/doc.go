// Package zsets implements Redis's sorted set commands.
//
// wire/redis adds them to its command table. A handler receives its keys already locked in a
// command.Call, and opens them as object.SortedSet. Every kind of range is converted to a span,
// which is an interval of ranks.
//
// # Files
//
//   - add.go, remove.go and pop.go: commands that change a sorted set.
//   - read.go and random.go: commands that read members.
//   - bounds.go parses range arguments, and ranges.go implements ZRANGE and its older variants.
//   - algebra.go and algebraargs.go: ZUNION, ZINTER and ZDIFF, returned or stored. They read each
//     input as a source and build a result.
//
// As in Redis, a member may be up to 512 MB long. wire/redis/testdata/zsets.txt holds the replies of Redis
// that the tests expect.
package zsets
