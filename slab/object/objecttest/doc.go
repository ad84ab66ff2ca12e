// Package objecttest makes random changes to keys of all Redis types, for tests of persistence and
// replication.
//
// A Node is a store with one Space per event loop. Load runs a number of commands on one loop. Some of the commands
// change two keys. Text renders a key's whole content, so that two stores can be compared:
//
//	first := objecttest.Open(t, loops, limit)
//	first.Load(0, 1000, nil, nil)
//	for _, key := range objecttest.Keys() {
//		compare first.Text([]byte(key)) with what the other store has
//	}
//
// The keys "pair" and "riap" are always set together. If they differ, a command was applied only in
// part.
package objecttest
