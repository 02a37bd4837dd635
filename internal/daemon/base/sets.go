package base

import (
	"cmp"
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config"
)

// The state folder has the files of a set in sets/NAME/NUMBER. Pointer files beside these folders name one each.
const (
	SetsFolder = "sets"
	// InUseFile names the set whose sections the daemon reads.
	InUseFile = "in-use"
	// SettledFile names the last set with which all nodes were good. Its rules are the fallback during a roll-out.
	SettledFile = "settled"
	// ProposedFile exists only during a roll-out. It names the new set, whose rules are in force before any node
	// changes its programs. Earlier releases ignore the file.
	ProposedFile = "proposed"
)

// KeptSets returns, for each name, the set that a pointer file names. It reads nothing in a state folder that other users control.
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

// WithSet returns the sets, sorted by name, with set in place of the one of its name. It may modify the slice.
func WithSet(sets []config.Set, set config.Set) []config.Set {
	sets = append(slices.DeleteFunc(sets, func(other config.Set) bool { return other.Name == set.Name }), set)
	slices.SortFunc(sets, func(a, b config.Set) int { return cmp.Compare(a.Name, b.Name) })
	return sets
}

// newestSets returns, for each name, the set that is being rolled out, or else the set in use.
func newestSets(cfg *config.Config) []config.Set {
	sets := KeptSets(cfg, InUseFile)
	for _, proposed := range KeptSets(cfg, ProposedFile) {
		sets = WithSet(sets, proposed)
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
