package config

import (
	"maps"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/process"
)

// KnownNames holds the names that an entry in a list of processes or groups can match. Each entry is checked by
// itself, because one that is misspelt does not keep the others from matching.
type KnownNames struct {
	processes, programs, groups []string
}

// Add records a process and its program.
func (k *KnownNames) Add(name process.Namespec, program string) {
	k.processes = append(k.processes, name.String(), name.Group+":"+name.Process)
	k.programs = append(k.programs, program)
	k.groups = append(k.groups, name.Group)
}

// KnownNames returns the names that c defines.
func (c *Config) KnownNames() *KnownNames {
	known := new(KnownNames)
	for _, g := range c.Groups {
		for _, spec := range g.SpecsToCheck() {
			known.Add(spec.Namespec(), spec.Program)
		}
	}
	return known
}

// UnmatchedInRelease returns a warning for each entry in the programs of a release that matches no process.
func (c *Config) UnmatchedInRelease(r Release, known *KnownNames) []Problem {
	list := nameList{section: "release:" + r.Name, key: "programs", noun: "process", entries: r.Programs}
	return list.findUnmatchedPatterns(c.Document(), slices.Concat(known.processes, known.programs))
}

// UnmatchedInNotify returns a warning for each entry in the names of a recipient that matches no process. It checks
// the recipients of an app, or the others if app is empty. doc is the document that has their sections.
func (c *Config) UnmatchedInNotify(doc *ini.Document, app string, known *KnownNames) (all []Problem) {
	names := slices.Clone(known.processes)
	for _, t := range c.ReplicaTemplates() { // The event degraded has the name of the program.
		names = append(names, t.Name().String())
	}
	for _, n := range c.Notify {
		if n.App.Name == app {
			section := "notify:" + strings.TrimPrefix(n.Name, app+":")
			list := nameList{section: section, key: "names", noun: "process", entries: n.Names}
			all = append(all, list.findUnmatchedPatterns(doc, names)...)
		}
	}
	return all
}

// UnmatchedNames returns a warning for each entry in the node's lists of processes and groups that matches nothing.
func (c *Config) UnmatchedNames(known *KnownNames) []Problem {
	doc := c.Document()
	all := c.UnmatchedInNotify(doc, "", known)
	for _, r := range c.Releases {
		all = append(all, c.UnmatchedInRelease(r, known)...)
	}
	for _, u := range c.Users {
		list := nameList{section: "user:" + u.Name, key: "programs", noun: "process", entries: u.Programs}
		all = append(all, list.findUnmatchedPatterns(doc, known.processes)...)
	}
	checkGroups := func(section, key string, groups []string) {
		list := nameList{section: section, key: key, noun: "group", entries: groups}
		all = append(all, list.findUnknownNames(doc, known.groups)...)
	}
	if d := c.Device; d != nil {
		checkGroups("device", "app_ids", slices.Sorted(maps.Keys(d.Apps)))
		checkGroups("device", "data_dirs", slices.Sorted(maps.Keys(d.DataDirs)))
		checkGroups("device", "inject_env", d.InjectGroups)
	}
	if a := c.Agent; a != nil {
		checkGroups("agent", "service_urls", slices.Sorted(maps.Keys(a.ServiceURLs)))
		checkGroups("agent", "service_versions", slices.Sorted(maps.Keys(a.ServiceVersions)))
		checkGroups("agent", "inject_env", a.InjectGroups)
	}
	return all
}

// UnknownUserNodes returns a warning for each entry in the nodes of a user that is none of the nicks.
func (c *Config) UnknownUserNodes(nicks []string) (all []Problem) {
	for _, u := range c.Users {
		list := nameList{section: "user:" + u.Name, key: "nodes", noun: "node", entries: u.Nodes}
		all = append(all, list.findUnknownNames(c.Document(), nicks)...)
	}
	return all
}

// UnmatchedFiles returns a warning for each pattern of rules_files and css_files that matches no file. Like
// Supvisors, the loader warns only if no pattern of the option matches.
func (c *Config) UnmatchedFiles() (all []Problem) {
	if c.Supvisors == nil {
		return nil
	}
	l := c.source.newLoader()
	l.readSupervisord() // The patterns may use variables from [supervisord] environment.
	s := l.section(supvisorsSection)
	for _, key := range []string{"rules_files", "css_files"} {
		var text string
		s.read([]option{newOption(key, "", "", &text, parseString)})
		patterns, _ := s.expand(text, "rpcinterface.supvisors") // The loader has reported an error.
		list := nameList{section: supvisorsSection, key: key, noun: "file"}
		for entry := range strings.FieldsSeq(patterns) {
			if len(globBeside(s.here, entry)) == 0 {
				all = append(all, list.describeUnmatched(l.doc, entry))
			}
		}
	}
	return all
}

// A nameList is an option whose entries name processes, groups, nodes or files, as noun says.
type nameList struct {
	section, key, noun string
	entries            []string
}

func (l nameList) findUnmatchedPatterns(doc *ini.Document, names []string) (all []Problem) {
	for _, entry := range l.entries {
		if !(pattern.List{strings.TrimPrefix(entry, "!")}).Has(names...) {
			all = append(all, l.describeUnmatched(doc, entry))
		}
	}
	return all
}

func (l nameList) findUnknownNames(doc *ini.Document, names []string) (all []Problem) {
	for _, entry := range l.entries {
		if !slices.Contains(names, entry) {
			all = append(all, l.describeUnmatched(doc, entry))
		}
	}
	return all
}

func (l nameList) describeUnmatched(doc *ini.Document, entry string) Problem {
	value, _ := doc.Lookup(l.section, l.key)
	text := ini.Repr(entry) + " matches no " + l.noun + ": correct or remove it"
	return Problem{Pos: value.Pos, Section: l.section, Key: l.key, Text: text}
}
