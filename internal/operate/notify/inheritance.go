package notify

import (
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/config"
)

// An inheritance is what a release without ledgers has sent to a receiver. The zero value covers nothing.
type inheritance struct {
	// names has the processes and programs whose failure was sent.
	names []string
	// until is the time from which a problem cannot stem from before the upgrade.
	until time.Time
}

// inherit returns the inheritance of each receiver by name, if an earlier release has written the state.
func inherit(s state, now time.Time) map[string]inheritance {
	if s.Ledgers != nil {
		return nil
	}
	var programs []string
	for _, event := range []string{config.NotifyConflict, config.NotifyDegraded} {
		for key := range s.Problems[event] {
			if fields := strings.Split(key, "|"); len(fields) > 1 { // See tracker.identify.
				programs = append(programs, fields[1])
			}
		}
	}
	all := map[string]inheritance{}
	for receiver := range s.LastRecord {
		names := slices.Clone(programs)
		for name := range s.Alarms[receiver] {
			names = append(names, name)
		}
		all[receiver] = inheritance{names: names, until: now.Add(startupGrace)}
	}
	return all
}

// covers reports whether the earlier release has sent the opening.
func (i inheritance) covers(n *notice) bool {
	if !n.firstSeen.Before(i.until) {
		return false
	}
	if n.event == config.NotifyNodeLost || n.event == config.NotifyRolloutFailed { // The state does not list these.
		return !n.problem.Since.IsZero() && n.problem.Since.Before(i.until.Add(-startupGrace))
	}
	return slices.ContainsFunc(i.names, func(name string) bool {
		return name == n.problem.Name || slices.Contains(n.problem.Processes, name)
	})
}
