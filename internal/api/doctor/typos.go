package doctor

import (
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/config/lint"
)

// Typos reports the unknown options and sections for which "supvisors check" has a correction. Other unknown names may
// be meant for another tool that reads the same files.
func Typos(cfg *config.Config, sets SetsFolder) (found []Problem) {
	unknown := slices.DeleteFunc(slices.Clone(cfg.Warnings), func(w config.Problem) bool { return !mayBeTypo(w) })
	if len(unknown) == 0 {
		return nil
	}
	_, explained := lint.Explain(cfg.Document(), cfg.Here, lint.Machine{}, nil, unknown)
	for _, w := range explained {
		if hasCorrection := !slices.Contains(unknown, w); !hasCorrection {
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

// mayBeTypo selects the warnings about unknown names. It leaves out the files of apps, whose deploy prints them.
func mayBeTypo(w config.Problem) bool {
	isUnknown := w.Kind == ini.KindUnknownOption || w.Kind == ini.KindUnknownSection
	// The event listener supervisord-dependent-startup reads its options from the sections of programs.
	isForListener := strings.HasPrefix(w.Key, "dependent_startup")
	return isUnknown && !isForListener && appOfFile(w.Pos.File) == ""
}
