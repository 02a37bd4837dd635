package ctl

import (
	"context"
	"slices"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/lib/transit"
)

// isAnyDown reports whether a row shows a stopped process, other than a job with replicas that awaits its next run, or
// a process of a named application that is at rest, such as a finished step.
func (s *statusReport) isAnyDown(ctx context.Context, rows []statusRow) bool {
	first := slices.IndexFunc(rows, statusRow.isStopped)
	if first < 0 {
		return false
	}
	programs := s.replicatedPrograms(ctx)
	return slices.ContainsFunc(rows[first:], func(r statusRow) bool {
		return r.isStopped() && !r.isIdleJob(programs) && !s.c.named[r.namespec()].IsAtRest
	})
}

// replicatedPrograms returns the programs to which the rows may belong.
func (s *statusReport) replicatedPrograms(ctx context.Context) operation.Programs {
	programs := s.c.replicas
	if wantsAll(s.names) && programs == nil || s.c.localNames {
		programs, _ = s.c.fetchReplicas(ctx, nil) // Without the programs, every row counts as an ordinary process.
	}
	return programs
}

// isIdleJob reports whether a stopped row is that of a job whose schedule is active, and whose last run has not failed.
// In any other case, the daemon gives a reason for the replica.
func (r statusRow) isIdleJob(programs operation.Programs) bool {
	replicas, _ := programs.Find(r.namespec())
	return slices.ContainsFunc(replicas, func(job operation.Replica) bool {
		isSameProcess := !job.Program.IsOnAllNodes || job.Node == r.Node || r.Node == "" && job.IsLocal()
		return job.Program.IsJob && isSameProcess && job.Reason == ""
	})
}

// fetchPausedJobs returns the names of the jobs that are paused on a node, or on the server if node is empty. A node
// that gives no answer in time has none.
func (c *control) fetchPausedJobs(ctx context.Context, node string) map[string]bool {
	ctx, cancel := transit.WithTimeout(ctx, ops.SurveyTimeout)
	defer cancel()
	var jobs []struct {
		operation.ProcessName
		IsPaused bool `xmlrpc:"paused"`
	}
	if node != "" {
		c = c.forNode(node)
	}
	_ = c.call(ctx, "ops.getJobs", &jobs)
	paused := map[string]bool{}
	for _, job := range jobs {
		paused[job.Namespec()] = job.IsPaused
	}
	return paused
}

// isPausedJob reports whether a terminal shows a row as a paused job. Scripts get Supervisor's description instead.
func (s *statusReport) isPausedJob(ctx context.Context, r statusRow) bool {
	mayBeJob := r.Node == "" || r.Job || s.c.replicas.Has(r.namespec())
	if _, isTerminal := s.c.terminalPage(); !isTerminal || !r.isStopped() || !mayBeJob {
		return false
	}
	if s.pausedJobs == nil {
		s.pausedJobs = map[string]map[string]bool{}
	}
	if s.pausedJobs[r.Node] == nil {
		s.pausedJobs[r.Node] = s.c.fetchPausedJobs(ctx, r.Node)
	}
	return s.pausedJobs[r.Node][r.namespec()]
}

// isSingleJob reports whether a process is a job with replicas=1. Each eligible node has a copy of such a job, but only
// one of them does each run.
func isSingleJob(programs operation.Programs, name string) bool {
	replicas, _ := programs.Find(name)
	return len(replicas) > 0 && replicas[0].Program.IsJob && !replicas[0].Program.IsOnAllNodes
}
