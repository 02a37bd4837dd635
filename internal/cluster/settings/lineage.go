package settings

import "slices"

// maxMembers limits Lineage.Members, because discovered nodes may have a new name at each start.
const maxMembers = 256

// Lineage identifies the cluster in which a node's records were written. Nodes exchange records only if their
// lineages have the same ID. The ID is empty until the cluster first has a replicated program or a setting.
type Lineage struct {
	ID string `json:"id,omitempty"`
	// IsStandalone is true if a daemon without a cluster created the ID, and no other node has adopted it since.
	IsStandalone bool `json:"standalone,omitempty"`
	// Parent is the ID that a former member of a cluster had before it ran standalone.
	Parent string `json:"parent,omitempty"`
	// Members lists the identifiers of the nodes that have belonged to the cluster, oldest first.
	Members []string `json:"members,omitempty"`
}

// Has reports whether a node has belonged to the cluster.
func (l Lineage) Has(identifier string) bool { return slices.Contains(l.Members, identifier) }

// With returns the lineage with one more member.
func (l Lineage) With(identifier string) Lineage {
	if !l.Has(identifier) {
		kept := l.Members[max(0, len(l.Members)+1-maxMembers):]
		l.Members = append(slices.Clone(kept), identifier)
	}
	return l
}
