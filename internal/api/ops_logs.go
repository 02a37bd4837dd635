package api

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/supervisor/output"
	"github.com/supvisors/supvisors/rpc"
)

const (
	// defaultLines is the number of log lines returned if the request has no count, time range or grep pattern.
	defaultLines = 100
	// maxLogBytes limits the size of the result of ops.logs.
	maxLogBytes = 32 << 20
	// maxUnreservedLogBytes is the size up to which that result needs no reservation of memory.
	maxUnreservedLogBytes = 512 << 10
)

func (o *operations) logsMethod() rpc.Method {
	m := rpc.Method{
		Name:   "ops.logs",
		Doc:    "Return the merged logs of processes, oldest line first.",
		Access: rpc.Read,
		Params: param.Options(namesMember, sinceMember, untilMember,
			rpc.Param{
				Name:    "n",
				Kind:    rpc.Any,
				Word:    "int",
				Default: "",
				Doc:     "how many of the newest lines to return; by default 100, or all with since, until or grep",
			},
			rpc.Param{Name: "grep", Kind: rpc.String, Doc: "only lines that match this regular expression (RE2)"},
			rpc.Param{Name: "stdout", Kind: rpc.Boolean, Doc: "only standard output"},
			rpc.Param{Name: "stderr", Kind: rpc.Boolean, Doc: "only standard error"}),
		Result: rpc.Result{Kind: rpc.Array, Doc: "the lines", Type: []output.Line(nil)},
		Fn: func(ctx context.Context, a rpc.Args) (any, error) {
			q, err := o.logQuery(a)
			if err != nil {
				return nil, err
			}
			q.Hider = hiderFrom(ctx)
			notices, logs := []output.Line{}, o.logs(ctx)
			if caller.From(ctx).API == caller.MCP {
				notices = append(notices, o.withholdUndeployed(logs, q)...)
			}
			lines, err := o.collectLines(ctx, logs, q)
			return append(notices, lines...), err
		},
	}
	return o.withFormerNames(o.withNodeResponses(m, mergeLines))
}

// collectLines returns the lines that q selects. It first only measures a large result, and reads it again once the
// memory is reserved.
func (o *operations) collectLines(ctx context.Context, logs *output.Logs, q output.Query) ([]output.Line, error) {
	lines, size, err := readLines(ctx, logs, q, maxUnreservedLogBytes)
	if err != nil || size <= maxUnreservedLogBytes {
		return lines, err
	}
	if err := o.table.ReserveResult(ctx, int64(size)); err != nil {
		return nil, err
	}
	lines, _, err = readLines(ctx, logs, q, maxLogBytes)
	return lines, err
}

// readLines returns the size of the lines that q selects, and those of them that fit into keep bytes.
func readLines(ctx context.Context, logs *output.Logs, q output.Query, keep int) (lines []output.Line, size int, err error) {
	err = logs.Each(ctx, q, func(l *output.Line) error {
		size += resultSize(l)
		if size > maxLogBytes {
			return rpc.NewFault(rpc.Failed,
				"the selected lines exceed "+strconv.Itoa(maxLogBytes>>20)+" MiB: use GET /ops/logs, which streams them")
		}
		if size <= keep {
			l.Text = q.Hider.Hide(l.Text) // In the output of a program, a secret is masked even if it equals a name.
			lines = append(lines, *l)
		}
		return nil
	})
	return lines, size, err
}

// resultSize estimates the bytes that a line takes in a result.
func resultSize(l *output.Line) int { return len(l.Text) + 200 }

// mergeLines sorts the log lines of several nodes by time, and applies the option n. It adds a notice for each node that
// could not be read.
func mergeLines(list []rpc.Map, failures []ops.NodeAnswer, a rpc.Args) []rpc.Map {
	sortByTime(list)
	if limit, given, _ := parseLineLimit(a); given && limit < len(list) {
		notes := slices.DeleteFunc(slices.Clone(list[:len(list)-limit]), func(m rpc.Map) bool {
			name, _ := m.Get("name")
			return name != ""
		})
		list = append(notes, list[len(list)-limit:]...)
	}
	notices := []rpc.Map{}
	for _, failure := range failures {
		if failure.Code != rpc.BadName { // A node that does not know the name has no lines.
			notice, _ := node.NormalizeValue(unreadNodeLine(failure.Node, failure.Error)) // A Line is always valid.
			notices = append(notices, notice.(rpc.Map))
		}
	}
	return append(notices, list...)
}

// unreadNodeLine returns the notice for a node whose logs are missing or incomplete.
func unreadNodeLine(nick, reason string) output.Line {
	return output.Line{Node: nick, Text: "(its logs cannot be read: " + reason + ")", Unread: reason}
}

// isUnreadNodeLine reports whether an element of a result is a notice from unreadNodeLine.
func isUnreadNodeLine(item any) bool {
	line, ok := item.(output.Line)
	return ok && (line.Unread != "" || ops.UnreadReasonOf07(line.Name, line.Text) != "")
}

// logs returns the logs of this node's processes and former replicas that the caller of ctx may access.
func (o *operations) logs(ctx context.Context) *output.Logs {
	logs := LogAccess{Supervisor: o.sup, Catalog: o.catalog, Marks: o.marks}.logs(caller.From(ctx))
	logs.Node = o.history.Node()
	return logs
}

// logQuery converts the options of ops.logs to a query.
func (o *operations) logQuery(a rpc.Args) (q output.Query, err error) {
	q.Since, q.Until, err = parseTimeRange(a)
	if err != nil {
		return q, err
	}
	elsewhere := func(name string) bool { return len(param.Option[[]any](a, nodesMember.Name)) > 0 && o.inCluster(name) }
	q.Names, err = o.selectNames(a, elsewhere)
	if err != nil {
		return q, err
	}
	text := param.Option[string](a, "grep")
	if text != "" {
		q.Grep, err = compileGrep(text)
		if err != nil {
			return q, rpc.NewFault(rpc.IncorrectParameters, "grep: "+err.Error())
		}
	}
	stdout := param.Option[bool](a, "stdout")
	stderr := param.Option[bool](a, "stderr")
	if stdout != stderr {
		q.Stream = map[bool]string{true: "stdout", false: "stderr"}[stdout]
	}
	q.Limit = -1
	if limit, given, err := parseLineLimit(a); err != nil {
		return q, err
	} else if given {
		q.Limit = limit
	} else if q.Since.IsZero() && q.Until.IsZero() && q.Grep == nil {
		q.Limit = defaultLines
	}
	return q, nil
}

func compileGrep(text string) (*pattern.Matcher, error) {
	if err := pattern.CheckRegexpSize(text); err != nil {
		return nil, err
	}
	re, err := regexp.Compile(text)
	if err != nil {
		return nil, err
	}
	return pattern.NewMatcher(re), nil
}

// parseLineLimit parses the option n, the number of log lines to return. given distinguishes an explicit 0 from
// a missing option. The value may be a string, because it can come from a URL query.
func parseLineLimit(a rpc.Args) (limit int, given bool, err error) {
	value := param.Option[any](a, "n")
	if value == "" {
		return 0, false, nil
	}
	limit, ok := value.(int)
	if text, isText := value.(string); isText {
		limit, err = strconv.Atoi(text)
		ok = err == nil
	}
	if !ok || limit < 0 {
		return 0, false, rpc.NewFault(rpc.IncorrectParameters, fmt.Sprintf("n: %q is not a number", fmt.Sprint(value)))
	}
	return limit, true, nil
}
