package scaffold

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

func TestCheckPHPServer(t *testing.T) {
	const (
		toHTTPS   = "\nRewriteRule ^ https://%{HTTP_HOST}%{REQUEST_URI} [R=301,L]"
		wordPress = "# BEGIN\n<IfModule mod_rewrite.c>\nRewriteEngine On\nRewriteRule ^index\\.php$ - [L]\n" +
			"RewriteCond %{REQUEST_FILENAME} !-f\nRewriteRule . /index.php [L]\n</IfModule>"
	)
	for _, test := range []struct{ rules, want string }{
		{rules: wordPress},
		{rules: "Redirect 301 /a /b"},
		{rules: "RewriteCond %{HTTPS} !=on" + toHTTPS, want: "endlessly"},
		{rules: "RewriteCond %{SERVER_PORT} 80" + toHTTPS, want: "endlessly"},
		{rules: "RewriteCond %{HTTPS} off\nRewriteCond %{HTTP:X-Forwarded-Proto} !https" + toHTTPS},
		{rules: "RewriteCond %{HTTP_HOST} ^www" + toHTTPS},
	} {
		content := files{"public/.htaccess": test.rules, ".htaccess": "Redirect / /a"}
		appFile := []byte("command=exec bash supvisors-php/serve.sh public\n")
		got := strings.Join(CheckPHPServer(writeProject(t, "shop", content), slices.Sorted(maps.Keys(content)), appFile), "\n")
		if !strings.Contains(got, test.want) || test.want == "" && got != "" {
			t.Errorf("%q: the warnings are %q, want %q", test.rules, got, test.want)
		}
	}
}
