package sql

import (
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/infoschema"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// A Question asks another shard about that shard's schema objects. It has no side effects, and is encoded with gob.
type Question struct {
	// These fields request rows of information_schema, as seen by the given account in the given time zone.
	Lookup   infoschema.Lookup
	Identity *accounts.Identity // nil means that all objects are visible
	Zone     []zoneSpan
	// These fields request a table's definition.
	Database, Table string

	AnyReplica bool // a follower that has caught up may answer
}

// An Answer is the result of a Question.
type Answer struct {
	Rows       infoschema.Rows
	Definition []byte // a .frm file
}

// Answer answers the Question of another shard.
func (s *Server) Answer(q *Question) (a Answer, err error) {
	err = s.withInternalSession(func(own *Session) error {
		return own.runAsStatement([]byte("answering another shard"), func() (err error) {
			if q.Table != "" {
				a.Definition, err = own.storedDefinition(q.Database, q.Table)
				return err
			}
			if own.evalSession.Zone, err = zoneOf(q.Zone); err != nil {
				return err
			}
			own.assume(q.Identity)
			a.Rows, err = own.infoSchema().Fill(q.Lookup)
			return err
		})
	})
	return a, err
}

// The method `assume` limits an internal session to the privileges of an identity, unless the identity is nil.
func (s *Session) assume(id *accounts.Identity) {
	if id == nil {
		return
	}
	c := s.client
	c.AllPrivileges, c.AccountUser, c.AccountHost, c.User, c.Host, c.IP = false, id.User, id.Host, id.LoginName, id.ClientHost, id.IP
	if rights := s.securityContext(); rights != nil {
		rights.RestoreSessionState(id.Global, id.Roles)
	}
}

func (s *Session) storedDefinition(database, table string) ([]byte, error) {
	source, err := s.Find(database, table)
	switch {
	case !s.server.ownsDatabase(database): // the local database may be an incomplete copy
		return nil, errDatabaseMoved
	case err != nil:
		return nil, err
	case source.View != nil:
		return nil, errno.New(errno.WrongObject, source.Schema, source.Name, "BASE TABLE")
	}
	return frm.Append(nil, source.Table)
}

func (s *Session) ask(shard int, q Question) (*Answer, error) {
	q.AnyReplica = s.client.ReadOnly
	return s.server.cluster.Ask(shard, &q, s.evalSession.Killed)
}

// isUnknownQuestion reports whether err means that the shard's leader runs release 1.0.0-rc1.
func isUnknownQuestion(err error) bool {
	return err != nil && toMySQLError(err).Code == errno.UnknownComError
}

var errOlderShard = errno.New(errno.NotSupportedYet, "reading the definitions of another shard before all nodes are upgraded")

// Placement implements infoschema's shardServer interface.
func (s infoSchemaHost) Placement() any { return s.server.placement() }

// Gather implements infoschema's shardServer interface. It fails if a shard is down.
func (s infoSchemaHost) Gather(q infoschema.Lookup, own func() (infoschema.Rows, error), add func(infoschema.Rows, func(string) bool)) (bool, error) {
	server := s.server
	if server.cluster == nil || q.Schema != "" && (server.isVirtual(q.Schema) || server.placement().ShardOf(q.Schema) == server.shard) {
		return false, nil
	}
	shards := server.cluster.Shards(q.Schema)
	if slices.Equal(shards, []int{server.shard}) {
		return false, nil
	}
	question := Question{Lookup: q, Identity: s.securityContext().Identity(), Zone: describeZone(s.evalSession.Zone, server.Personality())}
	placement, rows, failures := server.placement(), make([]infoschema.Rows, len(shards)), make([]error, len(shards))
	var asking sync.WaitGroup
	for i, shard := range shards {
		if shard != server.shard {
			asking.Go(func() {
				var a *Answer
				if a, failures[i] = s.ask(shard, question); failures[i] == nil {
					rows[i] = a.Rows
				}
			})
		}
	}
	asking.Wait()
	for i, shard := range shards {
		switch {
		case shard == server.shard:
			rows[i], failures[i] = own()
		case isUnknownQuestion(failures[i]) && q.Schema != "":
			failures[i] = errOlderShard
		case isUnknownQuestion(failures[i]):
			s.warn("Warning", errno.New(errno.NotSupportedYet, "listing the objects of shard "+strconv.Itoa(shard)+" before all nodes are upgraded"))
			continue
		}
		if failures[i] != nil {
			return true, failures[i]
		}
		add(rows[i], func(schema string) bool {
			if server.isVirtual(schema) {
				return shard == server.shard
			}
			return placement.ShardOf(schema) == shard
		})
	}
	return true, nil
}

// findModel finds the source table of CREATE TABLE … LIKE. If that table is in another shard, the result has no Rows.
func (s schemaChange) findModel(schema, name string) (*planner.Source, error) {
	const attemptsMax, pause = 40, 50 * time.Millisecond // the nodes disagree for a moment after a move
	for attempt := 1; ; attempt++ {
		if schema == "" || s.server.isVirtual(schema) || s.isTemporary(schema, name) || s.server.ownsDatabase(schema) {
			return s.Find(schema, name)
		}
		source, err := s.fetchModel(schema, name)
		if err == nil || toMySQLError(err).Code != errDatabaseMoved.Code || attempt == attemptsMax {
			return source, err
		}
		time.Sleep(pause)
	}
}

func (s schemaChange) fetchModel(schema, name string) (*planner.Source, error) {
	shards := s.server.cluster.Shards(schema)
	if len(shards) == 0 {
		return nil, errno.New(errno.NoSuchTable, schema, name)
	}
	a, err := s.ask(shards[0], Question{Database: schema, Table: name})
	if r := s.server.replica; isUnknownQuestion(err) || r != nil && !r.log.SendsResults() { // older followers would execute the statement's text
		return nil, errOlderShard
	} else if err != nil {
		return nil, err
	}
	t, err := frm.Parse(a.Definition)
	if err != nil {
		return nil, err
	}
	t.Schema, t.Name = schema, name
	return &planner.Source{Schema: schema, Name: name, Table: t}, nil
}
