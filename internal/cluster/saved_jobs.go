package cluster

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// Jobs are saved in the format of release 0.5, so that a sequence also continues after a downgrade. A job is in Current
// if it has begun, and otherwise in Planned. The keys of each Planned map are start_sequence or stop_sequence numbers.

type savedSequencer struct {
	Planned map[int][]savedJob `json:"planned"`
	Current []savedJob         `json:"current,omitempty"`
}

type savedJob struct {
	Application string                 `json:"application"`
	Planned     map[int][]savedCommand `json:"planned"`
	Current     []savedCommand         `json:"current,omitempty"`
	Started     []savedCommand         `json:"started,omitempty"`
	Strategy    rules.StartingStrategy `json:"strategy"`
	Spread      rules.Distribution     `json:"spread"`
	Among       []string               `json:"among,omitempty"`
	Refused     []savedRejection       `json:"refused,omitempty"`
	StopAfter   bool                   `json:"stop_after,omitempty"`
	Kept        bool                   `json:"kept,omitempty"` // Only releases up to 0.4 use Kept.
	Urgent      bool                   `json:"urgent,omitempty"`
	TriedSteps  []stepRun              `json:"tried_steps,omitempty"`
	OnlyOn      string                 `json:"only_on,omitempty"`
}

// stepRun names a process that a job has tried. Only releases up to 0.5 use Node.
type stepRun struct {
	Step process.Namespec `json:"step"`
	Node string           `json:"node"`
}

// savedTicket holds the fields of a ticket that releases up to 0.5 do not have.
type savedTicket struct {
	Shared      SharedTicket `json:"shared"`
	Stage       ticketStage  `json:"standing,omitempty"`
	IsWithdrawn bool         `json:"withdrawn,omitempty"`
}

// savedCommand is a ticket or a stop.
type savedCommand struct {
	Namespec   process.Namespec       `json:"namespec"`
	Node       string                 `json:"node,omitempty"`
	Cause      Cause                  `json:"cause"`
	Strategy   rules.StartingStrategy `json:"strategy"`
	IgnoreExit bool                   `json:"ignore_exit,omitempty"`
	Args       string                 `json:"args,omitempty"`
	Begun      bool                   `json:"begun,omitempty"`
	Own        bool                   `json:"own,omitempty"`
	Yields     bool                   `json:"yields,omitempty"`
	Held       bool                   `json:"held,omitempty"`
	Waiting    bool                   `json:"waiting,omitempty"`
	Deadline   relativeTime           `json:"deadline"`
	Failed     []savedRejection       `json:"failed,omitempty"`
	OnlyOn     string                 `json:"only_on,omitempty"`
	Prepares   bool                   `json:"prepares,omitempty"`
	IsFinal    bool                   `json:"final,omitempty"`
	Ticket     *savedTicket           `json:"ticket,omitempty"`
}

type savedRejection struct {
	Node   string `json:"node"`
	Why    string `json:"why"`
	Shared bool   `json:"shared,omitempty"`
}

// savedRestart is a ticket that waits for a stop. Releases up to 0.5 leave out Process if the whole application
// restarts.
type savedRestart struct {
	Application string                 `json:"application"`
	Process     string                 `json:"process,omitempty"`
	Cause       Cause                  `json:"cause"`
	Strategy    rules.StartingStrategy `json:"strategy"`
	Args        string                 `json:"args,omitempty"`
	IsSequenced bool                   `json:"sequenced,omitempty"`
	Ticket      *savedTicket           `json:"ticket,omitempty"`
	OnlyOn      string                 `json:"only_on,omitempty"`
}

func (q *savedSequencer) add(sequence int, j savedJob, hasBegun bool) {
	if hasBegun {
		q.Current = append(q.Current, j)
		return
	}
	if q.Planned == nil {
		q.Planned = map[int][]savedJob{}
	}
	q.Planned[sequence] = append(q.Planned[sequence], j)
}

// listPlanned returns the elements of a plan in ascending order of their sequence numbers.
func listPlanned[T any](planned map[int][]T) (list []T) {
	for _, sequence := range sortedKeys(planned) {
		list = append(list, planned[sequence]...)
	}
	return list
}

