package backup

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/internal/durable"
)

// FormatVersion is the newest version that Open reads. Take writes the oldest version whose readers cannot misuse the
// backup: a reader of version 1 would omit the spread shards, and one of version 2 would restore outdated data as exact.
const FormatVersion = 3

const (
	manifestName   = "BACKUP"
	manifestHeader = "panda backup\nversion %d\nsha256 %s\n"
	keysDir        = "keys"
	tablesDir      = "mysql"

	// Permissions are restrictive, because a backup holds every password hash and all data.
	dirMode  = 0o700
	fileMode = 0o600
)

// A Manifest describes a backup.
type Manifest struct {
	Release string    `json:"release"` // of the node
	Time    time.Time `json:"time"`
	Keys    *Keys     `json:"keys,omitempty"`
	Tables  *Tables   `json:"tables,omitempty"` // in a cluster, the home shard

	Layout *topology.Layout `json:"layout,omitempty"` // nil: no databases are spread
	Shards []ShardTables    `json:"shards,omitempty"`
	// LayoutPath is where the node keeps the cluster's present layout. It is empty outside of a cluster.
	LayoutPath string `json:"layout_path,omitempty"`
}

// Keys describes the keys of a backup.
type Keys struct {
	Nodes     []NodeKeys `json:"nodes"`
	Functions [][]byte   `json:"functions,omitempty"` // Redis's libraries
	Users     []string   `json:"users,omitempty"`     // Redis's users, as the lines of an ACL file
	// Logins names the protocols whose clients had to log in.
	Logins []string `json:"logins,omitempty"`
}

// NodeKeys describes the keys that one node owned.
type NodeKeys struct {
	Node       route.NodeID `json:"node"`
	Scanned    int64        `json:"scanned"` // the number of keys scanned; inexact if keys changed during the scan
	LimitBytes int64        `json:"limit_bytes"`
	Databases  []uint16     `json:"databases,omitempty"` // element i is the number that the records use for client database i; databases beyond the list keep their numbers
	Highest    int          `json:"highest_database"`    // the highest client database that has records
	Containers bool         `json:"containers"`          // some keys are hashes, lists, sets or streams
	Files      []File       `json:"files"`
	// CacheMarks is slab.Store.CacheMarks, if memcache's separate keys were flushed during the backup. Such a flush is
	// not in the stream of effects.
	CacheMarks []uint64 `json:"cache_marks,omitempty"`
	// Unconfirmed means that the node reached no majority of the voters, so it may no longer have been the owner.
	Unconfirmed bool `json:"unconfirmed,omitempty"`
}

// doubt returns the reason why the keys may be outdated, or "".
func (k *Keys) doubt() string {
	if k != nil {
		if i := slices.IndexFunc(k.Nodes, func(n NodeKeys) bool { return n.Unconfirmed }); i >= 0 {
			return fmt.Sprintf("node %d reached no majority of the voters during the backup; if another node had taken over, the backup lacks that node's writes", k.Nodes[i].Node)
		}
	}
	return ""
}

// tablesDoubt returns the reason why the tables may be outdated, or "".
func (m *Manifest) tablesDoubt() string {
	for _, s := range m.allShards() {
		if s.Stale {
			return fmt.Sprintf("the replica of shard %d could not catch up with a majority during the backup, so the backup may lack commits", s.Shard)
		}
	}
	return ""
}

// Warnings describes the parts of the backup that may be outdated.
func (m *Manifest) Warnings() (list []string) {
	if reason := m.Keys.doubt(); reason != "" {
		list = append(list, "WARNING: "+reason+". A restore of its keys needs --allow-inexact")
	}
	if reason := m.tablesDoubt(); reason != "" {
		list = append(list, "WARNING: "+reason+". A restore of its tables needs --allow-inexact")
	}
	return list
}

// Tables describes the MySQL data directory of a backup.
type Tables struct {
	mysqld.SnapshotState
	Files []File `json:"files"`
}

// A File is a file of a backup, or a directory if its name ends in a slash.
type File struct {
	Name   string `json:"name"`
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256,omitempty"`
}

func (f *File) isDir() bool { return strings.HasSuffix(f.Name, "/") }

func (k *Keys) files() (list []File) {
	if k == nil {
		return nil
	}
	for _, n := range k.Nodes {
		list = append(list, n.Files...)
	}
	return list
}

func (t *Tables) files() []File {
	if t == nil {
		return nil
	}
	return t.Files
}

// Files lists all files and directories.
func (m *Manifest) Files() []File {
	return slices.Concat(m.Keys.files(), m.Tables.files(), m.ShardFiles())
}

// ShardFiles lists the files and directories of the spread shards.
func (m *Manifest) ShardFiles() (list []File) {
	for _, s := range m.Shards {
		list = append(list, s.Files...)
	}
	return list
}

func (m *Manifest) version() int {
	switch {
	case len(m.Warnings()) > 0:
		return FormatVersion
	case m.Layout != nil:
		return 2
	}
	return 1
}

// Size returns the total size of files.
func Size(files []File) (bytes int64) {
	for _, f := range files {
		bytes += f.Size
	}
	return bytes
}

func (m *Manifest) write(dir string) error {
	body, err := json.MarshalIndent(m, "", " ")
	if err != nil {
		return err
	}
	body = append(body, '\n')
	sum := sha256.Sum256(body)
	return durable.WriteFile(filepath.Join(dir, manifestName), append(fmt.Appendf(nil, manifestHeader, m.version(), hex.EncodeToString(sum[:])), body...), fileMode)
}

