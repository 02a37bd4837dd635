package lint

import (
	"fmt"
	"io/fs"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
)

// source is a configuration as its author wrote it. A loaded config.Config would not do: it does not exist if one option is wrong, and it lacks the
// positions of the values.
type source struct {
	Machine
	doc      *ini.Document
	here     string
	vars     ini.Vars // of all sections: here, host_node_name and ENV_x
	programs []*program
	files    map[string][]string // lines of the files that were looked at
	found    []Finding
}

func newSource(doc *ini.Document, here string, m Machine) *source {
	s := &source{Machine: m, doc: doc, here: here, vars: ini.EnvVars(m.Environ), files: map[string][]string{}}
	s.vars["here"], s.vars["host_node_name"] = here, m.Name
	for _, v := range s.section("supervisord").environment() {
		s.vars["ENV_"+v.Key] = v.Value
	}
	return s
}

// addPrograms reads the sections with a command.
func (s *source) addPrograms() {
	daemon := s.section("supervisord").environment()
	groups := map[string]string{} // of programs that are in a [group:x]
	for _, name := range s.doc.Sections() {
		if group, ok := strings.CutPrefix(name, "group:"); ok {
			members, _ := s.section(name).option("programs")
			for _, member := range ini.List(members.Text) {
				groups[member] = group
			}
		}
	}
	for _, name := range s.doc.Sections() {
		if kind, short, _ := strings.Cut(name, ":"); isProgram(kind) {
			group := groups[short]
			if group == "" {
				group = short
			}
			s.processes(name, ini.Vars{"program_name": short, "group_name": group}, daemon)
		}
	}
}

// section is one section of the configuration.
type section struct {
	*source
	name string
	own  ini.Vars // expansions of this section
}

func (s *source) section(name string) *section { return &section{source: s, name: name} }

// option returns an expanded option. ok is false if it is not given or cannot be expanded. Loading the configuration reports the latter.
func (s *section) option(key string) (v ini.Value, ok bool) {
	v, _, ok = config.Lookup(s.doc, s.name, key)
	if !ok {
		return v, false
	}
	text, err := ini.Expand(v.Text, key, s.own, s.vars)
	v.Text = strings.TrimSpace(text)
	return v, err == nil
}

// is reports whether a boolean option is given and has this value.
func (s *section) is(key string, value bool) bool {
	v, ok := s.option(key)
	b, err := ini.Bool(v.Text)
	return ok && err == nil && b == value
}

// number returns an option that is a number, or the default value.
func (s *section) number(key string, value int) int {
	if v, ok := s.option(key); ok {
		if n, err := ini.Int(v.Text); err == nil {
			return n
		}
	}
	return value
}

// environment returns the variables of the section, none when they are wrong. A later one of the same name counts.
func (s *section) environment() (all []ini.Pair) {
	for _, v := range config.Environment(s.doc, s.name) {
		text, _ := ini.Expand(v.Text, "environment", s.own, s.vars)
		pairs, _ := ini.Pairs(text)
		all = append(all, pairs...)
	}
	return all
}

// warn adds a warning about an option of the section, or about the section if the option is not given. It returns true, so that a check can end with it.
func (s *section) warn(key, format string, args ...any) bool {
	return s.report(slog.LevelWarn, key, format, args...)
}

// note adds what needs no change in every case.
func (s *section) note(key, format string, args ...any) bool {
	return s.report(slog.LevelInfo, key, format, args...)
}

// fail adds what keeps the daemon from starting.
func (s *section) fail(key, format string, args ...any) bool {
	return s.report(slog.LevelError, key, format, args...)
}

func (s *section) report(level slog.Level, key, format string, args ...any) bool {
	v, in, ok := config.Lookup(s.doc, s.name, key)
	if !ok {
		v.Pos = s.doc.Header(s.name)
		key = ""
	}
	text := strings.Join(strings.Fields(fmt.Sprintf(format, args...)), " ") // a value may have several lines
	if level == slog.LevelWarn && s.awaitsRelease(key) {
		level = slog.LevelInfo
		text = "it is in a release that was not deployed yet"
	}
	f := Finding{Problem: config.Problem{Pos: v.Pos, Section: in, Key: key, Text: text}, Level: level}
	if !slices.Contains(s.found, f) { // the processes of a program have the same mistakes
		s.found = append(s.found, f)
	}
	return true
}

// awaitsRelease reports whether an option names a path below the link of a release, and the link is not there yet.
func (s *section) awaitsRelease(key string) bool {
	v, _ := s.option(key)
	for _, name := range s.doc.Sections() {
		if !strings.HasPrefix(name, "release:") {
			continue
		}
		path, _ := s.section(name).option("path")
		link := strings.TrimSuffix(path.Text, "/") + "/current"
		if _, err := fs.Stat(s.Files, strings.TrimPrefix(filepath.Clean(link), "/")); err != nil &&
			strings.Contains(v.Text, link) {
			return true
		}
	}
	return false
}

// program is one process of a section with a command.
type program struct {
	section
	key     string // the option with the command, such as command or pre_start
	command ini.Value
	words   []word            // of the command; nil when it cannot be split
	env     map[string]string // of [supervisord] and the program
	user    *account          // nil when the program has the user of the daemon
}

// maxProcesses of one program stand for all of them.
const maxProcesses = 100

// processes adds the processes of a program.
func (s *source) processes(name string, own ini.Vars, daemon []ini.Pair) {
	sec := section{source: s, name: name, own: own}
	first := sec.number("numprocs_start", 0)
	count := sec.number("numprocs", 1)
	own["numprocs"] = count
	for i := range min(count, maxProcesses) {
		p := &program{
			section: section{source: s, name: name, own: ini.Vars{"process_num": first + i}},
			env:     map[string]string{},
		}
		for key, value := range own {
			p.own[key] = value
		}
		pairs := p.environment()
		for _, v := range slices.Concat(daemon, pairs) {
			p.env[v.Key] = v.Value
		}
		for _, v := range pairs {
			p.own["ENV_"+v.Key] = v.Value
		}
		p.take("command")
		if user, ok := p.option("user"); ok {
			p.user = findAccount(user.Text)
		} else if user, ok := s.section("supervisord").option("user"); ok {
			p.user = findAccount(user.Text)
		}
		s.programs = append(s.programs, p)
	}
}

// take reads the command of an option.
func (p *program) take(key string) {
	p.key = key
	p.command, _ = p.option(key)
	p.words, _ = split(p.command.Text)
}

// getenv returns a variable of the program, and whether the configuration sets it. Otherwise the program inherits it from the daemon.
func (p *program) getenv(name string) (value string, set bool) {
	value, set = p.env[name]
	if !set {
		value, _ = p.vars["ENV_"+name].(string)
	}
	return value, set
}

// lines returns the lines of a file, none when it cannot be read.
func (s *source) lines(file string) []string {
	lines, known := s.files[file]
	if !known {
		lines = strings.Split(string(s.read(file, maxFile)), "\n")
		s.files[file] = lines
	}
	return lines
}
