package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/process"
)

// ReplicaProposal describes the replicated programs of a version that is about to be rolled out.
type ReplicaProposal struct {
	// Nodes lists the nodes that take part, in the order in which they change.
	Nodes []NodeProposal `json:"nodes,omitempty"`
	// KeepsOptions is true if the version has only code, so that no option of a program changes.
	KeepsOptions bool `json:"keeps_options,omitempty"`
	// IsRollback is true if a user returns to an earlier version.
	IsRollback bool `json:"rollback,omitempty"`
	// DataNode is the nick of the data node of an app that becomes sticky with this version, or "".
	DataNode string `json:"data_node,omitempty"`
	// LeavesData is true if the app stops being sticky before its replicas start, and cannot run on its data node.
	LeavesData bool `json:"leaves_data,omitempty"`
	// LeftBytes is the size of the data that the first version of an app finds on each node, by nick.
	LeftBytes map[string]int64 `json:"left_bytes,omitempty"`
	// HasHandover is true if the old exclusive programs stop on all nodes before the first node changes.
	HasHandover bool `json:"handover,omitempty"`
}

// NodeProposal is the part of a ReplicaProposal that one node contributes.
type NodeProposal struct {
	Nick string `json:"nick"`
	// Programs holds the affected programs as the node would offer them with the version.
	Programs []process.ReplicatedProgram `json:"programs,omitempty"`
	// Removed lists the programs that the node would not offer any more.
	Removed []process.Namespec `json:"removed,omitempty"`
	// Dependencies holds the dependencies of the node's affected processes.
	Dependencies []process.Dependency `json:"dependencies,omitempty"`
	// Untouched lists the programs whose replicas keep running on the node, because of restart_on_deploy=false.
	Untouched []process.Namespec `json:"untouched,omitempty"`
	// MovesFiles is true if the node has to stop the whole app, in order to move its files to the shared folder.
	MovesFiles bool `json:"moves_files,omitempty"`
	// Quorum lists the changes to processes with the policy QUORUM.
	Quorum QuorumChanges `json:"quorum,omitzero"`
}

// Programs returns the sorted names of all programs that the proposal affects.
func (p ReplicaProposal) Programs() []process.Namespec {
	var names []process.Namespec
	for _, n := range p.Nodes {
		names = append(names, n.Removed...)
		for _, program := range n.Programs {
			names = append(names, program.Name())
		}
	}
	slices.SortFunc(names, compareNames)
	return slices.Compact(names)
}

// PlanReplicas fixes the count of each program of a proposal, and the node of each new replica. The error has one
// line for each program that lacks nodes or ports, or would not serve a URL that it takes over.
func (v *View) PlanReplicas(proposal ReplicaProposal) ([]ReplicaChange, error) {
	p := &changePlanner{view: v, proposal: proposal, processes: v.countProcesses()}
	drafts := mapSlice(proposal.Programs(), p.draftChange)
	p.relatePrograms(drafts)
	var errs []error
	for _, d := range drafts {
		p.relateToQuorum(d)
		if d.After != nil && !d.After.IsJob {
			errs = append(errs, cmp.Or(p.placeReplicas(d), p.checkTakeovers(d)))
		}
	}
	if !proposal.KeepsOptions {
		errs = append(errs, p.checkPorts(drafts)...)
	}
	for _, d := range drafts {
		p.planSpare(d, drafts)
		errs = append(errs, p.checkEarlyStops(d))
	}
	return mapSlice(drafts, func(d *changeDraft) ReplicaChange { return d.ReplicaChange }), errors.Join(errs...)
}

// countProcesses returns the number of processes that are up on each node, by identifier.
func (v *View) countProcesses() map[string]int {
	counts := map[string]int{}
	for _, application := range v.Applications {
		for _, p := range application.Processes {
			for _, at := range p.Infos {
				if at.Info.State.IsRunning() {
					counts[at.Identifier]++
				}
			}
		}
	}
	return counts
}

// changePlanner holds the state of one call of PlanReplicas.
type changePlanner struct {
	view     *View
	proposal ReplicaProposal
	// processes counts the processes of each node by identifier, including the replicas planned so far.
	processes map[string]int
}

