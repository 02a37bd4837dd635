package api

import (
	"encoding/json"
	"reflect"
	"testing"

	"github.com/supvisors/supvisors/internal/lib/logjson"
	"github.com/supvisors/supvisors/internal/supervisor/output"
	"github.com/supvisors/supvisors/rpc"
)

// The stream has the bytes of the generic encoder, also for each field that output.Line gains.
func TestJSONLineKeepsItsFormat(t *testing.T) {
	lines := []output.Line{{}}
	for i := range reflect.TypeFor[output.Line]().NumField() {
		var l output.Line
		if field := reflect.ValueOf(&l).Elem().Field(i); field.CanInt() {
			field.SetInt(54)
		} else {
			field.SetString("a, \"b\" \\ <é>\b\t\x1b\x7f\xff\u2028")
		}
		lines = append(lines, l, l, output.Line{})
	}
	var encoder lineEncoder
	var decoder logjson.Decoder
	for _, l := range lines {
		data := encoder.append(nil, &l)
		if want, err := rpc.AppendJSON(nil, l); err != nil || string(data) != string(want) {
			t.Errorf("got %s, want %s (%v)", data, want, err)
		}
		var want countedLine
		if err := json.Unmarshal(data, &want); err != nil {
			t.Fatal(err)
		}
		if got, err := decodeJSONLine(&decoder, data); err != nil || *got != want {
			t.Errorf("%s: got %+v and %v", data, got, err)
		}
	}
}

func TestJSONLineTakesTheFastPath(t *testing.T) {
	l := &output.Line{Time: output.TimeFormat, Node: "n1", Name: "shop:web", Stream: "stdout", PID: 7, Text: `"GET /", 200`}
	var encoder lineEncoder
	var data []byte
	if n := testing.AllocsPerRun(100, func() { data = encoder.append(data[:0], l) }); n > 0 {
		t.Errorf("encoding a line needs %v allocations", n)
	}
	if _, ok := new(logjson.Decoder).Decode(data); !ok {
		t.Errorf("the decoder leaves %s to encoding/json", data)
	}
}
