package supervisor_test

import (
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
)

// TestRealReplica follows a replica without a scheduler through an update, a removal and its return.
func TestRealReplica(t *testing.T) {
	const section = "[program:web]\ncommand=sh -c 'echo %s $PORT; exec cat'\nreplicas=3\nport=auto\nstartsecs=0\n"
	s := supervisortest.New(t, fmt.Sprintf(section, "old"), nil)
	s.Start()
	ctx, program, name := t.Context(), process.ParseNamespec("web:web"), process.ParseNamespec("web:web_1")
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	awaitLog := func(want string) {
		t.Helper()
		path := s.Wait(name.String(), process.Running).StdoutLog
		supervisortest.Until(t, "the log is "+want, func() bool { return read(t, path) == want })
	}
	must(s.AddReplica(ctx, program, 1, 20001))
	must(s.StartReplica(ctx, name))
	awaitLog("old 20001\n")

	s.Configure(fmt.Sprintf(section, "new"))
	_, err := s.Reread()
	must(err)
	must(s.UpdateGroup(ctx, "web", func() {}))
	awaitLog("old 20001\nnew 20001\n")

	must(s.RemoveReplica(ctx, name))
	supervisortest.Until(t, "the replica is gone", func() bool { return s.States() == "" })
	must(s.AddReplica(ctx, program, 1, 20002))
	must(s.StartProcess(ctx, intent.Command{}, name, true))
	awaitLog("old 20001\nnew 20001\nnew 20002\n")
	if logs, _ := filepath.Glob(s.Path("logs/*.log")); len(logs) != 2 {
		t.Errorf("the logs are %v, want one for stdout and one for stderr", logs)
	}
}

func TestBusyPorts(t *testing.T) {
	for port := process.FirstAutoPort; port <= process.LastAutoPort; port++ {
		l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
		if err != nil {
			continue
		}
		t.Cleanup(func() { l.Close() })
		s := supervisortest.New(t, "[program:web]\ncommand=cat\nreplicas=1\nport=auto\n", nil)
		if busy := s.ReplicatedPrograms()[0].BusyPorts; !slices.Contains(busy, port) {
			t.Errorf("the busy ports %v lack %d", busy, port)
		}
		return
	}
	t.Fatal("no port is free")
}

func BenchmarkAddReplicas(b *testing.B) {
	for b.Loop() {
		s := supervisortest.New(b, "[program:web]\ncommand=cat\nreplicas=0\n", nil)
		for i := range process.MaxReplicas {
			if err := s.AddReplica(b.Context(), process.ParseNamespec("web:web"), i, 0); err != nil {
				b.Fatal(err)
			}
		}
	}
}
