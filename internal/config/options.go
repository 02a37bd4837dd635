package config

import (
	"reflect"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// Options returns the names of the options, sorted, in which a process differs that two configurations of a group have.
func Options(old, new Group, name string) []string {
	before := old.program(name)
	after := new.program(name)
	names := []string{}
	if before != nil && after != nil {
		before.ignoreEffects(after)
		names = differing(before.options(blankSection()), after.options(blankSection()))
	}
	if old.Listener != nil && new.Listener != nil {
		names = append(names, differing(old.Listener.options(blankSection()), new.Listener.options(blankSection()))...)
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

// ignoreEffects removes differences that are only the effect of another option.
func (p *programSpec) ignoreEffects(now *programSpec) {
	p.Spec = liken(&p.Spec, &now.Spec)
	if p.RedirectStderr != now.RedirectStderr { // one of them has no standard error
		p.Stderr = now.Stderr
	}
	for _, spec := range []*process.Spec{&p.Spec, &now.Spec} {
		if spec.RestartDelayMax == spec.RestartDelay {
			spec.RestartDelayMax = 0
		}
	}
}

// differing returns the names of the options whose fields differ. A default that was left out equals the default.
func differing(old, new []option) (names []string) {
	for i, o := range old {
		if o.field == nil || o.other != "" {
			continue
		}
		for _, o := range []option{o, new[i]} {
			if o.needs != nil && o.get().IsZero() {
				o.reset()
			}
		}
		a, b := o.get(), new[i].get()
		if empty := a.Kind() == reflect.Slice && a.Len()+b.Len() == 0; !empty &&
			!reflect.DeepEqual(a.Interface(), b.Interface()) {
			names = append(names, o.name)
		}
	}
	return names
}
