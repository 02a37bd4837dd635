package lint

import (
	"fmt"
	"io/fs"
	"log/slog"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/textfile"
	"github.com/supvisors/supvisors/internal/process"
)

// source is the unvalidated text of a configuration. The checks cannot use config.Config, which does not exist
// if any option is invalid, and which lacks the positions of the values.
type source struct {
	Machine
	doc      *ini.Document
	here     string
	vars     ini.Vars // vars holds the expansions for all sections: here, host_node_name and ENV_x.
	programs []*program
	files    map[string][]string // files caches the lines of the files that were read.
	found    []Finding

	// app is nil unless the configuration is the file of an app.
	app      *App
	codeUses []codeUse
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
	groups := map[string]string{} // groups maps a program name to its [group:x] name.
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
			if s.app != nil {
				group = s.app.Name
			} else if group == "" {
				group = short
			}
			s.addProcesses(name, ini.Vars{"program_name": short, "group_name": group}, daemon)
		}
	}
}

// section is one section of the configuration.
type section struct {
	*source
	name string
	// localVars holds the expansions that are specific to this section, such as program_name.
	localVars ini.Vars
}

func (s *source) section(name string) *section { return &section{source: s, name: name} }

// option returns an expanded option. ok is false if it is not given or cannot be expanded.
// Loading the configuration reports the latter.
func (s *section) option(key string) (v ini.Value, ok bool) {
	v, _, ok = config.Lookup(s.doc, s.name, key)
	if !ok {
		return v, false
	}
	text, err := ini.Expand(v.Text, key, s.localVars, s.vars)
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

// environment returns the environment variables of the section, skipping invalid values. A later entry
// overrides an earlier entry of the same name.
func (s *section) environment() (all []ini.Pair) {
	for _, v := range config.Environment(s.doc, s.name) {
		text, _ := ini.Expand(v.Text, "environment", s.localVars, s.vars)
		pairs, _ := ini.Pairs(text)
		all = append(all, pairs...)
	}
	return all
}

// warn adds a warning about an option, or about the section if the option is not set. It always returns true,
// so that a check can return its result.
func (s *section) warn(key, format string, args ...any) bool {
	return s.report(slog.LevelWarn, key, format, args...)
}

// note adds an informational finding, which may not require a change.
func (s *section) note(key, format string, args ...any) bool {
	return s.report(slog.LevelInfo, key, format, args...)
}

// fail adds an error finding for a problem that keeps the daemon from starting.
func (s *section) fail(key, format string, args ...any) bool {
	return s.report(slog.LevelError, key, format, args...)
}

func (s *section) report(level slog.Level, key, format string, args ...any) bool {
	v, in, ok := config.Lookup(s.doc, s.name, key)
	if !ok {
		v.Pos = s.doc.Header(s.name)
		key = ""
	}
	text := strings.Join(strings.Fields(fmt.Sprintf(format, args...)), " ") // Join the lines of a multi-line value.
	if level == slog.LevelWarn && s.awaitsRelease(key) {
		level = slog.LevelInfo
		text = "the path is in a release that has not been deployed yet"
	}
	f := Finding{Problem: config.Problem{Pos: v.Pos, Section: in, Key: key, Text: text}, Level: level}
	if !slices.Contains(s.found, f) { // All processes of a program produce the same findings.
		s.found = append(s.found, f)
	}
	return true
}

// awaitsRelease reports whether an option refers to the "current" link of a release that has not been deployed
// yet.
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
	key     string // key names the option that holds the command, such as command or pre_start.
	command ini.Value
	words   []word            // words is the split command, or nil if it cannot be split.
	env     map[string]string // env holds the variables from [supervisord] and the program section.
	user    *account          // user is nil if no user is configured or the user does not exist.
}

// maxProcesses limits how many processes of one program are checked.
const maxProcesses = 100

// addProcesses adds an entry to s.programs for each process of a program section.
func (s *source) addProcesses(name string, own ini.Vars, daemon []ini.Pair) {
	sec := section{source: s, name: name, localVars: own}
	first := sec.number("numprocs_start", 0)
	count := sec.number("numprocs", 1)
	port := 0
	if config.HasReplicas(s.doc, name) || s.app != nil && config.SectionKind(name) == "program" {
		first = 0
		count = max(sec.number("replicas", 1), 1)
		if v, _ := sec.option("port"); v.Text != "" || sec.servesHTTP() {
			port = sec.number("port", process.FirstAutoPort)
		}
	} else {
		own["numprocs"] = count
	}
	if s.app != nil {
		count = 1 // Each deploy runs the checks, and the replicas of an app differ only in their numbers.
	}
	for i := range min(count, maxProcesses) {
		p := &program{
			section: section{source: s, name: name, localVars: ini.Vars{"process_num": first + i}},
			env:     map[string]string{},
		}
		for key, value := range own {
			p.localVars[key] = value
		}
		if port != 0 {
			p.localVars["port"] = port + i
			p.env["PORT"] = strconv.Itoa(port + i)
			p.localVars["ENV_PORT"] = p.env["PORT"]
		}
		pairs := p.environment()
		for _, v := range slices.Concat(daemon, pairs) {
			p.env[v.Key] = v.Value
		}
		for _, v := range pairs {
			p.localVars["ENV_"+v.Key] = v.Value
		}
		p.selectCommand("command")
		if user, ok := p.option("user"); ok {
			p.user = findAccount(user.Text)
		} else if user, ok := s.section("supervisord").option("user"); ok {
			p.user = findAccount(user.Text)
		}
		s.programs = append(s.programs, p)
	}
}

// selectCommand makes the command in the given option the subject of the following checks.
func (p *program) selectCommand(key string) {
	p.key = key
	p.command, _ = p.option(key)
	p.words, _ = split(p.command.Text)
}

// getenv returns a variable of the program, and whether the configuration sets it.
// Otherwise the program inherits it from the daemon.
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
		lines = splitLines(s.read(file, maxFile))
		s.files[file] = lines
	}
	return lines
}

// splitLines returns the lines of a configuration file, numbered as the parser numbers them.
func splitLines(data []byte) []string {
	text, _ := textfile.Decode("", string(data)) // The parser reports a file that is not text.
	return strings.Split(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text), "\n")
}
