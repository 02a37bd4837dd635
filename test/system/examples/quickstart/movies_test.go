package quickstart

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/wait"
	"github.com/supvisors/supvisors/rpc"
)

const (
	movies    = "my_movies"
	converter = "my_movies:converter_00"
)

// TestMyMovies runs the examples of supvisorsflask's manual, and calls every method of the namespace supvisors.
func TestMyMovies(t *testing.T) {
	t.Parallel()
	d := startDemo(t)
	gateway := d.readUntil(t, `curl -sS (\S+)/supvisors/application_info/my_movies`)[1]
	variables := d.readUntil(t, `export RESIN_.*`)[0]
	_, victimPID := checkReadme(t, d)
	checkFlaskExamples(t, gateway)
	t.Run("fleet", func(t *testing.T) { checkFleet(t, variables) })

	c := &methodCaller{t: t, url: d.urls[1]}
	if err := call(t, c.url, "system.listMethods", &c.uncalled); err != nil {
		t.Fatal(err)
	}
	c.readEverything()
	c.resolveConflict()
	c.changeSettings()
	c.startAndStop()
	if err := syscall.Kill(victimPID, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	d.readUntil(t, `Master: node2`)
	c.restartWithoutNode1()
	t.Run("dry runs", func(t *testing.T) { checkDryRuns(t, d, variables) })
	c.must("shutdown")
	d.awaitEnd(t)
	for _, method := range c.uncalled {
		if strings.HasPrefix(method, "supvisors.") {
			t.Errorf("the test does not call %s", method)
		}
	}
}

// checkFlaskExamples leaves the converter running on node1.
func checkFlaskExamples(t *testing.T, gateway string) {
	expect := func(method, path string, status int, want string) {
		t.Helper()
		body, err := request(method, gateway+"/supvisors/"+path, status)
		if err != nil || !strings.Contains(body, want) {
			t.Fatalf("%s: got %s and the error %v, want %s", path, body, err, want)
		}
	}
	const start = "start_process/CONFIG/my_movies%3Aconverter_00?extra_args=-x%202&wait=false"
	expect(http.MethodGet, "supvisors_state", http.StatusOK, "OPERATION")
	expect(http.MethodPost, start, http.StatusOK, "true")
	wait.Until(t, time.Minute, "the converter runs with its arguments", func() bool {
		body, err := request(http.MethodGet, gateway+"/supvisors/process_info/"+converter, http.StatusOK)
		return err == nil && strings.Contains(body, "RUNNING") && strings.Contains(body, "-x 2")
	})
	expect(http.MethodGet, "application_info/dummy", http.StatusBadRequest, "BAD_NAME")
	expect(http.MethodPost, start, http.StatusBadRequest, "ALREADY_STARTED")
	const startAndWait = "start_process/LESS_LOADED/my_movies%3Aconverter_01?extra_args=-x%201&wait=true"
	expect(http.MethodPost, startAndWait, http.StatusOK, "true")
}

// checkFleet checks that a request of the device API for an application reaches all three nodes.
func checkFleet(t *testing.T, variables string) {
	findOrSkip(t, "curl")
	awaitOutput(t, `("status":200,.*){3}`, "sh", "-c", variables+`; curl -sS --noproxy '*' `+
		`-H Content-Type:application/json -d '{"appId": '$RESIN_APP_ID', "method": "GET"}' `+
		`"$RESIN_SUPERVISOR_ADDRESS/supervisor/v1/device?apikey=$RESIN_SUPERVISOR_API_KEY"`)
}

// checkDryRuns checks that balena's examples work with the printed variables, and that actions on the host are dry runs.
func checkDryRuns(t *testing.T, d *demo, variables string) {
	// Without these options, the requests could act on the machine of this test.
	dir := filepath.Join(d.root, "examples", "quickstart", "run")
	text, err := os.ReadFile(filepath.Join(dir, "..", "device.ini"))
	commands := regexp.MustCompile(`(?m)^\w+_command\b.*`).FindAllString(string(text), -1)
	isReal := func(line string) bool { return !strings.Contains(line, "_command=echo ") }
	if err != nil || !strings.Contains(string(text), "\ndry_run=true\n") || slices.ContainsFunc(commands, isReal) {
		t.Fatalf("device.ini must have dry_run, and no command but echo (error: %v)", err)
	}
	findOrSkip(t, "curl")
	for _, tt := range []struct{ method, path, body, want string }{
		{"POST", "/v1/purge", `{"appId": '$RESIN_APP_ID'}`, "empty " + filepath.Join(dir, "movies")},
		{"PATCH", "/v1/device/host-config", `{"network": {"hostname": "demo"}}`, "run echo hostname demo"},
		{"POST", "/v1/reboot", `{}`, "run echo reboot"},
		{"POST", "/v1/shutdown", `{}`, "run echo shutdown"},
	} {
		script := fmt.Sprintf(`%s; curl -sS --fail-with-body --noproxy '*' -X %s -H Content-Type:application/json -d '%s' `+
			`"$RESIN_SUPERVISOR_ADDRESS%s?apikey=$RESIN_SUPERVISOR_API_KEY"`, variables, tt.method, tt.body, tt.path)
		if out, err := exec.Command("sh", "-c", script).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", tt.path, err, out)
		}
		wait.Until(t, time.Minute, "node2 logs the dry run of "+tt.path, func() bool {
			log, _ := os.ReadFile(filepath.Join(dir, "node2.log"))
			return strings.Contains(string(log), "dry run: "+tt.want)
		})
	}
}

