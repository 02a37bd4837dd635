package supervisor_test

import (
	"maps"
	"regexp"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
)

// TestMemoryRestart runs two programs whose child uses much memory on the first run. Only the program that
// exceeds its limit must be restarted.
func TestMemoryRestart(t *testing.T) {
	const hungry = `command=/bin/sh -c "test -e DIR/%(program_name)s && exec PLAY idle; ` +
		`touch DIR/%(program_name)s; PLAY hold 200; true"` + "\nstartsecs=0\nstopasgroup=true\n"
	s := supervisortest.New(t,
		"[inet_http_server]\nport=127.0.0.1:9001\n"+
			"[rpcinterface:supvisors]\nsupvisors_list=127.0.0.1\nstats_collecting_period=1\n"+
			"[program:fed]\nmemory_restart=2GB\n"+hungry+"[program:hungry]\nmemory_restart=150MB\n"+hungry, nil)
	sub := s.Bus.Subscribe(100, event.TypeEvent)
	s.Start()
	next(t, sub, becomes("hungry", process.Stopped))
	next(t, sub, becomes("hungry", process.Running))
	if log := read(t,
		s.Path("main.log")); !regexp.MustCompile(
		`restarting hungry: memory_restart: it uses \d+\.\d MB, and its limit is 150\.0 MB\n`).MatchString(log) {
		t.Error(log)
	}
	if info, err := s.Process(process.ParseNamespec("fed")); err != nil || info.Info.State != process.Running ||
		info.Info.Restarts != 0 {
		t.Errorf("%+v, %v", info, err)
	}
	restarts := map[string]uint64{}
	supervisortest.Until(t, "fed has more than hungry may have", func() (more bool) {
		for _, p := range s.Counted() {
			restarts[p.Spec.Name] = p.MemoryRestarts
			more = more || p.Spec.Name == "fed" && p.Resident > 150<<20
		}
		return more
	})
	if !maps.Equal(restarts, map[string]uint64{"fed": 0, "hungry": 1}) {
		t.Error(restarts)
	}
}
