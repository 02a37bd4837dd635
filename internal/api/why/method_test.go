package why_test

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api/apitest"
	"github.com/supvisors/supvisors/internal/api/why"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
	"github.com/supvisors/supvisors/rpc"
)

// TestWhyOfALoop checks that ops.why names the user who started a process, even after many automatic restarts.
func TestWhyOfALoop(t *testing.T) {
	d, w, log := apitest.NewScriptedDaemon(t)
	w.Calls = func(string, []any) (any, error) { return nil, errors.New("it does not respond") }
	add := func(state, text string, event history.Event) {
		log.Add(history.Record{
			Kind:  history.Process,
			Name:  "cat",
			State: state,
			Text:  "cat is " + state + ": " + text,
			Event: event,
		})
	}
	add("STARTING", "by ops from 10.0.0.7", history.EventOther)
	for range 60 {
		add("EXITED", "exit status 0", history.EventOther)
		add("STARTING", "started again by itself", history.EventRestart)
	}
	for _, here := range []bool{true, false} {
		value, err := d.Call("ops.why", "cat", here)
		if err != nil {
			t.Fatal(err)
		}
		var reason why.Why
		if err := rpc.Assign(&reason, value); err != nil || len(reason.Causes) != why.MaxCauses ||
			!strings.HasSuffix(reason.Text, "by ops from 10.0.0.7") {
			t.Errorf("here %v: %d causes, %v:\n%s", here, len(reason.Causes), err, reason.Text)
		}
	}
}

// TestWhyWhereItRuns checks that ops.why reports the latest state change, and also that the process is running
// on another node.
func TestWhyWhereItRuns(t *testing.T) {
	d, w, _ := apitest.NewScriptedDaemon(t)
	w.Calls = func(string, []any) (any, error) {
		record := rpc.Map{
			{Name: "time", Value: history.FormatTime(time.Now().Add(time.Hour))},
			{Name: "kind", Value: "process"},
			{Name: "text", Value: "cat is STOPPED"},
		}
		return rpc.Map{
			{Name: "name", Value: "cat"},
			{Name: "state", Value: "STOPPED"},
			{Name: "text", Value: "cat is STOPPED since 10:32:07"},
			{Name: "summary", Value: []any{"cat is STOPPED since 10:32:07"}},
			{Name: "causes", Value: []any{record}},
		}, nil
	}
	value, err := d.Call("ops.why", "cat")
	if err != nil {
		t.Fatal(err)
	}
	if text, _ := value.(rpc.Map).Get("text"); !strings.HasPrefix(text.(string),
		"cat is STOPPED since 10:32:07\nit is RUNNING on n1\n") {
		t.Error(text)
	}
}

// TestWhyAfterCrash checks that ops.why shows the output of the crashed run, not that of the restarted process.
func TestWhyAfterCrash(t *testing.T) {
	log, err := history.Open(t.TempDir(), history.Limits{}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(log.Close)
	once := "if [ -e %(here)s/once ]; then echo fine; exec sleep 1000; fi; touch %(here)s/once; echo cannot reach db1; exit 3"
	d := apitest.NewDaemon(t, "[program:web]\ncommand=sh -c '"+once+"'\nstartsecs=0\nautostart=false\n",
		func(d *apitest.Daemon) { d.Deps.History = log })
	if _, err := d.Call("supervisor.startProcess", "web"); err != nil {
		t.Fatal(err)
	}
	supervisortest.Until(t, "web runs again", func() bool {
		p, err := d.Sup.Process(process.ParseNamespec("web"))
		return err == nil && p.Info.State == process.Running && p.Info.Restarts == 1
	})
	var reason why.Why
	value, err := d.Call("ops.why", "web")
	if err == nil {
		err = rpc.Assign(&reason, value)
	}
	if want := "\nlast output of the previous run: cannot reach db1"; err != nil || !strings.Contains(reason.Text, want) {
		t.Errorf("%v, %s", err, reason.Text)
	}
}
