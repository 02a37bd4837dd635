package supervisor

import (
	"cmp"

	"github.com/supvisors/supvisors/internal/process"
)

// A process with restart_on_deploy=false keeps its actor and its child through a deploy. It then has two specs: the
// one that it was started with, and the one for its next start.

// startedSpec returns the spec of the latest start of the process.
func (m *proc) startedSpec() *process.Spec {
	if !m.spec.OutlastsDeploys() && !m.needsReplacement() || m.NextSpec() == nil {
		return m.spec
	}
	return m.Spec()
}

// configuredSpec returns the spec that the next start of the process will use.
func (m *proc) configuredSpec() *process.Spec {
	if m.spec.App.SectionSum == "" {
		return m.spec
	}
	return cmp.Or(m.NextSpec(), m.spec)
}

// logSpec returns the spec that names the current log files. An app has no AUTO logs to resolve.
func (m *proc) logSpec() *process.Spec {
	if m.spec.IsInApp() {
		return m.startedSpec()
	}
	return m.effectiveSpec
}

// keepSurvivors counts the running processes of g that survive the deploy as unchanged. A process that does not run
// is replaced like any other.
func (u *update) keepSurvivors(g *group) {
	if u.recreate {
		return
	}
	for _, m := range g.procs {
		if m.spec.App.SectionSum == "" || m.spec.KeepsRunInDeploy() || !m.Info().State.IsRunning() {
			continue
		}
		if next := u.spec(m.spec.Name); next != nil && m.configuredSpec().SurvivesDeploy(next) {
			u.unchanged[next.Name] = true
		}
	}
}

// advanceSurvivors makes the processes that survive the deploy use the new version from their next start on.
func (u *update) advanceSurvivors(procs []*proc) {
	for _, m := range procs {
		if m.spec.App.SectionSum == "" || !u.unchanged[m.spec.Name] {
			continue
		}
		if next := u.spec(m.spec.Name); m.configuredSpec().SurvivesDeploy(next) {
			m.SetNextSpec(next)
		}
	}
}
