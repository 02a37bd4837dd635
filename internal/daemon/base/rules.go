package base

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"log/slog"
	"os"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/rules"
)

// NoneManaged is what it means for a daemon that starts that its rules files are not applied.
const NoneManaged = "no application is managed"

// RulesFiles are the rules files of a node, as they were read last.
type RulesFiles struct {
	Cfg      *config.Config
	Log      *slog.Logger
	Note     func(Reader) Reader // has what is refused for its signature in the history
	Apply    func(*rules.Set)
	reading  sync.Mutex
	set      atomic.Pointer[rules.Set] // nil for none
	Texts    map[string][]byte         // that the set was made of
	paths    atomic.Pointer[[]string]  // that were read last, in order
	problems atomic.Pointer[[]rules.Problem]
}

// Set returns the rules that are in force, nil for none.
func (f *RulesFiles) Set() *rules.Set { return f.set.Load() }

// Problems returns what was wrong with the files.
func (f *RulesFiles) Problems() *[]rules.Problem { return f.problems.Load() }

// Paths returns the files that were read last, in order.
func (f *RulesFiles) Paths() []string { return *f.paths.Load() }

// find returns the files that there are now.
func (f *RulesFiles) find(own []string) []string {
	if !f.Cfg.Supervisord.Fleet {
		return own
	}
	return RulesPaths(own, KeptSets(f.Cfg, SettledFile))
}

// Begin reads the files for a daemon that starts. For one that goes on, read returns them as they were read before, and paths, unless nil, names them.
func (f *RulesFiles) Begin(paths []string, read Reader) (err error) {
	if paths == nil {
		paths = f.find(f.Cfg.Supvisors.RulesFiles)
	}
	if read == nil {
		if read, err = f.reader(); err != nil {
			return err
		}
	}
	set, texts := f.load(paths, read, NoneManaged)
	f.set.Store(set)
	f.Texts = texts
	return nil
}

// Reload looks for the files again, reads them and applies them. If they are wrong, those that were read before stay in force.
func (f *RulesFiles) Reload() error {
	f.reading.Lock()
	defer f.reading.Unlock()
	read, err := f.reader()
	if err != nil {
		return err
	}
	set, texts := f.load(f.find(f.Cfg.FindRulesFiles()), read, "the rules stay as they were")
	if slices.ContainsFunc(*f.Problems(), func(p rules.Problem) bool { return !p.Warning }) { // with strict_rules=false, too
		return errors.New("the rules files are not applied, see the log")
	}
	f.set.Store(set)
	f.Texts = texts
	f.Apply(set)
	return nil
}

// Changed returns the files that have another text than when they were read.
func (f *RulesFiles) Changed() (paths []string) {
	f.reading.Lock()
	defer f.reading.Unlock()
	for path, text := range f.Texts {
		if now, err := os.ReadFile(path); err != nil || !bytes.Equal(now, text) {
			paths = append(paths, path)
		}
	}
	slices.Sort(paths)
	return paths
}

// Sum returns what stands for the texts of the files that are in force: the same on nodes with the same rules. "" is for none.
func (f *RulesFiles) Sum() string {
	f.reading.Lock()
	defer f.reading.Unlock()
	if f.Set() == nil {
		return ""
	}
	all := fnv.New64a()
	for _, path := range f.Paths() {
		all.Write(f.Texts[path])
	}
	return fmt.Sprintf("%016x", all.Sum64())
}

// reader returns what reads the files as they are now.
func (f *RulesFiles) reader() (Reader, error) {
	read, err := RulesReader(f.Cfg)
	if read = f.Note(read); read == nil {
		read = os.ReadFile
	}
	return read, err
}

// load makes a set of the files, keeps what is wrong with them, and returns their texts too. The log says what is in force instead of wrong ones.
func (f *RulesFiles) load(paths []string, read Reader, instead string) (*rules.Set, map[string][]byte) {
	texts := map[string][]byte{}
	set, problems := LoadRules(f.Cfg.Supvisors, paths, func(path string) ([]byte, error) {
		data, err := read(path)
		if err == nil {
			texts[path] = data
		}
		return data, err
	}, f.Log, instead)
	f.problems.Store(&problems)
	f.paths.Store(&paths)
	return set, texts
}

// LoadRules reads the rules files and logs what is wrong with them; nil when there are none. As in Supvisors, one wrong file and none of
// them is applied: the node runs all the same, and the log says why and what is in force instead.
func LoadRules(o *config.Supvisors, paths []string, read Reader, logger *slog.Logger, instead string) (*rules.Set, []rules.Problem) {
	if len(paths) == 0 {
		return nil, nil
	}
	load := rules.LoadWith
	if !o.StrictRules {
		load = rules.LoadPartly
	}
	set, problems := load(paths, read)
	for _, p := range problems {
		level := slog.LevelError
		if p.Warning {
			level = slog.LevelWarn
		}
		p.Warning = false // the level says it
		logger.Log(context.Background(), level, p.String())
	}
	if set == nil {
		logger.Error("the rules files are not applied: " + instead)
	}
	return set, problems
}
