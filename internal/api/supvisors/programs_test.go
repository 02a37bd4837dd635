package supvisors_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"reflect"
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/api/apitest"
	"github.com/supvisors/supvisors/internal/api/supvisors"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
	"github.com/supvisors/supvisors/rpc"
)

const ownPrograms = `
[program:plain]
command=PLAY idle
autostart=false
startsecs=0
[program:auto]
command=PLAY idle
startsecs=0
[program:lazy]
command=PLAY slow
autostart=false
startsecs=0
stdout_logfile=DIR/lazy.out
[program:num]
command=PLAY idle
process_name=num_%(process_num)02d
numprocs=3
autostart=false
startsecs=0
[group:nums]
programs=num
[program:gone]
command=/no/such/thing
autostart=false
`

// numbers returns the names of the numbered processes that the RPC methods report for this node.
func numbers(d *apitest.Daemon) []string {
	d.T.Helper()
	names := []string{}
	for _, p := range d.Ask("supvisors.get_all_local_process_info").([]any) {
		if apitest.Member(d.T, p, "group") == "nums" {
			names = append(names, apitest.Member(d.T, p, "name").(string))
		}
	}
	return names
}

func wantNumbers(d *apitest.Daemon, count int) {
	d.T.Helper()
	want := []string{}
	for i := range count {
		want = append(want, fmt.Sprintf("num_%02d", i))
	}
	if got := numbers(d); !slices.Equal(got, want) {
		d.T.Errorf("processes %v, want %v", got, want)
	}
}

func TestStartArgs(t *testing.T) {
	d := newNodeDaemon(t, nil)
	d.Want(true, "supvisors.start_args", "plain", "-x 'y z'")
	if p := d.Sup.Wait("plain", process.Running); p.ExtraArgs != "-x 'y z'" {
		t.Errorf("extra arguments are %q", p.ExtraArgs)
	}
	d.WantFault(rpc.AlreadyStarted, "ALREADY_STARTED: plain", "supvisors.start_args", "plain", "")
	d.Want(true, "supvisors.start_args", "nums:num_01", "", false)
	d.WantFault(rpc.NoFile, "NO_FILE: can't find command '/no/such/thing'", "supvisors.start_args", "gone", "-w")
	gone := d.Ask("supervisor.getProcessInfo", "gone")
	if apitest.Member(t, gone, "statename") != "FATAL" ||
		apitest.Member(t, gone, "spawnerr") != "NO_FILE: can't find command '/no/such/thing'" {
		t.Errorf("a program that is not there: %v", gone)
	}
	d.WantFault(rpc.BadName, "BAD_NAME: namespec=only2 unknown to Supervisor", "supvisors.start_args", "only2", "")
	d.WantFault(rpc.BadName, "BAD_NAME: namespec=nums:* unknown to Supervisor", "supvisors.start_args", "nums:*", "")
	d.Sup.End(t.Context(), supervisor.Shutdown)
	d.WantFault(rpc.ShutdownState, "SHUTDOWN_STATE", "supvisors.start_args", "nums:num_02", "")
}

func TestNumprocs(t *testing.T) {
	d := newNodeDaemon(t, nil)
	d.Want(true, "supvisors.update_numprocs", "num", 5)
	wantNumbers(d, 5)
	info := d.Ask("supvisors.get_local_process_info", "nums:num_04")
	if got := pick(info, "statename", "process_index", "program_name"); !reflect.DeepEqual(got,
		m("statename", "STOPPED", "process_index", 4, "program_name", "num")) {
		t.Errorf("got %v", got)
	}
	d.Want(true, "supvisors.start_args", "nums:num_03", "")
	d.Want(true, "supvisors.update_numprocs", "num", 2)
	wantNumbers(d, 2)
	d.Want(true, "supvisors.update_numprocs", "num", " 4 ")
	d.Want(true, "supvisors.update_numprocs", "num", 4.0, false)
	wantNumbers(d, 4)
	for _, value := range []any{0, -1, "a", "", 0.5} {
		d.WantFault(rpc.IncorrectParameters,
			fmt.Sprintf("INCORRECT_PARAMETERS: program=num incorrect numprocs=%v - integer > 0 expected", value),
			"supvisors.update_numprocs", "num", value)
	}
	d.WantFault(rpc.IncorrectParameters,
		"INCORRECT_PARAMETERS: program=num incorrect numprocs=False - integer > 0 expected",
		"supvisors.update_numprocs", "num", false)
	d.Want(true, "supvisors.update_numprocs", "num", true)
	wantNumbers(d, 1)
	d.Want(true, "supvisors.update_numprocs", "num", 4)
	d.WantFault(rpc.BadName, "BAD_NAME: program=only2 unknown to Supvisors", "supvisors.update_numprocs", "only2", 2)
	d.WantFault(rpc.BadName, "BAD_NAME: program=nums unknown to Supvisors", "supvisors.update_numprocs", "nums", 0)
	d.WantFault(rpc.NotApplicable, "NOT_APPLICABLE: numprocs not applicable to program=plain",
		"supvisors.update_numprocs", "plain", 2)
	wantNumbers(d, 4)
}

