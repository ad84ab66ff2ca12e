package sql

import (
	"errors"
	"io"
	"iter"
	"os"
	"path/filepath"
	"strings"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/dml"
	"github.com/pandabeardb/panda/disk/sql/dml/rowfile"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// fileCharset returns the character set of a data file: the named one, or else the database's.
func (s fileTransfer) fileCharset(name string) (uint16, error) {
	if name == "" {
		return s.session.variables.Database, nil
	}
	id := collation.DefaultOf(name)
	if id == 0 {
		return 0, errno.New(errno.UnknownCharacterSet, name)
	}
	return id, nil
}

// resolveFilePath returns the path of a file that a statement names, if secure_file_priv allows it. A bare name is
// in the database's directory; other relative paths start at the data directory.
func (s fileTransfer) resolveFilePath(name string) (string, error) {
	if v := s.session.variables; v.Filesystem != collation.Binary {
		converted, _ := values.ConvertCharset(nil, []byte(name), utf8ID, v.Filesystem) // the parser has converted the name to UTF-8
		name = string(converted)
	}
	if !strings.Contains(name, "/") {
		name = filepath.Join(collation.FileName(s.session.schema), name)
	}
	if !filepath.IsAbs(name) {
		name = filepath.Join(s.session.server.variables.Text("datadir"), name)
	}
	if allowed := s.session.server.variables.Text("secure_file_priv"); allowed != "" && !rowfile.IsInsideDir(name, allowed) {
		return "", errno.New(errno.OptionPreventsStatement, "--secure-file-priv")
	}
	return name, nil
}

// CheckFileWrite checks that a file may be written. It calls MayWriteAnywhere, unless the file is in the data directory
// or in the secure_file_priv directory.
func (s *Server) CheckFileWrite(path string) error {
	allowed := s.variables.Text("secure_file_priv")
	if s.MayWriteAnywhere == nil || rowfile.IsInsideDir(path, s.variables.Text("datadir")) || allowed != "" && rowfile.IsInsideDir(path, allowed) {
		return nil
	}
	return s.MayWriteAnywhere()
}

// loadFile implements LOAD_FILE(). It returns nil if the session may not read the file, or if the file is not
// world-readable.
func (s fileTransfer) loadFile(name string) []byte {
	if r := s.session.securityContext(); r != nil && r.RequireGlobal(accounts.File) != nil {
		return nil
	}
	path, err := s.resolveFilePath(name)
	if err != nil {
		return nil
	}
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || info.Mode().Perm()&0o004 == 0 || info.Size() > int64(s.session.evalSession.Limits.MaxAllowedPacket) {
		return nil
	}
	content, err := os.ReadFile(path)
	if err != nil {
		return nil
	}
	return content
}

// selectIntoFile executes SELECT … INTO OUTFILE and INTO DUMPFILE. The file must not exist. A failure removes
// it, because a partial file looks like a complete export.
func (s fileTransfer) selectIntoFile(into *ast.Into, plan *planner.Query, ctx *eval.Context, out Output) error {
	name := into.Outfile + into.Dumpfile
	at, err := s.resolveFilePath(name)
	if err == nil {
		err = s.session.server.CheckFileWrite(at)
	}
	if err != nil {
		return err
	}
	charset, err := s.fileCharset(into.Charset)
	if into.Charset == "" {
		charset = collation.Binary
	}
	if err != nil {
		return err
	}
	file, err := os.OpenFile(at, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
	if errors.Is(err, os.ErrExist) {
		return errno.New(errno.FileExistsError, name)
	}
	if err != nil {
		return errno.WriteFailed(at, err)
	}
	file.Chmod(0o666) // regardless of the umask, because clients read and remove the file
	plain := into.Dumpfile != ""
	w := rowfile.NewWriter(file, rowfile.NewFormat(&into.Format, charset, s.session.evalSession.Mode&eval.ModeNoBackslashEscapes != 0), plain)
	types := make([]*values.Type, len(plan.Columns))
	for i := range types {
		types[i] = plan.Columns[i].Type
	}
	rows := uint64(0)
	executor.Run(ctx, plan, func(row []values.Value) bool {
		if rows++; plain && rows > 1 {
			ctx.Fail(errno.New(errno.TooManyRows))
			return false
		}
		w.WriteRow(row, types)
		return true
	})
	if err = errors.Join(ctx.Err, w.Flush(), file.Close()); err != nil {
		os.Remove(at)
		return err
	}
	if w.Ambiguous {
		s.session.warn("Warning", errno.New(errno.AmbiguousFieldTerm))
	}
	if !plan.Selects[0].CalcFoundRows {
		s.session.evalSession.FoundRows = ctx.SkippedRows + int64(rows)
	}
	return s.session.sendAffected(rows, out)
}

// execLoadData executes LOAD DATA.
func (s fileTransfer) execLoadData(q *ast.LoadData, parameters []values.Value, out Output) error {
	if q.Local && s.session.server.variables.Number("local_infile") == 0 {
		return errno.New(errno.NotAllowedCommand)
	}
	p := s.session.newPlanner(nil)
	l, source, err := s.planLoading(p, q)
	if err != nil {
		return err
	}
	ctx := s.session.newEvalContext(p, parameters)
	defer executor.ReleaseDerivedTables(ctx)
	w, err := s.session.openWriter(ctx, source, source.Name, mdl.SharedWrite, q.Ignore || q.Local && !q.Replace)
	if err == nil {
		w.NamedParts, err = source.PartsNamed(q.Table.Partitions)
	}
	if err != nil {
		return err
	}
	if l.Begin(w); s.session.txn.CommitsAfterStatement() && !l.ReadsTarget(p) {
		s.session.allowBulkLoad(&l.Insert)
	}
	if err := s.session.inTransaction(func() error { return s.readLoadFile(l, q, out) }); err != nil {
		return err
	}
	if n, made := l.InsertID(); made {
		s.session.variables.LastInsertID, s.session.evalSession.LastInsertID = n, n
	}
	st := s.session.okStatus()
	st.Affected, st.Info = l.Copied, l.Info()
	s.session.evalSession.RowCount = int64(l.Copied)
	return out.End(st)
}

// planLoading plans a LOAD DATA, and returns the base table that gets the rows.
func (s fileTransfer) planLoading(p *planner.Planner, q *ast.LoadData) (*dml.LoadData, *planner.Source, error) {
	charset, err := s.fileCharset(q.Charset)
	if err != nil {
		return nil, nil, err
	}
	format, err := rowfile.NewFormat(&q.Format, charset, s.session.evalSession.Mode&eval.ModeNoBackslashEscapes != 0).ForReading()
	if err != nil {
		return nil, nil, err
	}
	source, err := s.session.Find(s.session.resolveSchema(q.Table.Schema), q.Table.Name)
	if err != nil {
		return nil, nil, err
	}
	shown := source.Table
	if source.View != nil {
		if shown, err = s.session.describeView(source); err != nil {
			return nil, nil, err
		}
	}
	target, insert, checks, err := s.session.insertStatement().insertTarget(p, source, dml.AsInsert(q, shown.Columns))
	if err != nil {
		return nil, nil, err
	}
	l, err := dml.NewLoadData(&s.session.evalSession, target, q, shown.Columns, insert, checks, format)
	return l, target.Table.Source, err
}

// readLoadFile reads the input of LOAD DATA from a log, from the client or from the server's file system.
//
// A byte order mark is removed before the file is logged, and a logged file is loaded whole, as MySQL loads it. Release
// 1.0.0-rc1 logged the mark that it skipped, so its files are loaded without the mark.
func (s fileTransfer) readLoadFile(l *dml.LoadData, q *ast.LoadData, out Output) error {
	load := func(file io.Reader, skipMark bool) error {
		if skipMark {
			file = rowfile.SkipByteOrderMark(file)
		}
		return l.Load(s.session.loggedFile(file))
	}
	if r := s.session.client.replicator; r != nil && r.loadFile != nil {
		fromRC1 := r.running.FromRC1 || r.running.Header.Flags&binlog.FlagLoadedByRC1 != 0 // only our relay logs have the flag
		return load(r.loadFile, fromRC1 && l.IsText())
	}
	if q.Local {
		file := newClientFile(out, q.File)
		defer file.stop()
		return load(file, l.BeginsWithText())
	}
	at, err := s.resolveFilePath(q.File)
	if err != nil {
		return err
	}
	file, err := rowfile.Open(at)
	if err != nil {
		s.session.stmt.lacksInput = true
		return err
	}
	defer file.Close()
	return load(file, l.BeginsWithText())
}

// A clientFile reads the file of LOAD DATA LOCAL from the packets in which the client sends it.
type clientFile struct {
	next  func() ([]byte, bool)
	stop  func() // discards the rest
	piece []byte
	err   error
}

func newClientFile(out Output, name string) *clientFile {
	f := &clientFile{}
	f.next, f.stop = iter.Pull(func(yield func([]byte) bool) {
		f.err = out.File(name, func(piece []byte) error {
			if !yield(piece) {
				return io.ErrClosedPipe
			}
			return nil
		})
	})
	return f
}

func (f *clientFile) Read(p []byte) (int, error) {
	for len(f.piece) == 0 {
		var more bool
		if f.piece, more = f.next(); !more {
			if _, isSQL := errors.AsType[*errno.Error](f.err); f.err != nil && !isSQL {
				return 0, errno.New(errno.NetReadError) // a socket's EOF is not the file's, and slaves stop at this code
			}
			return 0, firstError(f.err, io.EOF)
		}
	}
	n := copy(p, f.piece)
	f.piece = f.piece[n:]
	return n, nil
}
