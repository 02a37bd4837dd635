package lint

import (
	"path/filepath"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/secret"
)

// Passwords warns about environment variables that look like passwords in a configuration set, because every
// node stores a copy of the set. The warnings never quote a value.
func Passwords(doc *ini.Document, set config.Set) (all []config.Problem) {
	for _, section := range doc.Sections() {
		v, _ := doc.Lookup(section, "environment")
		if filepath.Dir(v.Pos.File) != set.Dir {
			continue
		}
		for _, name := range findPasswords(doc, section) {
			all = append(all, config.Problem{
				Pos:     v.Pos,
				Section: section,
				Key:     "environment",
				Text: name + " looks like a password, and every node keeps the whole set: " +
					"store it with supervisorctl secret set, or name a file on the node in secret_env",
			})
		}
	}
	return all
}

// findPasswords returns the names of a section's environment variables that look like passwords.
func findPasswords(doc *ini.Document, section string) (names []string) {
	v, _ := doc.Lookup(section, "environment")
	pairs, _ := ini.Pairs(v.Text) // The loader has already reported any error.
	for _, p := range pairs {
		if p.Value != "" && !strings.Contains(p.Value, "%(ENV_") &&
			(secret.IsPasswordName(p.Key) || secret.HasURLPassword(p.Value)) {
			names = append(names, p.Key)
		}
	}
	return names
}
