package problems

import "github.com/supvisors/supvisors/rules"

// inputs identifies the state that a check reads. The result of a check is outdated when its inputs have changed.
type inputs struct {
	// lastRecord is the ID of the newest record of the history. It is 0 for a check that does not depend on events.
	lastRecord int
	// config is set only for the check of the configuration.
	config configInputs
}

// outdates reports whether the inputs have changed since an earlier run, whose result is then outdated.
func (now inputs) outdates(earlier inputs) bool {
	return now.lastRecord > earlier.lastRecord || now.config != earlier.config
}

// configInputs holds the values whose change makes a node check its configuration again. That check reads all
// configuration files and is the most costly one. Starts, exits, placements and the loss of a node change none of
// these values, so an incident does not make all nodes read their files. Other changes, such as an edited file, are
// found when the last result has reached its age limit.
type configInputs struct {
	// revision rises when this node rereads its configuration, or adds, updates or removes a group.
	revision uint64
	// rules is replaced by each reread of the rules.
	rules *rules.Set
	// activeRollouts changes when a roll-out begins or ends. While a roll-out runs, it writes files and owns groups.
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
