package child

import (
	"slices"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/cgroup"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

func asAppReplica(spec *process.Spec) {
	spec.KillTree = false
	spec.AppDefaults.StopsTree = true
	spec.StopWaitSecs = 3600
}

func TestStopSignalReachesDescendants(t *testing.T) {
	for name, how := range map[string]string{
		"own session":              "setsid",
		"known only by its marker": "(setsid env -i %s >/dev/null 2>&1 &)",
		"known only by its pipes":  `setsid env -i bash -c 'exec "$@" 213<&-' -`,
	} {
		t.Run(name, func(t *testing.T) {
			_, other := flight(t, apart{realSystem()}, how, func(spec *process.Spec) { spec.Name = "other" })
			b, pid := flight(t, apart{realSystem()}, how, asAppReplica)
			if err := b.Stop(t.Context(), intent.Command{}, false); err != nil {
				t.Fatal(err)
			}
			b.await(process.Stopped)
			if runs(pid) || !runs(other) {
				t.Errorf("the descendant runs: %v; that of another program runs: %v", runs(pid), runs(other))
			}
		})
	}
}

const ignoresSIGTERM = "trap '' TERM; setsid"

func TestCrashKillsStubbornDescendants(t *testing.T) {
	b, pid := flight(t, apart{realSystem()}, ignoresSIGTERM, asAppReplica)
	if err := b.Signal(t.Context(), syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	b.await(process.Exited)
	if runs(pid) {
		t.Errorf("%d outlives the crash", pid)
	}
}

func TestUpgradeAmidTreeStop(t *testing.T) {
	b, pid := flight(t, apart{realSystem()}, "("+ignoresSIGTERM+" env -i %s >/dev/null 2>&1 &)", asAppReplica)
	if err := b.Stop(t.Context(), intent.Command{}, false); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		b.until("the actor waits for the descendants", func() (isWaiting bool) {
			_ = b.call(t.Context(), func() error { isWaiting = b.survivors != nil; return nil })
			return isWaiting
		})
		saved, err := b.Freeze(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		shared := &Shared{Spawner: realSystem(), Logger: b.cfg.Logger}
		b.run(Config{Spec: b.spec, Shared: shared, Notify: b.notify, Saved: &saved})
	}
	if !runs(pid) {
		t.Fatal("the descendant was killed before the deadline")
	}
	b.KillSoon()
	b.await(process.Stopped)
	if runs(pid) {
		t.Errorf("%d outlives the stop", pid)
	}
}

func TestReplicaNeedsShimOnlyAsFallback(t *testing.T) {
	cmd := Command{Path: "/web", Args: []string{"web"}, UID: -1, Umask: -1}
	cmd.marker, cmd.cgroup, cmd.startsInCgroup = "marker", "/cgroup", true
	attempts := slices.Collect(newShim(cmd).execAttempts(cmd, make([]uintptr, 4)))
	if first := attempts[0]; first.Path != cmd.Path || first.Cgroup != cmd.cgroup {
		t.Errorf("the first attempt runs %s in the cgroup %q", first.Path, first.Cgroup)
	}
	job, err := readShim(attempts[1].Args[2:])
	if err != nil || attempts[1].Cgroup != "" || job.Share.Cgroup != cmd.cgroup || job.Marker != cmd.marker {
		t.Errorf("the second attempt is %+v, %v", attempts[1], err)
	}
}

func TestReplicaHasItsCgroupAndMarker(t *testing.T) {
	for name, tt := range map[string]struct {
		umask     int
		wasKilled bool
	}{
		"directly":          {umask: -1},
		"through the shim":  {umask: 0o27},
		"after cgroup.kill": {umask: -1, wasKilled: true},
	} {
		t.Run(name, func(t *testing.T) {
			var dir string
			_, pid := flight(t, realSystem(), "setsid", func(spec *process.Spec) {
				asAppReplica(spec)
				spec.Umask = tt.umask
				dir, _ = realSystem().cgroups.Make(spec.Namespec().String(), process.Cgroup{})
				if dir != "" && tt.wasKilled {
					_ = cgroup.Kill(dir) // Old kernels lack cgroup.kill.
				}
			})
			if dir != "" && !slices.Contains(cgroup.Processes(dir), pid) {
				t.Errorf("the descendant is not in %s", dir)
			}
			if leftover.Marker(pid) == "" {
				t.Error("the descendant has no marker")
			}
		})
	}
}
