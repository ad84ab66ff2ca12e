package netio

import (
	"fmt"
	"os"
	"strings"
)

// Mode selects how the loops read and write sockets.
type Mode string

const (
	// ModeAuto selects the mode that the environment variable PANDA_IO names. Without that variable, the mode is
	// ModeIOUring if the kernel allows io_uring, and otherwise ModeEpoll.
	ModeAuto Mode = ""
	// ModeIOUring batches the system calls. New fails if the kernel does not allow io_uring.
	ModeIOUring Mode = "io_uring"
	// ModeEpoll makes one system call for each read and write. On macOS and FreeBSD it uses kqueue.
	ModeEpoll Mode = "epoll"
)

// modeVariable selects the mode even when panda runs with another program's command-line options.
const modeVariable = "PANDA_IO"

// Mode returns the mode in use. If that mode is a fallback, the error says why io_uring is not available.
func (s *Server) Mode() (mode Mode, refusal error) { return s.mode, s.modeRefusal }

// chooseMode selects the mode. Either every loop gets an io_uring ring, or no loop does.
func (s *Server) chooseMode() error {
	wanted := s.config.Mode
	if wanted == ModeAuto {
		wanted = Mode(strings.ToLower(os.Getenv(modeVariable)))
	}
	switch wanted {
	case ModeEpoll:
		s.mode = ModeEpoll
		return nil
	case ModeAuto, "auto", ModeIOUring:
	default:
		return fmt.Errorf("the I/O mode (%s) is %q; it must be auto, io_uring or epoll", modeVariable, wanted)
	}
	s.mode = ModeIOUring
	for _, l := range s.loops {
		if s.modeRefusal = l.sys.open(l); s.modeRefusal == nil {
			continue
		}
		if wanted == ModeIOUring {
			return fmt.Errorf("the I/O mode io_uring is not available (auto would fall back to epoll): %w", s.modeRefusal)
		}
		for _, l := range s.loops {
			l.sys.close()
		}
		s.mode = ModeEpoll
		break
	}
	return nil
}
