package scaffold

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestPagesWithPHPAreNoStaticSite(t *testing.T) {
	for script, want := range map[string]string{
		"public/mail/send.php": "", "public/node_modules/a/demo.php": "public", "tools/sync.php": "public",
	} {
		p, err := openProject(t.Context(), writeProject(t, "shop", files{"public/index.html": "", script: ""}))
		if err != nil {
			t.Fatal(err)
		}
		if got := findPages(p); got != want {
			t.Errorf("with %s, the static site is %q, want %q", script, got, want)
		}
	}
}

func TestPHPLayouts(t *testing.T) {
	checkProjects(t, map[string]projectTest{
		"script beside pages": {
			uploaded: files{"index.html": "", "contact.php": "", "Procfile": "web: heroku-php-apache2"},
			has:      []string{"serve.sh .\n"},
		},
		"script in a built site": {
			uploaded: files{
				"package.json":       `{"scripts": {"build": "vite build"}, "devDependencies": {"vite": "7"}}`,
				"index.html":         "",
				"public/contact.php": "",
			},
			says: "Move public/contact.php",
		},
	})
}

func TestFindBelowLinkedFolder(t *testing.T) {
	folder := writeProject(t, "shop", files{"site/a/a.php": "", "site/old/a.php": "", "site2/a.php": "", ".gitignore": "old/"})
	must(t, os.Symlink("site", filepath.Join(folder, "public")))
	p, err := openProject(t.Context(), folder)
	must(t, err)
	if got, want := p.findBelow("public", "*.php"), []string{"site/a/a.php"}; !slices.Equal(got, want) {
		t.Errorf("found %q, want %q", got, want)
	}
}

func TestIgnoredAccessRulesAreNamed(t *testing.T) {
	checkProjects(t, map[string]projectTest{
		"login in a static site": {
			uploaded: files{"index.html": "", "members/.htaccess": "Require valid-user"},
			says:     "the files that members/.htaccess protects",
		},
		"redirect to HTTPS in a subfolder beside pages": {
			uploaded: files{
				"index.html": "", "api/index.php": "", "api/.htaccess": "RewriteCond %{HTTPS} off\nRewriteRule ^ https://a/",
			},
			has: []string{"serve.sh .\n"}, says: "api/.htaccess redirects to HTTPS endlessly",
		},
	})
}
