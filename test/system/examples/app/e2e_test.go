package app

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/porttest"
	"github.com/supvisors/supvisors/test/system/story"
)

// scaledReplicas is the number of web servers after the test has scaled the app.
const scaledReplicas = 4

// startNodes plays the example up to its first deploy, and returns the URL that the app will have.
func startNodes(t *testing.T, programs ...string) (s *story.Story, url string) {
	t.Helper()
	for _, program := range append(programs, "/usr/bin/gunicorn", "/usr/bin/curl") {
		if _, err := os.Stat(program); err != nil {
			t.Skipf("needs %s: sudo apt-get install gunicorn nginx-light curl", program)
		}
	}
	s = story.Open(t, "examples/app")
	run(t, s, "sed -i s/^port=.*/port=%s/ examples/app/*/supvisors.conf", porttest.Range(t, scaledReplicas))
	s.NotRoot(t)
	s.Play(t, "Start")
	return s, "http://localhost:" + s.Port("61810")
}

// TestReadme plays the example under load.
func TestReadme(t *testing.T) {
	t.Parallel()
	s, url := startNodes(t)
	s.Play(t, "Deploy")
	stopLoad := startLoad(t, url)
	for _, section := range []string{"Change it", "A bad version", "Roll back"} {
		s.Play(t, section)
	}
	want := []string{"Hello from version 1", "Welcome from version 2"}
	awaitReplicas(t, s, url, want[0], 3)
	if got := stopLoad(); !slices.Equal(got, want) {
		t.Errorf("the requests got %q, want only %q", got, want)
	}
	s.Play(t, "Stop")
	s.End(t)
}

// TestNginx plays the variant with nginx under load. It adds eight deploys to the README's two, then scales the app,
// drains a node and kills another.
func TestNginx(t *testing.T) {
	t.Parallel()
	s, url := startNodes(t, "/usr/sbin/nginx")
	run(t, s, "cp examples/app/nginx/* $SHOP")
	if out := run(t, s, "bin/supvisors check $SHOP"); strings.Contains(out, "restart_on_deploy") {
		t.Errorf("check objects to the proxy:\n%s", out)
	}
	s.Play(t, "Deploy")
	proxy := run(t, s, "ctl pid shop:proxy_0")

	stopLoad := startLoad(t, url)
	for _, section := range []string{"Change it", "A bad version", "Roll back"} {
		s.Play(t, section)
	}
	var page string
	wantPages := []string{"Hello from version 1", "Welcome from version 2"}
	for version := 4; version <= 11; version++ {
		run(t, s, `sed -i 's/^GREETING.*/GREETING = "Offer %d"/' $SHOP/app.py`, version)
		run(t, s, "ctl deploy $SHOP --soak 0 --parallel %d", 1+version%2)
		page = fmt.Sprintf("Offer %d from version %[1]d", version)
		wantPages = append(wantPages, page)
		awaitReplicas(t, s, url, page, 3)
	}
	run(t, s, "ctl scale shop:web=%d && ctl drain n2 && ctl undrain n2 && ctl apps", scaledReplicas)
	awaitReplicas(t, s, url, page, scaledReplicas)
	slices.Sort(wantPages)
	if got := stopLoad(); !slices.Equal(got, wantPages) {
		t.Errorf("the requests got %q, want only %q", got, wantPages)
	}

	isProxiedToN3 := func() bool {
		return strings.Contains(run(t, s, "cat /proc/%s/cwd/run/nginx.conf", proxy), " on n3")
	}
	if !isProxiedToN3() {
		t.Fatal("n3 has no web server to lose")
	}
	killNode(t, s, "n3")
	s.Await(t, "nginx has no web server on n3", func() bool { return !isProxiedToN3() })
	awaitReplicas(t, s, url, page, scaledReplicas)
	s.Await(t, "the app is not degraded", func() bool {
		_, err := s.Run("ctl apps")
		return err == nil
	})
	if got := run(t, s, "ctl pid shop:proxy_0"); got != proxy {
		t.Errorf("nginx was restarted: its pid is %s, and was %s", got, proxy)
	}
	s.Play(t, "Stop")
	s.End(t)
}

// run runs a shell command that must succeed, and returns its output.
func run(t *testing.T, s *story.Story, format string, args ...any) string {
	t.Helper()
	command := fmt.Sprintf(format, args...)
	out, err := s.Run(command)
	if err != nil {
		t.Fatalf("%s: %v\n%s", command, err, out)
	}
	return strings.TrimSpace(out)
}

// awaitReplicas waits until the given number of web servers have responded at url. Each response must be page.
func awaitReplicas(t *testing.T, s *story.Story, url, page string, count int) {
	t.Helper()
	seen := map[string]bool{}
	s.Await(t, fmt.Sprintf("%d web servers have responded", count), func() bool {
		got, replica := fetch(url)
		if got != page {
			t.Fatalf("got %q from %q, want %q", got, replica, page)
		}
		seen[replica] = true
		return len(seen) == count
	})
}

// killNode kills a daemon and then its programs, as a power failure does.
func killNode(t *testing.T, s *story.Story, node string) {
	t.Helper()
	pid, err := strconv.Atoi(strings.TrimSpace(s.Read("run/" + node + ".pid")))
	if err == nil {
		err = syscall.Kill(pid, syscall.SIGKILL)
	}
	if err != nil {
		t.Fatal(err)
	}
	s.KillWith(t, "NODE="+node)
}
