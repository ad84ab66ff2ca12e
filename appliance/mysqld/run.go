package mysqld

import (
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// logStartup logs the listening addresses and the warnings about options. `loopback` is the setting that keeps
// other hosts out.
func (m *Server) logStartup(c *Config, log *slog.Logger, loopback string) {
	m.logFailures(log)
	for _, text := range c.Warnings {
		log.Warn("[mysql] " + text)
	}
	beyond := false
	for _, a := range m.addrs {
		log.Info("serving mysql", "network", a.Network(), "address", a.String())
		at, err := netip.ParseAddrPort(a.String())
		beyond = beyond || err == nil && !at.Addr().Unmap().IsLoopback()
	}
	for _, text := range doors(c.OpenToAll, beyond, c.root.unprotected(m.engine), loopback) {
		log.Warn("[mysql] " + text)
	}
}

func (m *Server) logFailures(log *slog.Logger) {
	m.engine.LogPanics(func(cause, stack string) {
		log.Error("[mysql] panic in a statement; its connection is closed", "cause", cause, "stack", stack)
	})
	m.engine.LogDamage(func(cause string) {
		m.damageFoundMS.Store(time.Now().UnixMilli())
		log.Error("[mysql] a statement has found a damaged table", "cause", cause)
	})
	m.dir.LogPurgeFailures(func(err error) {
		log.Error("[mysql] InnoDB cannot purge old row versions, so its files grow", "cause", err)
	})
	m.engine.LogUnappliedVariables(func(name string) {
		log.Error("[mysql] this node cannot apply the cluster's value of a global variable, and keeps its own; install the missing time zone or upgrade panda, and restart the node", "variable", name)
	})
}

// runEvents starts the event scheduler, which reports to the log.
func (m *Server) runEvents(log *slog.Logger) {
	m.engine.RunEvents(func(text string) { log.Info("[mysql] " + text) })
}

// doors returns warnings about access without a password. `beyond` means that other hosts can reach the port.
func doors(all, beyond bool, unprotected []string, loopback string) (warnings []string) {
	if all {
		warnings = append(warnings, "skip-grant-tables: any client that connects has all privileges, without a password")
	}
	if len(unprotected) > 0 {
		warnings = append(warnings, "accounts without a password: "+strings.Join(unprotected, ", ")+"; SET PASSWORD gives them one")
	}
	if beyond {
		warnings = append(warnings, "other hosts reach its port; "+loopback+" keeps them out")
	}
	return warnings
}

// Run serves until a signal or a client stops it. The callback `attach` starts the components that use the open server,
// and returns a function that stops them.
func (c *Config) Run(log *slog.Logger, signals chan os.Signal, attach func(*Server) (detach func())) error {
	if err := c.DryRun(); err != nil {
		return err
	}
	s, err := open(c, nil, log, func() {
		select {
		case signals <- syscall.SIGTERM:
		default: // it is already stopping
		}
	})
	if err != nil {
		return err
	}
	s.logStartup(c, log, "bind-address=127.0.0.1")
	s.runEvents(log)
	if c.PIDFile != "" {
		if err := os.WriteFile(c.PIDFile, []byte(strconv.Itoa(os.Getpid())+"\n"), 0o644); err != nil {
			log.Warn("could not write the pid file", "error", err)
		}
		defer os.Remove(c.PIDFile)
	}
	detach := attach(s)
	log.Info("ready for connections", "version", c.ServerVersion(), "datadir", filepath.Clean(c.DataDir))
	log.Info("stopping", "reason", (<-signals).String())
	detach()
	return s.Close()
}
