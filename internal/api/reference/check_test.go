package reference

import (
	"context"
	"slices"
	"testing"

	"github.com/supvisors/supvisors/rpc"
)

func TestCheckFindsGaps(t *testing.T) {
	type Inner struct {
		Depth int `xmlrpc:"depth,omitempty"`
	}
	type Outer struct {
		List []*Inner `xmlrpc:"list"`
	}
	table, err := rpc.NewTable(rpc.Method{
		Name:   "new.method",
		Params: []rpc.Param{{Name: "options", Kind: rpc.Struct, Members: []rpc.Param{{Name: "fast"}}}},
		Result: rpc.Result{Or: Outer{}},
		Fn:     func(context.Context, rpc.Args) (any, error) { return nil, nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	problems := Check(table)
	for _, want := range []string{
		"new.method lacks a namespace that the page lists",
		"new.method lacks a description",
		"new.method lacks a description of its result",
		"new.method lacks the type of its result",
		"new.method lacks an entry in faults.txt",
		"new.method lacks the meaning of the argument options",
		"new.method lacks the meaning of the option fast",
		"members.txt lacks list of ReferenceOuter",
		"members.txt lacks depth of ReferenceInner",
		"members.txt has pid of ProcessInfo, which no result has",
		"faults.txt has the unknown method supervisor.getState",
	} {
		if !slices.Contains(problems, want) {
			t.Errorf("Check does not report %q", want)
		}
	}
}