// methodCaller calls the methods of the namespace supvisors on one node, and tracks those that are left.
type methodCaller struct {
	t        *testing.T
	url      string
	uncalled []string
}

func (c *methodCaller) try(name string, args ...any) error {
	method := "supvisors." + name
	c.uncalled = slices.DeleteFunc(c.uncalled, func(m string) bool { return m == method })
	return call(c.t, c.url, method, nil, args...)
}

func (c *methodCaller) must(name string, args ...any) {
	c.t.Helper()
	if err := c.try(name, args...); err != nil {
		c.t.Fatalf("%s%v: %v", name, args, err)
	}
}

// awaitState waits until the cluster is in a state, and neither starts nor stops processes.
func (c *methodCaller) awaitState(name string) {
	c.t.Helper()
	wait.Until(c.t, time.Minute, "the cluster is in "+name, func() bool {
		var s rpc.SupvisorsState
		err := call(c.t, c.url, "supvisors.get_supvisors_state", &s)
		return err == nil && s.StateName == name && len(s.StartingJobs)+len(s.StoppingJobs) == 0
	})
}

func (c *methodCaller) readEverything() {
	for _, name := range strings.Fields(`getState get_all_applications_info get_all_instances_info
		get_all_instances_state_modes get_all_local_process_info get_all_process_info get_api_version
		get_core_identifiers get_instance_reasons get_logger_levels get_master_identifier get_process_reasons
		get_rules_problems get_statistics_status get_strategies get_supvisors_state`) {
		c.must(name)
	}
	c.must("get_all_inner_process_info", "node1")
	c.must("get_inner_process_info", "node1", converter)
	c.must("get_instance_info", "node1")
	c.must("get_instance_state_modes", "node1")
	c.must("get_network_info", "node1")
	c.must("get_application_info", movies)
	c.must("get_application_rules", movies)
	c.must("get_local_process_info", converter)
	c.must("get_process_info", converter)
	c.must("get_process_rules", converter)
}

// resolveConflict starts a second copy of the converter, and has the Master stop both.
func (c *methodCaller) resolveConflict() {
	c.must("start_args", converter, "-x 3")
	c.awaitState("CONCILIATION")
	c.must("get_conflicts")
	c.must("conciliate", "STOP")
	c.awaitState("OPERATION")
}

func (c *methodCaller) changeSettings() {
	c.must("change_log_level", "info")
	c.must("enable_host_statistics", true)
	c.must("enable_process_statistics", true)
	c.must("update_collecting_period", 7.5)
	c.must("update_numprocs", "converter", 4)
	c.must("disable", "converter")
	c.must("enable", "converter")
	c.must("reread_rules")
}

func (c *methodCaller) startAndStop() {
	c.must("test_start_process", "LOCAL", converter)
	c.must("start_process", "LOCAL", converter, "-x 4")
	var local rpc.ProcessInfo
	if err := call(c.t, c.url, "supervisor.getProcessInfo", &local, converter); err != nil || local.StateName != "RUNNING" {
		c.t.Errorf("after a LOCAL start, the converter is %s on this node (error: %v)", local.StateName, err)
	}
	c.must("restart_process", "LOCAL", converter)
	c.must("stop_process", converter)
	c.must("start_any_process", "LOCAL", "converter")
	c.must("stop_application", movies)
	c.must("test_start_application", "CONFIG", movies)
	c.must("start_application", "CONFIG", movies)
	c.must("restart_application", "LESS_LOADED", movies)
	c.must("stop_process", "my_movies:movie_server")
	c.awaitState("OPERATION")
	c.must("restart_sequence")
}

// restartWithoutNode1 calls the methods that need a lost node.
func (c *methodCaller) restartWithoutNode1() {
	c.awaitState("OPERATION")
	if err := c.try("forget_instance", "node1"); !strings.Contains(fmt.Sprint(err), "NOT_APPLICABLE") {
		c.t.Errorf("forget_instance must refuse a node of supvisors_list, but returns %v", err)
	}
	c.must("restart")
	c.awaitState("SYNCHRONIZATION")
	wait.Until(c.t, time.Minute, "both nodes have restarted", func() bool {
		var nodes []rpc.InstanceInfo
		return call(c.t, c.url, "supvisors.get_instance_info", &nodes, "node3") == nil && nodes[0].StateName == "RUNNING"
	})
	c.must("end_sync")
	c.awaitState("OPERATION")
}
