package configfiles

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
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/rules"
)

// NoneManaged is the consequence that is logged if the rules files are invalid at startup.
const NoneManaged = "no application is managed"

// RulesFiles holds the node's rules files as they were last read. Set, Problems and Paths never block.
type RulesFiles struct {
	Config *config.Config
	Log    *slog.Logger
	// Hooks receives a note for each file that fails its signature check.
	Hooks *base.Hooks
	// Loader reads the programs that Reload compares the rules with. It needs the nick of the node, so it is set
	// after Open.
	Loader *Loader
	// Apply passes new rules to the cluster node.
	Apply func(*rules.Set)

	beforeApply []func(*rules.Set)
	// set is nil if no rules are in force.
	set      atomic.Pointer[rules.Set]
	paths    atomic.Pointer[[]string]
	problems atomic.Pointer[[]rules.Problem]

	// mu serializes reloads, and guards Texts and settled.
	mu sync.Mutex
	// Texts maps the path of each file to the content from which the current rules were parsed.
	Texts map[string][]byte
	// settled is nil unless the rules of an unfinished roll-out are in force.
	settled *settledRules
}

// BeforeApply registers a function that receives new rules before the cluster node does. It must be called before the
// daemon serves requests.
func (f *RulesFiles) BeforeApply(callback func(*rules.Set)) {
	f.beforeApply = append(f.beforeApply, callback)
}

func (f *RulesFiles) apply(set *rules.Set) {
	for _, callback := range f.beforeApply {
		callback(set)
	}
	f.Apply(set)
}

// settledRules are the rules that a node has without the set that is being rolled out.
type settledRules struct {
	set   *rules.Set
	paths []string
	texts map[string][]byte
}

// Set returns the rules that are in force, or nil if there are none.
func (f *RulesFiles) Set() *rules.Set { return f.set.Load() }

// Problems returns the errors and warnings from the last reading of the files.
func (f *RulesFiles) Problems() *[]rules.Problem { return f.problems.Load() }

// Paths returns the files that were read last, in order.
func (f *RulesFiles) Paths() []string { return *f.paths.Load() }

// find returns the node's own rules files, followed by those of the newest installed sets.
func (f *RulesFiles) find(own []string) []string {
	if !f.Config.Supervisord.Fleet {
		return own
	}
	return RulesPaths(own, newestSets(f.Config))
}

// loadSettled reads the rules of the last successful roll-outs. It returns nil if their files are the same as paths,
// which means that no roll-out is changing the rules.
func (f *RulesFiles) loadSettled(paths []string, read ReadFunc) *settledRules {
	if !f.Config.Supervisord.Fleet {
		return nil
	}
	folder := filepath.Join(statedir.Current(f.Config), SetsFolder) + "/"
	own := slices.DeleteFunc(slices.Clone(paths), func(path string) bool { return strings.HasPrefix(path, folder) })
	settled := &settledRules{paths: RulesPaths(own, InstalledSets(f.Config, SettledFile)), texts: map[string][]byte{}}
	if slices.Equal(settled.paths, paths) {
		return nil
	}
	quiet := slog.New(slog.DiscardHandler) // The problems of these files were logged when they were installed.
	settled.set, _ = LoadRules(f.Config.Supvisors, settled.paths, recordTexts(read, settled.texts), quiet, "")
	return settled
}

// store saves the parsed rules and the file contents. During a roll-out, it adds the settled rules as a fallback.
func (f *RulesFiles) store(set *rules.Set, texts map[string][]byte, read ReadFunc) {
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
	f.mu.Lock()
	defer f.mu.Unlock()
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
	f.apply(settled.set)
}

// HasProposed reports whether the rules of an unfinished roll-out are in force.
func (f *RulesFiles) HasProposed() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.settled != nil
}

// Open reads the rules files at startup. After an in-place upgrade, paths and read supply the files as the previous
// binary had read them; otherwise both are nil.
func (f *RulesFiles) Open(paths []string, read ReadFunc) (err error) {
	if paths == nil {
		paths = f.find(f.Config.Supvisors.RulesFiles)
	}
	if read == nil {
		read, err = f.reader()
		if err != nil {
			return err
		}
	}
	set, texts := f.load(paths, read, NoneManaged)
	f.store(set, texts, read)
	return nil
}

// Reload finds, reads and applies the rules files again. If they have errors, the previous rules stay in force.
func (f *RulesFiles) Reload() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	read, err := f.reader()
	if err != nil {
		return err
	}
	set, texts := f.load(f.find(f.Config.FindRulesFiles()), read, "the previous rules stay in effect")
	// A reload rejects files with errors even with strict_rules=false.
	if slices.ContainsFunc(*f.Problems(), func(p rules.Problem) bool { return !p.Warning }) {
		return errors.New("the rules files are not applied, see the log")
	}
	if conflicts := f.Loader.findReplicaConflicts(set); conflicts != nil {
		problems := slices.Concat(*f.Problems(), conflicts)
		f.problems.Store(&problems)
		for _, p := range conflicts {
			f.Log.Error(p.String())
		}
		return fmt.Errorf("the rules files are not applied: %s", conflicts[0])
	}
	f.store(set, texts, read)
	f.apply(f.Set())
	return nil
}

// Changed returns the paths of the files whose content has changed since they were read.
func (f *RulesFiles) Changed() (paths []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for path, text := range f.Texts {
		if now, err := os.ReadFile(path); err != nil || !bytes.Equal(now, text) {
			paths = append(paths, path)
		}
	}
	slices.Sort(paths)
	return paths
}

// Sum returns a hash of the rules files in force, so that nodes can compare their rules. It returns "" if no rules are
// in force.
func (f *RulesFiles) Sum() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.Set() == nil {
		return ""
	}
	all := fnv.New64a()
	for _, path := range f.Paths() {
		all.Write(f.Texts[path])
	}
	return fmt.Sprintf("%016x", all.Sum64())
}

// reader returns a function that reads the files from disk, and checks their signatures if that is required.
func (f *RulesFiles) reader() (ReadFunc, error) {
	read, err := RulesReader(f.Config)
	read = reportBadSignatures(f.Hooks, read)
	if read == nil {
		read = os.ReadFile
	}
	return read, err
}

// load parses the files, stores their paths and problems, and returns the rules and the file contents. If the files are
// invalid, the log message ends with consequence.
func (f *RulesFiles) load(paths []string, read ReadFunc, consequence string) (*rules.Set, map[string][]byte) {
	texts := map[string][]byte{}
	set, problems := LoadRules(f.Config.Supvisors, paths, recordTexts(read, texts), f.Log, consequence)
	f.problems.Store(&problems)
	f.paths.Store(&paths)
	return set, texts
}

// recordTexts returns a ReadFunc that also puts the content of each file into texts.
func recordTexts(read ReadFunc, texts map[string][]byte) ReadFunc {
	return func(path string) ([]byte, error) {
		data, err := read(path)
		if err == nil {
			texts[path] = data
		}
		return data, err
	}
}

// LoadRules parses the rules files and logs their problems. As in Supvisors, one invalid file rejects all files, unless
// strict_rules is false. The set is nil if there are no files or if they are rejected; in the latter case the log
// message ends with consequence.
func LoadRules(
	o *config.Supvisors, paths []string, read ReadFunc, logger *slog.Logger, consequence string,
) (*rules.Set, []rules.Problem) {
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
		p.Warning = false // The log level already marks a warning.
		logger.Log(context.Background(), level, p.String())
	}
	if set == nil {
		logger.Error("the rules files are not applied: " + consequence)
	}
	return set, problems
}
