package bench

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/supvisors/supvisors/rpc"
)

// upgradeClients ask all the time while the daemon is upgraded, each every 20 ms.
const upgradeClients, upgradePause = 64, 20 * time.Millisecond

// BenchmarkUpgrade upgrades a daemon in place while a program writes without pause and clients ask for it. Nobody may lose anything. It tells how long calls
// take during upgrades, and outside of them.
//
//	make build && go test -run '^$' -bench Upgrade -benchtime 200x ./test/bench
func BenchmarkUpgrade(b *testing.B) {
	h := newHost(b, builtDaemon)
	dir, port := h.Dir, h.Port
	text := fmt.Sprintf("[supervisord]\nlogfile=%[1]s/log\npidfile=%[1]s/pid\n[inet_http_server]\nport=127.0.0.1:%[2]s\n[program:lines]\n"+
		"command=/bin/sh -c \"i=0; while :; do echo $i; i=$((i+1)); done\"\nstdout_logfile=%[1]s/lines\nstdout_logfile_maxbytes=0\n", dir, port)
	d := startSilently(h, text)
	defer d.Stop()
	call := func(method string, out any, args ...any) error { // each on a connection of its own
		client, err := rpc.NewClient(rpc.ClientConfig{URL: "http://127.0.0.1:" + port})
		if err != nil {
			return err
		}
		defer client.Close()
		return client.Call(context.Background(), method, out, args...)
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	var info struct {
		PID int `xmlrpc:"pid"`
	}
	running(b, "http://127.0.0.1:"+port, 1)
	if err := call("supervisor.getProcessInfo", &info, "lines"); err != nil {
		b.Fatal(err)
	}
	pid := info.PID

	var changing atomic.Bool
	var mu sync.Mutex
	var amid, outside []time.Duration
	var clients sync.WaitGroup
	for range upgradeClients {
		clients.Go(func() {
			ticker := time.NewTicker(upgradePause)
			defer ticker.Stop()
			for ctx.Err() == nil {
				began, during := time.Now(), changing.Load()
				err := call("supervisor.getState", new(any))
				took := time.Since(began)
				mu.Lock()
				if err != nil {
					b.Error("refused: ", err)
				} else if during || changing.Load() {
					amid = append(amid, took)
				} else {
					outside = append(outside, took)
				}
				mu.Unlock()
				<-ticker.C
			}
		})
	}
	var image struct {
		Upgrades int `xmlrpc:"upgrades"`
	}
	<-time.After(2 * time.Second) // for the calls outside
	for n := 1; b.Loop(); n++ {
		changing.Store(true)
		if err := call("ops.upgrade", nil, ""); err != nil {
			b.Fatal(err)
		}
		for image.Upgrades < n {
			if err := call("ops.info", &image); err != nil {
				b.Fatal(err)
			}
		}
		changing.Store(false)
	}
	cancel()
	clients.Wait()
	if err := call("supervisor.getProcessInfo", &info, "lines"); err != nil || info.PID != pid {
		b.Errorf("pid %d instead of %d: %v", info.PID, pid, err)
	}
	if err := call("supervisor.stopProcess", nil, "lines"); err != nil {
		b.Error(err)
	}
	lines, err := os.ReadFile(filepath.Join(dir, "lines"))
	if err != nil {
		b.Fatal(err)
	}
	next := 0
	for line := range strings.Lines(string(lines)) {
		if line != strconv.Itoa(next)+"\n" {
			b.Fatalf("line %q instead of %d", line, next)
		}
		next++
	}
	for name, list := range map[string][]time.Duration{"amid": amid, "outside": outside} {
		if slices.Sort(list); len(list) > 0 {
			b.ReportMetric(list[len(list)/2].Seconds()*1000, name+"-p50-ms")
			b.ReportMetric(list[len(list)-1].Seconds()*1000, name+"-max-ms")
		}
	}
}
