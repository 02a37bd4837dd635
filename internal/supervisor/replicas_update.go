package supervisor

import (
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

// A configured group has specs for the number of replicas in its file. Comparisons and updates substitute the
// replicas that this node holds. The Master may add and remove replicas at any time, also during an update.

// keepsReplicas reports whether the replicas of one template can be replaced in place by those of the next. Otherwise
// they are removed, because the Master has to choose new names, nodes or ports. Either template may be nil.
func keepsReplicas(active, next *config.ReplicaTemplate) bool {
	return active != nil && next != nil && active.IsOnAllNodes == next.IsOnAllNodes && active.IsJob == next.IsJob &&
		(active.HasAutoPort || !next.HasAutoPort)
}

// withoutReplicas returns the specs that are not replicas.
func withoutReplicas(specs []*process.Spec) []*process.Spec {
	return slices.DeleteFunc(slices.Clone(specs), isReplica)
}

// withReplicasLast returns the specs in the order that withHeldReplicas uses.
func withReplicasLast(specs []*process.Spec) []*process.Spec {
	sorted := withoutReplicas(specs)
	for _, spec := range specs {
		if isReplica(spec) {
			sorted = append(sorted, spec)
		}
	}
	return sorted
}

// withHeldReplicas returns a configured group in which the successors of the replicas of g follow the other processes.
// g may be nil. successors caches the new specs for further calls with the same configuration.
func withHeldReplicas(cfg config.Group, g *group, successors map[*proc]*process.Spec) (config.Group, error) {
	return withSuccessors(cfg, replicasWithSuccessor(cfg, g), successors)
}

// replicasWithSuccessor returns the replicas of g that the node still holds after an update to cfg. g may be nil.
func replicasWithSuccessor(cfg config.Group, g *group) (replicas []*proc) {
	if len(cfg.Replicated) == 0 || g == nil {
		return nil
	}
	for _, m := range g.procs {
		next := findTemplate(cfg.Replicated, m.spec.Program)
		hasSuccessor := keepsReplicas(findTemplate(g.config.Replicated, m.spec.Program), next)
		if m.spec.IsAppJob() || m.isRetired.Load() { // A retired job or task has no active template.
			hasSuccessor = m.fitsTemplate(next)
		}
		if hasSuccessor && !m.isLeaving.Load() {
			replicas = append(replicas, m)
		}
	}
	return replicas
}

// withSuccessors is like withHeldReplicas, but takes the result of replicasWithSuccessor instead of a group. It builds
// each spec that is not yet in successors, which costs about as much as reading a section. The first call for a
// configuration should therefore be made without holding mu.
func withSuccessors(cfg config.Group, replicas []*proc, successors map[*proc]*process.Spec) (config.Group, error) {
	if len(cfg.Replicated) == 0 {
		return cfg, nil
	}
	cfg.Specs = withoutReplicas(cfg.Specs)
	for _, m := range replicas {
		if successors[m] == nil {
			next, port := findTemplate(cfg.Replicated, m.spec.Program), 0
			if next.HasAutoPort {
				port = m.spec.Replica.Port
			}
			spec, err := next.Spec(m.spec.Index, port)
			if err != nil {
				return cfg, fmt.Errorf("update %s: %w", m.namespec(), err)
			}
			successors[m] = spec
		}
		cfg.Specs = append(cfg.Specs, successors[m])
	}
	return cfg, nil
}

// followReplicas derives the target of the update from the replicas that the node holds now.
func (u *update) followReplicas() error {
	g := u.current.Load().named(u.name)
	if u.configured == nil || !u.hasReplicas {
		return nil
	}
	target, err := withHeldReplicas(*u.configured, g, u.successors)
	if err != nil {
		return err
	}
	u.target = &target
	if g != nil {
		// A group is recreated only for another socket or listener pool, since it would lose its replicas.
		active := g.config
		active.Kind = target.Kind
		u.unchanged, u.recreate = config.Unchanged(active, target)
		u.keepSurvivors(g)
		for _, m := range g.procs {
			// Even a return to the process's own version has to end a retirement or a sparing.
			if m.isRetired.Load() || m.needsReplacement() {
				delete(u.unchanged, m.spec.Name)
			}
		}
	}
	return nil
}

// template returns the new template of a program, or nil.
func (u *update) template(program string) *config.ReplicaTemplate {
	if u.configured == nil {
		return nil
	}
	return findTemplate(u.configured.Replicated, program)
}

// isDroppingReplicas reports whether an update in progress removes all replicas of an active template. The caller must
// hold mu.
func (s *Supervisor) isDroppingReplicas(group string, active *config.ReplicaTemplate) bool {
	for u := range s.updates {
		if u.name == group && !keepsReplicas(active, u.template(active.Program)) {
			return true
		}
	}
	return false
}

// lateReplicas returns the names of the replicas that are still outdated at the end of an update, because the Master
// added them just before the new templates became active.
func (u *update) lateReplicas() ([]string, error) {
	if !u.hasReplicas || u.recreate {
		return nil, nil
	}
	if err := u.followReplicas(); err != nil {
		return nil, err
	}
	var names []string
	for _, spec := range u.target.Specs {
		if isReplica(spec) && !u.unchanged[spec.Name] && !slices.Contains(u.spared, spec.Name) {
			names = append(names, spec.Name)
		}
	}
	return names, nil
}

// convertedProgram returns the program of a process if the update makes it gain replicas or drop all of them, and ""
// otherwise. The processes of such a program are replaced together, so that its two forms never run side by side.
func (u *update) convertedProgram(name string) string {
	if !u.hasReplicas {
		return ""
	}
	set := u.current.Load()
	spec := u.spec(name)
	if m, err := set.find(process.Namespec{Group: u.name, Process: name}); err == nil {
		spec = m.spec
	}
	if spec == nil {
		return ""
	}
	active, next := set.template(process.Namespec{Group: u.name, Process: spec.Program}), u.template(spec.Program)
	if active == nil && next == nil || keepsReplicas(active, next) {
		return ""
	}
	return spec.Program
}

// templatesAfter returns the templates that are active once the processes in old have left g. A converted program
// keeps its previous form while it has processes of that form.
func (u *update) templatesAfter(g *group, old []*proc) (templates []*config.ReplicaTemplate) {
	isOld := map[*proc]bool{}
	for _, m := range old {
		isOld[m] = true
	}
	remaining := map[string]int{}
	for _, m := range g.procs {
		// A job that has been passed on already has its new form.
		isPassedOn := m.spec.KeepsRunInDeploy() && u.unchanged[m.spec.Name]
		if !isOld[m] && !m.isRetired.Load() && !isPassedOn {
			remaining[m.spec.Program]++
		}
	}
	for _, next := range u.target.Replicated {
		if remaining[next.Program] == 0 || keepsReplicas(findTemplate(g.config.Replicated, next.Program), next) {
			templates = append(templates, next)
		}
	}
	for _, active := range g.config.Replicated {
		if remaining[active.Program] > 0 && findTemplate(templates, active.Program) == nil {
			templates = append(templates, active)
		}
	}
	return templates
}
