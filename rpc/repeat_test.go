package rpc

import (
	"bytes"
	"context"
	"runtime"
	"runtime/debug"
	"testing"
)

func TestRepeatedListIsEncodedOnce(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	infos := processInfos(200)
	var value any = infos
	fn := func(context.Context, Args) (any, error) { return value, nil }
	table, err := NewTable(Method{Name: "test.immutable", Immutable: true, Fn: fn}, Method{Name: "test.usual", Fn: fn})
	if err != nil {
		t.Fatal(err)
	}
	isFresh := func(method string) bool {
		want, err := EncodeReply(value)
		if err != nil {
			t.Fatal(err)
		}
		return bytes.Equal(post(&Handler{Table: table}, mustCall(t, method)).Body.Bytes(), want)
	}
	for _, value = range []any{infos, infos[:100], infos[100:], processInfos(100), []string(nil), []int(nil), "no list", infos} {
		for range 3 {
			if !isFresh("test.immutable") {
				t.Fatalf("wrong answer for %.40v", value)
			}
		}
	}
	infos[0].PID++ // breaks the promise, which shows whether the list is read again
	if isFresh("test.immutable") {
		t.Error("the same list was encoded again")
	}
	if !isFresh("test.usual") {
		t.Error("a method without the promise got the old document")
	}
	if table.held.held = maxHeld; !isFresh("test.immutable") {
		t.Error("the document is held beyond the budget")
	}
	table.held.held = 0
	if runtime.GC(); !isFresh("test.immutable") {
		t.Error("the document outlasts a garbage collection")
	}
}
