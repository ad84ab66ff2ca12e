package datadir

import (
	"errors"
	"math/rand/v2"
	"path"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/disktest"
	"github.com/pandabeardb/panda/disk/innodb"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/myisam"
	"github.com/pandabeardb/panda/internal/testenv"
)

var errNoIndex = errors.New("the table has no such index")

// damages lists functions that corrupt a file as a faulty disk, faulty memory or a failed copy would.
var damages = []func(r *rand.Rand, data []byte) []byte{
	func(r *rand.Rand, data []byte) []byte { // one flipped bit
		data[r.IntN(len(data))] ^= 1 << r.IntN(8)
		return data
	},
	func(r *rand.Rand, data []byte) []byte { // some bytes
		at := r.IntN(len(data))
		for i := range data[at:min(at+1+r.IntN(16), len(data))] {
			data[at+i] = byte(r.Uint32())
		}
		return data
	},
	func(r *rand.Rand, data []byte) []byte { // a sector of zeros
		at := r.IntN(len(data)) / 512 * 512
		clear(data[at:min(at+512<<r.IntN(6), len(data))])
		return data
	},
	func(r *rand.Rand, data []byte) []byte { // a sector that belongs elsewhere
		copy(data[r.IntN(len(data))/512*512:], data[r.IntN(len(data))/512*512:][:min(512, len(data)/2)])
		return data
	},
	func(r *rand.Rand, data []byte) []byte { return data[:r.IntN(len(data))] }, // the end is missing
}

// damageMemory is the most memory that reading one small, damaged table may allocate. It covers the rows, and the
// buffer pool's first pages for each tablespace.
const damageMemory = 64 << 20

