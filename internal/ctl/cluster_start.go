package ctl

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"unicode"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// startProcesses is the command start_process. It prints the results in the order of the names, as Supvisors does.
func startProcesses(ctx context.Context, c *control, in *invocation) error {
	names, err := c.resolveClusterNames(ctx, in.names[1:], nil)
	if err != nil {
		return err
	}
	if err := c.prepareClusterStart(ctx, in); err != nil {
		return err
	}
	s := processStarter{control: c, in: in}
	if len(names) > 1 || slices.ContainsFunc(names, isWholeGroup) {
		s.readLocations(ctx)
	}
	return s.start(ctx, names)
}

func isWholeGroup(name string) bool { return process.ParseNamespec(name).WholeGroup() }

// processStarter starts the processes of one start_process command.
type processStarter struct {
	*control
	in *invocation
	// managed is nil if the server lacks ops.locate. The command then works exactly like that of Supvisors.
	managed operation.Locations
}

func (s *processStarter) readLocations(ctx context.Context) {
	var list []operation.Location
	if err := s.call(ctx, "ops.locate", &list); err == nil {
		s.managed = operation.NewLocations(list)
	}
}

// start starts the named processes in order. Adjacent processes that may start together are started in
// parallel.
func (s *processStarter) start(ctx context.Context, names []string) error {
	for len(names) > 0 {
		size := 1
		for size < len(names) && s.mayStartTogether(names[size-1], names[size]) {
			size++
		}
		if err := s.startBatch(ctx, names[:size]); err != nil {
			return err
		}
		names = names[size:]
	}
	return nil
}

// mayStartTogether reports whether two processes have the same place in the start sequence of one application.
// Unmanaged processes have no sequence, so only numbered copies start together.
func (s *processStarter) mayStartTogether(a, b string) bool {
	if s.managed == nil || a == b || isWholeGroup(a) || isWholeGroup(b) {
		return false
	}
	x, isManaged := s.managed.Find(a)
	y, _ := s.managed.Find(b)
	return x.Group == y.Group && x.StartSequence == y.StartSequence &&
		(isManaged || withoutDigits(a) == withoutDigits(b))
}

func withoutDigits(name string) string {
	return strings.Join(strings.FieldsFunc(name, unicode.IsDigit), "")
}

// startBatch starts processes in parallel, and waits for all of them.
func (s *processStarter) startBatch(ctx context.Context, names []string) error {
	results := make([]any, len(names))
	errs := make([]error, len(names))
	operation.InParallel(len(names), func(i int) {
		if s.isUnnamedJob(names[i]) {
			errs[i] = s.call(ctx, "ops.resumeJob", &results[i], names[i], true)
		} else {
			errs[i] = s.call(ctx, s.in.method, &results[i], s.in.strategy, names[i])
		}
	})
	for i, name := range names {
		switch err := errs[i]; {
		case err == nil && s.isUnnamedJob(name):
			s.printf("%s: %s", name, pyStr(results[i]))
		case err == nil:
			s.printf("%s %s%s", name, s.in.resultPrefix, pyStr(results[i]))
		case isFault(err, rpc.AlreadyStarted) && isWholeGroup(name) && s.managed != nil:
			errs[i] = s.startMissing(ctx, name, err)
		default:
			errs[i] = s.reportStartFault(ctx, name, err)
		}
	}
	return cmp.Or(errs...)
}

// startMissing starts those processes of group:* that are not running, in the order of their start sequence. It
// is called after Supvisors has rejected the whole group because one process is running. If no process is
// missing, startMissing prints that rejection.
func (s *processStarter) startMissing(ctx context.Context, group string, rejection error) error {
	if err := operation.AwaitSilentNodes(ctx, s.callNode, group); err != nil {
		return s.reportFault(group, err)
	}
	infos, err := s.callRecords(ctx, "supvisors.get_process_info", group)
	if err != nil {
		return s.reportFault(group, err)
	}
	jobs, err := s.findJobs(ctx, group)
	if err != nil {
		return s.reportFault(group, err)
	}
	var missing []string
	for _, info := range infos {
		if process.State(info.number("statecode")).IsRunning() {
			continue
		}
		name := info.clusterName()
		if jobs[name] { // A scheduled job runs immediately only if the user names it explicitly.
			s.notef("%s: skipped (it is a job)", name)
			continue
		}
		missing = append(missing, name)
	}
	if len(missing) == 0 {
		return s.reportStartFault(ctx, group, rejection)
	}
	slices.Sort(missing)
	if slices.ContainsFunc(missing, s.isSequenced) {
		return s.completeSequence(ctx, group, missing, rejection)
	}
	// The cluster cannot order these processes at present, so it gets them one after the other.
	slices.SortStableFunc(missing, func(a, b string) int {
		return cmp.Compare(s.managed[a].StartSequence, s.managed[b].StartSequence)
	})
	return s.start(ctx, missing)
}

func (s *processStarter) isSequenced(name string) bool { return s.managed[name].IsSequenced }

// completeSequence asks the cluster to start the missing processes of group:*. It prints the rejection if they are all
// steps that have finished.
func (s *processStarter) completeSequence(ctx context.Context, group string, missing []string, rejection error) error {
	request := ops.SequenceRequest{
		Verb:      ops.Start,
		Strategy:  startingStrategies[s.in.strategy],
		Completes: true,
	}
	var replicas []string
	for _, name := range missing {
		if s.isSequenced(name) {
			request.Names = append(request.Names, name)
		} else {
			replicas = append(replicas, name)
		}
	}
	if err := s.start(ctx, replicas); err != nil {
		return err
	}
	var events []ops.Event
	if err := s.call(ctx, ops.SequenceMethod, &events, request); err != nil {
		return s.reportStartFault(ctx, group, err)
	}
	events = slices.DeleteFunc(events, func(e ops.Event) bool {
		return e.Kind == ops.EventNote || e.Status == rpc.AlreadyStarted
	})
	if len(events) == 0 && len(replicas) == 0 {
		return s.reportStartFault(ctx, group, rejection)
	}
	for _, e := range events {
		if !e.IsFailure() {
			s.printf("%s %s%s", e.Name, s.in.resultPrefix, pyStr(true))
		} else if err := s.reportFault(e.Name, e.Fault()); err != nil {
			return err
		}
	}
	return nil
}

// findJobs returns the names of the processes of group:* that have a schedule on any node.
func (s *processStarter) findJobs(ctx context.Context, group string) (map[string]bool, error) {
	options := rpc.Map{{Name: "names", Value: []any{group}}, {Name: "nodes", Value: "all"}}
	infos, err := fetch[[]ops.ProcessStatus](ctx, s.control, "ops.status", options)
	jobs := map[string]bool{}
	for _, info := range infos {
		if info.Job {
			jobs[info.Namespec().String()] = true
		}
	}
	return jobs, err
}
