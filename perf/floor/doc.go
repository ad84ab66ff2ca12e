// Package floor builds a minimal C server that answers get and set without parsing or storing, on
// one thread with epoll. Nearly all its CPU time is spent in the kernel. It therefore gives a lower bound: any cost
// above this floor comes from a real server's own code.
//
// perf/peer starts the program. The machine's C compiler builds the program on demand with -O2. It is never
// linked into Go code; a build constraint hides floor.c from cgo.
//
// Values have one fixed size of at most 4 KB. Replies always contain the same key, in perf/load's default format, so
// the generator must accept any key (Config.AnyKey).
//
// `pandaperf compare -floor FILE` measures against another minimal server, given as a C file or a program. That server
// is started with a port on 127.0.0.1 and the values' size, or with the port and the words of -floor-args. It must
// answer a get with a key of 12 bytes and a value of 100. If it answers no sets, add -rows ^get/.
package floor
