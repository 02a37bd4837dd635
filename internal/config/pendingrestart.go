package config

import (
	"slices"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// PendingRestart returns a problem for each changed option that takes effect only after the daemon restarts.
// The positions refer to the new configuration.
func PendingRestart(running, fresh *Config) (all []Problem) {
	old, now := running.Document(), fresh.Document()
	live := map[string]bool{}
	for _, k := range sectionTypes {
		live[SectionKind(k.header)] = k.isReloadable
	}
	known := KnownOptions()
	sections := append(old.Sections(), now.Sections()...)
	slices.Sort(sections)
	for _, section := range slices.Compact(sections) {
		kind := SectionKind(section)
		if live[kind] {
			continue
		}
		for _, key := range known[kind] {
			// Programs receive a changed environment with "supervisorctl update", without a restart of the
			// daemon.
			if section == "supervisord" && key == "environment" {
				continue
			}
			before, had := old.Lookup(section, key)
			after, has := now.Lookup(section, key)
			if before.Text == after.Text && had == has {
				continue
			}
			if after.Pos == (ini.Position{}) {
				after.Pos = now.Header(section)
			}
			all = append(all, Problem{
				Pos:     after.Pos,
				Section: section,
				Key:     key,
				Text:    "the change takes effect after a restart of the daemon",
			})
		}
	}
	return all
}
