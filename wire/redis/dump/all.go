package dump

import (
	"errors"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/disk/rdb"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// saver returns the server's Saver. If there is none, it writes an error and returns nil.
func saver(c *command.Call) *rdb.Saver {
	s := c.Session.(interface{ Saver() *rdb.Saver }).Saver()
	if s == nil {
		c.Error("ERR this server was started without a data folder: nothing can be saved")
	}
	return s
}

func failed(c *command.Call, err error) {
	if errors.Is(err, rdb.ErrBusy) {
		c.Error("ERR Background save already in progress")
		return
	}
	c.Error("ERR the dump was not written: " + err.Error())
}

// save is SAVE. As in Redis, all other clients wait until the dump has been written.
func save(c *command.Call) {
	s := saver(c)
	if s == nil {
		return
	}
	c.Space.LockEvery(c.NowMS)
	err := s.Save(true)
	c.Space.Unlock()
	if err != nil {
		failed(c, err)
		return
	}
	c.OK()
}

func saveInBackground(c *command.Call) {
	if len(c.Args) > 2 || len(c.Args) == 2 && !c.Is(1, "schedule") {
		c.Syntax()
		return
	}
	s := saver(c)
	if s == nil {
		return
	}
	now, reply := !c.Space.HoldsLocks(), "Background saving scheduled" // a scheduled save starts after the transaction
	if now {
		c.Space.LockEvery(c.NowMS)
		defer c.Space.Unlock()
		reply = "Background saving started"
	}
	if err := s.Start(now); err != nil {
		failed(c, err)
		return
	}
	c.Simple(reply)
}

func lastSave(c *command.Call) {
	c.Int(c.Session.(interface{ LastSave() int64 }).LastSave())
}

// ErrUnsaved is the reply to writes while dumps are failing.
const ErrUnsaved = "MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to disk. Commands that may modify the data set are disabled, " +
	"because this instance is configured to report errors during writes if RDB snapshotting fails (stop-writes-on-bgsave-error option). " +
	"Please check the Redis logs for details about the RDB error."

// Due reports whether a save point has been reached. `points` holds pairs of seconds and changes.
func Due(points string, changes, waitedMS int64) bool {
	words := strings.Fields(points)
	for i := 0; i+1 < len(words); i += 2 {
		seconds, _ := strconv.ParseInt(words[i], 10, 64)
		least, _ := strconv.ParseInt(words[i+1], 10, 64)
		if changes >= least && waitedMS >= seconds*1000 {
			return true
		}
	}
	return false
}
