package clustertest

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// SendRequest sends a client request to the node.
func (n *Node) SendRequest(r cluster.Request) { n.requestWithCallback(r, nil) }

func (n *Node) requestWithCallback(r cluster.Request, onReply func(cluster.Reply)) {
	if n.core == nil || n.frozen {
		return
	}
	w := n.w
	w.lastRequestID++
	w.requests[w.lastRequestID] = &clientRequest{node: n, run: n.run, onReply: onReply}
	w.logf(n, "is asked %T %+v", r, r)
	n.step(cluster.ClientRequest{ID: w.lastRequestID, Request: r})
}

// checkReply checks that a reply belongs to a known request, and that no request gets two replies.
func (n *Node) checkReply(r cluster.Reply) {
	a := n.w.requests[r.ID]
	if a == nil {
		n.w.violate("%s answers request %d, which was never made", n.id.Nick, r.ID)
		return
	}
	a.replies++
	n.w.logf(n, "%s", formatReply(r))
	if a.onReply != nil {
		a.onReply(r)
	}
	if a.replies > 1 {
		n.w.violate("request %d was answered twice", r.ID)
	}
}

func formatReply(r cluster.Reply) string {
	predictions, ok := r.Result.([]cluster.Prediction)
	var refused *cluster.RequestError
	switch {
	case errors.As(r.Err, &refused):
		return fmt.Sprintf("answers %s: %s", refused.Reason, refused.Text)
	case !ok:
		return fmt.Sprintf("answers %v", printableResult(r.Result))
	}
	var parts []string
	for _, p := range predictions {
		part := fmt.Sprintf("%s %s", p.Namespec, p.State)
		if len(p.Identifiers) > 0 {
			part += " on " + strings.Join(p.Identifiers, " and ")
		}
		if p.Reason != "" {
			part += " (" + p.Reason + ")"
		}
		parts = append(parts, part)
	}
	return "predicts " + strings.Join(parts, ", ")
}

// checkShare checks a state change that the node publishes: the state transition is allowed, the Master is a
// running instance, and the term never decreases.
func (n *Node) checkShare(s cluster.Share) {
	// A forced state means that the cluster has given up on stopping the process. Stop tracking the process
	// now, because a later update of its state may replace the forced state.
	if f := s.Delta.Forced; f != nil {
		maps.DeleteFunc(n.runningAtShutdown, func(p placement, _ int) bool { return p.Namespec == f.Namespec })
	}
	old := n.modes
	m, ok := s.Delta.ModesAfter(old)
	if !ok {
		if s.Delta.ModesChange != nil {
			n.w.violate("%s publishes a change that does not fit its last published Modes", n.id.Nick)
		}
		return
	}
	n.modes = m
	n.checkNoFalseLoss(old, m)
	if m.State != old.State && !cluster.Allowed(old.State, m.State) {
		n.w.violate("%s hops from %s to %s", n.id.Nick, old.State, m.State)
	}
	if m.State != old.State && m.State <= cluster.Election {
		// A new election abandons all start jobs.
		n.started = map[placement]bool{}
	}
	if closing := m.State == cluster.Restarting || m.State == cluster.ShuttingDown; closing && m.State != old.State {
		n.runningAtShutdown = runningIn(n.core.View())
	}
	if m.Master != "" && m.Instances[m.Master] != cluster.InstanceRunning {
		n.w.violate("%s has the Master %s, which is %s", n.id.Nick, m.Master, m.Instances[m.Master])
	}
	if user := n.w.cfg.Core.Sync[rules.SyncUser]; !user && m.Master != "" && m.Master != old.Master {
		n.checkElection(old.Master, m.Master)
	}
	if m.State == cluster.Conciliation && m.State != old.State && m.Master == n.id.Identifier {
		n.checkConflict()
	}
	if m.Term < old.Term {
		n.w.violate("%s falls back from term %d to %d", n.id.Nick, old.Term, m.Term)
	}
}

