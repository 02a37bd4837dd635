package scaffold

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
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
		"Drupal": {
			uploaded: files{"web/index.php": "", "web/sites/default/default.settings.php": ""},
			shared:   []string{"web/sites/default/files/"},
			says:     "Commit web/sites/default/settings.php",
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
		"denial with an unknown condition": {
			uploaded: files{"index.php": "", ".htaccess": "RewriteCond %{TIME_HOUR} ^0\nRewriteRule .* - [F,L]"},
			says:     `"RewriteCond %{TIME_HOUR} ^0" from .htaccess`,
		},
		"redirect to a login": {
			uploaded: files{"index.php": "", "a/.htaccess": "RewriteCond %{HTTP_COOKIE} !id\r\nRewriteRule .* /in.php [R,L]"},
			says:     "redirects that depend on the visitor from a/.htaccess",
		},
		"blocked visitors": {
			uploaded: files{"index.php": "", "lists/.htaccess": "Deny from 192.0.2.1"},
			says:     "blocked visitors from lists/.htaccess",
		},
		"rewrite in a subfolder beside pages": {
			uploaded: files{"index.html": "", "api/index.php": "", "api/.htaccess": "RewriteRule (.*) index.php?url=$1"},
			has:      []string{"serve.sh .\n"}, says: "PHP settings of api/.htaccess",
		},
	})
}

func TestOnlyUntranslatedConditionsAreNamed(t *testing.T) {
	if _, err := exec.LookPath("awk"); err != nil {
		t.Skip("needs awk")
	}
	for _, condition := range []string{
		"%{REQUEST_URI} ^/a", `"%{HTTP:X-Key}" "!=a b"`, "%{DOCUMENT_ROOT}/down.html -f", "%{HTTPS}:%{SERVER_PORT} off",
		"%{REQUEST_FILENAME}%{SCRIPT_FILENAME}%{THE_REQUEST}%{REQUEST_METHOD}%{QUERY_STRING}%{REQUEST_SCHEME} a",
		"%{REMOTE_ADDR}%{REMOTE_HOST}%{SERVER_NAME}%{SERVER_PROTOCOL}%{ENV:REDIRECT_STATUS} a",
		"%{ENV:robot} 1", "$1 a", "%{HTTP_HOST}%1 a", "expr true", "%{SERVER_PORT} -gt80", "%{REQUEST_FILENAME} !-l",
	} {
		text := "RewriteCond " + condition + "\nRewriteRule ^ - [F]\n"
		awk := exec.Command("awk", "-f", "phpserver/htaccess.awk")
		awk.Env = []string{"LC_ALL=C"}
		awk.Stdin = strings.NewReader(text)
		rules, err := awk.Output()
		must(t, err)
		alwaysHolds := strings.Contains(string(rules), "set $any 0; set $any 1;")
		if isNamed := findUntestableCondition(text) != ""; isNamed != alwaysHolds {
			t.Errorf("%s: init names it: %v, and the rules are:\n%s", condition, isNamed, rules)
		}
	}
}
