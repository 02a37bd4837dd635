package agreement

import (
	"maps"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/frontend/edge/host"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rest/agent"
	"github.com/supvisors/supvisors/rules"
)

// liveAgreement is an agreement that is active or terminating. It is copied on write, because readers share its
// maps and slices.
type liveAgreement struct {
	agent.Agreement
	// published is the snapshot that readers see. It is nil after a change, until the next publish.
	published *agent.Agreement
}

// edit returns the agreement for modification, after cloning the data that readers share.
func (a *liveAgreement) edit() *agent.Agreement {
	if a.published != nil {
		a.Deployment = maps.Clone(a.Deployment)
		a.Proposal.Processes = slices.Clone(a.Proposal.Processes)
		a.Proposal.Candidates = slices.Clone(a.Proposal.Candidates)
		a.published = nil
	}
	return &a.Agreement
}

func (a *liveAgreement) copy() *agent.Agreement {
	c := a.Agreement
	return &c
}

func seconds(at time.Time) agent.Seconds { return agent.At(at) }

// applyStartsWhile applies the queued start commands in order, as long as due returns true.
func (h *History) applyStartsWhile(due func(start) bool) {
	for {
		s, ok := h.inbox.next(due)
		if !ok {
			return
		}
		h.applyStart(s)
	}
}

// applyStart records a command of the cluster to start a process, and creates an agreement if there is none.
func (h *History) applyStart(s start) {
	ns := s.order.Namespec
	if !h.needsAgreement(ns.Group) {
		return
	}
	app := h.application(ns.Group)
	// The cluster's start command supersedes the automatic restart that was expected. It may also be the second half
	// of a requested restart, which continues the agreement.
	completesRestart := app.expected.isRequested && s.order.Cause.Kind == cluster.ByRequest
	if app.expected.restart && !completesRestart {
		h.giveUp(app)
	}
	// Close the previous agreement, whose last processes are still stopping.
	if a := app.agreement; a != nil && a.Terminated != 0 {
		h.finish(app, s.at)
	}
	a := app.agreement
	isNew := a == nil
	if isNew {
		a = h.propose(app.name, s)
		h.recordProposal(a, ns)
	}
	if p, err := h.cfg.Supervisor.Process(ns); err != nil || p.Info.Disabled {
		h.recordRejection(a, ns, err)
		if len(app.processes) == 0 { // The group does not exist on this node.
			delete(h.apps, app.name)
		}
		return
	}
	app.lastStart = s.at
	h.addProcess(a, ns, s)
	if isNew {
		h.agree(app, a)
	}
	h.markDirty(app)
}

// agree accepts an agreement and makes it the current agreement of its application.
func (h *History) agree(app *application, a *liveAgreement) {
	a.Accepted = seconds(time.Now())
	app.agreement = a
	if app.up == 0 {
		h.expect(app, expectation{by: time.Now().Add(startTimeout), reason: StartTimeout})
	}
	if app.run != nil {
		app.run.Agreements = append(slices.Clone(app.run.Agreements), a.ID)
	}
	h.recordAgreement(a)
	h.markDirty(app)
}

// agreeLocally creates an agreement for an application that was started without a command of the cluster.
func (h *History) agreeLocally(app *application, at time.Time) {
	a := h.propose(app.name, start{
		at:    at,
		id:    h.idsOf(app.name).agreement,
		order: cluster.Order{Strategy: rules.Local},
	})
	a.Consumer = "local"
	a.Counterparty = "local"
	a.Proposal.Candidates = []string{a.Proposal.Chosen}
	for _, m := range app.processes {
		if m.info.State.IsRunning() {
			a.Proposal.Processes = append(a.Proposal.Processes, m.info.Name)
		}
	}
	slices.Sort(a.Proposal.Processes)
	h.agree(app, a)
}

