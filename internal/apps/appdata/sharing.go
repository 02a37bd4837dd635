package appdata

import (
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

// This file finds the programs that use an app's state directories.

// A stateUse is one folder in the state_directory option of one program.
type stateUse struct {
	spec   *process.Spec
	folder string
}

// listUses returns the uses of all or part of a state directory. name is the directory's name in a snapshot, which
// begins with statePrefix.
func listUses(groups []config.Group, name string) (uses []stateUse) {
	for _, g := range groups {
		for _, spec := range g.SpecsToCheck() {
			for _, folder := range spec.Protection.State {
				if overlap(statePrefix+folder, name) {
					uses = append(uses, stateUse{spec: spec, folder: folder})
				}
			}
		}
	}
	return uses
}

// listUsesOutside is like listUses, but it omits the programs of the given app.
func listUsesOutside(app string, groups []config.Group, name string) []stateUse {
	return slices.DeleteFunc(listUses(groups, name), func(use stateUse) bool { return use.spec.App.Name == app })
}

// overlap reports whether two paths are equal or one contains the other.
func overlap(a, b string) bool {
	return strings.HasPrefix(a+"/", b+"/") || strings.HasPrefix(b+"/", a+"/")
}

// checkSoleUser returns an error if a program outside an app uses one of the app's state directories. A move or a
// restore would take that program's files away.
func checkSoleUser(app config.App, groups []config.Group) error {
	for _, d := range app.StateDirectories {
		if uses := listUsesOutside(app.Name, groups, statePrefix+d.Name); len(uses) > 0 {
			return fmt.Errorf("%s also uses the state_directory %s of %s: give each its own folder",
				uses[0].spec.Namespec(), uses[0].folder, app.Name)
		}
	}
	return nil
}

// listUsedByOthers returns the names of the app's data folders that a program outside the app also uses on this node.
func (k *keeper) listUsedByOthers() (names []string) {
	for name := range k.dir.Record().Folders {
		if len(listUsesOutside(k.app, k.Supervisor.Loaded().Groups, name)) > 0 {
			names = append(names, name)
		}
	}
	return names
}

// isTaken reports whether any program on this node uses all or part of the named state directory.
func (k *keeper) isTaken(name string) bool {
	return len(listUses(k.Supervisor.Loaded().Groups, name)) > 0
}

// ListIdleStateDirectories returns the state directories in an app's data that no program on this node uses.
func (p *Part) ListIdleStateDirectories(app string) (folders []string) {
	k := p.findKeeper(app)
	if k == nil {
		return nil
	}
	for name := range k.dir.Record().Folders {
		if folder, isState := strings.CutPrefix(name, statePrefix); isState && !k.isTaken(name) {
			folders = append(folders, folder)
		}
	}
	return folders
}
