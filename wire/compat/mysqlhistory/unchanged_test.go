package mysqlhistory

import (
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// An UPDATE finds the values that another session has committed since its snapshot. Whether the snapshot then shows them
// depends on the columns that the server has read.
func TestUnchangedRows(t *testing.T) {
	testenv.LongOnly(t)
	t.Parallel()
	play := func(stages pair, definitions ...string) {
		for _, definition := range definitions {
			for _, statement := range []string{
				"update s set v=5 where id=1",
				"update s set v=v where id=1",
				"update s set id=1 where k=1",
				"update s set v=5, id=1 where id=1 and w=0",
				"update s set v=5, k=1 where k=1 and w=0",
				"update s set v=5, w=0 where id=1",
				"update s set v=5 order by w",
				"update s set v=5 order by v desc",
				"update s set v=5 where id=1 and k+w > 0 order by id limit 1",
				"update s set v=5 where id>=1 and k+w > 0 order by id",
				"update u straight_join s on s.k=u.id set s.id=1",
				"insert into s (id) values (1) on duplicate key update v=5",
				"replace into s (id, k, v, w) values (1, 1, 5, 0)",
			} {
				compareScene(t, stages, definition+": "+statement, "repeatable read", "A create table s (id int, k int, v int, w int default 0, key (k), "+definition+
					"; A insert into s (id, k, v) values (1, 1, 0); A begin; A select v from s; B update s set v=5; B commit; A "+statement+"; A select v from s")
			}
		}
	}
	const plain, partitioned = "primary key (id)) engine=innodb", "primary key (id, w)) engine=innodb partition by hash (id) partitions 2"
	play(startPair(t), plain, partitioned)
	play(startPair84(t), plain, partitioned, "g int as (v * 2), "+plain, "check (v <> 9), "+plain, "check (w <> 9), "+plain, "key f ((v + k)), "+plain)
}
