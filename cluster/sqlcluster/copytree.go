package sqlcluster

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/pandabeardb/panda/internal/durable"
)

// copyChunkBytes is how much of a file is copied between two checks for shutdown.
const copyChunkBytes = 64 << 20

// walkTree visits the files and folders that a copy of a data directory needs, starting at the folder `dir` within
// `root`. It follows symbolic links, because large databases are often links. It skips sockets, folders that cannot be
// databases, and entries that a running server removes meanwhile.
func walkTree(root, dir string, visit func(name string, info fs.FileInfo) error) error {
	entries, err := os.ReadDir(filepath.Join(root, dir))
	if err != nil {
		return err
	}
	for _, e := range entries {
		name := filepath.Join(dir, e.Name())
		info, err := os.Stat(filepath.Join(root, name))
		mayDangle := dir == "." && strings.ContainsAny(name, ".-") // a link to a log or a socket, and not to a database
		switch {
		case errors.Is(err, fs.ErrNotExist) && (e.Type()&fs.ModeSymlink == 0 || mayDangle):
			continue
		case err != nil:
		case info.Mode().IsRegular():
			err = visit(name, info)
		case info.IsDir() && e.Name() != "lost+found" && e.Name()[0] != '.':
			if err = visit(name, info); err == nil {
				err = walkTree(root, name, visit)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// copyTree copies a closed data directory durably.
func copyTree(ctx context.Context, source, target string) error {
	if err := durable.MkdirAll(target, folderMode); err != nil {
		return err
	}
	folders := []string{target}
	err := walkTree(source, ".", func(name string, info fs.FileInfo) error {
		to := filepath.Join(target, name)
		if !info.IsDir() {
			return copyFile(ctx, filepath.Join(source, name), to)
		}
		folders = append(folders, to)
		return os.Mkdir(to, folderMode)
	})
	for i := 0; i < len(folders) && err == nil; i++ {
		err = durable.SyncDir(folders[i])
	}
	return err
}

func copyFile(ctx context.Context, source, target string) error {
	in, err := os.Open(source)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(target, os.O_WRONLY|os.O_CREATE|os.O_EXCL, fileMode)
	if err != nil {
		return err
	}
	for err == nil {
		if _, err = io.CopyN(out, in, copyChunkBytes); err == nil {
			err = ctx.Err()
		}
	}
	if errors.Is(err, io.EOF) {
		err = out.Sync()
	}
	return errors.Join(err, out.Close())
}
