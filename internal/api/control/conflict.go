package control

import (
	"context"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

const (
	// conflictTimeout is how long a start waits for the end of a conflict.
	conflictTimeout = 2 * time.Second
	// conflictPause is the time between two looks at a conflict.
	conflictPause = 100 * time.Millisecond
)

// awaitEndOfConflict delays a start for up to conflictTimeout while its application has a start sequence and a conflict.
// A start ignores the sequence during a conflict. But simultaneous starts on several nodes cause a conflict that the
// cluster ends at once, and which must not let a program overtake a step.
func (o *operation) awaitEndOfConflict(ctx context.Context, words []string) {
	isInConflict := func(l Location) bool {
		isSelected := slices.ContainsFunc(words, func(word string) bool {
			return word != "all" && Selects(word, shortName(l.Group, l.Name))
		})
		hasCopies := len(l.Running) > 1 && !l.IsJob
		return isSelected && l.IsSequenced && l.Doubt == "" && (!l.IsRuled || hasCopies)
	}
	if o.isOnOneNode() {
		return
	}
	deadline := time.Now().Add(conflictTimeout)
	for len(o.locations.Names(isInConflict)) > 0 && time.Now().Before(deadline) && wakeup.Sleep(ctx, conflictPause) {
		if !o.relocate(ctx) {
			return
		}
		o.confirmLocations(ctx, words)
	}
}
