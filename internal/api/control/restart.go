package control

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// restart stops the named processes, and starts them again.
func (o *operation) restart(ctx context.Context, names []string) error {
	if begin := o.runner.BeginRestart; begin != nil && !o.selectsIdleCopy(names) {
		var done func()
		ctx, done = begin(ctx)
		defer done()
	}
	stopping, starting := restartActions()
	for i := range names {
		if err := o.perform(ctx, stopping, names[i:i+1]); err != nil {
			// What has been stopped must not stay down.
			stopped := slices.DeleteFunc(slices.Clone(names[:i]), o.takesTurns)
			return cmp.Or(err, o.perform(ctx, starting, stopped))
		}
	}
	// Supervisor's client tries the start even if the stop has failed, but its web page does not.
	if o.hasFailed && (o.request.IsRolling || o.request.IsLocal) && len(names) == 1 && !IsSelection(names[0]) {
		return nil
	}
	o.recordMoves(ctx)
	// A restart in turn takes long, so the processes that are down now do not wait for it.
	var stopped, inTurn []string
	for _, name := range names {
		if o.takesTurns(name) {
			inTurn = append(inTurn, name)
		} else {
			stopped = append(stopped, name)
		}
	}
	return o.perform(ctx, starting, append(stopped, inTurn...))
}

// selectsIdleCopy reports whether the names select a managed process that does not run on the server. Its stop must be
// a plain one: the stop of a restart would record that it should run here, and restore_state would start a second copy.
func (o *operation) selectsIdleCopy(names []string) bool {
	for name, l := range o.locations {
		isSelected := slices.ContainsFunc(names, func(word string) bool { return Selects(word, name) })
		if isSelected && !slices.Contains(l.Running, l.Server) {
			return true
		}
	}
	return false
}

// restartRolling restarts the running processes among words one at a time, and ends at the first failure.
func (o *operation) restartRolling(ctx context.Context, words []string) error {
	for _, word := range words {
		if err := o.restartInTurn(ctx, word); err != nil || o.hasFailed {
			return err
		}
		members, err := o.members(ctx, word)
		if err != nil || o.hasFailed {
			return err
		}
		for _, name := range members {
			l, isManaged := o.locations.Find(name)
			if isManaged && word == "all" && o.node == "" && !slices.Contains(l.Running, l.Server) {
				err = o.resumeIfJob(ctx, name) // "all" never includes processes on other nodes.
			} else {
				err = o.restartIfRunning(ctx, name, IsSelection(word))
			}
			if err != nil || o.hasFailed {
				return err
			}
		}
	}
	return nil
}

// restartIfRunning is one step of a rolling restart. It skips a process in BACKOFF, whose failure would end the
// restart for the healthy processes.
func (o *operation) restartIfRunning(ctx context.Context, name string, isQuiet bool) (err error) {
	// The location is read again, because the process may have moved since the rolling restart began.
	if _, isManaged := o.locations.Find(name); isManaged {
		o.locations, err = Locate(ctx, o.runner.Call)
		if err != nil {
			return err
		}
		o.confirmLocations(ctx, []string{name})
	}
	r := o.routeOf(stopAction, name)
	if r.rejection != "" && o.isUnnamedJob(name) {
		return o.resumeIfJob(ctx, name)
	}
	if r.rejection != "" {
		o.reject(stopAction, r)
		return nil
	}
	var info processInfo
	err = o.runner.Call(ctx, r.node, "supervisor.getProcessInfo", &info, name)
	switch state := process.State(info.State); {
	case err != nil, state.IsRunning() && state != process.Backoff: // The stop meets the same error, and reports it.
		return o.restart(ctx, []string{name})
	case isQuiet, o.isUnnamedJob(name):
		return o.resumeIfJob(ctx, name)
	}
	o.report(stopAction, process.ParseNamespec(name).String(), rpc.NotRunning, "")
	return nil
}

// resumeIfJob resumes the schedule of a job that a rolling restart does not stop. It ignores other processes, and
// jobs that are disabled or exist only on other nodes.
func (o *operation) resumeIfJob(ctx context.Context, name string) error {
	if !o.isUnnamedJob(name) {
		return nil
	}
	result, err := o.callRoute(ctx, startAction, route{name: name, node: o.node})
	if err == nil && result.Code != rpc.Disabled && result.Code != rpc.BadName {
		o.report(startAction, name, result.Code, result.Text)
	}
	return err
}

