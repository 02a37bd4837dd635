package bench

import (
	"context"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/testutil/wait"
	"github.com/supvisors/supvisors/rpc"
)

// watched is how long the daemon is watched, three periods of its checks.
const watched = 30 * time.Second

// BenchmarkAliveChecks shows what a daemon takes whose programs are asked every 10 s whether they are alive, half of them by tcp and half by unix.
// CHECKS is how many there are, 10000 unless it says otherwise.
func BenchmarkAliveChecks(b *testing.B) {
	count, err := strconv.Atoi(os.Getenv("CHECKS"))
	if err != nil {
		count = 10000
	}
	h := newHost(b, builtDaemon)
	dir, port := h.Dir, h.Port
	var checks []string
	for _, at := range []struct{ network, address string }{{"tcp", "127.0.0.1:0"}, {"unix", dir + "/alive"}} {
		ln, err := net.Listen(at.network, at.address)
		if err != nil {
			b.Fatal(err)
		}
		defer ln.Close()
		go func() {
			for {
				c, err := ln.Accept()
				if err != nil {
					return
				}
				c.Close()
			}
		}()
		checks = append(checks, at.network+"://"+ln.Addr().String())
	}
	conf := fmt.Sprintf("[supervisord]\nlogfile=%s/log\npidfile=%s/pid\nchildlogdir=%s\nminfds=1024\n[inet_http_server]\nport=127.0.0.1:%s\n", dir, dir, dir, port)
	for i, check := range checks {
		conf += fmt.Sprintf("[program:p%d]\ncommand=/bin/sleep 100000\nnumprocs=%d\nprocess_name=%%(program_name)s_%%(process_num)d\nstartsecs=0\n"+
			"stdout_logfile=NONE\nstderr_logfile=NONE\nalive_check=%s\nalive_period=10\n", i, count/2, check)
	}
	d := startSilently(h, conf)
	defer d.Stop()
	running(b, h.URL(), count)
	for b.Loop() {
		<-time.After(watched) // the checks have spread over their period
		before, start := processorTime(b, d.Cmd.Process.Pid), time.Now()
		<-time.After(watched)
		took := processorTime(b, d.Cmd.Process.Pid) - before
		b.ReportMetric(100*took.Seconds()/time.Since(start).Seconds(), "%core")
	}
	running(b, h.URL(), count)
	log, err := os.ReadFile(dir + "/log")
	if n := strings.Count(string(log), "is not alive"); n > 0 || err != nil {
		b.Errorf("%d checks have failed, %v", n, err)
	}
}

// running waits until all programs run.
func running(b *testing.B, url string, count int) {
	b.Helper()
	client, err := rpc.NewClient(rpc.ClientConfig{URL: url})
	if err != nil {
		b.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(b.Context(), 3*time.Minute)
	defer cancel()
	wait.UntilNoProblem(b, 3*time.Minute, "all programs run", func() string {
		var all []struct {
			State string `xmlrpc:"statename"`
		}
		_ = client.Call(ctx, "supervisor.getAllProcessInfo", &all) // it may not be up yet
		up := 0
		for _, p := range all {
			if p.State == "RUNNING" {
				up++
			}
		}
		if up < count {
			return fmt.Sprintf("%d of %d run", up, count)
		}
		return ""
	})
}

// processorTime returns what a process has taken so far, its children left out.
func processorTime(b *testing.B, pid int) time.Duration {
	b.Helper()
	var used unix.Timespec
	if err := unix.ClockGettime(int32(^pid<<3|2), &used); err != nil { // the clock of clock_getcpuclockid(3)
		b.Fatal(err)
	}
	return time.Duration(used.Nano())
}
