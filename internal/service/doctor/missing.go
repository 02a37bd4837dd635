package doctor

import (
	"fmt"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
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
	case cluster.MissingWaiting:
		cure = "supervisorctl why " + name + " tells more"
	}
	return []Problem{{Severity: Error, Name: name, Check: Missing, Problem: "it should run, but " + m.Reason, Cure: cure}}
}
