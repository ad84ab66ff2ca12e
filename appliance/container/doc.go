// Package container gives panda the conventions of the official MySQL, Redis and memcached images. It takes the place
// of their entry point scripts, because the image has no shell.
//
// cli.Main calls Prepare if the environment has PANDA_CONTAINER, as the image's does. The conventions therefore also apply
// when a pod's `command` replaces the entry point. Prepare chooses the server (entry.go) and its directories
// (volumes.go), and initializes MySQL (initialize.go) from the variables (variables.go) and scripts (scripts.go). The
// server then runs in the same process.
//
// # Invariants
//
//  1. Only an empty data directory is initialized, and only files of an initialization are ever deleted.
//  2. The directory has mysqld.IncompleteFile from before its first file until the initialized server has closed
//     cleanly. No other server serves it meanwhile. After a failure or a kill, initialization starts again from nothing.
//  3. During initialization, the only listener is a Unix socket in a private directory.
//  4. A password reaches the server only as a hash, so no log can have it. The exception is the one line that
//     MYSQL_RANDOM_ROOT_PASSWORD asks for.
//
// The tests in firmware/container run the image's root file system in namespaces.
package container
