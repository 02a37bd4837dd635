package cluster

import (
	"maps"

	"github.com/supvisors/supvisors/internal/process"
)

// sequenceRun remembers the state in which a RunSequence request has found its processes. The reply compares that state
// with the one after the jobs.
type sequenceRun struct {
	app     *application
	mode    SequenceMode
	members []*sequenceMember
	// isSameRun reports whether a process still has a copy that ran before the request.
	isSameRun func(*proc) bool
	// isUnconfirmed reports whether a silent node was lost with such a copy.
	isUnconfirmed func(*proc) bool
}

// sequenceMember is one target of a sequenceRun.
type sequenceMember struct {
	target SequenceTarget
	proc   *proc
	// ticket is nil if the request starts nothing.
	ticket *ticket

	// The remaining fields describe the process before the request.
	wasUp    bool
	infos    map[*node]*ProcessInfo
	forcedAt float64
}

// newSequenceRun checks the targets of a request, and notes their state.
func (c *Core) newSequenceRun(app *application, r RunSequence) (*sequenceRun, error) {
	run := &sequenceRun{
		app: app, mode: r.Mode, isSameRun: snapshotRuns(app.procs), isUnconfirmed: watchStops(app.procs),
	}
	isListed := map[*proc]bool{}
	for _, target := range r.Targets {
		p := app.find(target.Process)
		switch {
		case p == nil || p.isReplica:
			return nil, fault(BadName, "process=%s unknown in application=%s", target.Process, app.name)
		case isListed[p]:
			return nil, fault(BadParameters, "%s is listed twice", p.ns)
		}
		isListed[p] = true
		if target.Node != "" {
			info := p.infos[c.nodeByNick(target.Node)]
			if info == nil {
				return nil, fault(BadName, "process=%s unknown on %s", p.ns, target.Node)
			}
			target.ExtraArgs = info.ExtraArgs
		}
		m := &sequenceMember{target: target, proc: p, wasUp: len(p.running) > 0, infos: maps.Clone(p.infos)}
		if p.forced != nil {
			m.forcedAt = p.forced.Since
		}
		run.members = append(run.members, m)
	}
	return run, nil
}

func (r *sequenceRun) stops() bool  { return r.mode == SequenceStop || r.mode == SequenceRestart }
func (r *sequenceRun) starts() bool { return r.mode != SequenceStop }

func (r *sequenceRun) procs() []*proc {
	return mapSlice(r.members, func(m *sequenceMember) *proc { return m.proc })
}

// lastAttempt returns the node of the latest start since the request began, or nil if no node has reported one.
func (m *sequenceMember) lastAttempt(nodes []*node) (last *node) {
	for _, n := range nodes {
		before, now := m.infos[n], m.proc.infos[n]
		if before == nil || now == nil || now.Change == before.Change {
			continue
		}
		isStopped := now.State == process.Stopped || now.State == process.Stopping
		if isStopped && now.StartMono == before.StartMono {
			continue // The earlier run has ended, and none has followed.
		}
		if now.HasEndedWithNode() && m.ticket.hasStarted && m.ticket.node != n {
			continue // This run ended with its node, and the ticket now follows a run on another node.
		}
		if last == nil || now.Change > m.proc.infos[last].Change {
			last = n
		}
	}
	return last
}

// isGivenUp reports whether the cluster has declared the process FATAL since the request began.
func (m *sequenceMember) isGivenUp() bool {
	forced := m.proc.forced
	return forced != nil && forced.State == process.Fatal && forced.Since != m.forcedAt
}
