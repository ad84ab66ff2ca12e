package binlog

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"strings"

	"github.com/pandabeardb/panda/disk/binlog/gtid"
)

// A GTIDStore keeps a set of GTIDs in the data directory, like MySQL's table gtid_executed.
type GTIDStore interface {
	ReadGTIDs() ([]byte, error) // nil if nothing is stored
	WriteGTIDs(text []byte) error
}

var errDamagedGTIDs = errors.New("its content does not match its checksum")

// EncodeGTIDs returns the content of a GTIDStore: a line with the CRC-32 of the rest, a line with the name of the log file
// that may have further IDs, and the set. The name is empty if the set is complete.
func EncodeGTIDs(set gtid.Set, continuedIn string) []byte {
	return withChecksumLine(continuedIn + "\n" + set.String() + "\n")
}

func withChecksumLine(text string) []byte {
	return fmt.Appendf(nil, "%08x\n%s", crc32.ChecksumIEEE([]byte(text)), text)
}

func decodeGTIDs(content []byte) (set gtid.Set, continuedIn string, err error) {
	_, text, _ := strings.Cut(string(content), "\n")
	if !bytes.Equal(content, withChecksumLine(text)) {
		return set, "", errDamagedGTIDs
	}
	continuedIn, text, _ = strings.Cut(text, "\n")
	err = set.UnmarshalText([]byte(strings.TrimSpace(text)))
	return set, continuedIn, err
}
