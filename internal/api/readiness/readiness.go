package readiness

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/timespec"
	"github.com/supvisors/supvisors/internal/process"
)

// maxLines limits the result of Check, so that a large cluster is cheap to check while it boots.
const maxLines = 50

// Input is a snapshot of what a node knows, and the question that a caller asks about it.
type Input struct {
	View *cluster.View
	// IsStandalone is true if View has only the replicas. Local then holds the other processes.
	IsStandalone bool
	Local        []cluster.ProcessInfo
	Now          time.Time

	Caller caller.Caller
	// Names lists groups, programs and processes. If it is empty, everything counts that the caller may access.
	Names []string
}

// Check returns one line for each thing that is missing, or nil if everything is ready.
func Check(in Input) []string {
	c := &check{Input: in, isKnown: map[string]bool{}, shouldRun: map[string]bool{}}
	if len(in.Names) == 0 && in.Caller.Programs == "" && !in.IsStandalone {
		c.checkNodes()
	}
	for _, p := range in.View.Programs {
		c.checkProgram(p)
	}
	for _, app := range in.View.Applications {
		for _, p := range app.Processes {
			switch {
			case p.IsReplica:
			case app.Rules.Managed:
				c.checkManaged(app, p)
			default:
				c.checkCopies(p.Namespec, p.Infos)
			}
		}
	}
	for i := range in.Local {
		c.checkCopies(in.Local[i].Namespec(), []cluster.ProcessAt{{Identifier: in.View.Self.Identifier, Info: &in.Local[i]}})
	}
	for _, name := range in.Names {
		switch {
		case !c.isKnown[name]:
			c.addf("%s: no node has such a group, program or process", name)
		case !c.shouldRun[name]:
			c.addf("%s: it is stopped", name)
		}
	}
	if c.omitted > 0 {
		return append(c.lines, fmt.Sprintf("and %d more", c.omitted))
	}
	return c.lines
}

// check holds the state of one call of Check.
type check struct {
	Input
	// isKnown has the names that select something, and shouldRun has those that select something that should run.
	isKnown, shouldRun map[string]bool
	lines              []string
	omitted            int
}

// addf adds a line, unless it repeats the last one, as those for the copies of a job would.
func (c *check) addf(format string, args ...any) {
	if len(c.lines) == maxLines {
		c.omitted++
	} else if line := fmt.Sprintf(format, args...); len(c.lines) == 0 || c.lines[len(c.lines)-1] != line {
		c.lines = append(c.lines, line)
	}
}

// selects reports whether the caller waits for a process of a program, and returns the names that select it.
func (c *check) selects(name process.Namespec, program string) (names []string, isSelected bool) {
	for _, word := range c.Names {
		ns := process.ParseNamespec(word)
		if word == name.Group || ns == name || ns.Group == name.Group && ns.Process == program {
			names = append(names, word)
		}
	}
	if len(c.Names) > 0 && names == nil || !c.Caller.MayAccessAll(name.Group) && !c.Caller.MayAccess(name.String()) {
		return nil, false
	}
	for _, word := range names {
		c.isKnown[word] = true
	}
	return names, true
}

// noteShouldRun records that each of the names selects something that should run.
func (c *check) noteShouldRun(names []string) {
	for _, word := range names {
		c.shouldRun[word] = true
	}
}

// checkNodes requires every member, even a drained one, to be up and at rest.
func (c *check) checkNodes() {
	for _, n := range c.View.Instances {
		switch {
		case !doctor.IsMember(n):
		case explainNode(n) != "":
			c.addf("node %s: it %s", n.Nick, explainNode(n))
		case n.Modes.State != cluster.Operation:
			c.addf("node %s: it is in the state %s", n.Nick, n.Modes.State)
		case n.Modes.Starting, n.Modes.Stopping:
			c.addf("node %s: it is starting or stopping programs", n.Nick)
		}
	}
}

