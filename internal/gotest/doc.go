// Command gotest runs `go test` and reports each skipped test with its reason.
//
// The Makefile calls it with the flags and packages that go test takes:
//
//	go run ./internal/gotest -race -timeout 10m ./...
//
// Like go test, it prints the output of failed tests and a summary line per package. It adds the
// skipped tests, which go test shows only with -v. At the end it lists the slowest tests and counts the tests that
// belong to another tier. Its exit code reports whether go test succeeded.
//
// With -race, it collects the race detector's reports from the tests and from the programs that they start, prints them
// at the end, and fails if there are any. A test that kills its server would otherwise never notice a race in that server.
//
// # Invariants
//
//  1. Output that it cannot parse is printed, not dropped.
//  2. The output of a test that did not finish, because of a timeout or a crash, is printed. So is the report of
//     a crash between two tests.
package main
