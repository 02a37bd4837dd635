package api

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/node"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/pattern"
	"github.com/supvisors/supvisors/rpc"
)

// NodeAnswer is what one node has to say to a call.
type NodeAnswer struct {
	Node  string `xmlrpc:"node"`
	Value any    `xmlrpc:"value,omitempty"`
	Code  int    `xmlrpc:"code"`  // of the fault; 0 for none
	Error string `xmlrpc:"error"` // why there is no value; "" when there is one
}

// target is a node to be asked.
type target struct {
	identifier string // "" is this one
	name       string
	trouble    string // why it need not be asked
}

var nodesMember = rpc.Param{Name: "nodes", Kind: rpc.Array, Doc: "nicks of nodes, or all; this one without it"}

// targets returns the nodes of a list: all, or those with these names.
func (o *operations) targets(names []any) ([]target, error) {
	self := []target{{name: o.history.Node()}}
	if o.cluster == nil {
		for _, name := range names {
			if name != "all" && name != self[0].name {
				return nil, rpc.NewUnknownNodeFault(asText(name))
			}
		}
		return self, nil
	}
	view := o.cluster.View()
	var list []target
	for _, name := range names {
		found := view.Instances
		if name != "all" {
			found = view.Resolve(asText(name))
			if len(found) == 0 {
				return nil, rpc.NewUnknownNodeFault(asText(name))
			}
		}
		for _, i := range found {
			t := target{identifier: i.Identifier, name: cmp.Or(i.Nick, i.Identifier)}
			switch {
			case i.Identifier == view.Self.Identifier:
				t.identifier = ""
			case !isReachable(i):
				t.trouble = cmp.Or(i.Absence.Clause(), "it is "+i.State.String())
			}
			if !slices.ContainsFunc(list, func(known target) bool { return known.name == t.name }) {
				list = append(list, t)
			}
		}
	}
	return list, nil
}

func asText(v any) string {
	text, _ := v.(string)
	return text
}

// ask calls a method on several nodes at once. Each answer stands where its node does.
func (o *operations) ask(ctx context.Context, targets []target, method string, args ...any) []NodeAnswer {
	answers := make([]NodeAnswer, len(targets))
	var all sync.WaitGroup
	for i, t := range targets {
		all.Go(func() {
			value, err := o.callOn(ctx, t, method, args)
			answers[i] = NodeAnswer{Node: t.name, Value: value}
			if fault, ok := errors.AsType[*rpc.Fault](err); ok {
				answers[i].Code = fault.Code
				answers[i].Error = fault.Text
			} else if err != nil {
				answers[i].Error = err.Error()
			}
		})
	}
	all.Wait()
	return answers
}

func (o *operations) callOn(ctx context.Context, t target, method string, args []any) (any, error) {
	if t.trouble != "" {
		return nil, errors.New(t.trouble)
	}
	if t.identifier != "" {
		return o.cluster.Call(ctx, t.identifier, method, args...)
	}
	value, err := o.table.Call(ctx, method, args)
	if err != nil {
		return nil, err
	}
	return node.Plain(value)
}

// on serves ops.on. What the caller may not do here, he may not have others do.
func (o *operations) on(ctx context.Context, a rpc.Args) (any, error) {
	m, ok := o.table.Lookup(a.String(1))
	if !ok || m.Name == "ops.on" || m.Name == "system.multicall" {
		return nil, rpc.NewFault(rpc.UnknownMethod)
	}
	if fault := rpc.Permit(ctx, m.Access); fault != nil {
		return nil, fault
	}
	var names []any
	for name := range strings.SplitSeq(a.String(0), ",") {
		names = append(names, strings.TrimSpace(name))
	}
	targets, err := o.targets(names)
	if err != nil {
		return nil, err
	}
	return o.ask(ctx, targets, m.Name, a.Array(2)...), ctx.Err() // what was cut short is no answer of a node
}

// merged lets a row that returns a list be asked of several nodes: one list is made of theirs. Who does not answer is left out, unless nobody does.
func (o *operations) merged(m rpc.Method, merge func(list []rpc.Map, a rpc.Args) []rpc.Map) rpc.Method {
	m.Params = slices.Clone(m.Params)
	m.Params[0].Members = append(slices.Clone(m.Params[0].Members), nodesMember)
	here := m.Fn
	m.Fn = func(ctx context.Context, a rpc.Args) (any, error) {
		names := member[[]any](a, nodesMember.Name)
		if len(names) == 0 {
			return here(ctx, a)
		}
		targets, err := o.targets(names)
		if err != nil {
			return nil, err
		}
		options := slices.DeleteFunc(slices.Clone(a.Struct(0)),
			func(m rpc.Member) bool { return m.Name == nodesMember.Name })
		for i, m := range options {
			if m.Name == namesMember.Name {
				options[i].Value = o.forNodes(m.Value.([]any))
			}
		}
		list, answered := []rpc.Map{}, false
		var failed error
		for _, answer := range o.ask(ctx, targets, m.Name, options) {
			values, ok := answer.Value.([]any)
			if !ok {
				failed = &rpc.Fault{Code: cmp.Or(answer.Code, rpc.Failed), Text: answer.Error}
				continue
			}
			answered = true
			for _, value := range values {
				if one, ok := value.(rpc.Map); ok {
					list = append(list, one)
				}
			}
		}
		if !answered {
			return nil, failed
		}
		return merge(list, a), nil
	}
	return m
}

// inCluster reports whether a node has a process of that name.
func (o *operations) inCluster(name string) bool {
	return o.cluster != nil && o.cluster.View().Process(process.ParseNamespec(name)) != nil
}

// anywhere returns a name for nodes that may not have it: one that the cluster has is not wrong there.
func (o *operations) anywhere(name string) string {
	if o.inCluster(name) {
		return pattern.Exact(process.ParseNamespec(name).String())
	}
	return name
}

// forNodes returns names for nodes of which each may have some only: the others are not wrong there.
func (o *operations) forNodes(names []any) []any {
	names = slices.Clone(names)
	for i, name := range names {
		if text, ok := name.(string); ok && len(names) > 1 {
			names[i] = o.anywhere(text)
		}
	}
	return names
}

// byTime sorts records of several nodes, oldest first, and keeps the newest so many.
func byTime(list []rpc.Map, a rpc.Args) []rpc.Map {
	sortByTime(list)
	if most := member[int](a, "n"); most > 0 && most < len(list) {
		return list[len(list)-most:]
	}
	return list
}

func sortByTime(list []rpc.Map) {
	slices.SortStableFunc(list, func(a, b rpc.Map) int { return cmp.Compare(timeOf(a), timeOf(b)) })
}

func timeOf(m rpc.Map) string {
	at, _ := m.Get("time")
	return asText(at)
}
