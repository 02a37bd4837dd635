package deploy

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rules"
)

// autostartedProgram is a program of a managed application that a node starts by itself.
type autostartedProgram struct {
	Application string `json:"application"`
	Program     string `json:"program"`
}

// findAutostarted returns the autostarted programs whose section or whose rules are in a set.
func findAutostarted(set config.Set, cfg *config.Config, next *rules.Set) (found []autostartedProgram) {
	for _, spec := range configfiles.ManagedAutostarts(cfg, next) {
		section := cfg.ProgramSection(spec.Program)
		rule := next.Explain(spec.Group, spec.Name, rules.Config).Application
		if filepath.Dir(section.File) == set.Dir || filepath.Dir(rule.File) == set.Dir {
			found = append(found, autostartedProgram{Application: spec.Group, Program: spec.Program})
		}
	}
	return found
}

// autostartWarnings returns a warning for each managed program that several nodes would start by themselves.
func autostartWarnings(preflights map[string]preflightResult) (warnings []string) {
	nodes := map[autostartedProgram][]string{}
	for _, node := range slices.Sorted(maps.Keys(preflights)) {
		for _, p := range preflights[node].Autostarted {
			nodes[p] = append(nodes[p], node)
		}
	}
	byName := func(a, b autostartedProgram) int {
		return cmp.Or(cmp.Compare(a.Application, b.Application), cmp.Compare(a.Program, b.Program))
	}
	for _, p := range slices.SortedFunc(maps.Keys(nodes), byName) {
		if len(nodes[p]) > 1 {
			warnings = append(warnings,
				fmt.Sprintf("%s: the cluster manages %s, but each of these daemons also starts "+
					"the program %s when it starts: add autostart=false", strings.Join(nodes[p], ", "), p.Application,
					p.Program))
		}
	}
	return warnings
}

// markStopped marks the plan steps of stopped processes that the roll-out will not start. planned must have the
// same order as the first entries of found.Steps.
func (s *sets) markStopped(planned []supervisor.Planned, found *preflightResult) {
	present := map[process.Namespec]supervisor.Process{}
	for _, p := range s.local.Supervisor.Processes() {
		present[p.Info.Namespec()] = p
	}
	for i, step := range planned {
		p, exists := present[step.Namespec] // A step for a whole replicated program has no process.
		if !exists || step.Action != supervisor.ChangeAction || p.Info.State != process.Stopped || p.Spec.Schedule != "" {
			continue
		}
		gainsAutostart := step.Starts && !s.local.Supervisor.Autostarts(p.Spec)
		found.Steps[i].StaysStopped = !gainsAutostart && !s.clusterMayStart(step.Namespec, found.Rules)
	}
}

// clusterMayStart reports whether the cluster might start a process that is stopped on this node. That is the
// case if another node has started the process, or if the rules of its application change.
func (s *sets) clusterMayStart(ns process.Namespec, changes []ruleChange) bool {
	if slices.ContainsFunc(changes, func(c ruleChange) bool { return c.Application == ns.Group }) {
		return true
	}
	if !s.peers.isManagedBy(s.peers.rulesInForce(), ns.Group) {
		return false
	}
	p := s.peers.view().Process(ns)
	return p != nil && p.State != process.Stopped
}
