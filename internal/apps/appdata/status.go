package appdata

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/appdata/datadir"
	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/transit"
)

// A node has this long to report its status: for a summary, and for a command.
const quickSurvey, fullSurvey = 2 * time.Second, 20 * time.Second

// A status is what one node has of an app's data.
type status struct {
	// IsChanging is read before Known. If it is false, no move that has begun earlier can change Known any more.
	IsChanging bool           `json:"changing,omitempty"`
	Known      sticky.Claim   `json:"known,omitzero"`
	Counter    sticky.Counter `json:"counter,omitzero"`
	Restored   datadir.Origin `json:"restored,omitzero"`
	Size       int64          `json:"size"`
	CopyEvery  time.Duration  `json:"copy_every,omitempty"`
	Copies     []keptCopy     `json:"copies,omitempty"`
	Export     lastExport     `json:"export,omitzero"`
}

// A keptCopy describes a copy without relying on the clock of its node.
type keptCopy struct {
	Node       string        `json:"node"`
	Number     int           `json:"number"`
	Generation int64         `json:"generation"`
	Age        time.Duration `json:"age"`
}

func serveStatus(_ context.Context, k *keeper, _ call) (response, error) {
	app, _ := k.rollouts.LoadedApp(k.app)
	s := status{IsChanging: k.turns.isChanging(), Size: k.found().size, CopyEvery: app.CopyEvery, Export: k.lastExport()}
	r := k.dir.Record()
	s.Known, s.Counter, s.Restored = r.Mark.Known, k.dir.Counter(r.Mark.Known), r.Restored
	for _, c := range k.dir.Copies() {
		age := max(time.Since(c.Time), 0)
		s.Copies = append(s.Copies, keptCopy{Node: k.NodeName, Number: c.Number, Generation: c.Claim.Generation, Age: age})
	}
	return response{Status: s}, nil
}

// serveMeasure walks the data for its size, and looks for databases outside it.
func serveMeasure(ctx context.Context, k *keeper, _ call) (r response, err error) {
	r.Status.Export = k.lastExport()
	app, isHere := k.rollouts.LoadedApp(k.app)
	if !isHere { // The data outlives undeploy.
		folders := k.dir.Record().Folders
		r.Result.Warnings = []string{k.app + " is not deployed on " + k.NodeName + ": its data stays for the next deploy"}
		r.Result.Size, err = snapshot.Source{Folders: folders, Omit: folders.Reserved()}.Size(ctx)
		return r, err
	}
	r.Missing = k.describeMissing(ctx)
	warnings := slices.Clone(r.Missing)
	if node, copyNode := k.Scheduler.View().FindOlderData(k.app); node != "" {
		warnings = append(warnings, olderDataError(k.app, node, copyNode).Error())
	} else if k.placement().State == sticky.Lost {
		what := cmp.Or(k.dir.LostFolder(), k.dir.Record().Folders[datadir.Shared]+" or its mark")
		warnings = append(warnings, fmt.Sprintf("%s runs, but the data in %s is gone, or is from before a move or a restore: "+
			"put the current data back. %s. To start without data, add --empty to that command",
			k.NodeName, what, ops.AdviseLastResort(k.app)))
	} else if err := k.checkShrinkage(); err != nil {
		warnings = append(warnings, err.Error())
	} else if app.CopyEvery > 0 && !hasOtherMembers(k.Scheduler.View()) {
		warnings = append(warnings, "copy_every needs a second node: on a single server, use supervisorctl data save")
	} else if app.CopyEvery > 0 && lacksCopyNode(k.Scheduler.View(), k.app, k.found()) {
		warnings = append(warnings, "no other eligible node is running that could keep a copy")
	} else if err := k.found().copyErr; err != nil {
		warnings = append(warnings, "the last copy has failed: "+err.Error())
	} else if app.CopyEvery > 0 && k.placement().IsSticky() && k.dir.Record().CopyTime.IsZero() {
		warnings = append(warnings, "the first copy from "+k.NodeName+" is pending")
	}
	r.Result.Warnings = warnings
	r.Result.Size, err = k.measure(ctx, app)
	return r, err
}

// askStatus asks in the name of the node, because a user may be limited to some nodes.
func (p peers) askStatus(ctx context.Context, nick, app string, timeout time.Duration) (status, error) {
	ctx, cancel := transit.WithTimeout(caller.With(ctx, caller.Caller{}), timeout)
	defer cancel()
	r, err := p.call(ctx, nick, call{request: request{Op: opStatus, App: app}})
	return r.Status, err
}

// survey returns the status of each node that responds in time, by nick.
func (p peers) survey(ctx context.Context, app string, timeout time.Duration) map[string]status {
	all := map[string]status{}
	var mu sync.Mutex
	var calls sync.WaitGroup
	for _, nick := range listKeepingNodes(p.scheduler.View()) {
		calls.Go(func() {
			if s, err := p.askStatus(ctx, nick, app, timeout); err == nil {
				mu.Lock()
				defer mu.Unlock()
				all[nick] = s
			}
		})
	}
	calls.Wait()
	return all
}

// listCopies returns the newest copy, and the other one whose age is closest to a day, as far as they exist.
func listCopies(nodes map[string]status) (copies []keptCopy) {
	for _, s := range nodes {
		copies = append(copies, s.Copies...)
	}
	if len(copies) < 2 {
		return copies
	}
	slices.SortFunc(copies, func(a, b keptCopy) int {
		return cmp.Or(cmp.Compare(b.Generation, a.Generation), cmp.Compare(a.Age, b.Age), b.Number-a.Number)
	})
	target := copies[0].Age + 24*time.Hour
	older := slices.MinFunc(copies[1:], func(a, b keptCopy) int {
		return cmp.Compare((a.Age - target).Abs(), (b.Age - target).Abs())
	})
	return []keptCopy{copies[0], older}
}

