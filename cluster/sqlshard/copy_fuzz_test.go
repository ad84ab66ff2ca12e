package sqlshard

import (
	"bytes"
	"encoding/binary"
	"path/filepath"
	"testing"
)

// FuzzCopyHeader checks that a copy from another node can name only files inside the data directory.
func FuzzCopyHeader(f *testing.F) {
	f.Add([]byte(`{"State":{},"Files":[{"Name":"d/"},{"Name":"d/t.ibd","Size":5},{"Name":"ibdata1"}]}`))
	f.Add([]byte(`{"Files":[{"Name":"../t"}]}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		if request, err := readRequest(bytes.NewReader(text)); err == nil && !bytes.HasPrefix(text[4:], request) {
			t.Fatalf("the request is %q", request)
		}
		h, err := readCopyHeader(bytes.NewReader(append(binary.LittleEndian.AppendUint32(nil, uint32(len(text))), text...)))
		for _, file := range h.Files {
			if err == nil && (!filepath.IsLocal(file.Name) || file.Size < 0) {
				t.Fatalf("%+v is accepted", file)
			}
		}
	})
}
