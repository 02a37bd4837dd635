package config

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/domain"
)

const (
	domainKey         = "domain"
	requestTimeoutKey = "request_timeout"

	defaultRequestTimeout = "60"
)

// A WebProgram is a program of an app that has a domain.
type WebProgram struct {
	Name string
	process.Web
	// HasReadyTimeout is true if the app's file sets ready_timeout for the program.
	HasReadyTimeout bool
}

// Domains returns the entries of all WebPrograms.
func (a *App) Domains() (entries []domain.Entry) {
	for _, p := range a.WebPrograms {
		entries = append(entries, p.Domains...)
	}
	return entries
}

// webOptions returns the options that are read only for a program of an app that has a domain.
func (p *programSpec) webOptions() []option {
	return []option{
		option{
			name:  domainKey,
			value: "shop.example.com",
			kind:  exampleValue,
			text: "in an app, the names under which the nodes serve the program over HTTPS, as [http://]NAME[/PATH], " +
				"separated by commas, where *.example.com matches one label; " +
				"port then defaults to auto, and ready_check to a connection to that port",
			field: funcField{write: p.setDomains, read: func() any { return p.ServedDomains() }},
		}.openIf(namesOfAdmin()),
		p.redirectFromOption(),
		newOption(requestTimeoutKey, defaultRequestTimeout,
			"seconds that a request waits for a replica, and again for the head of its response; "+
				"a stop waits as long for open requests",
			&p.RequestTimeout, process.ParsePeriod).requiring(domainKey).open(),
	}
}

func (p *programSpec) setDomains(text string) (err error) {
	p.Domains, err = domain.ParseList(text)
	return err
}

func formatDomains(entries []domain.Entry) string {
	var urls []string
	for _, e := range entries {
		urls = append(urls, e.URL())
	}
	return strings.Join(urls, ", ")
}

// readWebOptions fills p.Web. Where a domain has no effect, the options are not parsed, because Supervisor
// accepts any value, and a stored version may have one.
func (s section) readWebOptions(p *programSpec) {
	v, _ := s.lookup(domainKey)
	s.appendsLocation = false
	s.ignoresEmpty = true
	switch {
	case v.Text == "" || isFromDefaultSection(s.doc, domainKey, v.Pos):
	case s.scope == nil || SectionKind(s.name) != Programs.String():
		s.warnAt(v.Pos, domainKey, "it has an effect only in a [program:x] of an app: move it there, or remove it")
	case !s.scope.HasDomains:
		s.warnAt(v.Pos, domainKey, "it has no effect, because this version was deployed by a release of supvisors "+
			"that does not support domains: deploy the app again")
	case s.isScheduled():
		s.failAt(v.Pos, domainKey, "a job does not serve requests between its runs: remove domain or schedule")
	default:
		s.read(p.webOptions())
		expanded, isExpanded := s.lookupExpanded(domainKey) // A check of a folder may lack the variables of the nodes.
		// An invalid entry also gives the program a port, so that %(port)d causes no second error.
		p.replicas.HasDomain = strings.Trim(expanded.Text, ", \t\n") != "" || !isExpanded
		if !p.HasDomain() {
			p.Web = process.Web{}
		}
	}
}

// defaultReadyCheck returns the ready_check of a replica that has a domain.
func defaultReadyCheck(port int) process.Check {
	return process.Check{Kind: process.CheckTCP, Target: "tcp://127.0.0.1:" + strconv.Itoa(port)}
}

// A domainLine is the unexpanded domain option of a program, which may be inherited.
type domainLine struct {
	section string
	ini.Value
	// redirects is the unexpanded redirect_from of the program.
	redirects ini.Value
	// timeout is the unexpanded request_timeout of the program.
	timeout         string
	hasReadyTimeout bool
}

// findDomainLines returns the domain options of the programs, in the order of the file.
func findDomainLines(doc *ini.Document) (lines []domainLine) {
	for _, section := range doc.Sections() {
		if v, _, _ := Lookup(doc, section, domainKey); v.Text != "" && SectionKind(section) == Programs.String() {
			timeout, _, _ := Lookup(doc, section, requestTimeoutKey)
			ready, _, _ := Lookup(doc, section, "ready_timeout")
			line := domainLine{section: section, Value: v, timeout: timeout.Text, hasReadyTimeout: ready.Text != ""}
			line.redirects, _, _ = Lookup(doc, section, redirectFromKey)
			lines = append(lines, line)
		}
	}
	return lines
}

// readWebPrograms reads the entries of all programs, including those of other nodes, and checks them together.
func (a *appLoader) readWebPrograms(lines []domainLine) (programs []WebProgram) {
	var all []domain.Entry
	users := map[string]string{}
	for _, line := range lines {
		reject := func(format string, args ...any) {
			a.fail(Problem{Text: fmt.Sprintf(format, args...)}.at(line.Pos, line.section, domainKey))
		}
		entries, err := domain.ParseList(a.expandNames(line.section, line.Text))
		if err != nil && !a.doc.Has(line.section) { // readWebOptions reports the errors of this node's programs.
			reject("%v", err)
		}
		for _, e := range entries {
			if other, isTaken := users[e.Location()]; isTaken {
				reject("%s occurs twice, because [%s] has it too: give each program its own name or path", e.Location(), other)
				break
			}
			users[e.Location()] = line.section
		}
		redirects, err := a.parseRedirectLine(line, entries)
		if err != nil && !a.doc.Has(line.section) {
			a.fail(Problem{Text: err.Error()}.at(line.redirects.Pos, line.section, redirectFromKey))
		}
		entries = append(entries, redirects...)
		if name := findRedirectClash(all, entries); name != "" {
			reject("%s is in redirect_from, and occurs again in the app: remove one of the two", name)
		}
		all = append(all, entries...)
		if len(all) > domain.MaxEntries || len(domain.Names(all)) > domain.MaxNamesInApp {
			reject("an app can have at most %d names in %d entries: split the app",
				domain.MaxNamesInApp, domain.MaxEntries)
			return nil
		}
		web := process.Web{Domains: entries, RequestTimeout: a.parseRequestTimeout(line)}
		program := WebProgram{Name: sectionName(line.section), Web: web, HasReadyTimeout: line.hasReadyTimeout}
		programs = append(programs, program)
	}
	return programs
}

// parseRequestTimeout returns the program's request_timeout, or the default if the value is missing or invalid. An
// invalid value is reported by the nodes that run the program.
func (a *appLoader) parseRequestTimeout(line domainLine) time.Duration {
	text, _ := ini.Expand(line.timeout, requestTimeoutKey, a.globalVars())
	timeout, err := process.ParsePeriod(text)
	if err != nil {
		timeout, _ = process.ParsePeriod(defaultRequestTimeout)
	}
	return timeout
}

// expandNames expands the domain or redirect_from of a program. It returns "" if that needs a variable that this node
// lacks.
func (a *appLoader) expandNames(section, text string) string {
	names := ini.Vars{"program_name": sectionName(section), "group_name": a.source.Name}
	expanded, err := ini.Expand(text, domainKey, names, a.globalVars())
	if err != nil {
		return ""
	}
	return expanded
}
