package render

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"text/template"
	"text/template/parse"
	"time"
)

const (
	// Timeout is how long one template may run.
	Timeout = 2 * time.Second
	// retryDelay is how long a template is skipped after a timeout, so that it does not delay the other
	// templates at every change.
	retryDelay = time.Minute
	// maxCalls is how deeply templates may call each other. The limit of text/template allows a stack of gigabytes.
	maxCalls = 1000
	// maxStrings bounds the bytes of all strings that one run builds with printf and similar functions.
	maxStrings = 128 << 20
	// maxWidth is the largest width or precision that package fmt accepts.
	maxWidth = 1_000_000
)

var (
	errTimeout = fmt.Errorf("it did not finish within %v: shorten its loops", Timeout)
	errCalls   = fmt.Errorf("templates call each other more than %d levels deep: end the recursion", maxCalls)
	errStrings = fmt.Errorf("the template builds over %d MiB of strings: print values separately", maxStrings>>20)
)

// A limiter ends one run of a template when it reaches a limit. Package text/template has no way to cancel a run, so
// addCheckpoints makes the template call the limiter.
type limiter struct {
	ctx   context.Context
	calls int   // calls is the current nesting depth of template calls.
	bytes int   // bytes is the total size of the strings built so far.
	err   error // err is the reason why the run was aborted.
}

// functions returns the template functions that check the limits, including replacements for the predefined
// functions that build strings.
func (l *limiter) functions() template.FuncMap {
	return template.FuncMap{
		"_step":    func() (string, error) { return "", l.check() },
		"_enter":   func() (string, error) { l.calls++; return "", l.check() },
		"_leave":   func() (string, error) { l.calls--; return "", l.check() },
		"print":    l.counted(fmt.Sprint),
		"println":  l.counted(fmt.Sprintln),
		"html":     l.counted(template.HTMLEscaper),
		"js":       l.counted(template.JSEscaper),
		"urlquery": l.counted(template.URLQueryEscaper),
		"printf": func(format string, args ...any) (string, error) {
			return l.build(formattedSize(format, args), func() string { return fmt.Sprintf(format, args...) })
		},
	}
}

func (l *limiter) check() error {
	switch {
	case l.ctx.Err() != nil:
		l.err = context.Cause(l.ctx)
	case l.calls > maxCalls:
		l.err = errCalls
	case l.bytes > maxStrings:
		l.err = errStrings
	}
	return l.err
}

func (l *limiter) counted(join func(...any) string) func(...any) (string, error) {
	return func(args ...any) (string, error) {
		var size int64
		for _, arg := range args {
			size += sizeOf(arg)
		}
		return l.build(size, func() string { return join(args...) })
	}
}

// build calls text to create a string, unless the estimated size would exceed maxStrings.
func (l *limiter) build(estimate int64, text func() string) (string, error) {
	if estimate > int64(maxStrings-l.bytes) {
		l.err = errStrings
		return "", l.err
	}
	s := text()
	l.bytes += len(s)
	return s, l.check()
}

func sizeOf(arg any) int64 {
	if s, ok := arg.(string); ok {
		return int64(len(s))
	}
	return int64(len(fmt.Sprint(arg)))
}

// formattedSize estimates the length of the result of fmt.Sprintf. Each verb may repeat the largest argument, and its
// width applies to each field of a list or struct.
func formattedSize(format string, args []any) int64 {
	largest, fields := int64(0), int64(1)
	for _, arg := range args {
		largest = max(largest, sizeOf(arg))
		if _, ok := arg.(string); !ok {
			fields = max(fields, int64(len(strings.Fields(fmt.Sprint(arg)))))
		}
	}
	size := int64(len(format))
	_, verbs, _ := strings.Cut(format, "%")
	for verb := range strings.SplitSeq(verbs, "%") {
		var width int64
	flags:
		for _, c := range verb {
			switch {
			case c == '*':
				width = maxWidth
			case '0' <= c && c <= '9':
				width = min(10*width+int64(c-'0'), maxWidth)
			case !strings.ContainsRune("+-# .[]", c):
				break flags
			}
		}
		size = min(size+largest+width*fields, maxStrings+1)
	}
	return size
}

// addCheckpoints inserts calls of the limiter at the beginning of each loop body, and around each template. They print
// nothing.
func addCheckpoints(t *template.Template) {
	const source = "{{_step}}{{_enter}}{{_leave}}"
	calls := template.Must(template.New("").Funcs(new(limiter).functions()).Parse(source)).Root.Nodes
	step := calls[0]
	enter := calls[1]
	leave := calls[2]
	for _, defined := range t.Templates() {
		addToLoops(defined.Root, step)
		defined.Root.Nodes = slices.Concat([]parse.Node{enter}, defined.Root.Nodes, []parse.Node{leave})
	}
}

func addToLoops(list *parse.ListNode, step parse.Node) {
	if list == nil {
		return
	}
	for _, node := range list.Nodes {
		var branch *parse.BranchNode
		switch node := node.(type) {
		case *parse.IfNode:
			branch = &node.BranchNode
		case *parse.WithNode:
			branch = &node.BranchNode
		case *parse.RangeNode:
			branch = &node.BranchNode
			branch.List.Nodes = slices.Insert(branch.List.Nodes, 0, step)
		default:
			continue
		}
		addToLoops(branch.List, step)
		addToLoops(branch.ElseList, step)
	}
}
