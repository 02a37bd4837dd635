package clustering

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/actionlog"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history"
)

// decisionsPath is the URL path at which the Master receives history records from other nodes.
const decisionsPath = "/cluster/decisions"

const (
	decisionQueue   = 1024
	decisionTimeout = transit.MinTimeout
	maxDecision     = 64 << 10
)

// decisions records cluster decisions in the Master's history, where users look for them, regardless of which
// node made them. A record that cannot be delivered to the Master goes into the local history.
type decisions struct {
	deps   *resources
	queue  chan history.Record
	master string // nickname of the last known Master, or ""
	cursor uint64 // cursor position for View.UnreadFacts
	// behindCut holds the facts about silent nodes that have raised no alarm, because a peer still reached the node.
	behindCut []cluster.Fact
}

func newDecisions(deps *resources) *decisions {
	return &decisions{deps: deps, queue: make(chan history.Record, decisionQueue)}
}

// recordedVerbs describes the orders that the history shows.
var recordedVerbs = map[cluster.Action]string{
	cluster.StartProcess:  "started on",
	cluster.StopProcess:   "stopped on",
	cluster.StartReplica:  "started on",
	cluster.StopReplica:   "stopped on",
	cluster.RemoveReplica: "removed from",
}

// recordOrder records that this node has sent a start or stop command to a node.
func (d *decisions) recordOrder(o cluster.Order) {
	verb := recordedVerbs[o.Action]
	if verb == "" {
		return
	}
	text := fmt.Sprintf("%s is to be %s %s, %s", o.Namespec, verb, d.nick(o.To), explainOrder(o))
	if o.Action == cluster.StartProcess {
		text += ", strategy " + o.Strategy.String()
	}
	by := o.Cause.By
	if o.Cause.Kind == cluster.ByFailure {
		by.API = caller.Repair
	}
	d.enqueue(actionlog.CausedBy(by, history.Record{Name: o.Namespec.String(), Text: text}))
}

// explainOrder returns the reason for an order as a clause. The cause ByScale covers more than the command scale, for
// example the stop of an app for a restore.
func explainOrder(o cluster.Order) string {
	switch {
	case o.Cause.Kind != cluster.ByScale:
		return "for the " + o.Cause.String()
	case o.Action == cluster.StartReplica:
		return "because the program needs this replica"
	}
	return "because this replica should not run there now"
}

// recordForced records that the cluster forced the state of a process, because it could not start or stop it.
func (d *decisions) recordForced(f cluster.Forced) {
	// The state UNKNOWN means that an earlier forced state is being cleared.
	if f.State == process.Unknown {
		return
	}
	text := fmt.Sprintf("%s is %s: %s", f.Namespec, f.State, f.Explanation())
	d.enqueue(history.Record{Name: f.Namespec.String(), State: f.State.String(), Text: text})
}

func (d *decisions) nick(identifier string) string {
	if i := d.deps.Cluster.View().Instance(identifier); i != nil {
		return i.Nick
	}
	return identifier
}

func (d *decisions) enqueue(r history.Record) {
	r.Kind = history.Master
	select {
	case d.queue <- r:
	default:
		d.deps.History.Add(r)
	}
}

// run forwards decisions to the Master until ctx is done. On the Master, it also records node state changes.
func (d *decisions) run(ctx context.Context) {
	watch := d.deps.Cluster.Watch(clusternode.ViewQueue)
	defer watch.Close()
	for {
		select {
		case r := <-d.queue:
			d.forwardToMaster(ctx, r)
		case v := <-watch.C:
			d.recordNodeChanges(v)
		case <-ctx.Done():
			return
		}
	}
}

// forwardToMaster sends a record to the Master. If that fails or this node is the Master, it is stored locally.
func (d *decisions) forwardToMaster(ctx context.Context, r history.Record) {
	c := d.deps.Cluster
	v := c.View()
	if m := v.Master(); m != nil && m != v.Self {
		ctx, cancel := transit.WithTimeout(ctx, decisionTimeout)
		defer cancel()
		if c.PostJSON(ctx, m.Identifier, decisionsPath, r) == nil {
			return
		}
	}
	d.deps.History.Add(r)
}

// ServeHTTP receives a decision record from a peer and adds it to the local history.
func (d *decisions) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	body, err := io.ReadAll(http.MaxBytesReader(w, req.Body, maxDecision))
	var r history.Record
	if err == nil {
		err = json.NewDecoder(bytes.NewReader(body)).Decode(&r)
	}
	if err != nil || r.Kind != history.Master {
		http.Error(w, "the request body is not a history record of the Master", http.StatusBadRequest)
		return
	}
	d.deps.History.Add(r)
	w.WriteHeader(http.StatusNoContent)
}

// recordNodeChanges adds node state changes and Master changes to the history if this node is the Master. While
// there is no Master, the changes stay unread, so that the next Master records them.
func (d *decisions) recordNodeChanges(v *cluster.View) {
	master := v.Master()
	if master == nil {
		return
	}
	for _, f := range slices.Concat(d.takeConfirmedSilences(v), v.UnreadFacts(&d.cursor)) {
		r := history.Record{Kind: history.Master, Name: f.Node.Nick, Text: f.String()}
		switch {
		case f.Kind == cluster.ParticipationChanged:
			r = actionlog.CausedBy(f.DownReason.By, r)
			r.State = f.State.String()
			isUnresponsive := f.DownReason.Kind == cluster.IsUnresponsive
			if n := v.Instance(f.Node.Identifier); n != nil && isUnresponsive && v.IsBehindCut(n) {
				d.behindCut = append(d.behindCut, f)
			} else if f.DownReason.IsUnplanned() {
				r.Alarm = config.NotifyNodeLost
			}
			if f.DownReason.Kind == cluster.WasLost {
				r.Event = history.EventNodeLost
				r.Loss = history.NewNodeLoss(process.Names(f.DownReason.WasRunning))
			}
		case f.Kind == cluster.MasterChanged && f.Node.Nick != "" && f.Node.Nick != d.master:
			if d.master != "" {
				r.Text += ", after " + d.master
			}
			r.Event = history.EventMasterChanged
			d.master = f.Node.Nick
		default:
			continue
		}
		if master == v.Self {
			d.deps.History.Add(r)
		}
	}
}

// takeConfirmedSilences removes the nodes that are no longer behind a cut link from d.behindCut. It returns the facts of
// those that are still silent, and that no peer reaches either.
func (d *decisions) takeConfirmedSilences(v *cluster.View) (confirmed []cluster.Fact) {
	var remaining []cluster.Fact
	for _, f := range d.behindCut {
		switch n := v.Instance(f.Node.Identifier); {
		case n == nil || n.DownReason.Kind != cluster.IsUnresponsive:
		case v.IsBehindCut(n):
			remaining = append(remaining, f)
		default:
			confirmed = append(confirmed, f)
		}
	}
	d.behindCut = remaining
	return confirmed
}
