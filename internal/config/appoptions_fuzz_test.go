package config

import (
	"path/filepath"
	"testing"
)

// FuzzAppOptions checks that no value of the options for data and static sites keeps the daemon from loading its
// configuration, and that accepted paths stay inside the app.
func FuzzAppOptions(f *testing.F) {
	f.Add("shared=db/,a.sqlite3\ndisposable=*.tmp,!cache/\nsticky=true\ncopy_every=1h\ngitignore=true",
		"static=dist/\nfallback=/index.html\ndomain=a.test/x\nredirect_from=www.a.test, http://b.test")
	f.Add("shared=../a,b\\c,*.db\nsticky=auto\nexclude=[a", "static=%(shared)s/../..\nfallback=../x")
	f.Fuzz(func(t *testing.T, appOptions, programOptions string) {
		c := loadSite(t, appOptions+"\n[program:web]\n"+programOptions+"\n")
		for _, app := range c.Apps {
			for _, path := range app.Shared {
				if !filepath.IsLocal(path) {
					t.Errorf("the shared path %q leaves the app", path)
				}
			}
		}
		for _, template := range c.ReplicaTemplates() {
			spec, err := template.Spec(0, 0)
			if err == nil && spec.Static.Fallback != "" && !filepath.IsLocal(spec.Static.Fallback) {
				t.Errorf("the fallback %q leaves the site", spec.Static.Fallback)
			}
		}
	})
}
