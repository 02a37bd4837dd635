package appdata

import (
	"context"
	"fmt"
	"reflect"

	"github.com/supvisors/supvisors/internal/apps/appdata/datadir"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
)

// convertFrom07 returns the operation that a request stands for. Release 0.7 has a second name for opRestore, which
// it sends if the source is a kept state. It accepts opRestore for that source too.
func convertFrom07(op operation) operation {
	if op == "restore-state" {
		return opRestore
	}
	return op
}

// holdsFor07 reports whether the node publishes its data as held because it is older than a copy. Release 0.7 ignores
// the ages in the marks, and as the Master it would keep starting the app.
func (m *Marks) holdsFor07(app string) bool { return m.hasOlderData(app) }

// runsOnOlderData07 reports whether a data node has release 0.7, which runs the app on data that is older than a copy.
// The node with that copy must then protect it from the copies that follow.
func (k *keeper) runsOnOlderData07(dataNode string) bool {
	n := findRunning(k.Scheduler.View(), dataNode)
	return n != nil && n.Modes.Protocol == cluster.PreviousProtocol
}

// keepNewestCopy takes the turn and protects the first of the copies, unless they or the claim have changed.
func (k *keeper) keepNewestCopy(ctx context.Context, copies []datadir.Copy, claim sticky.Claim) error {
	ctx, cancel := context.WithTimeout(ctx, quickSurvey)
	defer cancel()
	ctx, endTurn, err := k.turns.take(ctx, background)
	if err != nil {
		return err
	}
	defer endTurn()
	if !reflect.DeepEqual(copies, k.dir.Copies()) || !k.bestClaim().Is(claim) {
		return errBusy // A copy or a restore had the turn meanwhile.
	}
	return k.keepCopyAhead(ctx, copies[0])
}

// keepCopyAhead protects a copy that is newer than the live data. The caller must have the turn.
func (k *keeper) keepCopyAhead(ctx context.Context, c datadir.Copy) error {
	if err := k.dir.KeepCopyAhead(c.Number); err != nil {
		return fmt.Errorf("keep the copy that is newer than the data: %w", err)
	}
	k.record(ctx, "%s", k.describeCopyAhead(c))
	k.changes.wake()
	return nil
}
