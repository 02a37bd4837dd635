package control

import (
	"context"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/process"
)

// listChangesOf07 returns the changes in the response of a node of 0.7 to ops.unsaved. Such a node does not ask its
// peers, which store the changes to managed processes too, so only the other changes count.
func listChangesOf07(ctx context.Context, call CallFunc, unsaved ops.Unsaved) (changes []ops.Change) {
	if len(unsaved.Names) == 0 {
		return nil
	}
	locations, _ := Locate(ctx, call)
	for _, name := range unsaved.Names {
		if len(locations.selectedBy(process.ParseNamespec(name).Group+":*")) == 0 {
			changes = append(changes, ops.Change{Kind: ops.ChangeOfProcess, Name: name})
		}
	}
	return changes
}