// checkElection checks the choice of a new Master. A Master that a running node has already declared has
// priority, then the nodes in core_identifiers, then the node with the smallest nickname.
func (n *Node) checkElection(old, chosen string) {
	v := n.core.View()
	running := func(in *cluster.InstanceView) bool {
		return in != nil && in.State == cluster.InstanceRunning && in.Problem == ""
	}
	var candidates []*cluster.InstanceView
	for _, in := range v.Instances {
		declared := in.Modes.Master
		if in.Identifier == n.id.Identifier {
			declared = old
		}
		if m := v.Instance(declared); running(in) && running(m) {
			candidates = append(candidates, m)
		}
	}
	if len(candidates) == 0 {
		candidates = slices.DeleteFunc(slices.Clone(v.Instances),
			func(in *cluster.InstanceView) bool { return !running(in) })
	}
	core := n.w.preferredMasters(v, running)
	rank := func(in *cluster.InstanceView) string {
		if slices.Contains(core, in.Nick) {
			return "core " + in.Nick
		}
		return "none " + in.Nick
	}
	best := slices.MinFunc(candidates, func(a, b *cluster.InstanceView) int {
		return strings.Compare(rank(a), rank(b))
	})
	if best.Identifier != chosen {
		n.w.violate("%s elects %s rather than %s", n.id.Nick, chosen, best.Nick)
	}
}

// placement identifies a process on a particular node.
type placement struct {
	process.Namespec
	on string
}

// runningIn returns the processes that run according to the view, with their PIDs.
func runningIn(v *cluster.View) map[placement]int {
	running := map[placement]int{}
	for _, app := range v.Applications {
		for _, p := range app.Processes {
			for _, id := range p.Running {
				running[placement{Namespec: p.Namespec, on: id}] = p.At(id).PID
			}
		}
	}
	return running
}

// checkOrder checks that a start or stop command obeys the rules, judged by the sending node's own view.
func (n *Node) checkOrder(o cluster.Order) {
	v := n.core.View()
	if !n.isMember() && o.To != n.id.Identifier {
		n.w.violate("%s gives %s an order although it has left the cluster", n.id.Nick, o.To)
	}
	app := v.Application(o.Namespec.Group)
	if app == nil {
		return
	}
	own := app.Process(o.Namespec.Process)
	n.checkJob(o)
	switch o.Action {
	case cluster.StartProcess:
		to := v.Instance(o.To)
		if own.At(o.To).Disabled {
			n.w.violate("%s starts the disabled %s on %s", n.id.Nick, o.Namespec, o.To)
		}
		if to.Availability != cluster.Serving {
			n.w.violate("%s starts %s on %s, which is %s", n.id.Nick, o.Namespec, o.To, to.Availability)
		}
		if n.orderedAt != n.w.now {
			n.orderedAt = n.w.now
			n.ordered = map[placement]int{}
		}
		n.ordered[placement{Namespec: o.Namespec, on: o.To}] = own.Rules.ExpectedLoad
		load := to.Load + n.pendingLoad(v, o.To)
		if app.Rules.Managed && app.Rules.Distribution != rules.AllInstances {
			load -= n.unplannedLoad(v, app.Name, o.To)
		}
		if load > 100 {
			n.w.violate("%s starts %s on %s, which gives it load %d", n.id.Nick, o.Namespec, o.To, load)
		}
		if n.w.hasNoClients && !n.startedElsewhere(o) {
			n.checkStartOrder(v, app, own)
		}
		n.started[placement{Namespec: o.Namespec, on: o.To}] = true
	case cluster.StopProcess:
		at := placement{Namespec: o.Namespec, on: o.To}
		// An update lock does not protect a duplicate that this node has started itself.
		isOwnDuplicate := o.Cause.Kind == cluster.ByConflict && n.started[at]
		// After the stop, no start sequence waits for this process any more.
		delete(n.started, at)
		if m := v.Self.Modes.State; m == cluster.Restarting || m == cluster.ShuttingDown {
			n.checkStopOrder(v, app, own)
		} else if n.w.hasNoClients && !isOwnDuplicate && slices.Contains(v.Instance(o.To).Locks, app.Name) {
			n.w.violate("%s stops %s on %s, where %s holds its update lock", n.id.Nick, o.Namespec, o.To, app.Name)
		}
	}
}