// changeDraft is a ReplicaChange that is being planned.
type changeDraft struct {
	ReplicaChange
	// current is empty if the program is new.
	current ProgramView
	// web holds the domains of the new version.
	web process.Web
	// formerNodes lists the nicks of the nodes on which the program may have run under another name, or that have
	// served its URLs.
	formerNodes []string
	// needsSoleAccess is true if the program is new, and must not share the data on formerNodes with another process.
	needsSoleAccess bool
	// data says where the app may run with the new version.
	data sticky.Placement
	// targets lists the nodes that take part and may run the program, in the order in which they change.
	targets []*InstanceView
	// offered lists the identifiers of all nodes that will have the program.
	offered []string
	// active and stopped count the replicas that each node will have, by nick.
	active, stopped map[string]int
}

func (p *changePlanner) draftChange(name process.Namespec) *changeDraft {
	d := &changeDraft{
		ReplicaChange: ReplicaChange{Program: name, Holders: map[int]string{}, Added: map[int]string{}},
		active:        map[string]int{},
		stopped:       map[string]int{},
	}
	if !p.proposal.LeavesData {
		d.data = p.view.DataPlacement(name.Group)
	}
	if nick := p.proposal.DataNode; nick != "" && !d.data.IsSticky() {
		d.data = sticky.Placement{Claim: sticky.Claim{Node: nick}, State: sticky.Ready}
	}
	if current := p.view.Program(name); current != nil {
		d.recordCurrent(current)
	}
	definition := p.collectNodes(d)
	switch {
	case d.Before != nil && len(d.offered) > 0 && (p.proposal.KeepsOptions || definition == nil):
		d.After = d.Before
		d.web = d.oldWeb()
		d.Configured = d.current.Definition.Count
		d.IsScaled = d.current.IsScaled
	case definition != nil:
		p.chooseOptions(d, definition)
	}
	return d
}

// recordCurrent notes the state of the program before the roll-out.
func (d *changeDraft) recordCurrent(current *ProgramView) {
	d.current = *current
	d.Before = &d.current.Options
	for _, r := range current.RegularReplicas() {
		if r.Nick != "" && isNumbered(current.Options) {
			d.Holders[r.Index] = r.Nick
		}
		if !r.IsStopped && r.Progress != ReplicaReady {
			d.Down = appendNew(d.Down, r.Index)
		}
	}
}

// collectNodes finds the nodes that keep, gain and lose a program. It returns the definition of the node that
// changes last, or nil if no node of the roll-out will have the program.
func (p *changePlanner) collectNodes(d *changeDraft) (definition *process.ReplicatedProgram) {
	for _, n := range p.proposal.Nodes {
		if slices.Contains(n.Removed, d.Program) {
			d.Excluded = append(d.Excluded, n.Nick)
		}
		at := slices.IndexFunc(n.Programs, func(q process.ReplicatedProgram) bool { return q.Name() == d.Program })
		if at < 0 {
			continue
		}
		definition = &n.Programs[at]
		for _, i := range p.view.Instances {
			if i.Nick == n.Nick && i.NickOwner == "" {
				if d.data.Admits(i.Nick) {
					d.targets = append(d.targets, i)
				}
				d.offered = append(d.offered, i.Identifier)
			}
		}
	}
	for _, offer := range d.current.Offers {
		i := p.view.Instance(offer.Identifier)
		if i != nil && !offer.IsOutdated && !offer.IsRetired && !slices.Contains(d.Excluded, i.Nick) {
			d.offered = appendNew(d.offered, offer.Identifier)
		}
	}
	return definition
}

// chooseOptions applies the stored count and port to the new definition of a program.
func (p *changePlanner) chooseOptions(d *changeDraft, definition *process.ReplicatedProgram) {
	after := definition.ReplicaOptions
	if scale, ok := p.view.Settings.Get(programKey(d.Program, settings.Count)); ok && isNumbered(after) {
		d.IsScaled = scale.Configured == after.Count || (p.proposal.IsRollback && numberOf(scale) >= after.Count)
		if d.IsScaled {
			after.Count = numberOf(scale)
		}
	}
	after.Count = min(after.Count, process.MaxReplicas)
	if port, ok := p.view.Settings.Get(programKey(d.Program, settings.Port)); ok && after.HasAutoPort {
		after.Port = numberOf(port)
	}
	d.After = &after
	d.web = definition.Web
	d.Configured = definition.Count
	d.Version = definition.Version
	d.ReplacesChildren = !p.isUntouched(d)
}

