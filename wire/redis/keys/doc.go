// Package keys implements the Redis commands that apply to keys of any type.
//
// wire/redis adds them to its command table. KEYS, SCAN and FLUSHALL are in wire/redis instead,
// because they reach keys that the request does not name, and because they take their own locks.
//
//	keys.go    DEL, EXISTS, TOUCH, TYPE, RENAME, COPY, MOVE, OBJECT
//	expire.go  EXPIRE and its variants, TTL, PERSIST
//	sort.go    SORT
//
// Handlers touch only the keys that their command names. SORT is the exception: its patterns derive
// key names from values, so all keys are locked for it.
//
// An expiry is stored in milliseconds since the epoch. Looking up an expired key removes it, so
// handlers never check expiry themselves.
//
// wire/redis/testdata/keys.txt holds the replies of Redis that the tests expect.
package keys
