package settings

import (
	"fmt"
	"slices"
	"strings"
)

// The record that removes a secret is kept when its app is undeployed. Otherwise a later deploy on the other side of a
// partition would restore the secret, because no record of the removal would be left.
//
// A secret or its removal survives a Reset as a copy with a later clock than the Reset. Several nodes may make such
// copies, and the copy of the latest original must win. All these copies therefore get the same clock, and Record.Node
// is prefixed with the clock of the original. Record.Node breaks ties, and the stored records have this form.

// copyPrefix begins the Node of such a copy. It sorts before every identifier, so a user's command wins a tie.
const copyPrefix = "!"

func (r Record) isCopy() bool { return strings.HasPrefix(r.Node, copyPrefix) }

// copySecretAbove returns a copy of a record of the kind Secret that the Reset does not delete.
func copySecretAbove(r, reset Record) Record {
	if !r.isCopy() {
		r.Node = fmt.Sprintf("%s%019d %s", copyPrefix, r.Clock, r.Node)
	}
	r.Clock = reset.Clock + 1
	return r
}

// KeepRemovals returns copies of the removals of secrets that the Resets among the records would delete. It keeps the
// latest MaxAppSecretNames of each app, so that the records of an undeployed app stay few.
func (s Set) KeepRemovals(records ...Record) (kept []Record) {
	for _, reset := range records {
		if reset.Kind != Reset || s.Covers(reset) {
			continue
		}
		var copies []Record
		for _, r := range s.deletedBy(reset) {
			if r.Kind == Secret && r.IsRemoved {
				copies = append(copies, copySecretAbove(r, reset))
			}
		}
		slices.SortFunc(copies, func(a, b Record) int { return strings.Compare(b.Node, a.Node) })
		kept = append(kept, copies[:min(len(copies), MaxAppSecretNames)]...)
	}
	return kept
}

// IsOfUndeploy reports whether r is a Reset, or the removal of a secret that has outlived one.
func (r Record) IsOfUndeploy() bool { return r.Kind == Reset || r.IsRemoved && r.isCopy() }
