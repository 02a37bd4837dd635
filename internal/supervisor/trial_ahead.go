package supervisor

import (
	"slices"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

// BeforeUpdate makes Readers.Update call f before it touches any process. f may call the other methods of the trial.
func (t *Trial) BeforeUpdate(f func()) { t.beforeUpdate = f }

// UpdateAhead is like Update, but adds or replaces only the wanted processes, and never a replica of an active group.
// If a wanted process is in a new group, that group is added with all its ordinary processes. Its replicas are added
// only if a wanted process depends on them. Any other new group that a wanted process depends on is added as a whole.
func (t *Trial) UpdateAhead(wanted func(process.Namespec) bool) {
	loaded, active := t.s.Loaded(), t.s.current.Load()
	var ahead []*process.Spec
	for _, g := range loaded.Groups {
		for _, spec := range withoutReplicas(g.Specs) {
			if wanted(spec.Namespec()) {
				ahead = append(ahead, spec)
			}
		}
	}
	partial := &config.Config{}
	for _, g := range loaded.Groups {
		own := slices.DeleteFunc(slices.Clone(ahead), func(spec *process.Spec) bool { return spec.Group != g.Name })
		switch now := active.named(g.Name); {
		case now != nil && len(own) > 0:
			partial.Groups = append(partial.Groups, withSpecs(now.config, own))
		case now == nil && len(own) > 0 && !isNeededBy(onlyReplicas(g), ahead):
			g.Specs, g.Replicated = withoutReplicas(g.Specs), nil
			partial.Groups = append(partial.Groups, g)
		case now == nil && isNeededBy(g, ahead):
			partial.Groups = append(partial.Groups, g)
		}
	}
	t.updatePartly(partial, func(name string) bool {
		return slices.ContainsFunc(partial.Groups, func(g config.Group) bool { return g.Name == name })
	})
}

// RemoveAhead is like Update, but only removes the wanted processes. If the first replica of a program is wanted, it
// removes the whole program, whatever SkipSurplus says. wanted must treat all replicas of a program alike.
func (t *Trial) RemoveAhead(wanted func(*process.Spec) bool) {
	isWanted := func(template *config.ReplicaTemplate) bool { return wanted(template.First) }
	partial, changes := &config.Config{}, map[string]bool{}
	for _, active := range t.s.current.Load().byPriority() {
		g := active.config
		if !slices.ContainsFunc(g.Specs, wanted) && !slices.ContainsFunc(g.Replicated, isWanted) {
			continue
		}
		changes[g.Name] = true
		g.Specs = slices.DeleteFunc(slices.Clone(g.Specs), wanted)
		g.Replicated = slices.DeleteFunc(slices.Clone(g.Replicated), isWanted)
		if len(g.Specs) > 0 || len(g.Replicated) > 0 {
			partial.Groups = append(partial.Groups, g)
		}
	}
	isSurplus := t.isSurplus
	t.isSurplus = nil
	defer func() { t.isSurplus = isSurplus }()
	t.updatePartly(partial, func(name string) bool { return changes[name] })
}

// RestoreAhead undoes RemoveAhead. It is like Update, but only adds the wanted processes and replicated programs.
func (t *Trial) RestoreAhead(wanted func(*process.Spec) bool) {
	active := t.s.current.Load()
	partial, changes := &config.Config{}, map[string]bool{}
	for _, g := range t.s.Loaded().Groups {
		g.Specs = slices.DeleteFunc(withoutReplicas(g.Specs), func(spec *process.Spec) bool { return !wanted(spec) })
		g.Replicated = slices.DeleteFunc(slices.Clone(g.Replicated), func(template *config.ReplicaTemplate) bool {
			return !wanted(template.First) || active.template(template.Name()) != nil
		})
		if len(g.Specs) == 0 && len(g.Replicated) == 0 {
			continue
		}
		if now := active.named(g.Name); now != nil {
			templates := slices.Concat(now.config.Replicated, g.Replicated)
			g = withSpecs(now.config, g.Specs)
			g.Replicated = templates
		}
		changes[g.Name] = true
		partial.Groups = append(partial.Groups, g)
	}
	t.updatePartly(partial, func(name string) bool { return changes[name] })
}

// updatePartly updates the wanted groups to partial, a configuration that has only some of the changes of the loaded
// one.
func (t *Trial) updatePartly(partial *config.Config, wanted func(group string) bool) {
	spares := t.spares
	t.spares = nil // The spares belong to the update of the replicas.
	defer func() { t.spares = spares }()
	t.updateTo(newLoadedConfig(partial), wanted)
}

// onlyReplicas returns a copy of a group without its other processes.
func onlyReplicas(g config.Group) config.Group {
	g.Specs = slices.DeleteFunc(slices.Clone(g.Specs), func(spec *process.Spec) bool { return !isReplica(spec) })
	return g
}

// withSpecs returns a copy of a group to which specs are added. They replace the processes of the same names.
func withSpecs(g config.Group, specs []*process.Spec) config.Group {
	g.Specs = slices.Clone(g.Specs)
	for _, spec := range specs {
		if i := slices.IndexFunc(g.Specs, func(old *process.Spec) bool { return old.Name == spec.Name }); i >= 0 {
			g.Specs[i] = spec
		} else {
			g.Specs = append(g.Specs, spec)
		}
	}
	return g
}

// isNeededBy reports whether one of the processes in users depends on a process of the group.
func isNeededBy(g config.Group, users []*process.Spec) bool {
	for _, user := range users {
		for _, need := range user.Dependencies {
			if slices.ContainsFunc(g.Specs, func(spec *process.Spec) bool { return meetsDependency(spec, need) }) {
				return true
			}
		}
	}
	return false
}
