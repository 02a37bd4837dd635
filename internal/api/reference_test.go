package api

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api/reference"
	"github.com/supvisors/supvisors/rpc"
)

var updateReference = flag.Bool("update", false, "regenerate the API reference")

func newCompleteTable(t *testing.T) *rpc.Table {
	t.Helper()
	table, err := rpc.NewTable(allMethods()...)
	if err != nil {
		t.Fatal(err)
	}
	return table
}

func TestReferenceIsComplete(t *testing.T) {
	for _, problem := range reference.Check(newCompleteTable(t)) {
		t.Errorf("%s; see internal/api/reference", problem)
	}
}

func TestReferencePage(t *testing.T) {
	const (
		path    = "../../docs/reference/api/xml-rpc.md"
		command = "go test ./internal/api -run TestReferencePage -update"
		marker  = "<!-- The rest of this page is generated: " + command + " -->\n"
	)
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	introduction, got, hasMarker := strings.Cut(string(page), marker)
	switch want := reference.Page(newCompleteTable(t)); {
	case !hasMarker:
		t.Errorf("%s lacks the line %s", path, marker)
	case *updateReference:
		if err := os.WriteFile(path, []byte(introduction+marker+want), 0o644); err != nil {
			t.Fatal(err)
		}
	case got != want:
		t.Errorf("%s is outdated; run %s", path, command)
	}
}

func TestMethodHelpHasReference(t *testing.T) {
	d, _ := newClusterDaemon(t, func(*fakeCluster) {})
	for method, parts := range map[string][]string{
		"supervisor.startProcess": {
			"\nRole: operate\nREST: POST /supervisor/startProcess/{name}{?wait}\n",
			"\n@param string name  ", "(optional; default true)\n@return boolean result  ",
			"Type: boolean or array of ProcessResult\n", "status (int): 80 for success",
			"\n@fault 6 SHUTDOWN_STATE  ", "\n@fault 60 ALREADY_STARTED  ", "\n@fault 403 FORBIDDEN  ",
		},
		"supervisor.readMainLog":           {"REST: POST /rpc/supervisor.readMainLog\n", "@fault 20 NO_FILE"},
		"supervisor.sendProcessStdin":      {"/sendProcessStdin/{name} (the body is chars)\n"},
		"supvisors.enable_host_statistics": {"/disable_host_statistics (enable_host is false)\n"},
		"supvisors.get_network_info":       {"addresses (struct of Address): ", "netmask (string): ", "(may be absent)"},
		"supvisors.conciliate":             {"Role: operate, on every node\n", "one of SENICIDE, "},
	} {
		help, err := d.call("system.methodHelp", method)
		if err != nil {
			t.Fatal(err)
		}
		for _, part := range parts {
			if !strings.Contains(help.(string), part) {
				t.Errorf("the help of %s lacks %q:\n%s", method, part, help)
			}
		}
	}
}

// checkFaultIsDocumented fails the test if the reference of a method lacks a fault that the method has returned.
func (d *daemon) checkFaultIsDocumented(method string, fault *rpc.Fault) {
	d.t.Helper()
	m, exists := d.table.Lookup(method)
	if exists && !strings.Contains(reference.Help(m), fmt.Sprintf("\n@fault %d ", fault.Code)) {
		d.t.Errorf("%s returned %v, which internal/api/reference/faults.txt does not list for it", method, fault)
	}
}
