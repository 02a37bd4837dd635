package problems

import "github.com/supvisors/supvisors/rules"

// inputs identifies the state that a check reads. The result of a check is outdated when its inputs have changed.
type inputs struct {
	// lastRecord is the ID of the newest record of the history. It is 0 for a check that events do not outdate.
	lastRecord int
	// config is set only for the check of the configuration.
	config configInputs
}

// outdates reports whether a result from the inputs of an earlier run is outdated.
func (now inputs) outdates(earlier inputs) bool {
	return now.lastRecord > earlier.lastRecord || now.config != earlier.config
}

// configInputs lists everything that outdates the check of the configuration, which reads all files and is the most
// costly check. Starts, exits, placements and the loss of a node are not among them, so an incident does not make all
// nodes read their files. The check finds other changes, such as an edited file, when its result has reached its age
// limit.
type configInputs struct {
	// revision rises when this node rereads its configuration, or adds, updates or removes a group.
	revision uint64
	// rules is replaced by each reread of the rules.
	rules *rules.Set
	// activeRollouts changes when a roll-out begins or ends. A roll-out writes files, and owns groups meanwhile.
	activeRollouts int
	// nodes changes when a node joins the cluster or is removed from it.
	nodes int
}

// configurationInputs returns the current inputs of configurationProblems.
func (m *Part) configurationInputs() inputs {
	now := configInputs{
		revision: m.deps.Supervisor.ConfigRevision(),
		rules:    m.topology.loadedRules(),
		nodes:    len(m.deps.Scheduler.View().Instances),
	}
	rollouts := m.deps.LastRollouts()
	for i := range rollouts {
		if !rollouts[i].Phase.Ended() {
			now.activeRollouts++
		}
	}
	return inputs{config: now}
}
