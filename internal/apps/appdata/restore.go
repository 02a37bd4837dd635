package appdata

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/appdata/datadir"
	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot"
	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot/datafile"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
)

// RestoreData implements api.AppData.
func (p *Part) RestoreData(
	ctx context.Context, q ops.DataRestore, archive io.Reader, progress func(ops.DataProgress),
) (none ops.DataResult, err error) {
	end, err := p.delayUpgrades(ctx, q.App, true)
	if err != nil {
		return none, err
	}
	defer end()
	// copyIndex is the position of the source in the result of listCopies, or -1 if the source is not such a copy.
	copyIndex := slices.Index([]string{ops.FromNewestCopy, ops.FromOlderCopy}, q.Source)
	nodes, err := restoreSurvey{
		dataNode:    p.local.Scheduler.View().DataPlacement(q.App).Node,
		choosesCopy: copyIndex >= 0,
		view:        p.local.Scheduler.View,
		survey:      func() map[string]status { return p.local.peers.survey(ctx, q.App, fullSurvey) },
	}.run(ctx)
	if err != nil {
		return none, err
	}
	if err := checkMaster(p.local.Scheduler.View()); err != nil {
		return none, err
	}
	for _, s := range nodes {
		if s.IsChanging {
			return none, errBusy
		}
	}
	c := call{request: request{Op: opRestore, App: q.App, Source: q.Source, IsForced: q.IsForced}, progress: progress}
	c.Export = nodes[p.local.Scheduler.View().DataPlacement(q.App).Node].Export
	if archive != nil {
		borrowed := &borrowedReader{reader: archive}
		defer borrowed.giveBack()
		c.in = borrowed
	}
	copies := listCopies(nodes)
	if copyIndex >= len(copies) {
		return none, fmt.Errorf("no running node has such a copy of the data of %s: name an archive, or use --empty", q.App)
	} else if copyIndex >= 0 {
		c.Node, c.Copy = copies[copyIndex].Node, copies[copyIndex].Number
	}
	if q.Source == ops.FromState {
		s, err := p.local.peers.findState(ctx, q.App, q.State)
		if err != nil {
			return none, err
		}
		c.State, c.Node, c.Copy, c.Lacks = s.Name, s.Node, s.Copy, s.Lacks
	}
	node, err := chooseRestoreNode(p.local.Scheduler.View(), q, c.Node)
	if err != nil {
		return none, err
	}
	r, err := p.local.peers.callForChange(ctx, node, c)
	return r.Result, err
}

// A borrowedReader keeps the goroutine that forwards an archive from reading it after the request has ended.
type borrowedReader struct {
	mu     sync.Mutex
	reader io.Reader
}

func (b *borrowedReader) Read(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.reader.Read(p)
}

func (b *borrowedReader) giveBack() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.reader = strings.NewReader("")
}

// chooseRestoreNode returns the node that gets the data. copyNode is "" unless a kept state is restored.
func chooseRestoreNode(v *cluster.View, q ops.DataRestore, copyNode string) (string, error) {
	switch p, nodes := v.DataPlacement(q.App), listDataNodes(v, q.App); {
	case q.Node != "" && p.State != sticky.Lost && slices.Contains(nodes, q.Node):
		return q.Node, nil
	case q.Node != "":
		return q.Node, checkEligible(v, q.App, q.Node)
	case p.State != sticky.Lost:
		return findDataNode(v, q.App)
	default:
		for _, nick := range append([]string{copyNode, p.Node, v.Self.Nick}, listKeepingNodes(v)...) {
			if checkEligible(v, q.App, nick) == nil {
				return nick, nil
			}
		}
		return "", fmt.Errorf("no running node can run %s: deploy it first, to a running node that its option "+
			"nodes admits; it will wait there for its data", q.App)
	}
}

// A restore replaces the data of an app with a snapshot, on the node that will have the data.
type restore struct {
	*keeper
	call           call
	previous, next sticky.Claim
	// previousExport is the last export according to the node of the previous claim.
	previousExport datadir.Export
	// header is zero if the app starts without data.
	header datafile.Header
	// borrowedCopy is the number of the local copy that becomes the data, or 0.
	borrowedCopy int
	// uncovered is the value for datadir.Record.Uncovered.
	uncovered []string
	// notes has messages about the data and the copies that were set aside, and about the paths that the source lacks.
	notes []string
}

var sourceNames = map[string]string{
	ops.FromArchive: "an archive", ops.FromNewestCopy: "the newest copy", ops.FromOlderCopy: "the older copy",
	ops.FromNothing: "empty folders",
}

