package doctor

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
)

// ReplicatedPrograms returns the problems of the programs with replicas. The view is that of the scheduler, which a
// standalone daemon has too.
func ReplicatedPrograms(v *cluster.View, now time.Time) []Problem {
	if len(v.Programs) == 0 {
		return nil
	}
	return slices.Concat(DegradedPrograms(v, now), degradedWarnings(v, now), overlappingPorts(v), unstoredSettings(v),
		differingDefinitions(v), sparedReplicas(v), missedRestarts(v), mixedSecrets(v), standIns(v),
		rejectedSecrets(v), badPages(v), unspreadPrograms(v))
}

// sparedReplicas reports the replicas that a rollback or a catch-up has left on another version.
func sparedReplicas(v *cluster.View) (found []Problem) {
	for _, p := range v.Programs {
		for _, r := range p.Replicas {
			if r.IsSpared && !r.IsBehindCut && !p.IsRollingOut {
				found = append(found, Problem{
					Severity: Warning,
					Name:     r.Name.String(),
					At:       r.Identifier,
					Check:    Replicas,
					Problem:  cluster.SparedReason,
					Hint: "repair or stop the replicas that supervisorctl apps " + shellword.Quote(p.Name.Group) +
						" shows as down",
				})
			}
		}
	}
	return found
}

// missedRestarts reports the replicas that still run a process from before a restart of their program.
func missedRestarts(v *cluster.View) (found []Problem) {
	for _, p := range v.Programs {
		for _, r := range p.Replicas {
			if r.HasMissedRestart && !r.IsBehindCut && !p.IsRollingOut {
				found = append(found, Problem{
					Severity: Warning,
					Name:     r.Name.String(),
					At:       r.Identifier,
					Check:    Replicas,
					Problem:  cluster.MissedRestartReason,
					Hint: "if this lasts, run supervisorctl restart " + shellword.Quote(p.Name.String()) +
						", which names the obstacle",
				})
			}
		}
	}
	return found
}

// standIns reports the surplus copies that keep serving because no replica does.
func standIns(v *cluster.View) (found []Problem) {
	for _, p := range v.Programs {
		for _, r := range p.Surplus {
			if r.IsStandIn && !isNodeBehindCut(v, r.Identifier) && !p.IsRollingOut {
				found = append(found, Problem{
					Severity: Warning,
					Name:     r.Name.String(),
					App:      p.Name.Group,
					At:       r.Identifier,
					Check:    Replicas,
					Problem:  "this copy is surplus, but " + r.Reason,
					Hint: "repair the replicas that supervisorctl apps " + shellword.Quote(p.Name.Group) +
						" shows as down or unhealthy",
				})
			}
		}
	}
	return found
}

// isNodeBehindCut reports whether only other nodes reach a node, so that the view's facts about it may be stale.
func isNodeBehindCut(v *cluster.View, identifier string) bool {
	n := v.Instance(identifier)
	return n != nil && v.IsBehindCut(n)
}

func overlappingPorts(v *cluster.View) (found []Problem) {
	for _, overlap := range v.PortOverlaps() {
		found = append(found, Problem{
			Severity: Warning,
			Name:     overlap.Program.String(),
			Check:    Replicas,
			Problem: fmt.Sprintf("its ports overlap with those of %s, from port %d, so their replicas may fail on one node",
				overlap.Other, overlap.Port),
			Hint: "change the option port of one of them, or lower the count of " + overlap.Other.String(),
		})
	}
	return found
}

// unstoredSettings reports the nodes that do not store the counts and stops of replicas.
func unstoredSettings(v *cluster.View) (found []Problem) {
	if v.RefusesSettings {
		return []Problem{{
			Severity: Warning,
			Check:    Replicas,
			Problem:  "the cluster has logins but no secret, so it refuses to start, stop or scale replicas for a user",
			Hint: "set the same cluster_secret in [rpcinterface:supvisors] on all nodes, stop all of them, " +
				"and then start them",
		}}
	}
	for _, n := range v.Instances {
		if n.SettingsError != "" && n.State == cluster.InstanceRunning {
			found = append(found, Problem{
				Severity: Error,
				Check:    Replicas,
				Problem:  n.Nick + " does not store the counts and stops of replicas: " + n.SettingsError,
				Hint:     "remove the cause on " + n.Nick + "; until then, a stop or a scale may not survive a restart",
				Instance: "settings on " + n.Nick,
				CausedBy: []Resource{StateResource(n.Nick)},
			})
		}
	}
	return found
}