// explainNode returns a predicate such as "is down" if nothing can rely on a node, and "" otherwise.
func explainNode(n *cluster.InstanceView) string {
	switch {
	case n.State == cluster.InstanceChecking, n.State == cluster.InstanceChecked:
		return "is joining the cluster"
	case n.State != cluster.InstanceRunning:
		return "is down or unreachable"
	case n.Shutdown != nil:
		return "is shutting down"
	case n.IsSuspected:
		return "does not respond"
	}
	return ""
}

// checkProgram checks a program with replicas.
func (c *check) checkProgram(p *cluster.ProgramView) {
	health := doctor.JudgeApp([]*cluster.ProgramView{p}, nil)
	names, isWhole := c.selects(p.Name, p.Name.Process)
	if p.IsManualTask {
		return
	}
	if isWhole && health != doctor.AppStopped {
		c.noteShouldRun(names)
	}
	before := len(c.lines) + c.omitted
	for _, r := range slices.Concat(p.Replicas, p.Surplus) {
		names, isSelected := c.selects(r.Name, p.Name.Process)
		if !isSelected {
			continue
		}
		if !r.IsStopped || r.IsLeftByStopOfAll() {
			c.noteShouldRun(names)
		}
		if reason := c.explainReplica(p, r, health); reason != "" {
			c.addf("%s: %s", r.Name, reason)
		}
	}
	isExplained := len(c.lines)+c.omitted > before
	if isWhole && !isExplained && health != doctor.AppOK && health != doctor.AppStopped {
		c.addf("%s: it is %s", p.Name, health)
	}
}

const (
	stopOfAllReason = `"stop all" has left it stopped`
	rolloutReason   = "a roll-out is changing it"
)

// explainReplica returns a clause that says why a replica is not ready, or "". health is that of its program.
func (c *check) explainReplica(p *cluster.ProgramView, r cluster.ReplicaView, health doctor.AppHealth) string {
	switch {
	case r.IsLeftByStopOfAll():
		return stopOfAllReason
	case r.IsStopped:
		return ""
	case r.Progress != cluster.ReplicaReady && health != doctor.AppOK:
		return r.Reason
	case health == doctor.AppDeploying:
		return rolloutReason
	case p.Options.IsJob:
		return ""
	case doctor.ExplainReplicaFault(r) != "":
		return doctor.ExplainReplicaFault(r)
	case r.WillMove && r.HeldBack == "":
		return "it is moving away from " + r.Nick
	case r.Progress != cluster.ReplicaReady: // The program is complete without this spare or surplus copy.
		return ""
	}
	return c.explainUnsteady(r.Identifier, r.Info)
}

// checkManaged checks a process that the rules place.
func (c *check) checkManaged(app *cluster.ApplicationView, p *cluster.ProcessView) {
	if len(p.Infos) == 0 {
		return
	}
	names, isSelected := c.selects(p.Namespec, p.Infos[0].Info.Program)
	if !isSelected {
		return
	}
	health := doctor.JudgeManaged([]*cluster.ProcessView{p}, nil)
	reason := c.explainManaged(app, p, health)
	if reason != "" || health == doctor.AppOK {
		c.noteShouldRun(names)
	}
	if reason != "" {
		c.addf("%s: %s", p.Namespec, reason)
	}
}

// explainManaged is like explainReplica for a process that the rules place.
func (c *check) explainManaged(app *cluster.ApplicationView, p *cluster.ProcessView, health doctor.AppHealth) string {
	switch {
	case p.RunsOnSchedule() && c.View.IsUnplacedJob(p):
		return "no node can run the job"
	case p.RunsOnSchedule(), p.IsManualTask:
		return ""
	case p.IsLeftByStopOfAll:
		return stopOfAllReason
	case health == doctor.AppStopped:
		return ""
	case p.Rules.WaitExit && len(p.Running) > 0:
		return "the step has not finished"
	case health == doctor.AppOK && c.View.IsRollingOut(p.Namespec):
		return rolloutReason
	}
	if health != doctor.AppOK {
		c.View = c.View.WithVerdicts() // Only the first call decides.
		if missing, isMissing := c.View.MissingProcess(app, p); isMissing {
			return missing.Reason
		}
	}
	for _, identifier := range p.Running {
		if reason := c.explainCopy(identifier, p.At(identifier)); reason != "" {
			return reason
		}
	}
	if health != doctor.AppOK {
		return "it is " + p.Shown.String()
	}
	return ""
}

