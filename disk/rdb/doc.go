// Package rdb reads and writes Redis's RDB files and the payloads of DUMP.
//
// wire/redis/dump uses it for DUMP and RESTORE, the appliance for dump.rdb, and `panda import` for
// the dump that Redis sends to a replica. Values move directly to and from slab/object.
//
// # Types
//
//   - Reader iterates over the keys of a file, and Writer writes a file.
//   - Dump is a payload to restore, and Encoder creates payloads.
//   - Pass writes a point-in-time dump while the keys change, and Saver uses a Pass to maintain a dump file.
//
// Except for Saver, these types are not safe for concurrent use. A Reader's Name is valid until the next call of Next.
//
// # File format
//
// The package writes version 10, as Redis 7.0 does, with the plain encoding of every type except streams. Redis
// converts the values according to its own settings when it loads them. A hash whose fields expire is written as Redis
// 7.4 or as Valkey 9 writes it (fieldexpiry.go), and older versions refuse it.
//
// The package reads every encoding up to Redis 7.4 and Valkey 9: ziplists, intsets, zipmaps, listpacks, quicklists and
// the stream formats. In later versions it rejects only the features that it does not know.
// Module data is skipped and reported.
//
//	"REDIS" version 4                            start of the file
//	250 name value                               auxiliary field
//	254 database                                 applies to the following keys
//	[252 ms 8 | 253 s 4] [248 idle] [249 freq]   apply to the next key
//	kind key value                               see kinds.go
//	245 code                                     function library
//	255 checksum 8
//
// # Invariants
//
//  1. Memory is allocated as bytes arrive, never for a length that the input merely declares.
//  2. Dump.Open validates the whole value before Restore removes the key's old value.
package rdb
