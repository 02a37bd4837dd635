package webui

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// startLocalDashboard runs "supervisorctl dashboard" with a new login to h, and returns the address that it prints.
func startLocalDashboard(t *testing.T, h *host) string {
	h.answers()
	client := filepath.Join(filepath.Dir(*daemon), "supervisorctl")
	login, err := exec.CommandContext(t.Context(), client, "-s", "unix://"+h.Dir+"/sock",
		"token", "create", "laptop", "--role", "admin", "--login").Output()
	h.w.must(err)
	cmd := exec.CommandContext(t.Context(), client, "dashboard")
	cmd.Env = append(os.Environ(), "XDG_CONFIG_HOME="+t.TempDir(), "SUPVISORS_LOGIN="+string(login))
	out, err := cmd.StdoutPipe()
	h.w.must(err)
	h.w.must(cmd.Start())
	t.Cleanup(func() { cmd.Wait() })
	address, err := bufio.NewReader(out).ReadString('\n')
	h.w.must(err)
	return strings.TrimSpace(address)
}

func TestLocalDashboardServesOneBrowser(t *testing.T) {
	w := newWorld(t, 0, "[program:loose]\ncommand=/bin/cat\nautostart=false\nstartsecs=0\n")
	entry := startLocalDashboard(t, w.nodes[0])
	owner := newBrowser(t)
	page := owner.open(t, entry)
	root, _, _ := strings.Cut(get[string](page, `location.href`), "ui/")
	page.visit(root + "ui/processes")
	page.deed(loose, "start")
	page.until("the owner has started a process", `T.state('loose') === 'RUNNING'`)
	page.visit(root + "ui/services")
	page.until("Prometheus gets no private address", `T.find('main', 'format=prometheus') && !T.find('main', location.host)`)

	stranger := newBrowser(t).tab(t)
	for _, address := range []string{entry, root + "ui/processes", root + "supervisor/getAllProcessInfo"} {
		stranger.do(chromedp.Navigate(address))
		contains(t, "the page of a second browser", get[string](stranger, `document.body.innerText`), "works only once")
	}

	site := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		if len(r.Cookies()) > 0 {
			t.Error("another local port has got the cookie")
		}
		fmt.Fprint(rw, "<!DOCTYPE html><title>other</title>")
	}))
	defer site.Close()
	// The other sites are open in the owner's browser, and even know the secret path.
	for _, from := range []string{site.URL, strings.Replace(site.URL, "127.0.0.1", "localhost", 1)} {
		other := owner.tab(t)
		other.do(chromedp.Navigate(from))
		read := get[string](other, fmt.Sprintf(`(async () => {
			await fetch('%[1]ssupervisor/stopProcess/loose', { method: 'POST', mode: 'no-cors', credentials: 'include' }).catch(() => {});
			return fetch('%[1]ssupervisor/getAllProcessInfo', { credentials: 'include' }).then((r) => r.text(), () => 'nothing');
		})()`, root))
		if read != "nothing" {
			t.Errorf("%s has read %s", from, read)
		}
		get[bool](other, fmt.Sprintf(`!!setTimeout(() => { location.href = '%sui/processes'; })`, root))
		other.until("a link is refused", `document.body.innerText.includes('Other sites cannot')`)
	}
	info := get[string](page, fmt.Sprintf(`fetch('%ssupervisor/getProcessInfo/loose').then((r) => r.text())`, root))
	contains(t, "the process afterwards", info, "RUNNING")
}

func TestSignOutEndsLocalDashboard(t *testing.T) {
	w := newWorld(t, 0, "[program:loose]\ncommand=/bin/cat\n")
	page := newBrowser(t).open(t, startLocalDashboard(t, w.nodes[0]))
	address := get[string](page, `location.host`)
	page.click("#nav a", "Sign out")
	page.until("the page confirms it", `document.body.innerText.includes('You are signed out')`)
	w.until("the command has ended", func() string {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return ""
		}
		conn.Close()
		return "its port is open"
	})
}
