// Package hashes implements Redis's hash commands.
//
// wire/redis adds them to its command table. A handler receives its keys already locked in a
// command.Call, and opens them as object.Hash.
//
// # Files
//
//   - edit.go: commands that change fields.
//   - number.go: HINCRBY and HINCRBYFLOAT.
//   - expiry.go: HEXPIRE and the other commands for fields that expire; fieldargs.go parses their arguments.
//   - read.go: commands that read fields.
//   - random.go: HRANDFIELD.
//
// As in Redis, a field and its value may each be up to 512 MB long. wire/redis/testdata/hashes.txt holds the
// replies of Redis that the tests expect.
package hashes
