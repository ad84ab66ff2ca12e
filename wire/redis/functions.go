package redis

import (
	"bytes"
	"errors"
	"slices"
	"time"

	"github.com/pandabeardb/panda/disk/rdb"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
	"github.com/pandabeardb/panda/wire/redis/script"
)

// loadLibrary parses a library by running its source in a separate Machine, for at most the given time.
func (srv *Server) loadLibrary(text []byte, limit time.Duration) (*script.Library, error) {
	return script.ParseLibrary(string(text), &libraryHost{scriptRun{w: srv.workers[0]}, sinceStart() + limit})
}

// libraryHost is the Host of a library that is being loaded. It can log, but cannot run commands.
type libraryHost struct {
	scriptRun
	until time.Duration
}

// newLibraryTime limits how long the source of a client's library may run while it is loaded. Tests lower it.
var newLibraryTime = 500 * time.Millisecond

// acceptedLibraryTime is the limit for a library that a server has already accepted. That server may have been faster,
// or less busy.
const acceptedLibraryTime = 30 * time.Second

// libraryTime returns the limit for the libraries in a request.
func libraryTime(c *command.Call) time.Duration {
	if c.IsReplayed() {
		return acceptedLibraryTime
	}
	return newLibraryTime
}

// Poll implements script.Host.
func (h *libraryHost) Poll() error {
	if sinceStart() > h.until {
		return scriptEnd("FUNCTION LOAD timeout")
	}
	return nil
}

func functionLoad(c *command.Call) {
	srv, replace := of(c).worker.server, false
	for i := 2; i < len(c.Args)-1; i++ {
		if !c.Is(i, "replace") {
			c.Error("ERR Unknown option given: " + c.Word(i))
			return
		}
		replace = true
	}
	l, err := srv.loadLibrary(c.Args[len(c.Args)-1], libraryTime(c))
	if err == nil {
		err = srv.changeLibraries("", false, replace, l)
	}
	if err != nil {
		c.Error(err.Error())
		return
	}
	replyWhenReplicated(c, func(w *resp.Writer) { w.BulkString(l.Name) })
}

func functionDelete(c *command.Call) {
	if err := of(c).worker.server.changeLibraries(string(c.Args[2]), false, false); err != nil {
		c.Error(err.Error())
		return
	}
	replyWhenReplicated(c, (*resp.Writer).OK)
}

func functionFlush(c *command.Call) {
	if flushes(c) {
		_ = of(c).worker.server.changeLibraries("", true, false) // a flush cannot fail
		replyWhenReplicated(c, (*resp.Writer).OK)
	}
}

func functionList(c *command.Call) {
	pattern, code := "", false
	for i := 2; i < len(c.Args); i++ {
		switch {
		case !code && c.Is(i, "withcode"):
			code = true
		case pattern == "" && i+1 < len(c.Args) && c.Is(i, "libraryname"):
			i++
			pattern = string(c.Args[i])
		case pattern == "" && c.Is(i, "libraryname"):
			c.Error("ERR library name argument was not given")
			return
		default:
			c.Error("ERR Unknown argument " + c.Word(i))
			return
		}
	}
	list := slices.DeleteFunc(of(c).worker.server.libraries.All(), func(l *script.Library) bool {
		return pattern != "" && !command.Match(pattern, l.Name, true)
	})
	c.Array(len(list))
	for _, l := range list {
		l.Show(c, code)
	}
}

func functionStats(c *command.Call) {
	srv := of(c).worker.server
	c.Map(2)
	c.BulkString("running_script")
	if r := srv.busy.Load(); r != nil && r.is(runsFunction) {
		c.Map(3)
		c.BulkString("name")
		c.BulkString(r.name)
		c.BulkString("command")
		c.Array(len(r.args))
		for _, a := range r.args {
			c.Bulk(a)
		}
		c.BulkString("duration_ms")
		c.Int(r.lasts().Milliseconds())
	} else {
		c.Null()
	}
	c.BulkString("engines")
	c.Map(1)
	c.BulkString("LUA")
	c.Map(2)
	libraries, functions := srv.libraries.Size()
	c.BulkString("libraries_count")
	c.Int(int64(libraries))
	c.BulkString("functions_count")
	c.Int(int64(functions))
}

