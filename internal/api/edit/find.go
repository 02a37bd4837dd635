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

// onDisk returns the configuration as the files have it now. If they have errors, it returns the loaded one.
func (e *Editor) onDisk() *config.Config {
	if cfg, err := config.LoadDraft(e.mainFile(), e.Flags, nil); err == nil {
		return cfg
	}
	return e.Supervisor.Loaded()
}

// source is a file of the configuration. set is "" for a file of the node.
type source struct{ path, set string }

// sources returns the main file, the files that its patterns match now, and then the files of the sets.
func (e *Editor) sources() (all []source) {
	seen := map[string]bool{}
	add := func(set string, paths ...string) {
		for _, path := range paths {
			if !seen[path] {
				all = append(all, source{path, set})
				seen[path] = true
			}
		}
	}
	cfg := e.Supervisor.Loaded()
	add("", e.mainFile())
	for _, pattern := range cfg.IncludePatterns() {
		add("", ini.Glob(pattern)...)
	}
	if cfg.Supervisord.Fleet && len(cfg.Sets) == 0 { // an upgrade in place does not hand the list over
		cfg = e.onDisk()
	}
	for _, set := range cfg.Sets {
		paths, _ := set.ConfigFiles() // Check reports a set that cannot be read
		add(set.Name, paths...)
	}
	return all
}

// place is a section in its file.
type place struct {
	file
	set       string
	written   *ini.Written
	span      ini.Span
	elsewhere bool // its option nodes leaves this node out
}

func (p place) isHere() bool { return !p.elsewhere }

func (p place) isLimited() bool {
	return slices.ContainsFunc(p.written.Lines[p.span.From:p.span.To],
		func(l ini.Line) bool { return l.Key == ini.NodesKey })
}

func (p place) contains(pos ini.Position) bool {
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

// find returns the sections that a program has on this node. Without any, it returns those for other nodes. It skips files that it cannot read; Files
// reports them.
func (e *Editor) find(program string) (places []place) {
	for _, from := range e.sources() {
		if f, w, err := readWritten(from.path); err == nil {
			for _, s := range w.Sections {
				if program != "" && config.ProgramOf(s.Name) == program {
					places = append(places, place{file: f, set: from.set, written: w, span: s})
				}
			}
		}
	}
	if !slices.ContainsFunc(places, place.isLimited) {
		return places
	}
	doc := e.onDisk().Document()
	for i, p := range places {
		nodes, _ := doc.Lookup(p.span.Name, ini.NodesKey)
		places[i].elsewhere = p.isLimited() && !p.contains(doc.Header(p.span.Name)) && !p.contains(nodes.Pos)
	}
	if !slices.ContainsFunc(places, place.isHere) {
		return places
	}
	return slices.DeleteFunc(places, func(p place) bool { return p.elsewhere })
}

// ownedBySet says which set has one of the sections, "" if none has.
func ownedBySet(places []place) string {
	for _, p := range places {
		if p.set != "" {
			return fmt.Sprintf("The program belongs to the set %s. Change %s in the folder of that set, then run supervisorctl apply --set %[1]s FOLDER.",
				p.set, filepath.Base(p.path))
		}
	}
	return ""
}

// locked returns why the section in these places cannot be changed, "" if it can.
func locked(places []place) string {
	switch {
	case len(places) == 1:
		return places[0].locked()
	case places[0].elsewhere:
		return "The program has several sections, and all are for other nodes. Edit them on the host."
	}
	return "The program has several sections. Join them on the host to edit it here."
}