// TestDamage corrupts files of a directory and reads the affected table. The result must be either the correct rows or
// an error that names the file. A file format without checksums may yield wrong values, but must cause no other
// failure.
func TestDamage(t *testing.T) {
	count, seed := testenv.Scale(400, 20_000), testenv.Seed(t)
	names := []string{}
	for name := range disktest.Files() {
		if !strings.HasSuffix(name, ".TRN") && !strings.HasSuffix(name, ".opt") && !strings.HasPrefix(name, "ib_logfile") && !strings.HasSuffix(name, ".TRG") {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	r := rand.New(rand.NewPCG(seed, 5))
	found := 0
	for i := range count {
		name := names[r.IntN(len(names))]
		data := damages[r.IntN(len(damages))](r, slices.Clone(disktest.Files()[name]))
		folder := disktest.Files().With(name, data)
		if !strings.HasPrefix(name, "ib") && i%8 != 0 {
			delete(folder, "ibdata1") // tables with their own files can be read without it, which is faster
		}
		if readDamaged(t, r, folder, name, i) {
			found++
		}
	}
	t.Logf("%d of %d corruptions were detected", found, count)
	if found < count/20 {
		t.Error("almost no corruption was detected")
	}
}

// readDamaged reads a damaged table and reports whether the damage was detected.
func readDamaged(t *testing.T, r *rand.Rand, folder disktest.Folder, name string, i int) bool {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	defer func() {
		if runtime.ReadMemStats(&after); after.TotalAlloc-before.TotalAlloc > damageMemory {
			t.Errorf("damage %d of %s: allocated %d bytes", i, name, after.TotalAlloc-before.TotalAlloc)
		}
	}()
	table, _, _ := strings.Cut(path.Base(name), ".")
	table, _, _ = strings.Cut(table, "#P#")
	if strings.HasPrefix(name, "ib") {
		table = "nokey"
	}
	want := disktest.Rows()[table]
	index := r.IntN(4) - 1
	var damaged func(error)
	if r.IntN(4) == 0 {
		damaged = func(error) {}
	}
	d, err := openMemory(folder, damaged)
	var have []string
	if err == nil {
		have, err = readTable(d, table, index, 10*len(want)+100)
		if closed := d.Close(); closed != nil {
			t.Errorf("damage %d of %s: %v", i, name, closed)
		}
	}
	switch {
	case err == errNoIndex || len(want) == 0 || damaged != nil:
		return err != nil
	case err != nil:
		if !strings.Contains(err.Error(), table) && !strings.Contains(err.Error(), path.Base(name)) {
			t.Errorf("damage %d of %s: the error does not name the file: %v", i, name, err)
		}
		return true
	case !strings.HasSuffix(name, ".ibd") && name != "ibdata1":
		return false
	}
	have, want = slices.Sorted(slices.Values(have)), slices.Sorted(slices.Values(want))
	if !slices.Equal(have, want) {
		t.Errorf("damage %d of %s: %d wrong rows, want %d, and no error (index %d)", i, name, len(have), len(want), index)
	}
	return false
}

// TestBlankRoot checks that a page of zeros, which is valid elsewhere, is rejected as the root of an index.
func TestBlankRoot(t *testing.T) {
	const name = "f/compact.ibd"
	data := slices.Clone(disktest.Files()[name])
	clear(data[3*16384 : 4*16384])
	folder := disktest.Files().With(name, data)
	delete(folder, "ibdata1")
	d, err := openMemory(folder, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	if rows, err := readTable(d, "compact", -1, 1000); err == nil || !strings.Contains(err.Error(), "compact.ibd: page 3") {
		t.Errorf("%d rows, %v", len(rows), err)
	}
}

// TestTruncatedDataFile checks that a truncated MyISAM data file gives an error that names the file.
func TestTruncatedDataFile(t *testing.T) {
	for _, table := range []string{"fixed_", "mydynamic", "mypacked"} {
		name := "f/" + table + ".MYD"
		for _, size := range []int{0, len(disktest.Files()[name]) / 2} {
			d, err := openMemory(disktest.Files().With(name, disktest.Files()[name][:size]), nil)
			if err != nil {
				t.Fatal(err)
			}
			if rows, err := readTable(d, table, -1, 1000); err == nil || !strings.Contains(err.Error(), table+".MYD") {
				t.Errorf("%d bytes of %s: %d rows, %v", size, name, len(rows), err)
			}
			d.Close()
		}
	}
}

// TestNoIndex reads MyISAM tables that have lost their index files.
func TestNoIndex(t *testing.T) {
	for _, table := range []string{"fixed_", "mydynamic", "mykeys"} {
		folder := disktest.Files().With("", nil)
		delete(folder, "f/"+table+".MYI")
		for _, damaged := range []func(error){nil, func(error) {}} {
			d, err := openMemory(folder, damaged)
			if err != nil {
				t.Fatal(err)
			}
			rows, err := readTable(d, table, -1, 1000)
			if damaged == nil && !errors.Is(err, myisam.ErrNoIndex) || damaged != nil && (err != nil || !slices.Equal(rows, disktest.Rows()[table])) {
				t.Errorf("%s: %d rows of %d, %v", table, len(rows), len(disktest.Rows()[table]), err)
			}
			d.Close()
		}
	}
}

// TestForce reads what is left of a table with a damaged page.
func TestForce(t *testing.T) {
	const name = "f/compact.ibd"
	data := slices.Clone(disktest.Files()[name])
	data[7*16384+3000] ^= 1 // the second of three leaves
	var damaged []error
	d, err := openMemory(disktest.Files().With(name, data), func(err error) { damaged = append(damaged, err) })
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	rows, err := readTable(d, "compact", -1, 1000)
	all := disktest.Rows()["compact"]
	if err != nil || len(damaged) != 1 || !strings.Contains(damaged[0].Error(), "compact.ibd: page 7") || len(rows) < len(all)/3 || len(rows) >= len(all) {
		t.Errorf("%d rows of %d, %v, %v", len(rows), len(all), damaged, err)
	}
	for _, row := range rows {
		if !slices.Contains(all, row) {
			t.Errorf("wrong row %s", row)
		}
	}
}

// TestCopyWithoutRedoLog checks that a directory copied without its redo log is refused if the log had changes that the
// pages lack.
func TestCopyWithoutRedoLog(t *testing.T) {
	for _, later := range []uint64{0, 1} {
		folder := disktest.Folder{}
		for name, data := range disktest.Files() {
			if !strings.HasPrefix(name, "ib_logfile") {
				folder[name] = data
			}
		}
		system := slices.Clone(folder["ibdata1"])
		folder["ibdata1"] = system
		const transactions = 5 // the page that stores the transaction IDs
		page.Stamp(system[transactions*page.Size:][:page.Size], page.FlushLSN(system)+later)
		d, err := openMemory(folder, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer d.Close()
		if _, err = readTable(d, "compact", -1, 1); errors.Is(err, innodb.ErrUnclean) != (later > 0) {
			t.Errorf("%d later: %v", later, err)
		}
	}
}

// A scratched folder simulates a bad sector: every read that includes a certain block of a file fails.
type scratched struct {
	dio.FS
	name  string
	tries int
}

type scratchedFile struct {
	dio.File
	disk *scratched
}

var errScratch = errors.New("input/output error")

func (s *scratched) Open(name string, mode dio.Mode) (dio.File, error) {
	f, err := s.FS.Open(name, mode)
	if err == nil && name == s.name {
		f = &scratchedFile{f, s}
	}
	return f, err
}

func (f *scratchedFile) ReadAt(p []byte, offset int64) (int, error) {
	const bad = 2 * dio.BlockSize
	if offset < bad+dio.BlockSize && offset+int64(len(p)) > bad {
		f.disk.tries++
		return 0, errScratch
	}
	return f.File.ReadAt(p, offset)
}

// TestUnreadableBlock reads a MyISAM table except for one unreadable block.
func TestUnreadableBlock(t *testing.T) {
	for _, table := range []string{"fixed_", "mydynamic"} {
		folder := &scratched{FS: disktest.Files().FS(), name: "f/" + table + ".MYD"}
		damageCount := 0
		d, err := open(folder, "", Options{PoolBytes: 1, Force: true, Damaged: func(error) { damageCount++ }})
		if err != nil {
			t.Fatal(err)
		}
		defer d.Close()
		rows, err := readTable(d, table, -1, 1000)
		all := disktest.Rows()[table]
		if err != nil || damageCount == 0 || len(rows) < len(all)*4/5 || len(rows) == len(all) || folder.tries > 20 {
			t.Errorf("%s: %d rows of %d, %d reports, %d tries, %v", table, len(rows), len(all), damageCount, folder.tries, err)
		}
		for _, row := range rows {
			if !slices.Contains(all, row) {
				t.Errorf("%s: wrong row %s", table, row)
			}
		}
	}
}
