package rdb

// kind identifies the type and encoding of a value. Redis 7.0 writes kindString, kindListPacked, kindHashPacked and so
// on, and also reads all older kinds.
type kind uint8

const (
	kindString          kind = 0
	kindList            kind = 1 // a plain sequence of elements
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
	kindStream2         kind = 19 // adds the highest deleted ID and counters
	kindSetPacked       kind = 20 // Redis 7.2
	kindStream3         kind = 21 // adds each consumer's active time; Redis 7.2
	kindHashValkey      kind = 22 // with expiry times of fields, see fieldexpiry.go; Valkey 9
	kindHashTimed       kind = 24 // likewise; Redis 7.4
	kindHashTimedPacked kind = 25
	kindStream4         kind = 26 // adds producers' idempotency IDs; Redis 8.6
	kindStream5         kind = 27 // adds pending entries without a consumer; Redis 8.8
)

// Opcodes that appear between keys.
const (
	codeSlot        = 244 // Redis 8: sizes of a slot
	codeFunction    = 245 // a library's code
	codeFunctionOld = 246
	codeModule      = 247 // a module's auxiliary data
	codeIdle        = 248
	codeFrequency   = 249
	codeField       = 250 // an auxiliary field of the file: name and value
	codeSizes       = 251 // sizes of the database's tables
	codeExpiryMS    = 252
	codeExpiry      = 253 // seconds
	codeDatabase    = 254
	codeEnd         = 255
)

// Opcodes within a module's data.
const (
	moduleEnd = iota
	moduleSigned
	moduleUnsigned
	moduleFloat
	moduleDouble
	moduleString
)
