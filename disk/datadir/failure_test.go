package datadir

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/disk/dio/diotest"
)

// TestFailedSyncIsReportedFirst creates and fills a table repeatedly, and makes a different sync fail each time.
// Options.Failed must be called before the caller gets an error.
func TestFailedSyncIsReportedFirst(t *testing.T) {
	for _, engine := range []string{"InnoDB", "MyISAM"} {
		for failing := 1; ; failing++ {
			m, syncs := diotest.New(), 0
			var reported error
			d, err := open(m, "", Options{Write: true, Failed: func(err error) { reported = err }})
			if err != nil {
				t.Fatal(err)
			}
			m.Before(func(e diotest.Event) error {
				if strings.HasPrefix(e.Call, "sync") {
					if syncs++; syncs == failing {
						return syscall.EIO
					}
				}
				return nil
			})
			if err = d.CreateSchema("s", 8); err == nil {
				_, err = makeFilled(d, "t", engine, 2)
			}
			if syncs < failing {
				if err != nil || reported != nil || failing == 1 {
					t.Errorf("%s: %d syncs without a failure: returned %v, reported %v", engine, syncs, err, reported)
				}
				break
			}
			if !errors.Is(reported, syscall.EIO) {
				t.Errorf("%s, sync %d: the caller got %v, and the report is %v", engine, failing, err, reported)
			}
		}
	}
}
