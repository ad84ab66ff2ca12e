// Package client is a MySQL protocol client for panda's own tools, such as appliance/sqlshell. It
// imports no other package of this module.
//
// # Types
//
//   - Conn is a connection, for one goroutine at a time.
//   - Output receives results as they arrive.
//   - Column and Status hold the metadata of a result.
//   - Error is an error that the server returned.
//
// # Limits
//
// The client authenticates with mysql_native_password or caching_sha2_password. It never sends a local file, even if the
// server requests one.
package client
