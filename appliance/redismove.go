package appliance

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/internal/durable"
)

// An open log cannot move, so after CONFIG SET dir it stays in the old directory. BGREWRITEAOF, which moves Redis's
// log, and CONFIG REWRITE, which moves the next start, leave a file in the new directory that names the log. A start
// that finds this file copies the log, and then removes the file.

// movingSuffix ends the name of that file, which otherwise is the name of the log's directory.
const movingSuffix = ".from"

// configuredLogFolder returns where a start with the current parameters would look for the log.
func (p *redisPart) configuredLogFolder() string {
	set := p.config.Redis.Settings
	return filepath.Join(set.Text("dir"), set.Text("appenddirname"))
}

// holdsLog reports whether a directory has panda's log or Redis's append-only files.
func (p *redisPart) holdsLog(folder string) bool {
	return isThere(filepath.Join(folder, keyspaceFile)) || isThere(filepath.Join(folder, manifestName(p.config)))
}

// prepareMove makes a start in the current dir find the log.
func (p *redisPart) prepareMove() error {
	c := p.config
	if !c.AsRedis || !c.Persist.On() || !c.Redis.Settings.On("appendonly") {
		return nil
	}
	p.filesMu.Lock()
	defer p.filesMu.Unlock()
	next := p.configuredLogFolder()
	switch {
	case next == c.Persist.Folder || isSameFile(next, c.Persist.Folder):
		return nil
	case p.holdsLog(next):
		return fmt.Errorf("the log cannot move to %s, which holds another log; remove that directory, or set dir back", next)
	}
	p.log.Warn("[redis] the log stays in its directory until the next start in the new dir; do not remove it before then", "log", c.Persist.Folder)
	return writeFileDurably(next+movingSuffix, c.Persist.Folder)
}

// finishMove fetches the log that prepareMove has named, if any. It may be repeated after a crash.
func (p *redisPart) finishMove() error {
	folder, dump := p.config.Persist.Folder, p.config.Redis.Settings.Text("dbfilename")
	note := folder + movingSuffix
	text, err := os.ReadFile(note)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	old := string(text)
	switch {
	case err != nil:
	case isThere(filepath.Join(folder, manifestName(p.config))): // Redis has used the directory since
	case isThere(filepath.Join(old, keyspaceFile)) && !isSameFile(old, folder):
		err = p.copyLog(old, folder)
	case !p.holdsLog(folder): // otherwise the operator has moved it
		err = fmt.Errorf("it is missing; put it into %s, or remove %s to start without it", folder, note)
	}
	if err == nil && isThere(dump) && isKnownDumpAt(folder, dump, relativeDumpPath(old, dump)) {
		err = addKnownDump(folder, dump)
	}
	if err == nil {
		err = removeDurably(note)
	}
	if err != nil {
		return fmt.Errorf("%w: the log was in %s before dir changed: %w", ErrPersist, old, err)
	}
	return nil
}

// copyLog copies a log that no node is using. The copy gets its name when it is complete.
func (p *redisPart) copyLog(from, to string) error {
	lock, err := lockLog(from)
	if err != nil {
		return err
	}
	defer lock.Close()
	staging := to + ".staging"
	if err := os.RemoveAll(staging); err != nil {
		return err
	}
	if err := copyFolder(from, staging); err != nil {
		return errors.Join(err, os.RemoveAll(staging))
	}
	if isThere(to) {
		if err := p.retireLog(to); err != nil {
			return err
		}
	}
	p.log.Warn("[redis] copying the log to the new dir; the original is not used after this start", "from", from, "to", to)
	return durable.Rename(staging, to)
}

func lockLog(folder string) (io.Closer, error) {
	disk, err := dio.Folder(folder)
	if err != nil {
		return nil, err
	}
	return disk.Lock("LOCK")
}

// retireLog renames an outdated log, so that no start loads it. It returns dio.ErrInUse if a node is using the log.
func (p *redisPart) retireLog(name string) error {
	if isThere(filepath.Join(name, keyspaceFile)) {
		lock, err := lockLog(name)
		if err != nil {
			return err
		}
		defer lock.Close()
	}
	aside := unused(name + ".before")
	p.log.Warn("[redis] setting an outdated log aside", "log", aside)
	return durable.Rename(name, aside)
}

// retireEarlierLogs is for a server without a log. After CONFIG SET appendonly yes, it renames the logs of earlier runs,
// which the next start would prefer to the dump.
func (p *redisPart) retireEarlierLogs() error {
	set := p.config.Redis.Settings
	if !set.On("appendonly") {
		return nil
	}
	if folder := p.configuredLogFolder(); p.holdsLog(folder) {
		if err := p.retireLog(folder); err != nil && !errors.Is(err, dio.ErrInUse) { // a log in use is another server's
			return err
		}
	}
	if file := filepath.Join(set.Text("dir"), set.Text("appendfilename")); isThere(file) {
		return p.retireLog(file)
	}
	return nil
}

// copyFolder durably copies the files of a directory that has no subdirectories of interest.
func copyFolder(from, to string) error {
	entries, err := os.ReadDir(from)
	if err == nil {
		_, err = dio.Folder(to)
	}
	for _, e := range entries {
		if err == nil && !e.IsDir() {
			err = copyFile(filepath.Join(from, e.Name()), filepath.Join(to, e.Name()))
		}
	}
	return errors.Join(err, durable.SyncDir(to))
}

func copyFile(from, to string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	info, err := in.Stat()
	if err != nil {
		return err
	}
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, info.Mode().Perm())
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Sync(), out.Close())
}
