package deploy

import (
	"maps"
	"path/filepath"
	"slices"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/config/lint"
)

// The daemon ignores an unknown option, so a misspelt "exclusive" or "replicas" would let a program run on every node.
// This file refuses such a typo in a set while it is new to the cluster.

// typo is an unknown option of a set that has a correction.
type typo struct {
	Section string `json:"section"`
	Key     string `json:"key"`
	Text    string `json:"text"`
	// IsInUse is true if the configuration of the node has the typo already, or the set in use has it for any node.
	IsInUse bool `json:"in_use,omitempty"`
}

func (t typo) describes(p config.Problem) bool { return t.Section == p.Section && t.Key == p.Key }

func (t typo) isIn(doc *ini.Document) bool {
	_, hasOption := doc.Lookup(t.Section, t.Key)
	return hasOption || t.Key == "" && doc.Has(t.Section)
}

// readSetInUse returns the sections of a set of cfg, including those for other nodes. It returns nil if cfg lacks the set.
func readSetInUse(cfg *config.Config, name string) *ini.Document {
	i := slices.IndexFunc(cfg.Sets, func(s config.Set) bool { return s.Name == name })
	if i < 0 {
		return nil
	}
	// Read errors are ignored, because another node may still report the typo as in use.
	paths, _ := cfg.Sets[i].ConfigFiles()
	doc, _ := ini.Loader{IsStored: true}.LoadFiles(paths)
	return doc
}

// findTypos returns the typos of a set. before and after are the configurations without and with that set.
func findTypos(set config.Set, before, after *config.Config) (typos []typo) {
	known := lint.Typos(before)
	used := readSetInUse(before, set.Name)
	for _, p := range lint.Typos(after) {
		if filepath.Dir(p.Pos.File) != set.Dir {
			continue
		}
		p.Pos.File = filepath.Base(p.Pos.File)
		found := typo{Section: p.Section, Key: p.Key, Text: p.Reveal().String()} // The text has names, but no value.
		found.IsInUse = slices.ContainsFunc(known, found.describes) || used != nil && found.isIn(used)
		typos = append(typos, found)
	}
	return typos
}

// refuseNewTypos adds an error for each typo that no node has yet, and a warning for the others. Like
// refuseNewUnplacedJobs, it refuses nothing in a rollback.
func (t *draftOrder) refuseNewTypos(c clusterStatus) {
	inUse := map[[2]string]bool{}
	for _, found := range t.preflights {
		for _, typo := range found.Typos {
			if typo.IsInUse {
				inUse[[2]string{typo.Section, typo.Key}] = true
			}
		}
	}
	isRollback := c.retains(t.Subject, t.To.Sum)
	for _, node := range slices.Sorted(maps.Keys(t.preflights)) {
		for _, typo := range t.preflights[node].Typos {
			if isRollback || inUse[[2]string{typo.Section, typo.Key}] {
				t.warnings.add(node, typo.Text)
			} else {
				t.errors.add(node, typo.Text)
			}
		}
	}
}
