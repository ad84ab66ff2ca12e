package sqlshard

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"strings"
	"syscall"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/binlog/replicated"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/dio"
)

const (
	copyBufferBytes = 1 << 20
	// copySyncBytes bounds the target's unsynced data, so that writing it back does not stall the node's other logs.
	copySyncBytes = 16 << 20
	// headerBytesMax is enough for the names of a million files.
	headerBytesMax = 256 << 20

	// A source waits up to snapshotWaitMax for DDL, a backup or another copy. That is shorter than the time that the
	// target waits for the source.
	snapshotWaitMax    = time.Minute
	snapshotRetryPause = 20 * time.Millisecond
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

type copyHeader struct {
	State replicated.State
	Files []datadir.SnapshotFile // a name that ends in a slash is a database
}

// WriteCopy implements consensus.StateMachine.
func (m *machine) WriteCopy(ctx context.Context, stream io.ReadWriter) error {
	in := m.acquire()
	if in == nil {
		return errClosed
	}
	defer in.users.Done()
	if m.merges.Load() { // a replica made from this copy would dispute the remaining entries
		return errMerging
	}
	if in.badTable.Load() { // the copy could displace the last replica that has the table
		return errBadTable
	}
	err := m.writeCopy(ctx, in, stream)
	if datadir.IsDamage(err) {
		in.badPage.Store(true)
	}
	return err
}

// checkCopyable reads all files in the same way as a copy does. It changes nothing, even if it finds damage.
func (m *machine) checkCopyable(ctx context.Context) error {
	in := m.acquire()
	if in == nil {
		return errClosed
	}
	defer in.users.Done()
	return m.writeCopy(ctx, in, io.Discard)
}

func (m *machine) writeCopy(ctx context.Context, in *instance, stream io.Writer) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(in.closing, cancel)()
	if err := in.replica.CheckOpenTables(); err != nil {
		return fmt.Errorf("%w; if this persists, run `panda cluster slots --check`", err)
	}
	image, snapshot, err := in.takeSnapshot(ctx)
	if err != nil {
		return err
	}
	defer image.Close()
	defer snapshot.Close()
	header := copyHeader{State: image.State, Files: snapshot.Files()}
	for _, f := range image.Files {
		header.Files = append(header.Files, datadir.SnapshotFile{Name: f.Name, Size: f.Size()})
	}
	text, err := json.Marshal(header)
	if err != nil {
		return err
	}
	w := &copyWriter{ctx: ctx, stream: stream}
	if _, err = w.Write(append(binary.LittleEndian.AppendUint32(nil, uint32(len(text))), text...)); err != nil {
		return err
	}
	err = snapshot.CopyChecked(func(data []byte) error {
		_, err := w.Write(data)
		return err
	})
	buffer := make([]byte, copyBufferBytes)
	for i := 0; i < len(image.Files) && err == nil; i++ {
		var n int64
		if n, err = io.CopyBuffer(w, image.Files[i], buffer); err == nil && n < image.Files[i].Size() {
			err = fmt.Errorf("%s: %w", image.Files[i].Name, io.ErrUnexpectedEOF)
		}
	}
	if err == nil && !m.usable.Load() {
		err = errClosed
	}
	if err == nil {
		_, err = w.Write(binary.LittleEndian.AppendUint32(nil, w.sum))
	}
	return err
}

// takeSnapshot returns the binary log and the tables, both as of the same log index.
func (in *instance) takeSnapshot(ctx context.Context) (image *replicated.Image, snapshot *datadir.Snapshot, err error) {
	for deadline := time.Now().Add(snapshotWaitMax); ; {
		image, err = in.replica.Log().TakeImage(func() (err error) {
			snapshot, err = in.dir.Snapshot()
			return err
		})
		if !errors.Is(err, replicated.ErrMarked) && !errors.Is(err, datadir.ErrSnapshotOpen) || time.Now().After(deadline) {
			return image, snapshot, err
		}
		select {
		case <-ctx.Done():
			return nil, nil, ctx.Err()
		case <-time.After(snapshotRetryPause):
		}
	}
}

// A copyWriter computes the checksum of what it writes.
type copyWriter struct {
	ctx    context.Context
	stream io.Writer
	sum    uint32
}

func (w *copyWriter) Write(data []byte) (int, error) {
	if err := w.ctx.Err(); err != nil {
		return 0, err
	}
	w.sum = crc32.Update(w.sum, castagnoli, data)
	return w.stream.Write(data)
}

