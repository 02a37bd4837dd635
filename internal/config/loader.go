package config

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/domain"
)

// loader holds the state of one load of a configuration. It collects all problems instead of stopping at the
// first. A loader is used by a single goroutine.
type loader struct {
	doc  *ini.Document
	path string
	here string
	// host is the value of %(host_node_name)s.
	host  string
	flags Flags
	// isPartial keeps an error in a program or group from failing the whole load.
	isPartial bool
	// isUnchecked keeps an error in any other section from failing the load too.
	isUnchecked bool
	// skipsLogFolders omits the check that the folders of log files exist, which would block on a hanging disk.
	skipsLogFolders bool
	// readAt is when the files were read, in microseconds since the Unix epoch.
	readAt int64

	sets   []Set
	limits []NodeSelector
	apps   []SavedApp
	// localNames holds the names that the nodes options of apps are matched against.
	localNames []string
	// scope is nil unless the document is the file of an app.
	scope *AppScope
	// hasDomainMark and hasSiteMark are true if the file of an app has domainMark and siteMark.
	hasDomainMark, hasSiteMark bool
	// literalDomains is the result of findLiteralDomains. It is set only for the version that limits an operator.
	literalDomains map[string][]domain.Entry
	// isOffline is true if the files are checked for nodes that are not known, so that no daemon will use the result.
	isOffline bool

	// environ holds the daemon's environment variables, with ENV_ before each name.
	environ ini.Vars
	// env is environ plus the variables from [supervisord] environment, once that section has been read.
	env ini.Vars
	// withheld names the variables that the files of apps cannot use.
	withheld Variables

	problems []Problem
	warnings []Problem
	// reported holds the dedupKey of each problem, because several sections may read the same option.
	reported map[Problem]bool
	warned   map[Problem]bool
	// visited holds the names of the sections that were read. All others are reported as unknown.
	visited map[string]bool
	// dependents maps each process with depends_on or restart_with to its section.
	dependents map[*process.Spec]*section
	reader     *programReader
	// socketUsers maps each process with the sockets option to its section.
	socketUsers map[*process.Spec]*section
	// templates maps each program with replicas to its section.
	templates map[*ReplicaTemplate]*section
}

// source holds the input of a load, so that the configuration can be evaluated again without reading the files.
type source struct {
	// loader holds only the settings of the original loader, without its document and results.
	loader loader
	packed *ini.Packed
}

// saveSource returns a compact copy of the loader's input.
func (l *loader) saveSource() *source {
	return &source{
		loader: loader{
			path:       l.path,
			here:       l.here,
			host:       l.host,
			flags:      l.flags,
			isPartial:  l.isPartial,
			readAt:     l.readAt,
			environ:    l.environ,
			apps:       l.apps,
			localNames: l.localNames,
		},
		packed: l.doc.Pack(),
	}
}

// newLoader returns a fresh loader for the saved input.
func (s *source) newLoader() *loader {
	l := s.loader
	l.doc = s.packed.Unpack()
	l.reset()
	return &l
}

// reset discards the results of an earlier load.
func (l *loader) reset() {
	l.env = maps.Clone(l.environ)
	l.problems = nil
	l.warnings = nil
	l.reported = nil
	l.warned = map[Problem]bool{}
	l.visited = map[string]bool{}
	l.dependents = map[*process.Spec]*section{}
	l.templates = map[*ReplicaTemplate]*section{}
	l.socketUsers = map[*process.Spec]*section{}
}

// globalVars returns the variables for %(name)s placeholders that do not depend on a section.
func (l *loader) globalVars() ini.Vars {
	vars := ini.Vars{"here": l.here, "host_node_name": l.host}
	maps.Copy(vars, l.env)
	return vars
}

