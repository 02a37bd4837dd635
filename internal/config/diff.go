package config

import (
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"sort"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
)

// Changes are the names of the groups that differ between two configurations.
type Changes struct {
	// Added and Changed are in the order of the new configuration.
	Added, Changed []string
	// Removed is in the order of the old configuration.
	Removed []string
}

// Diff compares the groups of two configurations as Supervisor's reread command does. A log file set to AUTO in
// the new configuration equals any earlier value, and FastCGI sockets are compared by address only. A group
// counts as unchanged if it is broken in the new configuration, or if its program moved into a broken group.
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

// sameGroup reports whether two groups are equal, ignoring where their sections are in the files.
func sameGroup(old, new Group) bool {
	if !slices.EqualFunc(old.Specs, new.Specs, sameSpec) || !sameSocket(old.Socket, new.Socket) {
		return false
	}
	if !slices.EqualFunc(old.Replicated, new.Replicated, (*ReplicaTemplate).Equal) || !sameListener(old.Listener, new.Listener) {
		return false
	}
	old.Listener = new.Listener
	old.Replicated = new.Replicated
	old.Specs = new.Specs
	old.Socket = new.Socket
	old.Pos = new.Pos
	return reflect.DeepEqual(old, new)
}

// Unchanged returns the names of the processes that are equal in two versions of a group. groupDiffers is true,
// and the map is nil, if the group's kind, socket or event listener settings changed. A change to the
// count or the placement of replicas leaves the remaining replicas unchanged.
func Unchanged(old, new Group) (same map[string]bool, groupDiffers bool) {
	if old.Kind != new.Kind || !sameSocket(old.Socket, new.Socket) || !sameListener(old.Listener, new.Listener) {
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

func sameListener(old, new *Listener) bool {
	if old == nil || new == nil {
		return old == new
	}
	o := *old
	o.HasLongBuffer = new.HasLongBuffer
	return reflect.DeepEqual(o, *new)
}

func sameSocket(old, new *process.Socket) bool {
	if old == nil || new == nil {
		return old == new
	}
	return old.URL == new.URL
}

// sameSpec compares two specs as Supervisor does. It ignores the section names, the spelling of the user, the
// order of the environment variables and the daemon's own URL.
func sameSpec(old, new *process.Spec) bool {
	return old == new || copyIgnoredFields(old, new).Equal(*new)
}

// copyIgnoredFields returns a copy of old in which the fields that sameSpec ignores have their values from new.
func copyIgnoredFields(old, new *process.Spec) process.Spec {
	o := *old
	if slices.Equal(old.Environment, new.Environment) || maps.Equal(environmentByName(old), environmentByName(new)) {
		o.Environment = new.Environment
	}
	o.Program = new.Program
	o.Group = new.Group
	o.Index = new.Index
	o.User = new.User
	o.OptOuts = new.OptOuts
	o.App.Withheld = new.App.Withheld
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

// Canonical returns copies of the specs sorted by name, each with its environment sorted by name. The result
// does not depend on the order in the configuration file, and lacks the defaults of an app.
func Canonical(specs []*process.Spec) []*process.Spec {
	all := make([]*process.Spec, len(specs))
	for i, s := range specs {
		c := *s
		removeAppDefaults(&c)
		c.IsTask = false
		c.OptOuts = process.OptOuts{}
		c.App.Withheld = nil
		c.Environment = slices.Clone(s.Environment)
		sort.Slice(c.Environment, func(i, j int) bool { return c.Environment[i].Name < c.Environment[j].Name })
		all[i] = &c
	}
	slices.SortFunc(all, func(a, b *process.Spec) int { return strings.Compare(a.Name, b.Name) })
	return all
}

func environmentByName(s *process.Spec) map[string]secret.String {
	vars := make(map[string]secret.String, len(s.Environment))
	for _, e := range s.Environment {
		vars[e.Name] = e.Value
	}
	return vars
}

// ChangedFiles returns the absolute paths of the files whose options differ between two loads of a
// configuration. One of the two loads may have used a relative path. The files of a set that new leaves out do not count.
func ChangedFiles(old, new *Config) []string {
	relative := old
	if filepath.IsAbs(old.pathAsRead()) {
		relative = new
	}
	files := old.source.packed.Differ(new.source.packed)
	folder := filepath.Dir(relative.pathAsRead())
	for i, file := range files {
		if beside, err := filepath.Rel(folder, file); err == nil && !filepath.IsAbs(file) {
			files[i] = filepath.Join(relative.Here, beside)
		}
	}
	slices.Sort(files)
	return slices.DeleteFunc(slices.Compact(files), new.isInLeftOutSet)
}

// pathAsRead returns the path of the main file as the positions in the document spell it. It may be relative although
// Path is absolute, because Restore keeps the positions of the first reading.
func (c *Config) pathAsRead() string {
	if main := c.source.packed.Header("include").File; main != "" {
		return main
	}
	return c.source.packed.Header("supervisord").File
}
