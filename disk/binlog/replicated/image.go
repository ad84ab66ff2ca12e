package replicated

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"strings"

	"github.com/pandabeardb/panda/disk/binlog/logfiles"
	"github.com/pandabeardb/panda/disk/dio"
)

// ErrMarked means that an Image cannot be taken now, because DDL is changing the directory.
var ErrMarked = errors.New("a statement is changing the directory's files")

// An Image is a replica's State, binary log and shared files at one index.
type Image struct {
	State State
	Files []ImageFile

	open []dio.File
}

// An ImageFile is a file of an Image. It stays readable after a purge.
type ImageFile struct {
	Name string
	*io.SectionReader
}

// TakeImage returns an Image. It runs the callback `during` while the tables are durable at the Image's index. The
// caller closes the Image.
func (l *Log) TakeImage(during func() error) (*Image, error) {
	im := &Image{}
	err := l.pause(func() error {
		if len(l.Marks()) > 0 {
			return ErrMarked
		}
		im.State = l.state
		im.State.GTIDs = l.binlog.Progress()
		im.State.Index, im.State.End, im.State.Marks, im.State.Results = l.Index(), l.files.End(), nil, l.results.Load()
		if err := errors.Join(l.addBinaryLog(im), l.addSharedFiles(im)); err != nil {
			return err
		}
		return during()
	})
	if err != nil {
		im.Close()
		return nil, err
	}
	return im, nil
}

func (l *Log) addBinaryLog(im *Image) error {
	var index []byte
	files, err := l.files.List()
	if err != nil {
		return err
	}
	for _, info := range files {
		if info.Missing {
			continue
		}
		f, err := l.files.OpenFile(info.Name, dio.ReadOnly)
		if err != nil {
			return err
		}
		im.open, im.Files = append(im.open, f), append(im.Files, ImageFile{info.Name, io.NewSectionReader(f, 0, info.Size)})
		index = append(index, "./"+info.Name+"\n"...)
		if err := l.addChecksums(im, info.Name); err != nil {
			return err
		}
	}
	im.addContent(l.state.Base+".index", index)
	return nil
}

// addChecksums adds the checksums of a log file, if it has any.
func (l *Log) addChecksums(im *Image, file string) error {
	name := logfiles.ChecksumPath(file)
	f, err := l.options.Folder.Open(name, dio.ReadOnly)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	size, err := f.Size()
	im.open, im.Files = append(im.open, f), append(im.Files, ImageFile{name, io.NewSectionReader(f, 0, size)})
	return err
}

func (l *Log) addSharedFiles(im *Image) error {
	all, err := l.options.Folder.List(".")
	for _, info := range all {
		if name := info.Name(); strings.HasPrefix(name, sharedPrefix) && !strings.HasSuffix(name, newSuffix) {
			content, err := readFile(l.options.Folder, name)
			if err != nil {
				return err
			}
			im.addContent(name, content)
		}
	}
	return err
}

func (im *Image) addContent(name string, content []byte) {
	im.Files = append(im.Files, ImageFile{name, io.NewSectionReader(bytes.NewReader(content), 0, int64(len(content)))})
}

// Close closes the files.
func (im *Image) Close() {
	for _, f := range im.open {
		f.Close()
	}
}
