package ctl

import (
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/access/login"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/testutil/porttest"
)

func TestLoginSavesAuthority(t *testing.T) {
	mux := http.NewServeMux()
	mux.Handle("/", &fake{replies: map[string]any{"supervisor.getVersion": apiVersion, "supervisor.getPID": 42}})
	mux.HandleFunc("/rpc/ops.directory", func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"nodes":[{"name":"n1","address":%q}],"revoked":[]}`, r.Host)
	})
	server := httptest.NewUnstartedServer(mux)
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	t.Cleanup(server.Close)
	text := login.Login{
		Nodes: []login.Node{{Name: "n1", Address: server.Listener.Addr().String()}},
		Trust: login.Trust{Certificate: login.Fingerprint([]byte("the certificate before its renewal"))},
		Token: "secret",
	}.Encode()
	expect := func(status int, want string, args ...string) {
		t.Helper()
		var out outcome
		got := run(t.Context(), append([]string{"supervisorctl"}, args...), &console.Console{}, &out, &out)
		if got != status || !strings.Contains(out.String(), want) {
			t.Fatalf("%v: got status %d and %q, want %d and %q", args, got, out.String(), status, want)
		}
	}
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Chdir(t.TempDir())
	write(t, "ca.crt", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))

	expect(exitStatusUnknown, "--cacert", "login", text)
	expect(exitSuccess, "Logged in", "--cacert", "ca.crt", "login", text)
	t.Chdir(t.TempDir())
	expect(exitSuccess, "42", "pid")
}

func TestLoginChecksAuthority(t *testing.T) {
	mux := http.NewServeMux()
	mux.HandleFunc("/rpc/ops.directory", func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"nodes":[{"name":"n1","address":%q}],"revoked":[]}`, r.Host)
	})
	server := httptest.NewTLSServer(mux)
	t.Cleanup(server.Close)
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	nodes := []login.Node{{Name: "n1", Address: server.Listener.Addr().String()}}
	fingerprint := login.Fingerprint(server.Certificate().Raw)
	for _, tt := range []struct {
		trust login.Trust
		exit  int
		want  string
	}{
		{trust: login.Trust{Authority: fingerprint}, exit: exitSuccess, want: "--cacert has no effect"},
		{trust: login.Trust{Certificate: fingerprint}, exit: exitGeneric, want: "missing.crt"},
	} {
		text := login.Login{Nodes: nodes, Trust: tt.trust, Token: "secret"}.Encode()
		got := runWithoutFile(t, "--cacert", "missing.crt", "login", text)
		if got.exit != tt.exit || !strings.Contains(got.errOut, tt.want) {
			t.Errorf("got %+v, want status %d and %q", got, tt.exit, tt.want)
		}
	}
}

func TestLoginWarnsOfIgnoredSettings(t *testing.T) {
	text, _ := startFakeCluster(t, &fake{})
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	if got := runWithoutFile(t, "login", text); got.exit != exitSuccess || got.errOut != "" {
		t.Errorf("got %+v, want status 0 without a warning", got)
	}
	for _, name := range []string{"--cacert", "--context", "--username", "--password", "--token-file"} {
		if got := runWithoutFile(t, name, "x", "login", text); !strings.Contains(got.errOut, name+" has no effect") {
			t.Errorf("got %+v, want a warning about %s", got, name)
		}
	}
	t.Setenv(loginVariable, text)
	if got := runWithoutFile(t, "context", "use", "n1"); !strings.Contains(got.errOut, loginVariable) {
		t.Errorf("got %+v, want a warning about %s", got, loginVariable)
	}
}

func TestSecondLoginKeepsFirst(t *testing.T) {
	admin, _ := startFakeCluster(t, &fake{})
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	reader, err := login.Parse(admin)
	if err != nil {
		t.Fatal(err)
	}
	reader.TokenName, reader.Token = "reader", "other"
	for _, tt := range []struct{ args, context, note string }{
		{args: admin, context: "n1"},
		{args: reader.Encode(), context: "n1-2", note: "context use n1"},
		{args: admin, context: "n1"},
		{args: admin + " --name n1-2", context: "n1-2", note: "replaces the earlier token reader"},
	} {
		got := runWithoutFile(t, strings.Fields("login "+tt.args)...)
		if !strings.Contains(got.out, "context is "+tt.context+".") || !strings.Contains(got.errOut, tt.note) {
			t.Errorf("got %+v, want the context %s and %q", got, tt.context, tt.note)
		}
	}
}

func TestLoginBehindNAT(t *testing.T) {
	// Nothing listens at the address that the node knows as its own.
	port := porttest.Free(t, 1)[0]
	private := login.Login{
		Nodes: []login.Node{{Name: "n1", Address: "127.0.0.1:" + port}},
		Trust: login.Trust{PlainHTTP: true},
		Token: "secret",
	}
	mux := http.NewServeMux()
	mux.Handle("/", &fake{replies: map[string]any{
		"supervisor.getVersion": apiVersion, "supervisor.getPID": 42, "ops.login_create": private.Encode(),
	}})
	mux.HandleFunc("/rpc/ops.directory", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"nodes":[{"name":"n1","address":%q}],"revoked":[]}`, private.Nodes[0].Address)
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	public := server.Listener.Addr().String()
	mustRun := func(args ...string) string {
		t.Helper()
		got := runWithoutFile(t, args...)
		if got.exit != exitSuccess {
			t.Fatalf("%v: got %+v", args, got)
		}
		return strings.TrimSpace(got.out)
	}
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())

	got := runWithoutFile(t, "login", private.Encode())
	if got.exit != exitStatusUnknown || !strings.Contains(got.errOut, "--address HOST:"+port) {
		t.Errorf("got %+v, want status 4 and the advice to add --address", got)
	}
	mustRun("login", private.Encode(), "--address", public)
	colleague := mustRun("token", "create", "ann", "--login")

	// The address also passes through a context that was made from such a string, and is not repeated.
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	mustRun("login", colleague)
	mustRun("login", mustRun("token", "create", "bob", "--login"), "--address", public)
	pipeline := mustRun("token", "create", "ci", "--login")
	if l, err := login.Parse(pipeline); err != nil || !slices.Equal(l.Addresses, []string{public}) {
		t.Errorf("got the addresses %q and %v, want %s", l.Addresses, err, public)
	}

	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Setenv(loginVariable, pipeline)
	if pid := mustRun("pid"); pid != "42" {
		t.Errorf("got the pid %q, want 42", pid)
	}
	private.Addresses = []string{"no-port"}
	if got := runWithoutFile(t, "login", private.Encode()); got.exit != exitInvalidArgs {
		t.Errorf("got %+v, want status 2 for a string with a wrong address", got)
	}
}
