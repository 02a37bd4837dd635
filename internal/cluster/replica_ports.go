package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

const maxPort = 65535

// portRange is the ports from first up to, but not including, end.
type portRange struct{ first, end int }

// portsOf returns the ports that a program uses. A program without replicas keeps its first port.
func portsOf(o process.ReplicaOptions) portRange {
	if o.Port == 0 {
		return portRange{}
	}
	return portRange{first: o.Port, end: o.Port + o.CountPorts()}
}

func (r portRange) overlaps(other portRange) bool { return r.first < other.end && other.first < r.end }

func (r portRange) String() string {
	if r.end == r.first+1 {
		return fmt.Sprintf("port %d", r.first)
	}
	return fmt.Sprintf("ports %d to %d", r.first, r.end-1)
}

// needsPort reports whether the program has port=auto and no range yet.
func (l *layout) needsPort() bool { return l.options.HasAutoPort && l.options.Port == 0 }

// hasWrongPort reports whether a replica has a port outside its program's automatic range. That happens when a
// running program gets port=auto, or when both sides of a partition have chosen a range.
func (l *layout) hasWrongPort(r *replica) bool {
	h := r.holder()
	offer := l.offers[h.node]
	return l.options.HasAutoPort && !l.needsPort() && offer != nil && offer.HasAutoPort &&
		h.info.Replica.Port != l.options.Port+r.index
}

// mustYieldPorts reports whether the automatic range of a program overlaps an older automatic range on one of its
// nodes. That happens when each side of a partition has chosen a range for another program.
func (s *replicaScheduler) mustYieldPorts(l *layout) bool {
	own, ok := s.settings.current.Get(l.key(settings.Port))
	if !ok || !l.options.HasAutoPort {
		return false
	}
	for _, p := range s.programs {
		other, ok := s.settings.current.Get(p.key(settings.Port))
		if !ok || !own.IsLaterThan(other) {
			continue
		}
		for _, n := range l.nodes {
			offer := p.offers[n]
			if offer == nil || !offer.HasAutoPort {
				continue
			}
			ports := portsOf(process.ReplicaOptions{Port: numberOf(other), Count: s.highestCount(p, offer)})
			// The port of a spare does not count, because a program that gets a domain must not move any range.
			if ports.overlaps(portsOf(process.ReplicaOptions{Port: l.options.Port, Count: l.options.Count})) {
				return true
			}
		}
	}
	return false
}

// highestCount returns the larger of the count in an offer and the count that a user has set.
func (s *replicaScheduler) highestCount(p *program, offer *process.ReplicatedProgram) int {
	scale, _ := s.settings.current.Get(p.key(settings.Count))
	return max(offer.Count, numberOf(scale))
}

// allocatePorts stores a range of ports for a program with port=auto, and reports whether it has found one.
func (s *replicaScheduler) allocatePorts(l *layout) bool {
	first := s.findFreePorts(l)
	if first == 0 {
		return false
	}
	s.core.log(Info, "program %s gets the ports starting at %d", l.name, first)
	s.settings.write(caller.Caller{}, []settings.Record{{Key: l.key(settings.Port), Value: strconv.Itoa(first)}})
	return true
}

// findFreePorts returns the first port of a free range for a program, or 0. A program that gets its first range keeps
// the ports of its replicas. A new range lies in the middle of the largest gap, which leaves the most room for scaling
// both programs beside it.
func (s *replicaScheduler) findFreePorts(l *layout) int {
	for _, r := range l.replicas {
		if h := r.holder(); l.needsPort() && h != nil && h.info != nil && h.info.Replica.Port > r.index {
			return h.info.Replica.Port - r.index
		}
	}
	taken := s.takenPorts(l)
	taken = append(taken, portRange{first: process.LastAutoPort + 1, end: maxPort + 1})
	slices.SortFunc(taken, func(a, b portRange) int { return cmp.Compare(a.first, b.first) })
	var largest portRange
	next := process.FirstAutoPort
	for _, r := range taken {
		if r.first-next > largest.end-largest.first {
			largest = portRange{first: next, end: r.first}
		}
		next = max(next, r.end)
	}
	room := largest.end - largest.first - l.options.CountPorts()
	if room < 0 {
		return 0
	}
	return largest.first + room/2
}

// takenPorts returns the ports of all other programs, and those that are in use on the hosts of a program.
func (s *replicaScheduler) takenPorts(l *layout) []portRange {
	var taken []portRange
	for _, n := range l.nodes {
		for _, port := range l.offers[n].BusyPorts {
			taken = append(taken, portRange{first: port, end: port + 1})
		}
	}
	// The layouts of other programs may be missing or outdated, so the ranges come from the offers and settings.
	counts := map[settings.Key]int{}
	for _, p := range s.programs {
		for _, offer := range p.offers {
			options := offer.ReplicaOptions
			options.Count = s.highestCount(p, offer)
			count := options.CountPorts()
			counts[p.key(settings.Port)] = max(counts[p.key(settings.Port)], count)
			taken = append(taken, portsOf(process.ReplicaOptions{Port: offer.Port, Count: count}))
		}
	}
	for _, r := range s.settings.current.All() {
		if r.Kind == settings.Port && !r.IsRemoved {
			taken = append(taken, portsOf(process.ReplicaOptions{Port: numberOf(r), Count: counts[r.Key]}))
		}
	}
	return taken
}

// checkPorts returns an error if a program would run out of ports, or take ports of another program on one of its
// nodes, when the programs in counts get those counts.
func (s *replicaScheduler) checkPorts(l *layout, counts map[*program]int) error {
	portsAfter := func(l *layout) portRange {
		options := l.options
		if count, ok := counts[l.program]; ok {
			options.Count = count
		}
		return portsOf(options)
	}
	own := portsAfter(l)
	if own.end > maxPort+1 {
		return fault(BadParameters, "%s would need the %s: lower its port option or its replica count", l.name, own)
	}
	for _, p := range s.programs {
		if p == l.program || p.layout == nil || !own.overlaps(portsAfter(p.layout)) {
			continue
		}
		if slices.ContainsFunc(l.nodes, func(n *node) bool { return p.offers[n] != nil }) {
			return fault(BadParameters, "%s would need the %s, but %s has the %s: change the port of one of them",
				l.name, own, p.name, portsAfter(p.layout))
		}
	}
	return nil
}

// PortOverlap says that Port, the first port of Program, is also a port of Other.
type PortOverlap struct {
	Program, Other process.Namespec
	Port           int
}

// PortOverlaps returns the programs that share ports with another program on one of their nodes. Changes that are
// valid by themselves can lead to that, such as a scale on each side of a partition.
func (v *View) PortOverlaps() (found []PortOverlap) {
	programs := matching(v.Programs, func(p *ProgramView) bool { return p.Options.Port != 0 && !p.IsRollingOut })
	slices.SortStableFunc(programs, func(a, b *ProgramView) int { return cmp.Compare(a.Options.Port, b.Options.Port) })
	for i, lower := range programs {
		isOnSameNode := func(a Offer) bool {
			return slices.ContainsFunc(lower.Offers, func(b Offer) bool { return a.Identifier == b.Identifier })
		}
		for _, p := range programs[i+1:] {
			if !portsOf(lower.Options).overlaps(portsOf(p.Options)) {
				break
			}
			if slices.ContainsFunc(p.Offers, isOnSameNode) {
				found = append(found, PortOverlap{Program: p.Name, Other: lower.Name, Port: p.Options.Port})
			}
		}
	}
	return found
}
