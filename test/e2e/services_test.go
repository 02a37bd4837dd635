package e2e

import (
	"fmt"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/miekg/dns"

	"github.com/supvisors/supvisors/internal/service/directory"
	"github.com/supvisors/supvisors/internal/service/doctor"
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

func (p *place) mustCall(out any, method string, args ...any) {
	p.t.Helper()
	if err := p.call(out, method, args...); err != nil {
		p.t.Fatal(method, err)
	}
}

func (p *place) holds(file, text string) {
	p.t.Helper()
	p.until(file+" holds "+text, func() bool { return p.read(file) == text })
}

// diagnosis returns what doctor finds wrong with services.
func (p *place) diagnosis() (text string) {
	var found []doctor.Problem
	p.mustCall(&found, "ops.doctor")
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
	p := newPlace(t)
	address := "127.0.0.1:" + porttest.Free(t, 1)[0]
	p.write("conf", basics+offering+"[dns_server]\nport="+address+"\n")
	p.write("peers.tmpl", peersTemplate)
	defer p.start().stop()
	p.mustCall(nil, "supervisor.startProcess", "web")
	p.holds("peers", "127.0.0.1:8000")
	p.mustCall(nil, "ops.upgrade")
	client := dns.Client{Timeout: patience}
	p.until("it is upgraded", func() bool {
		reply, _, err := client.Exchange(new(dns.Msg).SetQuestion("web.service.supvisors.", dns.TypeA), address)
		if err != nil || len(reply.Answer) != 1 {
			t.Fatalf("%v, %v", reply, err)
		}
		return strings.Contains(p.read("log"), "upgraded")
	})
	p.mustCall(nil, "supervisor.stopProcess", "web")
	p.holds("peers", "none")
}

// A program that reads a target is restarted only for a text that has passed the check, however long that takes.
func TestTemplateCheck(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	p.write("conf", basics+offering+`check=/bin/sh -c "grep -q none @DIR@/peers || { sleep 2.5; echo first; echo line 1 is wrong >&2; test -e @DIR@/fine; }"
[program:reader]
command=/bin/sh -c "cat @DIR@/peers >> @DIR@/seen; exec sleep 1000"
restart_on_change=@DIR@/peers
startsecs=0
`)
	p.write("peers.tmpl", peersTemplate)
	defer p.start().stop()
	p.holds("seen", "none")
	p.mustCall(nil, "supervisor.startProcess", "web")
	p.until("the check has failed", func() bool {
		return p.diagnosis() == "template:peers is not applied: check: exit status 1: line 1 is wrong"
	})

	p.write("peers.tmpl", "{{range}}")
	if err := p.call(nil, "supervisor.reloadConfig"); err == nil || !strings.Contains(err.Error(), "peers.tmpl:1") {
		t.Errorf("reread of a wrong source: %v", err)
	}
	p.write("peers.tmpl", peersTemplate)
	p.write("fine", "")
	p.mustCall(nil, "supervisor.reloadConfig")
	p.holds("seen", "none127.0.0.1:8000")
	p.until("nothing is wrong", func() bool { return p.diagnosis() == "" })
}

// A port that is taken, or a mistake that shows only with an endpoint, costs no program.
func TestServicesInTrouble(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	address := "127.0.0.1:" + porttest.Free(t, 1)[0]
	taken, err := net.ListenPacket("udp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	p.write("conf", basics+offering+"[dns_server]\nport="+address+"\n")
	p.write("peers.tmpl", "\ufeffup:\n{{range service \"web\"}}{{.Prot}}{{end}}")
	defer p.start().stop()
	p.mustCall(nil, "supervisor.startProcess", "web")
	p.until("the mistake shows", func() bool { return strings.Contains(p.diagnosis(), "peers.tmpl:2") })
	has(t, "doctor", p.diagnosis(), fmt.Sprintf("cannot use the port %s: %v", address, syscall.EADDRINUSE), "Prot")
	p.holds("peers", "up:\n")
}

// The daemon does not start with a source that it cannot read.
func TestTemplateMissing(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	p.write("conf", basics+offering)
	r := p.run("-n", "-c", p.path("conf"))
	if _, err := os.Stat(p.path("peers")); r.code == 0 || err == nil {
		t.Errorf("%+v", r)
	}
	has(t, "the error", r.stderr, "template:peers", "peers.tmpl", "no such file")
}

// Each node tells the endpoint of a program that moves.
func TestServicesInCluster(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	for i, n := range c.nodes {
		conf := strings.Replace(n.read("conf"), "synchro_options=LIST\n", fmt.Sprintf("synchro_options=LIST\nservice_address=fd00::%d\n", i+1), 1)
		n.write("conf", conf+"service=only:7000\n")
		c.start(i)
	}
	c.agreed(0, 1)
	tells := func(n *running, want directory.Endpoint) {
		n.until("it tells "+want.Node, func() bool {
			var got []directory.Endpoint
			return n.call(&got, "ops.services", rpc.Map{{Name: "names", Value: []any{"only"}}}) == nil && len(got) == 1 && got[0] == want
		})
	}
	tells(c.nodes[1], directory.Endpoint{Service: "only", Address: "fd00::1", Port: 7000, Name: "app:only", Node: "node1"})
	c.nodes[0].stop()
	tells(c.nodes[1], directory.Endpoint{Service: "only", Address: "fd00::2", Port: 7000, Name: "app:only", Node: "node2"})
	c.nodes[1].stop()
}
