package base

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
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
	settled  *settledRules // nil unless the rules of a roll-out are in force; guarded by reading
}

// settledRules are the rules that a node has without the set that is being rolled out.
type settledRules struct {
	set   *rules.Set
	paths []string
	texts map[string][]byte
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
	return RulesPaths(own, newestSets(f.Cfg))
}

// loadSettled reads the rules of the settled sets. It returns nil if paths, the files of the newest sets, are the same.
func (f *RulesFiles) loadSettled(paths []string, read Reader) *settledRules {
	if !f.Cfg.Supervisord.Fleet {
		return nil
	}
	folder := filepath.Join(StateDir(f.Cfg), SetsFolder) + "/"
	own := slices.DeleteFunc(slices.Clone(paths), func(path string) bool { return strings.HasPrefix(path, folder) })
	settled := &settledRules{paths: RulesPaths(own, KeptSets(f.Cfg, SettledFile)), texts: map[string][]byte{}}
	if slices.Equal(settled.paths, paths) {
		return nil
	}
	quiet := slog.New(slog.DiscardHandler) // The log has had the problems of these files since they came.
	settled.set, _ = LoadRules(f.Cfg.Supvisors, settled.paths, recordTexts(read, settled.texts), quiet, "")
	return settled
}

// store keeps the rules that were made of texts. During a roll-out, it adds the settled rules as their fallback.
func (f *RulesFiles) store(set *rules.Set, texts map[string][]byte, read Reader) {
	f.settled = f.loadSettled(f.Paths(), read)
	if f.settled != nil {
		set = set.WithFallback(f.settled.set)
		maps.Copy(texts, f.settled.texts)
	}
	f.set.Store(set)
	f.Texts = texts
}

// DropProposed puts the settled rules back in force after a roll-out was withdrawn. Unlike Reload it reads no file, so
// it cannot fail. It does nothing if only settled rules are in force.
func (f *RulesFiles) DropProposed() {
	f.reading.Lock()
	defer f.reading.Unlock()
	settled := f.settled
	if settled == nil {
		return
	}
	problems := slices.DeleteFunc(slices.Clone(*f.Problems()), func(p rules.Problem) bool {
		return slices.Contains(f.Paths(), p.File) && !slices.Contains(settled.paths, p.File)
	})
	f.settled, f.Texts = nil, settled.texts
	f.set.Store(settled.set)
	f.paths.Store(&settled.paths)
	f.problems.Store(&problems)
	f.Apply(settled.set)
}

// HasProposed reports whether the rules of a set that is not settled are in force.
func (f *RulesFiles) HasProposed() bool {
	f.reading.Lock()
	defer f.reading.Unlock()
	return f.settled != nil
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
	f.store(set, texts, read)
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
	f.store(set, texts, read)
	f.Apply(f.Set())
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
	set, problems := LoadRules(f.Cfg.Supvisors, paths, recordTexts(read, texts), f.Log, instead)
	f.problems.Store(&problems)
	f.paths.Store(&paths)
	return set, texts
}

// recordTexts returns a Reader that also puts the content of each file into texts.
func recordTexts(read Reader, texts map[string][]byte) Reader {
	return func(path string) ([]byte, error) {
		data, err := read(path)
		if err == nil {
			texts[path] = data
		}
		return data, err
	}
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
