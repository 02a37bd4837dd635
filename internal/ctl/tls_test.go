package ctl

import (
	"encoding/pem"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/ctl/console"
)

// runWithSection runs the command with a [supervisorctl] section in dir.
func runWithSection(t *testing.T, dir, section string, args ...string) result {
	t.Helper()
	path := filepath.Join(dir, "ctl.conf")
	write(t, path, "[supervisorctl]\n"+section)
	var out, errOut outcome
	exit := run(t.Context(), append([]string{"supervisorctl", "-c", path}, args...), &console.Console{}, &out, &errOut)
	return result{out: out.String(), errOut: errOut.String(), exit: exit}
}

func TestAuthority(t *testing.T) {
	server := httptest.NewUnstartedServer(&fake{replies: map[string]any{
		"supervisor.getVersion": apiVersion, "supervisor.getPID": 42, "GET /mainlogtail": "a line",
	}})
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	t.Cleanup(server.Close)
	dir := t.TempDir()
	ca := filepath.Join(dir, "ca.crt")
	write(t, ca, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	for _, tt := range []struct {
		name, section, line, want string
		exit                      int
	}{
		{name: "flag", line: "--cacert " + ca + " pid", want: "42"},
		{name: "option", section: "ca_certs=%(here)s/ca.crt", line: "pid", want: "42"},
		{name: "flag before option", section: "ca_certs=/no/such/file", line: "--cacert " + ca + " pid", want: "42"},
		{name: "stream", line: "--cacert " + ca + " maintail -f", want: "a line"},
		{name: "unknown authority", line: "pid", want: "--cacert FILE, or ca_certs", exit: 1},
		{
			name: "missing file",
			line: "--cacert /no/such/file pid",
			want: "--cacert or ca_certs: open /no/such/file",
			exit: 1,
		},
		{name: "no certificate", line: "--cacert " + filepath.Join(dir, "ctl.conf") + " pid", want: "PEM", exit: 1},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got := runWithSection(t, dir, tt.section, strings.Fields("-s "+server.URL+" "+tt.line)...)
			if got.exit != tt.exit || !strings.Contains(got.out, tt.want) {
				t.Errorf("got %+v, want status %d and %q", got, tt.exit, tt.want)
			}
		})
	}
}

func TestPlainHTTPRefused(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "this port speaks TLS", http.StatusForbidden)
	}))
	t.Cleanup(server.Close)
	host := server.Listener.Addr().String()
	got := runWith(t, "", "-s", "http://ops:hunter2@"+host, "--cacert", "ca.crt", "status")
	for _, want := range []string{"this port speaks TLS", "-s https://" + host, "--cacert"} {
		if got.exit == exitSuccess || !strings.Contains(got.out, want) || strings.Contains(got.out, "hunter2") {
			t.Errorf("got %+v, want a failure with %q and without the password", got, want)
		}
	}
	if !strings.Contains(got.errOut, "--cacert has no effect") {
		t.Errorf("got %q on standard error, want a warning", got.errOut)
	}
}

func TestTokenSources(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "token")
	write(t, file, "svt_file\n")
	for _, tt := range []struct {
		name, section, flags string
		variable             *string
		login                string // login is empty if the command line is rejected.
	}{
		{name: "flag", flags: "--token-file " + file, variable: new("svt_env"), login: "token:svt_file"},
		{name: "variable", section: "token_file=" + file, variable: new("svt_env"), login: "token:svt_env"},
		{name: "option", section: "token_file=%(here)s/token\nusername=u\npassword=p", login: "token:svt_file"},
		{name: "user before variable", flags: "-u u -p p", variable: new("svt_env"), login: "u:p"},
		{name: "empty variable", section: "username=u\npassword=p", variable: new("")},
		{name: "missing file", flags: "--token-file /no/such/file"},
		{name: "two logins", flags: "-u u --token-file " + file},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if tt.variable != nil {
				t.Setenv(tokenVariable, *tt.variable)
			}
			server := newFake(t, map[string]any{"supervisor.getVersion": apiVersion, "supervisor.getPID": 42})
			server.login = tt.login
			want := exitSuccess
			if tt.login == "" {
				want = exitInvalidArgs
			}
			got := runWithSection(t, dir, tt.section, strings.Fields(tt.flags+" -s "+server.url+" pid")...)
			if got.exit != want {
				t.Errorf("got %+v, want status %d", got, want)
			}
		})
	}
}

func TestAbbreviatedConfigurationFlag(t *testing.T) {
	path := filepath.Join(t.TempDir(), "ctl.conf")
	write(t, path, "[supervisorctl]\nprompt=found\n")
	for _, flag := range []string{"--c", "--con"} {
		if o, err := readOptions([]string{"supervisorctl", flag, path}); err != nil || o.prompt != "found" {
			t.Errorf("%s: got prompt %q and %v, want the prompt of the file", flag, o.prompt, err)
		}
	}
}
