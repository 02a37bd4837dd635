package stats

import (
	"maps"
	"testing"

	"golang.org/x/sys/unix"
)

func TestHostMeter(t *testing.T) {
	p := newFakeProc(t)
	p.write("self/mountinfo", `1 0 8:1 / / rw - ext4 /dev/vda rw
2 1 8:1 /srv /bound rw - ext4 /dev/vda rw
3 1 8:2 / /my\040data rw - xfs /dev/vdb rw
4 1 7:0 / /image ro - ext4 /dev/loop0 ro
5 1 0:9 / /run rw - tmpfs tmpfs rw
`)
	m := newHostMeter(p.dir, container(t.TempDir()))
	m.sampler.usage.statfs = func(_ string, s *unix.Statfs_t) error {
		s.Blocks, s.Bfree, s.Bavail = 100, 30, 30
		return nil
	}
	use, err := m.Measure()
	if err != nil || use.CPU != -1 {
		t.Fatalf("first measurement: got %+v and %v, want an unknown processor load", use, err)
	}
	p.write("stat", cpuLines(cpuLine(0, 50, 0, 0, 50), cpuLine(1, 0, 0, 0, 100)))
	use, err = m.Measure()
	if err != nil || use.CPU != 25 || use.Memory != 40 {
		t.Errorf("got %+v and %v, want 25%% of the processors and 40%% of the memory", use, err)
	}
	if want := map[string]float64{"/": 70, "/my data": 70}; !maps.Equal(use.Disks, want) {
		t.Errorf("got the disks %v, want %v", use.Disks, want)
	}
}
