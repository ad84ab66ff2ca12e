// Package exporter writes the metrics of the Redis server, the MySQL server and the cluster in
// Prometheus's text format.
//
// The appliance calls it for each scrape, and appliance/admin appends the text to the metrics of
// memcache and the process. Series that also exist in redis_exporter or mysqld_exporter have the same names,
// labels and values, so that existing dashboards work. All other names begin with panda_.
//
// The text is appended directly, because a scrape has about a thousand series and the Prometheus
// library allocates several objects for each.
//
// # Adding a metric
//
// For memcache, add a row to its stats command and to admin.memcached; for Redis, a field to INFO and a row to
// exporter.redisFields. MySQL's status variables are exported automatically. For panda status and the console, add a
// field to status.Reading and a row to dashboard.allSeries, and describe it in docs/status.md.
//
// # Invariants
//
//  1. The output passes `promtool check metrics`. A series is untyped if the name and type that the original exporter
//     gives it would together fail that check. The few series whose name alone would fail are omitted.
//  2. No series contains a key, a statement or an error text.
package exporter
