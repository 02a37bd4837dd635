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

	"github.com/supvisors/supvisors/internal/testutil/porttest"
)

const nginx = "/usr/sbin/nginx"

// proxy runs nginx with these servers until the test ends. Its workers are strangers.
func (p *place) proxy(port, servers string) {
	p.t.Helper()
	if err := os.Chmod(p.dir, 0o755); err != nil {
		p.t.Fatal(err)
	}
	p.write("nginx.conf", "user www-data;\ndaemon off;\npid @DIR@/nginx.pid;\nerror_log @DIR@/nginx.log;\nevents {}\nhttp {\naccess_log off;\n"+
		"client_body_temp_path @DIR@/body;\nproxy_temp_path @DIR@/proxy;\nfastcgi_temp_path @DIR@/f;\nuwsgi_temp_path @DIR@/u;\nscgi_temp_path @DIR@/s;\n"+
		servers+"}\n")
	cmd := exec.Command(nginx, "-p", p.dir, "-c", p.path("nginx.conf"))
	if err := cmd.Start(); err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() {
		if p.t.Failed() {
			p.t.Log(p.read("nginx.log"))
		}
		cmd.Process.Signal(syscall.SIGTERM)
		cmd.Wait()
	})
	p.until("nginx answers", func() bool {
		conn, err := net.Dial("tcp", "127.0.0.1:"+port)
		if err == nil {
			conn.Close()
		}
		return err == nil
	})
}

// A plain proxy_pass opens the device and agent APIs to nobody, by whichever way it reaches them.
func TestProxyIsNobody(t *testing.T) {
	t.Parallel()
	needRoot(t, nginx)
	p := newPlace(t)
	ports := porttest.Free(t, 5)
	const apis = "\napis=device,agent\n"
	p.write("conf", basics+"[rest]\nstate_dir=@DIR@/state\nport=127.0.0.1:"+ports[0]+apis+"[rest:six]\nport=[::1]:"+ports[1]+apis+
		"[rest:file]\nport=@DIR@/rest.sock"+apis+"[device]\nlock_dir=@DIR@/locks\n")
	d := p.start()
	if err := os.Chmod(p.path("rest.sock"), 0o666); err != nil { // somebody has let the proxy in
		t.Fatal(err)
	}
	ways := map[string]string{ports[2]: "http://127.0.0.1:" + ports[0], ports[3]: "http://[::1]:" + ports[1], ports[4]: "http://unix:@DIR@/rest.sock"}
	servers := ""
	for port, way := range ways {
		servers += "server { listen 127.0.0.1:" + port + "; location / { proxy_pass " + way + "; } }\n"
	}
	p.proxy(ports[4], servers)
	nobody, friend := visitor{}, visitor{"Authorization": {"Bearer " + strings.TrimSpace(p.read("state/global.key"))}}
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
	d.stop()
}

// visitor is a browser, or another client with these headers.
type visitor http.Header

func (v visitor) open(t *testing.T, verb, url, kind, body string) *http.Response {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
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

// The configurations of docs/proxy.md do what it says.
func TestProxyAsPrinted(t *testing.T) {
	t.Parallel()
	needRoot(t, nginx)
	page, err := os.ReadFile("../../docs/proxy.md")
	if err != nil {
		t.Fatal(err)
	}
	blocks := regexp.MustCompile("(?m)^```ini\n(?:.+\n)+|(?:(?:^    .*\n)+\n?)+").FindAllString(string(page), -1)
	if len(blocks) != 3 {
		t.Fatalf("%d configurations are printed", len(blocks))
	}
	p := newPlace(t)
	ports := porttest.Free(t, 3)
	for i := range blocks {
		blocks[i] = strings.NewReplacer("127.0.0.1:9001", "127.0.0.1:"+p.port, "127.0.0.1:9002", "127.0.0.1:"+ports[2],
			"listen 80;", "listen 127.0.0.1:"+ports[max(i-1, 0)]+";").Replace(blocks[i])
	}
	before, _, _ := strings.Cut(basics, "[inet_http_server]")
	p.write("conf", before+strings.NewReplacer("```ini\n", "", "```\n", "").Replace(blocks[0])+"[rpcinterface:supvisors]\nsupervisor.rpcinterface_factory=supvisors.plugin:make_supvisors_rpcinterface\n"+
		"supvisors_list=127.0.0.1:@PORT@\nsynchro_options=LIST\nevent_link=WS\nevent_port="+ports[2]+"\n"+idle)
	d := p.start()
	p.proxy(ports[1], blocks[1]+blocks[2])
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
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	ws, _, err := websocket.Dial(ctx, "ws://127.0.0.1:"+ports[0]+"/ws/all", &websocket.DialOptions{HTTPHeader: http.Header(browser), Host: "ops.example.com"})
	if err != nil {
		t.Fatal(err)
	}
	defer ws.CloseNow()
	if _, data, err := ws.Read(ctx); err != nil || !strings.HasPrefix(string(data), `["`) {
		t.Errorf("event interface: %s, %v", data, err)
	}
	d.stop()
}
