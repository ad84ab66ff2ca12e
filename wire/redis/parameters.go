package redis

import "github.com/pandabeardb/panda/wire/redis/conf"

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
		return srv.env.Apply(names)
	}
}

// savePoints returns the effective value of the parameter `save`. A log cannot be started while the server runs, so
// after CONFIG SET appendonly yes the server writes a dump every second in which data has changed.
func (srv *Server) savePoints() string {
	if srv.env.DumpsForLog && srv.conf.On("appendonly") {
		return "1 1"
	}
	return srv.conf.Text("save")
}

// EndOnSignal makes the coming shutdown obey shutdown-on-sigint or shutdown-on-sigterm.
func (srv *Server) EndOnSignal(parameter string) {
	switch srv.conf.Text(parameter) {
	case "save":
		srv.saving.atEnd.Store(saved)
	case "nosave":
		srv.saving.atEnd.Store(unsaved)
	case "force":
		srv.saving.force.Store(true)
	}
}
