package config

import (
	"slices"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// Waiting returns the options that have changed since the daemon started and need a restart to take effect, with the positions of the new values.
func Waiting(running, fresh *Config) (all []Problem) {
	old, now := running.Document(), fresh.Document()
	live := map[string]bool{}
	for _, k := range kinds {
		live[SectionKind(k.header)] = k.live
	}
	known := KnownOptions()
	for _, section := range slices.Compact(slices.Sorted(slices.Values(append(old.Sections(), now.Sections()...)))) {
		kind := SectionKind(section)
		if live[kind] {
			continue
		}
		for _, key := range known[kind] {
			if section == "supervisord" && key == "environment" { // programs get it by an update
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
				Text:    "it holds after a restart of the daemon",
			})
		}
	}
	return all
}
