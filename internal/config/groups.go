package config

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
)

const (
	defaultPriority  = "999"
	listenerPriority = "-1" // Event listeners start first and stop last.
	defaultHandler   = "supervisor.dispatchers:default_handler"
)

// readGroups reads all sections that define processes, in Supervisor's order: groups, ungrouped programs, event
// listeners and FastCGI programs.
func (l *loader) readGroups(env []process.EnvVar) (groups []Group, broken []Broken) {
	// taken maps each program section to the [group:x] that lists it.
	taken := map[string]string{}
	reject := func(g Group, invalid []Problem) {
		if l.isPartial && invalid != nil {
			broken = append(broken, Broken{Name: g.Name, Problems: invalid})
			return
		}
		// fail drops duplicates, which arise when two groups contain the same program.
		for _, p := range invalid {
			l.fail(p)
		}
	}
	add := func(section string, read func(string, []process.EnvVar) Group) {
		g, invalid := l.readIsolated(func() Group { return read(section, env) })
		if invalid == nil {
			groups = append(groups, g)
		}
		reject(g, invalid)
	}
	defaultProblems := l.checkProgramDefaults()
	for _, name := range l.sectionsWithPrefix("group:") {
		add(name, func(section string, env []process.EnvVar) Group { return l.readGroup(section, env, taken) })
	}
	for _, kind := range []struct {
		Kind
		read func(string, []process.EnvVar) Group
	}{
		{Kind: Programs, read: l.readProgramGroup},
		{Kind: EventListener, read: l.readListenerGroup},
		{Kind: FastCGI, read: l.readFastCGIGroup},
	} {
		for _, name := range l.sectionsWithPrefix(kind.String() + ":") {
			if _, member := taken[name]; !member {
				add(name, kind.read)
			}
		}
	}
	slices.SortStableFunc(groups, compareGroups)
	groups = l.removeDuplicates(groups, broken)
	invalid := groupProblems{}
	l.checkDependencies(groups, invalid)
	l.checkSockets(groups, invalid)
	l.checkReplicaPorts(groups, invalid)
	for _, g := range groups {
		reject(g, invalid[g.Name])
	}
	groups = slices.DeleteFunc(groups, func(g Group) bool { return invalid[g.Name] != nil })
	for i, b := range broken {
		for section, group := range taken {
			if group == b.Name {
				broken[i].Programs = append(broken[i].Programs, sectionName(section))
			}
		}
		slices.Sort(broken[i].Programs)
	}
	l.warnAboutDefaults(defaultProblems, broken)
	return groups, broken
}

// readIsolated calls read and returns the group with its problems, instead of adding them to the loader's
// problems.
func (l *loader) readIsolated(read func() Group) (Group, []Problem) {
	problems, reported := l.problems, l.reported
	l.problems = nil
	l.reported = nil
	g := read()
	invalid := l.problems
	l.problems = problems
	l.reported = reported
	return g, invalid
}

// readGroup reads a [group:x] section and records its programs in taken.
func (l *loader) readGroup(name string, env []process.EnvVar, taken map[string]string) Group {
	s := l.section(name)
	g := s.readGroupHeader(defaultPriority)
	var m memberList
	s.read(m.options(s))
	for _, program := range m.names {
		section, err := l.findMemberSection(name, program)
		if err != nil {
			v, _ := s.lookup("programs")
			s.failWith(v.Pos, "", err)
			continue
		}
		taken[section] = g.Name
		l.checkName(section)
		l.addProgram(&g, section, env)
	}
	l.checkReplicaNames(&g)
	return g
}

// addProgram reads a section and adds its processes to g.
func (l *loader) addProgram(g *Group, section string, env []process.EnvVar) {
	specs, template := l.readSpecs(section, g.Name, env)
	g.Specs = append(g.Specs, specs...)
	// A group may list a program twice. removeDuplicates warns about its processes.
	if template != nil && !slices.ContainsFunc(g.Replicated, template.Equal) {
		g.Replicated = append(g.Replicated, template)
	}
}

// memberList holds the names of the programs that a [group:x] section lists.
type memberList struct{ names []string }

