package sql

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/disk/sql/programs"
)

// A countingHost counts the executions of events.
type countingHost struct {
	lock chan struct{} // a mutex that lets virtual time pass
	runs atomic.Int32
}

func (*countingHost) NextID() uint64                                  { return 1 }
func (*countingHost) StoreEvent(string) error                         { return nil }
func (*countingHost) LogDroppedEvent(*programs.EventDefinition) error { return nil }
func (*countingHost) Interrupt()                                      {}

func (h *countingHost) LockEvents(change func() error) error {
	h.lock <- struct{}{}
	defer func() { <-h.lock }()
	return change()
}

func (h *countingHost) RunEvent(*programs.EventDefinition, func(any)) error {
	h.runs.Add(1)
	return nil
}

func TestEventAlteredWhenDueRunsOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s eventScheduler
		host := &countingHost{lock: make(chan struct{}, 1)}
		s.Serve(host, func(text string) { t.Error(text) })
		s.SetEnabled(true)
		defer s.Close()
		began := time.Now()
		d := &programs.EventDefinition{Name: "e", At: began.Add(time.Second), Status: "ENABLED"}
		d.Client, d.Connection, d.SchemaCollation = utf8ID, utf8ID, utf8ID
		s.Put(d, began)
		_ = host.LockEvents(func() error { // a slow ALTER EVENT
			changed := *s.Get("", "e")
			<-time.After(2 * time.Second) // virtual time
			s.Put(&changed, began)
			return nil
		})
		<-time.After(time.Minute) // virtual time
		if n := host.runs.Load(); n != 1 {
			t.Errorf("the event ran %d times", n)
		}
	})
}