// isUntouched reports whether restart_on_deploy=false keeps the replicas of a program running on any node.
func (p *changePlanner) isUntouched(d *changeDraft) bool {
	return slices.ContainsFunc(p.proposal.Nodes, func(n NodeProposal) bool {
		return slices.Contains(n.Untouched, d.Program)
	})
}

// placeReplicas finds a node for each replica that should run and has none, or cannot stay on its node.
func (p *changePlanner) placeReplicas(d *changeDraft) error {
	if d.After.IsOnAllNodes {
		return p.checkAnyNode(d)
	}
	for _, index := range p.keepReplicas(d) {
		existed := d.keepsKind() && index < d.Before.Count
		moves := existed && d.Holders[index] != ""
		n := p.chooseNode(d)
		switch {
		case n != nil:
			d.active[n.Nick]++
			p.processes[n.Identifier]++
			if !moves {
				d.Added[index] = n.Nick
			}
		case existed && !moves, p.awaitsData(d):
			d.Pending = append(d.Pending, index)
		default:
			return d.explainNoNode(index)
		}
	}
	return nil
}

// awaitsData reports whether the version is installed without its lost data node, so that all replicas stay pending.
func (p *changePlanner) awaitsData(d *changeDraft) bool {
	return d.data.State == sticky.Lost && p.proposal.DataNode == ""
}

// checkAnyNode returns an error if a program gets replicas=all, and no node can run it.
func (p *changePlanner) checkAnyNode(d *changeDraft) error {
	switch {
	case p.chooseNode(d) != nil || p.isStopped(d, 0):
	case p.awaitsData(d):
		d.Pending = []int{0}
	case !d.keepsKind():
		return d.explainNoNode(0)
	case len(d.Down) > 0:
		d.Pending = []int{0}
	}
	return nil
}

// keepReplicas counts the replicas that stay on their nodes, and returns the numbers of those that need a node.
func (p *changePlanner) keepReplicas(d *changeDraft) (unplaced []int) {
	for index := range d.After.Count {
		nick := d.Holders[index]
		switch {
		case p.isStopped(d, index):
			d.stopped[nick]++
		case nick == "" || slices.Contains(d.Excluded, nick) || d.isFull(nick) || !d.data.Admits(nick):
			unplaced = append(unplaced, index)
		default:
			d.active[nick]++
		}
	}
	return unplaced
}

// isStopped reports whether a replica of the new version waits for a user's start.
func (p *changePlanner) isStopped(d *changeDraft, index int) bool {
	request := lastRequestIn(p.view.Settings, d.Program, indexSuffix(index))
	awaitsStart := d.current.IsManualTask || (request.Value == "" && d.current.Desired == 0)
	return request.Value == settings.Stopped || (d.After.BeginsStopped && awaitsStart)
}

func (d *changeDraft) isFull(nick string) bool {
	return d.After.MaxPerNode > 0 && d.active[nick] >= d.After.MaxPerNode
}

// rejectNode returns why a node cannot get one more replica, or "".
func (d *changeDraft) rejectNode(n *InstanceView) string {
	isDisabled := func(o Offer) bool { return o.Identifier == n.Identifier && o.IsDisabled }
	switch {
	case n.Shutdown != nil:
		return n.Shutdown.String()
	case n.AvailabilityFor(d.data) != Serving:
		return "it is " + n.Availability.String()
	case slices.ContainsFunc(d.current.Offers, isDisabled):
		return "the program is disabled"
	case d.isFull(n.Nick):
		return fmt.Sprintf("it has reached max_per_node=%d", d.After.MaxPerNode)
	}
	return ""
}

// chooseNode returns the node for one more replica in the order of chooseReplicaNode, or nil. The first replica
// of a dependency goes to the node that changes first, because that node could not finish its turn without it.
// Among the nodes with equally many replicas, a first version prefers the one that has most of its data.
// A renamed program prefers its former nodes, which may have its files.
func (p *changePlanner) chooseNode(d *changeDraft) *InstanceView {
	nodes := matching(d.targets, func(n *InstanceView) bool { return d.rejectNode(n) == "" })
	switch {
	case len(nodes) == 0:
		return nil
	case len(d.active) == 0 && p.isDependency(d):
		return nodes[0]
	}
	return slices.MinFunc(p.preferAfterQuorum(d, nodes), func(a, b *InstanceView) int {
		return cmp.Or(d.active[a.Nick]-d.active[b.Nick], d.stopped[a.Nick]-d.stopped[b.Nick],
			cmp.Compare(p.proposal.LeftBytes[b.Nick], p.proposal.LeftBytes[a.Nick]),
			trueFirst(slices.Contains(d.formerNodes, a.Nick), slices.Contains(d.formerNodes, b.Nick)),
			p.processes[a.Identifier]-p.processes[b.Identifier], cmp.Compare(a.Nick, b.Nick))
	})
}

