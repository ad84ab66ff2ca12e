package migration

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Imports find each other in the target's CLIENT LIST. An import's connection name consists of clientPrefix, a random
// word, and the source's run ID and replication ID. A Redis master shares its replication ID with its replicas, but
// generates a new one when its first replica connects.

const (
	clientPrefix = "panda-import-"
	// closingTime is how long a server may still list the connection of an import that has just ended.
	closingTime = time.Second
)

// nameConnections names the connections to the target. The parameter `source` is the source's INFO, or nil.
func (c *Config) nameConnections(source infoFields) {
	c.Target.clientName = clientPrefix + rand.Text() + "-" + c.sourceID(source) + "-" + source["master_replid"]
}

func (c *Config) sourceID(source infoFields) string {
	return cmp.Or(source["run_id"], fmt.Sprintf("%x", c.Source.Address))
}

// otherImport returns the CLIENT ID of another import's connection, or "". If sourceIDs are given, the connection's
// name must contain one of them.
func otherImport(server Endpoint, sourceIDs ...string) (id string, err error) {
	l, err := server.dial()
	if err != nil {
		return "", err
	}
	defer l.Close()
	clients, err := l.askValue("CLIENT", "LIST")
	for line := range strings.Lines(string(clients.Text)) {
		_, name, _ := strings.Cut(line, " name=")
		if name, _, _ = strings.Cut(name, " "); !strings.HasPrefix(name, clientPrefix) || name == server.clientName {
			continue
		}
		matches := func(word string) bool { return word != "" && slices.Contains(sourceIDs, word) }
		if len(sourceIDs) == 0 || slices.ContainsFunc(strings.Split(name, "-"), matches) {
			id, _, _ = strings.Cut(strings.TrimPrefix(line, "id="), " ")
			return id, nil
		}
	}
	return "", err
}

// checkOnlyImport fails if another import copies the same source to this server, because the server would then get
// every change twice.
func (c *Config) checkOnlyImport(server Endpoint, source infoFields) error {
	for deadline := time.Now().Add(closingTime); ; time.Sleep(closingTime / 10) {
		id, err := otherImport(server, c.sourceID(source), source["master_replid"], source["master_replid2"]) // master_replid2 is the ID from before a failover
		switch {
		case errors.Is(err, errRefused), err == nil && id == "":
			return nil
		case err != nil:
			return fmt.Errorf("%w: %w", ErrTarget, err)
		case time.Now().After(deadline):
			return fmt.Errorf("%w: end the other import first, or run CLIENT KILL ID %s on %s", ErrSecondImport, id, server.Address)
		}
	}
}

// claimSource subscribes to channels that are named after the source, and fails if another import has done so too.
// Unlike CLIENT LIST, PUBLISH reaches all nodes of a panda cluster. The claim lasts until m.claim is closed.
func (m *migration) claimSource(source infoFields) (err error) {
	c := m.config
	if m.claim, err = c.Target.dial(); err != nil {
		return err
	}
	channels := []string{clientPrefix + c.sourceID(source)}
	if id := source["master_replid"]; id != "" { // a master shares this ID with its replicas
		channels = append(channels, clientPrefix+id)
	}
	for _, channel := range channels {
		if _, err := m.claim.askValue("SUBSCRIBE", channel); err != nil {
			return err
		}
	}
	for _, channel := range channels {
		if err := c.checkOnlySubscriber(channel); err != nil {
			return err
		}
	}
	return nil
}

func (c *Config) checkOnlySubscriber(channel string) error {
	l, err := c.Target.dial()
	if err != nil {
		return err
	}
	defer l.Close()
	patterns, _ := l.ask("PUBLISH", channel+"-unclaimed", "") // clients that subscribe to the pattern * are not imports
	others, _ := strconv.Atoi(patterns)
	for deadline := time.Now().Add(closingTime); ; time.Sleep(closingTime / 10) {
		count, err := l.ask("PUBLISH", channel, "")
		if n, _ := strconv.Atoi(count); err != nil || n <= others+1 {
			return err
		}
		if time.Now().After(deadline) {
			return ErrSecondImport
		}
	}
}

// checkOtherNodes looks for another import that is connected through another node of the target. If the check cannot
// run, that is an error only if the source may have another import.
func (m *migration) checkOtherNodes(source infoFields) error {
	switch err := m.claimSource(source); {
	case errors.Is(err, ErrSecondImport):
		return fmt.Errorf("%w: end the other import first", err)
	case err != nil && len(source.importLags()) > 0:
		return fmt.Errorf("%w: another import is reading from the source, and SUBSCRIBE and PUBLISH are needed to check that it writes to a different target: %w", ErrTarget, err)
	}
	return nil
}

// importLags returns the number of unacknowledged bytes for each replica of the source that announces port 0, as
// imports do.
func (f infoFields) importLags() (lags []int64) {
	for i := range min(f.number("connected_slaves"), int64(len(f))) {
		if name := fmt.Sprint("slave", i); strings.Contains(f[name], ",port=0,") {
			lags = append(lags, f.number("master_repl_offset")-f.part(name, "offset"))
		}
	}
	return lags
}
