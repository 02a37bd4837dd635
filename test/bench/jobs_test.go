package bench

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// BenchmarkJobs has 1,000 jobs that run every 10 s, and every second. A machine that has the time for all runs misses none.
//
//	make build && go test -run '^$' -bench Jobs -benchtime 1x ./test/bench
func BenchmarkJobs(b *testing.B) {
	const count = 1000
	for _, c := range []struct {
		name, options string
		each          time.Duration
	}{
		{"every10s", "schedule=@every 10s\n", 10 * time.Second},
		{"every1s", "schedule=@every 1s\n", time.Second},
	} {
		b.Run(c.name, func(b *testing.B) {
			for b.Loop() {
				runs, took := observe(b, count, c.options)
				wanted := count * int(watched/c.each)
				b.ReportMetric(100*float64(max(0, wanted-runs))/float64(wanted), "%missed")
				b.ReportMetric(1000*took.Seconds()/float64(runs), "cpu-ms/run")
			}
		})
	}
}

// observe lets a daemon with that many programs work, and returns how many runs there were and what processor time it has taken for them.
func observe(b *testing.B, count int, options string) (runs int, took time.Duration) {
	h := newHost(b, builtDaemon)
	dir := h.Dir
	conf := fmt.Sprintf("[supervisord]\nlogfile=%[1]s/log\nlogfile_maxbytes=0\npidfile=%[1]s/pid\nminfds=1024\n[program:p]\ncommand=/bin/true\nnumprocs=%[2]d\n"+
		"process_name=%%(process_num)d\nstdout_logfile=NONE\nstderr_logfile=NONE\n%[3]s", dir, count, options)
	d := startSilently(h, conf)
	defer d.Stop()
	spawned := func() int {
		log, err := os.ReadFile(filepath.Join(dir, "log"))
		if err != nil {
			b.Fatal(err)
		}
		return bytes.Count(log, []byte("spawned: "))
	}
	<-time.After(5 * time.Second) // all have begun
	before, began := processorTime(b, d.Cmd.Process.Pid), spawned()
	<-time.After(watched)
	took = processorTime(b, d.Cmd.Process.Pid) - before
	return spawned() - began, took
}
