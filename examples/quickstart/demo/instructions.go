package main

import (
	"fmt"
	"path/filepath"
)

// printClients prints a command that queries the node for each kind of client.
func printClients(bin string, n *demoNode) {
	fmt.Printf(`
With supervisorctl:
  %[1]s/supervisorctl -c %[2]s apps
With XML-RPC (docs/start/python.md):
  python3 -c 'import xmlrpc.client as x; print(x.ServerProxy("%[3]s").supvisors.get_application_info("shop"))'
With REST (docs/start/curl.md):
  curl -sS %[3]s/supvisors/application_info/shop
As Prometheus sees it (docs/operate/monitoring.md):
  curl -sS %[3]s/metrics | grep ^supvisors_replicas_running
`, bin, n.configFile, withLogin(n.url))
}

// printAPIs prints a request for each API that has its own port, and the variables that balena's examples use.
func printAPIs(dir string, apis apiURLs) {
	keyFile := filepath.Join(dir, "run", "node2.state", "global.key")
	fmt.Printf(`With the gateway of supvisorsflask (docs/reference/api/rest.md):
  curl -sS %s/supvisors/application_info/my_movies
With the device API of Resin and balena (docs/reference/api/device.md):
  curl -sS %s/v1/device
  export RESIN_APP_ID=1001 RESIN_SUPERVISOR_ADDRESS=%s RESIN_SUPERVISOR_API_KEY=$(cat %q)
With the agent API of Open Horizon (docs/reference/api/agent.md):
  curl -sS %s/node
`, withLogin(apis.gateway), withLogin(apis.device), apis.device, keyFile, withLogin(apis.agent))
}

// printExperiments prints the addresses for a browser, and commands that change the cluster.
func printExperiments(bin, app string, victim, survivor *demoNode) {
	fmt.Printf(`
The shop is at %[8]s
The dashboard of %[4]s is at %[2]s/ui/ (user demo, password demo).

Try in another terminal:
  alias ctl='%[1]s/supervisorctl -c %[6]s'
  curl %[8]s
  ctl start_process LESS_LOADED my_movies:converter_01
  ctl scale shop:worker=4
  ctl deploy %[7]s
  ctl rollback shop
  kill -9 %[3]d    # kill %[5]s, and watch its programs move
  ctl apps    # what runs on which node
Ctrl-C ends the demo.
`, bin, survivor.url, victim.cmd.Process.Pid, survivor.name, victim.name, survivor.configFile, app,
		survivor.shopURL)
}
