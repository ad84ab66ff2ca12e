package forward

import (
	"crypto/sha1"
	"slices"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// Once a client has run a script or found it with SCRIPT EXISTS, it expects EVALSHA to work for every key. The client
// cannot recover from NOSCRIPT inside a transaction. The client's node therefore caches each script, and loads it into
// a key's owner before the first EVALSHA there, including one that is retried after its slot has moved.

// sentScripts is the set of scripts that a loop has sent over its shared links. The set is valid until a script flush
// or the next epoch. Every restart of a node begins a new epoch.
type sentScripts struct {
	set     map[sentScript]struct{}
	epoch   uint64
	flushes int64
}

type sentScript struct {
	node route.NodeID
	sha  [2 * sha1.Size]byte
}

// sentScriptsMax bounds the set. A full set is emptied, and its scripts are sent again.
const sentScriptsMax = 1 << 14

// add reports whether the script is new to the set.
func (x *sentScripts) add(script sentScript, epoch uint64, flushes int64) bool {
	if x.set == nil || x.epoch != epoch || x.flushes != flushes || len(x.set) >= sentScriptsMax {
		*x = sentScripts{map[sentScript]struct{}{}, epoch, flushes}
	}
	_, sent := x.set[script]
	x.set[script] = struct{}{}
	return !sent
}

// A script is a cached script that a forwarded request names.
type script struct {
	sha     [2 * sha1.Size]byte
	text    string
	flushes int64 // of the cache, when the script was found
}

// appendScript appends the script that an EVALSHA needs, if this node has it. It caches the script of an EVAL, or
// of a SCRIPT LOAD in a transaction.
func (s *redisSession) appendScript(list []script, row *command.Spec, args [][]byte) []script {
	switch row.Name {
	case "eval", "eval_ro":
		s.localSession.CacheScript(args[1])
	case "script|load":
		s.localSession.CacheScript(args[2])
	case "evalsha", "evalsha_ro":
		if text, flushes, ok := s.localSession.FindScript(args[1]); ok {
			found := script{text: text, flushes: flushes}
			copy(found.sha[:], args[1])
			if !slices.Contains(list, found) {
				list = append(list, found)
			}
		}
	}
	return list
}

// loadScripts precedes a part's request with the scripts that its node may lack. A dedicated link is not ordered with
// any other link, so its turn neither trusts nor extends the loop's set.
func (s *session) loadScripts(p *part, node route.NodeID) {
	for _, x := range p.scripts {
		if node != s.loop.cluster.env.Self() && (s.turn.dedicated || s.loop.scripts.add(sentScript{node, x.sha}, uint64(p.target.Epoch), x.flushes)) {
			s.sendBefore(p, node, "SCRIPT", []byte("LOAD"), []byte(x.text))
		}
	}
}

// mayLackScripts reports whether the scripts that were sent before a part's request may not have arrived.
func (p *part) mayLackScripts() bool {
	return len(p.scripts) > 0 && (p.call.State == link.Unsent || p.call.State == link.Failed)
}
