package dashboard

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
	"github.com/supvisors/supvisors/rules"
)

// renderer converts parts of a cluster View into API documents, adding data from the history.
type renderer struct {
	view *cluster.View
	past *history
	// notes is nil if the documents need no verdicts.
	notes startNotes
}

func (s renderer) cluster(fixed Cluster) *Cluster {
	c := fixed
	c.Self = s.view.Self.Identifier
	if c.Clustered {
		c.State = s.view.Self.Modes.State.String()
		c.EffectiveState = s.view.EffectiveState().String()
		c.Master = s.view.Self.Modes.Master
		c.Term = s.view.Self.Modes.Term
		c.Loss = s.loss()
	}
	c.Disabled = s.disabledReplicated()
	if c.Clustered {
		c.Disabled = append(c.Disabled, s.disabledUnreplicated()...)
	}
	return &c
}

func (s renderer) disabledReplicated() []DisabledProgram {
	all := []DisabledProgram{}
	for _, p := range s.view.Programs {
		for _, offer := range p.Offers {
			if offer.IsDisabled {
				all = append(all, DisabledProgram{Name: p.Name.String(), Target: offer.QualifiedProgram(), Node: offer.Identifier})
			}
		}
	}
	return all
}

// disabledUnreplicated returns the programs without replicas that are disabled on a running node.
func (s renderer) disabledUnreplicated() (all []DisabledProgram) {
	for _, app := range s.view.Applications {
		for _, p := range app.Processes {
			for _, at := range p.Infos {
				if !at.Info.Disabled || p.IsReplica {
					continue
				}
				name := process.Namespec{Group: at.Info.Group, Process: at.Info.Program}
				program := DisabledProgram{Name: name.String(), Target: s.qualifiedProgram(p), Node: at.Identifier}
				n := s.view.Instance(at.Identifier)
				if n != nil && n.State == cluster.InstanceRunning && !slices.Contains(all, program) {
					all = append(all, program)
				}
			}
		}
	}
	return all
}

// qualifiedProgram returns the name by which the nodes enable and disable the program of a process.
func (s renderer) qualifiedProgram(p *cluster.ProcessView) string {
	if len(p.Infos) == 0 {
		return ""
	}
	info := p.Infos[len(p.Infos)-1].Info
	return process.QualifyProgram(process.Namespec{Group: info.Group, Process: info.Program}, info.Replica.Version)
}

// loss describes all lost nodes together. It returns nil if there is none.
func (s renderer) loss() *Loss {
	found := doctor.AssessLoss(s.view, s.view.Instances...)
	if len(found.Nodes) == 0 {
		return nil
	}
	loss := &Loss{Text: found.String(), IsSafe: found.IsSafe()}
	for _, n := range found.Nodes {
		loss.Nodes = append(loss.Nodes, n.Identifier)
	}
	return loss
}

func (s renderer) node(n *cluster.InstanceView) Node {
	held := s.past.nodes[n.Identifier]
	return Node{
		ID:       n.Identifier,
		Nick:     n.Nick,
		Host:     n.Host,
		Port:     n.Port,
		State:    n.State.String(),
		Standing: n.Availability.String(),
		Since:    held.since,
		Tick:     n.Tick.Wall,
		Load:     n.Load,
		Starting: n.Modes.Starting,
		Stopping: n.Modes.Stopping,
		Failure:  n.Failure,
		Locks:    list(n.Locks),
		Core:     slices.Contains(s.past.core, n.Identifier) || slices.Contains(s.past.core, n.Nick),
		Stereos:  list(n.Stereotypes),
		Held:     process.Names(n.DownReason.WasRunning),
		Missed:   cmp.Or(n.DownReason.Explanation(), n.ShutdownText(), n.Problem, n.ConfigMismatch),
		Lost:     n.DownReason.IsUnplanned(),
		Drained:  doctor.IsDrained(n),
		Draining: list(doctor.AwaitedByDrain(s.view, n)),
		Planned:  planned(n),
		Machine:  n.Machine,
	}
}

