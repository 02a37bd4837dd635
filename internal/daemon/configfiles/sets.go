package configfiles

import (
	"cmp"
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
)

// A set is a numbered version of a group of configuration files, stored in sets/NAME/NUMBER in the state folder. Each
// pointer file in sets/NAME contains the number of one version.
const (
	SetsFolder = "sets"
	// InUseFile points to the version whose configuration sections the daemon reads.
	InUseFile = "in-use"
	// SettledFile points to the last version that succeeded on all nodes. Its rules are the fallback during a roll-out.
	SettledFile = "settled"
	// ProposedFile exists only during a roll-out. It names the new set, whose rules are in force before any node
	// changes its programs. Earlier releases ignore the file.
	ProposedFile = "proposed"
	// ReplacedSuffix marks the folder of a version whose number was reused for other files. That can happen after a
	// network partition, or when a node has state from an earlier cluster.
	ReplacedSuffix = ".replaced"
)

// InstalledSets returns, for each set name, the version that the given pointer file selects, and marks those that
// are damaged. It returns nil if other users could write to the state folder.
func InstalledSets(cfg *config.Config, file string) []config.Set {
	sets := readPointers(cfg, SetsFolder, file)
	if len(sets) > 0 {
		records := readSetRecords(statedir.Current(cfg))
		for i, set := range sets {
			sets[i].IsDamaged = records.isDamaged(set)
		}
	}
	return sets
}

// readPointers returns the name and the selected folder of each set or app in a folder of the state.
func readPointers(cfg *config.Config, parent, file string) (sets []config.Set) {
	var stat unix.Stat_t
	folder := filepath.Join(statedir.Current(cfg), parent)
	if unix.Stat(filepath.Dir(folder), &stat) != nil {
		return nil
	}
	hasTrustedOwner := int(stat.Uid) == os.Geteuid() || int(stat.Uid) == cfg.Supervisord.UID
	if stat.Mode&0o022 != 0 || !hasTrustedOwner {
		return nil
	}
	names, _ := os.ReadDir(folder) // The folder may not exist yet.
	for _, name := range names {
		text, err := os.ReadFile(filepath.Join(folder, name.Name(), file))
		if number := strings.TrimSpace(string(text)); err == nil && number != "0" {
			// If the folder is missing, reading the set reports that later.
			dir := filepath.Join(folder, name.Name(), filepath.Base("/"+number))
			sets = append(sets, config.Set{Name: name.Name(), Dir: dir})
		}
	}
	return sets
}

// WithSet adds set to sets, replacing any set of the same name, and sorts the result by name. It may modify the slice.
func WithSet(sets []config.Set, set config.Set) []config.Set {
	sets = append(slices.DeleteFunc(sets, func(other config.Set) bool { return other.Name == set.Name }), set)
	slices.SortFunc(sets, func(a, b config.Set) int { return cmp.Compare(a.Name, b.Name) })
	return sets
}

// newestSets returns, for each name, the set that is being rolled out, or else the set in use.
func newestSets(cfg *config.Config) []config.Set {
	sets := InstalledSets(cfg, InUseFile)
	for _, proposed := range InstalledSets(cfg, ProposedFile) {
		sets = WithSet(sets, proposed)
	}
	return sets
}

// RulesPaths returns the node's own rules files, followed by the rules files of the sets.
func RulesPaths(own []string, sets []config.Set) []string {
	paths := slices.Clone(own)
	for _, set := range sets {
		more, _ := set.Files(config.RulesEnding) // Loading the configuration warns of an unreadable set.
		paths = append(paths, more...)
	}
	return paths
}

// LocalSite is the config.Site of this machine.
type LocalSite struct {
	// Name is the nick of the node. If it is empty, Nick derives it from the configuration.
	Name string
}

// Nick implements config.Site.
func (s LocalSite) Nick(head *config.Config) string {
	if s.Name != "" {
		return s.Name
	}
	// An error is ignored here, because the node reports it when it starts.
	options, _ := ClusterOptions(context.Background(), head, nil, slog.New(slog.DiscardHandler))
	return LocalNick(options)
}

// Sets implements config.Site. A node that is removed for good uses no set until it joins again.
func (LocalSite) Sets(head *config.Config) []config.Set {
	if head.Supvisors != nil && head.Supvisors.Identity && certs.HasFinalRemoval(statedir.Current(head)) {
		return nil
	}
	return InstalledSets(head, InUseFile)
}
