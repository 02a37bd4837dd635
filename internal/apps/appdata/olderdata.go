package appdata

import (
	"context"
	"fmt"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/appdata/datadir"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
)

// This file handles data that is older than its copy, as after the restore of a disk image. sticky.Decide lets the app
// wait, from the ages that the nodes publish.

// reviewCopies publishes the age of the newest copy and notes the copies that are ahead. It reports whether it has to be
// called again without an event.
func (k *keeper) reviewCopies(ctx context.Context) bool {
	err := k.compareNewestCopy(ctx)
	ahead := k.dir.CopiesAhead()
	k.note(func(f *findings) { f.copiesAhead = ahead })
	return err != nil || len(ahead) > 0
}

// compareNewestCopy publishes the age of the newest copy, unless the app runs on data that is at least as new. It asks
// the data node for its counter, because the data may have been replaced while this node saw no interruption.
func (k *keeper) compareNewestCopy(ctx context.Context) error {
	// The copy is read first. A copy that arrives after the response would seem to be ahead.
	copies, p := k.dir.Copies(), k.placement()
	if len(copies) == 0 || p.State != sticky.Ready || !p.Is(copies[0].Claim) {
		k.publishCopyAge(copies)
		return nil
	}
	s, err := k.peers.askStatus(ctx, p.Node, k.app, quickSurvey)
	switch {
	case err != nil || !copies[0].IsNewerThan(s.Known, s.Counter):
		return err
	case k.runsOnOlderData07(p.Node):
		return k.keepNewestCopy(ctx, copies, p.Claim)
	}
	k.publishCopyAge(copies)
	return nil
}

func (k *keeper) publishCopyAge(copies []datadir.Copy) {
	k.Marks.setCopyAge(k.app, datadir.NewestAge(copies))
	k.Marks.publish(k.app)
}

// acceptOlderData makes the data on this node a new generation, with which the newer copy is not compared. That copy
// stays as the last one of its generation. The caller must have the turn.
func (k *keeper) acceptOlderData(ctx context.Context) error {
	k.claimMu.Lock()
	defer k.claimMu.Unlock()
	best := k.bestClaim()
	if err := k.checkLive(best); err != nil && !k.dir.HasOutdatedData() {
		return err
	}
	if err := k.dir.Claim(k.nextClaim(best, k.NodeName)); err != nil {
		return err
	}
	k.Marks.publish(k.app)
	k.record(ctx, "data move has accepted the older data of %s on %s", k.app, k.NodeName)
	k.awaitSpread(ctx, k.dir.Mark().Known)
	return nil
}

func describeOlderData(app, node, copyNode string) string {
	return fmt.Sprintf("%s waits, because %s has older data of %[1]s than the copy on %[3]s", app, node, copyNode)
}

// olderDataError returns the error of a command that needs the live data.
func olderDataError(app, node, copyNode string) error {
	return fmt.Errorf("%s: %s", describeOlderData(app, node, copyNode), ops.AdviseOnOlderData(app, node))
}

func olderDataProblem(app, node, copyNode string) doctor.Problem {
	return doctor.Problem{
		Severity: doctor.Error,
		Problem:  describeOlderData(app, node, copyNode),
		Impact:   "the app runs nowhere, and its visitors get 503",
		Hint:     "bring the current data back. Otherwise " + ops.AdviseOnOlderData(app, node),
		Command:  doctor.DataCommand(app),
		Instance: "older data",
		Urgent:   true,
		Shared:   true,
	}
}