// pendingLoad returns the load of the processes that this node has just commanded the given node to start, and
// that the view does not count yet.
func (n *Node) pendingLoad(v *cluster.View, identifier string) (load int) {
	for p, l := range n.ordered {
		shown := v.Process(p.Namespec)
		if p.on == identifier && shown != nil && shown.At(identifier) != nil &&
			!(shown.State.IsRunning() && slices.Contains(shown.Running, identifier)) {
			load += l
		}
	}
	return load
}

// unplannedLoad returns the load on a target node that n could not know of when it reserved room there for a
// whole application. This load comes from processes that clients started locally, or that other nodes have
// started since the reservation.
func (n *Node) unplannedLoad(v *cluster.View, app, identifier string) (load int) {
	on, since := n.w.find(identifier), n.w.now
	for _, ch := range on.procs {
		if ch.prog.Group == app && ch.starter == n && ch.info.State.IsRunning() {
			since = min(since, ch.launched-propagationTime)
		}
	}
	for _, app := range v.Applications {
		for _, p := range app.Processes {
			ch := on.find(p.Namespec)
			if p.IsReplica {
				continue
			}
			if slices.Contains(p.Running, identifier) && (ch.starter == nil || ch.starter != n && ch.launched > since) {
				load += p.Rules.ExpectedLoad
			}
		}
	}
	return load
}

// startedElsewhere reports whether a command retries a start that failed on another node. Start order is not
// checked for retries, because a program that was running at the first attempt may be down by now.
func (n *Node) startedElsewhere(o cluster.Order) bool {
	for p := range n.started {
		if p.Namespec == o.Namespec && p.on != o.To {
			return true
		}
	}
	return false
}

// checkStartOrder checks that a process starts only after the processes with a lower start_sequence in its
// application have started, or have exited if they use wait_exit. This applies only to starts that the same
// Master has commanded and still waits for. The sequence does not wait for a program that was running and is
// being restarted by its node.
//
// Clients may interfere with a start sequence on purpose, so the check applies only to scenarios without
// clients.
func (n *Node) checkStartOrder(v *cluster.View, app *cluster.ApplicationView, own *cluster.ProcessView) {
	if !app.Rules.Managed || own.Rules.StartSequence == 0 {
		return
	}
	for _, p := range app.Processes {
		if seq := p.Rules.StartSequence; seq == 0 || seq >= own.Rules.StartSequence {
			continue
		}
		failed := slices.ContainsFunc(p.Infos,
			func(at cluster.ProcessAt) bool { return at.Info.State == process.Fatal })
		isBlocked := slices.ContainsFunc(p.Infos, func(at cluster.ProcessAt) bool { return at.Info.BlockedBy != "" })
		for _, at := range p.Infos {
			s := at.Info.State
			// This second copy waits for the same failed dependency, but its node has not noticed the failure
			// yet.
			if isBlocked && at.Info.WaitsForOthers && at.Info.BlockedBy == "" {
				continue
			}
			// The copy that was meant to stay has failed, and this duplicate is waiting to be stopped.
			if failed && v.Stops > 0 {
				continue
			}
			starting := s == process.Starting || s == process.Backoff || s == process.Running && p.Rules.WaitExit
			if !n.w.isStartOver(p.Namespec, at) && starting && p.State == s && p.Reason == "" &&
				n.started[placement{Namespec: p.Namespec, on: at.Identifier}] &&
				v.Instance(at.Identifier).State == cluster.InstanceRunning {
				n.w.violate("%s starts %s before %s is up", n.id.Nick, own.Namespec, p.Namespec)
			}
		}
	}
}

// checkStopOrder checks that a cluster shutdown stops applications and their processes in descending order of
// stop_sequence. A process that was still starting when the shutdown began, started later or is unreachable is
// exempt, because it ends with its node. A process that has already exited is also exempt, even if n does not
// know that yet. A process with depends_on may stop earlier, together with a dependency.
func (n *Node) checkStopOrder(v *cluster.View, app *cluster.ApplicationView, own *cluster.ProcessView) {
	if slices.ContainsFunc(own.Infos, func(at cluster.ProcessAt) bool { return at.Info.DependsOn != "" }) {
		return
	}
	for _, other := range v.Applications {
		for _, p := range other.Processes {
			up := p.Reason == "" && slices.ContainsFunc(p.Infos, func(at cluster.ProcessAt) bool {
				s := at.Info.State
				pid := n.runningAtShutdown[placement{Namespec: p.Namespec, on: at.Identifier}]
				ch := n.w.find(at.Identifier).find(p.Namespec)
				return pid != 0 && ch != nil && pid == ch.info.PID &&
					(s.IsRunning() || s == process.Stopping) &&
					v.Instance(at.Identifier).State == cluster.InstanceRunning
			})
			if !up {
				continue
			}
			if other.Rules.StopSequence > app.Rules.StopSequence ||
				other == app && p.Rules.StopSequence > own.Rules.StopSequence {
				n.w.violate("%s stops %s before %s", n.id.Nick, own.Namespec, p.Namespec)
			}
		}
	}
}