// planned describes a shutdown or drain of the node that a user requested, or returns "".
func planned(n *cluster.InstanceView) string {
	switch {
	case n.DownReason.IsPlanned():
		return n.DownReason.Label()
	case !doctor.IsDrained(n):
		return ""
	case drainedBy(n) == "":
		return "drained"
	}
	return "drained by " + drainedBy(n)
}

func (s renderer) application(a *cluster.ApplicationView) Application {
	app := Application{
		Name:      a.Name,
		Managed:   a.Rules.Managed,
		State:     withoutJobs(a).State.String(),
		Since:     s.past.apps[a.Name].since,
		Strategy:  a.Rules.StartingStrategy.String(),
		Spread:    a.Rules.Distribution.String(),
		Start:     a.Rules.StartSequence,
		Stop:      a.Rules.StopSequence,
		OnFailure: a.Rules.StartingFailure.String(),
		OnCrash:   a.Rules.RunningFailure.String(),
		Processes: make([]Process, len(a.Processes)),
		CanStart:  s.canStart(a),
	}
	// The failures of an app come from the list of problems, which does not count an ordinary start as a failure.
	if a.Rules.Managed {
		app.Major = a.Major
		app.Minor = a.Minor
		app.Verdict = verdict(a)
	}
	if a.Rules.Formula != nil {
		app.Formula = a.Rules.Formula.String()
	}
	for i, p := range a.Processes {
		app.Processes[i] = s.process(a, p)
	}
	return app
}

func (s renderer) process(a *cluster.ApplicationView, p *cluster.ProcessView) Process {
	show := Process{
		Name:      p.Namespec.String(),
		Process:   p.Namespec.Process,
		State:     p.DiagnosedState().String(),
		Real:      p.State.String(),
		On:        list(p.Running),
		Conflict:  a.InConflict(p),
		Replica:   p.IsReplica,
		Awaited:   s.isAwaited(p),
		Exclusive: p.Rules.Partition == rules.Quorum,
		Crashed:   s.past.crashed[p.Namespec],
		Starts:    s.past.starts[p.Namespec],
		Args:      p.ExtraArgs,
		Load:      p.Rules.ExpectedLoad,
		Start:     p.Rules.StartSequence,
		Stop:      p.Rules.StopSequence,
		Required:  p.Rules.Required,
		WaitExit:  p.Rules.WaitExit,
		Allowed:   list(p.Identifiers),
		OnFailure: p.Rules.StartingFailure.String(),
		OnCrash:   p.Rules.RunningFailure.String(),
		At:        make([]Copy, len(p.Infos)),
		Target:    s.qualifiedProgram(p),
		Scheduled: p.RunsOnSchedule(),
		Paused:    s.view.IsPaused(p),
	}
	pausedNodes := s.view.PausedNodes(p)
	last := doctor.LatestCopy(p)
	if last != nil {
		show.Where = last.Identifier
	}
	note := s.notes[p.Namespec]
	show.Why = strings.Trim(s.failureReason(p, last)+"; "+note.text, "; ")
	show.Pending = note.isPending
	for i, at := range p.Infos {
		info := at.Info
		show.Program = info.Program
		show.At[i] = Copy{
			Node:      at.Identifier,
			State:     info.State.String(),
			PID:       info.PID,
			Started:   info.Start,
			Stopped:   info.Stop,
			Expected:  info.Expected,
			Error:     spawnErr(info),
			How:       info.How,
			Disabled:  info.Disabled,
			Stdout:    info.HasStdout,
			Stderr:    info.HasStderr,
			Restarts:  info.Restarts,
			NextRun:   info.NextRun,
			Job:       info.Job || info.NextRun > 0,
			Paused:    slices.Contains(pausedNodes, at.Identifier),
			Unhealthy: info.Unhealthy,
		}
		// A FATAL process is not shown as flapping, since it may have been lost with its node.
		if info.State != process.Fatal {
			show.At[i].Flapping = info.FlappingUntil
		}
	}
	return show
}

// isAwaited reports whether a process should be RUNNING and is not. The start of a job's run does not count.
func (s renderer) isAwaited(p *cluster.ProcessView) bool {
	return p.Desired && p.State != process.Running || slices.ContainsFunc(p.Infos, func(at cluster.ProcessAt) bool {
		isStarting := at.Info.State == process.Starting || at.Info.State == process.Backoff || at.Info.WillRestart
		if at.Info.Job || !isStarting {
			return false
		}
		n := s.view.Instance(at.Identifier)
		return n != nil && n.State == cluster.InstanceRunning
	})
}

