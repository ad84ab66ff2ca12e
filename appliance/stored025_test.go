package appliance

import (
	"bufio"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// contents025 returns a server's data in the format of the lists in testdata/0.2.5.
func contents025(t *testing.T, address string) []string {
	t.Helper()
	c, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.SetDeadline(time.Now().Add(patience))
	r := bufio.NewReader(c)
	ask := func(command, prefix string) (lines []string) {
		fmt.Fprintf(c, "%s\r\n", command)
		for {
			line, err := r.ReadString('\n')
			if err != nil {
				t.Fatal(err)
			}
			if line = strings.TrimSuffix(line, "\r\n"); line == "END" || line == "EN" {
				return lines
			}
			if strings.HasPrefix(line, prefix) {
				lines = append(lines, line)
			}
		}
	}
	var all []string
	for _, line := range ask("lru_crawler metadump all", "key=") {
		words := strings.Fields(line)
		all = append(all, "exp "+strings.TrimPrefix(words[0], "key=")+" "+strings.TrimPrefix(words[1], "exp="))
	}
	for _, line := range ask("lru_crawler mgdump all", "mg ") {
		fmt.Fprintf(c, "%s s f c v\r\n", line)
		reply, _ := r.ReadString('\n')
		size := 0
		if _, err := fmt.Sscanf(reply, "VA %d ", &size); err != nil {
			t.Fatalf("%s: %q", line, reply)
		}
		value := make([]byte, size+2)
		if _, err := io.ReadFull(r, value); err != nil {
			t.Fatal(err)
		}
		reply = strings.Replace(strings.TrimSpace(reply), " Z X", " X W", 1) // the first client to read a stale item wins the right to refresh it
		all = append(all, fmt.Sprintf("%s %s %08x", line, reply, crc32.ChecksumIEEE(value[:size])))
	}
	slices.Sort(all)
	return all
}

// TestStoredBy025 checks that data stored by 0.2.5 opens completely, and accepts further changes.
func TestStoredBy025(t *testing.T) {
	for name, args := range map[string]func(folder string) []string{
		"log":      func(folder string) []string { return []string{"-o", "panda_persist=log,panda_data=" + folder} },
		"snapshot": func(folder string) []string { return []string{"-o", "panda_persist=snapshot,panda_data=" + folder} },
		"memory":   func(folder string) []string { return []string{"-e", folder + "/memory"} },
		"flash": func(folder string) []string {
			return []string{"-e", folder + "/memory", "-o", "ext_page_size=4,ext_wbuf_size=2,ext_item_size=200,ext_recache_rate=0,ext_path=" + folder + "/flash:32m"}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			folder := v025.unpack(t, name)
			want := v025.lines(t, name+".txt.gz")
			slices.Sort(want)
			memory := "32"
			if _, err := os.Stat(folder + "/memory"); err == nil {
				memory = "16"
			}
			const mine = "set newer 0 0 1\r\nx"
			for _, when := range []string{"at first", "after a restart"} {
				ports := filepath.Join(t.TempDir(), "ports")
				cmd := exec.Command(program(t, "memcached"), append(append(asRoot(), "-l", "127.0.0.1", "-p", "-1", "-t", "2", "-m", memory), args(folder)...)...)
				cmd.Env = append(os.Environ(), "MEMCACHED_PORT_FILENAME="+ports)
				r := launchProgram(t, cmd)
				address := net.JoinHostPort("127.0.0.1", portOf(t, ports))
				compareLines(t, when, contents025(t, address), want)
				if got := talk("tcp", address, mine, "delete newer"); got != "STORED\r\nDELETED\r\n" {
					t.Errorf("%s: %q", when, got)
				}
				r.Process.Signal(syscall.SIGUSR1)
				if code := r.exit(t); code != 0 {
					t.Errorf("%s: exit code %d", when, code)
				}
			}
		})
	}
}
