package e2e

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/apps/methods"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/porttest"
	"github.com/supvisors/supvisors/rpc"
)

// marker is a part of every secret that the tests of this file plant.
const marker = "hunter2"

// plantedSecrets is a valid configuration with the marker in every place where users write secrets. Its checks and its
// webhook fail, because nothing listens on the port @CLOSED@.
const plantedSecrets = `[supervisord]
logfile=@DIR@/log
pidfile=@DIR@/pid
childlogdir=@DIR@
user=root
fleet=true
environment=SHARED="hunter2"
[unix_http_server]
file=@DIR@/sock
[inet_http_server]
port=127.0.0.1:@PORT@
username=root
password=hunter2
read_only_username=guest
read_only_password=hunter2-guest
[supervisorctl]
serverurl=http://127.0.0.1:@PORT@
username=root
password=hunter2
[rpcinterface:supvisors]
supvisors_list=127.0.0.1:@PORT@
synchro_options=LIST
cluster_secret=hunter2-0123456789abcdef
[rest]
port=127.0.0.1:@REST@
apis=device,agent
state_dir=@DIR@/state
[device]
app_ids=web:7
lock_dir=@DIR@/locks
connectivity_check=false
dry_run=true
[agent]
agreements=all
[user:ada]
password=pw
role=admin
[user:rita]
password=pw
[user:wendy]
password=pw
programs=web
[user:unused]
password=hunter2
[notify:file]
command=sh -c 'cat >>@DIR@/notified'
gather=0
[notify:chat]
url=http://bot:hunter2@127.0.0.1:@CLOSED@/services/hunter2?token=hunter2
gather=0
[program:web]
command=sh -c 'exec @SELF@ play idle' --password hunter2 postgres://shop:hunter2@db/shop
environment=STRIPE_SK="hunter2",
  DATABASE_URL="postgres://shop:hunter2@db/shop"
serverurl=http://root:hunter2@127.0.0.1:@PORT@
startsecs=0
post_start=false https://chat.example/hooks/hunter2
alive_check=http://mon:hunter2@127.0.0.1:@CLOSED@/health?token=hunter2
alive_period=0.1
alive_failures=1
alive_action=none
[program:unready]
command=@SELF@ play idle
environment=LOST=a hunter2
ready_check=false -u mon:hunter2 http://127.0.0.1/ping/hunter2
ready_timeout=0.1
startretries=0
[program:unquoted]
command=app --token hunter2 'open
startretries=0
[program:crash]
command=sh -c 'echo "the key is $KEY"; exit 3'
secret_env=KEY:@DIR@/key
stdout_logfile=NONE
startretries=0
[include]
files=@DIR@/*.ini
`

// TestReadersSeeNoSecrets plants a marker in every secret, provokes errors, and searches for the marker in everything
// that a reader can get.
func TestReadersSeeNoSecrets(t *testing.T) {
	t.Parallel()
	h, ports := daemontest.NewHost(t), porttest.Free(t, 2)
	h.Write("conf", strings.NewReplacer("@REST@", ports[0], "@CLOSED@", ports[1]).Replace(plantedSecrets))
	h.Write("key", marker+"\n")
	d := h.Start()
	site := &secretSearch{Host: h, site: h.URL(), edge: "http://127.0.0.1:" + ports[0]}
	for _, name := range []string{"web", "unready", "unquoted", "crash"} {
		h.Until(name+" is notified", func() bool { return strings.Contains(h.Read("notified"), name) })
	}
	h.AwaitLog("notify:chat", 1)
	const input = `[{"serviceUrl":"web","inputs":[{"name":"PLAIN","value":"hunter2"}]}]`
	if status, text := post(t, site.edge+"/node/userinput", "ada", input); status != http.StatusCreated {
		t.Fatalf("POST /node/userinput: got %d %s, want 201", status, text)
	}

	// The search is only worth something if it reaches the places that had the secrets.
	seen := site.search(t, "rita")
	has(t, "what a reader gets", seen, "http://***@127.0.0.1:", "the key is ***", `"STRIPE_SK":"********"`,
		"STRIPE_SK=********", "environment=***", "--password ***", "can't parse command", "[program:unready] environment")

	for i, mistake := range plantedMistakes() {
		t.Run(mistake.name, func(t *testing.T) {
			h.Write("new.ini", mistake.text)
			site.provokeErrors(t, d, i+1, mistake.text)
			if seen := site.search(t, "rita"); !strings.Contains(seen, "new.ini:") {
				t.Error("a reader does not learn the file and the line of the mistake")
			}
			if seen := site.search(t, "wendy"); strings.Contains(seen, "payroll") {
				t.Errorf("a user with programs=web learns of another program: %s", around(seen, "payroll"))
			}
			if got := h.Run("check", "-c", h.Path("conf")); !strings.Contains(got.Stdout, marker) {
				t.Errorf("supvisors check: got %q, want the value", got.Stdout)
			}
		})
	}
	for _, file := range []string{"log", "notified"} {
		wantNoMarker(t, file, h.Read(file))
	}
	d.Stop()
}

