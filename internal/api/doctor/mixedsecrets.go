package doctor

import (
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/lib/shellword"
)

// mixedSecrets reports the programs whose replicas have older secrets than other replicas, as after a restart that has
// halted. The cluster does not repair this, because only the user knows which values are right.
func mixedSecrets(v *cluster.View) (found []Problem) {
	for _, p := range v.Programs {
		isRestarting := slices.ContainsFunc(v.Settings.Restarts(p.Name.Group, p.Name.Process),
			func(r settings.Record) bool { return r.Kind == settings.Restarting })
		hasHalted := len(v.Settings.RejectedSecrets(p.Name.Group, p.Name.Process)) > 0
		hasProblem := hasHalted || p.IsDegraded() || p.Unhealthy > 0
		if isRestarting || p.IsRollingOut || hasProblem {
			continue // The replicas are about to change, or the program has a problem that names a suspect secret.
		}
		expected := expectedSecretsClock(v, p)
		outdated := slices.DeleteFunc(secretsClocks(p), func(clock int64) bool { return clock >= expected })
		if len(outdated) > 0 && p.Definition.GetsSecrets() {
			owner := "app"
			if p.Definition.IsInSet {
				owner = "group"
			}
			found = append(found, Problem{
				Severity: Warning,
				Name:     p.Name.String(),
				App:      p.Name.Group,
				Check:    Replicas,
				Problem: fmt.Sprintf("%d of %d replicas started before a change of secrets that other replicas of the %s use",
					len(outdated), p.Running, owner),
				Hint: "if the secrets are correct, apply them with supervisorctl restart --rolling " +
					shellword.Quote(p.Name.String()),
			})
		}
	}
	return found
}

// expectedSecretsClock returns the clock of the newest secrets among the replicas of a program. The secrets of the
// app's other programs count only if they predate the last attempt to restart this program, because a user may restart
// just the program that needs a secret.
func expectedSecretsClock(v *cluster.View, p *cluster.ProgramView) (expected int64) {
	attempt := v.Settings.LastRestartAttempt(p.Name.Group, p.Name.Process)
	for _, other := range v.ProgramsOf(p.Name.Group) {
		for _, clock := range secretsClocks(other) {
			if other == p || clock < attempt {
				expected = max(expected, clock)
			}
		}
	}
	return expected
}

// secretsClocks returns the SecretsClock of each RUNNING replica of a service, except those that missedRestarts reports.
func secretsClocks(p *cluster.ProgramView) (clocks []int64) {
	if p.Options.IsJob || p.IsManualTask {
		return nil
	}
	for _, r := range p.RegularReplicas() {
		if r.Progress == cluster.ReplicaReady && r.Info != nil && r.Info.Replica.TracksRestarts && !r.HasMissedRestart {
			clocks = append(clocks, r.Info.Replica.SecretsClock)
		}
	}
	return clocks
}
