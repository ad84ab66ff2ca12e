package functions

import (
	"errors"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
)

func TestKilledSearchFails(t *testing.T) {
	killed := make(chan struct{})
	close(killed)
	ctx := &eval.Context{Session: &eval.Session{Killed: killed}}
	if !matchesLike(ctx, []byte("ab"), []byte("%b"), '\\', func(a, b rune) bool { return a == b }) && !errors.Is(ctx.Err, disk.ErrKilled) {
		t.Errorf("the text does not match, and the error is %v", ctx.Err)
	}
}
