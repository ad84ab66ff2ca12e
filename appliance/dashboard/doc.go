// Package dashboard is the web console: its pages, an hour of history, and the API behind them.
//
// appliance/admin mounts a Console on the admin port, behind that port's checks of Host and origin.
//
//	GET  /, /console/FILE            the files in assets, which need no build step
//	GET  /console/api/overview       the last status.Report, the history and the events; no login
//	POST /console/api/login, logout  a session for a Redis or a MySQL account
//	POST /console/api/redis, sql     commands and statements of a session
//	POST /console/api/cancel         interrupts the statement of the SQL box
//	POST /console/api/keys, edit     a page of the tree of keys; one change of a key
//	POST /console/api/users          Redis's users
//	POST /console/api/accounts       MySQL's accounts and their grants
//	POST /console/api/statements     the statistics of SQL fingerprints; can also reset them
//	POST /console/api/explain        the plan of a fingerprint's statement
//	POST /console/api/locks          which sessions are blocked, and by whom
//	POST /console/api/deadlocks      InnoDB's latest deadlocks
//	POST /console/api/backups        the archive's copies; can also start one; no session
//
// The console has no access of its own to keys or tables. A session is a client connection to the
// node's own TCP listener, so the server applies that account's privileges as it does for any client.
// Unix sockets are never used, because their file permissions would not apply to the browser's user.
//
// # Invariants
//
//  1. Without a session, the API reveals no more than /status, except that the operator can list the backups.
//  2. A session's token travels in a header, never in a cookie, so no other page can use it.
//  3. Fingerprints, lock waits and deadlocks need the PROCESS privilege, which each request checks. A session
//     ends at the first request after its MySQL account has changed (SQLServer.WatchAccounts). If the node requires
//     logins, the console shows them and the names of hot keys only after a login, or to the operator (gate.go).
//  4. The pages build their content from text nodes. The content security policy forbids inline
//     code, other origins, and the assignment of markup.
//  5. An edit replaces or removes a value only if it still equals, byte for byte, what the page has loaded. So a value
//     that was shown in part is never overwritten (keyedit.go).
//  6. Each request of a page names the database that the page shows, and only the server's reply reports an outcome.
//
// # Limits
//
// There are at most 32 sessions, each closed after 30 idle minutes. Requests are limited to 1 MiB, and replies to 8
// MiB. A Redis request may take 10 s. A SQL statement is killed after 60 s, and returns at most 1,000 rows.
// A page of the tree of keys scans about 100,000 keys at most.
//
// assets/uplot is uPlot 1.6.32 (MIT licence), unchanged from its npm package.
package dashboard
