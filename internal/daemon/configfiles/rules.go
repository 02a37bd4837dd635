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
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/rules"
)

// RulesNotApplied begins the message for rules files that an error has rejected.
const RulesNotApplied = "the rules files are not applied"

// NoneManaged is the consequence that is logged if the rules files are invalid at startup, and no other rules remain.
const NoneManaged = "no application is managed"

// rulesSource says how a daemon has dealt with the errors that its rules files had at startup.
type rulesSource int32

const (
	fromFiles    rulesSource = iota // The files had no errors, or a reload has succeeded since.
	fromCopies                      // The last valid rules stand in for every file with an error.
	withoutRules                    // The rules of a file or of an application are missing.
)

// RulesFiles holds the node's rules files as they were last read. Set, Problems and Paths never block.
type RulesFiles struct {
	Config *config.Config
	Log    *slog.Logger
	// State stores the last valid rules.
	State *state.Folder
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
	// source holds a rulesSource.
	source atomic.Int32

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

// UsesLastValid reports whether the daemon has found errors at startup, and uses its last valid rules instead.
func (f *RulesFiles) UsesLastValid() bool { return rulesSource(f.source.Load()) == fromCopies }

// LacksValidRules reports whether the daemon has found errors at startup, and no earlier rules make up for them. The
// other nodes may then manage applications that Set does not.
func (f *RulesFiles) LacksValidRules() bool { return rulesSource(f.source.Load()) == withoutRules }

// withoutSets returns the node's own files among paths.
func (f *RulesFiles) withoutSets(paths []string) []string {
	folder := filepath.Join(statedir.Current(f.Config), SetsFolder) + "/"
	return slices.DeleteFunc(slices.Clone(paths), func(path string) bool { return strings.HasPrefix(path, folder) })
}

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
	own := f.withoutSets(paths)
	settled := &settledRules{paths: RulesPaths(own, InstalledSets(f.Config, SettledFile)), texts: map[string][]byte{}}
	if slices.Equal(settled.paths, paths) {
		return nil
	}
	quiet := slog.New(slog.DiscardHandler) // The problems of these files were logged when they were installed.
	settled.set, _ = LoadRules(f.Config.Supvisors, settled.paths, recordTexts(read, settled.texts), quiet)
	return settled
}

// store saves the rules that were parsed from paths, and the file contents. During a roll-out, it adds the settled rules
// as a fallback.
func (f *RulesFiles) store(set *rules.Set, paths []string, texts map[string][]byte, read ReadFunc) {
	f.settled = f.loadSettled(paths, read)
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

// Open reads the rules files at startup. If an error rejects them, the last valid rules stay in force. After an in-place
// upgrade, paths and read supply the files as the previous binary had read them; otherwise both are nil.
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
	set, texts := f.load(paths, read)
	f.store(set, paths, texts, read)
	if !slices.ContainsFunc(*f.Problems(), isError) {
		f.saveLastValid(paths, texts)
		return nil
	}
	copies := f.takeLastValid(paths)
	f.source.Store(int32(withoutRules))
	switch {
	case set != nil: // With strict_rules=false, the rules of the other applications apply.
	case !f.useLastValid(copies, read):
		f.Log.Error(RulesNotApplied + ": " + NoneManaged)
	default:
		f.Log.Error(RulesNotApplied + ": the last valid rules stay in effect")
		if areErrorsCovered(*f.Problems(), copies) {
			f.source.Store(int32(fromCopies))
		}
	}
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
	paths := f.find(f.Config.FindRulesFiles())
	set, texts := f.load(paths, read)
	// A reload rejects files with errors even with strict_rules=false.
	if slices.ContainsFunc(*f.Problems(), isError) {
		f.Log.Error(RulesNotApplied + ": the previous rules stay in effect")
		return errors.New(RulesNotApplied + ", see the log")
	}
	if conflicts := f.Loader.findReplicaConflicts(set); conflicts != nil {
		problems := slices.Concat(*f.Problems(), conflicts)
		f.problems.Store(&problems)
		for _, p := range conflicts {
			f.Log.Error(p.String())
		}
		return fmt.Errorf("%s: %s", RulesNotApplied, conflicts[0])
	}
	f.store(set, paths, texts, read)
	f.saveLastValid(paths, texts)
	f.source.Store(int32(fromFiles))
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

// load parses the files, stores their paths and problems, and returns the rules and the file contents.
func (f *RulesFiles) load(paths []string, read ReadFunc) (*rules.Set, map[string][]byte) {
	texts := map[string][]byte{}
	set, problems := LoadRules(f.Config.Supvisors, paths, recordTexts(read, texts), f.Log)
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
// strict_rules is false. The set is nil if there are no files or if they are rejected.
func LoadRules(o *config.Supvisors, paths []string, read ReadFunc, logger *slog.Logger) (*rules.Set, []rules.Problem) {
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
	return set, problems
}
