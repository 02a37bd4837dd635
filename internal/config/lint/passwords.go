package lint

import (
	"path/filepath"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/secret"
)

// Passwords warns of variables in the files of a set that look like passwords. Every node keeps these files. It never quotes a value.
func Passwords(doc *ini.Document, set config.Set) (all []config.Problem) {
	for _, section := range doc.Sections() {
		v, _ := doc.Lookup(section, "environment")
		if filepath.Dir(v.Pos.File) != set.Dir {
			continue
		}
		pairs, _ := ini.Pairs(v.Text) // the load has reported the error
		for _, p := range pairs {
			if p.Value != "" && !strings.Contains(p.Value, "%(ENV_") &&
				(secret.IsPasswordName(p.Key) || secret.HasURLPassword(p.Value)) {
				all = append(all, config.Problem{
					Pos:     v.Pos,
					Section: section,
					Key:     "environment",
					Text: p.Key +

						" looks like a password, and every node keeps the whole set: put it into a file on the node, and name the file in secret_env",
				})
			}
		}
	}
	return all
}
