package agreement

import (
	"maps"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/history/eventlog"
	"github.com/supvisors/supvisors/internal/process"
)

// watched is what was seen of the cluster last.
type watched struct {
	view *cluster.View
	read uint64          // see View.News
	gone map[string]bool // peers of which it was told that they are gone
}

// look writes down what has changed in the cluster. The first View is where it begins.
func (h *History) look(v *cluster.View) {
	before := h.watched.view
	h.watched.view = v
	news := v.News(&h.watched.read)
	if before == nil || before == v {
		return
	}
	for _, f := range news {
		h.tell(v, f)
	}
	h.lookAtRules(before, v)
}

// tell writes down what has happened in the cluster.
func (h *History) tell(v *cluster.View, f cluster.Fact) {
	switch f.Kind {
	case cluster.StateChanged:
		h.record(journal.Info, journal.CodeStateChanged, h.cfg.Node(), "The state of the cluster is %s, it was %s.",
			f.Cluster, f.Before)
	case cluster.MasterChanged:
		h.tellMaster(v, f.Node)
	case cluster.PartChanged:
		if f.Node.Identifier != v.Self.Identifier {
			h.tellPeer(f)
		}
	case cluster.ConflictBegan:
		h.record(journal.Warning, journal.CodeConflictDetected, h.serviceNamed(f.Process.Group),
			"Process %s runs on %s.", f.Process, strings.Join(identifiers(f.On), ", "))
	case cluster.ConflictEnded:
		h.record(journal.Info, journal.CodeConflictResolved, h.serviceNamed(f.Process.Group),
			"Process %s is in conflict no more.", f.Process)
	}
}

func (h *History) tellMaster(v *cluster.View, master cluster.Identity) {
	switch {
	case master.Identifier != "":
		h.record(eventlog.Info, eventlog.CodeMasterElected, h.peer(master), "%s is the Master.", master.Nick)
	case v.Self.Standing < cluster.Withdrawn: // else it is in no cluster
		url := ""
		if h.cfg.Exchange != nil {
			url = h.cfg.Exchange()
		}
		h.record(eventlog.Error, eventlog.CodeExchangeError, eventlog.Exchange{URL: url}, "There is no Master.")
	}
}

// peer returns another node as records name it.
func (h *History) peer(n cluster.Identity) eventlog.Node {
	self := h.cfg.Node()
	if n.Nick == self.ID {
		return self
	}
	return eventlog.Node{ID: n.Nick, Org: self.Org, Pattern: strings.Join(n.Stereotypes, ",")}
}

// tellPeer tells that a peer is gone, and why, or that it is back.
func (h *History) tellPeer(f cluster.Fact) {
	peer := h.peer(f.Node)
	gone := f.Absence.Kind != cluster.Present
	switch {
	case f.Absence.Missed():
		h.record(eventlog.Warning, eventlog.CodePeerLost, peer, "Node %s.", f)
	case gone:
		h.record(eventlog.Info, eventlog.CodePeerEnded, peer, "Node %s.", f)
	case h.watched.gone[f.Node.Identifier]:
		h.record(eventlog.Info, eventlog.CodePeerBack, peer, "Node %s is back.", f.Node.Nick)
	}
	if gone {
		h.watched.gone[f.Node.Identifier] = true
	} else {
		delete(h.watched.gone, f.Node.Identifier)
	}
}

// lookAtRules makes agreements about what ran here before the rules had the cluster manage it, or before the cluster knew of it.
func (h *History) lookAtRules(before, v *cluster.View) {
	for i, seen := range v.Applications {
		app := h.apps[seen.Name]
		if i < len(before.Applications) && before.Applications[i] == seen || app == nil || app.agreement != nil ||
			!seen.Rules.Managed {
			continue
		}
		for _, name := range slices.Sorted(maps.Keys(app.processes)) {
			m := app.processes[name]
			if !m.info.State.IsRunning() {
				continue
			}
			h.attach(app, m, m.info.Start)
			app.run.Managed = true
			if m.info.State == process.Running {
				h.running(app, m)
			}
		}
	}
}

// serviceNamed returns an application as records name it; it need not be one of this node.
func (h *History) serviceNamed(group string) eventlog.Source {
	if app := h.apps[group]; app != nil {
		return h.serviceSource(app)
	}
	return h.serviceSource(&application{name: group})
}

func identifiers(nodes []cluster.Identity) (list []string) {
	for _, n := range nodes {
		list = append(list, n.Identifier)
	}
	return list
}
