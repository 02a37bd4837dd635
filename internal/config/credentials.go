package config

import (
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
)

// This file finds the node's own credentials. No app inherits them, even if [supervisord] environment gives them to all
// programs, and even if the version has no Inheritance.

// EnvironmentForApps returns the variables of [supervisord] environment that apps inherit.
func (c *Config) EnvironmentForApps() []process.EnvVar {
	return slices.DeleteFunc(slices.Clone(c.Supervisord.Environment), func(v process.EnvVar) bool {
		return slices.Contains(c.Credentials, v.Name)
	})
}

// urlAuthority matches the part of a URL between its scheme and its path. The submatch is the login.
var urlAuthority = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`://([^/\s]*@)?[^/?\s]*`) })

// credentialsInOption returns the variables that an unexpanded option uses as credentials.
func credentialsInOption(section, key, text string) (names []string) {
	switch {
	case key == "environment": // This option only passes variables on.
	case key == "url": // The path of a webhook is often its password. Its host is no secret.
		return variablesIn(urlAuthority().ReplaceAllString(text, "$1"))
	case key == checkHeadersKey:
		for line := range strings.Lines(text) {
			if header, value, _ := strings.Cut(line, ":"); isCredentialHeader(header) {
				names = append(names, variablesIn(value)...)
			}
		}
	case IsSecretOption(key):
		return variablesIn(text)
	default:
		for _, match := range urlAuthority().FindAllStringSubmatch(text, -1) {
			_, password, _ := strings.Cut(match[1], ":")
			names = append(names, variablesIn(password)...)
		}
		for _, name := range variablesIn(text) {
			if SectionKind(section) == "notify" && secret.IsSuspectName(name) {
				names = append(names, name)
			}
		}
	}
	return names
}

func isCredentialHeader(name string) bool {
	name = strings.ToLower(strings.TrimSpace(name))
	return strings.HasSuffix(name, "authorization") || name == "cookie" || secret.IsSuspectName(name)
}

// findCredentialVariables returns the credentials of the node's own sections. [supervisord] environment can copy
// a credential from or to another variable. Those variables count too.
func (l *loader) findCredentialVariables() (names Variables) {
	for _, section := range l.doc.Sections() {
		for _, key := range slices.Concat(l.doc.Keys("DEFAULT"), l.doc.Keys(section)) {
			if v, _ := l.doc.Lookup(section, key); strings.Contains(v.Text, "%(ENV_") {
				names = append(names, credentialsInOption(section, key, v.Text)...)
			}
		}
	}
	if names == nil {
		return nil
	}
	sources := l.findVariableSources()
	for _, name := range slices.Clone(names) {
		names = append(names, sources[name]...)
	}
	var copies []string
	for name, from := range sources {
		if slices.ContainsFunc(from, func(source string) bool { return slices.Contains(names, source) }) {
			copies = append(copies, name)
		}
	}
	return union(names, copies)
}

// findVariableSources maps each variable of [supervisord] environment to the variables that its value refers to.
func (l *loader) findVariableSources() map[string][]string {
	// Outside quotes, a value can only be a plain word. So each placeholder becomes its name between two marks.
	const mark = ".placeholder."
	option, _ := l.doc.Lookup("supervisord", "environment")
	text := envPlaceholder().ReplaceAllString(option.Text, mark+"${1}"+mark)
	pairs, _, _ := ini.ReadPairs(strings.ReplaceAll(text, "%", "")) // readSupervisord reports errors.
	sources := map[string][]string{}
	for _, pair := range pairs {
		parts := strings.Split(pair.Value, mark)
		for i := 1; i < len(parts); i += 2 {
			sources[pair.Key] = append(sources[pair.Key], parts[i])
		}
	}
	return sources
}