// Functions returns the source of all libraries.
func (srv *Server) Functions() (texts [][]byte) {
	for _, l := range srv.libraries.All() {
		texts = append(texts, []byte(l.Text))
	}
	return texts
}

// changeLibraries is applyLibraries for a client's request.
func (srv *Server) changeLibraries(remove string, flush, replace bool, more ...*script.Library) error {
	srv.versions.mu.Lock()
	defer srv.versions.mu.Unlock()
	before := srv.librariesByName()
	err := srv.applyLibraries(remove, flush, replace, more...)
	if err == nil {
		srv.keylessChanges.Add(1)
	}
	srv.versionChanges(before)
	return err
}

// applyLibraries changes the set of libraries, persists it and sends it to replicas. The caller holds versions.mu.
func (srv *Server) applyLibraries(remove string, flush, replace bool, more ...*script.Library) error {
	err := srv.libraries.Change(remove, flush, replace, more...)
	if err != nil {
		return err
	}
	all := new(rdb.Encoder).AppendFunctions(nil, srv.Functions())
	if keep := srv.env.KeepFunctions; keep != nil {
		keep(all)
	}
	srv.replica.Replicas.QueueCommand("FUNCTION", "RESTORE", string(all), "FLUSH")
	return nil
}

// LoadFunctions loads the libraries of a dump, replacing those with the same names. The library versions do not change,
// because an old file must not override the libraries that the cluster has loaded in the meantime.
func (srv *Server) LoadFunctions(texts [][]byte) error {
	list, err := srv.loadLibraries(texts, acceptedLibraryTime)
	if err != nil {
		return err
	}
	srv.versions.mu.Lock()
	defer srv.versions.mu.Unlock()
	return srv.applyLibraries("", false, true, list...)
}

// RestoreFunctions loads libraries as FUNCTION RESTORE REPLACE does. It returns them with their new versions, which
// other nodes may copy at once.
func (srv *Server) RestoreFunctions(texts [][]byte) (restored []LibraryVersion, err error) {
	if err := srv.loadFunctions(texts, false, true, acceptedLibraryTime); err != nil {
		return nil, err
	}
	for _, l := range srv.LibraryVersions() {
		if l.Unsettled = false; slices.ContainsFunc(texts, func(text []byte) bool { return bytes.Equal(text, l.Text) }) {
			restored = append(restored, l)
		}
	}
	return restored, nil
}

func (srv *Server) loadFunctions(texts [][]byte, flush, replace bool, limit time.Duration) error {
	list, err := srv.loadLibraries(texts, limit)
	if err != nil {
		return err
	}
	return srv.changeLibraries("", flush, replace, list...)
}

func (srv *Server) loadLibraries(texts [][]byte, limit time.Duration) (list []*script.Library, err error) {
	for _, text := range texts {
		l, err := srv.loadLibrary(text, limit)
		if err != nil {
			return nil, err
		}
		list = append(list, l)
	}
	return list, nil
}

func functionDump(c *command.Call) {
	var e rdb.Encoder
	c.Bulk(e.AppendFunctions(nil, of(c).worker.server.Functions()))
}

func functionRestore(c *command.Call) {
	flush, replace := false, false
	switch {
	case len(c.Args) > 4:
		c.WrongSubcommand()
		return
	case len(c.Args) == 3 || c.Is(3, "append"):
	case c.Is(3, "flush"):
		flush = true
	case c.Is(3, "replace"):
		replace = true
	default:
		c.Error("ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.")
		return
	}
	texts, err := rdb.ReadFunctions(c.Args[2])
	switch {
	case errors.Is(err, rdb.ErrSum):
		c.Error("ERR DUMP payload version or checksum are wrong")
		return
	case err != nil:
		c.Error("ERR given type is not a function")
		return
	}
	if err := of(c).worker.server.loadFunctions(texts, flush, replace, libraryTime(c)); err != nil {
		text := err.Error()
		if exists := (*script.ExistsError)(nil); errors.As(err, &exists) {
			text = "ERR Library " + exists.Name + " already exists"
		}
		c.Error(text)
		return
	}
	replyWhenReplicated(c, (*resp.Writer).OK)
}