// isDependency reports whether a process on any node of the roll-out depends on a program.
func (p *changePlanner) isDependency(d *changeDraft) bool {
	matches := func(need process.Dependency) bool {
		return need.Matches(d.Program.Process, d.Program) || need.Matches(d.Program.Process, d.replicaName(0))
	}
	return slices.ContainsFunc(p.proposal.Nodes, func(n NodeProposal) bool {
		return slices.ContainsFunc(n.Dependencies, matches)
	})
}

// A noNodeError says that no node can take a replica. drained has the nicks of the nodes that it rejects as drained.
type noNodeError struct {
	error
	drained []string
}

// DrainedNodes returns the nicks of the nodes that an error of [View.PlanReplicas] rejects because they are drained.
func DrainedNodes(err error) (nicks []string) {
	switch err := err.(type) {
	case noNodeError:
		return err.drained
	case interface{ Unwrap() []error }:
		for _, joined := range err.Unwrap() {
			nicks = append(nicks, DrainedNodes(joined)...)
		}
	}
	return nicks
}

func (d *changeDraft) explainNoNode(index int) error {
	reasons := ""
	var drained []string
	for _, n := range d.targets[:min(len(d.targets), maxListedNodes)] {
		reasons += "; " + n.Nick + ": " + d.rejectNode(n)
		if n.Shutdown == nil && n.AvailabilityFor(d.data) != Serving && n.Availability == Draining {
			drained = append(drained, n.Nick)
		}
	}
	advice := "Lower the count, or provide another node"
	if d.data.IsSticky() {
		advice = "The app is sticky, and runs only on its data node " + d.data.Node
	}
	err := fmt.Errorf("no node can take %s%s. %s", d.replicaName(index), reasons, advice)
	return noNodeError{error: err, drained: drained}
}

// checkPorts returns an error for each program that would run out of ports, or share a port and a node with another
// program. It also sets FreesPorts.
func (p *changePlanner) checkPorts(drafts []*changeDraft) (errs []error) {
	type use struct {
		ports portRange
		nodes []string
	}
	uses := map[process.Namespec]use{}
	for _, q := range p.view.Programs {
		nodes := mapSlice(q.Offers, func(o Offer) string { return o.Identifier })
		uses[q.Name] = use{ports: portsOf(q.Options), nodes: nodes}
	}
	before := maps.Clone(uses)
	for _, d := range drafts {
		delete(uses, d.Program)
		if d.After != nil {
			uses[d.Program] = use{ports: portsOf(*d.After), nodes: d.offered}
		}
	}
	collide := func(a, b use) bool {
		return a.ports.overlaps(b.ports) &&
			slices.ContainsFunc(a.nodes, func(n string) bool { return slices.Contains(b.nodes, n) })
	}
	names := slices.SortedFunc(maps.Keys(uses), compareNames)
	isChecked := map[process.Namespec]bool{}
	for _, d := range drafts {
		own := uses[d.Program]
		isChecked[d.Program] = true
		if own.ports.end > maxPort+1 {
			errs = append(errs, fmt.Errorf("%s would need the %s: lower its port option or "+
				"its replica count", d.Program, own.ports))
		}
		freed := before[d.Program]
		if first := freed.ports.first; first != 0 && d.shrinksWithDomain() && len(d.Excluded) == 0 {
			freed.ports = portRange{first: first + d.After.Count, end: first + d.Before.Count}
		}
		for _, other := range names {
			d.FreesPorts = d.FreesPorts || (other != d.Program && collide(freed, uses[other]))
			if !isChecked[other] && collide(own, uses[other]) {
				errs = append(errs, fmt.Errorf("%s would need the %s, but %s has the %s: change the port of one of them",
					d.Program, own.ports, other, uses[other].ports))
			}
		}
	}
	return errs
}