// differingDefinitions reports the nodes whose files give a program other replica options than those in force. The
// check Behind covers the nodes that lack a version of a set.
func differingDefinitions(v *cluster.View) (found []Problem) {
	for _, p := range v.Programs {
		if p.IsRollingOut {
			continue
		}
		var others []string
		for _, offer := range p.Offers {
			differs := offer.ReplicaOptions != p.Definition.ReplicaOptions
			if differs && !offer.IsOutdated && !offer.IsRetired && !isNodeBehindCut(v, offer.Identifier) {
				others = append(others, nick(v, offer.Identifier)+" has "+formatReplicaOptions(offer.ReplicaOptions))
			}
		}
		if len(others) == 0 {
			continue
		}
		slices.Sort(others)
		found = append(found, Problem{
			Severity: Warning,
			Name:     p.Name.String(),
			Check:    Replicas,
			Problem: fmt.Sprintf("the nodes' files differ: the cluster uses %s from %s, but %s",
				formatReplicaOptions(p.Definition.ReplicaOptions), nick(v, p.Definition.Identifier),
				strings.Join(others, ", ")),
			Hint: "give all nodes the same section, and run supervisorctl update on each; " +
				"the cluster uses the section from the node that read its files most recently",
		})
	}
	return found
}

// formatReplicaOptions returns the options as a configuration file has them, without those that have their default.
func formatReplicaOptions(o process.ReplicaOptions) string {
	text := "replicas=" + strconv.Itoa(o.Count)
	if o.IsOnAllNodes {
		text = "replicas=all"
	}
	if o.MaxPerNode > 0 {
		text += " max_per_node=" + strconv.Itoa(o.MaxPerNode)
	}
	if o.MaxUnavailable > 0 {
		text += " max_unavailable=" + strconv.Itoa(o.MaxUnavailable)
	}
	if o.HasAutoPort {
		text += " port=auto"
	} else if o.Port > 0 {
		text += " port=" + strconv.Itoa(o.Port)
	}
	if o.BeginsStopped {
		text += " autostart=false"
	}
	if o.IsJob {
		text += " with a schedule"
	} else if o.IsExclusive {
		text += " exclusive=true"
	}
	return text
}

// replicaProblems returns the problems of the processes of one replica. A replica that has no process, or whose node
// is lost, is left to the check Degraded.
func replicaProblems(v *cluster.View, p *cluster.ProcessView, now time.Time) (found []Problem) {
	if p.Duplicates != nil {
		found = append(found, duplicatesProblem(v, p))
	}
	last := LatestCopy(p)
	for i := range p.Infos {
		at := &p.Infos[i]
		// An exclusive job has a process on each node, but only its latest run counts.
		isEarlierRun := at.Info.Job && at.Info.Replica.IsExclusive && at != last
		if isEarlierRun || !isNodeRunning(v, at.Identifier) || isPlannedShutdown(v, at.Identifier) {
			continue
		}
		for _, problem := range Process(toProcessInfo(at.Info), now) {
			if problem.Check == Fatal && isStoppedReplica(v, at.Info) {
				continue // A stop ends the retries, but leaves the state FATAL.
			}
			problem.At = at.Identifier
			found = append(found, problem)
		}
	}
	return found
}

// isStoppedReplica reports whether a process belongs to a replica that should not run.
func isStoppedReplica(v *cluster.View, info *cluster.ProcessInfo) bool {
	p := v.Program(process.Namespec{Group: info.Group, Process: info.Program})
	return p != nil && slices.ContainsFunc(p.Replicas, func(r cluster.ReplicaView) bool {
		return r.IsStopped && r.Name == info.Namespec()
	})
}
