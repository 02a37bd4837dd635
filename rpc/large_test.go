package rpc

import (
	"context"
	"fmt"
	"strings"
	"testing"
)

// An offset in a log may overflow the int of a 32-bit platform. To test that, run GOARCH=386 go test ./rpc -run
// Large.
func TestLargeIntegers(t *testing.T) {
	const large = int64(3) << 30
	table, err := NewTable(Method{
		Name:   "log.read",
		Doc:    "Read.",
		Access: Read,
		Params: []Param{{Name: "offset", Kind: Int, Doc: "offset"}},
		Result: Result{Kind: Int, Doc: "the same", Type: 0},
		Fn: func(_ context.Context, a Args) (any, error) {
			if a.Int(0) <= 1<<30 {
				t.Errorf("as an int it is %d", a.Int(0))
			}
			return Integer(a.Int64(0)), nil
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	_, xml, err := DecodeCall([]byte(
		"<methodCall><methodName>x</methodName><params><param><value><i8>3221225472</i8></value></param></params></methodCall>"))
	if err != nil {
		t.Fatal(err)
	}
	json, err := ParseJSON([]byte("3221225472"))
	if err != nil {
		t.Fatal(err)
	}
	for _, given := range []any{xml[0], json, float64(large), "3221225472"} {
		got, err := table.Call(t.Context(), "log.read", []any{given})
		if err != nil || fmt.Sprint(got) != "3221225472" {
			t.Errorf("%T %v: %v, %v", given, given, got, err)
		}
		reply, err := EncodeReply(got)
		if err != nil || !strings.Contains(string(reply), "<i8>3221225472</i8>") {
			t.Errorf("%s, %v", reply, err)
		}
		var wide int64
		if err := Assign(&wide, got); err != nil || wide != large {
			t.Errorf("assigned %d, %v", wide, err)
		}
	}
}