// takesTurns reports whether a plain restart handles the replicas behind a word one by one. It does so if the user has
// named their program or their app.
func (o *operation) takesTurns(word string) bool {
	if o.isInNamedApp(word) {
		return true
	}
	found, _ := o.replicas.Find(word)
	if len(found) == 0 || IsSelection(word) || o.request.IsLocal {
		return false
	}
	p := found[0].Program
	return !p.IsJob && slices.ContainsFunc(o.request.Typed, func(typed string) bool {
		return process.ParseNamespec(typed).String() == p.Namespec()
	})
}

// restartInTurn restarts the replicas that a word selects, within the budget of unavailable replicas.
func (o *operation) restartInTurn(ctx context.Context, word string) error {
	_, restarting := restartActions()
	isApp := o.isInNamedApp(word)
	startsStopped := !isApp && !o.request.IsRolling && o.takesTurns(word)
	hasSkipped := false
	var services, jobs []Replica
	for _, r := range o.requireReplicas(restarting, word) {
		switch {
		case r.Program.IsJob && isApp:
		case r.Program.IsJob:
			jobs = append(jobs, r)
		case r.State != process.Stopped.String(), startsStopped:
			services = append(services, r)
		case !IsSelection(word):
			hasSkipped = true
			o.report(stopAction, r.Label(), rpc.NotRunning, "; "+r.Reason)
		}
	}
	if err := o.restartEach(ctx, word, jobs); err != nil || len(services) == 0 || o.request.IsRolling && o.hasFailed {
		return err
	}
	results, err := o.awaitTurns(ctx, word, services, func() ([]replicaResult, error) {
		inTurn := restarting
		inTurn.isInTurn = true
		if hasSkipped {
			return o.actOnListed(ctx, inTurn, services) // The program's name would select the stopped replicas too.
		}
		return o.actOnReplicas(ctx, inTurn, o.node, []string{word}, services)
	})
	if faultCode(err) == rpc.IncorrectParameters { // An older daemon has no budget.
		if o.request.IsRolling {
			return o.restartEach(ctx, word, services)
		}
		results, err = o.actOnReplicas(ctx, restarting, o.node, []string{word}, services)
	}
	return o.reportReplicas(restarting, []string{word}, results, err)
}

// turnNoteInterval is the time between two notes about a long restart in turn.
const turnNoteInterval = 15 * time.Second

// awaitTurns calls restart, and reports the progress of the replicas behind word until that call returns.
func (o *operation) awaitTurns(
	ctx context.Context, word string, before []Replica, restart func() ([]replicaResult, error),
) ([]replicaResult, error) {
	var results []replicaResult
	done := make(chan error, 1)
	go func() {
		var err error
		results, err = restart()
		done <- err
	}()
	for {
		select {
		case err := <-done:
			return results, err
		case <-time.After(turnNoteInterval):
			if programs, err := FetchPrograms(ctx, o.runner.Call, o.node, nil); err == nil {
				now, _ := programs.Find(word)
				o.notef("%s: %s", word, describeTurns(before, now))
			}
		}
	}
}

// describeTurns says how many replicas have restarted, and names one that is down.
func describeTurns(before, now []Replica) string {
	oldPIDs := map[string]int{}
	for _, r := range before {
		oldPIDs[r.Label()] = r.PID
	}
	count, obstacle := 0, "the others wait for max_unavailable or an update lock"
	for _, r := range now {
		switch pid, isSelected := oldPIDs[r.Label()]; {
		case !isSelected:
		case r.State != process.Running.String():
			obstacle = r.Label() + " is " + r.State
		case r.PID != pid:
			count++
		}
	}
	return fmt.Sprintf("%d of %d replicas have restarted; %s", count, len(before), obstacle)
}

// restartEach restarts replicas with one request for each, until the operation has failed. It skips those that are
// stopped, but resumes the schedule of an unnamed job.
func (o *operation) restartEach(ctx context.Context, word string, replicas []Replica) error {
	_, restarting := restartActions()
	for _, r := range replicas {
		if o.hasFailed {
			break
		}
		isUp := r.State == process.Running.String() || r.State == process.Starting.String()
		isFailedService := !r.Program.IsJob && r.State == process.Fatal.String()
		if !isUp && !isFailedService && !o.isUnnamedJob(r.Namespec()) {
			if !IsSelection(word) {
				o.report(stopAction, r.Label(), rpc.NotRunning, "; "+r.Reason)
			}
			continue
		}
		node := o.node
		if r.Program.IsOnAllNodes && len(r.Program.Replicas) > 1 {
			node = r.Node
		}
		name := []string{r.Namespec()}
		results, err := o.actOnReplicas(ctx, restarting, node, name, []Replica{r})
		if err := o.reportReplicas(restarting, name, results, err); err != nil {
			return err
		}
	}
	return nil
}
