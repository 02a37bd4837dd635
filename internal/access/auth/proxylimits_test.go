package auth

import (
	"net/http"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
)

func TestSectionLimitsProxyUser(t *testing.T) {
	g, _ := gateOf(nil)
	g.Configure(proxyConfig(), "one")
	a := &Authenticator{Gate: g}
	_, open, _ := a.authenticate(proxyRequest(t), &Route{})
	g.SetUsers([]config.User{{Name: "bob", Role: "read"}}, "one")
	if open.ctx.Err() != nil {
		t.Error("the section of another user has ended the request")
	}
	g.SetUsers([]config.User{{Name: "ann", Role: "read", Programs: []string{"web"}, Nodes: []string{"one"}}}, "one")
	if open.ctx.Err() == nil {
		t.Error("an open request keeps its earlier rights")
	}
	if c, _, _ := a.authenticate(proxyRequest(t), &Route{}); c.Role != "read" || c.Programs != "web" || c.Nodes != "one" {
		t.Errorf("the limited user is %#v", c)
	}
	g.SetUsers([]config.User{{Name: "ann", Role: "admin"}}, "one")
	if c, _, _ := a.authenticate(proxyRequest(t), &Route{}); c.Role != "operate" {
		t.Errorf("the section has raised the role to %q", c.Role)
	}
	g.SetUsers([]config.User{{Name: "ann", Role: "admin", Nodes: []string{"two"}}}, "one")
	if _, _, rejected := a.authenticate(proxyRequest(t), &Route{}); rejected == nil || rejected.status != http.StatusForbidden {
		t.Errorf("a user of another node gets %v", rejected)
	}
}
