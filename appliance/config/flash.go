package config

import (
	"errors"
	"fmt"
	"math"
	"strings"

	"github.com/pandabeardb/panda/wire/memcache"
)

// Flash configures the storage for values that do not fit in memory, which memcached calls extstore.
type Flash struct {
	Files      []FlashFile // none: there is no flash
	PageBytes  int
	WriteBytes int // the size of a write buffer
	Threads    int // ext_threads; at least flashReaders threads always run
	Depth      int // ext_io_depth
}

// FlashFile is one file.
type FlashFile struct {
	Path   string
	Bytes  int64
	Bucket string // the kind of values for which this file is preferred; "" and "default": no preference
}

// On reports whether flash is configured.
func (f *Flash) On() bool { return len(f.Files) > 0 }

const (
	flashPageMB  = 64 // memcached's
	flashWriteMB = 4  // memcached's
	// Compaction starts, and unread values are dropped, when at most 1/flashPart of the pages are free. memcached used
	// a quarter until 1.6.24, and since then a hundredth, but at least one page.
	flashPart          = 4
	flashPartMemcached = 100
)

// flashBuckets are the bucket names in ext_path. low_ttl is panda's former name for lowttl.
var flashBuckets = []string{"default", "compact", "chunked", "lowttl", "coldcompact", "old", "low_ttl"}

// setFlashPath parses the value of ext_path: file:size[:bucket].
func setFlashPath(p *parser, v string) *Exit {
	const complaint = "failed to parse ext_path argument"
	parts := strings.Split(v, ":")
	if len(parts) < 2 || parts[0] == "" {
		return fail(ExitFailure, "must supply size to ext_path, ie: ext_path=/f/e:64m (M|G|T|P supported)\n%s", complaint)
	}
	file := FlashFile{Path: parts[0]}
	var ok bool
	if file.Bytes, ok = flashSize(parts[1]); !ok {
		return fail(ExitFailure, "must supply size to ext_path, ie: ext_path=/f/e:64m (M|G|T|P supported)\n%s", complaint)
	}
	if len(parts) > 2 {
		file.Bucket = parts[2]
		if !flashBucket(file.Bucket) {
			return fail(ExitFailure, "Unknown extstore bucket: %s\n%s", file.Bucket, complaint)
		}
	}
	p.c.Flash.Files = append(p.c.Flash.Files, file)
	return nil
}

func flashBucket(name string) bool {
	for _, b := range flashBuckets {
		if b == name {
			return true
		}
	}
	return false
}

// flashSize reads a number with a unit.
func flashSize(s string) (n int64, ok bool) {
	if s == "" {
		return 0, false
	}
	shift := strings.IndexByte("mgtp", s[len(s)-1]|0x20)
	if shift < 0 {
		return 0, false
	}
	v, ok := safeStrtoul(s[:len(s)-1])
	if !ok || v == 0 || v >= 1<<20 {
		return 0, false
	}
	n = int64(v) << (20 + 10*shift)
	return n, n > 0 && n <= 1<<50
}

func setFlashPage(p *parser, v string) *Exit {
	return flashMegabytes(&p.c.Flash.PageBytes, v, "ext_page_size")
}

func setFlashWrite(p *parser, v string) *Exit {
	exit := flashMegabytes(&p.c.Flash.WriteBytes, v, "ext_wbuf_size")
	p.c.Memcache.Settings.ExtWbufSize = p.c.Flash.WriteBytes
	return exit
}

// flashMegabytes parses a size in megabytes. The limit of 1,024 is the largest single write.
func flashMegabytes(at *int, v, name string) *Exit {
	n, ok := safeStrtoul(v)
	if ok && n <= 1024 {
		*at = int(n) << 20
		return nil
	}
	return fail(ExitFailure, "could not parse argument to %s", name)
}

// setFlash returns a setter for a number in Settings.
func setFlash(name string, put func(s *memcache.Settings, n uint32)) setter {
	return func(p *parser, v string) *Exit {
		n, ok := safeStrtoul(v)
		if ok {
			put(&p.c.Memcache.Settings, n)
		}
		return parsed(name, ok)
	}
}

func setFlashThreads(at func(*Flash) *int, name string) setter {
	return func(p *parser, v string) *Exit {
		n, ok := safeStrtoul(v)
		if ok {
			*at(&p.c.Flash) = int(min(n, loopsMax))
		}
		return parsed(name, ok)
	}
}

func setFlashFrag(p *parser, v string) *Exit {
	if !isFraction(v) {
		return parsed("ext_max_frag", false)
	}
	p.c.Memcache.Settings.ExtMaxFrag = atof(v)
	return nil
}

func setFlashDropUnread(p *parser, _ string) *Exit {
	p.c.Memcache.Settings.ExtDropUnread = true
	return nil
}

// finishFlash checks the flash options against the others.
func (p *parser) finishFlash() *Exit {
	f, s := &p.c.Flash, &p.c.Memcache.Settings
	if !f.On() {
		return nil
	}
	switch {
	case f.PageBytes == 0 || f.WriteBytes == 0 || f.PageBytes%f.WriteBytes != 0:
		return fail(ExitUsage, "Failed to initialize external storage: page_size must be divisible by wbuf_size")
	case p.c.Memcache.ItemSizeMax > f.WriteBytes:
		return fail(ExitUsage, "-I (item_size_max: %d) cannot be larger than ext_wbuf_size: %d", p.c.Memcache.ItemSizeMax, f.WriteBytes)
	case len(p.c.UDP) > 0:
		return fail(ExitUsage, "Cannot use UDP with extstore enabled (-U 0 to disable)")
	case !s.Evictions:
		return fail(ExitUsage, "Cannot use extstore without evictions (-M): eviction is what moves values to flash")
	}
	p.flashParts()
	return nil
}

