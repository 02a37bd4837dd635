package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// TestNeeds is a cluster whose programs need others that run on other nodes. Its start sequence waits until a program is ready, and not for one
// that never will be.
func TestNeeds(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	const manual = "command=@SELF@ play idle\nautostart=false\nstartsecs=0\n"
	for i, node := range c.Nodes {
		head, _, _ := strings.Cut(node.Read("conf"), "[group:app]")
		programs := "[program:db]\n" + manual + "ready_check=test -e " + c.Shared.Path("ready") + "\n" +
			"[program:broken]\ncommand=/bin/sh -c 'test -e " + c.Shared.Path("mended") + " && exec sleep 1000'\nautostart=false\nstartretries=0\n" +
			"[program:api]\n" + manual + "depends_on=db\n[program:report]\n" + manual + "depends_on=broken\n[program:last]\n" + manual
		if i == 0 { // which no rules know, and which this node alone has
			programs += "[program:web]\ncommand=@SELF@ play idle\nstartsecs=0\ndepends_on=api\nrestart_with=db\n"
		}
		node.Write("conf", head+programs)
		rules := "<root>"
		for j, place := range []string{"db node2", "broken node3", "report node1", "api node1", "last node2"} {
			name, on, _ := strings.Cut(place, " ")
			rules += fmt.Sprintf(`<application name="%s"><start_sequence>%d</start_sequence><programs><program name="%s"><identifiers>%s</identifiers>`+
				`<start_sequence>1</start_sequence></program></programs></application>`, name, 1+j, name, on)
		}
		node.Write("rules.xml", rules+"</root>")
		c.Start(i)
	}
	is := func(node int, name, state, description string) {
		t.Helper()
		var info struct {
			State       string `xmlrpc:"statename"`
			Description string `xmlrpc:"description"`
		}
		defer func() {
			if t.Failed() {
				t.Logf("%s is %+v", name, info)
			}
		}()
		c.Until(name+" is "+state+" "+description, func() bool {
			return c.Nodes[node].Call(&info, "supervisor.getProcessInfo", name) == nil && info.State == state && strings.Contains(info.Description, description)
		})
	}
	is(1, "db", "STARTING", "waiting for test -e")
	is(0, "web", "STARTING", "waiting for db (STARTING), api (STOPPED)")
	is(0, "api", "STOPPED", "") // its turn has not come
	c.Shared.Write("ready", "")
	c.AwaitAgreement(0, 1, 2)
	is(0, "web", "RUNNING", "")
	is(1, "last", "RUNNING", "")
	is(2, "broken", "FATAL", "")
	is(0, "report", "STARTING", "waiting for broken (FATAL)")

	var ok bool
	if err := c.Nodes[0].Call(&ok, "supvisors.start_process", "CONFIG", "report", "", true); err == nil || !strings.Contains(err.Error(), "ALREADY_STARTED") {
		t.Errorf("the wish does not stand: %v", err)
	}
	c.Shared.Write("mended", "")
	if err := c.Nodes[0].Call(&ok, "supvisors.start_process", "CONFIG", "broken", "", true); err != nil {
		t.Error(err)
	}
	is(0, "report", "RUNNING", "")
	if err := c.Nodes[0].Call(&ok, "supvisors.stop_process", "db", true); err != nil {
		t.Error(err)
	}
	is(0, "web", "STARTING", "waiting for db (STOPPED)")
	is(0, "api", "RUNNING", "") // it needed db for its start
	if err := c.Nodes[0].Call(&ok, "supvisors.start_process", "CONFIG", "db", "", true); err != nil {
		t.Error(err)
	}
	is(0, "web", "RUNNING", "")
	for _, node := range c.Nodes {
		node.Stop()
	}
}
