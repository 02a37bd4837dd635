package api

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/rpc"
)

// A lasting change takes effect even if no node can write it to disk, because users must be able to stop the program
// that fills the disk. The methods of Supervisor and Supvisors then succeed. Our own front ends and operations ask
// ops.unsaved after their last step, and fail if it lists their change.

const (
	// peerWriteTimeout is how long a node that cannot store a shared change waits for a peer to store it. It must be
	// shorter than ops.SurveyTimeout.
	peerWriteTimeout = 2 * time.Second
	// peerWritePause is the time between two queries of a peer.
	peerWritePause = 100 * time.Millisecond
)

// unsavedChanges has Deps.UnsavedChanges, Deps.StoredChanges and Deps.HasUnsavedTokens.
type unsavedChanges struct {
	list, stored func() []ops.Change
	hasTokens    func() bool
}

var storedMember = rpc.Param{Name: "stored", Kind: rpc.Boolean, Doc: "for peers: list the shared changes on disk instead"}

func (o *operations) unsavedMethod() rpc.Method {
	return rpc.Method{
		Name:   ops.UnsavedMethod,
		Doc:    "List the lasting changes that this node applies, but that no node could write to disk.",
		Access: rpc.Read,
		Params: param.Options(storedMember),
		Result: rpc.Result{Kind: rpc.Struct, Doc: "the node and its changes", Type: ops.Unsaved{}},
		Fn: func(ctx context.Context, a rpc.Args) (any, error) {
			unsaved := ops.Unsaved{Names: []string{}}
			if o.cluster != nil {
				unsaved.Node = o.history.Node()
			}
			if param.Option[bool](a, storedMember.Name) {
				unsaved.Stored = listVersions(o.unsaved.stored(), caller.From(ctx))
				return unsaved, nil
			}
			unsaved.Changes = o.listUnsaved(ctx)
			for _, change := range unsaved.Changes {
				if change.Kind == ops.ChangeOfProcess {
					unsaved.Names = append(unsaved.Names, change.Name)
				}
			}
			return unsaved, nil
		},
	}
}

// listVersions returns the versions of the changes that the caller may see.
func listVersions(changes []ops.Change, client caller.Caller) (versions []string) {
	for _, change := range changes {
		if client.MayAccess(change.Name) {
			versions = append(versions, change.Version)
		}
	}
	return versions
}

// listUnsaved returns the changes that the caller may see and that no node has stored. It does not wait for the local
// disk.
func (o *operations) listUnsaved(ctx context.Context) []ops.Change {
	changes := slices.DeleteFunc(append(o.unsaved.list(), o.listUnsavedReplicas(ctx)...), func(c ops.Change) bool {
		return c.Kind != ops.ChangeOfDrain && !caller.From(ctx).MayAccess(c.Name)
	})
	changes = o.dropStoredByPeers(ctx, changes)
	for i := range changes {
		changes[i].Version = ""
	}
	slices.SortFunc(changes, func(a, b ops.Change) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
	})
	return slices.Compact(changes)
}

// listUnsavedReplicas asks the scheduler, which knows what each node has stored.
func (o *operations) listUnsavedReplicas(ctx context.Context) (changes []ops.Change) {
	if len(o.scheduler.View().Programs) == 0 {
		return nil
	}
	result, _ := o.scheduler.Ask(ctx, cluster.ListUnsavedReplicas{})
	names, _ := result.([]string) // There is no result if the daemon is shutting down.
	for _, name := range names {
		changes = append(changes, ops.Change{Kind: ops.ChangeOfProcess, Name: name})
	}
	return changes
}

// dropStoredByPeers removes the shared changes that another node has on disk, or writes within peerWriteTimeout.
func (o *operations) dropStoredByPeers(ctx context.Context, changes []ops.Change) []ops.Change {
	isShared := func(c ops.Change) bool { return c.Version != "" }
	if o.cluster == nil || !slices.ContainsFunc(changes, isShared) {
		return changes
	}
	ctx, cancel := transit.WithTimeout(ctx, peerWriteTimeout)
	defer cancel()
	var queries sync.WaitGroup
	var mu sync.Mutex // mu guards changes.
	view := o.cluster.View()
	for _, peer := range view.Instances {
		if peer.Identifier == view.Self.Identifier || peer.State != cluster.InstanceRunning {
			continue
		}
		queries.Go(func() {
			for {
				hasStored := o.fetchStored(ctx, peer)
				mu.Lock()
				changes = slices.DeleteFunc(changes, func(c ops.Change) bool { return isShared(c) && hasStored(c) })
				if !slices.ContainsFunc(changes, isShared) {
					cancel()
				}
				mu.Unlock()
				if !wakeup.Sleep(ctx, peerWritePause) {
					return
				}
			}
		})
	}
	queries.Wait()
	return changes
}

// fetchStored returns a function that reports whether a peer has a shared change on disk. A peer that does not respond
// has none.
func (o *operations) fetchStored(ctx context.Context, peer *cluster.InstanceView) func(ops.Change) bool {
	if peer.Modes.Protocol == cluster.PreviousProtocol {
		return o.fetchStoredFrom07(ctx, peer)
	}
	unsaved, _ := o.fetchUnsaved(ctx, peer, rpc.Map{{Name: storedMember.Name, Value: true}})
	return func(c ops.Change) bool { return slices.Contains(unsaved.Stored, c.Version) }
}

func (o *operations) fetchUnsaved(
	ctx context.Context, peer *cluster.InstanceView, args ...any,
) (unsaved ops.Unsaved, err error) {
	value, err := o.cluster.Call(ctx, peer.Identifier, ops.UnsavedMethod, args...)
	if err == nil {
		err = rpc.Assign(&unsaved, value)
	}
	return unsaved, err
}
