package doctor

import (
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// Protection tells of options of a process that this system refuses, or enforces only in part.
func Protection(spec *process.Spec) (found []Problem) {
	name := spec.Namespec().String()
	for _, option := range spec.Protection.Options() {
		if why := sandbox.ThisSystem().Refusal(option); why != "" {
			found = append(found, Problem{Severity: Warning, Check: Protected, Name: name, Problem: name + " cannot start with " + option, Cure: why})
		} else if weak := sandbox.ThisSystem().Weakness(option); weak != "" {
			found = append(found, Problem{Severity: Warning, Check: Protected, Name: name, Problem: option + " of " + name + " is incomplete: " + weak, Cure: "use a later kernel"})
		}
	}
	return found
}
