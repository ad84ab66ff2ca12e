package mysqld

import (
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/disk/datadir"
)

// homeShard has the accounts, the slave threads and the tables of other protocols.
const homeShard = 0

// ClusterOptions are the Service options that a cluster depends on.
type ClusterOptions struct {
	DataDir    string
	Directory  datadir.Options // of each replica
	FoldNames  bool
	BinlogName string
	Unsuitable error // names the options that a node of a cluster cannot have
}

// ClusterOptions returns how the replicas of shards are opened.
func (s *Service) ClusterOptions() ClusterOptions {
	c := s.config
	o := ClusterOptions{DataDir: c.DataDir, Directory: c.directoryOptions(), FoldNames: c.number("lower_case_table_names") == 1, Unsuitable: c.CheckForCluster()}
	o.Directory.Budget = s.budget()
	if c.binlog.enabled {
		o.BinlogName = path.Base(c.binaryLogFiles().Base)
	}
	return o
}

// CheckForCluster refuses options that would let replicas diverge, or that the replicas on one node cannot share.
func (c *Config) CheckForCluster() (err error) {
	refuse := func(name, why string) {
		err = errors.Join(err, fmt.Errorf("%s: a node that serves a cluster's tables cannot have %s: %s", c.given[name].Where, dashed(name), why))
	}
	for _, name := range []string{"binlog_do_db", "binlog_ignore_db"} {
		if c.isSet(name) {
			refuse(name, "the replicas need every change")
		}
	}
	if c.InitFile != "" {
		refuse("init_file", "run its statements once, as a client")
	}
	if c.OpenToAll {
		refuse("skip_grant_tables", "this node's clients could reach all tables without the login that the other nodes require")
	}
	for _, name := range []string{"log_bin", "log_bin_index", "relay_log", "relay_log_index", "relay_log_info_file", "master_info_file"} {
		if file := c.given[name].Value; strings.Contains(file, "/") && !(name == "log_bin" && c.isDataDir(filepath.Dir(file))) {
			refuse(name, "each replica keeps this file in its own data directory, so give a name without a folder")
		}
	}
	return err
}

// AssembleReplica builds the SQL server of a shard's replica, with the node's options. The caller owns the directory.
// It must call `release` before it closes the server.
func (s *Service) AssembleReplica(shard int, dir *datadir.Dir, logDir string) (e *Engine, release func(), err error) {
	c, others := s.config.clone(), s.others
	c.common, c.DataDir, c.Warnings = s.common, dir.Path(), nil
	if shard != homeShard {
		others = nil
	}
	m := &Server{config: s.config, dir: dir, binlogBase: "./"}
	err = m.assemble(c, others, s.log, s.stop)
	if err == nil {
		err = errors.Join(s.describeNode(m, c), m.openLogs(logDir))
	}
	if err == nil && shard == homeShard {
		err = m.openSlave(c, s.log)
	}
	if err != nil {
		if m.engine != nil {
			m.engine.logs.Close()
			err = errors.Join(err, m.engine.Close())
		}
		return nil, nil, err
	}
	m.logFailures(s.log)
	if shard == homeShard {
		for _, text := range append(c.Warnings, doors(false, false, c.root.unprotected(m.engine), "")...) {
			s.log.Warn("[mysql] " + text)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.replicas[shard] = m
	s.chooseAccounts()
	s.shareOpenFiles()
	return m.engine, func() {
		s.mu.Lock()
		if s.replicas[shard] == m {
			delete(s.replicas, shard)
			s.chooseAccounts()
		}
		m.closed.Store(true)
		s.mu.Unlock()
		m.engine.logs.Close() // it may take seconds to store the waiting entries
	}, nil
}

// describeNode sets a replica's variables that describe the node's listeners and files.
func (s *Service) describeNode(m *Server, c *Config) error {
	v := m.engine.Variables()
	err := v.Configure("datadir", strings.TrimSuffix(c.DataDir, "/")+"/")
	if encryption, _ := c.clone().loadTLS(); encryption != nil { // ServeProxy reports the error
		err = errors.Join(err, v.Configure("have_ssl", "YES"), v.Configure("have_openssl", "YES"))
	}
	if port := portOf(s.Addrs()); port != 0 {
		err = errors.Join(err, v.Configure("port", strconv.Itoa(port)))
	}
	return errors.Join(err, v.Configure("socket", c.Socket))
}

// shareOpenFiles divides the process's descriptors among the replicas. mu is held.
func (s *Service) shareOpenFiles() {
	for _, m := range s.replicas {
		m.sharers.Store(uint64(len(s.replicas)))
		m.limitOpenFiles()
	}
}