// InstallCopy implements consensus.StateMachine. The old directory stays as it is until the copy is complete. Then the
// old directory is deleted if it was merely behind the log, and is set aside otherwise.
func (m *machine) InstallCopy(_ context.Context, from route.NodeID, stream io.ReadWriter) error {
	storage := m.options.Storage
	err := receiveCopy(storage, stream)
	m.opening.Lock()
	defer m.opening.Unlock()
	if err == nil {
		err = m.checkSource(from)
	}
	if err != nil {
		return errors.Join(err, storage.DiscardCopy())
	}
	keep := !m.usable.Swap(false) && hasFiles(storage.Data())
	if err := m.closeDirectory(); err != nil {
		m.options.Log.Warn("[mysql] the replica's old directory was not closed cleanly; a copy is replacing it", "error", err)
	}
	if err := storage.InstallCopy(keep); err != nil {
		return err
	}
	if m.ordered.Store(nil); keep {
		m.options.Log.Warn("[mysql] a copy has replaced the replica's directory; the old directory was set aside", "in", m.options.Folder)
	}
	return m.openLocked("")
}

// receiveCopy stores a copy from a stream. It writes the state file last, because that file marks the copy as complete.
func receiveCopy(storage Storage, stream io.Reader) error {
	sum := crc32.New(castagnoli)
	r := io.TeeReader(bufio.NewReader(stream), sum)
	header, err := readCopyHeader(r)
	if err != nil {
		return err
	}
	folder, err := storage.BeginCopy()
	if err == nil {
		err = checkRoom(folder, header.Files)
	}
	if err == nil {
		err = receiveFiles(folder, header.Files, r)
	}
	if err != nil {
		return err
	}
	want, trailer := sum.Sum32(), make([]byte, crc32.Size)
	if _, err = io.ReadFull(r, trailer); err != nil {
		return err
	}
	if binary.LittleEndian.Uint32(trailer) != want {
		return errors.New("the copy has a wrong checksum")
	}
	header.State.Copied = header.State.Index
	return header.State.Write(folder)
}

// checkRoom refuses a copy that does not fit on the disk. Otherwise each retry would fill the disk, which the node's
// other replicas share.
func checkRoom(folder dio.FS, files []datadir.SnapshotFile) error {
	var needed int64
	for _, f := range files {
		needed += f.Size
	}
	if free, _, err := folder.Space(); err == nil && free < needed {
		return fmt.Errorf("a copy needs %d MB in addition to the current directory: %w", needed>>20, syscall.ENOSPC)
	}
	return nil
}

func readCopyHeader(r io.Reader) (h copyHeader, err error) {
	var size uint32
	if err = binary.Read(r, binary.LittleEndian, &size); err != nil {
		return h, err
	}
	text, err := io.ReadAll(io.LimitReader(r, int64(min(size, headerBytesMax))))
	if err == nil {
		err = json.Unmarshal(text, &h)
	}
	for _, f := range h.Files {
		if name := strings.TrimSuffix(f.Name, "/"); !fs.ValidPath(name) || strings.Count(f.Name, "/") > 1 || name == datadir.ReplicaFile || f.Size < 0 {
			return h, fmt.Errorf("a copy contains the invalid file name %q", f.Name)
		}
	}
	return h, err
}

func receiveFiles(folder dio.FS, files []datadir.SnapshotFile, r io.Reader) (err error) {
	dirs, buffer := []string{"."}, make([]byte, copyBufferBytes)
	for _, f := range files {
		if dir, ok := strings.CutSuffix(f.Name, "/"); ok {
			dirs, err = append(dirs, dir), folder.MakeFolder(dir)
		} else {
			err = receiveFile(folder, f, r, buffer)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", f.Name, err)
		}
	}
	for _, dir := range dirs {
		err = errors.Join(err, folder.SyncFolder(dir))
	}
	return err
}

func receiveFile(folder dio.FS, info datadir.SnapshotFile, r io.Reader, buffer []byte) error {
	f, err := folder.Open(info.Name, dio.New)
	if err != nil {
		return err
	}
	if info.Size > 0 {
		err = f.Allocate(0, info.Size)
	}
	for at := int64(0); at < info.Size && err == nil; {
		data := buffer[:min(int64(len(buffer)), info.Size-at)]
		if _, err = io.ReadFull(r, data); err == nil && bytes.Count(data, []byte{0}) < len(data) { // new files are mostly zeros
			_, err = f.WriteAt(data, at)
		}
		if at += int64(len(data)); err == nil && (at%copySyncBytes == 0 || at == info.Size) {
			err = f.Sync()
		}
	}
	return errors.Join(err, f.Close())
}
