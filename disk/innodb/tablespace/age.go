package tablespace

import (
	"fmt"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// CheckSystemSize fails if the files of the system tablespace have fewer pages than its header says. New pages would
// otherwise go to the wrong file. Files grow before the header does, so the check holds after a crash too.
func CheckSystemSize(folder dio.FS, names []string) error {
	system, err := OpenFiles(folder, names, dio.ReadOnly)
	if err != nil {
		return err
	}
	defer system.Close()
	p := dio.Aligned(page.Size)
	if _, err = system.ReadVec([][]byte{p}, 0); err != nil || !system.isIntact(0, p) { // recovery repairs or reports a torn page
		return err
	}
	size, err := system.Size()
	if want := int64(page.ParseSpace(p).Pages) * page.Size; err == nil && size < want {
		err = fmt.Errorf("%s is cut short, or a further ibdata file is missing: the system tablespace has %d of its %d bytes; "+
			"put the latest version of all its files into the data directory, or restore a backup", names[len(names)-1], size, want)
	}
	return err
}

// checkAges fails if the system tablespace and the redo log do not belong together, because one is an older copy. The
// parameter `flushed` is the tablespace's flush LSN, and the log has the changes from `checkpoint` to `end`.
func checkAges(system *Files, flushed, checkpoint, end uint64) error {
	p := dio.Aligned(page.Size)
	lsnOf := func(no uint32) (uint64, error) {
		_, err := system.ReadVec([][]byte{p}, int64(no)*page.Size)
		return page.LSN(p), err
	}
	if _, err := lsnOf(0); err == nil && flushed > end && !system.isIntact(0, p) {
		return fmt.Errorf("ibdata1: page 0: %w", errTorn)
	}
	// The first transaction after a start changes this page, and no page is written before its redo is durable.
	newest, err := lsnOf(TrxSystemPage)
	if err != nil {
		return err
	}
	if system.isIntact(TrxSystemPage, p) && newest > end || flushed > end {
		return fmt.Errorf("%w: it ends at LSN %d, and ibdata1 has reached %d; put back the latest version of all ib_logfile* files, or restore a backup. "+
			"If the server shut down cleanly, remove those files instead. If they are lost, `panda export --force` reads what is left", ErrOldLog, end, max(newest, flushed))
	}
	// MySQL begins a new log in the block after the flush LSN. A later checkpoint means that changes were flushed, and a
	// flush leaves a newer page in the system tablespace, at least in its doublewrite buffer.
	newLog := (flushed+page.LogBlock-1)/page.LogBlock*page.LogBlock + page.LogBlockStart
	if checkpoint <= flushed || checkpoint == newLog {
		return nil
	}
	for no := uint32(0); newest <= flushed && err == nil; no++ {
		if !system.has(no) {
			return fmt.Errorf("%w: it was closed at LSN %d, and the log's checkpoint is at %d; put back the latest version of ibdata1, or restore a backup. "+
				"`panda export --force` saves the readable rows", ErrOldSystemSpace, flushed, checkpoint)
		}
		newest, err = lsnOf(no)
	}
	return err
}
