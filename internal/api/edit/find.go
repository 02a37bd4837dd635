package edit

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
)

func (e *Editor) mainFile() string {
	cfg := e.Supervisor.Loaded()
	return filepath.Join(cfg.Here, filepath.Base(cfg.Path))
}

// loadFromDisk parses the current configuration files. If they have errors, it returns the configuration that
// the daemon has loaded.
func (e *Editor) loadFromDisk() *config.Config {
	if cfg, err := config.LoadDraft(e.mainFile(), e.Flags, nil); err == nil {
		return cfg
	}
	return e.Supervisor.Loaded()
}

// source is the path of a configuration file and the name of the configuration set that installed it. set is ""
// for a local file.
type source struct{ path, set string }

// sources returns the main file, the files that its include patterns currently match, and the files of the
// configuration sets.
func (e *Editor) sources() (all []source) {
	seen := map[string]bool{}
	add := func(set string, paths ...string) {
		for _, path := range paths {
			if !seen[path] {
				all = append(all, source{path: path, set: set})
				seen[path] = true
			}
		}
	}
	cfg := e.Supervisor.Loaded()
	add("", e.mainFile())
	for _, pattern := range cfg.IncludePatterns() {
		add("", ini.Glob(pattern)...)
	}
	// After an in-place upgrade, the loaded configuration lacks the list of sets, so it is read from disk.
	if cfg.Supervisord.Fleet && len(cfg.Sets) == 0 {
		cfg = e.loadFromDisk()
	}
	for _, set := range cfg.Sets {
		// The error is ignored here, because Editor.Check reports a set that cannot be read.
		paths, _ := set.ConfigFiles()
		add(set.Name, paths...)
	}
	return all
}

// occurrence is one occurrence of a program's section in a configuration file.
type occurrence struct {
	file
	set     string
	written *ini.Written
	span    ini.Span
	// isForOtherNodes is true if the section's nodes option excludes this node.
	isForOtherNodes bool
}

func (p occurrence) appliesLocally() bool { return !p.isForOtherNodes }

func (p occurrence) hasNodesOption() bool {
	return slices.ContainsFunc(p.written.Lines[p.span.From:p.span.To],
		func(l ini.Line) bool { return l.Key == ini.NodesKey })
}

func (p occurrence) contains(pos ini.Position) bool {
	return pos.File == p.path && p.span.From < pos.Line && pos.Line <= p.span.To
}

func readWritten(path string) (file, *ini.Written, error) {
	f, err := readFile(path)
	if err != nil {
		return f, nil, err
	}
	w, err := ini.ReadWritten(f.data)
	return f, w, err
}

// findSections returns the sections of a program that apply to this node. If there are none, it returns the
// sections for other nodes. It skips unreadable files, which Editor.Files reports.
func (e *Editor) findSections(program string) (sections []occurrence) {
	for _, from := range e.sources() {
		if f, w, err := readWritten(from.path); err == nil {
			for _, s := range w.Sections {
				if program != "" && config.ProgramOf(s.Name) == program {
					sections = append(sections, occurrence{file: f, set: from.set, written: w, span: s})
				}
			}
		}
	}
	if !slices.ContainsFunc(sections, occurrence.hasNodesOption) {
		return sections
	}
	doc := e.loadFromDisk().Document()
	for i, p := range sections {
		nodes, _ := doc.Lookup(p.span.Name, ini.NodesKey)
		sections[i].isForOtherNodes = p.hasNodesOption() && !p.contains(doc.Header(p.span.Name)) &&
			!p.contains(nodes.Pos)
	}
	if !slices.ContainsFunc(sections, occurrence.appliesLocally) {
		return sections
	}
	return slices.DeleteFunc(sections, func(p occurrence) bool { return p.isForOtherNodes })
}

// ownedBySet returns a message if one of the sections belongs to a configuration set, and "" otherwise.
func ownedBySet(sections []occurrence) string {
	for _, p := range sections {
		if p.set != "" {
			return fmt.Sprintf("The program belongs to the set %s. Change %s in the folder of that set, then run supervisorctl apply --set %[1]s FOLDER.",
				p.set, filepath.Base(p.path))
		}
	}
	return ""
}

// sectionLockReason returns the reason why a program with these sections cannot be edited, or "" if it can.
func sectionLockReason(sections []occurrence) string {
	switch {
	case len(sections) == 1:
		return sections[0].lockReason()
	case sections[0].isForOtherNodes:
		return "The program has several sections, and all are for other nodes. Edit them on the host."
	}
	return "The program has several sections. Join them on the host to edit it here."
}
