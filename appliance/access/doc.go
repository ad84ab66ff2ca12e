// Package access decides what one port of a node may do to the others.
//
// Each server checks the logins of its own clients. The servers also share a process, a memory limit and a keyspace, so
// a port that anyone can use would get around the logins of the others. The appliance describes every port as a Door,
// and the servers ask Doors.Check before they touch something that is shared.
//
// # Adding a port, a route or an administrative command
//
// access.Doors.Check keeps an open port from bypassing the logins of the others. Each route declares its check in
// admin.Server.routes, and a command is refused until it is declared harmless. The test in
// appliance/doorlist_linux_test.go fails until you add the new port, route or command to its lists.
//
// # Invariants
//
//  1. While no port has a login, everything is allowed.
//  2. The check applies to a port as a whole, not to the individual client. The reason is that a client of an open port
//     could create an account there, and then log in. Likewise, a port that was ever open counts as open until the next
//     start.
//  3. A new route or command is refused until it is declared harmless. That holds for the routes of appliance/admin and
//     for the
//     administrative commands of wire/memcache and wire/redis.
package access