func (l *loader) fail(p Problem) {
	p.Sensitive = p.Sensitive || p.Kind != ini.KindWithheldVariable && l.mayHoldSecret(p.Section, p.Key)
	place := p.dedupKey()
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

// section returns a reader for the named section and marks the section as visited.
func (l *loader) section(name string) *section {
	s := &section{loader: l, name: name, vars: ini.Vars{"here": l.here, "host_node_name": l.host}}
	l.visited[name] = true
	return s
}

// sectionsWithPrefix returns the section names that begin with prefix, in file order.
func (l *loader) sectionsWithPrefix(prefix string) []string {
	return slices.DeleteFunc(l.doc.Sections(), func(name string) bool { return !strings.HasPrefix(name, prefix) })
}

// section reads the options of one section. An invalid option is recorded as a problem and treated as unset.
type section struct {
	*loader
	name string
	// vars holds the section's own placeholder variables, in addition to loader.env.
	vars ini.Vars
	// appendsLocation adds the section and file names to error messages, as Supervisor does for programs.
	appendsLocation bool
	// ignoresEmpty treats an option with an empty value as unset.
	ignoresEmpty bool
	// lenient turns invalid values into warnings instead of errors, as Supvisors does.
	lenient bool
	// hasBadEnvironment is true if the environment option is invalid. It suppresses follow-up errors about
	// missing ENV_ variables.
	hasBadEnvironment bool
}

func (s *section) pos() ini.Position { return s.doc.Header(s.name) }

// lookup returns the text of an option, unexpanded.
func (s *section) lookup(key string) (ini.Value, bool) {
	v, _, ok := Lookup(s.doc, s.name, key)
	return v, ok
}

// optionPos returns the position of an option, or of the section header if the option is not set.
func (s *section) optionPos(key string) ini.Position {
	if v, ok := s.lookup(key); ok {
		return v.Pos
	}
	return s.pos()
}

// expand replaces the %(name)s placeholders in the value of an option.
func (s *section) expand(text, option string) (string, error) {
	return ini.Expand(text, option, s.vars, s.env)
}

// lookupExpanded returns the value of an option with its placeholders replaced. ok is false if the option is
// unset or the expansion fails.
func (s *section) lookupExpanded(key string) (v ini.Value, ok bool) {
	v, ok = s.lookup(key)
	if !ok {
		return v, false
	}
	// As an exception, cpu_max=150% may be written without doubling the percent sign.
	if key == "cpu_max" && !strings.Contains(v.Text, "%(") {
		v.Text = strings.ReplaceAll(v.Text, "%%", "%")
		return v, true
	}
	text, err := s.expand(v.Text, s.definingSection(key, v.Pos)+"."+key)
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
	in := s.definingSection(key, pos)
	p := problemOf(err).at(pos, in, key)
	if s.hasBadEnvironment && p.lacksEnvironmentVariable() {
		return
	}
	if s.isOffline && p.lacksEnvironmentVariable() {
		s.warnAt(pos, key, "the variable "+strings.TrimPrefix(p.Subject, "ENV_")+missingHereText)
		return
	}
	if name := strings.TrimPrefix(p.Subject, "ENV_"); p.lacksEnvironmentVariable() && slices.Contains(s.withheld, name) {
		text := name + " is withheld from apps, because another section of the node uses it: " +
			"give the app its own value with supervisorctl secret set, or ask an admin to deploy this file"
		s.loader.fail(Problem{Kind: ini.KindWithheldVariable, Text: text}.at(pos, in, key))
		return
	}
	if s.appendsLocation {
		p.Brief = p.BriefText()
		p.Text += fmt.Sprintf(" in section %s (file: %s)", ini.Repr(in), ini.Repr(s.doc.Header(in).File))
	}
	s.loader.fail(p)
}

// reportInvalid reports a value that cannot be parsed: as a warning in a lenient section, otherwise as an
// error.
func (s *section) reportInvalid(pos ini.Position, key string, err error) {
	if !s.lenient {
		s.failWith(pos, key, err)
		return
	}
	p := problemOf(err).at(pos, s.name, key)
	p.Sensitive = s.mayHoldSecret(s.name, key)
	s.loader.warn(p)
}

func (s *section) warnAt(pos ini.Position, key, text string) {
	s.loader.warn(Problem{Pos: pos, Section: s.definingSection(key, pos), Key: key, Text: text})
}

// fail reports an error that concerns the whole section.
func (s *section) fail(text string) { s.failAt(s.pos(), "", text) }

func parseString(s string) (string, error) { return s, nil }