// In lazy mode, and if the caller does not wait, surplus processes are removed after they have exited.
func TestNumprocsLater(t *testing.T) {
	d := newNodeDaemon(t, nil)
	d.Want(true, "supvisors.start_args", "nums:num_02", "")
	d.Want(true, "supvisors.update_numprocs", "num", 2, true, true)
	wantNumbers(d, 3)
	if got := d.Ask("supvisors.get_local_process_info", "nums:num_02"); apitest.Member(t, got, "statename") != "RUNNING" {
		t.Errorf("got %v", got)
	}
	d.Want(true, "supervisor.stopProcess", "nums:num_02")
	supervisortest.Until(t, "num_02 is gone", func() bool { return len(numbers(d)) == 2 })

	d.Want(true, "supvisors.start_args", "nums:num_01", "")
	d.Want(true, "supvisors.update_numprocs", "num", 1, false)
	supervisortest.Until(t, "num_01 is gone", func() bool { return len(numbers(d)) == 1 })
}

// disabilities reads the file of the daemon.
func disabilities(d *apitest.Daemon) map[string]bool {
	d.T.Helper()
	data, err := os.ReadFile(d.Sup.Path("disabilities.json"))
	if err != nil {
		d.T.Fatal(err)
	}
	var known map[string]bool
	if err := json.Unmarshal(data, &known); err != nil {
		d.T.Fatal(err)
	}
	return known
}

func TestDisable(t *testing.T) {
	d := newNodeDaemon(t, nil)
	d.Want(true, "supvisors.disable", "plain")
	all := map[string]bool{"plain": true, "auto": false, "lazy": false, "num": false, "gone": false}
	if got := disabilities(d); !reflect.DeepEqual(got, all) {
		t.Errorf("file: %v", got)
	}
	if got := d.Ask("supvisors.get_local_process_info", "plain"); apitest.Member(t, got, "disabled") != true {
		t.Errorf("got %v", got)
	}
	d.WantFault(rpc.Disabled, "DISABLED: plain", "supvisors.start_args", "plain", "")
	d.WantFault(rpc.Disabled, "DISABLED: plain", "supervisor.startProcess", "plain")
	d.Want([]any{apitest.Failed("plain", "plain", rpc.Disabled, "DISABLED: plain")}, "supervisor.startProcessGroup", "plain")
	d.WantFault(rpc.AbnormalTermination, "ABNORMAL_TERMINATION: failed to start plain", "supvisors.start_process",
		"LOCAL", "plain")
	d.Want(true, "supvisors.disable", "plain")
	d.Want(true, "supvisors.enable", "plain")
	all["plain"] = false
	if got := disabilities(d); !reflect.DeepEqual(got, all) {
		t.Errorf("file: %v", got)
	}
	d.Want(true, "supvisors.start_args", "plain", "")

	d.Sup.Wait("auto", process.Running)
	d.Want(true, "supvisors.disable", "auto")
	if got := pick(d.Ask("supvisors.get_local_process_info", "auto"), "statename", "disabled"); !reflect.DeepEqual(got,
		m("statename", "STOPPED", "disabled", true)) {
		t.Errorf("got %v", got)
	}
	d.Want(true, "supvisors.enable", "auto", false)
	d.Sup.Wait("auto", process.Running) // The program has autostart set.

	d.Want(true, "supvisors.disable", "num")
	for i := range 3 {
		if got := d.Ask("supvisors.get_local_process_info", fmt.Sprintf("nums:num_%02d", i)); apitest.Member(t, got,
			"disabled") != true {
			t.Errorf("got %v", got)
		}
	}
	for _, method := range []string{"enable", "disable"} {
		for _, name := range []string{"zz", "nums:num_00", "only2"} {
			d.WantFault(rpc.BadName, "BAD_NAME: program="+name+" unknown to Supvisors", "supvisors."+method, name)
		}
	}
}

