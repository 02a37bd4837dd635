package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/porttest"
)

// stranger is a user who has no business here: www-data, under whom proxies run.
const stranger = 33

// curl asks as another user and returns the status and the body.
func curl(t *testing.T, uid int, args ...string) string {
	t.Helper()
	cmd := exec.Command("curl", append([]string{"-s", "-g", "--max-time", "20", "-w", "%{http_code}"}, args...)...)
	cmd.Dir = "/"
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(uid), Gid: uint32(uid)}}
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("curl %q: %v", args, err)
	}
	body, status := string(out[:len(out)-3]), string(out[len(out)-3:])
	return status + " " + body
}

// needRoot skips a test that has to be two users.
func needRoot(t *testing.T, programs ...string) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	for _, name := range programs {
		if _, err := exec.LookPath(name); err != nil {
			t.Skip(err)
		}
	}
}

// Without a key, the device and agent APIs are for root and the user of the daemon, by every way that leads to them.
func TestWhoCalls(t *testing.T) {
	t.Parallel()
	needRoot(t, "curl")
	h := daemontest.NewHost(t)
	ports := porttest.Free(t, 3)
	conf := basics + "[rest]\nport=127.0.0.1:" + ports[0] + "\nstate_dir=@DIR@/state\n[rest:all]\ninsecure=true\ntrust_loopback=true\nport=*:" + ports[1] +
		"\napis=device,agent\n[rest:four]\nport=127.0.0.1:" + ports[2] + "\napis=device,agent\n[rest:file]\nport=@DIR@/rest.sock\napis=device,agent\n[device]\nlock_dir=@DIR@/locks\n" + idle
	h.Write("conf", conf)
	d := h.Start()
	for _, path := range []string{h.Dir, h.Path("rest.sock")} { // somebody has let the proxy in
		if err := os.Chmod(path, 0o777); err != nil {
			t.Fatal(err)
		}
	}
	key := strings.TrimSpace(h.Read("state/global.key"))
	for _, way := range [][]string{
		{"http://127.0.0.1:" + ports[2]}, {"http://localhost:" + ports[2]}, {"http://127.0.0.1:" + ports[1]}, {"http://[::1]:" + ports[1]},
		{"--unix-socket", h.Path("rest.sock"), "http://localhost"},
	} {
		site := way[len(way)-1]
		ask := func(uid int, path string, more ...string) string {
			return curl(t, uid, append(append(way[:len(way)-1:len(way)-1], site+path), more...)...)
		}
		if got := ask(0, "/v1/device"); !strings.HasPrefix(got, "200 {") {
			t.Errorf("root by %q: %s", way, got)
		}
		if got := ask(0, "/v1/device", "-H", "X-Real-IP: 10.0.0.1"); got != "401 Unauthorized" {
			t.Errorf("a proxy of root by %q: %s", way, got)
		}
		if got := ask(stranger, "/v1/device", "-H", "Authorization: Bearer "+key); !strings.HasPrefix(got, "200 {") {
			t.Errorf("a stranger with a key by %q: %s", way, got)
		}
		why := fmt.Sprintf("only root and the user of the daemon need no key, but the request came from user %d", stranger)
		if got := ask(stranger, "/v1/blink", "-d", "", "-i"); !strings.HasPrefix(got, "401 ") || !strings.Contains(got, "send a key as ") || !strings.Contains(got, why) {
			t.Errorf("a stranger by %q: %s", way, got)
		}
	}
	if got := curl(t, stranger, "http://127.0.0.1:"+ports[2]+"/node", "-X", "DELETE"); got != `401 {"error":"Unauthorized"}` {
		t.Errorf("a stranger and the agent API: %s", got)
	}
	if got := curl(t, 0, "http://127.0.0.1:"+ports[2]+"/node"); !strings.HasPrefix(got, "200 {") {
		t.Errorf("root and the agent API: %s", got)
	}
	d.Stop()
}
