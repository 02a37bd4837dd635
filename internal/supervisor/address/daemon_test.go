package address

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/wait"
)

const v4, v6 = "10.9.9.50", "fd99::50"

// program returns a section. Its options may replace the command.
func program(name, address string, options ...string) string {
	text := strings.Join(options, "\n")
	if !strings.Contains(text, "command=") {
		text += "\ncommand=/bin/sleep 1000"
	}
	return fmt.Sprintf("[program:%s]\naddress=%s\n%s\n", name, address, text)
}

// TestDaemon runs each scenario against one real daemon.
func TestDaemon(t *testing.T) {
	bin := programs(t)
	for name, story := range map[string]func(lan, h *host){
		"one of several fails": oneFails, "ends": ends, "upgrade": upgrade, "primary": primary, "source": source,
		"removed by others": removedByOthers, "carrier": carrier,
		"killed, keep": killedAndKept, "killed, stop": killedAndStopped, "killed, ignore": killedAndIgnored,
	} {
		t.Run(name, func(t *testing.T) {
			lan, hosts := newNetwork(t, bin, 1)
			story(lan, hosts[0])
		})
	}
}

func oneFails(lan, h *host) {
	lan.ip("addr add " + v6 + "/64 dev br0 nodad")
	h.ip("link add eth1 up type veth peer name eth2", "link set eth2 up", "link set eth1 mtu 1000") // too small for IPv6
	h.boot(program("used", v4+"/24,"+v6+"/64") + program("refused", "10.9.9.51/24,fd98::51/64@eth1"))
	h.await("status used", "FATAL")
	h.do("why used", v6+": in use by 02:00:00:00:00:fe")
	h.await("status refused", "FATAL")
	h.do("why refused", "cannot add fd98::51")
	h.expect(false, v4, v6, "10.9.9.51")
}

func ends(_, h *host) {
	stays := program("fatal", "10.9.9.51/24", "command=/bin/false", "startsecs=60") +
		program("done", "10.9.9.52/24", "command=/bin/true")
	h.boot(stays + program("web", v4+"/24") +
		program("later", "10.9.9.53/24", "command=/bin/false", "restart_delay=1000"))
	for name, state := range map[string]string{
		"fatal": "FATAL",
		"done":  "EXITED",
		"web":   "RUNNING",
		"later": "EXITED",
	} {
		h.await("status "+name, state)
	}
	h.expect(false, "10.9.9.51", "10.9.9.52")
	h.expect(true, v4, "10.9.9.53")
	h.configure(stays + program("web", v6+"/64"))
	h.do("update", "web: updated")
	h.await("status web", "RUNNING")
	h.expect(false, v4, "10.9.9.53")
	h.expect(true, v6)
	h.end(syscall.SIGTERM)
	h.expect(false, v6)
}

// upgrade runs without a leftovers file, so the new binary must rely on the saved state.
func upgrade(_, h *host) {
	h.boot("leftovers=ignore\n" + program("web", v4+"/24,10.9.9.1/24") +
		program("later", v6+"/64", "command=/bin/false", "restart_delay=1000"))
	h.await("status web", "RUNNING")
	h.await("status later", "EXITED")
	h.do("upgrade", "pgraded")
	h.expect(true, v4, v6)
	h.do("stop all", "web: stopped")
	h.expect(false, v4, v6)
	h.expect(true, "10.9.9.1")
}

func removedByOthers(_, h *host) {
	h.boot(program("web", v4+"/24,"+v6+"/64"))
	h.await("status web", "RUNNING")
	pid := h.ctl("pid web")
	h.do("upgrade", "pgraded")
	h.ip("addr del "+v4+"/24 dev eth0", "addr del "+v6+"/64 dev eth0")
	wait.Until(h.t, patience, "the addresses are back", func() bool {
		all := h.ip("addr show")
		return strings.Contains(all, v4) && strings.Contains(all, v6)
	})
	h.do("pid web", pid)
	h.do("stop web", "stopped")
	h.expect(false, v4, v6)
}

func carrier(lan, h *host) {
	h.boot(program("web", v4+"/24") + program("late", v6+"/64", "autostart=false"))
	h.await("status web", "RUNNING")
	lan.ip("link set v1 down")
	h.await("doctor", "address "+v4+": the interface eth0 has no carrier")
	h.do("start late", "ERROR")
	h.do("why late", "no carrier")
	lan.ip("link set v1 up")
	h.await("status late", "RUNNING")
	h.await("maintail", "the addresses of web work again")
}

func primary(_, h *host) {
	setting := func(script string) string {
		out, _ := h.command("sh", "-c", "cd /proc/sys/net/ipv4/conf; "+script).Output()
		return string(out)
	}
	setting("echo 0 > all/promote_secondaries; echo 0 > eth0/promote_secondaries")
	h.boot(program("first", "10.7.7.1/24@eth0") + program("second", "10.7.7.2/24", "depends_on=first"))
	h.await("status second", "RUNNING")
	h.ip("addr add 10.7.7.3/24 dev eth0")
	h.do("stop first", "stopped")
	h.expect(false, "10.7.7.1")
	h.expect(true, "10.7.7.2", "10.7.7.3")
	if now := setting("cat eth0/promote_secondaries"); now != "0\n" {
		h.t.Errorf("promote_secondaries is %q", now)
	}
}

func source(_, h *host) {
	h.boot(program("web", v6+"/64"))
	h.await("status web", "RUNNING")
	if route := h.ip("route get fd99::51"); !strings.Contains(route, "src fd99::1 ") {
		h.t.Errorf("connections of the host use the address of the program: %s", route)
	}
}

// kill kills a daemon with two programs, and starts the next one without the second program.
func kill(h *host, leftovers string) (pid string) {
	web := "leftovers=" + leftovers + "\n" + program("web", v4+"/24,10.9.9.1/24", "autostart=false")
	h.boot(web + program("removed", v6+"/64") +
		program("later", "10.9.9.53/24", "command=/bin/false", "restart_delay=1000"))
	h.do("start web", "started")
	h.await("status removed", "RUNNING")
	h.await("status later", "EXITED")
	pid = h.ctl("pid web")
	h.end(syscall.SIGKILL)
	h.expect(true, v4, v6, "10.9.9.53")
	h.boot(web)
	return pid
}

func killedAndKept(_, h *host) {
	pid := kill(h, "keep")
	h.do("pid web", pid)
	h.await("maintail", "stopped: removed")
	h.expect(true, v4)
	h.expect(false, v6, "10.9.9.53")
	h.do("stop web", "stopped")
	h.expect(false, v4)
	h.expect(true, "10.9.9.1")
}

func killedAndStopped(_, h *host) {
	kill(h, "stop")
	h.await("status web", "STOPPED")
	h.expect(false, v4, "10.9.9.53")
	h.expect(true, "10.9.9.1")
}

func killedAndIgnored(_, h *host) {
	kill(h, "ignore")
	h.end(syscall.SIGTERM)
	h.expect(true, v4, v6, "10.9.9.1")
}
