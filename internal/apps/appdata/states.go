package appdata

import (
	"cmp"
	"context"
	"io"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/appdata/datadir"
	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/rpc"
)

// This file lists and exports the kept states of an app's data: its snapshots, its copies, and data that was set aside.

// nameState returns the name for users of the state in a folder of this node.
func (l *localNode) nameState(folder string) string { return folder + "-" + l.NodeName }

func (k *keeper) restoreCommand(folder string) string {
	return "supervisorctl data restore " + k.app + " --from " + k.nameState(folder)
}

// A keptState describes a state to other nodes.
type keptState struct {
	ops.DataState
	// Copy is the number of a copy, and 0 for the other kinds.
	Copy int `json:"copy,omitempty"`
	// Lacks has the same meaning as in datadir.Snapshot or datadir.Aside.
	Lacks []string `json:"lacks,omitempty"`
}

// A localState is a state on this node. It has either a path, or the folders of data that was set aside.
type localState struct {
	keptState
	origin  datadir.Origin
	path    string
	folders datadir.Folders
}

func (k *keeper) listStates() (states []localState) {
	add := func(s localState, folder, kind, reason string, at time.Time) {
		age := int64(max(time.Since(at), 0).Seconds())
		s.DataState = ops.DataState{
			Name: k.nameState(folder), Kind: kind, Node: k.NodeName, Age: age, Size: -1, Reason: reason,
		}
		s.origin = cmp.Or(s.origin, datadir.Origin{Node: k.NodeName, Time: at})
		states = append(states, s)
	}
	for _, s := range slices.Backward(k.dir.Snapshots()) {
		state := localState{keptState: keptState{Lacks: s.Lacks}, path: k.dir.SnapshotPath(s)}
		add(state, s.Folder(), ops.StateSnapshot, describeMoment(s), s.Time)
	}
	for _, c := range k.dir.Copies() {
		s := localState{keptState: keptState{Copy: c.Number}, origin: c.Origin, path: k.dir.CopyPath(c.Number)}
		reason := "copied from " + c.Origin.Node
		if c.IsAhead {
			reason += ", which has returned with older data"
		}
		add(s, filepath.Base(s.path), ops.StateCopy, reason, c.Time)
	}
	r := k.dir.Record()
	for _, a := range slices.Backward(r.Asides) {
		reason := "replaced by a move or a restore"
		if a.HoldsOwnWrites() {
			reason += ", with writes that the new data lacks"
		}
		if folders := a.Locate(r.Folders); len(folders) > 0 && a.Folder() != r.Clearing {
			aside := localState{keptState: keptState{Lacks: a.Lacks}, folders: folders}
			add(aside, a.Folder(), ops.StateSetAside, reason, a.Time())
		}
	}
	return states
}

// noteRestored records that a state has become the live data, which then has all its writes.
func (k *keeper) noteRestored(state string) {
	isRestored := func(a datadir.Aside) bool { return k.nameState(a.Folder()) == state }
	if !slices.ContainsFunc(k.dir.Record().Asides, isRestored) {
		return
	}
	defer k.changes.wake()
	_ = k.dir.Update(func(r *datadir.Record) { // After an error, doctor keeps naming the folder.
		r.Asides = slices.Clone(r.Asides)
		for i, a := range r.Asides {
			r.Asides[i].HasOwnWrites = a.HasOwnWrites && !isRestored(a)
		}
	})
}

// measure returns the size of the files, or -1.
func (s localState) measure(ctx context.Context) int64 {
	if s.path == "" {
		if size, err := (snapshot.Source{Folders: s.folders}).Size(ctx); err == nil {
			return size
		}
	} else if kept, err := snapshot.OpenCopy(s.path); err == nil {
		defer kept.Close()
		return kept.Bytes
	}
	return -1
}

// serveListStates leaves the sizes that take too long unknown.
func serveListStates(ctx context.Context, k *keeper, _ call) (r response, err error) {
	k.pruner.step(ctx, true) // The list must not offer a snapshot that has just expired.
	ctx, cancel := context.WithTimeout(ctx, fullSurvey/4)
	defer cancel()
	for _, s := range k.listStates() {
		s.Size = s.measure(ctx)
		r.States = append(r.States, s.keptState)
	}
	return r, nil
}

// collectStates returns the states on the running nodes that the caller may use, newest first.
func (p peers) collectStates(ctx context.Context, app string) []keptState {
	nicks := slices.DeleteFunc(listKeepingNodes(p.scheduler.View()), func(nick string) bool {
		return !caller.From(ctx).MayUseNode(nick)
	})
	ctx, cancel := transit.WithTimeout(caller.With(ctx, caller.Caller{}), fullSurvey)
	defer cancel()
	found := make([][]keptState, len(nicks))
	var calls sync.WaitGroup
	for i, nick := range nicks {
		calls.Go(func() {
			// The error is ignored: a node that does not respond offers nothing.
			r, _ := p.call(ctx, nick, call{request: request{Op: opListStates, App: app}})
			found[i] = r.States
		})
	}
	calls.Wait()
	states := slices.Concat(found...)
	slices.SortStableFunc(states, func(a, b keptState) int { return cmp.Compare(a.Age, b.Age) })
	return states
}

func (p peers) findState(ctx context.Context, app, name string) (keptState, error) {
	for _, s := range p.collectStates(ctx, app) {
		if s.Name == name {
			return s, nil
		}
	}
	return keptState{}, ops.NewUnknownStateError(app, name)
}

// SaveState implements api.AppData.
func (p *Part) SaveState(ctx context.Context, app, name string, w io.Writer) (ops.DataResult, error) {
	s, err := p.local.peers.findState(ctx, app, name)
	if err != nil {
		return ops.DataResult{}, err
	}
	r, err := p.local.peers.call(ctx, s.Node, call{request: request{Op: opExportState, App: app, State: name}, out: w})
	return r.Result, err
}

// serveExportState writes a state as an archive.
func serveExportState(ctx context.Context, k *keeper, c call) (r response, err error) {
	states := k.listStates()
	i := slices.IndexFunc(states, func(s localState) bool { return s.Name == c.State })
	if i < 0 {
		return r, ops.NewUnknownStateError(k.app, c.State)
	}
	s := states[i]
	if s.Kind == ops.StateCopy { // The next copy would remove this one.
		_, end, err := k.turns.take(ctx, urgent)
		if err != nil {
			return r, err
		}
		defer end()
	}
	release := k.pruner.hold(s.path, false)
	defer release()
	kept, err := k.openState(ctx, s)
	if err != nil {
		return r, err
	}
	defer kept.Close()
	kept.Time = s.origin.Time
	r.Result = ops.DataResult{Node: k.NodeName, Size: kept.Bytes}
	return r, kept.WriteArchive(ctx, c.out, k.app, s.origin.Node, nil)
}

func (k *keeper) openState(ctx context.Context, s localState) (*snapshot.Snapshot, error) {
	if s.path != "" {
		return snapshot.OpenCopy(s.path)
	}
	source := snapshot.Source{Folders: s.folders, Work: k.dir.Home()}
	if app, isHere := k.Supervisor.Loaded().App(k.app); isHere {
		source.Accounts = accountsOf(app)
	} else if err := api.AuthorizeData(ctx, rpc.Admin, k.app); err != nil { // The daemon then reads with its own rights.
		return nil, err
	}
	return snapshot.OpenIdle(ctx, source)
}
