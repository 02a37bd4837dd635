package deploy

import (
	"slices"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
)

// IsGroupOfSet implements api.Rollouts. Every node stores the whole of each set, so it also knows the groups that only
// other nodes have.
func (p *Part) IsGroupOfSet(name string) bool {
	if p.deps.Supervisor.IsInSet(name) {
		return true
	}
	return slices.ContainsFunc(configfiles.InstalledSets(p.deps.Config, configfiles.InUseFile), func(set config.Set) bool {
		isDefined, _ := set.DefinesGroup(name) // Loading the configuration reports an unreadable set.
		return isDefined
	})
}
