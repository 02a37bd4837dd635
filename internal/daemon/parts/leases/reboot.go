package leases

import (
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster"
)

// RebootWarning implements api.Owners.
func (p *Part) RebootWarning(nicks []string) string {
	view := p.deps.Cluster.View()
	// The programs of a single node stop with that node, whatever the voters say.
	if len(view.Instances) == 1 || !p.hasLeasedWork(view) {
		return ""
	}
	voters := p.Voters()
	return describeRebootRisk(voters, p.absentVoters(voters), nicks)
}

// hasLeasedWork reports whether any program or job needs a lease, apart from programs that a user has stopped.
func (p *Part) hasLeasedWork(view *cluster.View) bool {
	for _, program := range view.Programs {
		if program.Options.IsExclusive && (program.Options.IsJob || program.Desired > 0) {
			return true
		}
	}
	for _, app := range view.Applications {
		for _, process := range app.Processes {
			isWanted := len(process.Running) > 0 || !process.IsReplica && !process.StoppedByUser
			if isWanted && p.Ownership(process.Namespec).Leased {
				return true
			}
		}
	}
	return false
}

// describeRebootRisk returns a warning if the voters that are neither absent nor rebooting are no majority. It returns
// "" if the reboot takes no voter away.
func describeRebootRisk(voters, absent, rebooting []string) string {
	leaving := slices.DeleteFunc(slices.Clone(voters), func(nick string) bool {
		return !slices.Contains(rebooting, nick) || slices.Contains(absent, nick)
	})
	if len(leaving) == 0 || spareVoters(len(voters), len(absent)+len(leaving)) >= 0 {
		return ""
	}
	advice := "Add a third voter first: any small host with a node and no programs will do"
	switch {
	case len(absent) > 0:
		advice = "Bring " + strings.Join(absent, ", ") + " back first"
	case spareVoters(len(voters), 1) >= 0:
		advice = "Reboot one host at a time"
	case len(voters) == 1:
		advice = "Name three voters in core_identifiers first"
	}
	return fmt.Sprintf("a reboot of %s leaves the voters %s without a majority, so exclusive programs and jobs "+
		"stop on all nodes until it is over. %s", strings.Join(leaving, " and "), strings.Join(voters, ", "), advice)
}
