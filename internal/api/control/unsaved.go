package control

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/rpc"
)

// A RequestLog records the lasting changes that a command has asked of each node. When the command ends, the log asks
// those nodes whether the changes are on disk. The zero value is ready to use, and is safe for concurrent use.
type RequestLog struct {
	mu sync.Mutex
	// byNode has the targets by the nick of their node, or by EveryNode. The key "" stands for the server.
	byNode map[string][]ops.Change
}

// EveryNode stands for the node of a request that the cluster may pass on to any node.
const EveryNode = "all"

// findTargets returns the changes that a call may make, and whether it may make them on any node. A change of processes
// without a name stands for all processes. The ops methods for replicas are omitted, because they fail by themselves.
func findTargets(method string, args []any) (targets []ops.Change, isClusterWide bool) {
	text := func(i int) (s string) {
		if i < len(args) {
			s, _ = args[i].(string)
		}
		return s
	}
	processes := func(names ...string) (changes []ops.Change) {
		for _, name := range names {
			changes = append(changes, ops.Change{Kind: ops.ChangeOfProcess, Name: name})
		}
		return changes
	}
	switch method {
	case "supervisor.startProcess", "supervisor.stopProcess", "supvisors.start_args":
		return processes(text(0)), false
	case "ops.resumeJob":
		return processes(text(0)), len(args) > 1 && args[1] == true
	case "supervisor.startProcessGroup", "supervisor.stopProcessGroup":
		return processes(text(0) + ":*"), false
	case "supervisor.startAllProcesses", "supervisor.stopAllProcesses", "supvisors.start_any_process":
		return processes(""), false
	case "supvisors.stop_process":
		return processes(text(0)), true
	case "supvisors.start_process", "supvisors.restart_process":
		return processes(text(1)), true
	case "supvisors.stop_application":
		return processes(text(0) + ":*"), true
	case "supvisors.start_application", "supvisors.restart_application":
		return processes(text(1) + ":*"), true
	case "supvisors.enable", "supvisors.disable", "supvisors.update_numprocs":
		return []ops.Change{{Kind: ops.ChangeOfProgram, Name: text(0)}}, false
	case ops.SequenceMethod:
		request, _ := args[0].(ops.SequenceRequest)
		return processes(request.Names...), false
	}
	return nil, false
}

// Record notes a call that has ended with err. It ignores a call that the node has not answered or has forbidden.
func (l *RequestLog) Record(node, method string, args []any, err error) {
	fault, isFault := errors.AsType[*rpc.Fault](err)
	if err != nil && (!isFault || fault.Code == rpc.Forbidden) {
		return
	}
	targets, isClusterWide := findTargets(method, args)
	l.Add(node, targets...)
	if isClusterWide {
		l.Add(EveryNode, targets...)
	}
}

// Add notes changes that a command has asked of a node. A change of processes without a name stands for all processes.
func (l *RequestLog) Add(node string, targets ...ops.Change) {
	if len(targets) == 0 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byNode == nil {
		l.byNode = map[string][]ops.Change{}
	}
	l.byNode[node] = append(l.byNode[node], targets...)
}

// Wrap returns a function that makes a call, and records it.
func (l *RequestLog) Wrap(call CallFunc) CallFunc {
	return func(ctx context.Context, node, method string, out any, args ...any) error {
		err := call(ctx, node, method, out, args...)
		l.Record(node, method, args, err)
		return err
	}
}

// FindUnsaved returns a failed event for each node that has a recorded change only in memory, unless another node has
// stored that change. It omits a node that does not respond, and Supervisor, which lacks the method. It must not be
// called concurrently with Record or Add.
func (l *RequestLog) FindUnsaved(ctx context.Context, call CallFunc) (failures []ops.Event) {
	var queries sync.WaitGroup
	var mu sync.Mutex // mu guards namesByNode.
	namesByNode := map[string][]string{}
	for node, targets := range l.byNode {
		queries.Go(func() {
			for _, unsaved := range fetchUnsaved(ctx, call, node) {
				changes := unsaved.Changes
				if len(changes) == 0 {
					changes = listChangesOf07(ctx, call, unsaved)
				}
				mu.Lock()
				for _, change := range changes {
					if slices.ContainsFunc(targets, func(target ops.Change) bool { return covers(target, change) }) {
						namesByNode[unsaved.Node] = append(namesByNode[unsaved.Node], change.Name)
					}
				}
				mu.Unlock()
			}
		})
	}
	queries.Wait()
	for _, node := range slices.Sorted(maps.Keys(namesByNode)) {
		names := slices.Compact(slices.Sorted(slices.Values(namesByNode[node])))
		failures = append(failures, ops.Event{
			Kind:   ops.EventResult,
			Name:   strings.Join(names, ", "),
			Status: ops.StatusIncomplete,
			Text:   ops.DescribeUnsaved(node),
		})
	}
	return failures
}

// fetchUnsaved returns the responses of a node, or of all nodes, to ops.unsaved.
func fetchUnsaved(ctx context.Context, call CallFunc, node string) (list []ops.Unsaved) {
	ctx, cancel := transit.WithTimeout(ctx, 2*ops.SurveyTimeout)
	defer cancel()
	if node != EveryNode {
		var unsaved ops.Unsaved
		if call(ctx, node, ops.UnsavedMethod, &unsaved) != nil {
			return nil
		}
		return []ops.Unsaved{unsaved}
	}
	var responses []struct {
		Value ops.Unsaved `xmlrpc:"value"`
	}
	_ = call(ctx, "", "ops.on", &responses, EveryNode, ops.UnsavedMethod, []any{}, int(ops.SurveyTimeout/time.Second))
	for _, response := range responses {
		list = append(list, response.Value)
	}
	return list
}

// covers reports whether a request for target may have made a change.
func covers(target, change ops.Change) bool {
	switch {
	case target.Kind != change.Kind:
		return false
	case target.Kind == ops.ChangeOfProgram: // A request may omit the app of a program.
		return target.Name == change.Name || strings.HasSuffix(change.Name, ":"+target.Name)
	}
	return Selects(cmp.Or(Literal(target.Name), "all"), change.Name)
}
