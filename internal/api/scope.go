package api

import (
	"context"
	"encoding/json"
	"reflect"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/api/listing"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/state/history/crash"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/output"
	"github.com/supvisors/supvisors/rpc"
)

// processScoped is implemented by the result types that describe a single process or group.
type processScoped interface{ namespec() process.Namespec }

func (i ConfigInfo) namespec() process.Namespec {
	return process.Namespec{Group: i.Group, Process: i.Name}
}

// subjectName returns the name of the process that an element of a result list describes. ok is false if the
// element's type does not describe a process.
func subjectName(item any) (name string, ok bool) {
	switch item := item.(type) {
	case processScoped:
		return item.namespec().String(), true
	case interface{ Namespec() process.Namespec }: // The types of the packages ops and supvisors have this method.
		return item.Namespec().String(), true
	case history.Record:
		return item.Name, true
	case output.Line:
		return item.Name, true
	case crash.Report:
		return item.Name, true
	case ops.Problem:
		return item.Name, true
	case ops.PlanStep:
		return item.Name, true
	}
	return "", false
}

// withScope wraps the handler of a method for users who are restricted to some programs, so that they cannot
// see or affect other processes. The wrapper denies by default: the call must name a process or group, the
// method must return a list that can be filtered by process, or its [ops.Scope] must allow the call.
func (o *operations) withScope(m rpc.Method) handlerFunc {
	scope := ops.TraitsOf(m.Name).Scope
	if scope == ops.ScopeHandler {
		return m.Fn
	}
	listed := false
	if t := reflect.TypeOf(m.Result.Type); m.Access == rpc.Read && t != nil && t.Kind() == reflect.Slice {
		_, listed = subjectName(reflect.Zero(t.Elem()).Interface())
	}
	return func(ctx context.Context, a rpc.Args) (any, error) {
		client := caller.From(ctx)
		named, err := o.checkScope(client, &m, a)
		if err != nil {
			return nil, err
		}
		if !named && !listed && scope == ops.ScopeProcesses {
			return nil, rpc.NewFault(rpc.Forbidden,
				"this user has access to only some programs, and "+m.Name+" requires access to all of them")
		}
		value, err := m.Fn(ctx, a)
		if err != nil {
			return nil, err
		}
		return filterByScope(value, m.Result.Type, client), nil
	}
}

// checkScope returns a FORBIDDEN fault if an argument names a process that the caller may not access. named
// reports whether a parameter names a process, a program or an application.
func (o *operations) checkScope(client caller.Caller, m *rpc.Method, a rpc.Args) (named bool, err error) {
	if ops.TraitsOf(m.Name).Scope == ops.ScopeOtherNames {
		return false, nil
	}
	for i := range m.Params {
		p := &m.Params[i]
		if p.Members != nil {
			names, _ := a.Struct(i).Get(namesMember.Name)
			list, _ := names.([]any)
			for _, name := range list {
				if text := param.Text(name); !strings.ContainsAny(text, "!*?[") && !o.mayAccess(client, text) {
					return false, faults.OutOfScope(text)
				}
			}
			continue
		}
		text, isText := a.Value(i).(string)
		isOmitted := p.Optional && p.Name == param.Namespec.Name && text == ""
		if !isText || isOmitted {
			continue
		}
		isAllowed := true
		switch p.Name {
		case "name", "namespec":
			ns := process.ParseNamespec(text)
			named = true
			// The cluster acts on the whole group, so the caller needs access to all of its processes.
			if ns.WholeGroup() && m.Access != rpc.Read && strings.HasPrefix(m.Name, "supvisors.") {
				isAllowed = client.MayAccessAll(ns.Group)
			} else {
				isAllowed = o.mayAccess(client, text)
			}
		case param.Program.Name:
			named, isAllowed = true, o.mayAccessProgram(client, text)
		case param.Application.Name:
			named, isAllowed = true, client.MayAccessAll(text)
		}
		if !isAllowed {
			return false, faults.OutOfScope(text)
		}
	}
	return named, nil
}