type plantedMistake struct{ name, text string }

// plantedMistakes returns files whose errors quote the marker. One of them has a mistake in every secret option.
func plantedMistakes() []plantedMistake {
	var everyOption strings.Builder
	options := config.KnownOptions()
	for _, kind := range slices.Sorted(maps.Keys(options)) {
		section := kind
		if !strings.Contains(plantedSecrets, "["+kind+"]") && kind != config.ProgramDefault { // The section has a name.
			section += ":payroll-" + kind
		}
		for _, key := range options[kind] {
			if config.IsSecretOption(key) {
				fmt.Fprintf(&everyOption, "[%s]\n%s=hunter2%%zz\n", section, key)
			}
		}
	}
	const program = "[program:payroll]\ncommand=/bin/true\n"
	return []plantedMistake{
		{name: "every secret option", text: everyOption.String()},
		{name: "options of a program", text: program + "environment=A=hunter2,B\n" +
			"alive_check=htp://mon:hunter2@host extra\npre_start=mysql hunter2 'open\nserverurl=http://u:hunter2%zz@host\n" +
			"stdout_logfile=syslog@u:hunter2@host:1\npriority=%(ENV_SHARED)s\nautostart=true\n  password=hunter2\n"},
		{name: "line without an equals sign", text: program + "hunter2\n"},
	}
}

// secretSearch is a daemon with planted secrets.
type secretSearch struct {
	*daemontest.Host
	site, edge string // the addresses of the node's port and of the device and agent APIs
}

// provokeErrors has an admin meet the mistake in every way that leaves a trace. It is the nth call.
func (s *secretSearch) provokeErrors(t *testing.T, d *daemontest.Daemon, n int, mistake string) {
	for _, method := range []string{"supervisor.reloadConfig", "supervisor.restart", "ops.plan"} {
		if _, text := post(t, s.site+"/rpc/"+method, "ada", "[]"); !strings.Contains(text, marker) {
			t.Errorf("%s by an admin: got %s, want an error with the value", method, text)
		}
	}
	set := rpc.Map{{Name: "set.conf", Value: mistake}}
	for method, args := range map[string][]any{"ops.upgrade": nil, "supvisors.restart": nil, "ops.apply": {rpc.Map{}, set}} {
		if err := s.Call(nil, method, args...); err == nil {
			t.Fatalf("%s: got no error, want the mistake", method)
		}
	}
	if err := d.Cmd.Process.Signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	s.AwaitLog("restart refused", n)
	post(t, s.edge+"/v1/update", "ada", "{}")
	post(t, s.site+"/ui/api/jobs", "ada", `{"action":"update"}`)
	s.Until("the job of the dashboard has failed", func() bool {
		return strings.Count(fetch(t, s.site+"/ui/api/jobs", "ada"), "CANT_REREAD") >= n
	})
	assistant := s.clientOf(t, "ada", caller.MCPAgent)
	wantNoMarker(t, "the plan of an assistant", fmt.Sprint(assistant.Call(t.Context(), "ops.plan", nil)))
}

// search makes every reading call and request as a user, reports those with the marker, and returns all responses.
func (s *secretSearch) search(t *testing.T, user string) string {
	var (
		requests sync.WaitGroup
		mu       sync.Mutex
		all      strings.Builder
	)
	found := func(source, text string) {
		wantNoMarker(t, source+" as "+user, text)
		mu.Lock()
		defer mu.Unlock()
		all.WriteString(text)
	}
	programs := []string{"web", "unready", "unquoted", "crash"}
	for _, url := range s.readingURLs(t, programs) {
		requests.Go(func() { found(url, fetch(t, url, user)) })
	}
	client := s.clientOf(t, user, "test")
	for _, m := range readingMethods(t, client) {
		for _, args := range sampleArguments(m, programs) {
			var value any
			err := client.Call(t.Context(), m.Name, &value, args...)
			found(fmt.Sprint(m.Name, args), fmt.Sprint(value, err))
		}
	}
	var value any
	err := client.Call(t.Context(), "ops.on", &value, "all", "ops.plan")
	found("ops.on", fmt.Sprint(value, err))
	requests.Wait()
	return all.String()
}