func (s *starter) save(since func(time.Time) relativeTime) (jobs savedSequencer, afterStop []savedRestart) {
	for _, j := range s.jobs {
		saved := savedJob{
			Application: j.app.name,
			Planned:     map[int][]savedCommand{},
			Started:     mapSlice(j.started, func(t *ticket) savedCommand { return t.save(since) }),
			StopAfter:   j.stopAfter,
			TriedSteps:  mapSlice(j.tried, func(name process.Namespec) stepRun { return stepRun{Step: name} }),
		}
		hasBegun := j.stopAfter || j.home != nil
		for _, t := range j.tickets {
			position := t.Position(t.proc.rules.StartSequence)
			saved.Strategy = t.strategy
			saved.Urgent = saved.Urgent || !t.IsCold()
			hasBegun = hasBegun || t.IsUnderWay
			switch {
			case t.AwaitsStop:
				afterStop = append(afterStop, t.saveAsRestart())
			case t.IsUnderWay:
				saved.Current = append(saved.Current, t.save(since))
			default:
				saved.Planned[position] = append(saved.Planned[position], t.save(since))
			}
		}
		if j.home != nil {
			saved.Spread = j.app.rules.Distribution
			saved.Strategy = j.home.strategy
			saved.Among = mapSlice(j.home.nodes, identifierOf)
			saved.Refused = mapSlice(j.home.rejected, saveRejection)
		}
		if len(saved.Planned) > 0 || hasBegun {
			jobs.add(plan.Position(j.app.rules.StartSequence), saved, hasBegun)
		}
	}
	return jobs, afterStop
}

func (t *ticket) save(since func(time.Time) relativeTime) savedCommand {
	return savedCommand{
		Namespec:   t.Process,
		Node:       identifierOf(t.node),
		Cause:      t.cause,
		Strategy:   t.strategy,
		OnlyOn:     t.OnlyOn,
		Prepares:   t.IsRepeat,
		IgnoreExit: t.ignoresExit,
		Args:       t.args,
		Begun:      t.hasStarted,
		Own:        t.isOrderedHere,
		Waiting:    t.isQueued,
		Deadline:   since(t.deadline),
		Failed:     mapSlice(t.failedOn, saveRejection),
		Ticket:     t.saveDetails(),
	}
}

func (t *ticket) saveAsRestart() savedRestart {
	return savedRestart{
		Application: t.Process.Group,
		Process:     t.Process.Process,
		Cause:       t.cause,
		Strategy:    t.strategy,
		Args:        t.args,
		IsSequenced: t.Kind != plan.Single,
		OnlyOn:      t.OnlyOn,
		Ticket:      t.saveDetails(),
	}
}

func (t *ticket) saveDetails() *savedTicket {
	return &savedTicket{Shared: t.publish(), Stage: t.stage, IsWithdrawn: t.isWithdrawn}
}

func saveRejection(r rejection) savedRejection {
	return savedRejection{Node: identifierOf(r.node), Why: r.reason, Shared: r.hasSharedHost}
}

func (s *stopper) save(since func(time.Time) relativeTime) (jobs savedSequencer) {
	saveStop := func(s *stop) savedCommand {
		return savedCommand{
			Namespec: s.proc.ns,
			Node:     identifierOf(s.node),
			Cause:    s.cause,
			Yields:   s.respectsLock,
			Held:     s.waitsForLock,
			IsFinal:  s.isFinal,
			Waiting:  s.isQueued,
			Deadline: since(s.deadline),
		}
	}
	for _, j := range s.jobs {
		saved := savedJob{Application: j.app.name, Planned: map[int][]savedCommand{}, Current: mapSlice(j.current, saveStop)}
		for sequence, list := range j.planned {
			saved.Planned[sequence] = mapSlice(list, saveStop)
		}
		jobs.add(j.app.rules.StopSequence, saved, j.hasBegun)
	}
	return jobs
}

// jobRestorer restores the jobs of a Core whose nodes, processes and records are complete.
type jobRestorer struct {
	*Core
	at func(relativeTime) time.Time
	// overtaken holds the frozen processes for which a user's request came before the loss of the node.
	overtaken map[*proc]bool
}

func (r jobRestorer) restore(s *Saved) {
	for i, j := range slices.Concat(s.Stopper.Current, listPlanned(s.Stopper.Planned)) {
		r.restoreStopJob(j, i < len(s.Stopper.Current))
	}
	for i, j := range slices.Concat(s.Starter.Current, listPlanned(s.Starter.Planned)) {
		r.restoreStartJob(j, i < len(s.Starter.Current))
	}
	for _, restart := range s.AfterStop {
		for _, t := range r.restoreRestart(restart) {
			r.starter.add(t)
		}
	}
}

func (r jobRestorer) restoreDelivery(s savedCommand) delivery {
	return delivery{node: r.byID[s.Node], isQueued: s.Waiting, deadline: r.at(s.Deadline)}
}

func (r jobRestorer) restoreRejection(s savedRejection) rejection {
	return rejection{node: r.byID[s.Node], reason: s.Why, hasSharedHost: s.Shared}
}

func (r jobRestorer) restoreStopJob(saved savedJob, hasBegun bool) {
	restoreStop := func(s savedCommand) *stop {
		p := r.find(s.Namespec)
		return &stop{
			delivery:     r.restoreDelivery(s),
			proc:         p,
			cause:        s.Cause,
			respectsLock: s.Yields,
			waitsForLock: s.Held,
			isFinal:      s.IsFinal,
		}
	}
	j := r.stopper.jobOf(r.byApp[saved.Application])
	j.hasBegun = j.hasBegun || hasBegun
	j.current = append(j.current, mapSlice(saved.Current, restoreStop)...)
	for sequence, list := range saved.Planned {
		j.planned[sequence] = append(j.planned[sequence], mapSlice(list, restoreStop)...)
	}
}

