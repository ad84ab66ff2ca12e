package mysql

import (
	"database/sql/driver"
	"testing"

	"github.com/pandabeardb/panda/disk/sql/results"
)

func TestPanicClosesOneConnection(t *testing.T) {
	causes := make(chan any, 1)
	e := newEngine()
	e.recovered = func(cause any) { causes <- cause }
	e.run = func(_ *session, text string, out results.Output) error {
		if text == "bad" {
			panic("a bug")
		}
		return out.End(&results.Status{})
	}
	address := serve(t, e)
	victim, other := mustConnect(t, address, "").(driver.ExecerContext), mustConnect(t, address, "").(driver.ExecerContext)
	if _, err := victim.ExecContext(t.Context(), "bad", nil); err == nil {
		t.Error("the statement succeeded")
	}
	if cause := <-causes; cause != "a bug" {
		t.Errorf("reported: %v", cause)
	}
	<-e.session(0).closed // closing the session rolls back its transaction and releases its locks
	if _, err := other.ExecContext(t.Context(), "good", nil); err != nil {
		t.Errorf("another connection: %v", err)
	}
}
