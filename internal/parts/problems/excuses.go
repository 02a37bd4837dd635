package problems

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
)

// An excuseTimer repeats a round while a temporary state lasts. Its first sighting thus stays valid even if the list has
// no reader meanwhile.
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
