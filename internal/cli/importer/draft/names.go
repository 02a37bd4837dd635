package draft

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"unicode"
)

// SafeName replaces the characters that the name of a section or a process cannot have.
func SafeName(name string) string {
	return cmp.Or(strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) || strings.ContainsRune("._@+-", r) {
			return r
		}
		return '-'
	}, name), "app")
}

// namespace hands out unique names. It maps each name in use to the last number that was appended to it.
type namespace map[string]int

func (taken namespace) claim(name string) string {
	unique := name
	for taken[unique] > 0 {
		taken[name]++
		unique = fmt.Sprintf("%s-%d", name, taken[name])
	}
	taken[unique] = 1
	return unique
}

// assignNames makes the names of sections and groups unique. Programs with the same name keep it, but each goes
// into a group named after its folder. The section name of a group member starts with the group's name, so that
// the output of separate imports can be combined.
func (t *Translation) assignNames() {
	count := map[string]int{}
	for _, p := range t.Programs {
		if p.Group == "" {
			count[SafeName(p.Name)]++
		}
	}
	sections, groups := namespace{}, namespace{}
	for _, p := range t.Programs {
		if name := SafeName(p.Name); p.Group == "" && count[name] == 1 {
			p.section = sections.claim(groups.claim(name))
		}
	}
	groupOf := map[[2]string]string{}
	processes := namespace{}
	for _, p := range t.Programs {
		name := SafeName(p.Name)
		if p.section == "" {
			key := [2]string{p.File, p.Group}
			if groupOf[key] == "" {
				groupOf[key] = groups.claim(SafeName(cmp.Or(p.Group, filepath.Base(filepath.Dir(Absolute(p.File))))))
			}
			p.Group = groupOf[key]
			_, name, _ = strings.Cut(processes.claim(p.Group+":"+name), ":")
			p.section = sections.claim(p.Group + "-" + name)
		}
		if p.Has("numprocs") {
			name += "_" + ProcessNumber
		}
		if name != p.section {
			p.options = slices.Insert(p.options, 0, &Option{Key: "process_name", Value: name})
		}
	}
}

// AlsoStarts is the format of the note for a dependency that starts its target under the daemon, but did not
// under the original process manager.
const AlsoStarts = "the program also starts %s, and waits until that succeeds"

// Dependency is an item of depends_on or restart_with. Its target has a section name only after all files are read.
type Dependency struct {
	Key    string
	Target *Program
	From   *Setting
	Exited bool // the dependent waits until the target has exited
}

func (t *Translation) resolveDependencies() {
	for _, p := range t.Programs {
		for _, d := range p.Needs {
			if d.Exited {
				p.Extend("depends_on", d.Target.section+"(exited)", d.From)
			} else {
				p.Extend(d.Key, d.Target.section, d.From)
			}
		}
	}
}

// ProgramsByName returns the first program of each name.
func ProgramsByName(programs []*Program) map[string]*Program {
	byName := make(map[string]*Program, len(programs))
	for _, p := range slices.Backward(programs) {
		byName[p.Name] = p
	}
	return byName
}
