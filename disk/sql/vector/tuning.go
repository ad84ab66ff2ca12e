package vector

// Tuning decides when batches and helpers are worth their cost. Only tests change it, while no statement runs.
var Tuning = struct {
	// BatchAfter is how many rows the executor reads one by one before it starts a Scan. Reading them takes about as
	// long as compiling the kernels.
	BatchAfter int
	// SplitAfter is how many rows a Scan reads before it looks for idle cores. If it finds none, it reads that many more
	// before it looks again.
	SplitAfter int64
	// SplitSelectivity is the minimum ratio of rows read to rows returned at which a Scan is split. The
	// executor consumes the returned rows on one core.
	SplitSelectivity int64
	PartPages        int // of one goroutine's part: about a millisecond of work
	IdleCores        func() int
}{BatchAfter: 200, SplitAfter: 32 << 10, SplitSelectivity: 16, PartPages: 512, IdleCores: idleCores}