func (r jobRestorer) restoreStartJob(saved savedJob, hasBegun bool) {
	j := r.starter.jobOf(r.byApp[saved.Application])
	serial := r.starter.nextSerial()
	restoreTicket := func(s savedCommand, isUnderWay bool) *ticket {
		p := r.find(s.Namespec)
		t := r.restoreDetails(p, s.Ticket)
		if t == nil {
			t = r.convertCommand(p, s, saved)
			t.Serial = serial
			t.HasBegun = hasBegun
			t.IsUnderWay = isUnderWay
		}
		t.delivery = r.restoreDelivery(s)
		t.cause = s.Cause
		t.hasStarted = s.Begun
		t.isOrderedHere = s.Own
		t.failedOn = mapSlice(s.Failed, r.restoreRejection)
		return t
	}
	for _, s := range listPlanned(saved.Planned) {
		r.starter.add(restoreTicket(s, false))
	}
	for _, s := range saved.Current {
		r.starter.add(restoreTicket(s, true))
	}
	for _, s := range saved.Started {
		j.started = append(j.started, restoreTicket(s, true))
	}
	for _, run := range saved.TriedSteps {
		j.tried = appendNew(j.tried, run.Step)
	}
	j.stopAfter = j.stopAfter || saved.StopAfter
	if saved.Spread != rules.AllInstances {
		j.home = &home{
			nodes:    mapSlice(saved.Among, func(identifier string) *node { return r.byID[identifier] }),
			rejected: mapSlice(saved.Refused, r.restoreRejection),
			strategy: saved.Strategy,
		}
	}
}

// restoreDetails returns a ticket with the saved values, or nil if a release up to 0.5 has saved none.
func (r jobRestorer) restoreDetails(p *proc, saved *savedTicket) *ticket {
	if saved == nil {
		return nil
	}
	t := saved.Shared.newTicket(p)
	t.stage = saved.Stage
	t.isWithdrawn = saved.IsWithdrawn
	return t
}

// convertCommand returns the ticket for a start that a release up to 0.5 has planned. That release has already left out
// the processes that need no start, so the ticket gets a kind that starts the process in any case.
func (r jobRestorer) convertCommand(p *proc, s savedCommand, j savedJob) *ticket {
	kind := plan.Group
	switch {
	case s.Prepares:
		kind = plan.Step
	case s.Cause.Kind == BySequence && !j.Urgent:
		kind = plan.Rerun
	case s.Cause.Kind == ByRequest && s.IgnoreExit && p.rules.StartSequence > 0:
		kind = plan.Single
	case s.Cause.Kind == ByRequest && !j.Urgent:
		kind = plan.Whole
	case !s.Cause.Kind.isFromClient():
		kind = plan.Failover
	}
	t := r.newConvertedTicket(p, kind, s.Cause)
	t.strategy = s.Strategy
	t.args = s.Args
	t.OnlyOn = s.OnlyOn
	t.limitedTo = j.OnlyOn
	t.ignoresExit = s.IgnoreExit
	t.IsRepeat = s.Prepares
	t.OverridesStop = t.OverridesStop || s.Prepares
	return t
}

func (r jobRestorer) newConvertedTicket(p *proc, kind plan.Kind, cause Cause) *ticket {
	t := newTicket(p, kind, cause)
	t.stage = stageAdmitted
	t.OverridesStop = cause.Kind == ByRequest && !cause.isUser()
	t.OverridesFreeze = cause.Kind == ByRequest && p.frozen != nil && !r.overtaken[p]
	t.noteChangeCount()
	return t
}

func (r jobRestorer) restoreRestart(saved savedRestart) (tickets []*ticket) {
	app := r.byApp[saved.Application]
	if t := r.restoreDetails(app.find(saved.Process), saved.Ticket); t != nil {
		t.cause = saved.Cause
		return []*ticket{t}
	}
	procs, kind := []*proc{app.find(saved.Process)}, plan.Failover
	switch {
	case saved.Process == "":
		procs = matching(app.sequencedProcs(), func(p *proc) bool { return !p.runsOnSchedule() && !r.isStoppedByUser(p) })
		kind = plan.Whole
	case saved.IsSequenced:
		kind = plan.Group
	case saved.Cause.Kind == ByRequest:
		kind = plan.Single
	case saved.Cause.Kind == ByDrain:
		kind = plan.Drain
	}
	for _, p := range procs {
		t := r.newConvertedTicket(p, kind, saved.Cause)
		t.strategy = saved.Strategy
		if kind != plan.Whole {
			t.args = saved.Args
		}
		t.OnlyOn = saved.OnlyOn
		t.ignoresExit = t.ignoresExit || kind == plan.Single
		t.IsRepair = true
		t.AwaitsStop = true
		tickets = append(tickets, t)
	}
	return tickets
}
