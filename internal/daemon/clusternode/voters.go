package clusternode

import (
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
)

// Voters returns the sorted nicks of the nodes that grant leases: those in core_identifiers, or else those in
// supvisors_list. A node that cannot have peers is its own voter. Unknown names are returned unchanged, and a
// stereotype expands to the listed nodes that have it. The result is nil if the configuration names no voters, or if a
// stereotype is used and some listed nodes have not been contacted yet.
func Voters(cfg *config.Config, options cluster.Config) (nicks []string) {
	for _, name := range cfg.Supvisors.CoreIdentifiers {
		if i := slices.IndexFunc(options.Instances,
			func(id cluster.Identity) bool { return id.Identifier == name }); i >= 0 {
			name = options.Instances[i].Nick
		}
		isNick := slices.ContainsFunc(options.Instances, func(id cluster.Identity) bool { return id.Nick == name })
		if matching, isComplete := nodesOfStereotype(cfg, options.Instances, name); !isNick && len(matching) > 0 {
			if !isComplete {
				return nil
			}
			nicks = append(nicks, matching...)
			continue
		}
		nicks = append(nicks, name)
	}
	if nicks == nil && (len(cfg.Supvisors.Instances) > 0 || !options.Discovery) {
		for _, id := range options.Instances {
			nicks = append(nicks, id.Nick)
		}
	}
	slices.Sort(nicks)
	return slices.Compact(nicks)
}

// nodesOfStereotype returns the nicks of the listed nodes that have a stereotype. isComplete is false if nodes that
// have not been contacted yet could also have it.
func nodesOfStereotype(cfg *config.Config, known []cluster.Identity, name string) (nicks []string, isComplete bool) {
	isComplete = len(cfg.Supvisors.Instances) > 0 || len(known) == 1 && cfg.Supvisors.MulticastGroup == "" &&
		len(cfg.Supvisors.Join) == 0 && !cfg.Supvisors.Identity
	listed := map[string]bool{}
	for _, i := range cfg.Supvisors.Instances {
		listed[i.Identifier()] = true
	}
	for _, id := range known {
		if len(listed) > 0 && !listed[id.Identifier] {
			continue
		}
		isComplete = isComplete && id.Network != nil
		if slices.Contains(id.Stereotypes, name) {
			nicks = append(nicks, id.Nick)
		}
	}
	return nicks, isComplete
}

// VotersWarning returns a warning with advice if there is only one voter or an even number of them, and "" otherwise.
func VotersWarning(nicks []string) string {
	switch n := len(nicks); {
	case n == 1:
		return nicks[0] +
			" is the only voter, so all exclusive processes stop when it is lost. Name three nodes in core_identifiers."
	case n > 0 && n%2 == 0:
		return fmt.Sprintf("the number of voters is even (%s), so neither half has a majority after an even split. "+
			"Name an odd number of nodes in core_identifiers; a node without programs can be one of them.",
			strings.Join(nicks, ", "))
	}
	return ""
}
