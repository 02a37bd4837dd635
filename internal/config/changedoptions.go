package config

import (
	"reflect"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// ChangedOptions returns the sorted names of the options in which the named process differs between two
// versions of a group. The name may also be that of a program with replicas, even if it has no process.
func ChangedOptions(old, new Group, name string) []string {
	before := old.program(name)
	after := new.program(name)
	names := []string{}
	if before != nil && after != nil {
		before.ignoreSideEffects(after)
		names = differingOptions(before.options(blankSection()), after.options(blankSection()))
		names = append(names, changedAppDefaults(&before.Spec, &after.Spec)...)
	}
	if old.Listener != nil && new.Listener != nil {
		names = append(names, differingOptions(old.Listener.options(blankSection()),
			new.Listener.options(blankSection()))...)
	}
	if !sameSocket(old.Socket, new.Socket) {
		names = append(names, "socket")
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// program returns the options of the named process or program with replicas, or nil if the group has neither.
func (g *Group) program(name string) *programSpec {
	var p programSpec
	t := g.Template(name)
	switch i := slices.IndexFunc(g.Specs, func(spec *process.Spec) bool { return spec.Name == name }); {
	case i >= 0:
		p.Spec = *g.Specs[i]
	case t != nil && t.Program == name:
		p.Spec = *t.First
	default:
		return nil
	}
	if t != nil {
		p.Name = name
		p.replicas = t.ReplicaOptions
		p.Autostart = !t.BeginsStopped && !t.IsJob
	}
	if assignedPort(&p.Spec) != 0 { // PORT comes from the port option, not from the environment option.
		p.Environment = slices.DeleteFunc(slices.Clone(p.Environment),
			func(v process.EnvVar) bool { return v.Name == portVariable })
	}
	return &p
}

// ignoreSideEffects removes differences between two specs that merely follow from a change to another option.
func (p *programSpec) ignoreSideEffects(now *programSpec) {
	p.Spec = copyIgnoredFields(&p.Spec, &now.Spec)
	if p.RedirectStderr != now.RedirectStderr { // With redirect_stderr, a spec has no stderr log to compare.
		p.Stderr = now.Stderr
	}
	for _, spec := range []*process.Spec{&p.Spec, &now.Spec} {
		if spec.RestartDelayMax == spec.RestartDelay {
			spec.RestartDelayMax = 0
		}
	}
}

// differingOptions returns the names of the options whose values differ. A field that clearDefault zeroed
// counts as the default.
func differingOptions(old, new []option) (names []string) {
	for i, o := range old {
		if o.field == nil || o.canonicalName != "" {
			continue
		}
		for _, o := range []option{o, new[i]} {
			if o.prerequisites != nil && o.get().IsZero() {
				o.reset()
			}
		}
		a, b := o.get(), new[i].get()
		bothEmpty := a.Kind() == reflect.Slice && a.Len()+b.Len() == 0
		if !bothEmpty && !reflect.DeepEqual(a.Interface(), b.Interface()) {
			names = append(names, o.name)
		}
	}
	return names
}
