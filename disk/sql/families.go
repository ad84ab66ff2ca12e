package sql

// Each family of statements has its own type, whose values last for one statement. That type has full access to its
// Session, but other code can call its methods only by naming the family. internal/archtest limits the number of
// methods on Session itself.
//
// Only the largest families embed the Session. For each type that does, the compiler generates two wrappers of every
// method of Session, which takes half a second.

// A schemaChange executes one DDL statement: it creates, alters, renames or drops databases, tables, views and
// stored programs. A follower uses the same steps to repeat the change of its leader.
type schemaChange struct{ *Session }

func (s *Session) schemaChange() schemaChange { return schemaChange{s} }

// An insertStatement plans and executes INSERT or REPLACE.
type insertStatement struct{ session *Session }

func (s *Session) insertStatement() insertStatement { return insertStatement{s} }

// A tableLocking executes LOCK TABLES, UNLOCK TABLES or FLUSH.
type tableLocking struct{ session *Session }

func (s *Session) tableLocking() tableLocking { return tableLocking{s} }

// An xaStatement executes an XA statement.
type xaStatement struct{ session *Session }

func (s *Session) xaStatement() xaStatement { return xaStatement{s} }

// A showStatement executes SHOW, DESCRIBE or EXPLAIN.
type showStatement struct{ *Session }

func (s *Session) showStatement() showStatement { return showStatement{s} }

// A setStatement executes SET.
type setStatement struct{ *Session }

func (s *Session) setStatement() setStatement { return setStatement{s} }

// An accountChange executes a statement that changes the grant tables.
type accountChange struct{ session *Session }

func (s *Session) accountChange() accountChange { return accountChange{s} }

// A fileTransfer reads or writes a file for LOAD DATA, LOAD_FILE() or SELECT … INTO OUTFILE.
type fileTransfer struct{ session *Session }

func (s *Session) fileTransfer() fileTransfer { return fileTransfer{s} }

// masterCommands executes the statements that manage and show the binary log.
type masterCommands struct{ session *Session }

func (s *Session) masterCommands() masterCommands { return masterCommands{s} }

// slaveCommands executes the statements that control and show the slave.
type slaveCommands struct{ session *Session }

func (s *Session) slaveCommands() slaveCommands { return slaveCommands{s} }
