package appliance

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"

	"golang.org/x/sys/unix"

	"github.com/pandabeardb/panda/appliance/config"
)

// Go cannot fork, so for -d the program starts itself again in a new session. The parent exits when the child is
// serving, or with the child's exit code if the start fails. (memcached forks before it binds, so its exit code is
// always 0.) Until the daemon is serving, it writes to its parent's stderr.

// daemonize starts the daemon and waits until the daemon is serving. The parent process calls it.
func (l *launch) daemonize(stderr io.Writer) int {
	c, err := l.start(childOptions{program: l.self, purpose: forDaemon, sockets: l.sockets, session: true})
	if err != nil {
		fmt.Fprintf(stderr, "failed to daemon() in order to daemonize: %v\n", err)
		return config.ExitFailure
	}
	defer c.conn.Close()
	if line, err := bufio.NewReader(c.conn).ReadString('\n'); err == nil && line == sayServing+"\n" {
		return config.ExitOK
	}
	var exit *exec.ExitError
	if errors.As(<-c.ended, &exit) && exit.ExitCode() > 0 {
		return exit.ExitCode()
	}
	return config.ExitFailure // it was killed, or exited cleanly before it served
}

// leaveFolder changes to the root directory, as memcached does, unless the daemon is to dump core in its current
// directory.
// Relative paths then start at /.
func leaveFolder(c *config.Config) error {
	if !c.Daemon || c.CoreDumps || c.AsRedis { // redis-server's dir is its working directory
		return nil
	}
	return os.Chdir("/")
}

// detach discards a daemon's output unless -v is given, as memcached does.
func detach(c *config.Config) {
	if !c.Daemon || c.Memcache.Verbosity > 0 {
		return
	}
	null, err := unix.Open(os.DevNull, unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return // a chroot without /dev
	}
	for fd := range 3 {
		unix.Dup2(null, fd)
	}
	unix.Close(null)
}
