package cluster

import (
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
)

// CarryStop stores the stop of a program that a set is about to give rules. It stops no process, and the
// names need not exist yet. The result is true.
type CarryStop struct {
	// Processes names the processes that get rules.
	Processes []process.Namespec
	// Clock is the timestamp of the command that applies the set, so that any later start wins.
	Clock int64
	// IsWithdrawn takes the stop back, because the set was rolled back.
	IsWithdrawn bool
}

func (CarryStop) request() {}

func (c *Core) carryStop(r CarryStop) {
	for _, name := range r.Processes {
		record := Record{Name: name, Intent: IntentStop, Clock: r.Clock}
		if r.IsWithdrawn { // A record without an intent leaves the decision to the rules.
			record = Record{Name: name, Clock: r.Clock + 1}
		}
		c.publishRecord(record)
	}
	c.shareRecords()
}

// hasCarriedStop reports whether a stopped process is no longer a job, except on nodes that have yet to catch up.
func (c *Core) hasCarriedStop(p *proc) bool {
	return p.jobInfos < len(p.infos) && c.records.byName[p.ns].Intent == IntentStop
}

// ForReplicas returns the request that does the same for a program that gets replicas.
func (r CarryStop) ForReplicas(program process.Namespec) ChangeSettings {
	record := settings.Record{Key: runKey(program, ""), Value: settings.Stopped}
	if r.IsWithdrawn {
		return ChangeSettings{Records: []settings.Record{{Key: record.Key, IsRemoved: true}}, Clock: r.Clock + 1}
	}
	return ChangeSettings{Records: []settings.Record{record}, Clock: r.Clock}
}
