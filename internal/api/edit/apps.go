package edit

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/rpc"
)

// appFiles lists the files of the apps in use. Their programs are named APP:PROGRAM.
func (e *Editor) appFiles() (all []File) {
	for _, app := range e.Supervisor.Loaded().Save().Apps {
		entry := File{File: filepath.Join(app.Dir, config.AppFile), Problem: app.ReadError, Programs: []Program{}}
		for _, p := range appSections(app) {
			name := app.Name + ":" + config.ProgramOf(p.span.Name)
			entry.Programs = append(entry.Programs, Program{Name: name, Line: p.span.From + 1})
		}
		all = append(all, entry)
	}
	return all
}

// appSections returns the sections of an app's programs.
func appSections(app config.SavedApp) (sections []occurrence) {
	w, err := ini.ReadWritten(app.Text)
	if err != nil { // The daemon has loaded no program from such a file.
		return nil
	}
	for _, s := range w.Sections {
		if config.ProgramOf(s.Name) != "" {
			sections = append(sections, occurrence{written: w, span: s})
		}
	}
	return sections
}

// appSection returns the masked section of APP:PROGRAM. The name of the program suffices if only one of the caller's
// apps has it.
func (e *Editor) appSection(ctx context.Context, program string) (*Section, error) {
	s := &Section{Undo: []Past{}}
	var found []string
	for _, app := range e.Supervisor.Loaded().Save().Apps {
		for _, p := range appSections(app) {
			name := config.ProgramOf(p.span.Name)
			qualified := app.Name + ":" + name
			if program == qualified || program == name && caller.From(ctx).MayAccessAll(app.Name) {
				found = append(found, qualified)
				s.Parts = append(s.Parts, Part{File: config.AppFile, Line: p.span.From + 1, Text: p.maskedText()})
				s.Locked = fmt.Sprintf("The program belongs to version %d of the app %s. "+
					"Change %s in the app's folder, then run supervisorctl deploy.", app.Version, app.Name, config.AppFile)
			}
		}
	}
	found = slices.Compact(found)
	switch len(found) {
	case 0:
		return nil, rpc.NewFault(rpc.BadName, "no configuration file of up to 1 MB has the program "+program)
	case 1:
		return s, nil
	}
	return nil, rpc.NewFault(rpc.BadName, program+" is in several apps; use "+strings.Join(found, " or "))
}

// MaskLines returns the text of each line of a file, with possible secrets masked as in Editor.Section.
func MaskLines(w *ini.Written) (masked []string) {
	var last ini.Span // The lines before the first header belong to no section.
	for _, next := range w.Sections {
		masked = append(masked, maskSection(last.Name, w.Lines[last.From:next.From])...)
		last = next
	}
	return append(masked, maskSection(last.Name, w.Lines[last.From:])...)
}
