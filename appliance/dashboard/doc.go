// Package dashboard is the web console: its pages, an hour of history, and the API behind them.
//
// appliance/admin mounts a Console on the admin port, behind that port's checks of Host and origin.
//
//	GET  /, /console/FILE            the files in assets, which need no build step
//	GET  /console/api/overview       the last status.Report, the history and the events; no login
//	POST /console/api/login, logout  a session for a Redis or a MySQL account
//	POST /console/api/redis, sql     commands and statements of a session
//	POST /console/api/statements     the statistics of SQL fingerprints; can also reset them
//	POST /console/api/explain        the plan of a fingerprint's statement
//	POST /console/api/locks          which sessions are blocked, and by whom
//
// The console has no access of its own to keys or tables. A session is a client connection to the
// node's own TCP listener, so the server applies that account's privileges as it does for any client.
// Unix sockets are never used, because their file permissions would not apply to the browser's user.
//
// # Invariants
//
//  1. Without a session, the API reveals no more than /status.
//  2. A session's token travels in a header, never in a cookie, so no other page can use it.
//  3. Fingerprints and lock waits need the PROCESS privilege, which is checked for each request. If the node requires
//     logins, the console shows fingerprints, lock waits and the names of hot keys only after a login, or to the
//     operator (gate.go).
//  4. The pages build their content from text nodes. The content security policy forbids inline
//     code, other origins, and the assignment of markup.
//
// # Limits
//
// There are at most 32 sessions, each closed after 30 idle minutes. Requests are limited to 1 MiB, and replies to 8
// MiB. A Redis request may take 10 s. A SQL statement is killed after 60 s, and returns at most 1,000 rows.
//
// assets/uplot is uPlot 1.6.32 (MIT licence), unchanged from its npm package.
package dashboard
