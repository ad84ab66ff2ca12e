package sqlproxy

import (
	"bytes"
	"testing"

	"github.com/pandabeardb/panda/disk/binlog/master"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/internal/varbin"
)

// No message may make a decoder panic, and a reply that decodes must survive a round trip.
func FuzzDecode(f *testing.F) {
	for _, message := range [][]byte{
		appendRequest(nil, &request{op: opExecute, data: []byte("image"), parameters: []values.Value{values.OfInt(-1), values.OfString([]byte("text")), {}}}),
		appendRequest(nil, &request{op: opRegisterSlave, slave: &master.Host{Name: "host"}}),
		appendReply(nil, &reply{err: errno.New(errno.LockDeadlock), types: []byte{8}, columns: []results.Column{{Name: "a", Default: []byte("d")}}}),
	} {
		for size := len(message); size > 0; size -= 3 {
			f.Add(message[:size])
		}
	}
	f.Fuzz(func(t *testing.T, message []byte) {
		in := varbin.NewReader(message)
		decodeRequest(&in, &request{})
		var first, second reply
		in = varbin.NewReader(message)
		if decodeReply(&in, &first); in.Err() != nil {
			return
		}
		encoded := appendReply(nil, &first)
		in = varbin.NewReader(encoded)
		if decodeReply(&in, &second); in.Err() != nil || !bytes.Equal(appendReply(nil, &second), encoded) {
			t.Errorf("%+v became %+v", first, second)
		}
	})
}
