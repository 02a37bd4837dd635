package bench

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/procfs"

	"github.com/supvisors/supvisors/internal/testutil/porttest"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

const (
	nginxPath = "/usr/sbin/nginx"
	caddyPath = "/usr/bin/caddy"
	pageSize  = 1024
)

// nginxScript runs nginx as a single process, with a folder and the contents of its http block.
const nginxScript = `cd %s; cat >$$.conf <<END
daemon off; master_process off; pid $$.pid; events {}
http {
	access_log off; keepalive_requests 1000000000;
	client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t;
	%s
}
END
exec ` + nginxPath + ` -e stderr -p "$PWD" -c $$.conf
`

const nginxProxy = `upstream app { server 127.0.0.1:%[2]s; keepalive 32; }
server {
	listen 127.0.0.1:%[1]s;
	location / { proxy_pass http://app; proxy_http_version 1.1; proxy_set_header Connection ""; }
}`

const caddyScript = `cd %s; cat >Caddyfile <<END
{
	admin off
	auto_https off
}
http://shop.test:%s {
	bind 127.0.0.1
	%s
}
END
HOME=$PWD exec ` + caddyPath + ` run
`

// BenchmarkIngressCost compares the ingress with nginx and Caddy, in front of the same local replica. In each round,
// each proxy gets 16,000 requests for 1 KiB over plain HTTP, on 16 kept connections. The results are the CPU time of
// the proxy's process for a request, and its private memory after its last round.
//
//	make build && go test -run '^$' -bench IngressCost -benchtime 10x ./test/bench
func BenchmarkIngressCost(b *testing.B) {
	if _, err := os.Stat(caddyPath); err != nil {
		b.Skip("needs Caddy: sudo apt-get install caddy")
	}
	site, ports := startSite(b, ""), porttest.Free(b, 2)
	nginx := fmt.Sprintf(nginxScript, b.TempDir(), fmt.Sprintf(nginxProxy, ports[0], site.replicaPort))
	caddy := fmt.Sprintf(caddyScript, b.TempDir(), ports[1], "reverse_proxy 127.0.0.1:"+site.replicaPort)
	compareServers(b, []server{
		{name: "here", port: site.port, pids: []int{site.findChild("ingress")}},
		{name: "nginx", port: ports[0], pids: []int{startScript(b, nginx)}},
		{name: "caddy", port: ports[1], pids: []int{startScript(b, caddy)}},
	})
}

// A server is a port with the processes whose cost is measured.
type server struct {
	name, port string
	pids       []int
}

// compareServers loads the servers in turn. Two of them must be named "here" and "caddy".
func compareServers(b *testing.B, servers []server) {
	const connections, requests = 16, 1000
	for _, s := range servers {
		wait.Until(b, time.Minute, s.name+" serves", func() bool {
			return fetchPage(&http.Transport{DisableKeepAlives: true}, http.MethodGet, s.port) == nil
		})
	}
	seconds := map[string]float64{}
	for b.Loop() {
		for _, s := range servers {
			for _, pid := range s.pids {
				seconds[s.name] -= cpuSecondsOf(b, pid)
			}
			var clients sync.WaitGroup
			for range connections {
				clients.Go(func() { fetchPages(b, http.MethodGet, s.port, func(n int) bool { return n < requests }) })
			}
			clients.Wait()
			var memory float64
			for _, pid := range s.pids {
				seconds[s.name] += cpuSecondsOf(b, pid)
				memory += statusMiB(b, pid, "RssAnon")
			}
			b.ReportMetric(memory, s.name+"-private-MiB")
		}
	}
	for name, sum := range seconds {
		b.ReportMetric(sum*1e6/float64(b.N*connections*requests), name+"-CPU-µs/request")
	}
	b.ReportMetric(seconds["here"]/seconds["caddy"], "share-of-caddy-CPU")
}

// BenchmarkIngressStatic compares a static program with Caddy's file server, under the load of BenchmarkIngressCost. It
// measures the replica alone, and together with the ingress in front of it.
//
//	make build && go test -run '^$' -bench IngressStatic -benchtime 10x ./test/bench
func BenchmarkIngressStatic(b *testing.B) {
	if _, err := os.Stat(caddyPath); err != nil {
		b.Skip("needs Caddy: sudo apt-get install caddy")
	}
	site, caddyPort, folder := startEmptySite(b, ""), porttest.Free(b, 1)[0], b.TempDir()
	page := filepath.Join(folder, "index.html")
	if err := os.WriteFile(page, []byte(strings.Repeat("x", pageSize)), 0o644); err != nil {
		b.Fatal(err)
	}
	site.deploy(1, fmt.Sprintf("soak=3\nprepare=cp %s .\n[program:web]\nstatic=.\nport=%s\ndomain=http://shop.test\n",
		page, site.replicaPort))
	replica := site.findChild("static")
	caddy := startScript(b, fmt.Sprintf(caddyScript, folder, caddyPort, "file_server"))
	compareServers(b, []server{
		{name: "here", port: site.port, pids: []int{site.findChild("ingress"), replica}},
		{name: "replica", port: site.replicaPort, pids: []int{replica}},
		{name: "caddy", port: caddyPort, pids: []int{caddy}},
	})
}

