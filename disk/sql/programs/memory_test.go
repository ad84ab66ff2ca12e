package programs

import (
	"errors"
	"runtime"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/internal/invariant"
	"github.com/pandabeardb/panda/internal/memlimit"
)

// TestLackOfMemoryIsTemporary checks that a routine is refused while memory is short, and compiles afterwards.
func TestLackOfMemoryIsTemporary(t *testing.T) {
	if invariant.On {
		t.Skip("the race detector's memory counts against the process")
	}
	memlimit.Start(1 << 30)
	body := "BEGIN DECLARE v INT; " + strings.Repeat("SET v = v + 1; ", 2000) + "END"
	statement, _, err := parser.Parse([]byte("CREATE PROCEDURE p() "+body), &parser.Options{})
	if err != nil {
		t.Fatal(err)
	}
	r := &Routine{Body: body}
	r.Schema, r.Name, r.Client = "d", "p", utf8ID
	session := func() *eval.Session { return newHost().Session() }

	ballast := make([]byte, memlimit.Available())
	_, compiling := Compile(statement.(*ast.CreateRoutine), &Settings{Schema: "d", Session: session()})
	_, loading := r.Program(session)
	runtime.KeepAlive(ballast)
	for _, err := range []error{compiling, loading} {
		if failure, ok := errors.AsType[*errno.Error](err); !ok || failure.Code != errno.OutOfResources {
			t.Errorf("without memory: got %v", err)
		}
	}
	if _, err := r.Program(session); err != nil {
		t.Errorf("with memory: got %v", err)
	}
}
