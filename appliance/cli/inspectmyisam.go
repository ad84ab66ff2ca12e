package cli

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/myisam"
)

// inspectMyISAM shows a table's rows and keys, or the bytes at an offset.
func inspectMyISAM(f *mysqlFile, l *damageLister) error {
	folder, err := datadir.Folder(f.folder)
	if err != nil {
		return err
	}
	if f.place >= 0 {
		return inspectBytes(folder, f, l)
	}
	if f.failed != nil {
		return fmt.Errorf("the table's definition must be in the same folder: %w", f.failed)
	}
	table := *f.table
	table.Path = strings.TrimSuffix(f.name, filepath.Ext(f.name))
	c, err := myisam.Open(folder, myisam.Options{}).Check(&table, l.damaged)
	if err != nil {
		return err
	}
	s := &c.Header.State
	l.print(map[string]any{"type": "table", "rows": c.Rows, "deleted": c.Free, "deleted_bytes": c.FreeBytes, "further_parts": c.Parts, "data_bytes": s.DataBytes, "index_bytes": s.IndexBytes},
		"%d rows, %d deleted blocks with %d bytes, %d fragments of split rows; %d bytes of data, %d of keys", c.Rows, c.Free, c.FreeBytes, c.Parts, s.DataBytes, s.IndexBytes)
	for i, k := range c.Keys {
		if k.Skipped {
			l.print(map[string]any{"type": "key", "name": k.Name, "skipped": true}, "key %s: not checked, because it is disabled, full-text or spatial", k.Name)
			continue
		}
		fill := int64(0)
		if k.Pages > 0 {
			fill = 100 * k.Used / (k.Pages * int64(c.Header.Keys[i].BlockBytes))
		}
		l.print(map[string]any{"type": "key", "name": k.Name, "keys": k.Keys, "pages": k.Pages, "levels": k.Levels, "fill_percent": fill, "root": s.Roots[i]},
			"key %s: %d keys on %d levels, %d pages, %d %% full, root at %d", k.Name, k.Keys, k.Levels, k.Pages, fill, s.Roots[i])
	}
	return nil
}

const bytesShown = 1024 // the size of a key page

func inspectBytes(folder dio.FS, f *mysqlFile, l *damageLister) error {
	file, err := folder.Open(f.name, dio.ReadOnly)
	if err != nil {
		return err
	}
	defer file.Close()
	data := make([]byte, bytesShown)
	n, err := file.ReadAt(data, f.place)
	if n == 0 {
		return fmt.Errorf("%s, offset %d: %w", f.name, f.place, err)
	}
	l.hex(f.place, data[:n], "")
	return nil
}

// inspectRedo shows an InnoDB redo log file.
func inspectRedo(f *mysqlFile, l *damageLister) error {
	folder, err := datadir.Folder(f.folder)
	if err != nil {
		return err
	}
	file, err := folder.Open(f.name, dio.ReadOnly)
	if err != nil {
		return err
	}
	defer file.Close()
	if f.place >= 0 {
		block := make([]byte, page.LogBlock)
		if _, err := file.ReadAt(block, f.place*page.LogBlock); err != nil {
			return fmt.Errorf("%s, block %d: %w", f.name, f.place, err)
		}
		at := 0
		for _, n := range page.LogNotes(block, f.place) {
			l.hex(f.place*page.LogBlock+int64(n.At), block[n.At:n.At+n.Size], n.Text)
			at = n.At + n.Size
		}
		l.hex(f.place*page.LogBlock+int64(at), block[at:], "")
		return nil
	}
	head := make([]byte, page.LogHead)
	if _, err := file.ReadAt(head, 0); err != nil {
		return err
	}
	for _, at := range page.CheckpointOffsets {
		if c, ok := page.ParseCheckpoint(head[at:]); ok {
			l.print(map[string]any{"type": "checkpoint", "number": c.Number, "lsn": c.LSN, "offset": c.Offset}, "checkpoint %d: LSN %d, at offset %d in the log files", c.Number, c.LSN, c.Offset)
		} else if at == page.CheckpointOffsets[0] && strings.HasSuffix(f.name, "0") {
			l.damaged(fmt.Errorf("%s: the checkpoint at %d has a wrong checksum", f.name, at))
		}
	}
	return inspectBlocks(file, l)
}

// inspectBlocks finds runs of consecutive blocks.
func inspectBlocks(file dio.File, l *damageLister) error {
	size, err := file.Size()
	if err != nil {
		return err
	}
	var first, last, count int64
	var number uint32
	used := false
	show := func() {
		if count > 0 {
			used = true
			l.print(map[string]any{"type": "blocks", "first": first, "last": last, "number": number, "count": count}, "blocks %d to %d: the last has number %d", first, last, number)
		}
		count = 0
	}
	buffer := make([]byte, 2048*page.LogBlock)
	for at := int64(page.LogHead); at < size; at += int64(len(buffer)) {
		n, err := file.ReadAt(buffer, at)
		if n == 0 {
			return err
		}
		for i := 0; i+page.LogBlock <= n; i += page.LogBlock {
			block := (at + int64(i)) / page.LogBlock
			h, ok := page.ParseLogBlock(buffer[i:])
			if !ok || h.Number == 0 {
				show()
				continue
			}
			if count > 0 && h.Number != number+1 {
				show()
			}
			if count == 0 {
				first = block
			}
			last, number = block, h.Number
			count++
		}
	}
	show()
	if !used {
		l.print(map[string]any{"type": "unused"}, "no blocks: the file was never used, or is not an InnoDB log file")
	}
	return nil
}
