package config

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// Load reads the configuration file and what it includes. The flags override the file. The error is an *Error with every
// problem.
func Load(path string, flags Flags) (*Config, error) { return LoadWith(path, flags, nil) }

// LoadWith is Load with another function that reads files, if one is given, such as one that refuses files without a signature. If it returns an
// *fs.PathError, an included file is left out with a warning. Any other error is a problem.
func LoadWith(path string, flags Flags, read func(path string) ([]byte, error)) (*Config, error) {
	return load(path, flags, ini.Loader{Read: read}, false)
}

// LoadPartly is LoadWith for callers that can use a part of the configuration. A mistake in a program or group moves that group from Groups to Broken. Any
// other mistake is an error.
func LoadPartly(path string, flags Flags, read func(path string) ([]byte, error)) (*Config, error) {
	return load(path, flags, ini.Loader{Read: read}, true)
}

// LoadDraft is LoadPartly for the configuration as it will be once the draft is on the disk.
func LoadDraft(path string, flags Flags, draft ini.Draft) (*Config, error) {
	return load(path, flags, ini.Loader{Draft: draft}, true)
}

func load(path string, flags Flags, files ini.Loader, partly bool) (*Config, error) {
	l, err := newLoader(path, flags)
	if err == nil {
		l.partly = partly
		l.doc, err = files.Load(path, l.global())
	}
	if err == nil {
		err = l.fitToNode(files)
	}
	if err != nil {
		return nil, &Error{Problems: fileProblems(path, err)}
	}
	return l.load()
}

func newLoader(path string, flags Flags) (*loader, error) {
	here, err := filepath.Abs(filepath.Dir(path))
	if err != nil {
		return nil, fmt.Errorf("could not read config file %s: %w", path, err)
	}
	host, err := os.Hostname()
	if err != nil {
		return nil, fmt.Errorf("find the name of the host: %w", err)
	}
	l := &loader{path: path, here: here, host: host, environ: ini.EnvVars(os.Environ()), flags: flags}
	l.begin()
	return l, nil
}

// load makes a Config of the document, section by section in the order in which Supervisor looks at them.
func (l *loader) load() (*Config, error) {
	c := &Config{
		Path:     l.path,
		Here:     l.here,
		Included: l.doc.Included,
		Sets:     l.sets,
		Limits:   l.limits,
		source:   l.source(),
	}
	l.skipped()
	l.replaced()
	if !l.doc.Has("supervisord") {
		l.fail(Problem{
			Pos:  ini.Position{File: l.path},
			Kind: ini.KindMissingSupervisord,
			Text: ".ini file does not include supervisord section",
		})
	}
	c.Supervisord = l.supervisord()
	c.Groups, c.Broken = l.groups(c.Supervisord.Environment)
	c.Inet, c.Unix = l.servers()
	l.applyFlags(&c.Supervisord)
	c.ServerURL = serverURL(c.Inet, c.Unix)
	resolveServerURL(c.Groups, c.ServerURL)
	c.Ctl = l.ctl()
	c.Supvisors = l.supvisors(c.Inet)
	l.plainHTTP(c)
	c.Rest = l.rest(c)
	if serves(c.Rest, "device") {
		s := l.section("device")
		c.Device = new(Device)
		s.read(c.Device.options(s))
	}
	if serves(c.Rest, "agent") {
		s := l.section("agent")
		c.Agent = new(Agent)
		s.read(c.Agent.options(s))
	}
	c.Notify = l.notify()
	c.DNS, c.Templates, c.Releases = l.dns(), l.templates(), l.releases(c)
	c.Users = l.users(c)
	l.unknown()
	if l.problems != nil {
		return nil, &Error{Problems: l.problems, Warnings: l.warnings, Document: l.doc}
	}
	c.Warnings = l.warnings
	return c, nil
}

// skipped warns of files of [include] that are missing, in Supervisor's words.
func (l *loader) skipped() {
	for _, s := range l.doc.Skipped {
		kind := ini.KindNoIncludeMatch
		text := fmt.Sprintf(`No file matches via include "%s"`, s.Path)
		if s.Err != nil {
			kind, text = ini.KindOther, fmt.Sprintf(`Included file "%s" cannot be read: %v`, s.Path, s.Err)
		}
		l.warn(Problem{Pos: s.Pos, Section: "include", Key: "files", Kind: kind, Subject: s.Path, Text: text})
	}
}

