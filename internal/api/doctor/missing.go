package doctor

import (
	"fmt"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// missingProblems returns an error for a managed process that should run and does not, unless the cluster is still
// working on it.
func missingProblems(v *cluster.View, app *cluster.ApplicationView, p *cluster.ProcessView) []Problem {
	m, isMissing := v.MissingProcess(app, p)
	// Each node reports the lack of a majority once, and not for each process.
	if !isMissing || m.Repairing || p.Status().Culprit == process.Majority {
		return nil
	}
	name := p.Namespec.String()
	cure := fmt.Sprintf("supervisorctl start_process %s %s starts it; stop_process %[2]s records that it should stay down",
		app.Rules.StartingStrategy, name)
	switch m.Kind {
	case cluster.MissingBlocked:
		cure = "get the required process running first; if this one does not follow, " + cure
	case cluster.MissingFrozen:
		cure = "bring that node back; if it is gone for good, " + cure
	case cluster.MissingFailedEverywhere:
		cure = "remove the cause on one of these nodes; then " + cure
	case cluster.MissingWaiting:
		cure = "supervisorctl why " + name + " tells more"
	}
	return []Problem{{
		Severity: Error,
		Name:     name,
		Check:    Missing,
		Problem:  "it should run, but " + m.Reason,
		Cure:     cure,
	}}
}

// quorumProblems returns what the states on single nodes do not show of a process under QUORUM: that no node is left
// for it.
func quorumProblems(v *cluster.View, app *cluster.ApplicationView, p *cluster.ProcessView) []Problem {
	if p.Rules.Partition != rules.Quorum {
		return nil
	}
	if v.IsUnplacedJob(p) {
		return []Problem{{
			Severity: Error,
			Name:     p.Namespec.String(),
			Check:    Missing,
			Problem: "no node can run the job: those that its rules allow are down or drained, " +
				"or do not have its schedule",
			Cure: "bring one of these nodes back, or change the identifiers of the job",
		}}
	}
	if m, _ := v.MissingProcess(app, p); m.Kind == cluster.MissingFailedEverywhere {
		return missingProblems(v, app, p)
	}
	return nil
}

// ParallelRuns warns of a job under QUORUM with overlap=allow.
func ParallelRuns(spec *process.Spec, isUnderQuorum bool) []Problem {
	if spec.Overlap != process.OverlapAllow || !isUnderQuorum {
		return nil
	}
	return []Problem{{
		Severity: Warning,
		Name:     spec.Namespec().String(),
		Check:    Rules,
		Problem:  "overlap=allow does not work under QUORUM, so runs that overlap are skipped",
		Cure:     "use overlap=wait or skip, or remove the partition_policy QUORUM",
	}}
}

// TakeoverCheck warns of a takeover_check that never runs, because its process is not under QUORUM.
func TakeoverCheck(spec *process.Spec, isUnderQuorum bool) []Problem {
	if spec.TakeoverCheck == "" || isUnderQuorum {
		return nil
	}
	return []Problem{{
		Severity: Warning,
		Name:     spec.Namespec().String(),
		Check:    Rules,
		Problem:  "its takeover_check is ignored, because it is not under QUORUM",
		Cure:     "give it the partition_policy QUORUM in the rules, or use pre_start",
	}}
}
