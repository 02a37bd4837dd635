package importer

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"unicode"
)

// safeName replaces the characters that the name of a section or a process cannot have.
func safeName(name string) string {
	return cmp.Or(strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) || strings.ContainsRune("._@+-", r) {
			return r
		}
		return '-'
	}, name), "app")
}

// namespace hands out each name once. For a name that is taken, it has the last number that was appended to it.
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

// assignNames makes sections and groups unique. Programs that share a name keep it, each in a group named after its
// folder. The section of a group's member begins with the group, so that the outputs of separate runs fit together.
func (t *translation) assignNames() {
	count := map[string]int{}
	for _, p := range t.programs {
		if p.group == "" {
			count[safeName(p.name)]++
		}
	}
	sections, groups := namespace{}, namespace{}
	for _, p := range t.programs {
		if name := safeName(p.name); p.group == "" && count[name] == 1 {
			p.section = sections.claim(groups.claim(name))
		}
	}
	groupOf, processes := map[string]string{}, namespace{}
	for _, p := range t.programs {
		name := safeName(p.name)
		if p.section == "" {
			if groupOf[p.file] == "" {
				groupOf[p.file] = groups.claim(safeName(cmp.Or(p.group, filepath.Base(filepath.Dir(absolute(p.file))))))
			}
			p.group = groupOf[p.file]
			_, name, _ = strings.Cut(processes.claim(p.group+":"+name), ":")
			p.section = sections.claim(p.group + "-" + name)
		}
		if p.has("numprocs") {
			name += "_" + processNumber
		}
		if name != p.section {
			p.options = slices.Insert(p.options, 0, &option{key: "process_name", value: name})
		}
	}
}

const alsoStarts = "the program also starts %s, and waits until that succeeds"

// dependency is an item of depends_on or restart_with. Its target has a section name only after all files are read.
type dependency struct {
	key    string
	target *program
	from   *setting
	exited bool // the target must have ended
}

func (t *translation) resolveDependencies() {
	for _, p := range t.programs {
		for _, d := range p.needs {
			if d.exited {
				p.extend("depends_on", d.target.section+"(exited)", d.from)
			} else {
				p.extend(d.key, d.target.section, d.from)
			}
		}
	}
}

// programsByName returns the first program of each name.
func programsByName(programs []*program) map[string]*program {
	byName := make(map[string]*program, len(programs))
	for _, p := range slices.Backward(programs) {
		byName[p.name] = p
	}
	return byName
}
