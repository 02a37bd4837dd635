package systemd

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

// Units collects the units of an import, which are translated together.
type Units struct {
	*draft.Translation
	units  []*unit
	unitAt map[string]*unit  // by absolute path and name
	graphs map[string]*graph // by their folder with the highest precedence
}

// NewUnits returns an empty set that adds its programs to t.
func NewUnits(t *draft.Translation) *Units {
	return &Units{Translation: t, unitAt: map[string]*unit{}, graphs: map[string]*graph{}}
}

// Add reads a unit with its drop-ins.
func (t *Units) Add(path string) error {
	_, err := t.loadUnit(path)
	return err
}

// Translate adds a program for each service. It runs after all files are read, because units refer to each other.
func (t *Units) Translate() error {
	if err := t.loadPartners(); err != nil {
		return err
	}
	for _, u := range t.units {
		switch {
		case u.settings == nil:
			t.leaveOutUnit(u, "the unit is empty or masked, so no program is created. Remove it from the import")
		case u.isTemplate() && len(u.graph.startedInstances(u.name)) > 0:
			u.settings.Judge(draft.Same, "the instances of the template use it")
		case u.isTemplate():
			t.leaveOutUnit(u, fmt.Sprintf("a template unit needs an instance name. Import %sNAME%s with that name "+
				"as NAME; the file need not exist",
				u.stem(), u.kind()))
		case u.kind() == ".service":
			t.translateService(u)
		}
	}
	for _, u := range t.units {
		if u.kind() != ".service" && u.settings != nil && !u.isTemplate() {
			t.translateTrigger(u)
		}
	}
	for _, u := range t.units {
		if !u.isTemplate() {
			t.addDependencies(u)
		}
		for _, s := range u.settings {
			if s.Result == draft.Unjudged && isUnitDefault(s) {
				s.Keep("the default")
			}
		}
		u.settings.JudgeRest(unitVerdicts)
	}
	return nil
}

// leaveOutUnit explains with one note why a unit has no effect. The report still has a row for each of its settings.
func (t *Units) leaveOutUnit(u *unit, reason string) {
	whole := &draft.Setting{File: u.path, Line: 1, Name: "unit", Value: u.name}
	whole.LeaveOut("%s", reason)
	t.Settings = append(t.Settings, whole)
	for _, s := range u.settings {
		s.LeaveOut("%s", reason)
		s.Covered = true
	}
}

// translateTrigger adds a timer or a socket to the program of its service.
func (t *Units) translateTrigger(u *unit) {
	name := u.triggered()
	switch target := t.findUnit(u, name); {
	case u.section("Socket").Last("Accept").IsTrue():
		t.leaveOutUnit(u, "the daemon does not start a process for each connection. Keep this socket under systemd")
	case target == nil || target.program == nil:
		t.leaveOutUnit(u, fmt.Sprintf("its service %s was not imported as a program. "+
			"Put the service file in the same folder, or remove this unit",
			name))
	case u.kind() == ".timer":
		addTimer(target.program, u)
	default:
		addSocket(target.program, u)
	}
}

// loadPartners adds the units that belong to the imported ones: the timers and sockets of a service, the service of
// a timer or a socket, and the instances of a template that start at boot.
func (t *Units) loadPartners() error {
	for i := 0; i < len(t.units); i++ { // The loop appends to t.units.
		u := t.units[i]
		u.graph = t.graphOf(u)
		var names []string
		switch {
		case u.isTemplate():
			names = u.graph.startedInstances(u.name)
		case u.kind() == ".service":
			names = u.graph.triggers[u.name]
		default:
			names = []string{u.triggered()}
		}
		for _, name := range names {
			path := filepath.Join(filepath.Dir(u.path), name)
			if UnitOf(path) == "" || findUnitFile(path) == "" || t.hasUnit(u.graph, name) {
				continue
			}
			if _, err := t.loadUnit(path); err != nil {
				return err
			}
		}
	}
	return nil
}

// hasUnit reports whether a unit of a graph is imported.
func (t *Units) hasUnit(g *graph, name string) bool {
	return slices.ContainsFunc(t.units, func(u *unit) bool { return u.name == name && t.graphOf(u) == g })
}

// graphOf returns the graph of the folders of a unit, with that unit in it.
func (t *Units) graphOf(u *unit) *graph {
	folders := searchFolders(u.path)
	key := draft.Absolute(folders[0])
	if t.graphs[key] == nil {
		t.graphs[key] = readGraph(folders)
	}
	t.graphs[key].addWithPartners(u.name)
	return t.graphs[key]
}

// findUnit resolves a unit name that from refers to. It prefers a unit in the same folder, and returns nil if
// no unit has the name.
func (t *Units) findUnit(from *unit, name string) (found *unit) {
	for _, u := range t.units {
		if u.name == name && (found == nil || filepath.Dir(u.path) == filepath.Dir(from.path)) {
			found = u
		}
	}
	return found
}
