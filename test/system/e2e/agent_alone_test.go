package e2e

import (
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/porttest"
)

// TestAgentAlone: the agent API on a node without a cluster, through restarts of the daemon.
func TestAgentAlone(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	port := porttest.Free(t, 1)[0]
	n := &contract{Host: h, api: "http://127.0.0.1:" + port, vars: map[string]string{}}
	h.Write("conf", basics+"[rest]\nport=127.0.0.1:"+port+"\napis=agent\nstate_dir=@DIR@/state\n[agent]\nagreements=all\n"+
		"[program:web]\ncommand=sh -c \"exec @SELF@ play idle\"\nstartsecs=0\n")
	d := h.Start()
	n.key = strings.TrimSpace(h.Read("state/global.key"))
	const node = "GET /node"
	n.soon(step{"GET /agreement", 200, []string{"#agreements.active=1", "agreements.active[0].consumer_id=local"}})
	n.all(
		step{node, 200, []string{"ID:=id", "organization=supvisors", "configstate.state=configured"}},
		step{"GET /status", 200, []string{"configuration.exchange_api=", "fsm_statename="}},
		step{"GET /nothing", 404, []string{"input=url"}},
		step{"GET /service", 200, []string{"definitions.active[0].specRef=web", "instances.active[0].containers[0].State=running", "CONTAINER:=instances.active[0].containers[0].Id", `"Image":"/`}},
		step{"GET /service/policy", 200, []string{"Policy for supvisors_web.apiSpec[0].specRef=web", "Policy for supvisors_web.properties[name=stereotypes].value=[]"}},
		step{`POST /node/userinput [{"serviceUrl":"web","inputs":[{"name":"FOO","value":"bar"}]}]`, 201, nil},
		step{`POST /service/configstate {"url":"web","org":"supvisors","configState":"suspended"}`, 200, nil},
		step{`POST /service/configstate {"url":"web","org":"supvisors","configState":"active"}`, 200, nil},
	)
	if len(n.vars["CONTAINER"]) != 64 {
		t.Errorf("the id of a container is %q", n.vars["CONTAINER"])
	}
	n.soon(step{"GET /service", 200, []string{"instances.active[0].containers[0].State=running", "PID:=instances.active[0].containers[0].Pid"}})
	h.Until("the program has FOO", func() bool { // the file is empty during the exec of the shell
		env, _ := os.ReadFile("/proc/" + strconv.Itoa(number(t, n.vars["PID"])) + "/environ")
		return strings.Contains(string(env), "\x00FOO=bar\x00")
	})
	n.all(
		step{`POST /node {"organization":"supvisors","token":"any"}`, 409, nil},
		step{"DELETE /node", 204, nil},
		step{"GET /service", 424, nil},
	)
	d.Stop()
	d = h.Start()
	n.all(
		step{node, 200, []string{"id={ID}", "configstate.state=unconfigured"}},
		step{`POST /node {"organization":"supvisors","token":"any","pattern":"edge"}`, 400, []string{"input=device.pattern"}},
		step{`POST /node {"organization":"supvisors","token":"any"}`, 201, []string{"configstate.state=configuring"}},
		step{`PUT /node/configstate {"state":"configured"}`, 201, nil},
		step{"GET /service", 200, []string{"instances.active[0].ref_url=web"}},
		step{"GET /node/userinput", 200, []string{"[0].inputs[0].value=bar"}},
	)
	d.Stop()
}