func (m *memberList) options(*section) []option {
	return []option{
		newOption("programs", "web", "the names of the programs in the group, separated by commas",
			&m.names,
			func(s string) ([]string, error) { return ini.List(s), nil }).required(),
		{
			name:            "priority",
			value:           defaultPriority,
			text:            "lower numbers start first and stop last",
			isReadElsewhere: true,
		},
	}
}

// checkName reports an invalid name of a program that belongs to a [group:x].
func (l *loader) checkName(section string) {
	if _, err := parseGroupName(sectionName(section)); err != nil {
		s := l.section(section)
		s.appendsLocation = true
		s.failWith(s.pos(), "", err)
	}
}

// findMemberSection returns the name of the section that defines a program listed in a group.
func (l *loader) findMemberSection(group, program string) (section string, err error) {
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

func (l *loader) readProgramGroup(name string, env []process.EnvVar) Group {
	g := l.section(name).readGroupHeader(defaultPriority)
	l.addProgram(&g, name, env)
	return g
}

// readGroupHeader returns a Group with the name and priority from the section. As in Supervisor,
// %(host_node_name)s is not available in these options.
func (s *section) readGroupHeader(priority string) Group {
	name, err := parseGroupName(sectionName(s.name))
	if err != nil {
		s.failWith(s.pos(), "", err)
	}
	delete(s.vars, "host_node_name")
	g := Group{Name: name, Pos: s.pos()}
	s.read([]option{newOption("priority", priority, "", &g.Priority, ini.Int)})
	return g
}

// readListenerGroup reads an [eventlistener:x] section.
func (l *loader) readListenerGroup(name string, env []process.EnvVar) Group {
	s := l.section(name)
	g := s.readGroupHeader(listenerPriority)
	if l.scope != nil {
		g.App = l.scope.App.Name
		g.Name = listenerGroupName(g.App, g.Name)
	}
	g.Kind = EventListener
	g.Listener = &Listener{BufferSize: supervisorBufferSize}
	s.read(g.Listener.options(s))
	_, hasBufferSize := s.lookup("buffer_size")
	g.Listener.HasLongBuffer = !hasBufferSize && slices.ContainsFunc(g.Listener.Events, includesStateChanges)
	if v, ok := s.lookup("events"); !ok || v.Text == "" {
		s.fail(fmt.Sprintf(`[%s] section requires an "events" line`, name))
	}
	redirects := false
	s.read([]option{newOption("redirect_stderr", "false", "", &redirects, ini.Bool)})
	if redirects {
		v, _ := s.lookup("redirect_stderr")
		s.failAt(v.Pos, "redirect_stderr",
			fmt.Sprintf("[%s] section sets redirect_stderr=true but this is not allowed because it "+
				"will interfere with the eventlistener protocol", name))
	}
	if pos, ok := s.nullStdinPosition(); ok {
		s.failAt(pos, "stdin", "an event listener reads its events from its standard input: remove stdin=null")
	}
	l.addProgram(&g, name, env)
	for _, spec := range g.Specs {
		spec.Listener = true
	}
	return g
}

// readFastCGIGroup reads an [fcgi-program:x] section that no [group:x] lists.
func (l *loader) readFastCGIGroup(name string, env []process.EnvVar) Group {
	s := l.section(name)
	g := s.readGroupHeader(defaultPriority)
	g.Kind = FastCGI
	s.vars["program_name"] = g.Name
	g.Socket = s.readFastCGISocket()
	if pos, ok := s.nullStdinPosition(); ok {
		s.warnAt(pos, "stdin", "it is ignored, as the standard input of a FastCGI program is its socket")
	}
	l.addProgram(&g, name, env)
	for _, spec := range g.Specs {
		spec.FastCGI = g.Socket.URL
	}
	return g
}

// removeDuplicates keeps the first group of each name and, within a group, the last process of each name, as
// Supervisor does. It also drops groups that share the name of a broken group, because the broken group may
// have come first.
func (l *loader) removeDuplicates(groups []Group, broken []Broken) []Group {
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
		for _, spec := range g.SpecsToCheck() {
			if spec.AutoServerURL {
				spec.ServerURL = url
			}
		}
	}
}

func compareGroups(a, b Group) int {
	return cmp.Or(cmp.Compare(a.Priority, b.Priority), cmp.Compare(a.Name, b.Name))
}
