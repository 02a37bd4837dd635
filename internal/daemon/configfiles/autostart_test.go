package configfiles

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/rules"
)

// loadWithSet loads a node whose only set has the given sections.
func loadWithSet(t *testing.T, dir, own, sections string) *config.Config {
	t.Helper()
	writeFile(t, dir, "s.conf", rulesNode+own)
	writeFile(t, dir, "state/sets/main/1/a.conf", sections)
	writeFile(t, dir, "state/sets/main/in-use", "1\n")
	cfg, err := Load(config.Load, filepath.Join(dir, "s.conf"), config.Flags{})
	if err != nil {
		t.Fatal(err)
	}
	return cfg
}

// restoreAsInUpgrade returns the configuration as the next binary gets it.
func restoreAsInUpgrade(t *testing.T, cfg *config.Config) *config.Config {
	t.Helper()
	data, err := json.Marshal(cfg.Save())
	if err != nil {
		t.Fatal(err)
	}
	var saved config.Saved
	if err := json.Unmarshal(data, &saved); err != nil {
		t.Fatal(err)
	}
	restored, err := config.Restore(saved, cfg.Path, config.Flags{})
	if err != nil {
		t.Fatal(err)
	}
	return restored
}

const plainDB = "[program:db]\ncommand=/bin/cat\n"

func TestAutostarts(t *testing.T) {
	const sequence = "<start_sequence>1</start_sequence>"
	for _, c := range []struct {
		name, own, included, set string
		application, program     string
		want                     bool
	}{
		{"omitted in a set", "", "", plainDB, sequence, sequence, false},
		{"written in a set", "", "", plainDB + "autostart=true\n", sequence, sequence, true},
		{"inherited from the set", "", "", "[program-default]\nautostart=true\n" + plainDB, sequence, sequence, true},
		{"inherited from the node", "[program-default]\nautostart=true\n", "", plainDB, sequence, sequence, true},
		{"omitted in the main file", plainDB, "", "", sequence, sequence, true},
		{"omitted in an included file", "", plainDB, "", sequence, sequence, true},
		{"no sequence for the program", "", "", plainDB, sequence, "", true},
		{"no sequence for the application", "", "", plainDB, "", sequence, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			writeFile(t, dir, "conf.d/a.conf", c.included)
			cfg := loadWithSet(t, dir, c.own+"[include]\nfiles=conf.d/*.conf\n", c.set)
			set, problems := rules.Parse("rules.xml", []byte(`<root><application name="db">`+c.application+
				`<programs><program name="db">`+c.program+`</program></programs></application></root>`))
			if set == nil {
				t.Fatal(problems)
			}
			for i, cfg := range []*config.Config{cfg, restoreAsInUpgrade(t, cfg)} {
				spec := cfg.Groups[0].Specs[0]
				if got := Autostarts(cfg, set, spec); got != c.want {
					t.Errorf("after %d upgrades, Autostarts is %t, want %t", i, got, c.want)
				}
				if isReported := ManagedAutostarts(cfg, set) != nil; isReported != c.want {
					t.Errorf("after %d upgrades, the program is reported: %t, want %t", i, isReported, c.want)
				}
				if !Autostarts(cfg, nil, spec) {
					t.Errorf("after %d upgrades, the program does not autostart without rules", i)
				}
			}
		})
	}
}

func TestDefaultOfAutostartChangesNoSection(t *testing.T) {
	dir := t.TempDir()
	omitted := loadWithSet(t, dir, "", plainDB)
	written := loadWithSet(t, dir, "", plainDB+"autostart=true\n")
	if changed := config.Diff(omitted, written).Changed; changed != nil {
		t.Errorf("autostart=true changes the groups %v", changed)
	}
	if !slices.Equal(config.HashGroup(omitted.Groups[0]), config.HashGroup(written.Groups[0])) {
		t.Error("autostart=true changes the hash of the group")
	}
}
