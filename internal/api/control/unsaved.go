package control

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// A RequestLog records the starts and stops that a command has sent to each node. When the command ends, the log asks
// only those nodes whether they have written the requests to disk. The zero value is ready to use, and is safe for
// concurrent use.
type RequestLog struct {
	mu sync.Mutex
	// byNode has the processes and whole groups that each node was asked to start or stop. The key "" stands for
	// the node to which the client is connected.
	byNode map[string]map[process.Namespec]bool
}

// allProcesses stands for the target of a request that names neither a process nor a group.
var allProcesses = process.Namespec{}

// findTargets returns what a call starts or stops. It returns nil for other methods, and for those of replicas, which
// report by themselves whether their change is stored.
func findTargets(method string, args []any) []process.Namespec {
	text := func(i int) (s string) {
		if i < len(args) {
			s, _ = args[i].(string)
		}
		return s
	}
	switch method {
	case "supervisor.startProcess", "supervisor.stopProcess", "supvisors.start_args", "supvisors.stop_process",
		"ops.resumeJob":
		return []process.Namespec{process.ParseNamespec(text(0))}
	case "supvisors.start_process", "supvisors.restart_process":
		return []process.Namespec{process.ParseNamespec(text(1))}
	case "supervisor.startProcessGroup", "supervisor.stopProcessGroup", "supvisors.stop_application":
		return []process.Namespec{{Group: text(0)}}
	case "supvisors.start_application", "supvisors.restart_application":
		return []process.Namespec{{Group: text(1)}}
	case "supervisor.startAllProcesses", "supervisor.stopAllProcesses", "supvisors.start_any_process":
		return []process.Namespec{allProcesses}
	case ops.SequenceMethod:
		request, _ := args[0].(ops.SequenceRequest)
		var targets []process.Namespec
		for _, name := range request.Names {
			targets = append(targets, process.ParseNamespec(name))
		}
		return targets
	}
	return nil
}

// Record notes a call that has ended with err. It ignores a call that the node has not answered or has forbidden.
func (l *RequestLog) Record(node, method string, args []any, err error) {
	fault, isFault := errors.AsType[*rpc.Fault](err)
	if err != nil && (!isFault || fault.Code == rpc.Forbidden) {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, target := range findTargets(method, args) {
		if l.byNode == nil {
			l.byNode = map[string]map[process.Namespec]bool{}
		}
		if l.byNode[node] == nil {
			l.byNode[node] = map[process.Namespec]bool{}
		}
		l.byNode[node][target] = true
	}
}

// Wrap returns a function that makes a call, and records it.
func (l *RequestLog) Wrap(call CallFunc) CallFunc {
	return func(ctx context.Context, node, method string, out any, args ...any) error {
		err := call(ctx, node, method, out, args...)
		l.Record(node, method, args, err)
		return err
	}
}

// DescribeUnsaved returns a warning for each node that could not write a recorded request to disk. It omits a node that
// does not respond or runs an earlier release. It must not be called concurrently with Record.
func (l *RequestLog) DescribeUnsaved(ctx context.Context, call CallFunc) (sentences []string) {
	if len(l.byNode) == 0 {
		return nil
	}
	ctx, cancel := transit.WithTimeout(ctx, ops.SurveyTimeout)
	defer cancel()
	var queries sync.WaitGroup
	var mu sync.Mutex // mu guards sentences.
	for node, targets := range l.byNode {
		queries.Go(func() {
			var unsaved ops.Unsaved
			if call(ctx, node, ops.UnsavedMethod, &unsaved) != nil {
				return
			}
			unsaved.Names = slices.DeleteFunc(unsaved.Names, func(name string) bool { return !isTarget(targets, name) })
			if len(unsaved.Names) > 0 {
				mu.Lock()
				defer mu.Unlock()
				sentences = append(sentences, unsaved.Warning())
			}
		})
	}
	queries.Wait()
	slices.Sort(sentences)
	return slices.Compact(sentences) // A command may have called the server by its name too.
}

// isTarget reports whether targets includes the named process or group: by its name, by its group, or as allProcesses.
func isTarget(targets map[process.Namespec]bool, name string) bool {
	spec := process.ParseNamespec(name)
	return targets[spec] || targets[process.Namespec{Group: spec.Group}] || targets[allProcesses]
}
