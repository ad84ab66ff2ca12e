package values

import (
	"reflect"
	"testing"

	"github.com/pandabeardb/panda/internal/varbin"
)

// fillFields gives every exported field below v a value other than zero.
func fillFields(v reflect.Value, next *uint64) {
	if !v.CanSet() {
		return
	}
	switch *next++; v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			fillFields(v.Field(i), next)
		}
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 2, 2))
		for i := range v.Len() {
			fillFields(v.Index(i), next)
		}
	case reflect.Bool:
		v.SetBool(true)
	case reflect.String:
		v.SetString("name")
	default:
		v.Set(reflect.ValueOf(*next).Convert(v.Type()))
	}
}

// A field that is added to Type must also be encoded by Type.AppendMessage.
func TestMessageKeepsEveryField(t *testing.T) {
	type message interface {
		AppendMessage([]byte) []byte
		ReadMessage(*varbin.Reader)
	}
	full := Type{class: 1}
	fillFields(reflect.ValueOf(&full).Elem(), new(uint64))
	text := Value{Kind: String, text: []byte("12x"), detail: 1, charset: 8, noWarning: true}
	for _, pair := range [][2]message{{&text, &Value{}}, {&full, &Type{}}} {
		r := varbin.NewReader(pair[0].AppendMessage(nil))
		if pair[1].ReadMessage(&r); r.Err() != nil || r.More() || !reflect.DeepEqual(pair[0], pair[1]) {
			t.Errorf("%#v became %#v, %v", pair[0], pair[1], r.Err())
		}
	}
}
