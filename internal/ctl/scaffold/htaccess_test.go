package scaffold

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

func TestCheckPHPServer(t *testing.T) {
	const (
		nginx, apache = "awk -f htaccess.awk", "apache2"
		toHTTPS       = "\nRewriteRule ^ https://%{HTTP_HOST}%{REQUEST_URI} [R=301,L]"
		wordPress     = "# BEGIN\n<IfModule mod_rewrite.c>\nRewriteEngine On\nRewriteRule ^index\\.php$ - [L]\n" +
			"RewriteCond %{REQUEST_FILENAME} !-f\nRewriteRule . /index.php [L]\n</IfModule>"
	)
	for _, test := range []struct{ server, rules, want string }{
		{server: nginx},
		{server: nginx, rules: wordPress},
		{server: nginx, rules: "Options -Indexes\r\nDeny from all\r\nRewriteRule ^a b \\\r\n [F]"},
		{server: nginx, rules: "<IfModule mod_php.c>\nphp_flag engine off\n</IfModule>"},
		{server: nginx, rules: wordPress + "\nRewriteRule \\.pdf$ index.php", want: "public/.htaccess: `RewriteRule \\.pdf$"},
		{server: nginx, rules: "Deny from 192.0.2.1", want: "run supervisorctl init"},
		{server: nginx, rules: strings.Repeat("Redirect 301 /a /b\n", 12), want: "and 2 more"},
		{server: apache, rules: "Redirect 301 /a /b"},
		{server: apache, rules: "RewriteCond %{HTTPS} !=on" + toHTTPS, want: "endlessly"},
		{server: apache, rules: "RewriteCond %{SERVER_PORT} 80" + toHTTPS, want: "endlessly"},
		{server: apache, rules: "RewriteCond %{HTTPS} off\nRewriteCond %{HTTP:X-Forwarded-Proto} !https" + toHTTPS},
		{server: apache, rules: "RewriteCond %{HTTP_HOST} ^www" + toHTTPS},
	} {
		content := files{"supvisors-php/serve.sh": test.server, "public/.htaccess": test.rules, ".htaccess": "Redirect / /a"}
		appFile := []byte("command=exec bash supvisors-php/serve.sh public\n")
		got := strings.Join(CheckPHPServer(writeProject(t, "shop", content), slices.Sorted(maps.Keys(content)), appFile), "\n")
		if !strings.Contains(got, test.want) || test.want == "" && got != "" {
			t.Errorf("%s with %q: the warnings are %q, want %q", test.server, test.rules, got, test.want)
		}
	}
}
