package lint

import (
	"strings"
	"testing"
)

func TestLogins(t *testing.T) {
	const open, user = "every client that reaches this port may do everything", "[user:a]\npassword=$2b$10$x\n"
	const secured = "[rpcinterface:supvisors]\ncluster_identity=true"
	for _, tt := range []struct {
		name, conf string
		want       []string
	}{
		{"loopback", "[inet_http_server]\nport=127.0.0.1:1", nil},
		{"all addresses", "[inet_http_server]\nport=*:1", []string{"INFO 2: [inet_http_server] port: " + open}},
		{"private", "[inet_http_server]\nport=10.0.0.1:1", []string{"INFO 2: [inet_http_server] port: " + open}},
		{"public", "[inet_http_server]\nport=198.51.100.7:1", []string{"WARN 2: [inet_http_server] port: " + open}},
		{"with a login", "[inet_http_server]\nport=198.51.100.7:1\nusername=a\npassword={SHA}b", nil},
		{"with a user", user + "[inet_http_server]\nport=198.51.100.7:1", nil},
		{"with certificates", "[inet_http_server]\nport=*:1\n" + secured, nil},
		{"open on purpose", "[inet_http_server]\nport=*:1\ntokens_only=false\n" + secured,
			[]string{"INFO 2: [inet_http_server] port: " + open}},
		{"editing", "[supervisord]\nedit_programs=true\n[inet_http_server]\nport=127.0.0.1:1",
			[]string{"WARN 2: [supervisord] edit_programs: editing stays off"}},
		{"a socket", "[unix_http_server]\nfile=/run/sup.sock", nil},
		{"a password as it is", "[user:a]\npassword=geheim",
			[]string{"INFO 2: [user:a] password: the password of a is not securely hashed: replace it with the line that supervisorctl passwd prints"}},
	} {
		t.Run(tt.name, func(t *testing.T) { wantEach(t, foundAll(t, machine(nil), tt.conf), tt.want...) })
	}
	const secret = "[unix_http_server]\nfile=/run/sup.sock\nusername=a\npassword=b\n[rpcinterface:supvisors]\ncluster_secret=c"
	if got := foundAll(t, machine(map[string]string{file: secret}), secret); strings.Count(strings.Join(got, "\n"),
		"INFO 4: [unix_http_server] password: every user of this machine can read it: run chmod o-r "+file) != 1 ||
		strings.Contains(strings.Join(got, "\n"), "cluster_secret: every") {
		t.Errorf("%q", got)
	}
	if got := foundAll(t, machine(map[string]string{file: user}), user); len(got) != 0 {
		t.Errorf("a hash: %q", got)
	}
}
