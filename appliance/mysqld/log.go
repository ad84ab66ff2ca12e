package mysqld

import (
	"os"
	"os/user"
	"strconv"
)

// A Log is a log file that survives rotation. If the file has been moved away, as by logrotate, writing the next line
// creates a new file.
type Log struct {
	name string
	file *os.File
}

const logMode = os.O_CREATE | os.O_APPEND | os.O_WRONLY

// OpenLog opens a log. A new file belongs to `owner`, the user that the process will switch to.
func OpenLog(name, owner string) (*Log, error) {
	f, err := os.OpenFile(name, logMode|os.O_EXCL, 0o640) // do not follow a link that this user may have placed
	if err != nil {
		f, err = os.OpenFile(name, logMode, 0o640)
	} else if account, err := user.Lookup(owner); err == nil {
		uid, _ := strconv.Atoi(account.Uid)
		gid, _ := strconv.Atoi(account.Gid)
		f.Chown(uid, gid) // a process that may not chown already owns the file
	}
	if err != nil {
		return nil, err
	}
	return &Log{name, f}, nil
}

// Write appends a line. It is not safe for concurrent use; the log handler serializes calls.
func (l *Log) Write(line []byte) (int, error) {
	there, err := os.Stat(l.name)
	if mine, _ := l.file.Stat(); err != nil || !os.SameFile(mine, there) {
		if f, err := os.OpenFile(l.name, logMode, 0o640); err == nil {
			l.file.Close()
			l.file = f
		}
	}
	return l.file.Write(line)
}

func (l *Log) Close() error { return l.file.Close() }
