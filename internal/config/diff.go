package config

import (
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"sort"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/secret"
)

// Changes are the names of the groups that differ between two configurations.
type Changes struct {
	Added, Changed []string // in the order of the new configuration
	Removed        []string // in the order of the old one
}

// Diff compares the groups of two configurations as Supervisor's reread does. An automatic log file in the new configuration
// equals whatever was there before, and sockets of FastCGI groups are compared by their address only. Groups that are broken in the new one, and those
// whose programs moved into a broken one, are as they were.
func Diff(old, new *Config) Changes {
	var c Changes
	before := byName(old.Groups)
	now := byName(new.Groups)
	for _, g := range new.Groups {
		switch o, known := before[g.Name]; {
		case !known:
			c.Added = append(c.Added, g.Name)
		case !sameGroup(*o, g):
			c.Changed = append(c.Changed, g.Name)
		}
	}
	kept := map[string]bool{}
	for _, b := range new.Broken {
		kept[b.Name] = true
		for _, program := range b.Programs {
			kept[program] = true
		}
	}
	for _, g := range old.Groups {
		if now[g.Name] == nil && !kept[g.Name] {
			c.Removed = append(c.Removed, g.Name)
		}
	}
	return c
}

func byName(groups []Group) map[string]*Group {
	all := make(map[string]*Group, len(groups))
	for i := range groups {
		all[groups[i].Name] = &groups[i]
	}
	return all
}

// sameGroup compares all of two groups but the places of their sections.
func sameGroup(old, new Group) bool {
	if !slices.EqualFunc(old.Specs, new.Specs, sameSpec) || !sameSocket(old.Socket, new.Socket) {
		return false
	}
	old.Specs = new.Specs
	old.Socket = new.Socket
	old.Pos = new.Pos
	return reflect.DeepEqual(old, new)
}

// Unchanged returns the names of the processes that are the same in two configurations of a group. other reports that the group itself differs in its kind,
// its socket or the events of its listeners.
func Unchanged(old, new Group) (same map[string]bool, other bool) {
	if old.Kind != new.Kind || !sameSocket(old.Socket, new.Socket) || !reflect.DeepEqual(old.Listener, new.Listener) {
		return nil, true
	}
	same = map[string]bool{}
	before := make(map[string]*process.Spec, len(old.Specs))
	for _, spec := range old.Specs {
		before[spec.Name] = spec
	}
	for _, spec := range new.Specs {
		if o := before[spec.Name]; o != nil && o.Program == spec.Program && sameSpec(o, spec) {
			same[spec.Name] = true
		}
	}
	return same, false
}

func sameSocket(old, new *process.Socket) bool {
	if old == nil || new == nil {
		return old == new
	}
	return old.URL == new.URL
}

// sameSpec compares two specs as Supervisor does. It ignores the names of the sections, the spelling of the user, the order of the environment and the
// address of the daemon itself.
func sameSpec(old, new *process.Spec) bool {
	return old == new || liken(old, new).Equal(*new)
}

// liken returns old with the values of new that sameSpec ignores.
func liken(old, new *process.Spec) process.Spec {
	o := *old
	if slices.Equal(old.Environment, new.Environment) || maps.Equal(environment(old), environment(new)) {
		o.Environment = new.Environment
	}
	o.Program = new.Program
	o.Group = new.Group
	o.Index = new.Index
	o.User = new.User
	if o.AutoServerURL && new.AutoServerURL {
		o.ServerURL = new.ServerURL
	}
	for _, log := range []struct{ old, new *process.LogSpec }{
		{old: &o.Stdout, new: &new.Stdout},
		{old: &o.Stderr, new: &new.Stderr},
	} {
		if log.new.File == autoLog {
			log.old.File = autoLog
		}
	}
	return o
}

// Canonical returns copies of specs by name, with their environments by name: the order in which options are written does not show.
func Canonical(specs []*process.Spec) []*process.Spec {
	all := make([]*process.Spec, len(specs))
	for i, s := range specs {
		c := *s
		c.Environment = slices.Clone(s.Environment)
		sort.Slice(c.Environment, func(i, j int) bool { return c.Environment[i].Name < c.Environment[j].Name })
		all[i] = &c
	}
	slices.SortFunc(all, func(a, b *process.Spec) int { return strings.Compare(a.Name, b.Name) })
	return all
}

func environment(s *process.Spec) map[string]secret.String {
	vars := make(map[string]secret.String, len(s.Environment))
	for _, e := range s.Environment {
		vars[e.Name] = e.Value
	}
	return vars
}

// ChangedFiles returns the absolute paths of the files with other options in a second reading of a configuration. One of the readings may have used a
// relative path.
func ChangedFiles(old, new *Config) []string {
	relative := old
	if filepath.IsAbs(old.Path) {
		relative = new
	}
	files := old.source.packed.Differ(new.source.packed)
	for i, file := range files {
		if beside, err := filepath.Rel(filepath.Dir(relative.Path), file); err == nil && !filepath.IsAbs(file) {
			files[i] = filepath.Join(relative.Here, beside)
		}
	}
	slices.Sort(files)
	return slices.Compact(files)
}
