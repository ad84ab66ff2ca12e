// Package sets implements Redis's set commands.
//
// wire/redis adds them to its command table. A handler receives its keys already locked in a
// command.Call, and opens them as object.Set.
//
// # Files
//
//   - edit.go: SADD, SREM and SMOVE.
//   - read.go: commands that only read.
//   - random.go: SPOP and SRANDMEMBER.
//   - algebra.go: intersections, unions and differences, returned or stored.
//
// As in Redis, a member may be up to 512 MB long. wire/redis/testdata/sets.txt holds the replies of Redis
// that the tests expect.
package sets