var stateNames = map[sticky.State]string{
	sticky.Free: ops.DataFree, sticky.Ready: ops.DataReady, sticky.Moving: ops.DataMoving, sticky.Lost: ops.DataLost,
}

func (p *Part) describe(ctx context.Context, app string, timeout time.Duration) ops.Data {
	at := p.local.Scheduler.View().DataPlacement(app)
	d := ops.Data{App: app, Node: at.Node, State: stateNames[at.State], Generation: at.Generation, Size: -1}
	if at.IsZero() {
		return d
	}
	if down := p.local.Scheduler.View().DownReasonOf(at.Node); at.State == sticky.Lost && down.IsPlanned() {
		d.Absence = down.Brief()
	}
	nodes := p.local.peers.survey(ctx, app, timeout)
	d.ExportState, d.ExportAge = nodes[at.Node].Export.describe()
	for nick, s := range nodes {
		d.CopyEvery = max(d.CopyEvery, int64(s.CopyEvery.Seconds()))
		if nick == at.Node && at.State != sticky.Lost {
			d.Size = s.Size
		}
	}
	for _, c := range listCopies(nodes) {
		d.Copies = append(d.Copies, ops.DataCopy{Node: c.Node, Age: int64(c.Age.Seconds())})
	}
	return d
}

// SummarizeData implements api.AppData.
func (p *Part) SummarizeData(ctx context.Context, app string) (ops.Data, bool) {
	if !p.local.Scheduler.View().DataPlacement(app).IsSticky() {
		return ops.Data{}, false
	}
	d := p.describe(ctx, app, quickSurvey)
	// A summary has no room for the warning that such a copy does not outlive the disk.
	d.Copies = slices.DeleteFunc(d.Copies, func(c ops.DataCopy) bool {
		return c.Node == d.Node && d.State != ops.DataLost
	})
	return d, true
}

// ListData implements api.AppData.
func (p *Part) ListData(ctx context.Context, app string) (list []ops.Data, err error) {
	if app != "" {
		list = p.measureApp(ctx, app)
		for _, s := range p.local.peers.collectStates(ctx, app) {
			for i := range list {
				list[i].States = append(list[i].States, s.DataState)
			}
		}
		return list, ctx.Err()
	}
	v, apps := p.local.Scheduler.View(), p.local.rollouts.DeployedApps()
	for _, app := range v.AppsWithDataMarks() {
		if v.DataPlacement(app).State == sticky.Ready && !slices.Contains(apps, app) { // The data outlives undeploy.
			apps = append(apps, app)
		}
	}
	for _, app := range apps {
		if caller.From(ctx).MayAccessAll(app) {
			list = append(list, p.measureApp(ctx, app)...)
		}
	}
	return slices.DeleteFunc(list, func(d ops.Data) bool {
		return d.State == ops.DataFree && d.Size == 0 && len(d.Warnings) == 0
	}), ctx.Err()
}

func (p *Part) measureApp(ctx context.Context, app string) (list []ops.Data) {
	d := p.describe(ctx, app, fullSurvey)
	if d.State == ops.DataLost && findRunning(p.local.Scheduler.View(), d.Node) == nil {
		return []ops.Data{d}
	}
	for _, d.Node = range listDataNodes(p.local.Scheduler.View(), app) {
		r, err := p.local.peers.call(ctx, d.Node, call{request: request{Op: opMeasure, App: app}})
		d.Size, d.Warnings = r.Result.Size, r.Result.Warnings
		d.ExportState, d.ExportAge = r.Status.Export.describe()
		if err != nil {
			d.Size, d.Warnings = -1, append(d.Warnings, "the size is unknown: "+err.Error())
		}
		if d.State == ops.DataReady && len(d.Copies) > 0 && d.Copies[0].Node == d.Node {
			d.Warnings = append(d.Warnings, "the copy is on the data node itself, and would be lost with its disk")
		}
		list = append(list, d)
	}
	return list
}

// listDataNodes returns the data node of a sticky app. For another app, it returns the nodes with its replicas, or else
// the eligible ones.
func listDataNodes(v *cluster.View, app string) []string {
	if p := v.DataPlacement(app); p.IsSticky() {
		return []string{p.Node}
	}
	if holders := listHolders(v, app); len(holders) > 0 {
		return holders
	}
	return listEligible(v, app)
}

func listEligible(v *cluster.View, app string) []string {
	return slices.DeleteFunc(listKeepingNodes(v), func(nick string) bool { return checkEligible(v, app, nick) != nil })
}

// findDataNode returns the only node with data of an app.
func findDataNode(v *cluster.View, app string) (string, error) {
	if node, copyNode := v.FindOlderData(app); node != "" {
		return "", olderDataError(app, node, copyNode)
	}
	switch nodes := listDataNodes(v, app); {
	case v.DataPlacement(app).State == sticky.Lost:
		return "", fmt.Errorf("the data of %s on %s is missing or unreachable: bring it back. %s",
			app, nodes[0], ops.AdviseLastResort(app))
	case len(nodes) == 0:
		return "", fmt.Errorf("%s runs on no node: name one with --nodes", app)
	case len(nodes) > 1:
		return "", fmt.Errorf("%s has separate data on %s: choose one with --nodes", app, strings.Join(nodes, ", "))
	default:
		return nodes[0], nil
	}
}
