package cli

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/internal/durable"
)

// partEnd is the suffix of an incomplete file: one that is still being written, or whose export has failed.
const partEnd = ".part"

// toFolder writes one file per part, several in parallel.
func (e *exporter) toFolder(folder string) error {
	if err := durable.MkdirAll(folder, 0o750); err != nil {
		return err
	}
	var (
		wait  sync.WaitGroup
		mu    sync.Mutex
		err   = e.broken
		next  atomic.Int64
		full  atomic.Bool // nothing can be written any more
		files = e.fileNames()
		total = int64(len(files))
	)
	for range min(total, int64(runtime.GOMAXPROCS(0))) {
		wait.Add(1)
		go func() {
			defer wait.Done()
			for i := next.Add(1) - 1; i < total && !full.Load(); i = next.Add(1) - 1 {
				unread, unwritten := e.toFile(filepath.Join(folder, files[i]), e.parts[i].write)
				mu.Lock()
				err = errors.Join(err, unread, unwritten)
				mu.Unlock()
				if unwritten != nil {
					full.Store(true)
				}
			}
		}()
	}
	wait.Wait()
	return err
}

func (e *exporter) toFile(name string, write func(*exportStream) error) (unread, unwritten error) {
	f, err := os.Create(name + partEnd)
	if err != nil {
		return nil, err
	}
	out := e.stream(f)
	unread = write(out)
	unwritten = cmp.Or(out.Flush(), f.Sync(), f.Close())
	if unread == nil && unwritten == nil {
		unwritten = durable.Rename(name+partEnd, name)
	}
	return unread, unwritten
}

// fileNameMax leaves room for suffixes within the limit of 255 bytes.
const fileNameMax = 240

// fileNames gives each part a unique file name, even on a case-insensitive file system.
func (e *exporter) fileNames() (names []string) {
	taken := map[string]bool{}
	for _, p := range e.parts {
		base := strings.Map(func(r rune) rune {
			if r == '/' || r == '\\' || r < ' ' {
				return '_'
			}
			return r
		}, p.file)
		base = strings.ToValidUTF8(base[:min(len(base), fileNameMax)], "")
		name := base
		for n := 2; taken[strings.ToLower(name)]; n++ {
			name = fmt.Sprintf("%s~%d", base, n)
		}
		taken[strings.ToLower(name)] = true
		names = append(names, name+"."+e.o.format)
	}
	return names
}
