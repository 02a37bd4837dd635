package ctl

import (
	"archive/tar"
	"compress/gzip"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/access/login"
)

func newFakeWithPID() *fake {
	return &fake{replies: map[string]any{
		"supervisor.getVersion": apiVersion, "supervisor.getPID": 42, "GET /mainlogtail": "42 lines",
	}}
}

func servePage(mediaType, text string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", mediaType)
		io.WriteString(w, text)
	}
}

func TestForeignPagesAreErrors(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "supvisors.conf", "[app:shop]\nuser=nobody\n[program:web]\ncommand=cat\n")
	for name, page := range map[string]http.Handler{
		"redirect": http.RedirectHandler("/start?session=Sign", http.StatusFound),
		"HTML":     servePage("text/html", "<html>Sign in</html>"),
		"JSON":     servePage("application/json", `{"message": "Sign in"}`),
		"empty":    servePage("text/plain", ""),
	} {
		server := httptest.NewServer(page)
		t.Cleanup(server.Close)
		for _, line := range []string{
			"status", "stop web", "apps", "logs web", "maintail -f", "audit export", "backup -", "deploy",
			"secret rm shop KEY", "run shop -- true",
		} {
			got := runWith(t, "", strings.Fields("-s "+server.URL+" "+line)...)
			if got.exit == exitSuccess || got.exit == exitInvalidArgs || strings.Contains(got.out, "Sign") {
				t.Errorf("%s, %s: got %+v, want a failure without the page", name, line, got)
			}
		}
	}
}

func TestBadDownloadKeepsBackup(t *testing.T) {
	mux := http.NewServeMux()
	mux.Handle("/", newFakeWithPID())
	mux.HandleFunc("/ops/backup", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/gzip")
		packed := gzip.NewWriter(w)
		defer packed.Close()
		archive := tar.NewWriter(packed)
		defer archive.Close()
		archive.WriteHeader(&tar.Header{Name: "manifest.json"}) // The checksums are missing.
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	t.Chdir(t.TempDir())
	write(t, "node.tar.gz", "good")
	got := runWith(t, "", "-s", server.URL, "backup", "node.tar.gz")
	kept, _ := os.ReadFile("node.tar.gz")
	if got.exit != exitGeneric || !strings.Contains(got.errOut, "not an intact backup") || string(kept) != "good" {
		t.Errorf("got %+v and the file %q, want a failure and the old file", got, kept)
	}
}

func TestFormsOfBaseURL(t *testing.T) {
	daemon, mux := newFakeWithPID(), http.NewServeMux()
	mux.Handle("/node1/RPC2", daemon)
	mux.Handle("/node1/mainlogtail", http.StripPrefix("/node1", daemon))
	mux.Handle("/only-xmlrpc", daemon)
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	for _, line := range []string{"/node1 maintail -f", "/node1/ maintail -f", "/node1/RPC2 maintail -f", "/only-xmlrpc pid"} {
		got := runWith(t, "", strings.Fields("-s "+server.URL+line)...)
		if got.exit != exitSuccess || !strings.Contains(got.out, "42") {
			t.Errorf("%s: got %+v", line, got)
		}
	}
}

// serveTunnel plays an HTTP proxy for the login ann:pw, which connects every tunnel to address.
func serveTunnel(address string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Proxy-Authorization") != "Basic YW5uOnB3" {
			w.WriteHeader(http.StatusProxyAuthRequired)
			return
		}
		back, err := net.Dial("tcp", address)
		if err != nil {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		defer back.Close()
		front, _, _ := http.NewResponseController(w).Hijack()
		defer front.Close()
		io.WriteString(front, "HTTP/1.1 200 OK\r\n\r\n")
		go io.Copy(back, front)
		io.Copy(front, back)
	}
}

func TestLoginWithProxy(t *testing.T) {
	// A direct connection to the node's address finds no node.
	firewall := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(firewall.Close)
	address := firewall.Listener.Addr().String()
	mux := http.NewServeMux()
	mux.Handle("/", newFakeWithPID())
	mux.Handle("/rpc/ops.directory",
		servePage("application/json", fmt.Sprintf(`{"nodes":[{"name":"n1","address":%q}],"revoked":[]}`, address)))
	node := httptest.NewTLSServer(mux)
	t.Cleanup(node.Close)
	proxy := httptest.NewServer(serveTunnel(node.Listener.Addr().String()))
	t.Cleanup(proxy.Close)
	proxyURL := "http://ann:pw@" + proxy.Listener.Addr().String()
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Setenv("HTTPS_PROXY", proxyURL)
	loginFor := func(authority string) string {
		nodes := []login.Node{{Name: "n1", Address: address}}
		return "login " + login.Login{Nodes: nodes, Trust: login.Trust{Authority: authority}, Token: "secret"}.Encode()
	}
	valid := loginFor(login.Fingerprint(node.Certificate().Raw))
	for _, tt := range []struct {
		line, want string
		exit       int
	}{
		{line: valid, want: "add --proxy", exit: exitStatusUnknown},
		{line: valid + " --proxy ann:pw@proxy", want: "http://HOST:PORT", exit: exitInvalidArgs},
		{line: valid + " --proxy " + proxy.URL, want: "407", exit: exitStatusUnknown},
		{line: loginFor("other") + " --proxy " + proxyURL, want: "fingerprint", exit: exitStatusUnknown},
		{line: valid + " --proxy " + proxyURL, want: "Logged in"},
		{line: "pid", want: "42"},
		{line: "maintail -f", want: "42"},
		{line: "context -o json", want: proxy.URL},
	} {
		got := runWithoutFile(t, strings.Fields(tt.line)...)
		if all := got.out + got.errOut; got.exit != tt.exit || !strings.Contains(all, tt.want) || strings.Contains(all, ":pw") {
			t.Errorf("%s: got %+v, want status %d and %q, without the password", tt.line, got, tt.exit, tt.want)
		}
	}
}
