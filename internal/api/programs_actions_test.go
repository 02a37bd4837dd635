package api_test

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api/apitest"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

func TestStartAndStop(t *testing.T) {
	d := mixedDaemon(t)
	d.Want(true, "supervisor.startProcess", "manual")
	d.WantFault(rpc.AlreadyStarted, "ALREADY_STARTED: manual", "supervisor.startProcess", "manual")
	d.WantFault(rpc.AlreadyStarted, "ALREADY_STARTED: manual:manual", "supervisor.startProcess", "manual:manual")
	d.Want(true, "supervisor.stopProcess", "manual:manual")
	if s := d.Sup.Wait("manual", process.Stopped); s.PID != 0 {
		t.Errorf("pid is %d", s.PID)
	}
	d.WantFault(rpc.NotRunning, "NOT_RUNNING: manual", "supervisor.stopProcess", "manual")
	d.WantFault(rpc.NoFile, "NO_FILE: can't find command '/no/such/thing'", "supervisor.startProcess", "gone")
	d.WantFault(rpc.NotExecutable, "NOT_EXECUTABLE: command at '"+d.Sup.Path("plain.txt")+"' is not executable",
		"supervisor.startProcess", "plain")
	d.WantFault(rpc.NotRunning, "NOT_RUNNING: gone", "supervisor.stopProcess", "gone")
}

func TestStartOfWhatExits(t *testing.T) {
	d := mixedDaemon(t)
	for range 3 {
		_, err := d.Call("supervisor.startProcess", "quits")
		var fault *rpc.Fault
		// The fault depends on whether the exit is noticed before the BACKOFF state has a reason.
		wanted := []rpc.Fault{
			{Code: rpc.SpawnError, Text: "SPAWN_ERROR: quits"},
			{Code: rpc.AbnormalTermination, Text: "ABNORMAL_TERMINATION: quits"},
		}
		if !errors.As(err, &fault) || !slices.Contains(wanted, *fault) {
			t.Errorf("got %v", err)
		}
		d.Sup.Wait("quits", process.Fatal)
	}
}

func TestStartWaits(t *testing.T) {
	d := apitest.NewDaemon(t, "[program:p]\ncommand=PLAY idle\nautostart=false\nstartsecs=1\n", nil)
	begin := time.Now()
	d.Want(true, "supervisor.startProcess", "p")
	if took := time.Since(begin); took < time.Second {
		t.Errorf("it took %v", took)
	}
	d.Want(true, "supervisor.stopProcess", "p")
	d.Want(true, "supervisor.startProcess", "p", false)
	if s := d.Sup.Wait("p", process.Starting); s.PID == 0 {
		t.Error("there is no child")
	}
	d.WantFault(rpc.AlreadyStarted, "ALREADY_STARTED: p", "supervisor.startProcess", "p")
}

func TestStopWithoutWaiting(t *testing.T) {
	d := apitest.NewDaemon(t, "[program:p]\ncommand=PLAY slow\nstartsecs=0\nstdout_logfile=DIR/out\n", nil)
	d.WaitText("out", "up")
	d.Want(true, "supervisor.stopProcess", "p", false)
	d.Sup.Wait("p", process.Stopping)
	d.WantFault(rpc.NotRunning, "NOT_RUNNING: p", "supervisor.stopProcess", "p")
	d.Want(true, "supervisor.startProcess", "p", true) // The process can start again after it has stopped.
	d.Sup.Wait("p", process.Running)
}

// A client that disconnects cancels only its own wait, not the operation.
func TestCallerThatGoesAway(t *testing.T) {
	d := apitest.NewDaemon(t, "[program:p]\ncommand=PLAY idle\nautostart=false\nstartsecs=1\n", nil)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() {
		_, err := d.Table.Call(ctx, "supervisor.startProcess", []any{"p"})
		done <- err
	}()
	d.Sup.Wait("p", process.Starting)
	cancel()
	if err := <-done; err == nil {
		t.Error("the call went on")
	}
	d.Sup.Wait("p", process.Running)
}

func TestGroupsOfProcesses(t *testing.T) {
	d := mixedDaemon(t)
	both := []any{apitest.OK("pair", "pair_00"), apitest.OK("pair", "pair_01")}
	for _, wait := range []bool{true, false} {
		d.Want(both, "supervisor.stopProcess", "pair:*", wait)
		d.Sup.Wait("pair:pair_00", process.Stopped)
		d.Sup.Wait("pair:pair_01", process.Stopped)
		d.Want([]any{}, "supervisor.stopProcess", "pair:", wait)
		d.Want(both, "supervisor.startProcess", "pair:*", wait)
		d.Want([]any{}, "supervisor.startProcess", "pair:", wait)
	}
	d.Want(both, "supervisor.stopProcessGroup", "pair")
	d.Want(true, "supervisor.startProcess", "pair:pair_01")
	d.Want(both[:1], "supervisor.startProcessGroup", "pair")
	d.Want([]any{}, "supervisor.startProcessGroup", "pair", false)
}

