package supervisor

import (
	"bufio"
	"cmp"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

// offers holds the replicated programs that this node offers to run, and reports their changes to the scheduler.
type offers struct {
	scheduler ReplicaScheduler // scheduler may be nil.

	// mu guards the maps and keeps the reports in order. Its holder never waits.
	mu       sync.Mutex
	programs map[process.Namespec]process.ReplicatedProgram
	// reserved has the replicas that are being restarted in place, by program and then by process name.
	reserved map[process.Namespec]map[string]*reservedReplica
	// outdated lists the programs that are published with IsOutdated.
	outdated []process.Namespec
	// soleAccess lists the programs that are published with NeedsSoleAccess.
	soleAccess []process.Namespec
}

func newOffers(scheduler ReplicaScheduler) *offers {
	return &offers{
		scheduler: scheduler,
		programs:  map[process.Namespec]process.ReplicatedProgram{},
		reserved:  map[process.Namespec]map[string]*reservedReplica{},
	}
}

// ReplicatedPrograms returns the active programs that have replicas, sorted by group and name.
func (s *Supervisor) ReplicatedPrograms() []process.ReplicatedProgram {
	s.offers.mu.Lock()
	defer s.offers.mu.Unlock()
	return slices.SortedFunc(maps.Values(s.offers.programs), func(a, b process.ReplicatedProgram) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Program, b.Program))
	})
}

// SetOutdatedPrograms replaces the list of the replicated programs whose current version this node lacks. The Master
// starts no replicas of them here, and the jobs of apps begin no runs.
func (s *Supervisor) SetOutdatedPrograms(names []process.Namespec) {
	for _, name := range s.offers.setOutdated(names) {
		g := s.current.Load().named(name.Group)
		if g == nil {
			continue
		}
		for _, m := range g.procs {
			if m.spec.IsAppJob() && m.programName() == name {
				m.CheckSchedule()
			}
		}
	}
}

// setOutdated replaces the list of the outdated programs, and returns those of the old and the new list.
func (o *offers) setOutdated(names []process.Namespec) (affected []process.Namespec) {
	o.mu.Lock()
	defer o.mu.Unlock()
	affected = slices.Concat(o.outdated, names)
	o.outdated = names
	for _, name := range affected {
		if p, isOffered := o.programs[name]; isOffered {
			o.publish(p)
		}
	}
	return affected
}

// SetSoleAccess replaces the list of the programs of an app that are published with NeedsSoleAccess.
func (s *Supervisor) SetSoleAccess(app string, names []process.Namespec) {
	o := s.offers
	o.mu.Lock()
	defer o.mu.Unlock()
	o.soleAccess = slices.DeleteFunc(o.soleAccess, func(name process.Namespec) bool { return name.Group == app })
	o.soleAccess = append(o.soleAccess, names...)
	for name, p := range o.programs {
		if name.Group == app {
			o.publish(p)
		}
	}
}

// offerPrograms publishes the active templates and retired jobs of a group, and withdraws its other programs. The
// caller must hold mu.
func (s *Supervisor) offerPrograms(group string) {
	var retired []process.ReplicatedProgram
	var templates []*config.ReplicaTemplate
	g := s.current.Load().named(group)
	if g != nil {
		templates = g.config.Replicated
		retired = g.retiredOffers()
	}
	for _, program := range s.offers.programsOf(group) {
		isRetired := slices.ContainsFunc(retired, func(p process.ReplicatedProgram) bool { return p.Program == program })
		if findTemplate(templates, program) == nil && !isRetired {
			s.offers.withdraw(process.Namespec{Group: group, Process: program})
		}
	}
	for _, p := range retired {
		s.offers.set(p)
	}
	for _, t := range templates {
		p := process.ReplicatedProgram{
			Group:          group,
			Program:        t.Program,
			ReplicaOptions: t.ReplicaOptions,
			Web:            t.First.Web,
			Version:        t.Version,
			IsInSet:        s.IsInSet(group),
			ReadAt:         t.ReadAt,
			Spared:         g.sparedNames(t.Program),
			IsDisabled:     s.disabled[t.First.QualifiedProgram()],
			IsManualTask:   t.First.IsTask,
			HasNamesake:    slices.ContainsFunc(g.procs, func(m *proc) bool { return m.spec.Name == group && !m.isReplica() }),
		}
		for _, service := range t.First.Services {
			p.Services = append(p.Services, service.Name)
		}
		before := s.offers.get(p.Name())
		if p.HasAutoPort && before.HasAutoPort {
			p.BusyPorts = before.BusyPorts
		} else if p.HasAutoPort {
			p.BusyPorts = readBusyPorts()
		}
		s.offers.set(p)
		if before.IsRetired {
			g.resumeJob(t.Program)
		}
	}
}

