package redis

import (
	"bytes"
	"strings"

	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// countReads counts the keys that a command has read as keyspace hits or misses. The keys are in w.keys and still
// locked. Most replies prove that the keys exist. For other replies, countReads looks the keys up.
func (w *worker) countReads(row *command.Spec, args [][]byte) {
	if row.Scripts {
		return
	}
	c := &w.call
	reply := c.Buf[c.Start:]
	if (len(w.keys) == 1 || row.Name == "mget") && resp.FoundAll(reply, len(w.keys)) {
		w.stats.Hits += int64(len(w.keys))
		return
	}
	if bytes.HasPrefix(reply, []byte("-ERR")) { // the arguments were refused before a key was looked up
		return
	}
	for _, k := range w.keys {
		if k.Access&command.NotKey == 0 {
			w.countRead(args[k.Arg], !strings.HasPrefix(row.Name, "object|"))
		}
	}
}

// countSources is like countReads, for a command that writes. It is called before the command changes the keys.
func (w *worker) countSources(args [][]byte) {
	for _, k := range w.keys {
		if k.Access&command.GetsData != 0 {
			w.countRead(args[k.Arg], true)
		}
	}
}

// countRead counts one key as a hit or a miss. If `notify` is set, a miss also causes a keymiss event.
func (w *worker) countRead(name []byte, notify bool) {
	if w.space.Exists(name) {
		w.stats.Hits++
		return
	}
	w.stats.Misses++
	if notify {
		w.call.Notify(command.ClassKeyMiss, "keymiss", name)
	}
}
