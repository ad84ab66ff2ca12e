// Package status reads the state of a running server, computes rates between two readings, and
// presents both as JSON or as tables.
//
// appliance/admin answers /status with a Reading. `panda status` opens a Source, reads it
// periodically and shows Reports.
//
//	Open ─ Source.Read ─► Reading ─ Since(previous reading) ─► Report ─ Brief, Page ─► console
//
// # Types
//
//   - Reading holds counters and gauges. It is the JSON of /status, whose version is Format.
//     FromTables derives the part that memcached's statistics provide, so the same code interprets the statistics of
//     both panda and memcached.
//   - Report holds the rates, percentiles and ratios of an interval. It is the JSON of `panda
//     status --json`.
//   - Source is a server: panda's admin port, or anything that speaks memcached's text protocol,
//     which provides fewer figures.
//
// # Invariants
//
//  1. JSON fields keep their names and meanings within a Format. testdata/*.json pins them, and
//     docs/status.md explains them.
//  2. A counter that decreased was reset, so its current value is taken as the increase.
//  3. A server's reply is not trusted to be short or numeric.
//
// # Limits
//
// A reply may be up to 4 MiB, in lines of up to 8 KiB, and must arrive within 10 s. The package uses
// encoding/json because faster encoders generate code at run time, which systemd's
// MemoryDenyWriteExecute forbids.
//
// # Tests
//
// -rewrite regenerates testdata. FuzzRows and FuzzReading fuzz server replies.
package status
