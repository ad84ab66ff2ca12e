package mysqld

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/sql"
)

// Replay opens a data directory without listening on any port, and calls `apply` to replay binary log events into it.
// An empty directory is initialized with the personality of homeDir.
func Replay(dataDir, homeDir string, o sql.ReplayOptions, apply func(*sql.Replayer) error) (err error) {
	o.Settings.DefaultEngine = cmp.Or(o.Settings.DefaultEngine, "InnoDB")
	options := []string{"--no-defaults", "--datadir=" + dataDir, "--skip-networking", "--event-scheduler=OFF", "--max-allowed-packet=1G", "--innodb-flush-log-at-trx-commit=2"}
	if o.Settings.FoldsNames {
		options = append(options, "--lower-case-table-names=1")
	}
	c, exit := Read(WithVersionOf(options, homeDir))
	if exit != nil {
		return errors.New(strings.TrimSpace(exit.Stderr))
	}
	c.Addresses, c.Socket = nil, ""
	server, err := Open(c, func() {})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, server.Close()) }()
	replayer, err := server.engine.NewReplayer(o)
	if err != nil {
		return err
	}
	return errors.Join(apply(replayer), replayer.Close())
}

// MarkOfLog identifies a binary log up to an offset, by a hash of its first header and its last bytes.
func MarkOfLog(path string, offset uint64) (string, error) {
	const tailBytes = 4096
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	flags := int64(len(binlog.Magic) + binlog.FlagsOffset) // the flags change when the file is closed
	from := max(int64(offset)-tailBytes, flags+2)
	sum := sha256.New()
	for _, part := range [][2]int64{{0, flags}, {from, int64(offset) - from}} {
		if _, err := io.CopyN(sum, io.NewSectionReader(file, part[0], part[1]), part[1]); err == io.EOF {
			return "", fmt.Errorf("%s ends before offset %d", path, offset)
		} else if err != nil {
			return "", err
		}
	}
	return hex.EncodeToString(sum.Sum(nil)), nil
}
