package config

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/pattern"
)

// Site supplies facts about the local node that are not in the configuration files. Its methods receive a
// partial Config that holds only the sections of the daemon and its servers.
type Site interface {
	// Nick returns the nickname of the local node.
	Nick(head *Config) string
	// Sets returns the configuration sets that the node uses, sorted by name.
	Sets(head *Config) []Set
	// Apps returns the versions of the apps that the node uses, sorted by name.
	Apps(head *Config) []AppSource
}

// NodeSelector is one element of a "nodes" option: a node's nickname, a pattern, or a stereotype (a node
// label).
type NodeSelector struct {
	Pos     ini.Position `json:"Pos"`
	Section string       `json:"Section"`
	Value   string       `json:"Value"`
}

// UnmatchedSelectors returns a warning for each selector that matches none of the given node names and
// stereotypes.
func UnmatchedSelectors(limits []NodeSelector, names []string) (all []Problem) {
	for _, l := range limits {
		if !(pattern.List{strings.TrimPrefix(l.Value, "!")}).Has(names...) {
			all = append(all, Problem{
				Pos:     l.Pos,
				Section: l.Section,
				Key:     ini.NodesKey,
				Text:    ini.Repr(l.Value) + " matches no node: use a node name, a name pattern or a stereotype",
			})
		}
	}
	return all
}

// supportsNodesOption reports whether the "nodes" option can restrict this kind of section to some nodes.
func supportsNodesOption(kind string) bool {
	return slices.Contains(setKinds, kind) || kind == "release" || kind == appKind
}

// adaptToNode removes the sections that are meant for other nodes from the document, and adds the node's
// configuration sets.
func (l *loader) adaptToNode(files ini.Loader) (err error) {
	limited := l.doc.HasOption(ini.NodesKey)
	if _, fleet := l.doc.Lookup("supervisord", "fleet"); !fleet && !limited {
		return nil
	}
	head := l.loadDaemonSections()
	absent := map[string]bool{}
	names := sync.OnceValue(func() []string { return l.nodeNames(head) })
	files.Admits = func(section string, nodes ini.Value) bool {
		here := !supportsNodesOption(SectionKind(section)) || l.parseNodesOption(section, nodes).Has(names()...)
		if !here {
			absent[ProgramOf(section)] = true
		}
		return here
	}
	if limited {
		l.doc, err = files.Load(l.path, l.globalVars())
		if err != nil {
			return err
		}
	}
	if head.Supervisord.Fleet && l.flags.Site != nil {
		l.sets = slices.Clone(l.flags.Site.Sets(head))
		for _, app := range l.flags.Site.Apps(head) {
			l.apps = append(l.apps, readAppFile(app))
			l.localNames = names()
		}
	}
	var errs []error
	for i := range l.sets {
		errs = append(errs, l.addSet(&l.sets[i], files.Admits))
	}
	l.trimGroups(absent)
	return errors.Join(errs...)
}

// loadDaemonSections reads only the sections that determine the node's name and state directory. It discards
// their problems, which the full load reports later.
func (l *loader) loadDaemonSections() *Config {
	scratch := *l
	scratch.reset()
	c := &Config{Path: l.path, Here: l.here, Supervisord: scratch.readSupervisord()}
	c.Inet, c.Unix = scratch.readServers()
	scratch.applyFlags(&c.Supervisord)
	c.Supvisors = scratch.readSupvisors(c.Inet)
	c.Rest = scratch.readRestServers(c)
	c.source = scratch.saveSource()
	return c
}

// nodeNames returns the names that a "nodes" option can match: the local node's nickname and its stereotypes.
func (l *loader) nodeNames(head *Config) []string {
	names := []string{head.Supervisord.Identifier}
	if head.Supvisors == nil || len(head.Inet) == 0 {
		return names
	}
	if l.flags.Site != nil {
		names[0] = l.flags.Site.Nick(head)
	}
	return append(names, head.Supvisors.Stereotypes...)
}

// parseNodesOption parses a "nodes" option and records its elements in the loader.
func (l *loader) parseNodesOption(section string, nodes ini.Value) pattern.List {
	text, err := ini.Expand(nodes.Text, section+"."+ini.NodesKey, l.globalVars())
	values := strings.FieldsFunc(text, func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
	if err == nil && len(values) == 0 {
		err = errors.New("the list is empty: name at least one node, or remove the option to select all nodes")
	}
	if err != nil {
		l.fail(problemOf(err).at(nodes.Pos, section, ini.NodesKey))
	}
	for _, value := range values {
		l.limits = append(l.limits, NodeSelector{Pos: nodes.Pos, Section: section, Value: value})
	}
	return values
}

// trimGroups removes programs that are meant for other nodes from each [group:x]. It drops groups that become
// empty.
func (l *loader) trimGroups(absent map[string]bool) {
	for _, section := range l.sectionsWithPrefix("group:") {
		v, _ := l.doc.Lookup(section, "programs")
		all := ini.List(v.Text)
		here := slices.DeleteFunc(slices.Clone(all), func(program string) bool {
			_, err := l.findMemberSection(section, program)
			return program != "" && absent[program] && err != nil
		})
		switch {
		case len(here) == len(all):
		case len(here) == 0:
			l.doc.Remove(section)
		default:
			l.doc.Set(section, "programs", ini.Value{Text: strings.Join(here, ","), Pos: v.Pos})
		}
	}
}