// A Backup is a directory whose manifest is intact.
type Backup struct {
	Dir string
	Manifest
}

// Open reads a backup's manifest. It does not check the other files.
func Open(dir string) (*Backup, error) {
	name := filepath.Join(dir, manifestName)
	text, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, missingManifest(dir)
	} else if err != nil {
		return nil, err
	}
	var version int
	var want string
	if n, _ := fmt.Sscanf(string(text), manifestHeader, &version, &want); n >= 1 && version > FormatVersion {
		return nil, fmt.Errorf("%s has the format version %d, and this panda reads up to %d; use the panda that wrote it", dir, version, FormatVersion)
	}
	body, intact := bytes.CutPrefix(text, fmt.Appendf(nil, manifestHeader, version, want))
	b := &Backup{Dir: dir}
	if sum := sha256.Sum256(body); !intact || hex.EncodeToString(sum[:]) != want || json.Unmarshal(body, &b.Manifest) != nil || version != b.version() {
		return nil, fmt.Errorf("%s is damaged: its checksum is wrong", name)
	}
	folders := map[string][]File{keysDir: b.Keys.files(), tablesDir: b.Tables.files()}
	for _, s := range b.Shards {
		folders[folderOfShard(s.Shard)] = append(folders[folderOfShard(s.Shard)], s.Files...)
	}
	for prefix, files := range folders {
		for _, f := range files {
			if rest, ok := strings.CutPrefix(f.Name, prefix+"/"); !ok || !filepath.IsLocal(rest) {
				return nil, fmt.Errorf("%s is damaged: it lists the file %q", name, f.Name)
			}
		}
	}
	return b, nil
}

func missingManifest(dir string) error {
	if _, err := os.Stat(dir); err != nil {
		return err
	}
	if exists(filepath.Join(dir, tablesPart)) && exists(filepath.Join(dir, keysPart)) {
		return fmt.Errorf("%s is an archive that lacks the file %s; to recreate that file, copy the data folder's %s to that name", dir, archiveName, OwnerFile)
	}
	if isUnfinished(dir) {
		return fmt.Errorf("%s is an incomplete backup: it lacks the file %s, which is written last", dir, manifestName)
	}
	return fmt.Errorf("%s is not a backup: it lacks the file %s", dir, manifestName)
}

// isUnfinished reports whether a directory contains the entries that Take creates first.
func isUnfinished(dir string) bool {
	info, err := os.Stat(filepath.Join(dir, keysDir))
	return err == nil && info.IsDir()
}

// Progress reports the progress of an operation. Any goroutine may read it.
type Progress struct {
	activity    atomic.Pointer[string]
	Done, Total atomic.Int64 // bytes; Total is an estimate, and 0 if unknown
}

// Activity says what is being done, or is "" before the start.
func (p *Progress) Activity() string {
	if a := p.activity.Load(); a != nil {
		return *a
	}
	return ""
}

func (p *Progress) begin(activity string, total int64) {
	p.Done.Store(0)
	p.Total.Store(total)
	p.activity.Store(&activity)
}

// Verify checks every file's size and checksum, and the checksums of InnoDB's pages. The error names each file that is
// missing or damaged.
func (b *Backup) Verify(ctx context.Context, p *Progress) error {
	p.begin("verifying", Size(b.Files()))
	all, buffer := []error{b.verifyFiles(ctx, b.Keys.files(), p)}, make([]byte, copyBytes)
	for _, s := range b.allShards() {
		pages := s.checkPages(b.Dir)
		for _, f := range s.Files {
			if !f.isDir() && ctx.Err() == nil { // directories need no check: a restore creates them from the manifest
				check := pages.file(f)
				all = append(all, cmp.Or(b.copyFile(ctx, check, f, buffer, p), check.damage(b.Dir)))
			}
		}
	}
	return cmp.Or(ctx.Err(), errors.Join(all...))
}

func (b *Backup) verify(ctx context.Context, files []File, p *Progress) error {
	p.begin("verifying", Size(files))
	return b.verifyFiles(ctx, files, p)
}

func (b *Backup) verifyFiles(ctx context.Context, files []File, p *Progress) error {
	var all []error
	buffer := make([]byte, copyBytes)
	for _, f := range files {
		all = append(all, b.copyFile(ctx, io.Discard, f, buffer, p))
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return errors.Join(all...)
}

const copyBytes = 1 << 20

// copyFile writes a file to w, and then fails if the file does not match the manifest.
func (b *Backup) copyFile(ctx context.Context, w io.Writer, f File, buffer []byte, p *Progress) error {
	name := filepath.Join(b.Dir, f.Name)
	file, err := os.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s is missing", name)
	} else if err != nil {
		return err
	}
	defer file.Close()
	if info, err := file.Stat(); err != nil {
		return err
	} else if info.Size() != f.Size {
		return fmt.Errorf("%s is damaged: it has %d bytes instead of %d", name, info.Size(), f.Size)
	}
	sum := sha256.New()
	for ctx.Err() == nil {
		n, err := io.ReadFull(file, buffer) // whole pages
		if err == io.EOF {
			if hex.EncodeToString(sum.Sum(nil)) != f.SHA256 {
				return fmt.Errorf("%s is damaged: its checksum is wrong", name)
			}
			return nil
		} else if err != nil && err != io.ErrUnexpectedEOF {
			return err
		}
		sum.Write(buffer[:n])
		if _, err := w.Write(buffer[:n]); err != nil {
			return err
		}
		p.Done.Add(int64(n))
	}
	return ctx.Err()
}
