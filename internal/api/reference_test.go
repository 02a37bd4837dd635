package api_test

import (
	"flag"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/apitest"
	"github.com/supvisors/supvisors/internal/api/reference"
	"github.com/supvisors/supvisors/internal/apps/methods"
	"github.com/supvisors/supvisors/internal/testutil/doctest"
	"github.com/supvisors/supvisors/rpc"
)

var updateReference = flag.Bool("update", false, "regenerate the API reference")

func newCompleteTable(t *testing.T) *rpc.Table {
	t.Helper()
	table, err := rpc.NewTable(api.AllMethods(methods.Declarations())...)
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

const xmlRPCIntroduction = `# The XML-RPC API of Supvisors and Supervisor

Scripts for Supvisors and Supervisor work unchanged. This one asks [a node](rest.md#try-it) for the state of its cluster:

    python3 -c 'import xmlrpc.client as x; print(x.ServerProxy("http://127.0.0.1:9001").supvisors.getState())'

This page lists the namespaces [supervisor](#supervisor), [supvisors](#supvisors) and [system](#system).
The [ops methods](ops.md) have their own page. [Calling methods](calling-methods.md) explains the notation.
`

const opsIntroduction = `# The ops methods

These methods manage apps, replicas, roll-outs, nodes and tokens, and diagnose problems. They are served over XML-RPC
and [REST](rest.md), like the [other methods](xml-rpc.md). [Calling methods](calling-methods.md) explains the notation.
`

func TestReferencePage(t *testing.T) {
	table := newCompleteTable(t)
	doctest.Folder{
		Path:    "../../docs/reference/api",
		Command: "go test ./internal/api -run TestReferencePage -update",
		Pages: map[string]string{
			"xml-rpc.md": xmlRPCIntroduction + reference.Page(table, "supervisor", "supvisors", "system"),
			"ops.md":     opsIntroduction + reference.Page(table, "ops"),
		},
	}.Check(t, *updateReference)
}

func TestMethodHelpHasReference(t *testing.T) {
	d, _ := apitest.NewClusterDaemon(t, func(*apitest.Cluster) {})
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
		help, err := d.Call("system.methodHelp", method)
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
