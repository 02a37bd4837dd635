package base

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
)

// The state folder has the files of a set in sets/NAME/NUMBER. Two files beside these folders hold a number each.
const (
	SetsFolder = "sets"
	// InUseFile names the set whose sections the daemon reads, and SettledFile the one whose rules it reads. They differ during a roll-out.
	InUseFile, SettledFile = "in-use", "settled"
)

// KeptSets returns, for each name in a state folder, the set that one of the two files names.
func KeptSets(state, file string) (sets []config.Set, err error) {
	names, err := os.ReadDir(filepath.Join(state, SetsFolder))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, name := range names {
		dir := filepath.Join(state, SetsFolder, name.Name())
		text, err := os.ReadFile(filepath.Join(dir, file))
		if errors.Is(err, fs.ErrNotExist) || !name.IsDir() {
			continue
		}
		number, bad := strconv.Atoi(strings.TrimSpace(string(text)))
		if err != nil || bad != nil {
			return nil, &fs.PathError{Op: "read the number of the set in", Path: filepath.Join(dir, file), Err: errors.Join(err, bad)}
		}
		if number > 0 {
			sets = append(sets, config.Set{Name: name.Name(), Dir: filepath.Join(dir, strconv.Itoa(number))})
		}
	}
	return sets, err
}

// RulesPaths returns the rules files of a node: its own, then those of its sets.
func RulesPaths(own []string, sets []config.Set) (paths []string, err error) {
	paths = append(paths, own...)
	for _, set := range sets {
		more, err := set.Files(config.RulesEnding)
		if err != nil {
			return nil, err
		}
		paths = append(paths, more...)
	}
	return paths, nil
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
func (LocalSite) Sets(head *config.Config) ([]config.Set, error) {
	return KeptSets(StateDir(head), InUseFile)
}
