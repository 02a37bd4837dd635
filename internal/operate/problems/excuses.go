package problems

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
)

// An excuseTimer repeats the round of checks while any problem has a grace period. The time at which the problem was
// first seen thus stays valid, even if no client reads the list of problems meanwhile.
type excuseTimer struct {
	repeatRound func()
	isSet       atomic.Bool
}

// endExcuses applies [doctor.EndExcuses], and sets the timer if necessary.
func (t *excuseTimer) endExcuses(ctx context.Context, problems []doctor.Problem) []doctor.Problem {
	problems, isPending := doctor.EndExcuses(problems, time.Now())
	if !isPending {
		return problems
	}
	wasSet := t.isSet.Swap(true)
	if !wasSet {
		time.AfterFunc(maxAge, func() {
			t.isSet.Store(false)
			if ctx.Err() == nil {
				t.repeatRound()
			}
		})
	}
	return problems
}
