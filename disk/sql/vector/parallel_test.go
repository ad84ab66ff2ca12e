package vector

import (
	"testing"

	"github.com/pandabeardb/panda/disk"
)

// brokenCursor panics at every call.
type brokenCursor struct{ disk.Cursor }

func TestHelperDoesNotSurvivePanicInStorage(t *testing.T) {
	w := &worker{finished: make(chan struct{})}
	w.start(brokenCursor{}, false)
	defer func() {
		if recover() == nil {
			t.Error("the helper has recovered")
		}
	}()
	w.help()
}
