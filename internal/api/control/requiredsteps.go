package control

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/process"
)

// The restart of a group restarts its replicas only after its required steps have succeeded. If a step fails, the
// replicas keep running.

// awaitsSteps reports whether an action on a word is the restart of a whole group that has a required step.
func (o *operation) awaitsSteps(a action, word string) bool {
	return a.followsStop && word != "all" && IsSelection(word) && len(o.listRequiredSteps(word)) > 0
}

func (o *operation) listRequiredSteps(word string) []string {
	return slices.DeleteFunc(o.locations.selectedBy(word), func(name string) bool {
		return !o.locations[name].IsRequiredStep
	})
}

// runStepsOf calls runSteps for the words that satisfy awaitsSteps. It returns the words whose replicas may follow.
func (o *operation) runStepsOf(ctx context.Context, a action, words []string) (admitted []string, err error) {
	for _, word := range words {
		mayFollow := true
		if o.awaitsSteps(a, word) {
			mayFollow, err = o.runSteps(ctx, a, word)
		}
		if err != nil {
			return nil, err
		}
		if mayFollow {
			admitted = append(admitted, word)
		}
	}
	return admitted, nil
}

// runSteps starts the processes of a group that are not replicas. It reports whether the replicas may follow, and
// fails the operation if they may not.
func (o *operation) runSteps(ctx context.Context, a action, word string) (haveSucceeded bool, err error) {
	if err := o.actOnSelection(ctx, a, word); err != nil {
		return false, err
	}
	now, err := Locate(ctx, o.runner.Call)
	if err != nil {
		return false, err
	}
	for _, step := range o.listRequiredSteps(word) {
		// A step whose start was halted or refused is still at rest after its earlier success.
		if !now[step].IsAtRest || slices.Contains(o.failures, step) {
			o.report(a, process.ParseNamespec(word).Group, ops.StatusIncomplete,
				"its replicas were not restarted, because the required step "+step+" has not succeeded")
			return false, nil
		}
	}
	return true, nil
}
