package scenario1

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/test/system/story"
)

// homePorts maps each program to the port of the node on which it must run.
var homePorts = map[string]string{
	"scen1_hci":                  "61101",
	"scen1_config_manager":       "61101",
	"scen1_data_processing":      "61101",
	"scen1_external_interface":   "61101",
	"scen1_data_recorder":        "61101",
	"scen1_sensor_acquisition_1": "61102",
	"scen1_sensor_processing_1":  "61102",
	"scen1_sensor_acquisition_2": "61103",
	"scen1_sensor_processing_2":  "61103",
}

// checkPlacement checks that each program of the application runs on its own node, and that the helpers that
// wait for the disk have exited as expected.
func checkPlacement(t *testing.T, s *story.Story) {
	t.Helper()
	all := s.Processes(t, "61102", "scen1")
	if len(all) != len(homePorts)+3 {
		t.Errorf("scen1 has the processes %v", slices.Sorted(maps.Keys(all)))
	}
	for name, p := range all {
		switch port, works := homePorts[name]; {
		case works && (p.State != "RUNNING" || !slices.Equal(p.Identifiers, []string{"127.0.0.1:" + s.Port(port)})):
			t.Errorf("%s is %s on %q", name, p.State, p.Identifiers)
		case !works && (p.State != "EXITED" || !p.Expected):
			t.Errorf("%s is %s, as expected: %v", name, p.State, p.Expected)
		}
	}
}

// eventsByProgram returns the journal events of each program in order, such as "works", "stops", "works".
func eventsByProgram(journal string) map[string][]string {
	found := map[string][]string{}
	for line := range strings.Lines(journal) {
		name, what, _ := strings.Cut(strings.TrimSpace(line), " ")
		name = strings.TrimPrefix(name, "scen1:")
		found[name] = append(found[name], what)
	}
	return found
}

// awaitEvents waits until the journal has the wanted events for each program. The killed program lacks its
// first "stops" event, because it could not write it.
func awaitEvents(t *testing.T, s *story.Story, journal, killed string, want ...string) {
	t.Helper()
	wanted := map[string][]string{}
	for name := range homePorts {
		wanted[name] = want
	}
	if killed != "" {
		wanted[killed] = slices.Delete(slices.Clone(want), 1, 2)
	}
	s.Await(t, fmt.Sprintf("the journal tells of %v", wanted), func() bool {
		return maps.EqualFunc(eventsByProgram(s.Read(journal)), wanted, slices.Equal)
	})
}

// TestReadme runs the scenario: the disk is mounted late, a program crashes, the application is restarted from
// two nodes, and finally everything runs on a single development node.
func TestReadme(t *testing.T) {
	s := story.Open(t, "test/system/rules/scenario_1")
	s.ForScripts()
	s.Play(t, "Start the three nodes")
	if j := s.Read("run/nfs/journal"); j != "" {
		t.Errorf("without the disk, %q has happened", j)
	}
	s.Play(t, "Mount the disk")
	s.AwaitOperation(t, "61103")
	s.CheckDoctorAcceptsFiles(t, "61103")
	checkPlacement(t, s)
	awaitEvents(t, s, "run/nfs/journal", "", "works")

	s.Play(t, "Read the operational status")
	s.Play(t, "Try a wrong node")
	for name, port := range homePorts {
		for _, other := range []string{"61101", "61102", "61103"} {
			err := s.Call(t, other, "supervisor.startProcess", nil, "scen1:"+name)
			isWrongError := err != nil && other != port && !strings.Contains(err.Error(), "BAD_NAME")
			if err == nil || isWrongError {
				t.Errorf("start of %s on %s: %v", name, other, err)
			}
		}
	}
	s.Play(t, "Break something")
	s.Play(t, "Restart the application")
	s.AwaitOperation(t, "61103")
	checkPlacement(t, s)
	life := []string{"works", "stops", "works"}
	// Wait for the "works" events first. A program that is stopped before it writes one would be missing from
	// the journal.
	awaitEvents(t, s, "run/nfs/journal", "scen1_hci", life...)
	s.Play(t, "Restart it from a script")
	if story.HasPython() {
		life = append(life, "stops", "works")
	}
	awaitEvents(t, s, "run/nfs/journal", "scen1_hci", life...)

	s.Play(t, "Stop the nodes")
	s.Await(t, "the nodes have ended", s.AllExited)
	awaitEvents(t, s, "run/nfs/journal", "scen1_hci", append(life, "stops")...)

	s.Play(t, "Develop on one node")
	awaitEvents(t, s, "run/journal", "", "works")
	s.Play(t, "Restart and stop on one node")
	s.End(t)
}

