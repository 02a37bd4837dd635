package api

import (
	"context"
	"encoding/json"
	"reflect"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/history"
	"github.com/supvisors/supvisors/internal/history/crash"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/output"
	"github.com/supvisors/supvisors/rpc"
)

// impartial are the methods that name no process and that callers who have only some processes may use all the same: they tell of none, or leave out
// those that the caller does not have.
var impartial = strings.Fields("supervisor.getAPIVersion supervisor.getVersion supervisor.getSupervisorVersion supervisor.getIdentification supervisor.getState " +

	"supervisor.getPID supervisor.startAllProcesses supervisor.stopAllProcesses supervisor.signalAllProcesses supervisor.clearAllProcessLogs " +

	"supvisors.start_any_process supvisors.get_api_version supvisors.get_supvisors_state supvisors.get_master_identifier supvisors.get_all_instances_info " +

	"supvisors.get_instance_info supvisors.get_strategies ops.info ops.on ops.services ops.releases ops.deploy ops.rollout ops.rollout_output ops.voters")

// ofProcess is what a result tells of one process, or of a group.
type ofProcess interface{ namespec() process.Namespec }

func (i ProcessInfo) namespec() process.Namespec {
	return process.Namespec{Group: i.Group, Process: i.Name}
}
func (i ConfigInfo) namespec() process.Namespec {
	return process.Namespec{Group: i.Group, Process: i.Name}
}
func (r ProcessResult) namespec() process.Namespec {
	return process.Namespec{Group: r.Group, Process: r.Name}
}
func (i LocalProcessInfo) namespec() process.Namespec {
	return process.Namespec{Group: i.Group, Process: i.Name}
}
func (i ClusterProcessInfo) namespec() process.Namespec {
	return process.Namespec{Group: i.Application, Process: i.Name}
}
func (r ProcessRules) namespec() process.Namespec {
	return process.Namespec{Group: r.Application, Process: r.Name}
}
func (r ProcessReason) namespec() process.Namespec {
	return process.Namespec{Group: r.Application, Process: r.Name}
}
func (p Prediction) namespec() process.Namespec {
	return process.Namespec{Group: p.Application, Process: p.Name}
}
func (i ApplicationInfo) namespec() process.Namespec { return process.Namespec{Group: i.Name} }

// subject returns the name of what an element of a list is about. ok is false for what is about no process.
func subject(one any) (name string, ok bool) {
	switch one := one.(type) {
	case ofProcess:
		return one.namespec().String(), true
	case history.Record:
		return one.Name, true
	case output.Line:
		return one.Name, true
	case crash.Report:
		return one.Name, true
	case doctor.Problem:
		return one.Name, true
	case PlanStep:
		return one.Name, true
	}
	return "", false
}

// confined returns the function of a row for callers who have only some processes: it knows no others. What is about more than processes by its result or its parameters is refused: a new row is
// closed to such callers until it says what it is about.
func (o *operations) confined(m rpc.Method) function {
	listed := false
	if t := reflect.TypeOf(m.Result.Type); m.Access == rpc.Read && t != nil && t.Kind() == reflect.Slice {
		_, listed = subject(reflect.Zero(t.Elem()).Interface())
	}
	return func(ctx context.Context, a rpc.Args) (any, error) {
		who := caller.From(ctx)
		named, err := o.permit(who, &m, a)
		if err != nil {
			return nil, err
		}
		if !named && !listed && !slices.Contains(impartial, m.Name) {
			return nil, rpc.NewFault(rpc.Forbidden,
				"this user has only some programs, and "+m.Name+" is about more than them")
		}
		value, err := m.Fn(ctx, a)
		if err != nil {
			return nil, err
		}
		return ownOf(value, m.Result.Type, who), nil
	}
}

// permit refuses what names a process that the caller does not have. named tells that there is a name.
func (o *operations) permit(who caller.Caller, m *rpc.Method, a rpc.Args) (named bool, err error) {
	for i := range m.Params {
		p := &m.Params[i]
		if m.Name == servicesMethod || m.Name == releasesMethod { // its names are no processes
			continue
		}
		if p.Members != nil {
			names, _ := a.Struct(i).Get(namesMember.Name)
			list, _ := names.([]any)
			for _, name := range list {
				if text := asText(name); !strings.ContainsAny(text, "!*?[") && !o.has(who, text) {
					return false, notHis(text)
				}
			}
			continue
		}
		text, isText := a.Value(i).(string)
		if !isText {
			continue
		}
		his := true
		switch p.Name {
		case "name", "namespec":
			ns := process.ParseNamespec(text)
			named = true
			if ns.WholeGroup() && m.Access != rpc.Read && strings.HasPrefix(m.Name, "supvisors.") { // the cluster acts on the group as a whole
				his = who.MayAll(ns.Group)
			} else {
				his = o.has(who, text)
			}
		case programParam.Name:
			named, his = true, o.hasProgram(who, text)
		case applicationParam.Name:
			named, his = true, who.MayAll(text)
		}
		if !his {
			return false, notHis(text)
		}
	}
	return named, nil
}

// has reports whether somebody has a process, or one of a group. Whether there is one of that name does not matter.
func (o *operations) has(who caller.Caller, name string) bool {
	ns := process.ParseNamespec(name)
	if who.May(ns.String()) {
		return true
	}
	g, err := o.sup.Group(ns.Group)
	if err != nil || !ns.WholeGroup() && ns.Group != ns.Process {
		return false
	}
	return slices.ContainsFunc(g.Processes, func(p supervisor.Process) bool {
		return who.May(p.Info.Namespec().String())
	})
}

// hasProgram reports whether somebody has all processes of a program.
func (o *operations) hasProgram(who caller.Caller, program string) bool {
	found := false
	for _, p := range o.sup.Processes() {
		if p.Spec.Program == program {
			found = true
			if !who.May(p.Info.Namespec().String()) {
				return false
			}
		}
	}
	return found || who.May(program)
}

func notHis(name string) error {
	return rpc.NewFault(rpc.Forbidden, "this user has no "+name)
}

// ownOf leaves out of a list what is about processes that somebody does not have. kind is a value of the type of the list: what other nodes have told comes as Maps.
func ownOf(value, kind any, who caller.Caller) any {
	list := reflect.ValueOf(value)
	t := reflect.TypeOf(kind)
	if t == nil || t.Kind() != reflect.Slice || list.Kind() != reflect.Slice {
		return value
	}
	if _, about := subject(reflect.Zero(t.Elem()).Interface()); !about {
		return value
	}
	own := reflect.MakeSlice(list.Type(), 0, list.Len())
	for i := range list.Len() {
		one := list.Index(i).Interface()
		if told, ok := one.(rpc.Map); ok {
			typed := reflect.New(t.Elem())
			if rpc.Assign(typed.Interface(), told) != nil {
				continue
			}
			one = typed.Elem().Interface()
		}
		if name, about := subject(one); about && name != "" && who.May(name) {
			own = reflect.Append(own, list.Index(i))
		}
	}
	return own.Interface()
}

// MessagesOf returns a filter for the messages of the event interface that a caller may get, or nil if it may get all.
func MessagesOf(who caller.Caller) func(body []byte) bool {
	if who.Programs == "" {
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
			return who.May(process.ParseNamespec(about.Namespec).String())
		case about.Application != "":
			return who.May(process.Namespec{Group: about.Application, Process: about.Process}.String())
		case about.Group != "":
			return who.May(process.Namespec{Group: about.Group, Process: about.Name}.String())
		}
		return true // of a node
	}
}
