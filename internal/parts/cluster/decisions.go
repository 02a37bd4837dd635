package cluster

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/history"
	"github.com/supvisors/supvisors/internal/process"
)

// decisionsPath is where the Master takes what others have decided.
const decisionsPath = "/cluster/decisions"

const (
	decisionQueue   = 1024
	decisionTimeout = 5 * time.Second
	maxDecision     = 64 << 10
)

// decisions brings what is decided for the cluster into the history of the Master, whichever node was asked: there it is looked for. What cannot get
// there stays in the history of this node.
type decisions struct {
	base   *base.Base
	queue  chan history.Record
	master string // the nick of the last one that this node knew; "" before the first one
	read   uint64 // see View.News
}

func newDecisions(b *base.Base) *decisions {
	return &decisions{base: b, queue: make(chan history.Record, decisionQueue)}
}

// sent tells of an order to a node.
func (d *decisions) sent(o cluster.Order) {
	verb := map[cluster.Action]string{cluster.StartProcess: "started", cluster.StopProcess: "stopped"}[o.Action]
	if verb == "" {
		return
	}
	text := fmt.Sprintf("%s is to be %s on %s, for the %s", o.Namespec, verb, d.nick(o.To), o.Cause)
	if o.Action == cluster.StartProcess {
		text += ", strategy " + o.Strategy.String()
	}
	by := o.Cause.By
	if o.Cause.Why == cluster.ByFailure {
		by.Door = caller.Repair
	}
	d.decided(base.CausedBy(by, history.Record{Name: o.Namespec.String(), Text: text}))
}

// forced tells of a process that the cluster could not start or stop.
func (d *decisions) forced(f cluster.Forced) {
	if f.State == process.Unknown { // it is taken back
		return
	}
	text := fmt.Sprintf("%s is %s: %s", f.Namespec, f.State, f.Explanation())
	d.decided(history.Record{Name: f.Namespec.String(), State: f.State.String(), Text: text})
}

func (d *decisions) nick(identifier string) string {
	if i := d.base.Cluster.View().Instance(identifier); i != nil {
		return i.Nick
	}
	return identifier
}

func (d *decisions) decided(r history.Record) {
	r.Kind = history.Master
	select {
	case d.queue <- r:
	default:
		d.base.History.Add(r)
	}
}

// run passes decisions on until ctx ends, and tells what becomes of the nodes while this one is the Master.
func (d *decisions) run(ctx context.Context) {
	watch := d.base.Cluster.Watch(base.ViewQueue)
	defer watch.Close()
	for {
		select {
		case r := <-d.queue:
			d.pass(ctx, r)
		case v := <-watch.C:
			d.look(v)
		case <-ctx.Done():
			return
		}
	}
}

// pass brings a decision to the Master.
func (d *decisions) pass(ctx context.Context, r history.Record) {
	c := d.base.Cluster
	v := c.View()
	if m := v.Master(); m != nil && m != v.Self {
		ctx, cancel := context.WithTimeout(ctx, decisionTimeout)
		defer cancel()
		if c.Tell(ctx, m.Identifier, decisionsPath, r) == nil {
			return
		}
	}
	d.base.History.Add(r)
}

// ServeHTTP takes the decision of a peer.
func (d *decisions) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	body, err := io.ReadAll(http.MaxBytesReader(w, req.Body, maxDecision))
	var r history.Record
	if err == nil {
		err = json.NewDecoder(bytes.NewReader(body)).Decode(&r)
	}
	if err != nil || r.Kind != history.Master {
		http.Error(w, "this is no decision", http.StatusBadRequest)
		return
	}
	d.base.History.Add(r)
	w.WriteHeader(http.StatusNoContent)
}

// look tells what the Master sees happen to nodes. While there is no Master, the next one tells it.
func (d *decisions) look(v *cluster.View) {
	master := v.Master()
	if master == nil {
		return
	}
	for _, f := range v.News(&d.read) {
		r := history.Record{Kind: history.Master, Name: f.Node.Nick, Text: f.String()}
		switch {
		case f.Kind == cluster.PartChanged:
			r = base.CausedBy(f.Absence.By, r)
			r.State = f.State.String()
			if f.Absence.Missed() {
				r.Alarm = config.NotifyNodeLost
			}
			if f.Absence.Kind == cluster.WasLost {
				r.Event = history.EventNodeLost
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
			d.base.History.Add(r)
		}
	}
}
