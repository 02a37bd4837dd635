package config

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
)

const (
	defaultPriority  = "999"
	listenerPriority = "-1" // listeners start first and stop last
	defaultHandler   = "supervisor.dispatchers:default_handler"
)

// groups reads all sections with programs, in Supervisor's order: groups, programs that are in none, listeners, FastCGI programs.
func (l *loader) groups(env []process.EnvVar) (groups []Group, broken []Broken) {
	taken := map[string]string{} // sections of programs and the group that has them
	refuse := func(g Group, wrong []Problem) {
		if l.partly && wrong != nil {
			broken = append(broken, Broken{Name: g.Name, Problems: wrong})
			return
		}
		for _, p := range wrong { // two groups may have the same program
			l.fail(p)
		}
	}
	add := func(section string, read func(string, []process.EnvVar) Group) {
		g, wrong := l.alone(func() Group { return read(section, env) })
		if wrong == nil {
			groups = append(groups, g)
		}
		refuse(g, wrong)
	}
	mistaken := l.knowDefaults()
	for _, name := range l.named("group:") {
		add(name, func(section string, env []process.EnvVar) Group { return l.group(section, env, taken) })
	}
	for _, kind := range []struct {
		Kind
		read func(string, []process.EnvVar) Group
	}{
		{Kind: Programs, read: l.programGroup},
		{Kind: EventListener, read: l.listenerGroup},
		{Kind: FastCGI, read: l.fastCGIGroup},
	} {
		for _, name := range l.named(kind.String() + ":") {
			if _, member := taken[name]; !member {
				add(name, kind.read)
			}
		}
	}
	sort.SliceStable(groups, func(i, j int) bool {
		a, b := &groups[i], &groups[j]
		return cmp.Or(cmp.Compare(a.Priority, b.Priority), cmp.Compare(a.Name, b.Name)) < 0
	})
	groups = l.unique(groups, broken)
	wrong := mistakes{}
	l.checkNeeds(groups, wrong)
	l.checkSockets(groups, wrong)
	for _, g := range groups {
		refuse(g, wrong[g.Name])
	}
	groups = slices.DeleteFunc(groups, func(g Group) bool { return wrong[g.Name] != nil })
	for i, b := range broken {
		for section, group := range taken {
			if group == b.Name {
				broken[i].Programs = append(broken[i].Programs, sectionName(section))
			}
		}
		slices.Sort(broken[i].Programs)
	}
	l.warnOfDefaults(mistaken, broken)
	return groups, broken
}

// alone reads a group and returns its problems apart from those of others.
func (l *loader) alone(read func() Group) (Group, []Problem) {
	problems, reported := l.problems, l.reported
	l.problems = nil
	l.reported = nil
	g := read()
	wrong := l.problems
	l.problems = problems
	l.reported = reported
	return g, wrong
}

// group reads a [group:x] and marks its programs as taken.
func (l *loader) group(name string, env []process.EnvVar, taken map[string]string) Group {
	s := l.section(name)
	g := s.header(defaultPriority)
	var m members
	s.read(m.options(s))
	for _, program := range m.names {
		section, err := l.member(name, program)
		if err != nil {
			v, _ := s.lookup("programs")
			s.failWith(v.Pos, "", err)
			continue
		}
		taken[section] = g.Name
		l.checkName(section)
		g.Specs = append(g.Specs, l.specs(section, g.Name, env)...)
	}
	return g
}

// members are the programs of a [group:x].
type members struct{ names []string }

func (m *members) options(*section) []option {
	return []option{
		row("programs", "web", "e.g. needed; names of programs, separated by commas", &m.names,
			func(s string) ([]string, error) { return ini.List(s), nil }),
		{name: "priority", value: defaultPriority, text: "lower numbers start first and stop last", apart: true},
	}
}

// checkName reports a bad name of a program that no group is named after.
func (l *loader) checkName(section string) {
	if _, err := groupName(sectionName(section)); err != nil {
		s := l.section(section)
		s.tells = true
		s.failWith(s.pos(), "", err)
	}
}

// member finds the section of a program that a group names.
func (l *loader) member(group, program string) (section string, err error) {
	plain := Programs.String() + ":" + program
	fcgi := FastCGI.String() + ":" + program
	switch {
	case l.doc.Has(plain) && l.doc.Has(fcgi):
		return "", ini.Errorf(ini.KindAmbiguousProgram,
			"[%s] name %s is ambiguous (exists as program and fcgi-program)", group, program)
	case l.doc.Has(plain):
		return plain, nil
	case l.doc.Has(fcgi):
		return fcgi, nil
	}
	return "", ini.Errorf(ini.KindUnknownProgram, "[%s] names unknown program or fcgi-program %s", group, program)
}