// propose builds a new agreement from a start command.
func (h *History) propose(group string, s start) *liveAgreement {
	view := h.view()
	o := s.order
	from, chosen := o.From, view.Self.Nick
	if n := view.Instance(o.From); n != nil {
		from = n.Nick
	}
	self := h.cfg.Node()
	if chosen == "" {
		chosen = self.ID
	}
	service := h.cfg.Application(group)
	return &liveAgreement{Agreement: agent.Agreement{
		Name:         "Policy for " + group + " merged with " + o.Strategy.String(),
		ID:           s.id,
		Consumer:     self.Org + "/" + from,
		Counterparty: o.From,
		Created:      seconds(s.at),
		Proposal: agent.Proposal{
			Strategy:   o.Strategy.String(),
			Chosen:     chosen,
			Trigger:    triggers[o.Cause.Kind],
			Candidates: []string{},
			Processes:  []string{},
		},
		Deployment: map[string]agent.Deployed{},
		Workload:   service.Workload(),
		Dependents: h.dependents(view, group),
	}}
}

// triggers maps the cause of a start command to its name in the agent API.
var triggers = map[cluster.CauseKind]string{
	cluster.ByRequest: "start_application", cluster.BySequence: "restart_sequence", cluster.ByFailure: "failure",
	cluster.ByConflict: "conciliation", cluster.ByDrain: "re-place", cluster.ByRollout: "start_application",
}

// dependents returns the applications that come before group in the start sequence.
func (h *History) dependents(view *cluster.View, group string) (list []agent.ServiceDependency) {
	app := view.Application(group)
	if app == nil {
		return nil
	}
	for _, other := range view.Applications {
		if rank := other.Rules.StartSequence; rank > 0 && rank < app.Rules.StartSequence {
			service := h.cfg.Application(other.Name)
			list = append(list, service.Dependency())
		}
	}
	return list
}

// addProcess adds a process, its expected load and its candidate nodes to an agreement's proposal.
func (h *History) addProcess(a *liveAgreement, ns process.Namespec, s start) {
	c := a.edit()
	c.Finalized = 0
	if slices.Contains(c.Proposal.Processes, ns.Process) {
		return
	}
	c.Proposal.Processes = append(c.Proposal.Processes, ns.Process)
	view := h.view()
	app := view.Application(ns.Group)
	if app == nil {
		return
	}
	p := app.Process(ns.Process)
	if p == nil {
		return
	}
	c.Proposal.Load += p.Rules.ExpectedLoad
	for _, nick := range candidates(view, app, p) {
		if !slices.Contains(c.Proposal.Candidates, nick) {
			c.Proposal.Candidates = append(c.Proposal.Candidates, nick)
		}
	}
}

// candidates returns the nicknames of the nodes that the rules allow for a process and on which it is enabled.
func candidates(view *cluster.View, app *cluster.ApplicationView, p *cluster.ProcessView) (nicks []string) {
	names := p.Identifiers
	if app.Rules.Distribution != rules.AllInstances {
		names = app.Identifiers
	}
	for _, n := range view.Instances {
		allowed := slices.ContainsFunc(names, func(name string) bool {
			return name == "*" || slices.Contains(view.Resolve(name), n)
		})
		if info := p.At(n.Identifier); allowed && info != nil && !info.Disabled {
			nicks = append(nicks, n.Nick)
		}
	}
	return nicks
}

// describeDeployment returns the command, labels and environment with which a process was started.
func (h *History) describeDeployment(a *liveAgreement, m *member) agent.Deployed {
	d := agent.Deployed{
		Program: host.Program(m.spec),
		Labels: map[string]string{
			"openhorizon.anax.agreement_id": a.ID, "openhorizon.anax.service_name": a.Workload.URL,
		},
	}
	if words, err := process.SplitCommand(m.spec.Command); err == nil {
		d.Command = words
	}
	if h.cfg.Environment == nil {
		return d
	}
	if env := h.cfg.Environment(m.spec); m.environment == nil || !maps.Equal(env, m.environment) {
		m.environment = env
	}
	d.Environment = m.environment
	return d
}

// finalizeIfStarted marks the agreement as finalized once all its processes are running or have exited as
// planned.
func (h *History) finalizeIfStarted(app *application) {
	if a := app.agreement; a != nil && a.Finalized == 0 && a.Terminated == 0 && a.DataReceived != 0 {
		if !slices.ContainsFunc(a.Proposal.Processes, func(name string) bool {
			m := app.processes[name]
			return m == nil || m.info.State != process.Running && !h.hasExitedAsPlanned(app, m)
		}) {
			a.edit().Finalized = seconds(time.Now())
			h.markDirty(app)
		}
	}
	h.serviceCompleted(app)
}
