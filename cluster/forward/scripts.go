package forward

import (
	"crypto/sha1"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// Once a client has run a script or found it with SCRIPT EXISTS, it expects EVALSHA to work for every key. The client
// cannot recover from NOSCRIPT inside a transaction. The client's node therefore caches each script, and loads it into
// a key's owner before the first EVALSHA there.

// sentScripts is the set of scripts that a loop has loaded into other nodes. The set is valid until a script flush or
// the next epoch. Every restart of a node begins a new epoch.
type sentScripts struct {
	set     map[sentScript]struct{}
	epoch   uint64
	flushes int64
}

type sentScript struct {
	node route.NodeID
	sha  [2 * sha1.Size]byte
}

// add reports whether the script is new to the set.
func (x *sentScripts) add(script sentScript, epoch uint64, flushes int64) bool {
	if x.set == nil || x.epoch != epoch || x.flushes != flushes {
		*x = sentScripts{map[sentScript]struct{}{}, epoch, flushes}
	}
	_, sent := x.set[script]
	x.set[script] = struct{}{}
	return !sent
}

// shareScript loads a request's script into the owner, if necessary. It reports whether it sent the script. If so, the
// turn has an extra part that produces no reply.
func (s *redisSession) shareScript(table *route.Table, row *command.Spec, args [][]byte, owner route.NodeID, out *wire.Out) bool {
	switch row.Name {
	case "eval", "eval_ro":
		s.localSession.CacheScript(args[1])
	case "evalsha", "evalsha_ro":
		text, flushes, ok := s.localSession.FindScript(args[1])
		script := sentScript{node: owner}
		copy(script.sha[:], args[1])
		if !ok || owner == s.cluster.env.Self() || !s.relay.loop.scripts.add(script, table.Epoch, flushes) {
			return false
		}
		p := s.relayPart(table, nil, 0, out)
		p.target.Anywhere, p.mute = true, true
		p.text = appendRequest(p.text, []byte("SCRIPT"), []byte("LOAD"), []byte(text))
		s.relay.sendPart(p, owner)
		return true
	}
	return false
}
