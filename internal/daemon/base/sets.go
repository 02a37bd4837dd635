package base

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config"
)

// The state folder has the files of a set in sets/NAME/NUMBER. Two files beside these folders hold a number each.
const (
	SetsFolder = "sets"
	// InUseFile names the set whose sections the daemon reads, and SettledFile the one whose rules it reads. They differ during a roll-out.
	InUseFile, SettledFile = "in-use", "settled"
)

// KeptSets returns, for each name, the set that one of the two files names. It reads nothing in a state folder that other users control.
func KeptSets(cfg *config.Config, file string) (sets []config.Set) {
	var state unix.Stat_t
	folder := filepath.Join(StateDir(cfg), SetsFolder)
	if unix.Stat(filepath.Dir(folder), &state) != nil || state.Mode&0o022 != 0 || int(state.Uid) != os.Geteuid() && int(state.Uid) != cfg.Supervisord.UID {
		return nil
	}
	names, _ := os.ReadDir(folder) // there may be none yet
	for _, name := range names {
		text, err := os.ReadFile(filepath.Join(folder, name.Name(), file))
		if number := strings.TrimSpace(string(text)); err == nil && number != "0" { // the reader of the set reports a number without a folder
			sets = append(sets, config.Set{Name: name.Name(), Dir: filepath.Join(folder, name.Name(), filepath.Base("/"+number))})
		}
	}
	return sets
}

// RulesPaths returns the rules files of a node: its own, then those of its sets.
func RulesPaths(own []string, sets []config.Set) []string {
	paths := slices.Clone(own)
	for _, set := range sets {
		more, _ := set.Files(config.RulesEnding) // the configuration warns of a set that cannot be read
		paths = append(paths, more...)
	}
	return paths
}

// LocalSite is the config.Site of this machine.
type LocalSite struct {
	Name string // the nick; "" has it looked up
}

// Nick implements config.Site.
func (s LocalSite) Nick(head *config.Config) string {
	if s.Name != "" {
		return s.Name
	}
	options, _ := ClusterOptions(context.Background(), head, nil, slog.New(slog.DiscardHandler)) // the start of the node reports the error
	return (&Cluster{Options: options}).Nick()
}

// Sets implements config.Site.
func (LocalSite) Sets(head *config.Config) []config.Set {
	return KeptSets(head, InUseFile)
}
