package migration

import (
	"fmt"
	"slices"
	"strconv"
	"time"
)

// watchEvery limits how long an import goes on writing to a target that has lost its data.
const watchEvery = time.Second

// A targetWatch finds out whether the target has lost data that it had accepted.
type targetWatch struct {
	servers   []Endpoint
	before    []infoFields // nil for a server that refuses INFO
	checkedAt time.Time
	flushes   int64 // the source's flushes and swaps that the import has forwarded
	keys      int64 // the target's key count at the end
	isCovered bool  // the servers' INFO covers all keys; set at the end

	nodesBefore  map[string]int64 // see evictionsByNode
	hasEveryNode bool             // the same nodes have reported their evictions at the start and at the end
}

func watchTarget(t sink) *targetWatch {
	w := &targetWatch{servers: t.servers(), checkedAt: time.Now()}
	for _, server := range w.servers {
		info, _ := server.info() // if INFO fails, the keys are counted instead
		w.before = append(w.before, info)
	}
	if len(w.servers) == 1 && w.before[0].isPanda() {
		w.nodesBefore = w.servers[0].evictionsByNode()
	}
	return w
}

// countOtherNodes adds the evictions of the nodes to which the target forwards keys.
func (w *targetWatch) countOtherNodes(p *Progress) {
	if len(w.nodesBefore) == 0 {
		return
	}
	after := w.servers[0].evictionsByNode()
	w.hasEveryNode = len(after) == len(w.nodesBefore)
	for id, evictions := range after {
		before, isKnown := w.nodesBefore[id]
		if w.hasEveryNode = w.hasEveryNode && isKnown; isKnown && id != w.before[0]["run_id"] {
			p.Evicted.Add(max(0, evictions-before))
		}
	}
}

// mayMissEvictions reports whether the target's eviction counters are incomplete, so that evictions can be detected only
// by examining its keys. Call it after finish.
func (w *targetWatch) mayMissEvictions() bool { return !w.isCovered && !w.hasEveryNode }

// finish counts evictions, and returns an error if a server has lost its data. `databases` lists the databases that the
// import has used.
func (w *targetWatch) finish(p *Progress, databases map[int]bool) error {
	w.isCovered = true
	for i, server := range w.servers {
		before := w.before[i]
		n, err := server.countKeys(databases)
		var after infoFields
		if err == nil && before != nil {
			after, err = server.info()
		}
		if err != nil {
			return fmt.Errorf("%w: %w", ErrTarget, err)
		}
		if err := w.compare(i, after); err != nil {
			return err
		}
		p.Evicted.Add(max(0, after.number("evicted_keys")-before.number("evicted_keys")))
		w.keys += n
		w.isCovered = w.isCovered && after != nil && !server.mayHaveOtherOwners(after)
	}
	w.countOtherNodes(p)
	if err := w.countNewMasters(p, databases); err != nil {
		return fmt.Errorf("%w: %w", ErrTarget, err)
	}
	return nil
}

// countNewMasters adds the keys and evictions of a Redis Cluster's masters that had no slots at the start.
func (w *targetWatch) countNewMasters(p *Progress, databases map[int]bool) error {
	if w.before[0]["cluster_enabled"] != "1" || !w.isCovered {
		return nil
	}
	now := &clusterTarget{endpoint: w.servers[0]}
	l, err := now.endpoint.dial()
	if err != nil {
		return err
	}
	defer l.Close()
	if err := now.readSlots(l); err != nil {
		return err
	}
	for _, server := range now.servers() {
		info, err := server.info()
		if err != nil {
			return err
		}
		if slices.ContainsFunc(w.before, func(f infoFields) bool { return f["run_id"] == info["run_id"] }) {
			continue
		}
		n, err := server.countKeys(databases)
		if err != nil {
			return err
		}
		w.keys += n
		p.Evicted.Add(info.number("evicted_keys"))
	}
	return nil
}

// noteDestinations includes in the final count the databases that a command fills without selecting them.
func (m *migration) noteDestinations(name string, args [][]byte) {
	note := func(i int) { m.checkDatabase(number(args, i)) } // the target refuses the command if it lacks the database
	switch {
	case m.watch == nil:
	case name == "MOVE":
		note(2)
	case name == "COPY" && optionAt(args, 3, "DB") > 0:
		note(optionAt(args, 3, "DB") + 1)
	case name == "SWAPDB":
		note(1)
		note(2)
	}
}

// checkSometimes returns an error if a server has lost its data. It asks at most once in watchEvery.
func (w *targetWatch) checkSometimes() error {
	if time.Since(w.checkedAt) < watchEvery {
		return nil
	}
	defer func() { w.checkedAt = time.Now() }()
	for i, server := range w.servers {
		if w.before[i] == nil {
			continue
		}
		if info, err := server.info(); err == nil { // after an error, the method `finish` asks again
			if err := w.compare(i, info); err != nil {
				return err
			}
		}
	}
	return nil
}

// compare returns an error if a server's INFO shows that it has lost its data.
func (w *targetWatch) compare(server int, after infoFields) error {
	switch before, address := w.before[server], w.servers[server].Address; {
	case after["run_id"] != before["run_id"]:
		return fmt.Errorf("%w: %s was restarted", ErrTargetLost, address)
	case after.isReplica() && before["role"] == "master":
		return fmt.Errorf("%w: %s has become a replica", ErrTargetLost, address)
	case after.flushes()-before.flushes() > w.flushes:
		return fmt.Errorf("%w: a client has flushed or swapped a database of %s", ErrTargetLost, address)
	}
	return nil
}

func (f infoFields) flushes() int64 {
	return f.part("cmdstat_flushall", "calls") + f.part("cmdstat_flushdb", "calls") + f.part("cmdstat_swapdb", "calls")
}

// mayHaveOtherOwners reports whether a server may be a node of a panda cluster that forwards keys to others. Such a node
// has only one database.
func (e *Endpoint) mayHaveOtherOwners(info infoFields) bool {
	if !info.isPanda() || info["cluster_enabled"] == "1" {
		return false
	}
	_, err := e.countKeys(map[int]bool{0: true, 1: true})
	return err != nil
}

// countKeys returns the total number of keys in the given databases, which must include database 0.
func (e *Endpoint) countKeys(databases map[int]bool) (keys int64, err error) {
	l, err := e.dial()
	if err != nil {
		return 0, err
	}
	defer l.Close()
	for db := range databases {
		if len(databases) > 1 {
			if _, err := l.ask("SELECT", strconv.Itoa(db)); err != nil {
				return 0, err
			}
		}
		size, err := l.ask("DBSIZE")
		if err != nil {
			return 0, err
		}
		n, _ := strconv.ParseInt(size, 10, 64)
		keys += n
	}
	return keys, nil
}
