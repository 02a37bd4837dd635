package ctl

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/process"
)

// This file reads the names of the processes in a project's supervisord.conf. It cannot use config.Load, because the
// users, folders and variables of such a file often exist only in a container.

// maxDeclaredProcesses is the largest numprocs for which the client lists the names of a program's processes.
const maxDeclaredProcesses = 10000

// A declaredProgram is a program of a configuration file.
type declaredProgram struct {
	group, name string
	// processes is nil if only the daemon can know the names of the processes.
	processes []string
}

// readDeclaredPrograms returns the programs of a configuration file and of the files that it includes.
func readDeclaredPrograms(path string) (programs []declaredProgram, err error) {
	doc, err := ini.LoadOne(path, func(string) bool { return true })
	if err != nil {
		return nil, err
	}
	here, err := filepath.Abs(filepath.Dir(path))
	if err != nil {
		return nil, err
	}
	vars := ini.EnvVars(os.Environ())
	vars["here"] = here
	vars["host_node_name"], _ = os.Hostname() // Without a host name, a pattern that uses it matches no file.
	// An [include] that needs an unset variable names no file of this machine.
	if _, _, err := doc.Patterns(here, vars); err == nil {
		doc, err = ini.Load(path, vars)
		if err != nil {
			return nil, err
		}
	}
	groups := map[string][]string{}
	for _, section := range doc.Sections() {
		if group, ok := strings.CutPrefix(section, "group:"); ok {
			members, _ := doc.Lookup(section, "programs")
			for _, name := range ini.List(members.Text) {
				groups[name] = append(groups[name], strings.TrimSpace(group))
			}
		}
	}
	for _, section := range doc.Sections() {
		kind, name, _ := strings.Cut(section, ":")
		if kind != "program" && kind != "fcgi-program" && kind != "eventlistener" {
			continue
		}
		name = strings.TrimSpace(name)
		if groups[name] == nil {
			groups[name] = []string{name}
		}
		for _, group := range groups[name] {
			p := declaredProgram{group: group, name: name}
			p.processes = p.expandProcessNames(doc, section)
			programs = append(programs, p)
		}
		delete(groups, name)
	}
	// The remaining members are patterns, variables, or programs of a file that this machine lacks.
	for name := range groups {
		for _, group := range groups[name] {
			programs = append(programs, declaredProgram{group: group, name: name})
		}
	}
	return programs, nil
}

// expandProcessNames returns the value for p.processes.
func (p declaredProgram) expandProcessNames(doc *ini.Document, section string) (names []string) {
	option := func(key, fallback string) string {
		for _, source := range []string{section, "program-default"} {
			if value, ok := doc.Lookup(source, key); ok {
				return value.Text
			}
		}
		return fallback
	}
	count, countErr := ini.Int(option("numprocs", "1"))
	first, firstErr := ini.Int(option("numprocs_start", "0"))
	if countErr != nil || firstErr != nil || count > maxDeclaredProcesses || option("replicas", "") != "" {
		return nil
	}
	for i := range count {
		vars := ini.Vars{"group_name": p.group, "program_name": p.name, "process_num": first + i}
		name, err := ini.Expand(option("process_name", "%(program_name)s"), "process_name", vars)
		if err != nil {
			return nil
		}
		names = append(names, name)
	}
	return names
}

// isSelectedBy reports whether names and patterns may select a process of the program. The bare name of its group
// counts, because that name selects a whole app on a server.
func (p declaredProgram) isSelectedBy(words []string) bool {
	for _, word := range words {
		spec := process.ParseNamespec(word)
		isWholeGroup := word == p.group || spec.WholeGroup() && !pattern.Is(word)
		if pattern.Match(spec.Group, p.group) && (isWholeGroup || p.processes == nil) {
			return true
		}
	}
	return slices.ContainsFunc(p.processes, func(name string) bool {
		spec := process.Namespec{Group: p.group, Process: name}
		return pattern.List(words).Has(spec.String(), p.group+":"+name, p.group+":"+p.name)
	})
}
