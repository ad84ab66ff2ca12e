package mysqlclients

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqlcluster"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// transferCommands returns a program for each driver and setting. Each program debits an account, prints "ready" and
// reads a line. It then makes the calls that drivers and pools make automatically, ignores their errors, and credits
// another account. Its last line is "committed" or an error code.
func transferCommands(t *testing.T, home string) [][]string {
	commands := [][]string{{"node", "testdata/failover/transfer.js"}}
	if exec.Command("php", "-r", "new ReflectionClass('PDO');").Run() == nil {
		commands = append(commands, []string{"php", "testdata/failover/transfer.php", "emulated"}, []string{"php", "testdata/failover/transfer.php", "prepared"})
	}
	if exec.Command("/usr/bin/python3", "-c", "import MySQLdb").Run() == nil {
		commands = append(commands, []string{"/usr/bin/python3", "testdata/failover/transfer.py"})
	}
	jars, _ := filepath.Glob(filepath.Join(home, "java", "*.jar"))
	if classes := t.TempDir(); exec.Command("javac", "-d", classes, "testdata/failover/Transfer.java").Run() == nil {
		for _, jar := range jars {
			for _, settings := range []string{"useServerPrepStmts=true", "useServerPrepStmts=true&useLocalSessionState=true&useLocalTransactionState=true"} {
				commands = append(commands, []string{"java", "-XX:TieredStopAtLevel=1", "-cp", classes + ":" + jar, "Transfer", settings})
			}
		}
	}
	return commands
}

// TestTransferAcrossFailover kills the leader in the middle of each driver's transaction.
func TestTransferAcrossFailover(t *testing.T) {
	testenv.LongOnly(t)
	home := mysqld.Home(t, "mysql-clients")
	c := mysqlcluster.Start(t, mysqlcluster.Options{Loopback: true})
	node, commands := c.Follower(), transferCommands(t, home)
	_, port, _ := net.SplitHostPort(node.Address(mysqlcluster.Port))
	var inputs []io.Writer
	var outputs []*bufio.Scanner
	for i, command := range commands {
		node.Must("CREATE DATABASE d%d; CREATE TABLE d%[1]d.account (id INT PRIMARY KEY, balance INT); INSERT INTO d%[1]d.account VALUES (1, 100), (2, 100)", i)
		program := exec.CommandContext(t.Context(), command[0], append(command[1:], port, fmt.Sprint("d", i))...)
		program.Env, program.Stderr = append(os.Environ(), "NODE_PATH="+filepath.Join(home, "node", "node_modules")), t.Output()
		input, _ := program.StdinPipe() // if creating the pipes fails, Start fails too
		output, _ := program.StdoutPipe()
		if err := program.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { program.Wait() })
		inputs, outputs = append(inputs, input), append(outputs, bufio.NewScanner(output))
		if outputs[i].Scan(); outputs[i].Text() != "ready" {
			t.Fatalf("%s: %q", command, outputs[i].Text())
		}
	}
	c.Leader(0).Kill()
	c.Leader(0)
	for i, command := range commands {
		fmt.Fprintln(inputs[i])
		outputs[i].Scan()
		outcome, balances := outputs[i].Text(), node.Query("SELECT balance FROM d%d.account", i)
		if t.Logf("%s: %s", strings.Join(command, " "), outcome); outcome != "1213" || balances != "100\n100" {
			t.Errorf("the balances are %q", balances)
		}
	}
}
