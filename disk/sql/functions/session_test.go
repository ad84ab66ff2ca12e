package functions

import (
	"testing"

	"github.com/pandabeardb/panda/disk/sql/eval"
)

func TestUUIDShortBeginsWithServerID(t *testing.T) {
	v := uuidShort(nil, &eval.Context{Session: &eval.Session{ServerID: 200}})
	if got := v.Uint() >> 56; got != 200 {
		t.Errorf("the top byte is %d, want 200", got)
	}
}
