package lint

import (
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
)

// Typos returns the warnings about the unknown options and sections that have a correction, with that correction. Other
// unknown names may be meant for another tool that reads the same files.
func Typos(cfg *config.Config) []config.Problem {
	unknown := slices.DeleteFunc(slices.Clone(cfg.Warnings), func(w config.Problem) bool { return !mayBeTypo(w) })
	if len(unknown) == 0 {
		return nil
	}
	_, explained := Explain(cfg.Document(), cfg.Here, Machine{}, nil, unknown)
	return slices.DeleteFunc(explained, func(w config.Problem) bool { return slices.Contains(unknown, w) })
}

func mayBeTypo(w config.Problem) bool {
	isUnknown := w.Kind == ini.KindUnknownOption || w.Kind == ini.KindUnknownSection
	// The event listener supervisord-dependent-startup reads its options from the sections of programs.
	isForListener := strings.HasPrefix(w.Key, "dependent_startup")
	return isUnknown && !isForListener
}