// A node may write at most maxTerms election terms to disk within termsTime, no matter how many Masters
// compete.
const (
	maxTerms  = 20
	termsTime = 5 * time.Second
)

func (n *Node) checkTerms() {
	if n.w.now-n.termsFrom > termsTime {
		n.terms = 0
		n.termsFrom = n.w.now
	}
	n.terms++
	if n.terms > maxTerms {
		n.w.violate("%s is in term %d, the last of %d within %s", n.id.Nick, n.term, n.terms, n.w.now-n.termsFrom)
	}
}

// checkStep checks the invariants that must hold after every step of a core.
func (n *Node) checkStep() {
	if n.core.IsBatching() {
		return
	}
	if n.w.revoked != nil {
		n.checkRevoked()
	}
	m := n.modes
	if (m.State == cluster.Distribution || m.State == cluster.Operation || m.State == cluster.Conciliation) &&
		m.Master == "" {
		n.w.violate("%s is in %s without a Master", n.id.Nick, m.State)
	}
}

// liveNodes returns the nodes that are running and not frozen.
func (w *World) liveNodes() []*Node {
	var list []*Node
	for _, n := range w.nodes {
		if n.core != nil && !n.frozen {
			list = append(list, n)
		}
	}
	return list
}

// CheckSettled checks the invariants of a cluster that has been idle for a while. Connected nodes must agree on
// the state and the Master, and have equal views. No job may be pending, every request must have a reply, and
// no conflict may remain that a conciliation strategy should have resolved.
func (w *World) CheckSettled() error {
	if w.Violation != "" {
		return fmt.Errorf("%s", w.Violation)
	}
	views := make([]string, len(w.nodes))
	for _, n := range w.liveNodes() {
		views[n.index] = describeView(n.core.View())
	}
	for _, a := range w.liveNodes() {
		m := a.core.View().Self.Modes
		if !a.isMember() {
			if err := a.checkDeparted(); err != nil {
				return err
			}
			continue
		}
		if m.State != cluster.Operation {
			return fmt.Errorf("%s is in %s", a.id.Nick, m.State)
		}
		if m.Starting || m.Stopping {
			return fmt.Errorf("%s still has jobs", a.id.Nick)
		}
		for _, b := range w.liveNodes() {
			if !w.linked(a, b) {
				continue
			}
			if other := b.core.View().Self.Modes; other.Master != m.Master || other.Term != m.Term {
				return fmt.Errorf("%s has Master %s term %d, %s has %s term %d", a.id.Nick, m.Master, m.Term, b.id.Nick,
					other.Master, other.Term)
			}
			if va, vb := views[a.index], views[b.index]; va != vb {
				return fmt.Errorf("the views differ:\n%s:\n%s\n%s:\n%s", a.id.Nick, va, b.id.Nick, vb)
			}
		}
		if len(a.core.View().Conflicts()) > 0 {
			return fmt.Errorf("%s sees conflicts:\n%s", a.id.Nick, describeView(a.core.View()))
		}
		if err := checkSums(a.core.View()); err != nil {
			return fmt.Errorf("%s: %w", a.id.Nick, err)
		}
	}
	for id, q := range w.requests {
		if q.replies == 0 && !q.cancelled && q.node.core != nil && q.node.run == q.run {
			return fmt.Errorf("request %d to %s was never answered", id, q.node.id.Nick)
		}
	}
	if err := w.checkDesiredState(); err != nil {
		return err
	}
	return w.checkViewsMatchReality()
}

