// Package undo writes and reads InnoDB's undo logs, in a format from which MySQL 5.5 can roll back and purge.
//
// disk/innodb appends a Record for each row that it changes in the pages before the commit, and for each committed
// change whose old version does not fit in memory (record.go). A Writer changes logs within a mini-transaction, so the
// logs are as durable as the rows (log.go). Recover finds the logs after a restart (recover.go).
// XA PREPARE changes the state of a transaction's logs, and adds the XID (xa.go).
//
// # Layout
//
// A Log is a segment of the system tablespace with a list of pages, and belongs to the first rollback segment. A slot
// there points to the log of an active transaction. A committed log is on the history list until it is purged.
//
//	every page                        first page
//	38   2  insert or update log      56  2  state              86   8  transaction ID    108  8  our mark
//	40   2  first record              58  2  log header (86)    94   8  commit number     120 12  history list node
//	42   2  end of the records        60 10  segment            102  2  needs purge
//	44  12  page list node            70 16  page list          104  2  first record
//
// Each record begins with the offset of the next record and ends with its own offset.
//
// # Invariants
//
//  1. A segment holds one log. Small commits share a log, which is put on the history list when it is created.
//  2. Record numbers increase within a log, and across the two logs of a transaction.
//  3. Only the first page of a log can be empty.
//
// # Limits
//
// Logs that MySQL wrote are left to MySQL. A record must fit in a page.
package undo
