package sql_test

import (
	"io"
	"testing"

	"github.com/pandabeardb/panda/disk/sql/results"
)

// A leavingClient disconnects in the middle of its file's third line.
type leavingClient struct{ results.Discard }

func (leavingClient) File(_ string, each func(piece []byte) error) error {
	if err := each([]byte("1000\n2000\n30")); err != nil {
		return err
	}
	return io.EOF
}

func TestDisconnectIsNotTheEndOfAFile(t *testing.T) {
	s := newHouse(t).guest("test").Session
	for engine, kept := range map[string]string{"InnoDB": "ok", "MyISAM": "ok 1000; 2000"} {
		expectAnswers(t, s, "CREATE TABLE "+engine+" (n INT) ENGINE="+engine, "ok")
		if err := s.Run([]byte("LOAD DATA LOCAL INFILE 'f' INTO TABLE "+engine), leavingClient{}); err == nil {
			t.Errorf("%s: the statement succeeded", engine)
		}
		expectAnswers(t, s, "SELECT n FROM "+engine, kept)
	}
}
