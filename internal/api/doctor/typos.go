package doctor

import (
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/lint"
)

// Typos reports the unknown options and sections for which "supvisors check" has a correction. It leaves out the files
// of apps, whose deploy prints them.
func Typos(cfg *config.Config, sets SetsFolder) (found []Problem) {
	for _, w := range lint.Typos(cfg) {
		if appOfFile(w.Pos.File) != "" {
			continue
		}
		hint := "the daemon ignores it; correct the file, and supervisorctl plan shows what that changes"
		if set := sets.setOf(w.Pos.File); set != "" {
			hint = "the daemon ignores it; correct the file, then run " + applyCommand(set)
		}
		found = append(found, Problem{
			Severity: Warning,
			Check:    Typo,
			Problem:  sets.restoreNames(w.Reveal().String()), // The text has names, but no value.
			Hint:     hint,
			Instance: w.Section + " " + w.Key,
		})
	}
	return found
}