// replaced warns if two files use the same section for different programs, and if one file sets an option twice. A second file can add options to a section
// and replace some.
func (l *loader) replaced() {
	for _, r := range l.doc.Replaced {
		switch {
		case r.Pos.File == r.By.File && !r.Same:
			l.warn(Problem{
				Pos:     r.By,
				Section: r.Section,
				Key:     r.Key,
				Text:    fmt.Sprintf("it replaces the value in line %d: leave one of the two out", r.Pos.Line),
			})
		case r.Pos.File != r.By.File && strings.Contains(r.Section, ":") &&
			slices.Contains([]string{"command", "programs", "password", "url"}, r.Key):
			l.warn(Problem{
				Pos:     r.By,
				Section: r.Section,
				Text: fmt.Sprintf("%s has this section too, and its %s= is lost: rename one of the two sections",
					r.Pos, r.Key),
			})
		}
	}
}

// fileProblems returns a problem for each file that could not be read and each line that could not be parsed. The first one has the text of Python's parser.
func fileProblems(path string, err error) []Problem {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		var all []Problem
		for _, e := range joined.Unwrap() {
			all = append(all, fileProblems(path, e)...)
		}
		return all
	}
	var syntax *ini.SyntaxError
	if errors.As(err, &syntax) {
		var all []Problem
		for i, bad := range syntax.Lines {
			kind := ini.KindOther
			text := "not a section and not an option: " + ini.Repr(strings.TrimRight(bad.Text, "\n"))
			if i == 0 {
				kind, text = ini.KindBadLine, syntax.Error()
			}
			if syntax.NoHeader {
				kind = ini.KindMissingSectionHeader
			}
			all = append(all, Problem{
				Pos:       ini.Position{File: syntax.File, Line: bad.Line},
				Kind:      kind,
				Text:      text,
				Sensitive: true,
			})
		}
		return all
	}
	var encoding *ini.EncodingError
	if errors.As(err, &encoding) {
		return []Problem{{Pos: encoding.Pos, Kind: ini.KindBadEncoding, Text: err.Error()}}
	}
	var include *ini.IncludeError
	if errors.As(err, &include) {
		return []Problem{problemOf(include).at(include.Pos, "include", "")}
	}
	return []Problem{problemOf(err).at(ini.Position{File: path}, "", "")}
}

// Document returns the text that the configuration was read from, with the place of each option. Each call makes a new one.
func (c *Config) Document() *ini.Document { return c.source.packed.Unpack() }

// ProgramSection returns where the section of a program is; the zero value when there is none.
func (c *Config) ProgramSection(program string) ini.Position {
	if c.source == nil { // it was not read
		return ini.Position{}
	}
	for _, kind := range kindNames {
		if pos := c.source.packed.Header(kind + ":" + program); pos != (ini.Position{}) {
			return pos
		}
	}
	return ini.Position{}
}

// IncludePatterns returns the absolute patterns of [include].
func (c *Config) IncludePatterns() []string {
	l := c.source.again()
	patterns, _, _ := l.doc.Patterns(l.here, l.global()) // an error means that there is no [include]: the load has refused all others
	return patterns
}

// ProgramOf returns the program that a section defines, "" for a section of another kind.
func ProgramOf(section string) string {
	if kind, name, _ := strings.Cut(section, ":"); slices.Contains(kindNames[:], kind) {
		return name
	}
	return ""
}

// WithNumprocs returns the configuration as it is when the program's section says numprocs=n.
func (c *Config) WithNumprocs(program string, n int) (*Config, error) {
	l := c.source.again()
	for _, kind := range kindNames {
		if section := kind + ":" + program; l.doc.Has(section) {
			l.doc = l.doc.With(section, "numprocs", fmt.Sprint(n))
			fresh, err := l.load()
			if err == nil {
				err = fresh.mistakes(func(b Broken) bool { return b.concerns(section) })
			}
			if err != nil {
				return nil, err
			}
			return fresh, nil
		}
	}
	return nil, fmt.Errorf("set numprocs of %s: no such program", program)
}