// A client disconnect must not leave a disabled program running, or a program with too many processes.
func TestChangeOfCallerThatGoesAway(t *testing.T) {
	d := newNodeDaemon(t, nil)
	gone, leave := context.WithCancel(t.Context())
	leave()
	d.Sup.Wait("auto", process.Running)
	d.Want(true, "supvisors.start_args", "nums:num_02", "")
	for method, params := range map[string][]any{"disable": {"auto"}, "update_numprocs": {"num", 2}} {
		if _, err := d.Table.Call(gone, "supvisors."+method, params); err != nil {
			t.Errorf("%s: %v", method, err)
		}
	}
	if p := d.Sup.Wait("auto", process.Stopped); !p.Disabled {
		t.Error("it is not disabled")
	}
	wantNumbers(d, 2)
}

// disable returns after the processes have stopped, unless the caller chooses not to wait.
func TestDisableWithoutWaiting(t *testing.T) {
	d := newNodeDaemon(t, nil)
	d.Want(true, "supvisors.start_args", "lazy", "")
	d.WaitText("lazy.out", "up")
	d.Want(true, "supvisors.disable", "lazy", false)
	if p := d.Sup.Wait("lazy", process.Stopping); !p.Disabled {
		t.Error("it is not disabled")
	}
	d.Sup.Wait("lazy", process.Stopped)
}

func TestDisabledAfterARestart(t *testing.T) {
	d := newNodeDaemon(t, nil)
	d.Want(true, "supvisors.disable", "auto")
	folder, err := state.OpenFolder(d.Sup.Path("state"))
	if err != nil {
		t.Fatal(err)
	}
	known, err := supvisors.OpenDisabilities(folder, d.Sup.Path("disabilities.json"))
	if err != nil {
		t.Fatal(err)
	}
	if got := known.Disabled(); !slices.Equal(got, []string{"auto"}) {
		t.Errorf("disabled: %v", got)
	}
}

func TestDisabilitiesFile(t *testing.T) {
	d := apitest.NewDaemon(t, ownPrograms, nil)
	folder, err := state.OpenFolder(d.Sup.Path("state"))
	if err != nil {
		t.Fatal(err)
	}
	open := func(name string) *supvisors.Disabilities {
		t.Helper()
		known, err := supvisors.OpenDisabilities(folder, name)
		if err != nil {
			t.Fatal(err)
		}
		return known
	}
	broken := d.Sup.Path("broken.json")
	// A file with any of these invalid contents is moved aside.
	for _, text := range []string{"", "[]", `{"plain": 1}`, "nonsense", "null", "\x00\x00"} {
		d.Sup.Write("broken.json", text)
		if known := open(broken); known.Disabled() != nil {
			t.Errorf("%q is taken", text)
		}
		if _, err := os.Stat(broken); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%q is still there", text)
		}
	}
	if none := open(""); none.Disabled() != nil || none.Save(d.Sup.Supervisor) != nil {
		t.Error("something without a file")
	}
	d.Sup.Write("old.json", `{"elsewhere": true, "plain": true}`)
	old := open(d.Sup.Path("old.json"))
	if got := slices.Sorted(slices.Values(old.Disabled())); !slices.Equal(got, []string{"elsewhere", "plain"}) {
		t.Errorf("disabled: %v", got)
	}
	old.SetName(d.Sup.Path("new/folder/disabilities.json"))
	if err := old.Save(d.Sup.Supervisor); err != nil {
		t.Fatal(err)
	}
	data, err := os.ReadFile(old.Name())
	if want := `{"auto":false,"elsewhere":true,"gone":false,"lazy":false,"num":false,"plain":false}`; err != nil ||
		string(data) != want {
		t.Errorf("got %s, %v", data, err)
	}
	// The file is truncated, so its backup copy is used.
	d.Sup.Write("new/folder/disabilities.json", `{"elsewh`)
	if got := open(old.Name()).Disabled(); !slices.Equal(got, []string{"elsewhere"}) {
		t.Errorf("disabled: %v", got)
	}
	// This path is invalid, because its parent is a regular file.
	old.SetName(d.Sup.Path("main.log/disabilities.json"))
	var path *os.PathError
	if err := old.Save(d.Sup.Supervisor); !errors.As(err, &path) {
		t.Errorf("got %v", err)
	}
}

// newNodeDaemon returns a node of a cluster that has the programs of ownPrograms.
func newNodeDaemon(t *testing.T, prepare func(*apitest.Daemon)) *apitest.Daemon {
	t.Helper()
	return apitest.NewNodeDaemon(t, ownPrograms, prepare)
}
