package rules

import "slices"

// finish runs the checks that span all files and returns the result. The Set is nil if an error makes it
// unusable.
func (l *loader) finish() (*Set, []Problem) {
	l.checkAliases()
	for _, m := range l.set.allModels {
		l.checkReference(m)
	}
	for _, a := range l.set.all {
		l.checkApplication(a)
	}
	if l.rejected || !l.allowPartial && slices.ContainsFunc(l.problems, func(p Problem) bool { return !p.Warning }) {
		return nil, l.problems
	}
	return l.set, l.problems
}

// checkAliases warns about an alias that refers to itself or to an earlier alias. Such a reference is not
// expanded.
func (l *loader) checkAliases() {
	for i, a := range l.set.aliases {
		for _, earlier := range l.set.aliases[:i+1] {
			if slices.Contains(a.names, earlier.name) {
				l.addWarning(a.element, "the alias %s is not expanded here: define it after the alias that uses it",
					earlier.name)
			}
		}
	}
}

func (l *loader) checkReference(p *program) {
	if p.reference != "" && l.set.models[p.reference] == nil {
		l.addWarning(p.element, "the model %s does not exist", p.reference)
	}
}

func (l *loader) checkApplication(a *application) {
	if a.name != "" {
		if warning := l.set.Application(a.name, Config).Warning; warning != "" {
			l.addWarning(a.element, "%s", warning)
		}
	}
	for _, p := range a.all {
		l.checkReference(p)
		chain := l.set.modelChain(p)
		if slices.ContainsFunc(chain, func(m *program) bool { return m.invalid }) && !a.invalid {
			a.invalid = l.isolateErrors("the application is not managed", func() {
				l.addError(p.element, "the model %s has errors", p.reference)
			})
		}
		if last := chain[len(chain)-1]; len(chain) == maxReferences && l.set.models[last.reference] != nil {
			l.addWarning(p.element, "the model %s is ignored: a chain of references can have at most %d models",
				last.reference,
				maxReferences-1)
		}
		if p.isUnreachable() {
			continue
		}
		_, changed := l.set.resolveProgram(Application{}, p, p.name == "")
		for _, text := range changed {
			l.addWarning(p.element, "%s", text)
		}
	}
}
