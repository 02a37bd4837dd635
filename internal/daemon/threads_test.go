package daemon

import (
	"math"
	"os"
	"path/filepath"
	"testing"
)

func TestCreateIdleThreads(t *testing.T) {
	countThreads := func() int {
		threads, _ := os.ReadDir("/proc/self/task")
		return len(threads)
	}
	want := countThreads() + 5
	createIdleThreads(-1)
	createIdleThreads(want)
	if got := countThreads(); got < want {
		t.Errorf("got %d threads, want %d", got, want)
	}
}

func TestCgroupRoom(t *testing.T) {
	for _, c := range []struct {
		name, cgroup string
		files        map[string]string
		want         int
	}{
		{"no limit", "0::/a", map[string]string{"a/pids.max": "max", "a/pids.current": "9"}, math.MaxInt},
		{"container", "0::/", map[string]string{"pids.max": "100", "pids.current": "9"}, 91},
		{"parent", "0::/a/b", map[string]string{"a/b/pids.max": "80", "a/pids.max": "100", "a/pids.current": "70"}, 30},
		{"version 1", "3:pids:/a", map[string]string{"pids/a/pids.max": "50", "pids/a/pids.current": "9"}, 41},
	} {
		root := t.TempDir()
		write := func(path, text string) {
			path = filepath.Join(root, path)
			os.MkdirAll(filepath.Dir(path), 0o700)
			if err := os.WriteFile(path, []byte(text+"\n"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		write("proc/7/cgroup", c.cgroup)
		for name, text := range c.files {
			write("sys/fs/cgroup/"+name, text)
		}
		if err := os.Symlink("7", filepath.Join(root, "proc/self")); err != nil {
			t.Fatal(err)
		}
		if got := cgroupRoom(root); got != c.want {
			t.Errorf("%s: got %d, want %d", c.name, got, c.want)
		}
	}
}
