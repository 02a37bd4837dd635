package config

import (
	"slices"
	"strings"
)

// secretOptions are the options that hold secrets. The loader cannot consult the option tables, which refer to it, so
// TestSecretOptions checks that the list has every option whose field has a type of package secret.
var secretOptions = []string{checkHeadersKey, "cluster_secret", "environment", "password", "read_only_password", "url"}

// IsSecretOption reports whether the value of an option is a secret, regardless of its section.
func IsSecretOption(key string) bool { return slices.Contains(secretOptions, key) }

// mayHoldSecret reports whether an error must not quote the value of an option. That is so for secret options, and for
// every value that is more than a plain word: a command line, an address, or a value with an environment variable.
// An empty key stands for an error about the section as a whole.
func (l *loader) mayHoldSecret(section, key string) bool {
	if l.doc == nil {
		return false
	}
	if key == "" {
		return slices.ContainsFunc(l.doc.Keys(section), func(key string) bool { return l.swallowsOption(section, key) })
	}
	v, _, _ := Lookup(l.doc, section, key)
	if key == domainKey || key == redirectFromKey || key == "trusted_proxies" {
		// These lists of public names have spaces and schemes. A later line with a colon may be a swallowed option.
		_, continuation, _ := strings.Cut(strings.ReplaceAll(v.Text, "://", ""), "\n")
		return strings.ContainsAny(v.Text, "@=") || strings.Contains(v.Text, "%(ENV_") || strings.Contains(continuation, ":")
	}
	return IsSecretOption(key) || strings.ContainsAny(v.Text, " \t\n@=") ||
		strings.Contains(v.Text, "://") || strings.Contains(v.Text, "%(ENV_")
}

// swallowsOption reports whether the value of an ordinary option continues with a line that looks like another option.
// A line such as password=… that is indented by mistake becomes a part of the value above it.
func (l *loader) swallowsOption(section, key string) bool {
	if l.doc == nil {
		return false
	}
	v, _ := l.doc.Lookup(section, key)
	_, continuation, _ := strings.Cut(v.Text, "\n")
	return strings.Contains(continuation, "=") && !IsSecretOption(key)
}
