package config

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
)

// StickyMode is the value of an app's option sticky. A sticky app runs only on the node that has its data.
type StickyMode string

// These are the values of the option sticky.
const (
	StickyAuto   StickyMode = "auto"
	StickyAlways StickyMode = "true"
	StickyNever  StickyMode = "false"
)

func parseStickyMode(text string) (StickyMode, error) {
	if strings.EqualFold(text, string(StickyAuto)) {
		return StickyAuto, nil
	}
	switch isSticky, err := ini.Bool(text); {
	case err != nil:
		return "", fmt.Errorf("%s is not a valid value: write true, false or auto", ini.Repr(text))
	case isSticky:
		return StickyAlways, nil
	}
	return StickyNever, nil
}

// WrittenFilesKey is the name of the option whose value is a WrittenFilesMode.
const WrittenFilesKey = "written_files"

// WrittenFilesMode says what a command does if it would leave behind a written file that is no database.
type WrittenFilesMode string

// These are the values of the option written_files.
const (
	WarnOfWritten WrittenFilesMode = "warn"
	RefuseWritten WrittenFilesMode = "refuse"
)

func parseWrittenFilesMode(text string) (WrittenFilesMode, error) {
	if mode := WrittenFilesMode(strings.ToLower(text)); mode == WarnOfWritten || mode == RefuseWritten {
		return mode, nil
	}
	return "", fmt.Errorf("%s is not a valid value: write warn or refuse", ini.Repr(text))
}

// DefaultSnapshots and MaxSnapshots are the default and the limit of the option snapshots.
const DefaultSnapshots, MaxSnapshots = 2, 100

// minCopyPeriod is the lowest value of the option copy_every. Each copy pauses the app.
const minCopyPeriod = 10 * time.Second

func parseCopyPeriod(text string) (time.Duration, error) {
	if text == "" || text == "0" { // An overlay turns the copies off in this way.
		return 0, nil
	}
	period, err := process.ParseSeconds(text)
	if err != nil {
		return 0, fmt.Errorf("%s is not a duration: write a period such as 90s, 10m, 1h or 1d", ini.Repr(text))
	}
	if period < minCopyPeriod {
		return 0, fmt.Errorf("%s is less than %v: write a period such as 1h", ini.Repr(text), minCopyPeriod)
	}
	return period, nil
}

// A StateDirectory is an item of the option state_directory of an app's program.
type StateDirectory struct {
	Name string
	// UID is the program's user, or -1 for the daemon's.
	UID int
}

// addProgramData fills in StateDirectories from the app's groups, and sets IsSpread if a program has several replicas.
func (a *App) addProgramData(groups []Group) {
	for _, g := range groups {
		for _, t := range g.Replicated {
			a.IsSpread = a.IsSpread || t.Count > 1 || t.IsOnAllNodes
		}
		if g.Kind == EventListener { // Listeners run on all of the app's nodes.
			continue
		}
		for _, spec := range g.SpecsToCheck() {
			for _, name := range spec.Protection.State {
				a.addStateDirectory(StateDirectory{Name: name, UID: spec.UID})
			}
		}
	}
}

// addStateDirectory keeps only the outer one of two nested folders.
func (a *App) addStateDirectory(added StateDirectory) {
	overlaps := func(d StateDirectory) bool { return pathsOverlap(d.Name, added.Name) }
	if i := slices.IndexFunc(a.StateDirectories, overlaps); i < 0 || len(a.StateDirectories[i].Name) > len(added.Name) {
		a.StateDirectories = append(slices.DeleteFunc(a.StateDirectories, overlaps), added)
	}
}

// OverlapsState reports whether a state_directory is one of StateDirectories, lies in one, or contains one.
func (a *App) OverlapsState(folder string) bool {
	return slices.ContainsFunc(a.StateDirectories, func(d StateDirectory) bool { return pathsOverlap(d.Name, folder) })
}

// MayBecomeSticky reports whether a SQLite database makes the app sticky, as far as its file decides that.
func (a *App) MayBecomeSticky() bool { return a.Sticky == StickyAuto && !a.IsSpread }

// SticksToFiles is like MayBecomeSticky, but reports whether any written file in the app's data or HOME suffices.
func (a *App) SticksToFiles() bool { return a.MayBecomeSticky() && a.WrittenFiles == RefuseWritten }

// HasDataFolders reports whether the app has a shared path or a state directory.
func (a *App) HasDataFolders() bool { return len(a.Shared) > 0 || len(a.StateDirectories) > 0 }
