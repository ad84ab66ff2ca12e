package admin

import (
	"encoding/json"
	"net/http"
	"time"

	"github.com/pandabeardb/panda/appliance/status"
	"github.com/pandabeardb/panda/wire/memcache"
)

// readingOf converts the output of memcache's statistics commands to a status.Reading.
func readingOf(snapshot *memcache.Snapshot) status.Reading {
	t := status.Tables{General: status.Rows{}, Items: status.Rows{}, Slabs: status.Rows{}, Settings: status.Rows{}}
	for _, row := range snapshot.General {
		t.General[row.Name] = row.Value
	}
	for _, row := range snapshot.Items {
		t.Items[row.Name] = row.Value
	}
	for _, row := range snapshot.Slabs {
		t.Slabs[row.Name] = row.Value
	}
	for _, row := range snapshot.Settings {
		t.Settings[row.Name] = row.Value
	}
	return status.FromTables(t)
}

// read returns the node's state, unless the node is stopping.
func (s *Server) read() (r *status.Reading, err error) {
	err = s.ask(func() { r = new(s.reading()) })
	return r, err
}

// reading returns the node's state for /status: the output of the statistics commands, and the node's additions.
func (s *Server) reading() status.Reading {
	r := status.Reading{Format: status.Format, Server: status.Server{Name: "panda"}, Classes: []status.Class{}}
	if s.source.Snapshot != nil {
		r = readingOf(new(s.source.Snapshot()))
		memory := s.source.Memory()
		r.Memory = status.Memory{Limit: memory.LimitBytes, Used: memory.UsedBytes, Items: memory.Bytes, Index: memory.IndexBytes}
	}
	r.Server.Version = s.source.Version
	r.Persist, r.Archive = s.source.persisted(), s.source.archived()
	if s.source.Status != nil {
		s.source.Status(&r)
	}
	s.refusals.observe(r.MemoryRefusals(), time.Now())
	return r
}

// status answers /status. It uses encoding/json, because faster encoders generate code at run time, which Debian's unit
// for memcached forbids.
func (s *Server) status(w http.ResponseWriter, request *http.Request) {
	s.readings <- struct{}{}
	defer func() { <-s.readings }()
	r, err := s.read()
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	if s.admitPrivate(request) != nil {
		r.HotKeys = r.HotKeys.WithoutNames()
	}
	body, err := json.Marshal(r)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.Write(append(body, '\n'))
}