// failureReason describes why a process failed, waits or is unhealthy. It returns "" if there is no problem.
func (s renderer) failureReason(p *cluster.ProcessView, last *cluster.ProcessAt) string {
	if p.HasOutdatedFailure() {
		return ""
	}
	var parts []string
	if p.Reason != "" {
		parts = append(parts, p.Reason)
	}
	switch {
	case last == nil:
	case crashed(last.Info) && last.Info.SpawnErrKind == process.SpawnErrNodeLost:
		parts = append(parts, "its node "+s.nick(last.Identifier)+" is lost")
	case crashed(last.Info):
		if text := describeExit(last.Info); text != "" {
			parts = append(parts, text+" on "+s.nick(last.Identifier))
		}
	case last.Info.State == process.Starting && last.Info.Waiting != "":
		parts = append(parts, "waits for "+last.Info.Waiting)
	case last.Info.Unhealthy != "":
		parts = append(parts, "unhealthy: "+last.Info.Unhealthy)
	case last.Info.State.IsRunning() && last.Info.Restarts > 0:
		text := "restarted automatically " + plural(last.Info.Restarts, "time", "times")
		if s.past != nil && s.past.lastExits[p.Namespec] != "" {
			text += ", the last run ended with " + s.past.lastExits[p.Namespec]
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, "; ")
}

// describeExit describes how the last run of a process ended, or why it could not start.
func describeExit(info *cluster.ProcessInfo) string {
	text := spawnErr(info)
	if how := howEnded(info); how != "" {
		text = strings.TrimPrefix(text+"; "+how, "; ")
		if info.Start > 0 {
			text += fmt.Sprintf(" after %.2f s", max(info.Stop-info.Start, 0.01))
		}
	}
	return text
}

// spawnErr returns why a process could not start or was lost. It omits the node name and Supervisor's hint to
// check the log, because the pages show both anyway.
func spawnErr(info *cluster.ProcessInfo) string {
	switch {
	case info.SpawnErrKind == process.SpawnErrNodeLost:
		return "its node was lost"
	case info.SpawnErrKind == process.SpawnErrBadExit && info.How != "":
		return "" // info.How already describes the exit
	case info.SpawnErrKind == process.SpawnErrTimeLimit:
		return "it reached its time_limit" // describeExit appends the duration of the run
	}
	return strings.TrimPrefix(strings.TrimSuffix(info.SpawnErr, process.LogHint), rpc.FaultName(rpc.NoFile)+": ")
}

// howEnded describes the exit that followed the last start. It returns "" if that is unknown, because the
// recorded exit is older or the node was lost.
func howEnded(info *cluster.ProcessInfo) string {
	if info.Stop < info.Start {
		return ""
	}
	return info.How
}

func failed(info *cluster.ProcessInfo) bool { return doctor.Failed(info.State, info.Expected) }

func (s renderer) nick(identifier string) string {
	if n := s.view.Instance(identifier); n != nil && n.Nick != "" {
		return n.Nick
	}
	return identifier
}

// verdict explains the operational status of an application by listing the processes that degrade it.
func verdict(a *cluster.ApplicationView) string {
	if !a.Major && !a.Minor {
		return ""
	}
	var missing []string
	for _, p := range a.Processes {
		state := p.DiagnosedState()
		switch {
		case doctor.Failed(state, p.Expected):
		case state == process.Stopped && a.Major && (p.Rules.Required || a.Rules.Formula != nil):
		default:
			continue
		}
		word := ""
		if p.Rules.Required {
			word = "required "
		}
		missing = append(missing, word+p.Namespec.Process+" is "+state.String())
	}
	if a.Major && a.Rules.Formula != nil {
		return "operational_status is not met: " + strings.Join(missing, ", ")
	}
	return strings.Join(missing, ", ")
}

// list replaces a nil slice with an empty one, so that it encodes as [] rather than null.
func list(l []string) []string {
	if l == nil {
		return []string{}
	}
	return l
}
