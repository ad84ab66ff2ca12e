package rdb

// kind is how a value is written. Redis 7.0 writes strings, packedList, hashPacked, …; it reads all of
// before.
type kind uint8

const (
	kindString          kind = 0
	kindList            kind = 1 // elements
	kindSet             kind = 2
	kindSortedSetText   kind = 3 // scores as text
	kindHash            kind = 4
	kindSortedSet       kind = 5
	kindModuleOld       kind = 6
	kindModule          kind = 7
	kindHashZipmap      kind = 9
	kindListZiplist     kind = 10
	kindSetIntset       kind = 11
	kindSortedZiplist   kind = 12
	kindHashZiplist     kind = 13
	kindListZiplists    kind = 14
	kindStream          kind = 15
	kindHashPacked      kind = 16
	kindSortedPacked    kind = 17
	kindListPacked      kind = 18
	kindStream2         kind = 19 // with the ID that was deleted last, and counts
	kindSetPacked       kind = 20 // Redis 7.2
	kindStream3         kind = 21 // with the time when a consumer last got something; Redis 7.2
	kindHashValkey      kind = 22 // with expiry times of fields, see fieldexpiry.go; Valkey 9
	kindHashTimed       kind = 24 // likewise; Redis 7.4
	kindHashTimedPacked kind = 25
	kindStream4         kind = 26 // with who has added entries by names of their own; Redis 8.6
	kindStream5         kind = 27 // with pending entries that no consumer has; Redis 8.8
)

// What stands between keys.
const (
	codeSlot        = 244 // Redis 8: sizes of a slot
	codeFunction    = 245 // a library's code
	codeFunctionOld = 246
	codeModule      = 247 // what a module keeps beside keys
	codeIdle        = 248
	codeFrequency   = 249
	codeField       = 250 // name and value, of the file
	codeSizes       = 251 // of the database
	codeExpiryMS    = 252
	codeExpiry      = 253 // seconds
	codeDatabase    = 254
	codeEnd         = 255
)

// What a module's data is made of.
const (
	moduleEnd = iota
	moduleSigned
	moduleUnsigned
	moduleFloat
	moduleDouble
	moduleString
)
