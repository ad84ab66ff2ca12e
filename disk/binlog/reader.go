package binlog

import "github.com/pandabeardb/panda/disk/binlog/logfiles"

// A Reader is like a logfiles.Reader, but verifies and removes the events' checksums.
type Reader struct {
	*logfiles.Reader
	format Format
}

// NewReader starts at the first event of a file. An empty name means the oldest file.
func NewReader(files *logfiles.Set, name string) (*Reader, error) {
	raw, err := files.NewReader(name, logfiles.FirstOffset)
	if err != nil {
		return nil, err
	}
	r := &Reader{Reader: raw}
	r.Next() // learns the format; the caller's first read meets an error again
	if err = r.MoveTo(logfiles.FirstOffset); err != nil {
		r.Close()
		return nil, err
	}
	return r, nil
}

// Next returns the next event. If its checksum is wrong, the error wraps ErrCorrupt.
func (r *Reader) Next() ([]byte, error) {
	first := r.Position().Offset == logfiles.FirstOffset
	event, err := r.Reader.Next()
	if err != nil {
		return nil, err
	}
	if first {
		r.format, _ = ParseFormat(event) // a caller that needs the other fields checks them
		return event, nil
	}
	return r.format.StripChecksum(event)
}
