package sql_test

import (
	"io"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/disk/sql/results"
)

// A leavingClient disconnects in the middle of its file's third line.
type leavingClient struct {
	results.Discard
	cause error
}

func (c leavingClient) File(_ string, each func(piece []byte) error) error {
	if err := each([]byte("1000\n2000\n30")); err != nil {
		return err
	}
	return c.cause
}

func TestDisconnectIsNotTheEndOfAFile(t *testing.T) {
	s := newHouse(t).guest("test").Session
	for engine, kept := range map[string]string{"InnoDB": "ok", "MyISAM": "ok 1000; 2000"} {
		expectAnswers(t, s, "CREATE TABLE "+engine+" (n INT) ENGINE="+engine, "ok")
		for _, cause := range []error{io.EOF, syscall.ECONNRESET, os.ErrDeadlineExceeded} {
			err := s.Run([]byte("LOAD DATA LOCAL INFILE 'f' INTO TABLE "+engine), leavingClient{cause: cause})
			if err == nil || !strings.HasPrefix(refusal(err), "1158 ") {
				t.Errorf("%s, %v: the statement returned %v", engine, cause, err)
			}
			expectAnswers(t, s, "SELECT n FROM "+engine, kept, "TRUNCATE "+engine, "ok")
		}
	}
}
