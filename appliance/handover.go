package appliance

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/slab"
)

// An upgrade also transfers the items of a plain cache. The old process moves its memory into two memory files that
// both processes have open, and the new process moves the memory out of them (slab.Handover). New connections wait
// meanwhile, about a second for several gigabytes. The successor first builds its whole node with an empty store
// (process.rehearse), and only then asks for the memory. Clients therefore never wait for a successor that cannot serve.

// errItems means that an upgrade would lose the items. Such an upgrade is refused unless the request accepts the loss.
var errItems = errors.New("the items would be lost")

var errFlashItems = fmt.Errorf("%w: a node with flash keeps them only with a memory file or a data folder; --without-items upgrades anyway", errItems)

// storesItems reports whether the next process finds the node's items in files.
func storesItems(c *config.Config) bool { return c.MemoryFile != "" || c.Persist.On() }

// plain reports whether the node's items exist only in the memory of its process.
func plain(c *config.Config) bool { return !exclusive(c) }

// inherited returns the memory that the node takes over, or nil.
func inherited(c *config.Config) *slab.Handover {
	if c.Inherited[0] == nil || !plain(c) {
		return nil
	}
	return &slab.Handover{Arena: c.Inherited[0], Metadata: c.Inherited[1]}
}

// memoryFrom opens the files whose descriptors the environment names.
func memoryFrom(text string) (*slab.Handover, error) {
	if text == "" {
		return nil, nil
	}
	var files [2]*os.File
	numbers := strings.Split(text, ",")
	for i := range files {
		fd, err := strconv.Atoi(numbers[min(i, len(numbers)-1)])
		if err != nil || fd <= 2 || len(numbers) != len(files) {
			return nil, fmt.Errorf("%s=%q does not name two descriptors", envMemory, text)
		}
		syscall.CloseOnExec(fd)
		files[i] = os.NewFile(uintptr(fd), "memory")
	}
	return &slab.Handover{Arena: files[0], Metadata: files[1]}, nil
}

// describedMemory formats the descriptors for memoryFrom.
func describedMemory(arena, metadata int) string {
	return fmt.Sprintf("%s=%d,%d", envMemory, arena, metadata)
}

// closeMemory closes the files of a handover.
func closeMemory(h *slab.Handover) {
	if h != nil {
		h.Arena.Close()
		h.Metadata.Close()
	}
}

// takeMemory runs in the successor. It checks that the successor can serve, and then asks the old process for its memory.
func (p *process) takeMemory() error {
	l := p.launch
	switch {
	case l.memory == nil || !plain(&p.config):
		return nil
	case l.restarted: // the process restarted itself, and already has its own memory
	case !l.parent.inUpgrade():
		return nil
	default:
		if err := p.rehearse(); err != nil {
			return err
		}
		l.parent.say(sayMemory + " " + sayItems)
		if !l.parent.await(sayGo) {
			return errAbandoned
		}
	}
	p.config.Inherited = [2]*os.File{l.memory.Arena, l.memory.Metadata}
	return nil
}

// rehearse builds the node with an empty store and duplicates of the sockets, and then closes it, so that any startup
// error occurs now. Meanwhile the old process remains the cluster member and holds MySQL's data directory.
func (p *process) rehearse() error {
	var sockets inheritance
	for _, g := range p.launch.sockets {
		fd, err := unix.FcntlInt(uintptr(g.fd), unix.F_DUPFD_CLOEXEC, 3)
		if err != nil {
			return os.NewSyscallError("fcntl", err)
		}
		spare := *g
		spare.fd = fd
		sockets = append(sockets, &spare)
	}
	c, quiet := p.config, slog.New(slog.DiscardHandler)
	c.Cluster.Listen, c.Cluster.SentinelListen, c.Cluster.MySQLHealthListen, c.MySQL.DataDir = "", "", "", ""
	node, err := newNode(context.Background(), c, quiet, nil, sockets)
	sockets.closeRest(quiet)
	if err != nil {
		return err
	}
	return node.Stop(context.Background()) // the node has no clients to wait for
}

// offerMemory returns the memory files for the successor of a plain cache. It returns nil if the system has no memory
// files, or the cache is not plain.
func (s *succession) offerMemory() *slab.Handover {
	if s.node.store == nil || !plain(&s.config) {
		return nil
	}
	h, err := newHandover()
	if err != nil {
		s.log.Warn("the items cannot be handed over", "error", err)
		return nil
	}
	return h
}

// checkLoss refuses a successor that does not take the items, unless the request accepts the loss. SIGUSR2 has no such
// option, so the loss is only logged.
func (s *succession) checkLoss() error {
	if s.left || s.node == nil || s.node.store == nil || storesItems(&s.config) {
		return nil
	}
	items := s.node.store.Stats().Items
	switch {
	case items == 0:
	case s.request.reply == nil, s.request.WithoutItems:
		s.step("%d items are not transferred: the new process starts without them", items)
	case s.config.Flash.On():
		return errFlashItems
	default:
		return fmt.Errorf("%w: because of its version or its settings, the new process cannot take over the %d items of the old process; "+
			"--without-items upgrades anyway", errItems, items)
	}
	return nil
}