// The methods for all processes handle them in priority order and return one result for each.
func TestAllProcesses(t *testing.T) {
	d := apitest.NewDaemon(t, "[program:b]\ncommand=PLAY idle\nautostart=false\nstartsecs=0\npriority=2\n"+

		"[program:a]\ncommand=/no/such\nautostart=false\npriority=1\n[program:c]\ncommand=PLAY exit 1\nautostart=false\nstartsecs=600\nstartretries=0\npriority=3\n", nil)
	got, err := d.Call("supervisor.startAllProcesses")
	if err != nil {
		t.Fatal(err)
	}
	list := got.([]any)
	want := []any{apitest.Failed("a", "a", rpc.NoFile, "NO_FILE: can't find command '/no/such'"), apitest.OK("b", "b")}
	if len(list) != 3 || !reflect.DeepEqual(list[:2], want) {
		t.Fatalf("got %#v", got)
	}
	if text := apitest.Member(t, list[2], "description").(string); !strings.HasSuffix(text, ": c") ||
		apitest.Member(t, list[2], "status") == rpc.Success {
		t.Errorf("c: %#v", list[2])
	}
	// Wait for FATAL, because the process could still be stopped while it is in BACKOFF.
	d.Sup.Wait("c", process.Fatal)
	d.Want([]any{apitest.OK("b", "b")}, "supervisor.stopAllProcesses")
	d.Want([]any{}, "supervisor.stopAllProcesses", false)
}

func TestSignals(t *testing.T) {
	d := apitest.NewDaemon(t, "[program:p]\ncommand=PLAY echo-signals\nstartsecs=0\nstdout_logfile=DIR/out\n"+
		"[program:gone]\ncommand=/no/such\nautostart=false\n", nil)
	d.WaitText("out", "up\n")
	want := "up\n"
	for _, sig := range []any{"HUP", "SIGHUP", "hup", " hup ", "1", 1} {
		d.Want(true, "supervisor.signalProcess", "p", sig)
		want += "hangup\n"
		d.WaitText("out", want)
	}
	for _, sig := range []any{"0", 0, "CONT", "SIGCONT", 18, 1.0} {
		d.Want(true, "supervisor.signalProcess", "p", sig)
	}
	for sig, shown := range map[any]string{
		"FOO": "FOO",
		"":    "",
		"999": "999",
		-3:    "-3",
		"SIG": "SIG",
		"1x":  "1x",
		2.5:   "2.5",
		true:  "true",
	} {
		d.WantFault(rpc.BadSignal, "BAD_SIGNAL: "+shown, "supervisor.signalProcess", "p", sig)
		bad := []any{apitest.Failed("p", "p", rpc.BadSignal, "BAD_SIGNAL: "+shown)}
		d.Want(bad, "supervisor.signalProcess", "p:*", sig)
		d.Want(bad, "supervisor.signalProcessGroup", "p", sig)
		d.Want(bad, "supervisor.signalAllProcesses", sig)
	}
	d.WantFault(rpc.BadSignal, "BAD_SIGNAL: FOO", "supervisor.signalProcess", "gone", "FOO")
	d.WantFault(rpc.NotRunning, "NOT_RUNNING: gone", "supervisor.signalProcess", "gone", "HUP")
	d.Want([]any{}, "supervisor.signalProcessGroup", "gone", "FOO")
	for _, call := range [][]any{{"signalProcess", "p:*"}, {"signalProcessGroup", "p"}, {"signalAllProcesses"}} {
		d.Want([]any{apitest.OK("p", "p")}, "supervisor."+call[0].(string), append(slices.Clone(call[1:]), "HUP")...)
		want += "hangup\n"
		d.WaitText("out", want)
	}
}

func TestStdin(t *testing.T) {
	d := apitest.NewDaemon(t, "[program:cat]\ncommand=PLAY cat\nstartsecs=0\nstdout_logfile=DIR/out\n"+

		"[program:deaf]\ncommand=PLAY deaf\nstartsecs=0\nstdout_logfile=DIR/deaf\n[program:gone]\ncommand=/no/such\nautostart=false\n", nil)
	d.Sup.Wait("cat", process.Running)
	d.Want(true, "supervisor.sendProcessStdin", "cat", "hé €\n")
	d.Want(true, "supervisor.sendProcessStdin", "cat:cat", []byte("base64\n"))
	d.WaitText("out", "hé €\nbase64\n")
	d.WaitText("deaf", "up")
	d.WantFault(rpc.NoFile, "NO_FILE: deaf", "supervisor.sendProcessStdin", "deaf", "x")
	d.WantFault(rpc.NotRunning, "NOT_RUNNING: gone", "supervisor.sendProcessStdin", "gone", "x")
	d.WantFault(rpc.IncorrectParameters, "INCORRECT_PARAMETERS: 5", "supervisor.sendProcessStdin", "cat", 5)
}

// TestStopElsewhere checks that stopping a process on the wrong node fails with the name of the right node,
// whether or not the process is configured locally.
func TestStopElsewhere(t *testing.T) {
	f := apitest.NewCluster(t, apitest.Options(t), apitest.SamplePrograms).Operate()
	d := apitest.NewDaemon(t, "[program:plain]\ncommand=cat\nautostart=false\n", func(d *apitest.Daemon) {
		apitest.AddCluster(&d.Deps, f, cluster.Config{})
	})
	f.Set("n2", "plain", process.Starting, process.Running)
	f.Set("n2", "only2", process.Starting, process.Running)
	d.WantFault(rpc.NotRunning, "NOT_RUNNING: plain; it runs on n2: add --nodes n2", "supervisor.stopProcess", "plain")
	d.WantFault(rpc.BadName, "BAD_NAME: only2; it runs on n2: add --nodes n2", "supervisor.stopProcess", "only2")
	f.Set("n2", "plain", process.Stopping, process.Stopped)
	d.WantFault(rpc.NotRunning, "NOT_RUNNING: plain", "supervisor.stopProcess", "plain")
}
