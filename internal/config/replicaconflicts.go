package config

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
)

// checkReplicaNames rejects a group in which another program has a process with the name of a program with replicas,
// or with a name that one of those replicas gets at any count.
func (l *loader) checkReplicaNames(g *Group) {
	for _, t := range g.Replicated {
		check := func(program, name string) {
			if program != t.Program && (name == t.Program || t.HasReplica(name)) {
				section, _ := l.findMemberSection(g.Name, program) // The group has already read this section.
				l.fail(t.Problem(fmt.Sprintf("the replicas need the name %s:%s, which [%s] at %s uses too: "+
					"rename one of the two programs", g.Name, name, section, l.doc.Header(section))))
			}
		}
		for _, spec := range g.Specs {
			check(spec.Program, spec.Name)
		}
		for _, other := range g.Replicated {
			check(other.Program, other.Program)
		}
	}
}

// checkReplicaPorts reports programs whose ranges of ports overlap. Both programs get the error, because either may
// be wrong.
func (l *loader) checkReplicaPorts(groups []Group, invalid groupProblems) {
	all := slices.DeleteFunc(templatesOf(groups), func(t *ReplicaTemplate) bool {
		return t.Port == 0 || configuredCount(t.ReplicaOptions) == 0
	})
	slices.SortStableFunc(all, func(a, b *ReplicaTemplate) int { return cmp.Compare(a.Port, b.Port) })
	report := func(t, other *ReplicaTemplate) {
		text := fmt.Sprintf("the ports of %s (%s) overlap those of %s (%s) at %s: choose another port, or port=auto",
			t.Name(), t.portRange(), other.Name(), other.portRange(), l.templates[other].optionPos("port"))
		if t.AllowsSpare() || other.AllowsSpare() {
			text += ". A program with a domain needs one more port, for its spare replica"
		}
		invalid.add(t.First.Group, l.templates[t].problemAt("port", text))
	}
	var highest *ReplicaTemplate // highest is the earlier program whose range ends last.
	for _, t := range all {
		if highest != nil && t.Port <= highest.lastPort() {
			report(t, highest)
			report(highest, t)
		}
		if highest == nil || t.lastPort() > highest.lastPort() {
			highest = t
		}
	}
}

func (t *ReplicaTemplate) lastPort() int { return t.Port + t.CountPorts() - 1 }

func (t *ReplicaTemplate) portRange() string {
	if t.lastPort() == t.Port {
		return strconv.Itoa(t.Port)
	}
	return fmt.Sprintf("%d to %d", t.Port, t.lastPort())
}

// findExclusiveWithoutVoters returns an error for each program that needs leases in a cluster that cannot grant any.
// A node without peers is its own voter, and a cluster with cluster_identity chooses its voters itself.
func (l *loader) findExclusiveWithoutVoters(c *Config) groupProblems {
	cluster := c.Supvisors
	if cluster == nil || len(cluster.CoreIdentifiers) > 0 || len(cluster.Instances) > 0 || cluster.Identity ||
		cluster.MulticastGroup == "" && len(cluster.Join) == 0 {
		return nil
	}
	invalid := groupProblems{}
	for _, t := range c.ReplicaTemplates() {
		if !t.IsExclusive {
			continue
		}
		key, subject := "exclusive", "an exclusive replica"
		if t.IsJob {
			key, subject = replicasKey, "a job with replicas=1"
		}
		invalid.add(t.First.Group, l.templates[t].problemAt(key, subject+" needs voters for its lease, which join "+
			"and multicast_group do not define: name three nodes in core_identifiers of ["+supvisorsSection+"]"))
	}
	return invalid
}

// problemAt returns a problem that is located at an option of the section.
func (s *section) problemAt(key, text string) Problem {
	pos := s.optionPos(key)
	return Problem{Pos: pos, Section: s.definingSection(key, pos), Key: key, Text: text}
}
