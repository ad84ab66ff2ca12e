// Package lists implements Redis's list commands.
//
// wire/redis adds them to its command table. A handler receives its keys already locked in a
// command.Call, and opens them as object.List. A blocking command shares its file and its functions
// with the non-blocking form.
//
// # Files
//
//   - push.go and pop.go: changes at the ends of a list.
//   - edit.go: changes in the middle.
//   - read.go: commands that only read.
//   - move.go: moves between lists.
//
// As in Redis, an element may be up to 512 MB long. wire/redis/testdata/lists.txt holds the replies of Redis
// that the tests expect.
package lists