func (l *loader) programGroup(name string, env []process.EnvVar) Group {
	g := l.section(name).header(defaultPriority)
	g.Specs = l.specs(name, g.Name, env)
	return g
}

// header begins a group with the name and priority of its section, where Supervisor does not expand the name of the host.
func (s *section) header(priority string) Group {
	name, err := groupName(sectionName(s.name))
	if err != nil {
		s.failWith(s.pos(), "", err)
	}
	delete(s.vars, "host_node_name")
	g := Group{Name: name, Pos: s.pos()}
	s.read([]option{row("priority", priority, "", &g.Priority, ini.Int)})
	return g
}

// listenerGroup reads an [eventlistener:x].
func (l *loader) listenerGroup(name string, env []process.EnvVar) Group {
	s := l.section(name)
	g := s.header(listenerPriority)
	g.Kind = EventListener
	g.Listener = &Listener{}
	s.read(g.Listener.options(s))
	if v, ok := s.lookup("events"); !ok || v.Text == "" {
		s.fail(fmt.Sprintf(`[%s] section requires an "events" line`, name))
	}
	redirects := false
	s.read([]option{row("redirect_stderr", "false", "", &redirects, ini.Bool)})
	if redirects {
		v, _ := s.lookup("redirect_stderr")
		s.failAt(v.Pos, "redirect_stderr",
			fmt.Sprintf("[%s] section sets redirect_stderr=true but this is not allowed because it "+
				"will interfere with the eventlistener protocol", name))
	}
	if pos, ok := s.nullStdinPosition(); ok {
		s.failAt(pos, "stdin", "an event listener reads its events from its standard input: remove stdin=null")
	}
	for _, spec := range l.specs(name, g.Name, env) {
		spec.Listener = true
		g.Specs = append(g.Specs, spec)
	}
	return g
}

// fastCGIGroup reads a [fcgi-program:x] that is in no group.
func (l *loader) fastCGIGroup(name string, env []process.EnvVar) Group {
	s := l.section(name)
	g := s.header(defaultPriority)
	g.Kind = FastCGI
	s.vars["program_name"] = g.Name
	g.Socket = s.fastCGISocket()
	if pos, ok := s.nullStdinPosition(); ok {
		s.warnAt(pos, "stdin", "it is ignored, as the standard input of a FastCGI program is its socket")
	}
	for _, spec := range l.specs(name, g.Name, env) {
		spec.FastCGI = g.Socket.URL
		g.Specs = append(g.Specs, spec)
	}
	return g
}

// unique keeps the first group of each name and the last process of each name in a group, as Supervisor does. It drops groups with the name of a broken
// group, which may be the first one.
func (l *loader) unique(groups []Group, broken []Broken) []Group {
	kept := make([]Group, 0, len(groups))
	known := make(map[string]bool, len(groups))
	for _, g := range groups {
		if slices.ContainsFunc(broken, func(b Broken) bool { return b.Name == g.Name }) {
			continue
		}
		if known[g.Name] {
			l.warn(Problem{
				Pos:  g.Pos,
				Text: fmt.Sprintf("group %s is defined more than once, this one is ignored", g.Name),
			})
			continue
		}
		known[g.Name] = true
		last := map[string]int{}
		for i, spec := range g.Specs {
			last[spec.Name] = i
		}
		var specs []*process.Spec
		for i, spec := range g.Specs {
			if last[spec.Name] == i {
				specs = append(specs, spec)
			} else {
				l.warn(Problem{
					Pos:     g.Pos,
					Kind:    ini.KindDuplicateProcess,
					Subject: spec.Name,
					Text: fmt.Sprintf("group %s has more than one process named %s, the last one is kept", g.Name,
						spec.Name),
				})
			}
		}
		g.Specs = specs
		kept = append(kept, g)
	}
	return kept
}

// resolveServerURL gives each process with serverurl=AUTO the address of the daemon.
func resolveServerURL(groups []Group, url string) {
	for _, g := range groups {
		for _, spec := range g.Specs {
			if spec.AutoServerURL {
				spec.ServerURL = url
			}
		}
	}
}
