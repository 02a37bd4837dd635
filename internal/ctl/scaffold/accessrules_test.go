package scaffold

import "testing"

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

func TestIgnoredAccessRulesAreNamed(t *testing.T) {
	checkProjects(t, map[string]projectTest{
		"login in a static site": {
			uploaded: files{"index.html": "", "members/.htaccess": "Require valid-user"},
			says:     "the files that members/.htaccess protects",
		},
		"denial with a condition": {
			uploaded: files{"index.php": "", ".htaccess": "RewriteCond %{REQUEST_URI} ^/invoices/\nRewriteRule .* - [F,L]"},
			says:     "Check the access rules of .htaccess",
		},
		"denial by default": {
			uploaded: files{"index.php": "", "lists/.htaccess": "<Files users.csv>\nOrder allow,deny\n</Files>"},
			says:     "Check the access rules of lists/.htaccess",
		},
	})
}
