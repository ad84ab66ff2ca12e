// Package mysqlplans contains only tests. They compare the work of panda's query plans with that of
// MySQL 5.5.9 on generated everyday queries: filters, composite indexes, paging, ORDER BY with LIMIT,
// joins, subqueries and grouping.
//
// Each result must equal that of 5.5.9, and also panda's result with panda_optimizer=OFF. For 99 of 100
// queries panda may read at most twice the rows that 5.5.9 reads, plus 10 (Handler_read_…). Under
// PANDA_TEST=bench no query may take more than five times as much processor time as on 5.5.9.
//
// The gate checks the results of a few queries on small tables; the bound on rows is checked only in runs of at least
// 1,000 queries. PANDA_TEST=long runs 5,000 queries on 100,000 rows. The flags -rows and -queries choose other sizes.
package mysqlplans
