package appdata

import (
	"iter"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/appdata/datadir"
)

// minRetention is how long a snapshot that is likely to be needed stays, unless its space is needed.
const minRetention = 24 * time.Hour

// A worth says which snapshot goes first. Among equals, that is the oldest one.
type worth int

const (
	// An expired snapshot goes even if there is space.
	expired worth = iota
	ofRetry
	ofSuccess
	ofFirstFailure
	ofDeletedFiles
)

// rateSnapshots returns the worth of each snapshot of an app. The list begins with the oldest one, and keep is the option
// snapshots. Each command has its own first and last failure, so that a failed build does not count as the first try of a
// migration.
func rateSnapshots(all []datadir.Snapshot, keep int, now time.Time) []worth {
	worths := make([]worth, len(all))
	for i, s := range all {
		laterSuccesses := map[int64]bool{}
		for _, later := range all[i:] {
			if later.HasSucceeded && later.Deploy != s.Deploy {
				laterSuccesses[later.Deploy] = true
			}
		}
		isFirst, isLast := !hasSameFailure(s, slices.Backward(all[:i])), !hasSameFailure(s, slices.All(all[i+1:]))
		isCounted := len(laterSuccesses) < keep && !s.WasHarmless && (s.HasSucceeded || isFirst || isLast)
		mayBeRunning := !s.HasSucceeded && s.Deploy == all[len(all)-1].Deploy
		isProtected := now.Sub(s.Time) < minRetention && (s.PrecedesMigration || s.HasDeletedFiles || mayBeRunning)
		switch {
		case !isCounted && !isProtected:
			worths[i] = expired
		case s.HasDeletedFiles && isProtected:
			worths[i] = ofDeletedFiles
		case !s.HasSucceeded && !isFirst, s.WasHarmless:
			worths[i] = ofRetry
		case !s.HasSucceeded && len(laterSuccesses) == 0:
			worths[i] = ofFirstFailure
		default:
			worths[i] = ofSuccess
		}
	}
	return worths
}

// hasSameFailure reports whether others have a failed snapshot for the command of s before they have a successful one.
// A restore or a successful migration begins a new series of failures. A failed deploy advises restoring the first
// snapshot of its series.
func hasSameFailure(s datadir.Snapshot, others iter.Seq2[int, datadir.Snapshot]) bool {
	for _, other := range others {
		isSameRow := other.IsUnfinished == s.IsUnfinished && other.Generation == s.Generation
		isSameFailure := isSameRow && other.PrecedesMigration == s.PrecedesMigration && !other.WasHarmless
		if other.HasSucceeded || isSameFailure {
			return !other.HasSucceeded
		}
	}
	return false
}
