// Package archtest enforces the repository's architecture: which packages may import which, what a
// package comment needs, and where certain constructs are allowed.
//
// Nothing imports it. Its tests read every Go file and the policy in imports/, and report one line
// per violation. They run in `make check` and `make test`. Load parses the repository into a Tree,
// whose methods are the rules, and ParsePolicy reads the Policy.
//
// # Rules
//
//  1. A package imports only what its line in imports/ lists. The lines are in layer order, which
//     rules out cycles.
//  2. A third-party module has exactly one importing package, unless imports/ marks the module as "light", which lets
//     several packages import it.
//  3. Every package has its comment in doc.go, beginning "Package x" or "Command x". In a package
//     of more than 200 lines, the comment has 5 to 120 lines.
//  4. A file has at most 1,500 lines. This includes tests but not generated files.
//  5. Only slab, slab/pages, and netio with its subpackages use unsafe.
//  6. Tests do not call time.Sleep. They use a fake clock, or wait for a condition with a deadline.
//     A bare <-time.After needs a comment on the same line that gives the reason.
//  7. No package is named util, common, helpers, types or manager.
//  8. The top directory has only the entries in topLevel.
//  9. Build tags name only platforms, race and !race.
//  10. Every function named in ARCHITECTURE.md exists, and that file has at most 20,000 bytes.
//  11. disk/sql makes no type assertion to an unnamed interface.
//  12. sql.Session has at most 230 methods.
//
// Each rule is also tested on small in-memory trees, to show that it can fail. The files in imports/ are policy: do not
// change them merely to make a build pass.
package archtest
