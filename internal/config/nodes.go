package config

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process/pattern"
)

// Site answers what the files cannot say. It gets a configuration that has only the sections of the daemon and its servers.
type Site interface {
	// Nick returns the name of the node.
	Nick(head *Config) string
	// Sets returns the sets that the node uses, by name.
	Sets(head *Config) []Set
}

// Limit is one nick, pattern or stereotype in an option nodes.
type Limit struct {
	Pos     ini.Position `json:"Pos"`
	Section string       `json:"Section"`
	Value   string       `json:"Value"`
}

// Unfit returns a warning for each limit that fits none of these nicks and stereotypes.
func Unfit(limits []Limit, names []string) (all []Problem) {
	for _, l := range limits {
		if !(pattern.List{strings.TrimPrefix(l.Value, "!")}).Has(names...) {
			all = append(all, Problem{
				Pos:     l.Pos,
				Section: l.Section,
				Key:     ini.NodesKey,
				Text:    ini.Repr(l.Value) + " fits no node: use a nick, a pattern of nicks or a stereotype",
			})
		}
	}
	return all
}

// isLimited reports whether a kind of section may have the option nodes.
func isLimited(kind string) bool { return slices.Contains(setKinds, kind) || kind == "release" }

// fitToNode makes the document what it is on this node: without the sections for other nodes, and with its sets.
func (l *loader) fitToNode(files ini.Loader) (err error) {
	limited := l.doc.HasOption(ini.NodesKey)
	if _, fleet := l.doc.Lookup("supervisord", "fleet"); !fleet && !limited {
		return nil
	}
	head, absent := l.head(), map[string]bool{}
	names := sync.OnceValue(func() []string { return l.namesOf(head) })
	files.Admits = func(section string, nodes ini.Value) bool {
		here := !isLimited(SectionKind(section)) || l.limit(section, nodes).Has(names()...)
		if !here {
			absent[ProgramOf(section)] = true
		}
		return here
	}
	if limited {
		l.doc, err = files.Load(l.path, l.global())
		if err != nil {
			return err
		}
	}
	if head.Supervisord.Fleet && l.flags.Site != nil {
		l.sets = l.flags.Site.Sets(head)
	}
	var errs []error
	for _, set := range l.sets {
		errs = append(errs, l.addSet(set, files.Admits))
	}
	l.trimGroups(absent)
	return errors.Join(errs...)
}

// head reads the sections that say where the state lies and what the node is called. The whole reading reports their mistakes.
func (l *loader) head() *Config {
	alone := *l
	alone.begin()
	c := &Config{Path: l.path, Here: l.here, Supervisord: alone.supervisord()}
	c.Inet, c.Unix = alone.servers()
	alone.applyFlags(&c.Supervisord)
	c.Supvisors = alone.supvisors(c.Inet)
	c.Rest, c.source = alone.rest(c), alone.source()
	return c
}

// namesOf returns the nick and the stereotypes of the node.
func (l *loader) namesOf(head *Config) []string {
	names := []string{head.Supervisord.Identifier}
	if head.Supvisors == nil || len(head.Inet) == 0 {
		return names
	}
	if l.flags.Site != nil {
		names[0] = l.flags.Site.Nick(head)
	}
	return append(names, head.Supvisors.Stereotypes...)
}

// limit reads an option nodes.
func (l *loader) limit(section string, nodes ini.Value) pattern.List {
	text, err := ini.Expand(nodes.Text, section+"."+ini.NodesKey, l.global())
	values := strings.FieldsFunc(text, func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
	if err == nil && len(values) == 0 {
		err = errors.New("it names no node: name some, or leave it out for all nodes")
	}
	if err != nil {
		l.fail(problemOf(err).at(nodes.Pos, section, ini.NodesKey))
	}
	for _, value := range values {
		l.limits = append(l.limits, Limit{Pos: nodes.Pos, Section: section, Value: value})
	}
	return values
}

// trimGroups takes the programs of other nodes out of the groups. A group that has only such programs does not exist here.
func (l *loader) trimGroups(absent map[string]bool) {
	for _, section := range l.named("group:") {
		v, _ := l.doc.Lookup(section, "programs")
		all := ini.List(v.Text)
		here := slices.DeleteFunc(slices.Clone(all), func(program string) bool {
			_, err := l.member(section, program)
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
