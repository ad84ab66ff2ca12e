package accidents

import (
	"bufio"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/mysql/client"
)

// failSyncs injects an error into every later attempt of the node to sync the file.
func (n *node) failSyncs(file string) {
	c := exec.Command("strace", "-f", "-o", "/dev/null", "-p", fmt.Sprint(n.process.Pid), "-P", n.path(file), "-e", "inject=fsync,fdatasync:error=EIO")
	messages, err := c.StderrPipe()
	if must(n.t, err); c.Start() != nil {
		n.t.Skip("needs strace")
	}
	n.t.Cleanup(func() { c.Process.Kill(); c.Wait() })
	if line, _ := bufio.NewReader(messages).ReadString('\n'); !strings.Contains(line, " attached") {
		n.t.Skip("needs ptrace: ", line)
	}
}

// After a failed sync the outcome of a change is unknown, so the node must exit without a reply.
func TestFailedSync(t *testing.T) {
	testenv.LongOnly(t)
	for file, statement := range map[string]string{
		"ib_logfile0":      "INSERT INTO shop.own (id) VALUES (1)",
		"mysql-bin.000001": "SET GLOBAL sync_binlog = 1; INSERT INTO shop.own (id) VALUES (1)",
		"mysql/user.MYD":   "CREATE USER late",
	} {
		t.Run(file, func(t *testing.T) {
			s := newSite(t)
			n := s.start()
			n.create()
			n.failSyncs("data/mysql/" + file)
			_, err := n.ask("root", password, statement)
			if _, isReply := errors.AsType[*client.Error](err); err == nil || isReply {
				t.Fatalf("the client got a reply: %v", err)
			}
			if <-n.ended; !strings.Contains(s.log(), "input/output error") {
				t.Errorf("the log lacks the cause:\n%s", s.log())
			}
			if n = s.start(); n == nil {
				t.Fatalf("no start:\n%s", s.log())
			}
			n.fill(2)
		})
	}
}
