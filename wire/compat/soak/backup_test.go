package soak

import (
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/pandabeardb/panda/wire/compat/mysqlcluster"
)

// backupAttempts allows for backups that fail because a slot changes its owner, as it may on a busy machine.
const backupAttempts = 3

// panda runs a command on a node's host, and logs its output if it fails.
func (s *soak) panda(n *mysqlcluster.Node, args ...string) bool {
	out, err := s.Command(n.Number, n.Binary, args...).CombinedOutput()
	if err != nil {
		s.log("node %d: panda %v: %v: %s", n.Number, args, err, out)
	}
	return err == nil
}

func (s *soak) snapshots() (all [][]register) {
	for _, r := range s.registers {
		all = append(all, r.snapshot())
	}
	return all
}

// backUp takes and verifies a backup of the cluster through a node, and optionally restores it.
func (s *soak) backUp(n *mysqlcluster.Node, restore bool) {
	dir := filepath.Join(s.dir, "backup")
	defer os.RemoveAll(dir)
	before := s.snapshots()
	for attempt := 1; !s.panda(n, "backup", dir, "--pid", strconv.Itoa(n.Pid())); attempt++ {
		if attempt == backupAttempts {
			s.report("%d backups in a row have failed", attempt)
			return
		}
		mysqlcluster.Rest(5 * time.Second)
	}
	after := s.snapshots()
	if !s.panda(n, "backup", "--verify", dir) {
		s.report("the backup is damaged")
		return
	}
	s.log("backup through node %d: %.1f MB", n.Number, megabytesIn(dir))
	if restore {
		s.checkRestored(dir, before, after)
	}
}

// checkRestored restores a backup on the spare node. Each key must have a value that it had during the backup.
func (s *soak) checkRestored(backup string, before, after [][]register) {
	data := s.dataDir(0)
	defer os.RemoveAll(data)
	if !s.panda(s.Nodes[0], "restore", backup, "--data", data) {
		s.report("the restore has failed")
		return
	}
	s.spare.Start()
	defer s.spare.Kill()
	s.spare.Connect().Close()
	s.eachKey(s.spare, func(conn store, protocol, i int) error {
		got, err := conn.get(before[protocol][i].key)
		if err == nil && !heldBetween(before[protocol][i], after[protocol][i], got) {
			s.report("the backup has %.40q, which does not fit %+v to %+v", got, before[protocol][i], after[protocol][i])
		}
		return err
	})
	conn, err := dialMySQL(s.spare, mysqlcluster.Port)
	if err == nil {
		err = s.audit(conn)
		conn.Close()
	}
	if err != nil {
		s.report("the restored accounts: %v", err)
	}
	s.log("restored the backup and checked it")
}
