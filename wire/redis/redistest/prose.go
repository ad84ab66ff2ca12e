package redistest

import "github.com/pandabeardb/panda/wire/redis/resp"

// BlankProse clears the descriptive texts in a reply to COMMAND DOCS or COMMAND INFO, in either protocol
// version. Panda has its own texts, so only the remaining structure is recorded and compared.
func BlankProse(v resp.Value) {
	for i, part := range v.Values {
		BlankProse(part)
		if i%2 != 0 || i+1 == len(v.Values) {
			continue
		}
		switch next := &v.Values[i+1]; string(part.Text) {
		case "summary", "complexity", "replaced_by", "notes":
			next.Text = []byte{}
		case "history":
			for _, entry := range next.Values {
				entry.Values[1].Text = []byte{}
			}
		}
	}
}