// TestRulesByNode checks that rules with explicit node names place the programs like the default rules do.
func TestRulesByNode(t *testing.T) {
	s := story.Open(t, "test/system/rules/scenario_1")
	s.ForScripts()
	if err := os.Rename(s.Path("etc/rules_by_node.xml"), s.Path("etc/rules.xml")); err != nil {
		t.Fatal(err)
	}
	s.Play(t, "Start the three nodes")
	s.Play(t, "Mount the disk")
	s.AwaitOperation(t, "61101")
	checkPlacement(t, s)
	awaitEvents(t, s, "run/nfs/journal", "", "works")
	if out, err := s.Run("bin/supervisorctl -s http://127.0.0.1:" + s.Port("61102") + " sshutdown"); err != nil {
		t.Fatalf("sshutdown: %v\n%s", err, out)
	}
	s.Await(t, "the nodes have ended", s.AllExited)
}

// TestRebootOfEachHost checks that a host's programs return after its reboot, but only once its disk is mounted again.
func TestRebootOfEachHost(t *testing.T) {
	s := story.Open(t, "test/system/rules/scenario_1")
	s.ForScripts()
	defer s.KillAll()
	s.Play(t, "Start the three nodes")
	s.Play(t, "Mount the disk")
	awaitEvents(t, s, "run/nfs/journal", "", "works")
	for host := 1; host <= 3; host++ {
		node, port := fmt.Sprint("NODE=rocky5", host), fmt.Sprint("6110", host)
		otherPort := fmt.Sprint("6110", host%3+1)
		s.KillWith(t, node)
		moveDisk(t, s, "run/nfs", "run/unmounted")
		const boot = " bin/supvisors -c test/system/rules/scenario_1/etc/supervisord_distributed.conf"
		if out, err := s.Run(node + " PORT=" + s.Port(port) + boot); err != nil {
			t.Fatalf("boot of host %d: %v\n%s", host, err, out)
		}
		step := fmt.Sprint("scen1_wait_nfs_mount_", host)
		s.Await(t, step+" runs again", func() bool {
			var info []story.Process
			err := s.Call(t, otherPort, "supvisors.get_process_info", &info, "scen1:"+step)
			return err == nil && info[0].State == "RUNNING"
		})
		for name, home := range homePorts {
			var info struct {
				State string `xmlrpc:"statename"`
			}
			err := s.Call(t, home, "supervisor.getProcessInfo", &info, "scen1:"+name)
			if wantsRunning := home != port; err != nil || (info.State == "RUNNING") != wantsRunning {
				t.Errorf("while host %d waits for its disk, %s is %s (error: %v)", host, name, info.State, err)
			}
		}
		moveDisk(t, s, "run/unmounted", "run/nfs")
		s.Await(t, "the programs of the host work again", func() bool {
			events := eventsByProgram(s.Read("run/nfs/journal"))
			for name, home := range homePorts {
				if home == port && len(events[name]) < 2 {
					return false
				}
			}
			return true
		})
		s.AwaitOperation(t, otherPort)
	}
	awaitEvents(t, s, "run/nfs/journal", "", "works", "works")
}

func moveDisk(t *testing.T, s *story.Story, from, to string) {
	t.Helper()
	if err := os.Rename(s.Path(from), s.Path(to)); err != nil {
		t.Fatal(err)
	}
}
