package redis

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/wire/redis/conf"
)

// applyChange returns a function that applies the pairs of a CONFIG SET to this server and to the node.
func (srv *Server) applyChange(pairs []string) func() error {
	return func() error {
		if err := srv.applySettings(); err != nil || srv.env.Apply == nil {
			return err
		}
		var names []string
		for i := 0; i < len(pairs); i += 2 {
			names = append(names, conf.Canonical(pairs[i]))
		}
		if err := srv.env.Apply(names); err != nil {
			return err
		}
		if slices.ContainsFunc(names, func(name string) bool { return name == "appendonly" || name == "dir" || name == "dbfilename" }) {
			srv.requireDump()
		}
		return nil
	}
}

// savePoints returns the effective value of the parameter `save`. A log cannot be started while the server runs, so
// after CONFIG SET appendonly yes the server writes a dump every second in which data has changed.
func (srv *Server) savePoints() string {
	if srv.dumpsForLog() {
		return "1 1"
	}
	return srv.conf.Text("save")
}

// dumpsForLog reports whether the server persists its data in dumps instead of a log.
func (srv *Server) dumpsForLog() bool {
	return srv.env.DumpsForLog && srv.env.Saver != nil && srv.conf.On("appendonly")
}

// EndOnSignal makes the coming shutdown obey shutdown-on-sigint or shutdown-on-sigterm.
func (srv *Server) EndOnSignal(parameter string) {
	for flag := range strings.FieldsSeq(srv.conf.Text(parameter)) {
		switch flag {
		case "save":
			srv.saving.atEnd.Store(saved)
		case "nosave":
			srv.saving.atEnd.Store(srv.noSave())
		case "force":
			srv.saving.force.Store(true)
		}
	}
}
