package e2e

import (
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/miekg/dns"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster/discovery"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/porttest"
	"github.com/supvisors/supvisors/rpc"
)

const offering = `[program:web]
command=@SELF@ play idle
service=web:8000
startsecs=0
autostart=false
[template:peers]
source=peers.tmpl
target=peers
`

const peersTemplate = `{{range service "web"}}{{.Address}}:{{.Port}}{{else}}none{{end}}`

func awaitFile(h *daemontest.Host, file, text string) {
	h.T.Helper()
	h.Until(file+" holds "+text, func() bool { return h.Read(file) == text })
}

// diagnoseServices returns what doctor finds wrong with services.
func diagnoseServices(h *daemontest.Host) (text string) {
	var found []doctor.Problem
	h.MustCall(&found, "ops.doctor")
	for _, one := range found {
		if one.Check == doctor.Services {
			text += one.Problem
		}
	}
	return text
}

// DNS answers every question during an upgrade in place, and templates go on after it.
func TestServicesOverUpgrade(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	address := "127.0.0.1:" + porttest.Free(t, 1)[0]
	h.Write("conf", basics+offering+"[dns_server]\nport="+address+"\n")
	h.Write("peers.tmpl", peersTemplate)
	defer h.Start().Stop()
	h.MustCall(nil, "supervisor.startProcess", "web")
	awaitFile(h, "peers", "127.0.0.1:8000")
	h.MustCall(nil, "ops.upgrade")
	client := dns.Client{Timeout: timeout}
	h.Until("it is upgraded", func() bool {
		reply, _, err := client.Exchange(new(dns.Msg).SetQuestion("web.service.supvisors.", dns.TypeA), address)
		if err != nil || len(reply.Answer) != 1 {
			t.Fatalf("%v, %v", reply, err)
		}
		return strings.Contains(h.Read("log"), "upgraded")
	})
	h.MustCall(nil, "supervisor.stopProcess", "web")
	awaitFile(h, "peers", "none")
}

// A program that reads a target is restarted only for a text that has passed the check, however long that takes.
func TestTemplateCheck(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", basics+offering+`check=/bin/sh -c "grep -q none @DIR@/peers || { sleep 2.5; echo first; echo line 1 is wrong >&2; test -e @DIR@/fine; }"
[program:reader]
command=/bin/sh -c "cat @DIR@/peers >> @DIR@/seen; exec sleep 1000"
restart_on_change=@DIR@/peers
startsecs=0
`)
	h.Write("peers.tmpl", peersTemplate)
	defer h.Start().Stop()
	awaitFile(h, "seen", "none")
	h.MustCall(nil, "supervisor.startProcess", "web")
	h.Until("the check has failed", func() bool {
		return diagnoseServices(h) == "template:peers is not applied: check: exit status 1: line 1 is wrong"
	})

	h.Write("peers.tmpl", "{{range}}")
	if err := h.Call(nil, "supervisor.reloadConfig"); err == nil || !strings.Contains(err.Error(), "peers.tmpl:1") {
		t.Errorf("reread of a wrong source: %v", err)
	}
	h.Write("peers.tmpl", peersTemplate)
	h.Write("fine", "")
	h.MustCall(nil, "supervisor.reloadConfig")
	awaitFile(h, "seen", "none127.0.0.1:8000")
	h.Until("nothing is wrong", func() bool { return diagnoseServices(h) == "" })
}

// A port that is taken, or a mistake that shows only with an endpoint, costs no program.
func TestServiceErrorsStopNoProgram(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	address := "127.0.0.1:" + porttest.Free(t, 1)[0]
	taken, err := net.ListenPacket("udp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	h.Write("conf", basics+offering+"[dns_server]\nport="+address+"\n")
	h.Write("peers.tmpl", "\ufeffup:\n{{range service \"web\"}}{{.Prot}}{{end}}")
	defer h.Start().Stop()
	h.MustCall(nil, "supervisor.startProcess", "web")
	h.Until("the mistake shows", func() bool { return strings.Contains(diagnoseServices(h), "peers.tmpl:2") })
	has(t, "doctor", diagnoseServices(h), fmt.Sprintf("cannot use the port %s: %v", address, syscall.EADDRINUSE), "Prot")
	awaitFile(h, "peers", "up:\n")
}

// The daemon does not start with a source that it cannot read.
func TestTemplateMissing(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", basics+offering)
	r := h.Run("-n", "-c", h.Path("conf"))
	if _, err := os.Stat(h.Path("peers")); r.Code == 0 || err == nil {
		t.Errorf("%+v", r)
	}
	has(t, "the error", r.Stderr, "template:peers", "peers.tmpl", "no such file")
}

// Each node tells the endpoint of a program that moves.
func TestServicesInCluster(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	for i, n := range c.Nodes {
		conf := strings.Replace(n.Read("conf"), "synchro_options=LIST\n", fmt.Sprintf("synchro_options=LIST\nservice_address=fd00::%d\n", i+1), 1)
		n.Write("conf", conf+"service=only:7000\n")
		c.Start(i)
	}
	c.AwaitAgreement(0, 1)
	tells := func(n *daemontest.Daemon, want discovery.Endpoint) {
		n.Until("it tells "+want.Node, func() bool {
			var got []discovery.Endpoint
			return n.Call(&got, "ops.services", rpc.Map{{Name: "names", Value: []any{"only"}}}) == nil && len(got) == 1 && got[0] == want
		})
	}
	tells(c.Nodes[1], discovery.Endpoint{Service: "only", Address: "fd00::1", Port: 7000, Name: "app:only", Node: "node1"})
	c.Nodes[0].Stop()
	tells(c.Nodes[1], discovery.Endpoint{Service: "only", Address: "fd00::2", Port: 7000, Name: "app:only", Node: "node2"})
	c.Nodes[1].Stop()
}

// A node that hears no peer keeps the target of a template, also across its own restart.
func TestTemplateKeptWithoutPeers(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	front, back := c.Nodes[0].Host, c.Nodes[1].Host
	front.Write("conf", front.Read("conf")+"[template:peers]\nsource=peers.tmpl\ntarget=peers\n")
	front.Write("peers.tmpl", peersTemplate)
	back.Write("conf", back.Read("conf")+"[program:web]\ncommand=@SELF@ play idle\nservice=web:8000\nstartsecs=0\n")
	c.Start(0)
	c.Start(1)
	const want = "127.0.0.1:8000"
	awaitFile(front, "peers", want)

	back.KillAll()
	front.Until("the endpoints are unknown", func() bool {
		var found []doctor.Problem
		front.MustCall(&found, "ops.doctor")
		return slices.ContainsFunc(found, func(p doctor.Problem) bool {
			return strings.Contains(p.Problem+strings.Join(p.Evidence, " "), "the endpoints on node2 are unknown")
		})
	})
	c.Nodes[0].Stop()
	c.Start(0)
	defer c.Nodes[0].Stop()
	if err := front.Call(nil, "ops.services"); err == nil {
		t.Error("ops.services: got a list, want a fault")
	}
	if got := front.Read("peers"); got != want {
		t.Errorf("target: got %q, want %q", got, want)
	}
}