// checkDeparted checks that a node that has left the cluster is in the state OFF, has no Master and sees no
// remote processes.
func (n *Node) checkDeparted() error {
	v := n.core.View()
	if m := v.Self.Modes; m.State != cluster.Off || m.Master != "" {
		return fmt.Errorf("%s has left the cluster and is in %s with Master %q", n.id.Nick, m.State, m.Master)
	}
	for _, app := range v.Applications {
		for _, p := range app.Processes {
			if slices.ContainsFunc(p.Running, func(on string) bool { return on != n.id.Identifier }) {
				return fmt.Errorf("%s has left the cluster and sees %s on %q", n.id.Nick, p.Namespec, p.Running)
			}
		}
	}
	return nil
}

// checkSums checks that the summary fields of a View, such as a node's load and failure flag, match the process
// states that they are derived from.
func checkSums(v *cluster.View) error {
	loads := map[string]int{}
	failures := map[string]bool{}
	for _, app := range v.Applications {
		for _, p := range app.Processes {
			if p.Shown == process.Fatal && p.State.IsRunning() {
				return fmt.Errorf("%s is shown FATAL (%s) and is %s", p.Namespec, p.Reason, p.State)
			}
			for _, id := range p.Running {
				if p.State.IsRunning() {
					loads[id] += p.Rules.ExpectedLoad
				}
			}
			for _, at := range p.Infos {
				s := at.Info.State
				if s == process.Fatal || s == process.Exited && !at.Info.Expected {
					failures[at.Identifier] = true
				}
			}
		}
	}
	for _, n := range v.Instances {
		if n.Load != loads[n.Identifier] {
			return fmt.Errorf("load of %s is %d, not %d", n.Nick, n.Load, loads[n.Identifier])
		}
		if n.State == cluster.InstanceRunning && n.Failure != failures[n.Identifier] {
			return fmt.Errorf("failure of %s is %v", n.Nick, n.Failure)
		}
	}
	return nil
}

// checkViewsMatchReality checks that each core's view of nodes and processes matches the actual state of the
// simulation.
func (w *World) checkViewsMatchReality() error {
	for _, a := range w.liveNodes() {
		v := a.core.View()
		for _, b := range w.liveNodes() {
			if !w.linked(a, b) {
				continue
			}
			if s := v.Instance(b.id.Identifier).Availability; s != b.availability {
				return fmt.Errorf("%s believes that %s is %s, not %s", a.id.Nick, b.id.Nick, s, b.availability)
			}
			if locks := v.Instance(b.id.Identifier).Locks; !slices.Equal(locks, b.locks) {
				return fmt.Errorf("%s believes that %q are locked on %s, not %q", a.id.Nick, locks, b.id.Nick, b.locks)
			}
			for _, ch := range b.procs {
				if ch.isRemoved {
					continue
				}
				info := v.Application(ch.info.Group).Process(ch.info.Name).At(b.id.Identifier)
				reported := *info
				reported.HasCrashed = ch.info.HasCrashed
				reported.Change = ch.info.Change
				reported.Stamp = ch.info.Stamp
				reported.Replica = cluster.ReplicaStatus{Replica: info.Replica.Replica} // The core adds the rest.
				if reported != ch.info {
					return fmt.Errorf("%s believes %+v of %s, which is %+v", a.id.Nick, reported, b.id.Nick, ch.info)
				}
			}
		}
	}
	return nil
}

// describeView formats the parts of a view on which all connected nodes must agree.
func describeView(v *cluster.View) string {
	var b strings.Builder
	// With discovery, each node lists itself first.
	byNick := func(a, b *cluster.InstanceView) int { return strings.Compare(a.Nick, b.Nick) }
	for _, n := range slices.SortedFunc(slices.Values(v.Instances), byNick) {
		fmt.Fprintf(&b, "%s %s\n", n.Nick, n.State)
	}
	for _, app := range v.Applications {
		fmt.Fprintf(&b, "%s %s major=%v minor=%v\n", app.Name, app.State, app.Major, app.Minor)
		for _, p := range app.Processes {
			running := slices.Clone(p.Running)
			slices.Sort(running)
			fmt.Fprintf(&b, "  %s %s %v %q\n", p.Namespec, p.Shown, running, p.ExtraArgs)
		}
	}
	return b.String()
}
