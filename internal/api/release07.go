package api

import (
	"context"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// fetchStoredFrom07 is fetchStored for a node of 0.7, which lists only what it could not store. That list may lack a
// change that is still on its way, so the node gets a moment to try its write.
func (o *operations) fetchStoredFrom07(ctx context.Context, peer *cluster.InstanceView) func(ops.Change) bool {
	wakeup.Sleep(ctx, peerWriteTimeout/4)
	unsaved, err := o.fetchUnsaved(ctx, peer)
	return func(c ops.Change) bool { return err == nil && !slices.Contains(unsaved.Names, c.Name) }
}

// warnOfSecretsOn07 returns a warning if a secret may be meant for the group of a set, and a node has release 0.7.
func warnOfSecretsOn07(view *cluster.View, receiver secretReceiver) []string {
	var nicks []string
	for _, n := range view.Instances {
		if n.Modes.Protocol == cluster.PreviousProtocol {
			nicks = append(nicks, n.Nick)
		}
	}
	if nicks == nil || receiver == appReceiver {
		return nil
	}
	return []string{"the programs of a set get no secrets on " + strings.Join(nicks, ", ") + ", because release 0.7 " +
		"gives them only to apps: upgrade all nodes, and then restart those programs"}
}
