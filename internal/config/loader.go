package config

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
)

// loader is one reading of a configuration. It collects problems instead of stopping at the first one.
type loader struct {
	doc   *ini.Document
	path  string
	here  string
	host  string // host_node_name
	flags Flags
	// partly keeps a mistake in a program or group from failing the whole load.
	partly bool

	sets   []Set
	limits []Limit

	environ ini.Vars // ENV_x of the daemon
	env     ini.Vars // and of [supervisord] environment once that is read

	problems []Problem
	warnings []Problem
	reported map[Problem]bool // by place: several sections may read one option
	warned   map[Problem]bool
	known    map[string]bool            // sections that were read
	needy    map[*process.Spec]*section // processes with depends_on or restart_with, and their sections
	reader   *programReader
	listens  map[*process.Spec]*section // processes with sockets, and their sections
}

// source is what a configuration was read from.
type source struct {
	loader loader // without its document and without what it found
	packed *ini.Packed
}

// source returns what again needs.
func (l *loader) source() *source {
	return &source{
		loader: loader{path: l.path, here: l.here, host: l.host, flags: l.flags, partly: l.partly, environ: l.environ},
		packed: l.doc.Pack(),
	}
}

// again returns a loader that has not found anything yet.
func (s *source) again() *loader {
	l := s.loader
	l.doc = s.packed.Unpack()
	l.begin()
	return &l
}

// begin forgets what a former reading found.
func (l *loader) begin() {
	l.env = maps.Clone(l.environ)
	l.problems = nil
	l.warnings = nil
	l.reported = nil
	l.warned = map[Problem]bool{}
	l.known = map[string]bool{}
	l.needy, l.listens = map[*process.Spec]*section{}, map[*process.Spec]*section{}
}

// global returns the expansions of [include] and of environments.
func (l *loader) global() ini.Vars {
	vars := ini.Vars{"here": l.here, "host_node_name": l.host}
	maps.Copy(vars, l.env)
	return vars
}

func (l *loader) fail(p Problem) {
	p.Sensitive = p.Sensitive || l.mayHoldSecret(p.Section, p.Key)
	place := p.place()
	if l.reported[place] {
		return
	}
	if l.reported == nil {
		l.reported = map[Problem]bool{}
	}
	l.reported[place] = true
	l.problems = append(l.problems, p)
}

func (l *loader) warn(p Problem) {
	p.Sensitive = p.Sensitive || l.swallowsOption(p.Section, p.Key)
	if !l.warned[p] {
		l.warned[p] = true
		l.warnings = append(l.warnings, p)
	}
}

// section returns a reader of one section.
func (l *loader) section(name string) *section {
	s := &section{loader: l, name: name, vars: ini.Vars{"here": l.here, "host_node_name": l.host}}
	l.known[name] = true
	return s
}

// named returns the sections whose names begin with the prefix, in the order of the file.
func (l *loader) named(prefix string) []string {
	return slices.DeleteFunc(l.doc.Sections(), func(name string) bool { return !strings.HasPrefix(name, prefix) })
}

// section reads the options of one section. An option that is wrong becomes a problem and counts as not given.
type section struct {
	*loader
	name  string
	vars  ini.Vars // beside env
	tells bool     // problems name the section and its file, as Supervisor's do for programs
	none  bool     // an empty option counts as not given
	// lenient has a bad value cost a warning only, as in Supvisors.
	lenient bool
	// noEnviron says that the environment option is wrong, so that problems with its variables are not reported.
	noEnviron bool
}

func (s *section) pos() ini.Position { return s.doc.Header(s.name) }

// lookup returns the text of an option, unexpanded.
func (s *section) lookup(key string) (ini.Value, bool) {
	v, _, ok := Lookup(s.doc, s.name, key)
	return v, ok
}

// place returns where an option is, or its section if it is not given.
func (s *section) place(key string) ini.Position {
	if v, ok := s.lookup(key); ok {
		return v.Pos
	}
	return s.pos()
}

// expand replaces the expansions in the text of an option.
func (s *section) expand(text, option string) (string, error) {
	return ini.Expand(text, option, s.vars, s.env)
}

// expanded returns the text of an option, expanded; ok is false when it is not given or wrong.
func (s *section) expanded(key string) (v ini.Value, ok bool) {
	v, ok = s.lookup(key)
	if !ok {
		return v, false
	}
	if key == "cpu_max" && !strings.Contains(v.Text, "%(") { // 150% needs no second sign
		v.Text = strings.ReplaceAll(v.Text, "%%", "%")
		return v, true
	}
	text, err := s.expand(v.Text, s.in(key, v.Pos)+"."+key)
	if err != nil {
		s.failWith(v.Pos, key, err)
		return v, false
	}
	v.Text = text
	return v, true
}

func (s *section) failAt(pos ini.Position, key, text string) { s.failWith(pos, key, errors.New(text)) }

// failWith reports an error in an option, or in the whole section if key is empty.
func (s *section) failWith(pos ini.Position, key string, err error) {
	in := s.in(key, pos)
	p := problemOf(err).at(pos, in, key)
	if s.noEnviron && p.lacksEnvironmentVariable() {
		return
	}
	if s.tells {
		p.Brief = p.BriefText()
		p.Text += fmt.Sprintf(" in section %s (file: %s)", ini.Repr(in), ini.Repr(s.doc.Header(in).File))
	}
	s.loader.fail(p)
}

// wrong reports a value that cannot be read.
func (s *section) wrong(pos ini.Position, key string, err error) {
	if !s.lenient {
		s.failWith(pos, key, err)
		return
	}
	p := problemOf(err).at(pos, s.name, key)
	p.Sensitive = s.mayHoldSecret(s.name, key)
	s.loader.warn(p)
}

func (s *section) warnAt(pos ini.Position, key, text string) {
	s.loader.warn(Problem{Pos: pos, Section: s.in(key, pos), Key: key, Text: text})
}

// fail reports what is wrong with the section as a whole.
func (s *section) fail(text string) { s.failAt(s.pos(), "", text) }

func plain(s string) (string, error) { return s, nil }