// offerAllPrograms publishes the active templates of all groups. The caller must hold mu.
func (s *Supervisor) offerAllPrograms() {
	for _, g := range s.current.Load().added() {
		s.offerPrograms(g.config.Name)
	}
}

// followReadTimes gives the active templates the ReadAt of their equals in the loaded configuration. No update follows
// such a reread, but the Master must learn which node has read its files last. The caller must hold mu.
func (s *Supervisor) followReadTimes() {
	for _, g := range s.current.Load().added() {
		if len(g.config.Replicated) == 0 {
			continue
		}
		configured, _ := s.loaded.Load().Group(g.config.Name)
		next := *g
		next.config.Replicated = slices.Clone(g.config.Replicated)
		for i, active := range next.config.Replicated {
			if t := findTemplate(configured.Replicated, active.Program); t != nil && t.Equal(active) {
				next.config.Replicated[i] = t
			}
		}
		s.storeGroups(s.current.Load().replacing(&next))
		s.offerPrograms(g.config.Name)
	}
}

// programsOf returns the sorted names of the offered programs of a group.
func (o *offers) programsOf(group string) (programs []string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for name := range o.programs {
		if name.Group == group {
			programs = append(programs, name.Process)
		}
	}
	slices.Sort(programs)
	return programs
}

func (o *offers) get(program process.Namespec) process.ReplicatedProgram {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.programs[program]
}

func (o *offers) set(p process.ReplicatedProgram) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.publish(p)
}

// publish stores p with its reserved replicas, and reports it if it has changed. The caller must hold mu.
func (o *offers) publish(p process.ReplicatedProgram) {
	p.Replacing = slices.Sorted(maps.Keys(o.reserved[p.Name()]))
	p.IsOutdated = p.IsRetired || slices.Contains(o.outdated, p.Name())
	p.NeedsSoleAccess = slices.Contains(o.soleAccess, p.Name())
	before := o.programs[p.Name()]
	o.programs[p.Name()] = p
	if o.scheduler != nil && !p.Equal(&before) {
		o.scheduler.ProgramChanged(p)
	}
}

func (o *offers) withdraw(program process.Namespec) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.programs, program)
	if o.scheduler != nil {
		o.scheduler.ProgramRemoved(program)
	}
}

// hasMatch reports whether a dependency names an offered program, its group or one of its replicas.
func (o *offers) hasMatch(need process.Dependency) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	ofReplica, _, _ := process.ParseReplicaName(need.Name)
	for name, p := range o.programs {
		if need.Matches(p.QualifiedProgram(), name) || ofReplica == name.Group+":"+name.Process {
			return true
		}
	}
	return false
}

// readBusyPorts returns the sorted TCP ports in the range of port=auto that have a socket on this host.
func readBusyPorts() []int {
	busy := map[int]bool{}
	for _, path := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		file, err := os.Open(path)
		if err != nil {
			continue // A host without IPv6 has no second table.
		}
		for lines := bufio.NewScanner(file); lines.Scan(); {
			// A line begins like "0: 0100007F:3A98 00000000:0000", with the local address first.
			fields := strings.Fields(lines.Text())
			if len(fields) < 2 {
				continue
			}
			_, digits, _ := strings.Cut(fields[1], ":")
			port, err := strconv.ParseUint(digits, 16, 16)
			if err == nil && port >= process.FirstAutoPort && port <= process.LastAutoPort {
				busy[int(port)] = true
			}
		}
		file.Close()
	}
	return slices.Sorted(maps.Keys(busy))
}
