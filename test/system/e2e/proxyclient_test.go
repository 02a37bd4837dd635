package e2e

import (
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/porttest"
)

const (
	proxiedProgram = "[program:greeter]\ncommand=sh -c 'echo hello; exec cat'\nstartsecs=0\nstdout_logfile=@DIR@/out\n"
	proxiedApp     = "[app:shop]\npath=@DIR@/shop\nuser=root\n[program:web]\ncommand=cat\nreplicas=0\n"
)

// TestClientThroughRecipes runs every kind of command through each configuration of examples/proxy.
func TestClientThroughRecipes(t *testing.T) {
	t.Parallel()
	needRoot(t, nginx)
	page := readPage(t, proxyExample)
	blocksUnder := func(heading string) []string { return configurationsIn(textUnderHeading(t, page, heading)) }
	listenTLS := blocksUnder("TLS")[0]
	proxyLogin := configurationsIn(textUnderHeading(t, readPage(t, accessPage), "Single sign-on"))[0]
	recipes := map[string]struct{ server, prefix, section string }{
		"root":    {server: blocksUnder("At the root of a site")[0]},
		"prefix":  {server: blocksUnder("Under a path prefix")[0], prefix: "/node1"},
		"sign-on": {server: blocksUnder("Single sign-on")[0], section: proxyLogin},
	}
	if n := strings.Count(page, "server {"); n != len(recipes) {
		t.Fatalf("the page has %d recipes, and the test knows %d", n, len(recipes))
	}
	binary := buildOneOffClient(t)
	provider := httptest.NewServer(http.HandlerFunc(serveIdentity))
	defer provider.Close()
	for name, recipe := range recipes {
		t.Run(name, func(t *testing.T) {
			h, ports := daemontest.NewHost(t), porttest.Free(t, 2)
			plain, secure := "127.0.0.1:"+ports[0], "127.0.0.1:"+ports[1]
			adapt := strings.NewReplacer("```ini", "", "```", "", "/etc/supervisor", h.Dir, "/etc/nginx", h.Dir,
				"listen 80", "listen "+plain, "listen 443", "listen "+secure,
				"http://127.0.0.1:9001", h.URL(), "http://127.0.0.1:4180", provider.URL).Replace
			h.Write("proxy.secret", "SECRET\n")
			h.Write("conf", oneOffNode+proxiedProgram+adapt(recipe.section))
			h.MustRun("cluster", "init", "-c", h.Path("conf"), "--yes")
			d := h.Start()
			together(t, d)
			writeProxyCertificate(h)
			startProxy(h, ports[1], adapt(recipe.server+strings.Replace(recipe.server, "listen 80;", listenTLS, 1)))
			createToken := func(method, name, role string) (secret string) {
				h.MustCall(&secret, method, name, map[string]any{"role": role})
				return secret
			}
			withToken := func(token string) oneOffClient {
				return newOneOffClient(t, binary, "-s", "http://"+plain+recipe.prefix, "-u", "token", "-p", token)
			}

			runEveryKindOfCommand(h, withToken(createToken("ops.token_create", "script", "admin")))
			withToken("svt_wrong").expect("pid", 1, "Server requires authentication")
			reader := withToken(createToken("ops.token_create", "reader", "read"))
			reader.expect("deploy "+h.Path("code"), 1, "role")

			laptop := newOneOffClient(t, binary)
			laptop.Env = []string{"XDG_CONFIG_HOME=" + laptop.Dir}
			login := "login " + createToken("ops.login_create", "ann", "admin") + " --address https://" + secure + recipe.prefix
			laptop.expect(login, 4, "--cacert")
			laptop.expect("--cacert "+h.Path("ops.crt")+" "+login, 0, "Logged in")
			runEveryKindOfCommand(h, laptop)
			useDashboard(laptop)
			d.Stop()
		})
	}
}

// writeProxyCertificate writes ops.crt and ops.key, a self-signed pair for 127.0.0.1.
func writeProxyCertificate(h *daemontest.Host) {
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	key, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	if err != nil {
		h.T.Fatal(err)
	}
	h.Write("ops.crt", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	h.Write("ops.key", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})))
}

func (c oneOffClient) expect(line string, status int, text string) {
	c.T.Helper()
	r := c.Run(slices.Concat(c.prefix, strings.Fields(line))...)
	if r.Code != status || !strings.Contains(r.Stdout+r.Stderr, text) {
		c.T.Fatalf("%s: got %+v, want status %d and %q", line, r, status, text)
	}
}

// follow starts a command that does not end, and waits until it has printed a text.
func (c oneOffClient) follow(line, text string) *daemontest.Daemon {
	c.T.Helper()
	c.Write("stdout", "")
	running := c.Launch(c.Command(c.T.Context(), slices.Concat(c.prefix, strings.Fields(line))...))
	c.awaitOutput(text)
	return running
}

// runEveryKindOfCommand makes calls in XML and JSON, an upload, a WebSocket, downloads and endless streams.
func runEveryKindOfCommand(node *daemontest.Host, c oneOffClient) {
	if err := os.MkdirAll(node.Path("code"), 0o755); err != nil {
		node.T.Fatal(err)
	}
	noise := make([]byte, 2<<20) // This exceeds nginx's default limit for a request.
	rand.Read(noise)
	node.Write("code/noise", string(noise))
	node.Write("code/supvisors.conf", proxiedApp)

	c.follow("logs -f greeter", "hello").Kill()
	c.follow("maintail -f", "INFO").Kill()
	c.expect("logs greeter", 0, "hello")
	c.expect("restart greeter", 0, "started")
	c.expect("status greeter", 0, "RUNNING")
	c.expect("deploy --soak 0 "+node.Path("code"), 0, "shop")
	c.expect("apps", 0, "shop")
	c.expect("run shop -- ls", 0, "noise")
	c.expect("backup "+c.Path("node.tar.gz"), 0, "saved")
	c.expect("audit verify", 0, "ok")

	set := c.Command(c.T.Context(), slices.Concat(c.prefix, []string{"secret", "set", "shop", "KEY"})...)
	set.Stdin = strings.NewReader(rand.Text())
	if out, err := set.CombinedOutput(); err != nil {
		c.T.Fatalf("secret set: %v\n%s", err, out)
	}
}

// useDashboard plays a browser that opens the dashboard of the context, and sends an action from its page.
func useDashboard(c oneOffClient) {
	defer c.follow("dashboard", "\n").Kill()
	entry := strings.TrimSpace(c.Read("stdout"))
	jar, _ := cookiejar.New(nil) // New does not fail.
	browser := http.Client{Jar: jar, Timeout: timeout}
	visit := func(method, url string) (finalURL string) {
		request, err := http.NewRequestWithContext(c.T.Context(), method, url, nil)
		if err != nil {
			c.T.Fatal(err)
		}
		request.Header.Set("Origin", "http://"+request.Host)
		response, err := browser.Do(request)
		if err != nil {
			c.T.Fatal(err)
		}
		defer response.Body.Close()
		if text, err := io.ReadAll(response.Body); err != nil || response.StatusCode != http.StatusOK {
			c.T.Fatalf("%s %s: %s %.200s, %v", method, url, response.Status, text, err)
		}
		return response.Request.URL.String()
	}
	page := visit(http.MethodGet, entry)
	visit(http.MethodPost, strings.TrimSuffix(page, "ui/")+"supervisor/reloadConfig")
}