// flashSettings are the settings of the section flash.
var flashSettings = []setting{
	{name: "flash.files", kind: list, initial: "",
		help:   "Files for values that do not fit in memory, each with its size: \"/mnt/d1/panda.flash:50GB\". Keys stay in memory. The files' contents are discarded at startup, except in a warm restart from memory.file.",
		reason: "you must choose the disk",
		set:    setFlashFiles},
	{name: "flash.page_size", kind: size, initial: "8MB", min: 1 << 20, max: 1 << 30,
		help:   "The size of a flash page, which is the unit of eviction when the flash files are full. It must be a multiple of 1MB, and at least memcache.item_max.",
		reason: "small enough to be compacted in milliseconds",
		set:    setFlashPageSize},
	{name: "flash.value_min", kind: size, initial: "512B", min: 64, max: itemSizeMax,
		help:   "The smallest value that is moved to flash.",
		reason: "as in memcached; the key still takes 60 to 90 bytes of memory",
		set:    func(p *parser, v value) error { p.c.Memcache.Settings.ExtItemSize = int(v.n); return nil }},
	{name: "flash.idle_after", kind: duration, initial: "0s", min: 1, max: secondsMax, zero: "never",
		help:   "Move values to flash after they have been idle this long, even if memory is not full.",
		reason: "values should stay in memory while there is room",
		set:    setFlashIdle},
	{name: "flash.recache_rate", kind: integer, initial: "2000", min: 1, max: 1 << 30, zero: "never",
		help:   "On average, one in this many reads from flash moves the value back to memory. Frequently read values also move back.",
		reason: "as in memcached",
		set:    func(p *parser, v value) error { p.c.Memcache.Settings.ExtRecacheRate = int(v.n); return nil }},
	{name: "flash.reads", kind: integer, initial: "8", min: 1, max: 64,
		help:   "Threads for flash reads that the kernel cannot do asynchronously. On systems other than Linux, they do all flash reads.",
		reason: "flash serves 8 parallel reads about as fast as one",
		set:    func(p *parser, v value) error { p.c.Flash.Threads, p.c.Flash.Depth = int(v.n), 1; return nil }},
}

func setFlashFiles(p *parser, v value) error {
	p.c.Flash.Files = nil
	for _, t := range v.list {
		path, rest, ok := strings.Cut(t, ":")
		bytes, okSize := parseUnits(size, rest)
		if !ok || path == "" || !okSize || bytes < 1 {
			return fmt.Errorf("%q must name a file and its size, as in \"/mnt/d1/panda.flash:50GB\"", t)
		}
		p.c.Flash.Files = append(p.c.Flash.Files, FlashFile{Path: path, Bytes: bytes})
	}
	return nil
}

func setFlashPageSize(p *parser, v value) error {
	if v.n%(1<<20) != 0 {
		return errors.New("it must be a multiple of 1MB")
	}
	p.c.Flash.PageBytes = int(v.n)
	return nil
}

func setFlashIdle(p *parser, v value) error {
	p.c.Memcache.Settings.ExtItemAge = math.MaxUint32
	if v.n != 0 {
		p.c.Memcache.Settings.ExtItemAge = uint32(v.n)
	}
	return nil
}

// finishServeFlash is finishFlash for the settings of `panda serve`.
func (p *parser) finishServeFlash() error {
	f := &p.c.Flash
	if f.WriteBytes = f.PageBytes / 4; f.WriteBytes < p.c.Memcache.ItemSizeMax {
		f.WriteBytes = f.PageBytes
	}
	p.c.Memcache.Settings.ExtWbufSize = f.WriteBytes
	if !f.On() {
		return nil
	}
	switch {
	case p.c.Memcache.ItemSizeMax > f.PageBytes:
		return errors.New("memcache.item_max is larger than flash.page_size")
	case len(p.c.UDP) > 0:
		return errors.New("flash.files makes replies wait for the disk, which memcache.udp_port does not support; one of them must be off")
	case !p.c.Memcache.Settings.Evictions:
		return errors.New("flash.files requires memory.evictions: eviction is what moves values to flash")
	}
	p.flashParts()
	return nil
}

// flashParts sets the number of free pages that compaction maintains.
func (p *parser) flashParts() {
	f, s := &p.c.Flash, &p.c.Memcache.Settings
	pages := 0
	for _, file := range f.Files {
		pages += int(file.Bytes / int64(f.PageBytes))
	}
	if s.ExtCompactUnder == 0 {
		s.ExtCompactUnder = pages / flashPart
		if p.c.AsMemcached && p.c.Memcache.Compat != memcache.Compat1618 {
			s.ExtCompactUnder = max(pages/flashPartMemcached, 1)
		}
	}
	if s.ExtDropUnder == 0 {
		s.ExtDropUnder = s.ExtCompactUnder
	}
}
