package recorder_test

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/dio/diotest"
)

// Recovery searches for interrupted DDL from the file in which the statement began, so no purge may remove that file.
func TestPurgeDuringDDL(t *testing.T) {
	for _, atStart := range []bool{false, true} {
		folder := diotest.New()
		s := start(t, folder)
		c := connect(t, s.Server, "test")
		in := &binlog.Intent{Remedy: "log", Start: s.BinaryLog().Files().End(), Text: []byte("CREATE TABLE a (n INT)"),
			Objects: []binlog.ObjectState{{Kind: "TABLE", Schema: "test", Name: "a"}}}
		in.Events = binlog.AppendQuery(nil, s.BinaryLog().Header(), &binlog.Query{Schema: "test", Text: in.Text})
		must(t, c, "FLUSH LOGS; PURGE BINARY LOGS BEFORE NOW()") // the file that was active when the statement began is gone
		mustSucceed(t, s.BinaryLog().SaveIntent(in))
		must(t, c, "SET sql_log_bin = 0; CREATE TABLE a (n INT); FLUSH LOGS")
		days := "1" // all files of a simulated disk are older
		if !atStart {
			must(t, c, "PURGE BINARY LOGS BEFORE NOW()")
			days = "0"
		}
		recovered, err := open(folder.Crash(keepAll), "expire_logs_days", days)
		mustSucceed(t, err)
		isLogged := false
		mustSucceed(t, recovered.eachEvent(func(_ binlog.Header, event []byte) error {
			isLogged = isLogged || strings.Contains(string(event), string(in.Text))
			return nil
		}))
		if files := recovered.BinaryLog().Files().Names(); !isLogged || atStart && len(files) > 1 {
			t.Errorf("purged at the start: %t; the statement is logged: %t; files: %v", atStart, isLogged, files)
		}
		mustSucceed(t, s.BinaryLog().RemoveIntent(in))
		if must(t, c, "PURGE BINARY LOGS BEFORE NOW()"); len(s.BinaryLog().Files().Names()) > 1 {
			t.Error("the file is kept after the statement")
		}
	}
}
