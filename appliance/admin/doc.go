// Package admin serves the operator's HTTP port: the console, metrics, health, status and profiles.
//
// The appliance creates one Server for its node and gives it a Source, which is all that this
// package sees of the node. No other package imports the Prometheus library.
//
//	GET /metrics    promhttp -> collector.Collect -> Source.Snapshot -> rows of the stats commands
//	                then Source.Metrics: Redis, MySQL and the cluster (appliance/exporter)
//	GET /, /console the pages and the API of appliance/dashboard
//	GET /status     Server.status -> the same rows as a status.Reading, and Source.Status
//	POST /snapshot  Server.snapshot -> Source.TakeSnapshot
//
// Metrics shared with prometheus/memcached_exporter use the exporter's names, so that existing dashboards
// work; testdata/exporter-names.txt lists them. All other names begin with panda_.
//
// # Concurrency
//
// The Server owns the accepting goroutine, which Close stops; net/http runs the handlers on other goroutines.
// Detach cuts the handlers off from the node and waits for those still using it. After that the
// node's memory may be released.
//
// # Invariants
//
//  1. The port listens on loopback and accepts only a loopback Host header, so a web page cannot read from the port
//     through a browser. A request that changes something needs a header that a web page cannot send.
//  2. A scrape takes the same short locks as the stats command, on its own thread, so no event loop
//     waits for it. At most two scrapes run at once.
//  3. /healthz returns 200 only while the node accepts clients. A node that can only serve reads also passes, so that a
//     health probe does not restart or remove it. /healthz/writes is the stricter check.
//  4. Every route names its check (routes.go). Once any port of the node has a login, only metrics and status are
//     public. A request for any other route must come from root or the node's user, or have the port's password
//     (caller.go).
//
// # Limits
//
// The port allows 64 connections, and 16 KiB of headers within 5 s. A reply must finish within 2
// minutes, which also bounds a profile; a snapshot instead has 10 s for each line of progress.
package admin
