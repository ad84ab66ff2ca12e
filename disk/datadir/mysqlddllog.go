package datadir

import (
	"encoding/binary"
	"errors"
	"io/fs"
)

// While MySQL changes partitions, this file lists the files to remove or rename after a crash. It consists of blocks: a
// header, and then one entry in each block. The first byte of an entry is its type.
const (
	mysqlDDLLogFile    = "ddl_log.log"
	mysqlDDLBlockBytes = 4096
	mysqlDDLPending    = 'e' // the type of an entry that MySQL executes at its next start
)

var errMySQLDDLPending = errors.New(mysqlDDLLogFile + " shows that MySQL crashed while it changed partitions; start and stop MySQL once to complete the change. " +
	"If panda has served the directory since that crash, check the partitioned tables and remove the file instead, because MySQL could delete newer rows")

// refuseMySQLDDLLog fails if MySQL would remove or rename files at its next start, no matter what they contain by then.
func (d *Dir) refuseMySQLDDLLog() error {
	if d.o.Replica {
		return nil
	}
	log, err := d.readFile(mysqlDDLLogFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil || len(log) < mysqlDDLBlockBytes {
		return ioFailure(err)
	}
	entries := int64(binary.LittleEndian.Uint32(log))
	for at := mysqlDDLBlockBytes; at < len(log) && entries > 0; at, entries = at+mysqlDDLBlockBytes, entries-1 {
		if log[at] == mysqlDDLPending {
			return errMySQLDDLPending
		}
	}
	return nil
}
