package agreement

import (
	"maps"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history/eventlog"
)

// watched is the state of the cluster that the history saw last.
type watched struct {
	view *cluster.View
	// read is the position up to which the facts of the cluster view have been consumed.
	read uint64
	// gone has the identifiers of the peers whose departure was logged.
	gone map[string]bool
}

// handleView logs the changes in the cluster since the previous view. The first view only sets the baseline.
func (h *History) handleView(v *cluster.View) {
	before := h.watched.view
	h.watched.view = v
	facts := v.UnreadFacts(&h.watched.read)
	if before == nil || before == v {
		return
	}
	for _, f := range facts {
		h.logFact(v, f)
	}
	h.adoptManagedApps(before, v)
}

// logFact adds an event of the cluster to the event log.
func (h *History) logFact(v *cluster.View, f cluster.Fact) {
	switch f.Kind {
	case cluster.StateChanged:
		h.record(eventlog.Info, eventlog.CodeStateChanged, h.cfg.Node(), "The state of the cluster is %s, it was %s.",
			f.Cluster, f.Before)
	case cluster.MasterChanged:
		h.logMasterChange(v, f.Node)
	case cluster.ParticipationChanged:
		if f.Node.Identifier != v.Self.Identifier {
			h.logPeerChange(f)
		}
	case cluster.ConflictBegan:
		h.record(eventlog.Warning, eventlog.CodeConflictDetected, h.serviceNamed(f.Process.Group),
			"Process %s runs on %s.", f.Process, strings.Join(identifiers(f.On), ", "))
	case cluster.ConflictEnded:
		h.record(eventlog.Info, eventlog.CodeConflictResolved, h.serviceNamed(f.Process.Group),
			"Process %s is in conflict no more.", f.Process)
	}
}

func (h *History) logMasterChange(v *cluster.View, master cluster.Identity) {
	switch {
	case master.Identifier != "":
		h.record(eventlog.Info, eventlog.CodeMasterElected, h.peer(master), "%s is the Master.", master.Nick)
	// A missing Master is not an error for a node that has left the cluster.
	case v.Self.Availability.IsMember():
		url := ""
		if h.cfg.Exchange != nil {
			url = h.cfg.Exchange()
		}
		h.record(eventlog.Error, eventlog.CodeExchangeError, eventlog.Exchange{URL: url}, "There is no Master.")
	}
}

// peer returns a node of the cluster as the source of an event log record.
func (h *History) peer(n cluster.Identity) eventlog.Node {
	self := h.cfg.Node()
	if n.Nick == self.ID {
		return self
	}
	return eventlog.Node{ID: n.Nick, Org: self.Org, Pattern: strings.Join(n.Stereotypes, ",")}
}

// logPeerChange logs that a peer has left, with the reason, or that it has returned.
func (h *History) logPeerChange(f cluster.Fact) {
	peer := h.peer(f.Node)
	gone := f.DownReason.Kind != cluster.Present
	switch {
	case f.DownReason.IsUnplanned():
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

// adoptManagedApps creates agreements for applications that were already running when the cluster began to
// manage them.
func (h *History) adoptManagedApps(before, v *cluster.View) {
	for i, seen := range v.Applications {
		app := h.apps[seen.Name]
		if i < len(before.Applications) && before.Applications[i] == seen || app == nil || app.agreement != nil ||
			!seen.IsManaged() {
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
				h.handleRunning(app, m)
			}
		}
	}
}

// serviceNamed returns an application as the source of an event log record. The application need not exist on
// this node.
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
