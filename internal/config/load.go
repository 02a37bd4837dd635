package config

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/shellword"
)

// Load reads the configuration file and the files that it includes. The flags override the files. If the
// configuration is invalid, the error is an *Error that lists every problem.
//
// Load reads files with the read function unless it is nil. Callers use this to verify signatures. If read returns an
// *fs.PathError for an included file, that file is skipped with a warning. Any other error fails the load.
func Load(path string, flags Flags, read func(path string) ([]byte, error)) (*Config, error) {
	return load(path, flags, ini.Loader{Read: read}, tolerateNothing)
}

// LoadPartly is like Load, but tolerates errors in programs and groups: such a group appears in
// Config.Broken instead of Config.Groups. Any other error fails the load.
func LoadPartly(path string, flags Flags, read func(path string) ([]byte, error)) (*Config, error) {
	return load(path, flags, ini.Loader{Read: read}, tolerateGroups)
}

// LoadDraft is like LoadPartly, but reads the files as if the draft had already been written to disk.
func LoadDraft(path string, flags Flags, draft ini.Draft) (*Config, error) {
	return load(path, flags, ini.Loader{Draft: draft}, tolerateGroups)
}

// LoadWholeDraft is like LoadDraft, but fails on every error, as Load does.
func LoadWholeDraft(path string, flags Flags, draft ini.Draft) (*Config, error) {
	return load(path, flags, ini.Loader{Draft: draft}, tolerateNothing)
}

// LoadUnchecked is like LoadPartly, but fails only if the files cannot be parsed or have no [supervisord] section. It
// shows what an unfinished configuration sets. The result may be inconsistent, so no daemon must run with it.
func LoadUnchecked(path string, flags Flags) (*Config, error) {
	return load(path, flags, ini.Loader{}, tolerateAll)
}

// A tolerance selects which errors in the sections a load ignores.
type tolerance int

const (
	tolerateNothing tolerance = iota
	tolerateGroups
	tolerateAll
)

func load(path string, flags Flags, files ini.Loader, tolerated tolerance) (*Config, error) {
	l, err := newLoader(path, flags)
	if err == nil {
		l.isPartial = tolerated >= tolerateGroups
		l.isUnchecked = tolerated == tolerateAll
		l.readAt = time.Now().UnixMicro()
		l.doc, err = files.Load(path, l.globalVars())
	}
	if err == nil {
		err = l.adaptToNode(files)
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
		return nil, fmt.Errorf("cannot find the name of the host: %w", err)
	}
	l := &loader{path: path, here: here, host: host, environ: ini.EnvVars(os.Environ()), flags: flags}
	l.reset()
	return l, nil
}

// load builds a Config from the parsed document. It reads the sections in the same order as Supervisor.
func (l *loader) load() (*Config, error) {
	c := &Config{
		Path:     l.path,
		Here:     l.here,
		Included: l.doc.Included,
		Sets:     l.sets,
		Limits:   l.limits,
		source:   l.saveSource(),
	}
	l.warnAboutSkippedFiles()
	l.warnAboutReplacedOptions()
	if !l.doc.Has("supervisord") {
		l.fail(Problem{
			Pos:  ini.Position{File: l.path},
			Kind: ini.KindMissingSupervisord,
			Text: ".ini file does not include supervisord section",
		})
	}
	c.Supervisord = l.readSupervisord()
	c.Groups, c.Broken = l.readGroups(c.Supervisord.Environment)
	c.omitsAutostartInSet = l.listOmittedAutostarts(c)
	c.Inet, c.Unix = l.readServers()
	l.applyFlags(&c.Supervisord)
	c.ServerURL = serverURL(c.Inet, c.Unix)
	resolveServerURL(c.Groups, c.ServerURL)
	c.Ctl = l.readOptionalCtl()
	c.Supvisors = l.readSupvisors(c.Inet)
	for i := range c.Inet {
		l.applyLoginDefault(&c.Inet[i], c.Supvisors)
	}
	l.warnAboutPlainHTTP(c)
	c.Rest = l.readRestServers(c)
	l.warnAboutUnusedCACerts(c)
	if servesAPI(c.Rest, "device") {
		s := l.section("device")
		c.Device = new(Device)
		s.read(c.Device.options(s))
	}
	if servesAPI(c.Rest, "agent") {
		s := l.section("agent")
		c.Agent = new(Agent)
		s.read(c.Agent.options(s))
	}
	c.Notify = l.readNotifySections()
	c.Ingress = l.readIngress(c)
	c.DNS = l.readDNS()
	c.Templates = l.readTemplates()
	c.Releases = l.readReleases(c)
	c.Users = l.readUsers(c)
	c.ProxyLogin = l.readProxyLogin()
	l.warnAboutUnknown()
	ignoresProblems := l.isUnchecked && l.doc.Has("supervisord")
	if l.problems != nil && !ignoresProblems {
		return nil, &Error{Problems: l.problems, Warnings: l.warnings, Document: l.doc}
	}
	l.addApps(c)
	c.Warnings = l.warnings
	return c.RejectGroups(l.findExclusiveWithoutVoters(c))
}

