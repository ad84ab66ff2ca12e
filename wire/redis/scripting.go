package redis

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
	"github.com/pandabeardb/panda/wire/redis/script"
)

var scriptRows = []command.Spec{
	{Name: "eval", Run: func(c *command.Call) { evalText(c, false) }},
	{Name: "eval_ro", Run: func(c *command.Call) { evalText(c, true) }},
	{Name: "evalsha", Run: func(c *command.Call) { evalKnown(c, false) }},
	{Name: "evalsha_ro", Run: func(c *command.Call) { evalKnown(c, true) }},
	{Name: "fcall", Run: func(c *command.Call) { callFunction(c, false) }},
	{Name: "fcall_ro", Run: func(c *command.Call) { callFunction(c, true) }},

	{Name: "script|debug", Run: scriptDebug},
	{Name: "script|exists", Run: scriptExists},
	{Name: "script|flush", Run: scriptFlush},
	{Name: "script|help", Run: help},
	{Name: "script|kill", Run: func(c *command.Call) { killScript(c, false) }},
	{Name: "script|load", Run: scriptLoad},

	{Name: "script|show", Run: scriptShow},
	{Name: "function|delete", Run: functionDelete},
	{Name: "function|dump", Run: functionDump},
	{Name: "function|flush", Run: functionFlush},
	{Name: "function|help", Run: help},
	{Name: "function|kill", Run: func(c *command.Call) { killScript(c, true) }},
	{Name: "function|list", Run: functionList},
	{Name: "function|load", Run: functionLoad},
	{Name: "function|restore", Run: functionRestore},
	{Name: "function|stats", Run: functionStats},
}

func evalText(c *command.Call, readOnly bool) {
	if !keyCountOK(c) {
		return
	}
	w := of(c).worker
	if s := w.confined.script; s != nil {
		eval(c, s, readOnly)
		return
	}
	s, err := w.server.scripts.Get(c.Args[1])
	if err != nil {
		c.Error(err.Error())
		return
	}
	eval(c, s, readOnly)
}

func evalKnown(c *command.Call, readOnly bool) {
	if !keyCountOK(c) {
		return
	}
	w := of(c).worker
	s := w.confined.script
	if s == nil {
		s = w.scripts.Find(&w.server.scripts, c.Args[1])
	}
	if s == nil {
		c.Error("NOSCRIPT No matching script. Please use EVAL.")
		return
	}
	eval(c, s, readOnly)
}

// keyCountOK checks the number of keys. If the number is invalid, it writes the error and returns false.
func keyCountOK(c *command.Call) bool {
	n, ok := c.IntArg(2)
	switch {
	case !ok:
	case n > int64(len(c.Args)-3):
		c.Error("ERR Number of keys can't be greater than number of args")
	case n < 0:
		c.Error("ERR Number of keys can't be negative")
	default:
		return true
	}
	return false
}

func eval(c *command.Call, s *script.Script, readOnly bool) {
	runScript(c, s.SHA, runsScript, readOnly, s.Flags, func(m *script.Machine, r *scriptRun, keys, args [][]byte) {
		m.Run(c, r, s, keys, args)
	})
}

func callFunction(c *command.Call, readOnly bool) {
	w := of(c).worker
	f := w.confined.function // FUNCTION LOAD may have replaced the function since its keys were locked, so prefer the saved one
	if f == nil {
		f = w.server.libraries.Find(c.Args[1])
	}
	if f == nil {
		c.Error("ERR Function not found")
		return
	}
	if _, ok := resp.ParseInt(c.Args[2]); !ok {
		c.Error("ERR Bad number of keys provided")
		return
	}
	if !keyCountOK(c) {
		return
	}
	flags := f.Flags
	flags.Given = true
	runScript(c, f.Name, runsFunction, readOnly, flags, func(m *script.Machine, r *scriptRun, keys, args [][]byte) {
		m.Call(c, r, f, keys, args)
	})
}

// declaredFlags returns the flags of the script or function that a request runs. `found` is false if there is none.
func (srv *Server) declaredFlags(row *command.Spec, args [][]byte) (flags script.Flags, found bool) {
	switch strings.TrimSuffix(row.Name, "_ro") {
	case "eval":
		if s, err := srv.scripts.Get(args[1]); err == nil {
			return s.Flags, true
		}
	case "evalsha":
		if s := srv.scripts.Find(args[1]); s != nil {
			return s.Flags, true
		}
	case "fcall":
		if f := srv.libraries.Find(args[1]); f != nil {
			flags = f.Flags
			flags.Given = true
			return flags, true
		}
	}
	return flags, false
}

// requestFlags returns the flags by which a request is admitted. A script that declares flags is treated as a command
// with those flags. It can thus be refused before it starts, together with its transaction.
func (srv *Server) requestFlags(row *command.Spec, args [][]byte) (flags command.Flags) {
	if !row.Scripts {
		return row.Flags
	}
	declared, found := srv.declaredFlags(row, args)
	if flags = row.Flags; found && !declared.AllowStale {
		flags &^= command.Stale
	}
	switch {
	case !declared.Given || declared.NoWrites:
		return flags
	case declared.AllowOOM:
		return flags | command.Write
	}
	return flags | command.Write | command.DenyOOM
}

