package dump

import (
	"errors"
	"math"
	"sync"

	"github.com/pandabeardb/panda/disk/rdb"
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// encoder is an rdb.Encoder with a reusable output buffer.
type encoder struct {
	rdb.Encoder
	out []byte
}

// encoderKept limits the output buffer that is kept for reuse.
const encoderKept = 1 << 20

var (
	encoders = sync.Pool{New: func() any { return new(encoder) }}
	payloads = sync.Pool{New: func() any { return new(rdb.Dump) }}
)

func dump(c *command.Call) {
	v := c.Space.View(c.Args[1])
	if v == nil {
		c.Null()
		return
	}
	if !v.HasString() {
		c.Error("ERR the value is on flash, and cannot be dumped")
		return
	}
	e := encoders.Get().(*encoder)
	e.Valkey = c.Setting("panda-dump-format") == "valkey"
	e.out = e.AppendDump(e.out[:0], v)
	c.Bulk(e.out)
	if cap(e.out) <= encoderKept {
		encoders.Put(e)
	}
}

// restoreOptions holds the options that follow RESTORE's payload.
type restoreOptions struct {
	replace, absolute bool
	idleS             int64
}

func (o *restoreOptions) read(c *command.Call) bool {
	idle, frequency := false, false
	for i := 4; i < len(c.Args); i++ {
		last := i == len(c.Args)-1
		switch {
		case c.Is(i, "replace"):
			o.replace = true
		case c.Is(i, "absttl"):
			o.absolute = true
		case c.Is(i, "idletime") && !last && !frequency:
			n, ok := c.IntArg(i + 1)
			if !ok {
				return false
			}
			if n < 0 {
				c.Error("ERR Invalid IDLETIME value, must be >= 0")
				return false
			}
			i++
			idle, o.idleS = true, min(n, math.MaxInt32)
		case c.Is(i, "freq") && !last && !idle:
			n, ok := c.IntArg(i + 1)
			if !ok {
				return false
			}
			if n < 0 || n > 255 {
				c.Error("ERR Invalid FREQ value, must be >= 0 and <= 255")
				return false
			}
			i++
			frequency = true
		default:
			c.Syntax()
			return false
		}
	}
	return true
}

func restore(c *command.Call) {
	key, o := c.Args[1], restoreOptions{}
	if !o.read(c) {
		return
	}
	there := c.Space.Exists(key)
	if there && !o.replace {
		c.Error("BUSYKEY Target key name already exists.")
		return
	}
	at, ok := c.IntArg(2)
	if !ok {
		return
	}
	if at < 0 {
		c.Error("ERR Invalid TTL value, must be >= 0")
		return
	}
	at = min(at, object.EndMaxMS)
	if at > 0 && !o.absolute {
		at += c.NowMS
	}
	payload := payloads.Get().(*rdb.Dump)
	defer payloads.Put(payload)
	switch err := payload.Open(c.Args[3]); {
	case errors.Is(err, rdb.ErrSum):
		c.Error("ERR DUMP payload version or checksum are wrong")
		return
	case err != nil:
		c.Error("ERR Bad data format")
		return
	}
	if c.Space.Over(at) {
		if there {
			c.Space.Remove(key)
			c.Notify(command.ClassGeneric, "del", key)
		}
		c.OK()
		return
	}
	if there && c.IsReplayed() { // a master resends whole keys, and a replica may have no room for two copies
		c.Space.Remove(key)
	}
	if err := payload.Restore(c.Space, key, at); err != nil {
		c.Fail(err)
		return
	}
	if o.idleS > 0 {
		c.Space.SetIdle(key, o.idleS*1000)
	}
	c.Notify(command.ClassGeneric, "restore", key)
	c.OK()
}
