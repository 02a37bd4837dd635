package doctor

import (
	"fmt"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
)

const (
	ownNameHint = "give each node a nick and an identifier of its own, in supvisors_list or [supervisord]"
	// cloneHint does not say which host is the clone, because a clone may have replaced its original.
	cloneHint = "switch off the host that is a clone, or give it its own host name and identifier; " +
		"do not use revoke or remove-node, which apply to both hosts"
)

// Clones reports the hosts that this node refuses because they use the name of a running node.
func Clones(v *cluster.View, clones []gossip.Clone) (found []Problem) {
	for _, clone := range clones {
		nick := clone.Name
		if i := v.Instance(clone.Name); i != nil {
			nick = i.Nick
		}
		found = append(found, Problem{
			Severity: Error,
			Check:    Names,
			Name:     nick,
			Problem: fmt.Sprintf("the host at %s is excluded as a clone: it has the same name as %s, which runs at %s",
				clone.Source, nick, clone.Original),
			Hint:     cloneHint,
			Instance: "clone " + clone.Source,
		})
	}
	return found
}

// describeSuspension reports that the local node stays out of its cluster because another node has its name or nick.
func describeSuspension(self *cluster.InstanceView) Problem {
	hint := cloneHint
	if self.NickOwner != "" {
		hint = ownNameHint
	}
	return Problem{
		Severity: Error,
		Check:    Names,
		Name:     self.Nick,
		Problem:  fmt.Sprintf("%s does not participate in its cluster: %s", self.Nick, self.Problem),
		Hint:     hint,

		IsOutsider: true,
	}
}