// BenchmarkIngressDeploy deploys an app with one replica while clients send GET and POST without a pause. It fails if
// any request fails.
//
//	make build && go test -run '^$' -bench IngressDeploy -benchtime 10x ./test/bench
func BenchmarkIngressDeploy(b *testing.B) {
	site := startSite(b, "")
	var clients sync.WaitGroup
	var isDone atomic.Bool
	var requests atomic.Int64
	defer clients.Wait()
	defer isDone.Store(true)
	for _, method := range []string{http.MethodGet, http.MethodPost} {
		clients.Go(func() {
			fetchPages(b, method, site.port, func(int) bool {
				requests.Add(1)
				return !isDone.Load()
			})
		})
	}
	for version := 2; b.Loop(); version++ {
		site.deploy(version, site.appFile)
	}
	b.ReportMetric(float64(requests.Load()), "requests")
}

// A site is one node with an app at http://shop.test.
type site struct {
	appCluster
	port, replicaPort, appFile string
}

func startSite(b *testing.B, ingressOptions string) site {
	block := fmt.Sprintf("server { listen 127.0.0.1:$PORT; return 200 %s; }", strings.Repeat("x", pageSize))
	script := writeNginxScript(b, block)
	s := startEmptySite(b, ingressOptions)
	s.appFile = fmt.Sprintf("soak=1\n[program:web]\ncommand=sh %s\nport=%s\ndomain=http://shop.test\n", script, s.replicaPort)
	s.deploy(1, s.appFile)
	return s
}

// startEmptySite starts the node, and deploys no app.
func startEmptySite(b *testing.B, ingressOptions string) site {
	s := site{port: porttest.Free(b, 1)[0], replicaPort: porttest.Range(b, 2)}
	b.Setenv("APP_PATH", b.TempDir())
	nodes := startCluster(b, 1, func(int) string {
		return "cluster_secret=the-secret-of-the-benchmark-cluster\n[supervisord]\nfleet=true\n" +
			"[unix_http_server]\nfile=%(here)s/sock\n[ingress]\nhttps=none\nacme=none\nhttp=127.0.0.1:" + s.port + "\n" +
			ingressOptions
	})
	s.appCluster = appCluster{b: b, node: nodes[0]}
	return s
}

// findChild returns the pid of the daemon's child with a process name.
func (s site) findChild(name string) int {
	processes, err := procfs.AllProcs()
	if err != nil {
		s.b.Fatal(err)
	}
	for _, p := range processes {
		if stat, err := p.Stat(); err == nil && stat.PPID == s.node.pid && stat.Comm == name {
			return p.PID
		}
	}
	s.b.Fatalf("the daemon has no child named %s", name)
	return 0
}

// startScript runs a shell script until the benchmark ends.
func startScript(b *testing.B, script string) (pid int) {
	cmd := exec.CommandContext(b.Context(), "sh", "-c", script)
	cmd.Env = []string{"PATH=/usr/bin:/bin"}
	if err := cmd.Start(); err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { cmd.Wait() })
	return cmd.Process.Pid
}

func cpuSecondsOf(b *testing.B, pid int) float64 {
	p, err := procfs.NewProc(pid)
	if err != nil {
		b.Fatal(err)
	}
	stat, err := p.Stat()
	if err != nil {
		b.Fatal(err)
	}
	return stat.CPUTime()
}

// fetchPages sends requests on one kept connection, while wantsMore returns true for their number.
func fetchPages(b *testing.B, method, port string, wantsMore func(n int) bool) {
	transport := &http.Transport{}
	defer transport.CloseIdleConnections()
	for n := 0; wantsMore(n); n++ {
		if err := fetchPage(transport, method, port); err != nil {
			b.Error(err)
			return
		}
	}
}

func fetchPage(transport *http.Transport, method, port string) error {
	request, err := http.NewRequest(method, "http://127.0.0.1:"+port, nil)
	if err != nil {
		return err
	}
	request.Host = "shop.test"
	response, err := transport.RoundTrip(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	n, err := io.Copy(io.Discard, response.Body)
	if err == nil && (response.StatusCode != http.StatusOK || n != pageSize) {
		return fmt.Errorf("%s got %s with %d bytes", method, response.Status, n)
	}
	return err
}
