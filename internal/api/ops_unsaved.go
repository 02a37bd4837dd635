package api

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/rpc"
)

// unsavedChanges reports the changes of users that this node applies, but could not write to disk. Such a change does
// not fail, because users must be able to stop the program that fills the disk, and to revoke a token at any time.
type unsavedChanges struct {
	// requests and hasTokens are Deps.UnsavedRequests and Deps.HasUnsavedTokens.
	requests  func() []string
	hasTokens func() bool
}

func (o *operations) unsavedMethod() rpc.Method {
	return rpc.Method{
		Name:   ops.UnsavedMethod,
		Doc:    "List the processes whose last start or stop this node applies, but could not write to disk.",
		Access: rpc.Read,
		Result: rpc.Result{Kind: rpc.Struct, Doc: "the node and its processes", Type: ops.Unsaved{}},
		Fn:     func(ctx context.Context, _ rpc.Args) (any, error) { return o.listUnsaved(caller.From(ctx)), nil },
	}
}

// listUnsaved implements ops.unsaved. It does not wait for the disk.
func (o *operations) listUnsaved(client caller.Caller) ops.Unsaved {
	unsaved := ops.Unsaved{Names: []string{}}
	if o.cluster != nil {
		unsaved.Node = o.history.Node()
	}
	names := slices.DeleteFunc(o.unsaved.requests(), func(name string) bool { return !client.MayAccess(name) })
	slices.Sort(names)
	unsaved.Names = append(unsaved.Names, slices.Compact(names)...)
	return unsaved
}
