package e2e

import (
	"net/http"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// A port with a login asks for that alone; one without checks the name, and takes allowed_hosts from its section.
func TestHostsOfPorts(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		options string
		login   bool
		want    int
	}{
		{"", false, 403},
		{"allowed_hosts=a.example, panel.example.com\n", false, 200},
		{"allowed_hosts=*\n", false, 200},
		{"username=u\npassword=p\n", true, 200},
		{"username=u\npassword=p\n", false, 401},
	} {
		h := daemontest.NewHost(t)
		h.Write("conf", strings.Replace(basics, "@PORT@", "@PORT@\n"+tt.options, 1))
		d := h.Start()
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, h.URL()+"/ok.html", nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Host = "panel.example.com"
		r.Header.Set("Origin", "http://panel.example.com")
		if tt.login {
			r.SetBasicAuth("u", "p")
		}
		reply, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		reply.Body.Close()
		if reply.StatusCode != tt.want {
			t.Errorf("%q, login %v: %s", tt.options, tt.login, reply.Status)
		}
		d.Stop()
	}
}
