package e2e

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/coder/websocket"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/porttest"
)

const nginx = "/usr/sbin/nginx"

// startProxy runs nginx with these servers until the test ends. Its workers are strangers.
func startProxy(h *daemontest.Host, port, servers string) {
	h.T.Helper()
	if err := os.Chmod(h.Dir, 0o755); err != nil {
		h.T.Fatal(err)
	}
	h.Write("nginx.conf", "user www-data;\ndaemon off;\npid @DIR@/nginx.pid;\nerror_log @DIR@/nginx.log;\nevents {}\nhttp {\naccess_log off;\n"+
		"client_body_temp_path @DIR@/body;\nproxy_temp_path @DIR@/proxy;\nfastcgi_temp_path @DIR@/f;\nuwsgi_temp_path @DIR@/u;\nscgi_temp_path @DIR@/s;\n"+
		servers+"}\n")
	cmd := exec.Command(nginx, "-p", h.Dir, "-c", h.Path("nginx.conf"))
	if err := cmd.Start(); err != nil {
		h.T.Fatal(err)
	}
	h.T.Cleanup(func() {
		if h.T.Failed() {
			h.T.Log(h.Read("nginx.log"))
		}
		cmd.Process.Signal(syscall.SIGTERM)
		cmd.Wait()
	})
	h.Until("nginx answers", func() bool {
		conn, err := net.Dial("tcp", "127.0.0.1:"+port)
		if err == nil {
			conn.Close()
		}
		return err == nil
	})
}

// A plain proxy_pass opens the device and agent APIs to nobody, by whichever way it reaches them.
func TestProxyIsNotTrusted(t *testing.T) {
	t.Parallel()
	needRoot(t, nginx)
	h := daemontest.NewHost(t)
	ports := porttest.Free(t, 5)
	const apis = "\napis=device,agent\n"
	h.Write("conf", basics+"[rest]\nstate_dir=@DIR@/state\nport=127.0.0.1:"+ports[0]+apis+"[rest:six]\nport=[::1]:"+ports[1]+apis+
		"[rest:file]\nport=@DIR@/rest.sock"+apis+"[device]\nlock_dir=@DIR@/locks\n")
	d := h.Start()
	if err := os.Chmod(h.Path("rest.sock"), 0o666); err != nil { // somebody has let the proxy in
		t.Fatal(err)
	}
	ways := map[string]string{ports[2]: "http://127.0.0.1:" + ports[0], ports[3]: "http://[::1]:" + ports[1], ports[4]: "http://unix:@DIR@/rest.sock"}
	servers := ""
	for port, way := range ways {
		servers += "server { listen 127.0.0.1:" + port + "; location / { proxy_pass " + way + "; } }\n"
	}
	startProxy(h, ports[4], servers)
	nobody, friend := visitor{}, visitor{"Authorization": {"Bearer " + strings.TrimSpace(h.Read("state/global.key"))}}
	for port, way := range ways {
		site := "http://127.0.0.1:" + port
		for _, target := range []string{"GET /v1/device", "POST /v1/blink", "GET /node", "DELETE /node"} {
			verb, path, _ := strings.Cut(target, " ")
			if status, text := nobody.ask(t, verb, site+path, "", ""); status != 401 || !strings.Contains(text, "Unauthorized") {
				t.Errorf("%s by %s: %d %s", target, way, status, text)
			}
		}
		if status, text := friend.ask(t, "GET", site+"/v1/device", "", ""); status != 200 {
			t.Errorf("with a key by %s: %d %s", way, status, text)
		}
	}
	if status, text := nobody.ask(t, "POST", "http://127.0.0.1:"+ports[0]+"/v1/blink", "", ""); status != 200 {
		t.Errorf("root without a proxy: %d %s", status, text)
	}
	d.Stop()
}

// visitor is a browser, or another client with these headers.
type visitor http.Header

