package config

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// This file decides which variables of the daemon's environment a version of an app inherits. A new version inherits
// none that another section of the node uses, because under Supervisor that is how programs get their passwords. The
// node stores the decision with the version, so that a later change to other sections does not change the app.

// standardVariables describe the host, and reach apps whichever section uses them. So do those that begin with LC_.
var standardVariables = Variables{
	"PATH", "HOME", "USER", "LOGNAME", "SHELL", "PWD", "TERM", "HOSTNAME", "TMPDIR", "TZ", "LANG", "LANGUAGE",
	"SSL_CERT_FILE", "SSL_CERT_DIR", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "http_proxy", "https_proxy", "no_proxy",
}

// An Inheritance divides the variables that the daemon had when the node stored a version of an app.
type Inheritance struct {
	Inherited Variables `json:"inherited,omitempty"`
	Withheld  Variables `json:"withheld,omitempty"`
}

// readInheritance returns nil if there is no such file, as for a version that an earlier release has stored.
func readInheritance(path string) *Inheritance {
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	stored := new(Inheritance)
	_ = json.Unmarshal(data, stored) // With a damaged file, the version counts as new.
	return stored
}

// NeedsInheritance reports whether a node must store an Inheritance with a version that it does not have yet.
func (m AppManifest) NeedsInheritance() bool { return hasDataMark(m[AppFile]) }

// variableUses says which sections use which variables of the daemon's environment.
type variableUses struct {
	// all names the variables of the daemon. common names those of them that any section may use without hiding them
	// from apps: the standard ones, and those that [supervisord] environment gives to all programs.
	all, common Variables
	// byApp maps the name of each app to the variables that its file uses, and "" to those of all other files.
	byApp map[string]Variables
}

func (l *loader) findVariableUses(c *Config) variableUses {
	u := variableUses{byApp: map[string]Variables{"": variablesInSections(l.doc, l.doc.Sections()...)}}
	for placeholder := range l.environ {
		u.all = append(u.all, strings.TrimPrefix(placeholder, "ENV_"))
	}
	slices.Sort(u.all)
	u.common = u.all.filter(func(name string) bool {
		return slices.Contains(standardVariables, name) || strings.HasPrefix(name, "LC_")
	})
	for _, v := range c.EnvironmentForApps() {
		u.common = append(u.common, v.Name)
	}
	for _, file := range l.apps {
		// Most files name no variable that matters, and need not be parsed.
		if variablesIn(string(file.Text)).within(u.all).Without(u.common) != nil {
			u.byApp[file.Name] = AppManifest{AppFile: file.Text}.Variables()
		}
	}
	return u
}

// PlanInheritance returns the Inheritance of a version of the named app that the node would store now.
func (c *Config) PlanInheritance(app string) Inheritance {
	var used Variables
	for user, names := range c.variables.byApp {
		if user != app {
			used = append(used, names...)
		}
	}
	withheld := c.variables.all.within(used).Without(c.variables.common)
	return Inheritance{Inherited: c.variables.all.Without(withheld), Withheld: withheld}
}

// findWithheld returns the variables that a version neither inherits nor gets for its placeholders without asking.
// A variable that the daemon has got since the node stored the version is judged as for a new version.
func (c *Config) findWithheld(file SavedApp) Variables {
	stored := file.Inheritance
	if file.IsDraft && file.InheritanceFile == "" && hasDataMark(file.Text) {
		stored = new(Inheritance)
	}
	if stored == nil {
		return c.Credentials
	}
	added := c.PlanInheritance(file.Name).Withheld.Without(stored.Inherited)
	return union(c.Credentials, added, stored.Withheld.within(c.variables.all).Without(c.variables.common))
}

// Variables returns the variables for which the app's file has placeholders.
func (m AppManifest) Variables() Variables {
	doc, err := ini.ParseStored(AppFile, string(m[AppFile]))
	if err != nil {
		return nil // The load of the app reports the error.
	}
	return variablesInSections(doc, doc.Sections()...)
}

// OperatorVariables returns the variables that an operator may ask for in the proposed version of an app, given the
// last version that an admin has deployed. If the admin's file gives a variable to commands that run as the app's user,
// the operator can read it anyway, and may use it anywhere. Any other variable must stay in the sections that have it.
func OperatorVariables(admin, proposed AppManifest) Variables {
	before, adminErr := parseVersion(admin)
	after, err := parseVersion(proposed)
	if adminErr != nil || err != nil {
		return nil
	}
	var readable, moved Variables
	for _, name := range before.doc.Sections() {
		if s := before.section(name); SectionKind(name) == appKind || ProgramOf(name) != "" && !s.runsAsOtherUser() {
			readable = append(readable, s.variables()...)
		}
	}
	for _, name := range after.doc.Sections() {
		moved = append(moved, after.section(name).variables().Without(before.section(name).variables())...)
	}
	return proposed.Variables().Without(moved.Without(readable))
}

// variables returns the variables that the section refers to. A program also counts those of its defaults.
func (s *section) variables() Variables {
	if ProgramOf(s.name) != "" {
		return variablesInSections(s.doc, s.name, ProgramDefault)
	}
	return variablesInSections(s.doc, s.name)
}
