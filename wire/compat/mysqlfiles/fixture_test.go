package mysqlfiles

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/disktest"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

const fixtureColumns = "(id int not null auto_increment primary key, k smallint, v varchar(30) character set utf8, c char(60) not null, n decimal(9,2), l mediumtext, key k (k), key v (v(5),k)) "

// fixtures are the tables of disk/disktest.
var fixtures = []string{
	"compact " + fixtureColumns + "engine=innodb row_format=compact",
	"redundant " + fixtureColumns + "engine=innodb row_format=redundant",
	"dynamic_ " + fixtureColumns + "engine=innodb row_format=dynamic",
	"compressed_ " + fixtureColumns + "engine=innodb row_format=compressed key_block_size=4",
	"parts " + fixtureColumns + "engine=innodb partition by hash (id) partitions 2",
	"fixed_ (id int not null auto_increment primary key, k smallint, v char(30) character set utf8, c char(60) not null, n decimal(9,2), l bit(11), key k (k), key v (v(5),k)) engine=myisam checksum=1",
	"mydynamic " + fixtureColumns + "engine=myisam checksum=1",
	"mykeys " + fixtureColumns + "engine=myisam pack_keys=1",
	"mypacked " + fixtureColumns + "engine=myisam",
}

var rewrite = flag.Bool("rewrite", false, "regenerate disk/disktest/testdata and the manual's list of collations")

// TestFixture regenerates disk/disktest's data directory on request.
func TestFixture(t *testing.T) {
	if !*rewrite {
		t.Skip("this test runs only with -rewrite, and then writes disk/disktest/testdata")
	}
	dir := mysqld.NewDir(t)
	options := []string{"--innodb-file-format=Barracuda", "--innodb-file-per-table", "--innodb-log-file-size=1M"}
	s := mysqld.Start(t, dir, options...)
	s.Must("set names utf8, time_zone='+00:00', sql_mode=''; create database f; use f")
	names := make([]string, 0, len(fixtures))
	for _, f := range fixtures {
		name, columns, _ := strings.Cut(f, " ")
		names = append(names, name)
		s.Must("create table %s %s", name, columns)
	}
	s.Must("set global innodb_file_per_table=0; create table nokey (k smallint, v varchar(10), key k (k)) engine=innodb")
	names = append(names, "nokey")
	for i, name := range names {
		if name == "nokey" {
			s.Must("insert into nokey select k, left(c,10) from compact")
			continue
		}
		for j := range 260 {
			long := "null"
			if j%50 == 7 {
				long = fmt.Sprintf("repeat('%c', %d)", 'a'+j%26, j*j/3)
			}
			s.Must("insert into %s (k,v,c,n,l) values (%d, elt(%d, null, 'żółw %d', '', 'abcdefg%d'), repeat('c%d', %d), %d.25, %s)",
				name, (j*7919+i)%500-250, j%4+1, j, j%10, j, j%19, j*37-5000, long)
		}
		s.Must("update %s set c = concat(c, 'more'), v = concat(v, '+++') where id %% 9 = 0; delete from %s where id %% 11 = 0", name, name)
	}
	s.Must("create table merged (id int not null, k smallint, v varchar(30) character set utf8, c char(60) not null, n decimal(9,2), l mediumtext, key id (id)) engine=merge union=(mydynamic,mykeys)")
	s.Must("create view seen as select id from compact; create trigger t after insert on compact for each row set @a = 1")
	s.Stop() // purges nothing, and may leave changes in the change buffer
	s = mysqld.Start(t, dir, options...)
	s.Must("set names utf8; use f")
	var rows bytes.Buffer
	for _, name := range names {
		for _, row := range s.Query("select * from " + name + " use index ()") {
			rows.WriteString(name + "\t")
			for _, value := range row {
				rows.Write(disktest.AppendValue(nil, value))
			}
			rows.WriteByte('\n')
		}
	}
	s.Stop()
	index := filepath.Join(dir, "f", "mypacked.MYI")
	for _, tool := range [][]string{{"myisampack", "-f", "-s"}, {"myisamchk", "-rq", "-s"}} {
		program := filepath.Join(mysqld.Home(t, "mariadb"), "usr", "bin", tool[0])
		if out, err := exec.Command(program, append(tool[1:], index)...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %s", err, out)
		}
	}
	writeFixture(t, dir, rows.Bytes())
}

func writeFixture(t *testing.T, dir string, rows []byte) {
	folder := filepath.Join("..", "..", "..", "disk", "disktest", "testdata")
	if err := os.WriteFile(filepath.Join(folder, "rows.txt"), rows, 0o640); err != nil {
		t.Fatal(err)
	}
	var archive bytes.Buffer
	z, _ := gzip.NewWriterLevel(&archive, gzip.BestCompression)
	out := tar.NewWriter(z)
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasPrefix(name, "f/") && !strings.HasPrefix(name, "ib") {
			return err
		}
		data, err := os.ReadFile(filepath.Join(dir, name))
		clearSpent(name, data)
		if err == nil {
			err = out.WriteHeader(&tar.Header{Name: name, Mode: 0o640, Size: int64(len(data))})
		}
		if err == nil {
			_, err = out.Write(data)
		}
		return err
	})
	if err == nil {
		err = out.Close()
	}
	if err == nil {
		err = z.Close()
	}
	if err == nil {
		err = os.WriteFile(filepath.Join(folder, "mysql-5.5.9.tar.gz"), archive.Bytes(), 0o640)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// clearSpent zeroes the data that a stopped server no longer needs: the doublewrite copies of pages, and the log except
// for its last block.
func clearSpent(name string, data []byte) {
	switch {
	case name == "ibdata1":
		clear(data[64*page.Size : 192*page.Size])
	case strings.HasPrefix(name, "ib_logfile"):
		end := int64(page.LogHead)
		if c, ok := page.ParseCheckpoint(data[page.CheckpointOffsets[0]:]); ok {
			end = c.Offset / page.LogBlock * page.LogBlock
		}
		clear(data[page.LogHead:max(end, page.LogHead)])
		clear(data[min(end+page.LogBlock, int64(len(data))):])
	}
}
