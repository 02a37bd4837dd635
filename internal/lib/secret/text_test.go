package secret

import (
	"slices"
	"strings"
	"testing"
)

func TestRedactURLs(t *testing.T) {
	tests := []struct{ text, want string }{
		{text: "no address: a@b?c", want: "no address: a@b?c"},
		{text: "http://host:80/users/@me", want: "http://host:80/users/@me"},
		{text: "unix:///run/app@1.sock", want: "unix:///run/app@1.sock"},
		{text: "http://[::1]:80/health", want: "http://[::1]:80/health"},
		{text: "http://mon:pw@host/health: refused", want: "http://***@host/health: refused"},
		{text: "https://token@host", want: "https://***@host"},
		{text: "redis://:pw@host/0", want: "redis://***@host/0"},
		{text: "http://mon:p@s/s@host/", want: "http://***@host/"},
		{text: "http://mon:p#w@host/", want: "http://***"},
		{text: "'http://host/x?mail=a@b&token=pw'", want: "'http://host/x?***'"},
		{text: "http://host/?next=http://other&token=pw", want: "http://host/?***"},
		{text: "mon:pw@127.0.0.1:1/health", want: "***@127.0.0.1:1/health"},
		{text: "http:/mon:p=w@host/", want: "***@host/"},
		{text: "host:80/health?token=pw", want: "host:80/health?***"},
		{text: "http://mon:2024/Xy+pw@host:1/health", want: "http://***@host:1/health"},
		{text: "http://mon:2024/pw/@host:1/health", want: "http://***@host:1/health"},
		{text: "http://mon:2024/p?w@host/", want: "http://***"},
		{text: "https://to/ken@host/", want: "https://***@host/"},
		{text: "https://chat.example/hook/a@b/c", want: "https://chat.example/hook/a@b/c"},
		{text: "nginx:1@sha256:ab me@host:/srv ://", want: "nginx:1@sha256:ab me@host:/srv ://"},
		{text: "amqp://a/b,amqp://u:pw@c", want: "amqp://a/b,amqp://***@c"},
	}
	for _, test := range tests {
		t.Run(test.text, func(t *testing.T) {
			if got := RedactURLs(test.text); got != test.want {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

func TestRedactCommand(t *testing.T) {
	tests := []struct{ line, want string }{
		{line: "app  -p 80 -a 'x y' --password-file /run/pw", want: "app  -p 80 -a 'x y' --password-file /run/pw"},
		{line: "app --no-password --port 80", want: "app --no-password --port 80"},
		{line: "curl https://chat.example/services/T1/pw", want: "curl https://chat.example/***"},
		{line: "worker --broker=redis://:pw@host/0", want: "worker --broker=redis://***@host/0"},
		{line: "curl -u mon:pw http://host/", want: "curl -u *** http://host/"},
		{line: `curl -H "Authorization: Bearer pw" host`, want: `curl -H "Authorization: ***" host`},
		{line: `app --db-password "p w" --api-key=pw -v`, want: "app --db-password *** --api-key=*** -v"},
		{line: "env PGPASSWORD=pw psql", want: "env PGPASSWORD=*** psql"},
		{line: "/usr/bin/redis-cli -a pw ping", want: "/usr/bin/redis-cli -a *** ping"},
		{line: "mysqladmin ping -ppw", want: "mysqladmin ping -p***"},
		{line: `sh -c 'app --token "p w" && true'`, want: "sh -c 'app --token *** && true'"},
		{line: "app\n-v\napp:main\n--port=80", want: "app\n-v\napp:main\n--port=80"},
		{line: "app\nenvironment=A=\"pw\",\nB=pw", want: "app\nenvironment=***"},
		{line: "app environment=A=pw, B=pw", want: "app environment=*** ***"},
		{line: "app environment = A=pw", want: "app environment *** ***"},
		{line: "app --dsn=shop:pw@tcp(db)/shop", want: "app --dsn=***@tcp(db)/shop"},
		{line: "app 'open http://u:pw@host", want: "app 'open http://***@host"},
	}
	for _, test := range tests {
		t.Run(test.line, func(t *testing.T) {
			if got := RedactCommand(test.line); got != test.want {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

func TestRedactIndented(t *testing.T) {
	tests := []struct{ text, want string }{
		{text: "/srv/a=b", want: "/srv/a=b"},
		{text: "/tmp\nenvironment = A=pw,\nB=pw", want: "/tmp\nenvironment =***"},
		{text: "/tmp\n\nEnvironment:A=pw", want: "/tmp\n\nEnvironment:***"},
		{text: `open '/tmp\nurl: http://host/pw'`, want: `open '/tmp\nurl: ***`},
	}
	for _, test := range tests {
		t.Run(test.text, func(t *testing.T) {
			if got := RedactIndented(test.text); got != test.want {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

func TestPasswordWithSlash(t *testing.T) {
	const address = "http://mon:2024/pw@host/hook"
	if got, want := URL(address).String(), "http://***"; got != want {
		t.Errorf("URL.String: got %q, want %q", got, want)
	}
	if !HasURLPassword(address) {
		t.Error("HasURLPassword: got false, want true")
	}
}

func TestRedactArgs(t *testing.T) {
	got := RedactArgs([]string{"sh", "-c", "app --token pw", "--password", "p w", ""})
	if want := []string{"sh", "-c", "app --token ***", "--password", "***", ""}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func FuzzRedactCommand(f *testing.F) {
	f.Add(`sh -c 'curl -u a:b "http://c:d@e/f?g"' \ x"`)
	f.Fuzz(func(t *testing.T, line string) {
		RedactArgs([]string{line})
		if got := RedactCommand(line); got != line && !strings.Contains(got, Mask) {
			t.Errorf("got %q, want %q or a text with %s", got, line, Mask)
		}
	})
}

func TestNames(t *testing.T) {
	tests := []struct {
		name              string
		password, suspect bool
	}{
		{name: "DB_PASSWORD", password: true, suspect: true},
		{name: "db_pw", password: true, suspect: true},
		{name: "PASSWORD_FILE", suspect: true},
		{name: "STRIPE_KEY", suspect: true},
		{name: "COMPASS"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := IsPasswordName(test.name); got != test.password {
				t.Errorf("IsPasswordName: got %t, want %t", got, test.password)
			}
			if got := IsSuspectName(test.name); got != test.suspect {
				t.Errorf("IsSuspectName: got %t, want %t", got, test.suspect)
			}
		})
	}
}

func TestHiderKeepsShortValuesAndNames(t *testing.T) {
	hider := NewHider([]String{"1", " web\n", "True", "shop", "workshop-key"}, "workshop", "work")
	if got, want := hider.Hide("exit 1 True workshop:web shop workshop-key"), "exit 1 True workshop:web *** ***"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestHider(t *testing.T) {
	hider := NewHider([]String{"", "abcd\n", "abcdef", "{\n  long line\n}"})
	if got, want := hider.Hide("abcd abcdef long line }"), "*** *** *** }"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got, want := NewHider(nil).Hide("abc"), "abc"; got != want {
		t.Errorf("without secrets: got %q, want %q", got, want)
	}
}

func TestHiderKeepsCommonSettings(t *testing.T) {
	hider := NewHider([]String{"file", "SQLite", "production\n", "postgres", "production-7Qx"})
	const text = "file SQLite production "
	if got, want := hider.Hide(text+"postgres production-7Qx"), text+"*** ***"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