// warnAboutSkippedFiles warns about [include] files that are missing or unreadable, using Supervisor's message.
func (l *loader) warnAboutSkippedFiles() {
	for _, s := range l.doc.Skipped {
		kind := ini.KindNoIncludeMatch
		text := fmt.Sprintf(`No file matches via include "%s"`, s.Path)
		if s.Err != nil {
			kind, text = ini.KindOther, fmt.Sprintf(`Included file "%s" cannot be read: %v`, s.Path, s.Err)
		}
		l.warn(Problem{Pos: s.Pos, Section: "include", Key: "files", Kind: kind, Subject: s.Path, Text: text})
	}
}

// warnAboutReplacedOptions warns if one file sets an option twice, or if two files appear to use the same
// section name for different things. Otherwise a later file may add to a section and override its options.
func (l *loader) warnAboutReplacedOptions() {
	for _, r := range l.doc.Replaced {
		switch {
		case r.Pos.File == r.By.File && !r.Same:
			l.warn(Problem{
				Pos:     r.By,
				Section: r.Section,
				Key:     r.Key,
				Text:    fmt.Sprintf("it replaces the value in line %d: remove one of the two", r.Pos.Line),
			})
		case r.Pos.File != r.By.File && strings.Contains(r.Section, ":") &&
			slices.Contains([]string{"command", "programs", "password", "url"}, r.Key):
			l.warn(Problem{
				Pos:     r.By,
				Section: r.Section,
				Text: fmt.Sprintf("%s has this section too, and its %s= is overridden: rename one of the two sections",
					r.Pos, r.Key),
			})
		}
	}
}

// fileProblems converts err into one problem for each unreadable file and each line with a syntax error. The
// first syntax error of a file has the message of Python's parser.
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

// Document returns a new copy of the parsed files, with the raw value and position of each option.
func (c *Config) Document() *ini.Document { return c.source.packed.Unpack() }

// ProgramSection returns the position of the program's section header, or the zero value if there is none. For
// APP:PROGRAM it returns a position in that section of the app.
func (c *Config) ProgramSection(program string) ini.Position {
	if c.source == nil { // The Config was not loaded from files.
		return ini.Position{}
	}
	for _, t := range c.ReplicaTemplates() {
		if t.First.IsInApp() && t.First.QualifiedProgram() == program {
			return t.Pos
		}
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
	l := c.source.newLoader()
	// The only possible error is a missing [include] section, because the load would have failed on any other.
	patterns, _, _ := l.doc.Patterns(l.here, l.globalVars())
	return patterns
}

// ProgramOf returns the name of the program that a section defines, or "" for other kinds of sections.
func ProgramOf(section string) string {
	if kind, name, _ := strings.Cut(section, ":"); slices.Contains(kindNames[:], kind) {
		return name
	}
	return ""
}

// WithNumprocs returns a new Config in which the program has numprocs=n. It does not read the configuration
// files again. It returns an *Error for a program with replicas.
func (c *Config) WithNumprocs(program string, n int) (*Config, error) {
	for _, t := range c.ReplicaTemplates() {
		if t.First.QualifiedProgram() == program {
			text := fmt.Sprintf("%s has replicas instead of numprocs: use supervisorctl scale %s=%d", program,
				shellword.Quote(t.Name().String()), n)
			return nil, &Error{Problems: []Problem{t.Problem(text)}}
		}
	}
	l := c.source.newLoader()
	for _, kind := range kindNames {
		if section := kind + ":" + program; l.doc.Has(section) {
			l.doc = l.doc.With(section, "numprocs", fmt.Sprint(n))
			fresh, err := l.load()
			if err == nil {
				err = fresh.brokenGroupsError(func(b Broken) bool { return b.hasProblemIn(section) })
			}
			if err != nil {
				return nil, err
			}
			// The new load does not repeat the checks against the rules files, so their results are carried over.
			return fresh.RejectGroups(c.problemsByGroup())
		}
	}
	return nil, fmt.Errorf("set numprocs of %s: no such program", program)
}
