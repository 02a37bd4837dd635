package secret

import (
	"cmp"
	"testing"
)

func TestFindPasswords(t *testing.T) {
	for _, tt := range []struct {
		variable, output string
		want             string // "" means that the output stays as it is.
	}{
		{variable: "SMTP_PASSWORD=Zr4-hN8w", output: "login with Zr4-hN8w failed", want: "login with *** failed"},
		{variable: "DB_PASS=xKqPzRtw", output: "xKqPzRtw", want: "***"},
		{variable: "DB_PASS=correcthorse", output: "correcthorse", want: "***"},
		{variable: "API_TOKEN=492817", output: "492817", want: "***"},
		{variable: "DB_PASSWORD=a b/c$d", output: "a+b%2Fc%24d a%20b%2Fc%24d a%20b%2Fc$d", want: "*** *** ***"},
		{variable: "SECRET_KEY_BASE=9f86d081884c7d659a2f", output: "9f86d081884c7d659a2f", want: "***"},
		{variable: "APP_KEY=base64:n4bQgYhMfWWaL+qg/xU=", output: "base64:n4bQgYhMfWWaL+qg/xU=", want: "***"},

		{variable: "URL=pg://shop:kq7-Vt2x@db/shop", output: "pg://shop:kq7-Vt2x@db:1/x", want: "pg://shop:***@db:1/x"},
		{variable: "URL=redis://:kq7-Vt2x@db", output: "AUTH kq7-Vt2x", want: "AUTH ***"},
		{variable: "URL=pg://shop:p%40ss%2f1@db", output: "p%40ss%2f1 p@ss/1 p%40ss%2F1", want: "*** *** ***"},
		{variable: "URL=pg://shop:p@ss/w#1@db", output: "p@ss/w#1", want: "***"},
		{variable: "URL=pg://shop:100%sure@db", output: "100%sure", want: "***"},
		{variable: "URL=pg://shop:kq7-Vt2x@db?user=a@b", output: "kq7-Vt2x", want: "***"},
		{variable: "URLS=amqp://a:one-1@h1,amqp://a:two-2@h2", output: "one-1 two-2 h1", want: "*** *** h1"},
		{variable: "DSN=host=db password=kq7-Vt2x", output: "db kq7-Vt2x", want: "db ***"},
		{variable: "URL=jdbc:mysql://db/x?password=kq7-Vt2x&ssl=1", output: "kq7-Vt2x", want: "***"},

		{variable: "DB_PASSWORD=shop", output: "/srv/shop/app.py"},
		{variable: "DB_PASSWORD=Postgres", output: "Postgres is down"},
		{variable: "DB_PASSWORD=2027", output: "2027-01-05"},
		{variable: "DB_PASSWORD=", output: "a:@b"},
		{variable: "URL=pg://shop:shop@db/shop", output: "pg://shop:shop@db/shop", want: "pg://shop:***@db/shop"},
		{variable: "URL=pg://shop:x1@db", output: "x1 pg://shop:x1@db", want: "x1 pg://shop:***@db"},

		{variable: "PASSWORD_FILE=/run/secrets/database-1", output: "cannot open /run/secrets/database-1"},
		{variable: "TOKEN_URL=https://login.test/oauth2/token", output: "https://login.test/oauth2/token"},
		{variable: "TOKEN_HEADER=X-Forwarded-Access-Token", output: "X-Forwarded-Access-Token"},
		{variable: "COMMIT=9f86d081884c7d659a2f", output: "9f86d081884c7d659a2f"},
		{variable: "URL=ssh://deploy-1@host:2222/x", output: "ssh://deploy-1@host:2222/x"},
		{variable: "URL=http://[::1]:8080/users/@me", output: "http://[::1]:8080/users/@me"},
	} {
		got := NewHider(FindPasswords([]string{tt.variable})).Hide(tt.output)
		if want := cmp.Or(tt.want, tt.output); got != want {
			t.Errorf("with %s: got %q, want %q", tt.variable, got, want)
		}
	}
}

func TestHiderMasksPasswordOfSecretURL(t *testing.T) {
	hider := NewHider([]String{"pg://shop:kq7-Vt2x@db/shop"})
	got := hider.Hide("pg://shop:kq7-Vt2x@db/shop is pg://shop:kq7-Vt2x@db:5432/shop")
	if want := "*** is pg://shop:***@db:5432/shop"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