// The method `refuses` returns the error if a script's flags do not allow it to run now, or else "".
func (w *worker) refuses(flags script.Flags, readOnly bool) string {
	switch {
	case !flags.Given:
		return ""
	case readOnly && !flags.NoWrites:
		return "ERR Can not execute a script with write flag using *_ro command."
	case !flags.NoWrites && w.server.lacksReplicas():
		return errNoReplicas
	case !flags.NoWrites && !flags.AllowOOM && w.oom:
		return command.ErrMemory
	}
	return ""
}

// runScript runs a script with its keys locked. Its commands cause notifications, statistics and log
// entries as if the client had sent them, under the same locks.
func runScript(c *command.Call, name string, kind int64, readOnly bool, flags script.Flags, run func(m *script.Machine, r *scriptRun, keys, args [][]byte)) {
	s := of(c)
	w := s.worker
	if text := w.refuses(flags, readOnly); text != "" {
		c.Error(text)
		return
	}
	if w.running.Load() == nil { // otherwise worker.lock has already announced the script
		w.announceScript()
	}
	r := w.script
	r.name, r.args, r.readOnly, r.allowOOM = name, c.Args, readOnly || flags.NoWrites, flags.AllowOOM
	r.allowStale = flags.AllowStale
	if !w.locked {
		w.timeUS = 0
	}
	r.state.Or(kind)
	if w.machine == nil || w.machine.IsRedis70() != c.Redis70 {
		w.machine = script.NewMachineOf(c.Redis70)
	}
	row, args, start, wait, db := c.Row, c.Args, c.Start, c.MayWait, s.db
	failures, clock, locked, pushed := c.Errors, w.clock, w.locked, len(s.pushed)
	w.locked, c.MayWait, c.Scripted = true, false, true
	if !locked { // inside a transaction, EXEC has already set OnlyPops
		c.OnlyPops = c.Tracked
	}
	n, _ := resp.ParseInt(args[2])
	if r.locked = nil; !locked {
		r.locked = args[3 : 3+min(n, maxComparedKeys)]
	}
	run(w.machine, r, args[3:3+n], args[3+n:])
	if w.server.busy.Load() == r {
		w.server.busy.Store(nil)
		w.script = nil
	} else {
		r.args, r.locked, r.servesOthers = nil, nil, false
	}
	w.endScript()
	w.locked, w.clock, s.db = locked, clock, db
	w.space.Select(db)
	counted := c.Counted
	c.Begin(row, args)
	c.Start, c.MayWait, c.Scripted, c.Counted = start, wait, false, counted
	if c.Errors = failures; c.Buf[start] == '-' {
		c.Errors++
	}
	if len(s.pushed) > pushed {
		c.Buf = slices.Insert(c.Buf, start, s.pushed[pushed:]...)
		c.Start += len(s.pushed) - pushed
	}
	if !locked {
		s.deliveries.releaseHeld(c)
		w.serveReplaced()
	}
}

func scriptDebug(c *command.Call) {
	if !c.Is(2, "no") {
		c.Error("ERR SCRIPT DEBUG is not supported by this server")
		return
	}
	c.OK()
}

func scriptExists(c *command.Call) {
	c.Array(len(c.Args) - 2)
	for _, sha := range c.Args[2:] {
		n := int64(0)
		if of(c).worker.server.scripts.Find(sha) != nil {
			n = 1
		}
		c.Int(n)
	}
}

// The function `flushes` checks the option of FLUSH. If the option is invalid, it writes the error and returns false.
func flushes(c *command.Call) bool {
	switch {
	case len(c.Args) > 3:
		c.WrongSubcommand()
		return false
	case len(c.Args) == 3 && !c.Is(2, "async") && !c.Is(2, "sync"):
		if c.Row.Name == "function|flush" {
			c.Error("ERR FUNCTION FLUSH only supports SYNC|ASYNC option")
		} else {
			c.Error("ERR SCRIPT FLUSH only support SYNC|ASYNC option")
		}
		return false
	}
	return true
}

func scriptFlush(c *command.Call) {
	if flushes(c) {
		of(c).worker.server.scripts.Flush()
		c.OK()
	}
}

func scriptShow(c *command.Call) {
	if s := of(c).worker.server.scripts.Find(c.Args[2]); s != nil {
		c.BulkString(s.Text)
	} else {
		c.Error("NOSCRIPT No matching script.")
	}
}

func scriptLoad(c *command.Call) {
	s, err := of(c).worker.server.scripts.Load(c.Args[2])
	if err != nil {
		c.Error(err.Error())
		return
	}
	c.BulkString(s.SHA)
}