func (s *secretSearch) clientOf(t *testing.T, user, agent string) *rpc.Client {
	client, err := rpc.NewClient(rpc.ClientConfig{URL: s.site, User: user, Password: "pw",
		Prepare: func(r *http.Request, _ []byte) error {
			r.Header.Set("User-Agent", agent)
			return nil
		}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	return client
}

// readingMethods returns the methods of the daemon that a reader may call.
func readingMethods(t *testing.T, client *rpc.Client) (found []*rpc.Method) {
	table, err := api.Remote(methods.Declarations(), nil)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	if err := client.Call(t.Context(), "system.listMethods", &names); err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		m, ok := table.Lookup(name)
		if !ok {
			t.Fatalf("service.Remote lacks the method %s", name)
		}
		if m.Access == rpc.Read {
			found = append(found, m)
		}
	}
	return found
}

// sampleArguments returns lists of the required arguments of a method: one for each program, if it takes a name.
func sampleArguments(m *rpc.Method, programs []string) (lists [][]any) {
	for _, program := range programs {
		var args []any
		for _, param := range m.Params {
			switch {
			case param.Optional:
			case param.Values != nil:
				args = append(args, param.Values[0])
			case param.Name == "length":
				args = append(args, 1<<20)
			case param.Kind == rpc.Int, param.Name == "offset", param.Name == "strategy":
				args = append(args, 0)
			default:
				args = append(args, program)
			}
		}
		lists = append(lists, args)
		if !slices.Contains(args, any(program)) {
			break
		}
	}
	return lists
}

// readingURLs returns the addresses of the pages, the streams, and the GET routes of the dashboard and the edge APIs.
func (s *secretSearch) readingURLs(t *testing.T, programs []string) (urls []string) {
	paths := strings.Fields("/ /ui/ /metrics /events /mainlogtail /ops/logs /ops/audit /ops/audit/known /openapi.json")
	dashboard := routesIn(t, "../../../internal/operate/dashboard", `"GET (/ui/api/[^"]*)"`)
	for _, name := range programs {
		paths = append(paths, "/logtail/"+name, "/tail.html?processname="+name)
		for _, route := range dashboard {
			if !strings.HasSuffix(route, "/signout") {
				for _, question := range []string{"why?name=", "crashes?names=", "fleet?"} {
					paths = append(paths, strings.Replace(route, "{question}", question+name+"#", 1)+"?process="+name+"&app="+name)
				}
			}
		}
	}
	for _, path := range paths {
		urls = append(urls, s.site+path)
	}
	const edgeRoute = `verb:\s+"GET",\s+path:\s+"([^"]+)"`
	for _, route := range slices.Concat(routesIn(t, "../../../rest/device", edgeRoute), routesIn(t, "../../../rest/agent", edgeRoute)) {
		urls = append(urls, s.edge+strings.Replace(route, "{appId}", "7", 1))
	}
	slices.Sort(urls)
	return slices.Compact(urls)
}

// routesIn returns the paths in the route table of a package. The tables are not exported, so it reads the source.
func routesIn(t *testing.T, dir, pattern string) (routes []string) {
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		t.Fatal(err)
	}
	route := regexp.MustCompile(pattern)
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range route.FindAllSubmatch(source, -1) {
			routes = append(routes, string(match[1]))
		}
	}
	if len(routes) < 10 {
		t.Fatalf("got the routes %q in %s, want at least 10: the pattern no longer fits the table", routes, dir)
	}
	return routes
}

// streamTime is how long a response is read after its header. Streams never end, and send their backlog first.
const streamTime = 300 * time.Millisecond

// fetch returns the body of a GET request by a user with the password pw, or the beginning of a stream.
func fetch(t *testing.T, url, user string) string {
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		t.Error(err)
		return ""
	}
	r.SetBasicAuth(user, "pw")
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Error(err)
		return ""
	}
	defer resp.Body.Close()
	if kind := resp.Header.Get("Content-Type"); resp.ContentLength < 0 && !strings.HasPrefix(kind, "application/json") {
		defer time.AfterFunc(streamTime, cancel).Stop()
	}
	body, _ := io.ReadAll(resp.Body) // A stream ends with the error of ctx.
	return string(body)
}

func wantNoMarker(t *testing.T, source, text string) {
	t.Helper()
	if strings.Contains(text, marker) {
		t.Errorf("%s: got %q, want no secret", source, around(text, marker))
	}
}

// around returns the first occurrence of a word in text, with some context.
func around(text, word string) string {
	i := strings.Index(text, word)
	return text[max(0, i-150):min(len(text), i+50)]
}
