package configfiles

import (
	"bytes"
	"log/slog"
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/rules"
)

// LastValidRulesFile is the file in the state folder that stores a LastValidRules.
const LastValidRulesFile = "rules.json"

// LastValidRules holds the node's own rules files as they were when the rules last had no error. A daemon that finds an
// error at startup uses these copies. The files of sets need no copy, because they never change.
type LastValidRules struct {
	Files []RulesFileCopy `json:"files"`
	// AreSigned is true if the signatures of the files were verified.
	AreSigned bool `json:"signed,omitempty"`
}

// RulesFileCopy is the content of one rules file.
type RulesFileCopy struct {
	Path string `json:"path"`
	Text []byte `json:"text"`
}

func loadLastValid(folder *state.Folder) (stored LastValidRules) {
	// A missing file means that there are no copies. The folder itself logs a damaged file.
	_ = folder.Load(LastValidRulesFile, &stored)
	return stored
}

// texts returns the content of each file by its path.
func (r LastValidRules) texts() map[string][]byte {
	texts := map[string][]byte{}
	for _, file := range r.Files {
		texts[file.Path] = file.Text
	}
	return texts
}

// saveLastValid replaces the stored copies with the texts of the node's own files among paths. So a file that is no
// longer a rules file of the node loses its copy.
func (f *RulesFiles) saveLastValid(paths []string, texts map[string][]byte) {
	next := LastValidRules{AreSigned: f.Config.RequiresSignedRules()}
	for _, path := range f.withoutSets(paths) {
		if text, isKnown := texts[path]; isKnown {
			next.Files = append(next.Files, RulesFileCopy{Path: path, Text: text})
		}
	}
	if len(next.Files) == 0 {
		f.State.Discard(LastValidRulesFile)
		return
	}
	stored := loadLastValid(f.State)
	if stored.AreSigned != next.AreSigned || !maps.EqualFunc(stored.texts(), next.texts(), bytes.Equal) {
		f.State.Keep(LastValidRulesFile, next)
	}
}

// takeLastValid returns the stored copies of the files among paths, and deletes the other copies.
func (f *RulesFiles) takeLastValid(paths []string) map[string][]byte {
	stored := loadLastValid(f.State)
	copies := stored.texts()
	maps.DeleteFunc(copies, func(path string, _ []byte) bool {
		return !slices.Contains(paths, path) || f.Config.RequiresSignedRules() && !stored.AreSigned
	})
	f.saveLastValid(paths, copies)
	return copies
}

// useLastValid puts the copies of the node's own files in force, together with the rules of the sets. It reports
// whether that has yielded any rules. read reads the files of the sets.
func (f *RulesFiles) useLastValid(copies map[string][]byte, read ReadFunc) bool {
	own := f.withoutSets(f.Paths())
	paths := slices.DeleteFunc(slices.Clone(f.Paths()), func(path string) bool {
		_, hasCopy := copies[path]
		return !hasCopy && slices.Contains(own, path)
	})
	readCopy := func(path string) ([]byte, error) {
		if text, hasCopy := copies[path]; hasCopy {
			return text, nil
		}
		return read(path)
	}
	texts := map[string][]byte{}
	quiet := slog.New(slog.DiscardHandler) // The problems of the files on disk have been logged.
	set, _ := LoadRules(f.Config.Supvisors, paths, recordTexts(readCopy, texts), quiet)
	if set != nil {
		f.store(set, paths, texts, readCopy)
	}
	return set != nil
}

// areErrorsCovered reports whether each file with an error has a copy.
func areErrorsCovered(problems []rules.Problem, copies map[string][]byte) bool {
	return !slices.ContainsFunc(problems, func(p rules.Problem) bool {
		_, hasCopy := copies[p.File]
		return isError(p) && !hasCopy
	})
}

func isError(p rules.Problem) bool { return !p.Warning }
