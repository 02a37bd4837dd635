package doctor

import (
	"slices"
	"strings"
)

// UnfinishedRotation reports that this node trusts both a new and an old authority.
func UnfinishedRotation() Problem {
	return Problem{
		Severity: Warning,
		Check:    Identity,
		Instance: "rotation",
		Problem:  "the rotation of the cluster's authority is unfinished",
		Impact:   "the old authority is still trusted, and no host can join",
		Hint:     "run supervisorctl rotate-authority again, on any node",
		Command:  "supervisorctl rotate-authority",
	}
}

// MissedRotation reports nodes that were left out of a rotation. The arguments are the nicks of the members that have a
// newer and an older authority than this node.
func MissedRotation(newer, older []string) (problems []Problem) {
	report := func(name, text, where string) {
		problems = append(problems, Problem{
			Severity: Error,
			Check:    Identity,
			Name:     name,
			Instance: "missed rotation",
			Problem:  text,
			Impact:   "the node is cut off from the cluster, so managed programs may run twice",
			Hint: "run supervisorctl join-token in the cluster, and supvisors join TOKEN --restart " + where +
				", which keeps the node's data",
		})
	}
	if len(newer) > 0 {
		nicks := strings.Join(slices.Sorted(slices.Values(newer)), ", ")
		report("", "this node has missed a rotation of the authority on "+nicks, "here")
	}
	for _, nick := range slices.Sorted(slices.Values(older)) {
		report(nick, nick+" has missed a rotation of the authority", "on "+nick)
	}
	return problems
}
