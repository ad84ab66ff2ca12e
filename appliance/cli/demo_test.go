package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

func TestDemoOutlivesBrokenConnection(t *testing.T) {
	ctx, _, stop := demoContext(t.Context(), io.Discard)
	defer stop()
	node, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	visitor, err := net.Dial("tcp", node.Addr().String())
	if node.Close(); err != nil {
		t.Fatal(err)
	}
	defer visitor.Close()
	testenv.Await(t, "a broken pipe", func() bool {
		_, err := visitor.Write([]byte("COMMIT"))
		return errors.Is(err, syscall.EPIPE)
	})
	if err := syscall.Kill(os.Getpid(), syscall.SIGTERM); err != nil { // delivered after SIGPIPE
		t.Fatal(err)
	}
	<-ctx.Done()
	if cause := context.Cause(ctx); !strings.Contains(cause.Error(), syscall.SIGTERM.String()) {
		t.Errorf("the demo ended before SIGTERM: %v", cause)
	}
}

func TestDemoEndsWithItsReader(t *testing.T) {
	r, w := io.Pipe()
	r.Close()
	ctx, out, stop := demoContext(t.Context(), w)
	defer stop()
	if fmt.Fprintln(out, "the guide"); ctx.Err() == nil {
		t.Error("the demo continues although nobody reads its guide")
	}
}