func serveRestore(ctx context.Context, k *keeper, c call) (response, error) {
	app, end, err := k.beginChange(ctx)
	if err != nil {
		return response{}, err
	}
	defer end()
	r := &restore{keeper: k, call: c, previous: k.bestClaim(), previousExport: c.Export.toRecord()}
	r.next = k.nextClaim(r.previous, k.NodeName)
	r.next.BeganEmpty = c.Source == ops.FromNothing
	isSpread, aside := len(listDataNodes(k.Scheduler.View(), k.app)) > 1, k.lastAside()
	own := foldersOf(app, k.State)
	var unused []string
	err = k.stage(ctx, app, r.next,
		func(dir string) ([]string, error) {
			names, err := r.fetch(ctx, dir, accountsOf(app))
			if err == nil && c.Source == ops.FromArchive {
				err = r.adoptStateDirectory(dir, names, own)
			}
			if err == nil {
				err = cmp.Or(r.checkArchiveFolders(names), r.findUncovered(app, dir))
				unused = r.describeUnused(dir, names, own)
			}
			if err == nil && len(listHolders(k.Scheduler.View(), k.app)) > 0 { // An app that runs nowhere loses nothing.
				err = k.confirmStart(ctx, k.NodeName)
			}
			return names, err
		},
		func(record *datadir.Record) error { return r.decide(ctx, record) })
	if snapshot.IsNoSpace(err) {
		err = fmt.Errorf("%w; the current data is kept, so the disk needs room for the restored data too: "+
			"choose another node with --nodes, or free some space; "+
			"as a last resort, restore with --empty and delete the data that is then set aside", err)
	}
	if err != nil {
		return response{}, fmt.Errorf("nothing was restored: %w", err)
	}
	ctx, cancel := k.detach(ctx)
	defer cancel()
	k.record(ctx, "data restore replaces the data of %s with %s, on %s", k.app,
		cmp.Or(c.State, sourceNames[c.Source]), k.NodeName)
	result := ops.DataResult{Node: k.NodeName, Size: r.header.Bytes}
	result.Warnings, err = r.restart(ctx, isSpread)
	result.Warnings = append(result.Warnings, unused...)
	if _, err := os.Stat(k.dir.CopyRemains(r.next)); err == nil {
		r.notes = append(r.notes, fmt.Sprintf("for lack of space, the copy on %s has become the data; the files that "+
			"differ in its other copies are set aside in %s", k.NodeName, k.dir.CopyRemains(r.next)))
	}
	result.Notes = append(k.describeAsideSince(aside), r.notes...)
	if err != nil {
		err = errors.New(strings.Join(slices.Concat([]string{err.Error()}, unused, result.Notes), "; "))
	}
	return response{Result: result}, err
}

// fetch puts the snapshot into a new folder, and returns the names of its top folders. If the source is a local copy
// and the disk has no room to duplicate it, fetch creates hard links to the copy's files instead.
func (r *restore) fetch(ctx context.Context, dir string, accounts []snapshot.Account) ([]string, error) {
	if r.call.Source == ops.FromNothing {
		return nil, nil
	}
	err := r.extract(ctx, dir)
	if err == nil {
		return snapshot.Finish(ctx, dir, accounts)
	}
	if !snapshot.IsNoSpace(err) || r.call.Node != r.NodeName || r.call.Copy == 0 {
		return nil, err
	}
	if refusal := r.dir.CheckBorrowing(); refusal != nil {
		return nil, fmt.Errorf("%w, and the copy cannot be used in place: %w", err, refusal)
	}
	names, borrowErr := snapshot.Borrow(ctx, r.dir.CopyPath(r.call.Copy), dir, accounts)
	if borrowErr != nil {
		return nil, fmt.Errorf("%w, and the copy cannot be used in place: %w", err, borrowErr)
	}
	r.borrowedCopy = r.call.Copy
	return names, nil
}

func (r *restore) extract(ctx context.Context, dir string) error {
	archive := r.call.in
	if r.call.Source != ops.FromArchive {
		r.call.report("reading "+cmp.Or(r.call.State, "the copy")+" on "+r.call.Node, 0, 0)
		in, out := io.Pipe()
		defer in.Close()
		archive = in
		go func() {
			export := call{request: request{Op: opExportCopy, App: r.app, Copy: r.call.Copy, Node: r.NodeName}, out: out}
			if r.call.Copy == 0 {
				export.Op, export.State = opExportState, r.call.State
			}
			_, err := r.peers.call(ctx, r.call.Node, export)
			out.CloseWithError(err)
		}()
	}
	return snapshot.Extract(ctx, archive, dir, doctor.FullDiskLimit, func(h datafile.Header) error {
		r.header = h
		if h.App == r.app {
			return nil
		}
		if !r.call.IsForced {
			return fmt.Errorf("the archive has the data of the app %.100q, and not of %s: add --force to use it", h.App, r.app)
		}
		r.header.Node = "" // The archive has none of this app's writes, whenever it was made.
		return nil
	})
}

