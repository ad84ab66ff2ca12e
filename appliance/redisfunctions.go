package appliance

import (
	"encoding/base64"
	"encoding/json"
	"fmt"

	"github.com/pandabeardb/panda/appliance/backup"
	"github.com/pandabeardb/panda/disk/rdb"
	"github.com/pandabeardb/panda/slab"
)

// functionsName is the persisted state that holds the function libraries.
const functionsName = backup.FunctionsState

func (p *redisPart) keepFunctions(dump []byte) {
	if p.node.keyspace != nil {
		p.node.keyspace.SetState(functionsName, dump)
	}
}

// libraryVersionsName is the state that says when each library was last changed in a cluster.
const libraryVersionsName = "redis library versions"

func (p *redisPart) keepLibraryVersions(versions map[string]int64) {
	if p.node.keyspace != nil {
		b, _ := json.Marshal(versions) // cannot fail
		p.node.keyspace.SetState(libraryVersionsName, b)
	}
}

// Fields of the store's metadata that carry the same two states through an upgrade or warm restart.
const (
	functionsField       = "redis_functions"
	libraryVersionsField = "redis_library_versions"
)

// appendFunctionFields adds the function libraries to the state that the next process gets.
func (p *redisPart) appendFunctionFields(state []slab.Field) []slab.Field {
	functions, versions := p.keptFunctions()
	if srv := p.server; srv != nil && p.loaded { // a failed start may not have restored the libraries
		byName := map[string]int64{}
		for _, l := range srv.LibraryVersions() {
			byName[l.Name] = l.Version
		}
		if len(byName) == 0 {
			return state
		}
		functions = new(rdb.Encoder).AppendFunctions(nil, srv.Functions())
		versions, _ = json.Marshal(byName) // cannot fail
	}
	if len(functions) == 0 {
		return state
	}
	state = setField(state, slab.Field{Name: functionsField, Value: base64.StdEncoding.EncodeToString(functions)})
	return setField(state, slab.Field{Name: libraryVersionsField, Value: string(versions)})
}

// keptFunctions returns the libraries from the data folder, or else those that appendFunctionFields added in the
// previous process.
func (p *redisPart) keptFunctions() (functions, versions []byte) {
	if k := p.node.keyspace; k != nil && len(k.State(functionsName)) > 0 {
		return k.State(functionsName), k.State(libraryVersionsName)
	}
	state := p.node.store.Restart().State
	functions, _ = base64.StdEncoding.DecodeString(fieldOf(state, functionsField)) // a damaged dump fails its checksum
	return functions, []byte(fieldOf(state, libraryVersionsField))
}

// restoreFunctions loads the libraries that the previous process persisted or handed over.
func (p *redisPart) restoreFunctions() error {
	kept, keptVersions := p.keptFunctions()
	var versions map[string]int64
	if json.Unmarshal(keptVersions, &versions) == nil {
		p.keepFunctions(kept) // after a warm restart, the next snapshot would lack both states
		p.keepLibraryVersions(versions)
		p.server.RestoreLibraryVersions(versions)
	}
	if len(kept) == 0 {
		return nil
	}
	texts, err := rdb.ReadFunctions(kept)
	if err == nil && len(texts) > 0 {
		err = p.server.LoadFunctions(texts)
	}
	if err != nil {
		return fmt.Errorf("[redis] loading the stored functions: %w", err)
	}
	return nil
}
