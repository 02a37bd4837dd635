package api

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/output"
	"github.com/supvisors/supvisors/rpc"
)

const (
	// newestLines is how many lines are shown when nobody says how many, from when, or which.
	newestLines = 100
	// maxLines bounds the answer of ops.logs, in bytes.
	maxLines = 32 << 20
)

func (o *operations) logsMethod() rpc.Method {
	return o.merged(rpc.Method{
		Name:   "ops.logs",
		Doc:    "Read the logs of processes as one, oldest line first.",
		Access: rpc.Read,
		Params: optionsParam(namesMember, sinceMember, untilMember,
			rpc.Param{
				Name:    "n",
				Kind:    rpc.Any,
				Word:    "int",
				Default: "",
				Doc:     "the newest so many; without it 100, or all with since, until or grep",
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
			lines, size := []output.Line{}, 0
			err = o.logs(ctx).Each(ctx, q, func(l *output.Line) error {
				size += len(l.Text) + 200
				if size > maxLines {
					return rpc.NewFault(rpc.Failed,
						"these are more than "+strconv.Itoa(maxLines>>20)+
							" MiB: GET /ops/logs sends them as they are read")
				}
				lines = append(lines, *l)
				return nil
			})
			return lines, err
		},
	},
		func(list []rpc.Map, a rpc.Args) []rpc.Map {
			sortByTime(list)
			if most, given, _ := newest(a); given && most < len(list) {
				notes := slices.DeleteFunc(slices.Clone(list[:len(list)-most]), func(m rpc.Map) bool {
					name, _ := m.Get("name")
					return name != ""
				})
				return append(notes, list[len(list)-most:]...)
			}
			return list
		})
}

// logs returns the logs of this node that the caller of ctx has.
func (o *operations) logs(ctx context.Context) *output.Logs {
	who := caller.From(ctx)
	l := &output.Logs{Node: o.history.Node(), Marks: o.marks}
	for _, p := range o.sup.Processes() {
		name := p.Info.Namespec().String()
		if !who.May(name) {
			continue
		}
		if !p.Spec.Listener { // its standard output is a protocol
			l.Sources = append(l.Sources, output.Source{
				Name:      name,
				Stream:    "stdout",
				Path:      p.Info.StdoutLog,
				Formatted: p.Spec.Stdout.Format != process.FormatRaw,
			})
		}
		l.Sources = append(l.Sources, output.Source{
			Name:      name,
			Stream:    "stderr",
			Path:      p.Info.StderrLog,
			Formatted: p.Spec.Stderr.Format != process.FormatRaw,
		})
	}
	return l
}

// logQuery reads the options of ops.logs.
func (o *operations) logQuery(a rpc.Args) (q output.Query, err error) {
	q.Since, q.Until, err = span(a)
	if err != nil {
		return q, err
	}
	elsewhere := func(name string) bool { return len(member[[]any](a, nodesMember.Name)) > 0 && o.inCluster(name) }
	q.Names, err = o.namesOf(a, elsewhere)
	if err != nil {
		return q, err
	}
	text := member[string](a, "grep")
	if text != "" {
		q.Grep, err = regexp.Compile(text)
		if err != nil {
			return q, rpc.NewFault(rpc.IncorrectParameters, "grep: "+err.Error())
		}
	}
	stdout := member[bool](a, "stdout")
	stderr := member[bool](a, "stderr")
	if stdout != stderr {
		q.Stream = map[bool]string{true: "stdout", false: "stderr"}[stdout]
	}
	q.Most = -1
	if most, given, err := newest(a); err != nil {
		return q, err
	} else if given {
		q.Most = most
	} else if q.Since.IsZero() && q.Until.IsZero() && q.Grep == nil {
		q.Most = newestLines
	}
	return q, nil
}

// newest returns how many lines are wanted, if that was said: none is a number too, and some doors have it as text.
func newest(a rpc.Args) (most int, given bool, err error) {
	value := member[any](a, "n")
	if value == "" {
		return 0, false, nil
	}
	most, ok := value.(int)
	if text, isText := value.(string); isText {
		most, err = strconv.Atoi(text)
		ok = err == nil
	}
	if !ok || most < 0 {
		return 0, false, rpc.NewFault(rpc.IncorrectParameters, fmt.Sprintf("n: %q is no number", fmt.Sprint(value)))
	}
	return most, true, nil
}
