package config

import (
	"reflect"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// ChangedOptions returns the sorted names of the options in which the named process differs between two
// versions of a group.
func ChangedOptions(old, new Group, name string) []string {
	before := old.program(name)
	after := new.program(name)
	names := []string{}
	if before != nil && after != nil {
		before.ignoreSideEffects(after)
		names = differingOptions(before.options(blankSection()), after.options(blankSection()))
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

func (g *Group) program(name string) *programSpec {
	for _, spec := range g.Specs {
		if spec.Name == name {
			return &programSpec{Spec: *spec}
		}
	}
	return nil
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
