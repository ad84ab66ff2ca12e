// Package sqlbench compares the processor time of SQL workloads on panda with that on the originals.
//
// It has a generator of data in the shape of TPC-H's (generate.go), and 22 analytical queries over that data
// (queries.go). The data and the queries are our own, so the figures are not comparable with published TPC-H results.
//
// # Tests
//
// The comparisons run with PANDA_TEST=bench. Each alternates between the servers, and reports the ratio of the
// processor time that the server processes take. A test fails, after it has logged all its figures, if a median misses
// its limit against the original that is best in that workload.
//
//   - TestTPCH runs the queries beside MariaDB 10.11, and fails if a result differs. -scale sets the size of the data,
//     -queries selects queries, and -data keeps the loaded data directories for the next run.
//   - TestReports does the same for the reports of reports.go, beside MySQL 8.4 and with its default collation.
//   - TestSysbench runs sysbench, which must be on PATH, beside MySQL 5.5.9, MySQL 8.4 and MariaDB, with and without a
//     binary log. TestColdTable does so on a table that does not fit in the buffer pool. -workloads selects workloads.
//   - TestDDL creates, alters, empties and drops small InnoDB and MyISAM tables beside the same servers.
//   - TestTPCC runs the transactions of TPC-C's specification beside the same servers; -warehouses sets the size. It has no
//     think times, so its figures are not comparable with published results. TestTPCCResults checks its answers.
package sqlbench