// mayAccess reports whether the caller may access the named process, or at least one process of the named
// group or app. A permitted name is accepted even if no such process exists. The name of a replicated program requires
// access to all of its replicas.
func (o *operations) mayAccess(client caller.Caller, name string) bool {
	ns := process.ParseNamespec(name)
	if _, replicas := o.findReplicas(ns); len(replicas) > 0 {
		return !slices.ContainsFunc(replicas, func(r cluster.ReplicaView) bool { return !client.MayAccess(r.Name.String()) })
	}
	if client.MayAccess(ns.String()) {
		return true
	}
	if view := o.scheduler.View(); view.NamesApp(name) {
		return len(memberNames(view, client, name)) > 0
	}
	if view := o.nodes.View(); listing.NamesApplication(view, name) {
		return len(listing.VisibleManaged(view, client, name)) > 0
	}
	g, err := o.sup.Group(ns.Group)
	if err != nil || !ns.WholeGroup() && ns.Group != ns.Process {
		return false
	}
	return slices.ContainsFunc(g.Processes, func(p supervisor.Process) bool {
		return client.MayAccess(p.Info.Namespec().String())
	})
}

// mayAccessProgram reports whether the caller may access all processes of a program.
func (o *operations) mayAccessProgram(client caller.Caller, program string) bool {
	found := false
	for _, p := range o.sup.Processes() {
		if p.Spec.QualifiedProgram() == program {
			found = true
			if !client.MayAccess(p.Info.Namespec().String()) {
				return false
			}
		}
	}
	for _, p := range o.sup.ReplicatedPrograms() {
		if p.QualifiedProgram() == program {
			found = true
			if !o.mayAccess(client, p.Name().String()) {
				return false
			}
		}
	}
	return found || client.MayAccess(program)
}

// filterByScope removes the elements of a result list that describe processes which the caller may not access.
// kind is a value of the list's declared type. It is needed to decode elements from other nodes, which arrive
// as rpc.Map values.
func filterByScope(value, kind any, client caller.Caller) any {
	list := reflect.ValueOf(value)
	t := reflect.TypeOf(kind)
	if t == nil || t.Kind() != reflect.Slice || list.Kind() != reflect.Slice {
		return value
	}
	if _, about := subjectName(reflect.Zero(t.Elem()).Interface()); !about {
		return value
	}
	visible := reflect.MakeSlice(list.Type(), 0, list.Len())
	for i := range list.Len() {
		item := list.Index(i).Interface()
		if fields, ok := item.(rpc.Map); ok {
			typed := reflect.New(t.Elem())
			if rpc.Assign(typed.Interface(), fields) != nil {
				continue
			}
			item = typed.Elem().Interface()
		}
		if name, about := subjectName(item); about && name != "" && client.MayAccess(name) || isUnreadNodeLine(item) {
			visible = reflect.Append(visible, list.Index(i))
		}
	}
	return visible.Interface()
}

// MessageFilter returns a function that reports whether the caller may receive a JSON message of the event
// interface. It returns nil if the caller may receive all messages.
func MessageFilter(client caller.Caller) func(body []byte) bool {
	if client.Programs == "" {
		return nil
	}
	return func(body []byte) bool {
		var about struct {
			Application string `json:"application_name"`
			Process     string `json:"process_name"`
			Group       string `json:"group"`
			Name        string `json:"name"`
			Namespec    string `json:"namespec"`
		}
		if json.Unmarshal(body, &about) != nil {
			return false
		}
		switch {
		case about.Namespec != "":
			return client.MayAccess(process.ParseNamespec(about.Namespec).String())
		case about.Application != "":
			return client.MayAccess(process.Namespec{Group: about.Application, Process: about.Process}.String())
		case about.Group != "":
			return client.MayAccess(process.Namespec{Group: about.Group, Process: about.Name}.String())
		}
		// The message is about a node, not about a process.
		return true
	}
}