func (v visitor) open(t *testing.T, verb, url, kind, body string) *http.Response {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	t.Cleanup(cancel)
	r, err := http.NewRequestWithContext(ctx, verb, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	r.Header = http.Header(v).Clone()
	r.Header.Set("Content-Type", kind)
	r.Host = r.Header.Get("Host")
	resp, err := http.DefaultTransport.RoundTrip(r)
	if err != nil {
		t.Fatalf("%s %s: %v", verb, url, err)
	}
	return resp
}

func (v visitor) ask(t *testing.T, verb, url, kind, body string) (status int, text string) {
	t.Helper()
	resp := v.open(t, verb, url, kind, body)
	defer resp.Body.Close()
	data, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(data)
}

// The pages with the configurations of a node behind a reverse proxy, and of nginx.
const (
	accessPage   = "docs/cluster/access.md"
	proxyExample = "examples/proxy/README.md"
)

// readPage returns a page, whose path starts at the root of the repository.
func readPage(t *testing.T, path string) string {
	t.Helper()
	page, err := os.ReadFile("../../../" + path)
	if err != nil {
		t.Fatal(err)
	}
	return string(page)
}

// textUnderHeading returns the text between a heading of a page and the next heading of any level.
func textUnderHeading(t *testing.T, page, heading string) string {
	t.Helper()
	_, text, found := strings.Cut(page, "## "+heading+"\n")
	if !found {
		t.Fatalf("the page has no section %q", heading)
	}
	text, _, _ = strings.Cut(text, "\n##")
	return text
}

// configurationsIn returns the configurations of the daemon and of nginx in a part of a page.
func configurationsIn(text string) []string {
	return regexp.MustCompile("(?m)^```ini\n(?:.+\n)+|(?:(?:^    .*\n)+\n?)+").FindAllString(text, -1)
}

// The configurations of examples/proxy do what it says.
func TestProxyAsPrinted(t *testing.T) {
	t.Parallel()
	needRoot(t, nginx)
	page := readPage(t, proxyExample)
	blocks := configurationsIn(textUnderHeading(t, readPage(t, accessPage), "Reverse proxy"))
	for _, heading := range []string{"At the root of a site", "Under a path prefix"} {
		blocks = append(blocks, configurationsIn(textUnderHeading(t, page, heading))...)
	}
	if len(blocks) != 3 {
		t.Fatalf("%d configurations are printed", len(blocks))
	}
	h := daemontest.NewHost(t)
	ports := porttest.Free(t, 3)
	for i := range blocks {
		blocks[i] = strings.NewReplacer("127.0.0.1:9001", "127.0.0.1:"+h.Port, "127.0.0.1:9002", "127.0.0.1:"+ports[2],
			"listen 80;", "listen 127.0.0.1:"+ports[max(i-1, 0)]+";").Replace(blocks[i])
	}
	before, _, _ := strings.Cut(basics, "[inet_http_server]")
	h.Write("conf", before+strings.NewReplacer("```ini\n", "", "```\n", "").Replace(blocks[0])+"[rpcinterface:supvisors]\nsupervisor.rpcinterface_factory=supvisors.plugin:make_supvisors_rpcinterface\n"+
		"supvisors_list=127.0.0.1:@PORT@\nsynchro_options=LIST\nevent_link=WS\nevent_port="+ports[2]+"\n"+idle)
	d := h.Start()
	startProxy(h, ports[1], blocks[1]+blocks[2])
	browser := visitor{"Host": {"ops.example.com"}, "Origin": {"http://ops.example.com"}, "Authorization": {"Basic b3BzOnMzY3JldA=="}} // ops:s3cret
	for _, site := range []string{"http://127.0.0.1:" + ports[0] + "/", "http://127.0.0.1:" + ports[1] + "/node1/"} {
		for _, tt := range []struct {
			target, kind, body string
			status             int
		}{
			{"GET ui/", "", "", 200},
			{"POST ui/api/jobs", "application/json", `{"action":"dance"}`, 400},
			{"POST index.html", "application/x-www-form-urlencoded", "action=refresh", 301},
			{"POST supervisor/reloadConfig", "", "", 200},
			{"POST RPC2", "text/xml", "<methodCall><!--" + strings.Repeat(" ", 2<<20) + "--><methodName>supervisor.getPID</methodName></methodCall>", 200},
		} {
			verb, path, _ := strings.Cut(tt.target, " ")
			if status, text := browser.ask(t, verb, site+path, tt.kind, tt.body); status != tt.status {
				t.Errorf("%s at %s: %d %.300s", tt.target, site, status, text)
			}
		}
		for _, path := range []string{"events", "mainlogtail", "ui/api/stream"} { // these do not end
			resp := browser.open(t, "GET", site+path, "", "")
			if line, err := bufio.NewReader(resp.Body).ReadString('\n'); err != nil || resp.StatusCode != 200 {
				t.Errorf("%s at %s: %s %q, %v", path, site, resp.Status, line, err)
			}
			resp.Body.Close()
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	ws, _, err := websocket.Dial(ctx, "ws://127.0.0.1:"+ports[0]+"/ws/all", &websocket.DialOptions{HTTPHeader: http.Header(browser), Host: "ops.example.com"})
	if err != nil {
		t.Fatal(err)
	}
	defer ws.CloseNow()
	if _, data, err := ws.Read(ctx); err != nil || !strings.HasPrefix(string(data), `["`) {
		t.Errorf("event interface: %s, %v", data, err)
	}
	d.Stop()
}
