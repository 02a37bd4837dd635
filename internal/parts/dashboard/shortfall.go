package dashboard

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// Package doctor leaves the cluster time for a repair before it reports a problem. A live page must be true at every
// moment, so these checks cover that time.
const (
	checkRetrying = "retrying" // A process has crashed, and its node is starting it again.
	checkFailing  = "failing"  // A program lacks replicas after a crash.
	checkStarting = "starting" // A program lacks replicas during an ordinary start, scale or deploy.
)

// copyKey identifies a process on one node.
type copyKey struct {
	name process.Namespec
	node string
}

// recordRetry remembers a crash during the automatic start that follows it. info is nil if the process was removed.
func (h *history) recordRetry(key copyKey, info *cluster.ProcessInfo) {
	switch {
	case info != nil && (info.State == process.Backoff || failed(info) && info.WillRestart):
		h.retries[key] = info
	case info == nil || info.State != process.Starting:
		delete(h.retries, key)
	}
}

// describeRetry describes the crash after which a node is starting a process again, or returns "".
func (s renderer) describeRetry(node string, info *cluster.ProcessInfo) string {
	crash := s.past.retries[copyKey{name: info.Namespec(), node: node}]
	switch {
	case info.State == process.Backoff:
		return s.describeCrash(node, info)
	case info.State == process.Starting && crash != nil:
		return s.describeCrash(node, crash)
	}
	return ""
}

func (s renderer) describeCrash(node string, info *cluster.ProcessInfo) string {
	return cmp.Or(describeExit(info), "it has failed") + " on " + s.nick(node)
}

// addRetries appends a Trouble for each node that is retrying p, unless the node has a Trouble already.
func (s renderer) addRetries(all []Trouble, p *cluster.ProcessView) []Trouble {
	for _, at := range p.Infos {
		text := s.describeRetry(at.Identifier, at.Info)
		if text != "" && !slices.ContainsFunc(all, func(t Trouble) bool { return t.Node == at.Identifier }) {
			all = append(all, Trouble{Check: checkRetrying, Node: at.Identifier, Text: text})
		}
	}
	return all
}

// isAwaited reports whether a process should be RUNNING and is not. The start of a job's run does not count.
func (s renderer) isAwaited(p *cluster.ProcessView) bool {
	return p.Desired && p.State != process.Running || slices.ContainsFunc(p.Infos, func(at cluster.ProcessAt) bool {
		if at.Info.Job || at.Info.State != process.Starting && !at.Info.WillRestart {
			return false
		}
		n := s.view.Instance(at.Identifier)
		return n != nil && n.State == cluster.InstanceRunning
	})
}

// replicaProblems returns the problems of the programs in the scheduler's View. previous is its last result.
func (s renderer) replicaProblems(v *cluster.View, previous []ReplicaProblem, now time.Time) []ReplicaProblem {
	problems := []ReplicaProblem{}
	degradedLevels := map[string]string{}
	for _, p := range doctor.ReplicatedPrograms(v, now) {
		shown := ReplicaProblem{Program: p.Name, Check: string(p.Check), Level: "warn", Text: p.Problem + "; " + p.Hint}
		if p.Severity == doctor.Error {
			shown.Level = "bad"
		}
		if p.Check == doctor.Degraded {
			degradedLevels[p.Name] = shown.Level
		} else {
			problems = append(problems, shown)
		}
	}
	for _, p := range v.Programs {
		if !p.IsDegraded() {
			continue
		}
		shown := newShortfall(p)
		if crash := s.findCrash(p, previous); crash != "" {
			shown.Check, shown.Level, shown.Text = checkFailing, "bad", crash
		} else if level := degradedLevels[shown.Program]; level != "" {
			shown.Check, shown.Level = string(doctor.Degraded), level
		}
		problems = append(problems, shown)
	}
	return problems
}

// newShortfall describes a program that lacks replicas by one of the missing replicas, preferably one that is stuck.
func newShortfall(p *cluster.ProgramView) ReplicaProblem {
	shown := ReplicaProblem{
		Program:  p.Name.String(),
		Check:    checkStarting,
		Level:    "info",
		Degrades: p.Name.Group,
		Summary:  fmt.Sprintf("%d of %s running", p.Running, plural(p.Desired, "replica", "replicas")),
		since:    p.DegradedSince,
	}
	if p.Options.IsJob {
		shown.Summary = "no node runs the job"
	}
	for _, r := range missingReplicas(p) {
		if shown.Text == "" || r.Progress == cluster.ReplicaStuck {
			shown.Text = r.Name.Process + ": " + r.Reason
		}
	}
	return shown
}

func missingReplicas(p *cluster.ProgramView) []cluster.ReplicaView {
	return slices.DeleteFunc(slices.Clone(p.Replicas), func(r cluster.ReplicaView) bool {
		return !doctor.IsMissing(r)
	})
}

// findCrash describes a crash because of which p lacks a replica, or returns "".
func (s renderer) findCrash(p *cluster.ProgramView, previous []ReplicaProblem) string {
	isRetrying := false
	for _, r := range missingReplicas(p) {
		if r.Info == nil || r.WillMove || r.Info.Restarts > 0 {
			isRetrying = isRetrying || r.Progress == cluster.ReplicaChanging
		}
		if r.Info == nil || r.Info.SpawnErrKind == process.SpawnErrNodeLost {
			continue
		}
		text := s.describeRetry(r.Identifier, r.Info)
		if failed(r.Info) {
			text = s.describeCrash(r.Identifier, r.Info)
		} else if nodes := r.Info.Replica.FailedOn.Names(); text == "" && len(nodes) > 0 {
			text = "it has failed on " + s.nick(nodes[len(nodes)-1]) + ", and " + r.Nick + " tries it now"
		}
		if text != "" {
			return r.Name.Process + ": " + text
		}
	}
	// A replica has no process between two nodes, and the history can lag behind a restart. Only the previous result
	// then knows about the crash.
	for _, was := range previous {
		if isRetrying && was.Check == checkFailing && was.Program == p.Name.String() && was.since.Equal(p.DegradedSince) {
			return was.Text
		}
	}
	return ""
}

// countProblems returns the number for the title of a page. The replicas of a program count as one.
func (s *Snapshot) countProblems() int {
	subjects := map[string]bool{}
	for _, problem := range s.ReplicaProblems {
		if problem.Degrades != "" && problem.Check != checkStarting {
			subjects[problem.Program] = true
		}
	}
	for _, app := range s.Applications {
		for _, p := range app.Processes {
			switch {
			case len(p.Wrong) == 0:
			case p.Replica:
				subjects[process.Namespec{Group: app.Name, Process: p.Program}.String()] = true
			default:
				subjects[p.Name] = true
			}
		}
	}
	count := len(subjects)
	for _, n := range s.Nodes {
		if n.Lost {
			count++
		}
	}
	return count
}