// decide commits the restore by making the claim of the staged data the best known claim. The app stays stopped until
// r.restart is called.
func (r *restore) decide(ctx context.Context, record *datadir.Record) error {
	if err := cmp.Or(context.Cause(ctx), r.checkNoRollout(r.app)); err != nil {
		return err
	}
	if r.bestClaim().Beats(r.previous) {
		return datadir.ErrOvertaken
	}
	r.Marks.setHeld(r.app, true)
	record.Mark.Known, record.BorrowedCopy, record.Uncovered = r.next, r.borrowedCopy, r.uncovered
	record.Restored = datadir.Origin{Node: r.header.Node, Time: r.header.Time}
	if r.previous.Node == "" {
		record.Temporary = r.next
	} else if r.previous.Node != r.NodeName || record.Mark.Live.IsZero() {
		record.Export = r.previousExport
	}
	if r.call.Source == ops.FromArchive && r.header.App == r.app {
		record.Export.Add(r.header.Time)
	}
	return nil
}

// restart waits until the app has stopped everywhere, and then until it runs on the restored data.
func (r *restore) restart(ctx context.Context, isSpread bool) (warnings []string, err error) {
	r.call.report("stopping "+r.app, 0, 0)
	for _, nick := range listKeepingNodes(r.Scheduler.View()) {
		yield := call{request: request{Op: opYield, App: r.app, Claim: r.next, State: r.call.State}}
		yielded, err := r.peers.call(caller.With(ctx, caller.Caller{}), nick, yield)
		r.notes = append(r.notes, yielded.Result.Notes...)
		if err != nil {
			warnings = append(warnings, fmt.Sprintf("%s may still run on %s: %v", r.app, nick, err))
		}
	}
	err = r.awaitInstall(ctx, r.next)
	runsOn := r.next
	if err == nil && isSpread { // Under the claim, all replicas would start on this node.
		err = r.release(ctx)
		runsOn = r.bestClaim()
	}
	if err != nil {
		return nil, err
	}
	r.Marks.setHeld(r.app, false)
	r.call.report("starting "+r.app, 0, 0)
	if err := r.awaitStart(ctx, runsOn); err != nil {
		return nil, fmt.Errorf("the data is restored, but %s does not start: %w", r.app, err)
	}
	if isSpread {
		warnings = append(warnings, fmt.Sprintf("%s runs on %s, and only %s has the restored data", r.app,
			strings.Join(listHolders(r.Scheduler.View(), r.app), ", "), r.NodeName))
	}
	r.awaitSpread(ctx, r.next)
	if r.previous.Node == "" {
		err = r.release(ctx)
	}
	return warnings, err
}

// serveYield waits until this node has heard of a claim, has stopped the app, and has set its data aside.
func serveYield(ctx context.Context, k *keeper, c call) (response, error) {
	hasHeard := awaitView(ctx, k.Scheduler, spreadTimeout, func(v *cluster.View) bool {
		p := v.DataPlacement(k.app)
		return !c.Claim.Beats(p.Claim) && !p.Admits(k.NodeName)
	})
	if !hasHeard {
		return response{}, errors.New("the node has not heard of the new data node")
	}
	k.noteRestored(c.State)
	if err := k.awaitStop(ctx); err != nil || c.Claim.Node == k.NodeName {
		return response{}, err
	}
	k.awaitSetAside(ctx)
	var r response
	if asides := k.dir.Record().Asides; len(asides) > 0 && asides[len(asides)-1].Successor == c.Claim.ID {
		r.Result.Notes = k.describeAsideSince("")
	}
	return r, nil
}

// stage calls receive to create a snapshot folder and finish it, as snapshot.Finish does. It then stages the top
// folders that receive returns, for a claim.
func (k *keeper) stage(
	ctx context.Context, app config.App, c sticky.Claim,
	receive func(dir string) (names []string, err error), decide func(*datadir.Record) error,
) error {
	defer k.Marks.publish(k.app)
	folders, best := foldersOf(app, k.State), k.bestClaim()
	found, err := folders.ReadClaim()
	if err == nil && found.Is(best) && best.Node != k.NodeName && k.placement().State == sticky.Ready {
		err = fmt.Errorf("%s on %s has the mark of the live data on %s: give each node a folder of its own",
			folders[datadir.Shared], k.NodeName, best.Node)
	}
	if err != nil {
		return err
	}
	k.dir.RemoveLeftovers()
	work, err := k.dir.OpenWorkspace()
	if err != nil {
		return err
	}
	defer work.Close()
	names, err := receive(work.Incoming())
	if err != nil {
		return err
	}
	incoming := datadir.Folders{}
	for _, name := range names {
		incoming[name] = snapshot.FolderPath(work.Incoming(), name)
	}
	added, err := k.findAddedFolders(names)
	if err != nil {
		return err
	}
	return k.dir.Stage(c, incoming, added, decide)
}
