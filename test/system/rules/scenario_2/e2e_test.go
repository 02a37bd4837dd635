package scenario2

import (
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/test/system/story"
)

// checkRunsOnlyOn checks that an application runs only on the node with the given port.
func checkRunsOnlyOn(t *testing.T, s *story.Story, application, port string) {
	t.Helper()
	if where := s.RunningPorts(t, "61201", application); !slices.Equal(where, []string{port}) {
		t.Errorf("%s runs on %q, wanted %s", application, where, port)
	}
}

// checkStartOrder checks that the programs of an application start only after its data bus is operational. It
// reads the journal from the offset since.
func checkStartOrder(t *testing.T, s *story.Story, since int, application string, programs ...string) {
	t.Helper()
	for _, program := range programs {
		s.AwaitInOrder(t, "run/journal", since, application+":scen2_internal_data_bus starts",
			application+":scen2_internal_data_bus is operational",
			application+":scen2_check_internal_data_bus found the bus",
			application+":"+program+" works")
	}
}

// checkServiceOrder checks the start order of the services, which ends with the interface to the common data
// bus.
func checkServiceOrder(t *testing.T, s *story.Story, since int, application string) {
	t.Helper()
	checkStartOrder(t, s, since, application, "scen2_config_manager", "scen2_data_processing",
		"scen2_sensor_acquisition")
	s.AwaitInOrder(t, "run/journal", since, application+":scen2_check_common_data_bus found the bus",
		application+":scen2_common_bus_interface works")
}

// startSequence lists the state changes, in order, with which a server starts the services.
var startSequence = []string{
	"scen2_internal_data_bus is STARTING", "scen2_check_internal_data_bus is STARTING",
	"scen2_check_internal_data_bus is EXITED",
	"scen2_config_manager is STARTING", "scen2_config_manager is RUNNING", "scen2_check_common_data_bus is STARTING",
	"scen2_check_common_data_bus is EXITED", "scen2_common_bus_interface is STARTING",
}

// checkHistoryOrder checks the start sequence in a server's history. The log is not suitable, because a log
// line may be written after the start that its event triggered.
func checkHistoryOrder(t *testing.T, s *story.Story, port string) {
	t.Helper()
	var records []struct {
		Text string `xmlrpc:"text"`
	}
	if err := s.Call(t, port, "ops.history", &records, map[string]any{"n": 1000}); err != nil {
		t.Fatal(err)
	}
	missing := startSequence
	for _, r := range records {
		if len(missing) > 0 && strings.Contains(r.Text, missing[0]) {
			missing = missing[1:]
		}
	}
	if len(missing) > 0 {
		t.Errorf("%q does not come in its turn at port %s: %v", missing[0], port, records)
	}
}

// TestReadme runs the scenario: successful and refused starts of user interfaces, conflicts, crashes, and the
// loss of servers and consoles.
func TestReadme(t *testing.T) {
	s := story.Open(t, "test/system/rules/scenario_2")
	s.ForScripts()
	length := func() int { return len(s.Read("run/journal")) }

	s.Play(t, "Start servers and consoles")
	s.AwaitOperation(t, "61201")
	s.CheckDoctorAcceptsFiles(t, "61201")
	for application, port := range map[string]string{
		"scen2_srv_01": "61201",
		"scen2_srv_02": "61202",
		"scen2_srv_03": "61203",
	} {
		checkRunsOnlyOn(t, s, application, port)
		checkServiceOrder(t, s, 0, application)
		checkHistoryOrder(t, s, port)
	}
	s.AwaitInOrder(t, "run/journal", 0, "common_data_bus:common_data_bus is operational",
		"scen2_srv_01:scen2_check_common_data_bus found the bus")
	if strings.Contains(s.Read("run/journal"), "scen2_hci") {
		t.Errorf("windows have opened without a request:\n%s", s.Read("run/journal"))
	}

	s.Play(t, "Read the operational status")
	s.Play(t, "Open windows")
	checkRunsOnlyOn(t, s, "scen2_hci_02", "61206")
	checkStartOrder(t, s, 0, "scen2_hci_02", "scen2_sensor_control", "scen2_sensor_view", "scen2_chart_view")
	if strings.Contains(s.Read("run/journal"), "scen2_hci_03") {
		t.Errorf("windows have opened on a server:\n%s", s.Read("run/journal"))
	}
	for _, port := range []string{"61204", "61205", "61206"} {
		for _, name := range []string{"scen2_srv_01", "scen2_hci_02"} {
			if err := s.Call(t, port, "supvisors.start_application", nil, "LESS_LOADED", name); err == nil ||
				!strings.Contains(err.Error(), "ALREADY_STARTED") {
				t.Errorf("second start of %s: %v", name, err)
			}
		}
	}

	s.Play(t, "Run out of resources")
	s.Play(t, "Resolve a conflict")
	checkRunsOnlyOn(t, s, "scen2_hci_02", "61206")

	since := length()
	s.Play(t, "Crash a bus")
	s.AwaitOperation(t, "61201")
	checkRunsOnlyOn(t, s, "scen2_srv_01", "61201")
	checkServiceOrder(t, s, since, "scen2_srv_01")

	since = length()
	s.Play(t, "Start services without their configuration")
	s.AwaitOperation(t, "61201")
	s.AwaitInOrder(t, "run/journal", since, "scen2_srv_03:scen2_internal_data_bus is operational",
		"scen2_srv_03:scen2_internal_data_bus stops", "scen2_srv_03:scen2_config_manager works")
	checkRunsOnlyOn(t, s, "scen2_srv_03", "61203")
	checkServiceOrder(t, s, since, "scen2_srv_03")

	since = length()
	s.Play(t, "Lose servers")
	s.AwaitOperation(t, "61201")
	checkRunsOnlyOn(t, s, "scen2_srv_01", "61201")
	checkRunsOnlyOn(t, s, "scen2_srv_02", "61203")
	checkRunsOnlyOn(t, s, "scen2_srv_03", "61201")
	checkServiceOrder(t, s, since, "scen2_srv_02")
	// After an orderly shutdown, the application must have stopped before it starts on another node.
	s.AwaitInOrder(t, "run/journal", since, "scen2_srv_03:scen2_common_bus_interface stops",
		"scen2_srv_03:scen2_internal_data_bus starts")

	s.Play(t, "Lose a console")
	s.Play(t, "Stop the nodes")
	s.Await(t, "the nodes have ended", s.AllExited)

	s.Play(t, "Discover nodes without a list")
	s.End(t)
}
