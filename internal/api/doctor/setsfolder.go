package doctor

import (
	"regexp"
	"strings"

	"github.com/supvisors/supvisors/internal/apps/rollout"
)

// SetsFolder is the folder in which a node keeps its copies of the sets, as SET/VERSION/FILE. Users must not edit the
// copies, so a problem names a file as it is called in the user's folder, and advises another apply.
type SetsFolder string

// setOf returns the set that has a file, or "" for one of the node's own files.
func (f SetsFolder) setOf(path string) string {
	rest, isCopy := strings.CutPrefix(path, string(f)+"/")
	if f == "" || !isCopy {
		return ""
	}
	set, _, _ := strings.Cut(rest, "/")
	return set
}

// restoreNames replaces the paths of the copies in a text with the names of the user's files.
func (f SetsFolder) restoreNames(text string) string {
	if f == "" {
		return text
	}
	versionFolder := regexp.MustCompile(regexp.QuoteMeta(string(f)) + "/[^/]+/[^/]+/")
	return versionFolder.ReplaceAllString(text, "")
}

// applyCommand returns the command that rolls a set out.
func applyCommand(set string) string {
	if set == rollout.MainSet {
		return "supervisorctl apply FOLDER"
	}
	return "supervisorctl apply --set " + set + " FOLDER"
}

// loadCommand returns the command that puts the changes of a rules file into force.
func (f SetsFolder) loadCommand(file string) string {
	if set := f.setOf(file); set != "" {
		return applyCommand(set)
	}
	return "supervisorctl reread_rules"
}

// locateMistake completes a problem whose text and hint describe a mistake in a rules file.
func (f SetsFolder) locateMistake(file string, p Problem) Problem {
	p.Check = Rules
	p.Problem = f.restoreNames(p.Problem)
	p.Hint += "; then run " + f.loadCommand(file)
	p.Instance = f.setOf(file) + f.restoreNames(p.Instance)
	return p
}
