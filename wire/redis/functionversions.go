package redis

import (
	"bytes"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
	"github.com/pandabeardb/panda/wire/redis/script"
)

// In a cluster, FUNCTION LOAD, DELETE, FLUSH and RESTORE go to all live nodes. A node that joins later or was down
// catches up by comparing versions: for each library, the last change wins.

// settleTime is how long other nodes wait before they copy a changed library, so that the client's request reaches them
// first. A node that had already copied the library would answer that request with "already exists".
const settleTime = time.Second

// LibraryVersion is the information that a node reports to other nodes about one library.
type LibraryVersion struct {
	Name      string `json:"name"`
	Version   int64  `json:"version"` // Unix nanoseconds of the change; 0: it was made outside a cluster
	Text      []byte `json:"text"`    // empty: the library was deleted
	Unsettled bool   `json:"unsettled"`
}

// libraryVersions records when each library was last loaded or deleted.
type libraryVersions struct {
	mu        sync.Mutex // held during every change of Server.libraries
	byName    map[string]int64
	changedAt map[string]time.Time // when a client of this process last changed each library
}

// librariesByName returns the current libraries.
func (srv *Server) librariesByName() map[string]*script.Library {
	all := map[string]*script.Library{}
	for _, l := range srv.libraries.All() {
		all[l.Name] = l
	}
	return all
}

// versionChanges gives a new version to each library that differs from its entry in the map `before`.
func (srv *Server) versionChanges(before map[string]*script.Library) {
	if c := srv.env.Cluster; c == nil || !c.Member() {
		return
	}
	v, after, now := &srv.versions, srv.librariesByName(), time.Now()
	if v.changedAt == nil {
		v.changedAt = map[string]time.Time{}
	}
	versions := map[string]int64{}
	for _, set := range []map[string]*script.Library{before, after} {
		for name := range set {
			if before[name] != after[name] {
				versions[name], v.changedAt[name] = max(now.UnixNano(), v.byName[name]+1), now
			}
		}
	}
	srv.setVersions(versions)
}

// replyWhenReplicated answers a command that has changed libraries. The reply waits for the log as that of any write
// does. In a cluster with one owner, no other node has executed the command, so it also waits until the live nodes have
// the change.
func replyWhenReplicated(c *command.Call, reply func(*resp.Writer)) {
	of(c).worker.ObserveAll()
	if srv := of(c).worker.server; srv.isMember() && srv.env.Cluster.Whole() {
		replyWhenShared(c, false, reply)
	} else {
		reply(&c.Writer)
	}
}

func (srv *Server) setVersions(versions map[string]int64) {
	v := &srv.versions
	if len(versions) == 0 {
		return
	}
	if v.byName == nil {
		v.byName = map[string]int64{}
	}
	maps.Copy(v.byName, versions)
	if keep := srv.env.KeepLibraryVersions; keep != nil {
		keep(v.byName)
	}
}

// RestoreLibraryVersions restores the versions that the previous process passed to Env.KeepLibraryVersions.
func (srv *Server) RestoreLibraryVersions(versions map[string]int64) {
	srv.versions.mu.Lock()
	defer srv.versions.mu.Unlock()
	srv.versions.byName = versions
}

// LibraryVersions lists all libraries, including deleted ones.
func (srv *Server) LibraryVersions() (list []LibraryVersion) {
	v := &srv.versions
	v.mu.Lock()
	defer v.mu.Unlock()
	all := srv.librariesByName()
	for name, l := range all {
		list = append(list, LibraryVersion{Name: name, Text: []byte(l.Text)})
	}
	for name := range v.byName {
		if all[name] == nil {
			list = append(list, LibraryVersion{Name: name})
		}
	}
	for i := range list {
		l := &list[i]
		l.Version, l.Unsettled = v.byName[l.Name], time.Since(v.changedAt[l.Name]) < settleTime
	}
	return list
}

// MergeLibraries copies another node's libraries if they are newer than this node's versions. If `senior` is set,
// the other node also wins when versions are equal. The result `again` is true if a library was changed too recently to
// be copied. The caller should then retry.
func (srv *Server) MergeLibraries(theirs []LibraryVersion, senior bool) (again bool, err error) {
	v := &srv.versions
	v.mu.Lock()
	defer v.mu.Unlock()
	next, versions, changed := srv.librariesByName(), map[string]int64{}, false
	var copied []LibraryVersion
	for _, l := range theirs {
		own, version := next[l.Name], v.byName[l.Name]
		if l.Version < version || l.Version == version && own != nil && !senior {
			continue
		}
		switch {
		case own == nil && len(l.Text) == 0, own != nil && bytes.Equal([]byte(own.Text), l.Text):
		case l.Unsettled:
			again = true
			continue
		case len(l.Text) == 0:
			delete(next, l.Name)
			changed = true
		default:
			if next[l.Name], err = srv.loadLibrary(l.Text, newLibraryTime); err != nil {
				return true, err // loading the library may have timed out on a busy host
			}
			changed, copied = true, append(copied, l)
		}
		if l.Version > version {
			versions[l.Name] = l.Version
		}
	}
	for _, l := range copied {
		if next[l.Name] != nil {
			v.dropConflicts(next, l, senior)
		}
	}
	if changed {
		if err := srv.applyLibraries("", true, false, slices.Collect(maps.Values(next))...); err != nil {
			return again, err
		}
	}
	srv.setVersions(versions)
	return again, nil
}

// dropConflicts removes the older library if a copied library and another one define the same function.
func (v *libraryVersions) dropConflicts(all map[string]*script.Library, copied LibraryVersion, senior bool) {
	var losers []string
	for name, other := range all {
		if name == copied.Name || !shareAFunction(all[copied.Name], other) {
			continue
		}
		if version := v.byName[name]; version > copied.Version || version == copied.Version && !senior {
			delete(all, copied.Name)
			return
		}
		losers = append(losers, name)
	}
	for _, name := range losers {
		delete(all, name)
	}
}

func shareAFunction(a, b *script.Library) bool {
	for _, f := range a.Functions {
		for _, g := range b.Functions {
			if strings.EqualFold(f.Name, g.Name) {
				return true
			}
		}
	}
	return false
}
