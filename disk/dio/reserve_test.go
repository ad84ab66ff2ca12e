package dio_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
)

type sizedFS struct {
	dio.FS
	free atomic.Int64
}

func (f *sizedFS) Space() (free, total int64, err error) { return f.free.Load(), 1 << 30, nil }

func TestReserveIsRenewedUntilItIsStopped(t *testing.T) {
	for _, stopped := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			folder := &sizedFS{FS: diotest.New()}
			stop, err := dio.WithReserve(folder, 4096, func() error { return nil })
			if err != nil {
				t.Fatal(err)
			} else if stopped {
				stop()
			}
			folder.free.Store(1 << 20)
			<-time.After(time.Hour) // on the fake clock
			stop()
			if err := folder.Remove("panda-reserve"); (err != nil) != stopped {
				t.Errorf("stopped: %t; removing the reserve: %v", stopped, err)
			}
		})
	}
}
