package tablespace

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io/fs"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/redo"
)

// Versions up to 0.9.0 had no undo logs. They wrote the pages of a large commit to a separate file, invalidated both
// checkpoints of the log as the commit point, and then wrote the pages in place. After a crash of such a version, the
// file is applied only if the log has no checkpoint.
//
//	0     8  magic         16    4  page count
//	8     8  LSN           20    4  checksum of all that follows
//	4096     the log's previous header blocks
//	8192     the pages, with their LSNs and checksums
const (
	LargeName  = "panda-commit"
	largeMagic = 0x70616e64612d3031
	largeHeads = dio.BlockSize
	largePages = 2 * dio.BlockSize
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// RecoverLarge completes or discards a large commit that a crash interrupted.
func RecoverLarge(folder dio.FS, names []string) error {
	f, err := folder.Open(LargeName, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	fenced, err := redo.Fenced(folder)
	if err == nil && fenced {
		err = finishLarge(folder, names, f)
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	return errors.Join(folder.Remove(LargeName), folder.SyncFolder("."))
}

var errLarge = errors.New("a large commit was under way, and " + LargeName + " is damaged")

func finishLarge(folder dio.FS, names []string, f dio.File) error {
	head := make([]byte, largePages)
	if _, err := f.ReadAt(head, 0); err != nil {
		return err
	}
	count := int64(binary.BigEndian.Uint32(head[16:]))
	size, err := f.Size()
	if err != nil || binary.BigEndian.Uint64(head) != largeMagic || size < largePages+count*page.Size {
		return errors.Join(errLarge, err)
	}
	sum := crc32.Checksum(head[largeHeads:], castagnoli)
	p := dio.Aligned(page.Size)
	for i := range count {
		if _, err = f.ReadAt(p, largePages+i*page.Size); err != nil {
			return err
		}
		sum = crc32.Update(sum, castagnoli, p)
	}
	if sum != binary.BigEndian.Uint32(head[20:]) {
		return errLarge
	}
	r := recovery{folder: folder, spaces: map[uint32]*Files{}, names: map[uint32]string{}}
	defer r.close()
	if r.system, err = OpenFiles(folder, names, 0); err != nil {
		return err
	}
	r.spaces[0] = r.system
	for i := range count {
		if _, err = f.ReadAt(p, largePages+i*page.Size); err != nil {
			return err
		}
		files, err := r.space(page.Space(p))
		if err == nil && files != nil {
			err = files.Write(page.Number(p), p)
		}
		if err != nil {
			return err
		}
	}
	for _, files := range r.spaces {
		err = errors.Join(err, files.Sync())
	}
	if err != nil {
		return err
	}
	return redo.Unfence(folder, head[largeHeads:largeHeads+page.LogHead])
}