// checkCopies checks a process that each node starts itself. The copies of a lost node do not count.
func (c *check) checkCopies(name process.Namespec, copies []cluster.ProcessAt) {
	if len(copies) == 0 {
		return
	}
	names, isSelected := c.selects(name, copies[0].Info.Program)
	if !isSelected {
		return
	}
	shouldRun := false
	for _, at := range copies {
		isLost := !c.IsStandalone && c.View.Instance(at.Identifier).State != cluster.InstanceRunning
		hasFinished := at.Info.State == process.Exited && at.Info.Expected
		if isLost || doctor.JudgeCopy(at.Info) == doctor.AppStopped && !hasFinished {
			continue
		}
		shouldRun = true
		if at.Info.IsJobOrTask() {
			continue
		}
		if reason := c.explainCopy(at.Identifier, at.Info); reason != "" {
			c.addf("%s: %s", name, reason)
		}
	}
	if shouldRun {
		c.noteShouldRun(names)
	}
	if shouldRun && c.View.IsRollingOut(name) {
		c.addf("%s: %s", name, rolloutReason)
	}
}

// explainCopy returns a clause that says why the process on one node is not ready, or "".
func (c *check) explainCopy(identifier string, info *cluster.ProcessInfo) string {
	if doctor.JudgeCopy(info) != doctor.AppDown {
		return c.explainUnsteady(identifier, info)
	}
	state, detail := info.State.String(), cmp.Or(info.Waiting, info.SpawnErr, info.How)
	switch {
	case info.State == process.Running:
		state, detail = "unhealthy", info.Unhealthy
	case info.Waiting != "":
		detail = "it waits for " + info.Waiting
	}
	text := "it is " + state + c.locate(identifier)
	if detail != "" {
		text += ": " + detail
	}
	return text
}

// These are the limits of steadyUptime.
const minSteadyUptime, maxSteadyUptime = 10 * time.Second, time.Minute

// steadyUptime returns how long a process must run after an automatic restart. A crash loop is RUNNING most of the time.
// But the runs between three unrelated crashes can be long, and a process that has recovered must not wait for as long.
func steadyUptime(info *cluster.ProcessInfo) time.Duration {
	span := process.LoopSpan(timespec.FromUnix(info.Start), timespec.FromUnix(info.FlappingUntil))
	return min(max(minSteadyUptime, span.Round(time.Second)), maxSteadyUptime)
}

// explainUnsteady returns a clause that says why a RUNNING process may not last, or "".
func (c *check) explainUnsteady(identifier string, info *cluster.ProcessInfo) string {
	if info == nil || info.State != process.Running {
		return ""
	}
	n := c.View.Instance(identifier)
	if !c.IsStandalone && explainNode(n) != "" {
		return "its node " + n.Nick + " " + explainNode(n)
	}
	wasRestarted := info.Restarts > 0 || info.ByCluster && info.HasCrashed
	if needed := steadyUptime(info); wasRestarted && n.UptimeOf(info, c.Now) < needed {
		return fmt.Sprintf("it was restarted automatically%s, and has not run for %s yet", c.locate(identifier), needed)
	}
	return ""
}

// locate returns " on NICK" in a cluster, and "" on a standalone daemon.
func (c *check) locate(identifier string) string {
	if c.IsStandalone {
		return ""
	}
	return " on " + c.View.Instance(identifier).Nick
}
