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

A node serves each method over XML-RPC at /RPC2, and over [REST](rest.md). To get started, see
[Python](../../start/python.md), [Go](../../start/go.md) or [curl](../../start/curl.md).

| namespace | has |
|---|---|
| [supervisor](#supervisor) | the methods of Supervisor, for the node that receives the call |
| [supvisors](#supvisors) | the methods of Supvisors, which only a node of a cluster has |
| [system](#system) | introspection, and several calls in one request |
| [ops](ops.md), on its own page | apps, replicas, roll-outs, nodes, tokens and diagnosis |

You can pass the bare name of an app, such as "shop", to startProcess, stopProcess, start_process, stop_process and
restart_process. The method then acts on all nodes, and returns only when it has finished, even if wait is false.

## Notation

Each method is described with the text that system.methodHelp returns.

- **Arguments** are positional. You can omit optional arguments from the end, and any member of an argument named
  options. An omitted value is false, 0 or empty, unless the text names a default.
- The **role** is the lowest [role](../../cluster/access.md#roles) that may call the method.
- In a **route**, {name} is a segment of the path, and {?wait} lists the fields of the query.
- In a **result**, an instance is a node. A monotonic time is in seconds, and can only be compared with others from
  the same node.
- A **fault** has a code, and a text that begins with its name. A method that acts on many processes or nodes reports
  their failures in its result instead, so check each element.
`

const opsIntroduction = `# The ops methods

These methods manage apps, replicas, roll-outs, nodes and tokens, and diagnose problems. They are served over XML-RPC
and [REST](rest.md), like the other methods, and are described in the same [notation](xml-rpc.md#notation).

Call ops.secret_set and ops.secret_import directly on a node, because ops.on and a separate REST gateway do not forward
secrets. In XML-RPC, pass a value with control characters as base64. In REST, the body is the exact value or the dotenv
file.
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
