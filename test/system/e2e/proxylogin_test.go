package e2e

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/porttest"
)

// serveIdentity responds like oauth2-proxy and Authelia. The cookie "group" stands for the session of a member.
func serveIdentity(w http.ResponseWriter, r *http.Request) {
	session, err := r.Cookie("group")
	switch {
	case err != nil:
		w.Header().Set("Location", "https://auth.example.com/")
		w.WriteHeader(http.StatusUnauthorized)
	case r.URL.Path == "/oauth2/auth":
		w.Header().Set("X-Auth-Request-Email", "ann@example.com")
		w.Header().Set("X-Auth-Request-Groups", session.Value)
	case r.URL.Path == "/api/authz/auth-request":
		w.Header().Set("Remote-User", "ann")
		w.Header().Set("Remote-Groups", session.Value)
	default:
		http.NotFound(w, r)
	}
}

// TestSingleSignOnAsPrinted runs both single sign-on recipes of examples/proxy. The running daemon loads their
// configuration with reread.
func TestSingleSignOnAsPrinted(t *testing.T) {
	t.Parallel()
	needRoot(t, nginx)
	section := textUnderHeading(t, readPage(t, accessPage), "Single sign-on") +
		textUnderHeading(t, readPage(t, proxyExample), "Single sign-on")
	blocks := configurationsIn(section)
	authelia := blocks[1]
	for _, row := range regexp.MustCompile("\\| `(.+)` \\| `(.+)` \\|").FindAllStringSubmatch(section, -1) {
		authelia = strings.Replace(authelia, row[1], row[2], 1)
	}
	provider := httptest.NewServer(http.HandlerFunc(serveIdentity))
	defer provider.Close()

	h := daemontest.NewHost(t)
	h.Write("conf", basics)
	d := h.Start()
	h.Write("proxy.secret", "SECRET\n")
	h.Write("conf", basics+strings.NewReplacer("```ini", "", "```", "", "/etc/supervisor", h.Dir).Replace(blocks[0]))
	h.MustCall(nil, "supervisor.reloadConfig")
	ports, servers := porttest.Free(t, 2), ""
	for i, server := range []string{blocks[1], authelia} {
		servers += strings.NewReplacer("listen 80", "listen 127.0.0.1:"+ports[i], "http://127.0.0.1:9001", h.URL(),
			"http://127.0.0.1:4180", provider.URL, "http://127.0.0.1:9091", provider.URL).Replace(server)
	}
	startProxy(h, ports[1], servers)

	expect := func(v visitor, verb, url string, want int) {
		t.Helper()
		if status, text := v.ask(t, verb, url, "", ""); status != want {
			t.Errorf("%s %s as %v: %d %.200s; want %d", verb, url, v, status, text, want)
		}
	}
	const reread = "/supervisor/reloadConfig"
	expect(visitor{"Remote-User": {"ann"}, "Remote-Groups": {"ops"}}, "POST", h.URL()+reread, 401)
	for _, port := range ports {
		site := "http://127.0.0.1:" + port
		expect(visitor{}, "GET", site+"/ui/", 302)
		expect(visitor{"Cookie": {"group=ops"}}, "POST", site+reread, 200)
		expect(visitor{"Cookie": {"group="}, "Remote-Groups": {"ops"}}, "POST", site+reread, 403)
		expect(visitor{"Cookie": {"group=" + strings.Repeat("a-group-with-a-rather-long-name|", 300) + "ops"}}, "POST", site+reread, 200)
		expect(visitor{"Authorization": {"Basic dG9rZW46"}, "Remote-User": {"ann"}, "Remote-Groups": {"ops"}}, "POST", site+reread, 401)
		otherSite := visitor{"Cookie": {"group=ops"}, "Sec-Fetch-Site": {"cross-site"}}
		expect(otherSite, "GET", site+"/ui/", 200)
		expect(otherSite, "GET", site+"/ui/api/snapshot", 403)
		expect(otherSite, "GET", site+"/ops/backup", 403)
	}
	d.Stop()
}
