package config

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
)

// This file decides where a program may have prepare_once, and which edits of a set call for that command.

const migrationKey = "prepare_once"

// defaultMigrationText says why prepare_once cannot be in [program-default].
const defaultMigrationText = "it would run once for each program: move it to the section of one program in a set"

// dropMisplacedMigration ignores a prepare_once from an app's program or from the node's own files, also from their
// [program-default]. Earlier releases have ignored it too, so it must neither fail a start nor count as a change.
func (s *section) dropMisplacedMigration(spec *process.Spec) {
	v, _ := s.lookup(migrationKey)
	switch {
	case v.Text == "":
		return
	case s.scope != nil: // checkAppMigrations reports it.
	case s.definingSection(migrationKey, v.Pos) == ProgramDefault:
		s.warnAt(v.Pos, migrationKey, "it has no effect, because "+defaultMigrationText)
	case isOwnFile(s.doc, v.Pos.File):
		s.warnAt(v.Pos, migrationKey, "it has no effect, because only supervisorctl apply runs this command: "+
			"move the program into a set, or use pre_start to run a command before each start")
	default:
		return
	}
	spec.PrepareOnce, spec.PrepareTimeout = "", 0
}

// checkAppMigrations refuses prepare_once in the programs of an app, whose section is named app.
func (l *loader) checkAppMigrations(app string) {
	for _, section := range l.doc.Sections() {
		v, _ := l.doc.Lookup(section, migrationKey)
		if v.Text != "" && (ProgramOf(section) != "" || section == ProgramDefault) {
			l.refuseUnlessStored(l.doc.IsStored(), v.Pos, section,
				"an app has one migration for all its programs: move the option to ["+app+"]")
		}
	}
}

// refuseUnlessStored reports a misplaced prepare_once. In a stored version that is only a warning, because a release
// that did not know the option may have accepted the version.
func (l *loader) refuseUnlessStored(isStored bool, pos ini.Position, section, text string) {
	problem := Problem{Text: text}.at(pos, section, migrationKey)
	if isStored {
		l.warn(problem)
	} else {
		l.fail(problem)
	}
}

// isOwnFile reports whether a file of a document is the node's main file, or one that it includes.
func isOwnFile(doc *ini.Document, file string) bool {
	return file == doc.Header("supervisord").File || file == doc.Header("include").File ||
		slices.Contains(doc.Included, file)
}

// placementKeys lists the options that only say how many processes a program has, and where they run.
var placementKeys = []string{replicasKey, "max_per_node", "max_unavailable", ini.NodesKey, "numprocs", "numprocs_start"}

// ChangedMigration is a program with prepare_once that a version of a set has changed.
type ChangedMigration struct {
	Program string
	// HasVariants is true if the set gives the program different options on different nodes.
	HasVariants bool
}

// ChangedMigrations compares two versions of a set, whose files are keyed by name. It returns the programs with
// prepare_once that the new version adds, moves to another group, or changes in more than their counts and placement,
// sorted by name. The result is the same on every node, because it covers the sections of all nodes.
func ChangedMigrations(old, new map[string][]byte) (changed []ChangedMigration) {
	before, after := readSetVariants(old), readSetVariants(new)
	for _, doc := range after {
		for _, section := range doc.Sections() {
			v, _ := doc.Lookup(section, migrationKey)
			if v.Text == "" || ProgramOf(section) == "" {
				continue
			}
			if !maps.Equal(describeProgram(before, section), describeProgram(after, section)) {
				differs := func(other *ini.Document) bool {
					return other.Has(section) &&
						!maps.Equal(optionsWithoutPlacement(other, section), optionsWithoutPlacement(doc, section))
				}
				hasVariants := slices.ContainsFunc(after, differs)
				changed = append(changed, ChangedMigration{Program: ProgramOf(section), HasVariants: hasVariants})
			}
		}
	}
	slices.SortFunc(changed, func(a, b ChangedMigration) int { return strings.Compare(a.Program, b.Program) })
	return slices.Compact(changed)
}

// readSetVariants parses the configuration files of a set. A set can repeat a section for different nodes, so document
// k has the kth header with a nodes option of each section.
func readSetVariants(files map[string][]byte) (docs []*ini.Document) {
	paths := slices.DeleteFunc(slices.Sorted(maps.Keys(files)), func(name string) bool {
		return filepath.Ext(name) != ConfEnding && filepath.Ext(name) != IniEnding
	})
	read := func(path string) ([]byte, error) { return files[path], nil }
	for variants := 1; len(docs) < variants; {
		headers := map[string]int{}
		admits := func(section string, _ ini.Value) bool {
			headers[section]++
			variants = max(variants, headers[section])
			return headers[section] == len(docs)+1
		}
		// The nodes report the errors when they load the set.
		doc, _ := ini.Loader{Read: read, Admits: admits, IsStored: true}.LoadFiles(paths)
		docs = append(docs, doc)
	}
	return docs
}

// describeProgram returns the texts that define a program in a set: the variants of its section and of
// [program-default] without placementKeys, and the groups that list it.
func describeProgram(docs []*ini.Document, program string) map[string]bool {
	texts := map[string]bool{}
	for _, doc := range docs {
		for _, section := range doc.Sections() {
			switch {
			case section == program, section == ProgramDefault:
				if options := optionsWithoutPlacement(doc, section); len(options) > 0 {
					texts[fmt.Sprintf("%s %q", section, options)] = true
				}
			case SectionKind(section) == "group":
				members, _ := doc.Lookup(section, "programs")
				if slices.Contains(ini.List(members.Text), ProgramOf(program)) {
					texts[section] = true
				}
			}
		}
	}
	return texts
}

func optionsWithoutPlacement(doc *ini.Document, section string) map[string]string {
	options := map[string]string{}
	for _, key := range doc.Keys(section) {
		if v, _ := doc.Lookup(section, key); !slices.Contains(placementKeys, key) {
			options[key] = v.Text
		}
	}
	return options
}

// FirstSpecs returns the spec of the first process of each program in a group, sorted by program. A program with
// replicas has one at any count.
func (g *Group) FirstSpecs() (specs []*process.Spec) {
	for _, spec := range g.Specs {
		if spec.Index == 0 && spec.Replica == nil {
			specs = append(specs, spec)
		}
	}
	for _, t := range g.Replicated {
		specs = append(specs, t.First)
	}
	slices.SortFunc(specs, func(a, b *process.Spec) int { return strings.Compare(a.Program, b.Program) })
	return specs
}

// ChangesProgram reports whether a new version of a group adds a program, or gives it other options than the old
// version does. Counts and placement may cause either result.
func ChangesProgram(old, new Group, program string) bool {
	isOfProgram := func(spec *process.Spec) bool { return spec.Program == program }
	before, after := old.FirstSpecs(), new.FirstSpecs()
	i, j := slices.IndexFunc(before, isOfProgram), slices.IndexFunc(after, isOfProgram)
	if i < 0 || j < 0 || !sameSpec(before[i], after[j]) {
		return true
	}
	return !old.Template(after[j].Name).Equal(new.Template(after[j].Name))
}
