package bench

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/testutil/porttest"
)

// BenchmarkAppStarts measures the starts of a service with HTTP checks on three nodes. The results are medians of the
// time that scale takes from 3 to 30 replicas, and of the time from SIGKILL of a replica until its successor responds.
//
//	make build && go test -run '^$' -bench AppStarts -benchtime 5x ./test/bench
func BenchmarkAppStarts(b *testing.B) {
	c := startAppCluster(b, 3)
	c.deploy(1, "soak=0\n"+checkedService(b, 3))
	var scales, restarts []time.Duration
	for b.Loop() {
		began := time.Now()
		c.control("scale", "shop:web=30")
		scales = append(scales, time.Since(began))

		var apps []ops.App
		if err := c.node.client.Call(b.Context(), "ops.apps", &apps); err != nil {
			b.Fatal(err)
		}
		// These replicas are new in each round, so no earlier crash delays their restart.
		for _, replica := range apps[0].Programs[0].Replicas[25:] {
			<-time.After(time.Second / 2) // A crash usually finds the nodes at rest.
			restarts = append(restarts, measureRestart(b, replica.Port))
		}
		c.control("scale", "shop:web=3")
	}
	b.ReportMetric(medianMilliseconds(scales), "scale-ms")
	b.ReportMetric(medianMilliseconds(restarts), "restart-ms")
}

// checkedService returns the section of a service whose replicas respond with their pid. It has ports for 50.
func checkedService(b *testing.B, replicas int) string {
	script := writeNginxScript(b, `server { listen 127.0.0.1:$PORT; return 200 \$pid; }`)
	return fmt.Sprintf("[program:web]\ncommand=sh %s\nreplicas=%d\nport=%s\nservice=web\n"+
		"ready_check=%[4]s\nalive_check=%[4]s\n", script, replicas, porttest.Range(b, 51), "http://127.0.0.1:%(port)s/")
}

// writeNginxScript returns the path of a script that runs nginx with an http block.
func writeNginxScript(b *testing.B, block string) string {
	if _, err := os.Stat(nginxPath); err != nil {
		b.Skip("needs nginx: sudo apt-get install nginx-light")
	}
	script := filepath.Join(b.TempDir(), "web")
	if err := os.WriteFile(script, fmt.Appendf(nil, nginxScript, b.TempDir(), block), 0o644); err != nil {
		b.Fatal(err)
	}
	return script
}

// measureRestart kills the replica at a port, and returns the time until another process responds there.
func measureRestart(b *testing.B, port int) time.Duration {
	killed, err := fetchPID(port)
	if err != nil {
		b.Fatal(err)
	}
	began := time.Now()
	if err := syscall.Kill(killed, syscall.SIGKILL); err != nil {
		b.Fatal(err)
	}
	for time.Since(began) < time.Minute {
		<-time.After(time.Millisecond)
		if pid, err := fetchPID(port); err == nil && pid != killed {
			return time.Since(began)
		}
	}
	b.Fatalf("the replica at port %d was not restarted", port)
	return 0
}

func fetchPID(port int) (int, error) {
	response, err := http.Get(fmt.Sprint("http://127.0.0.1:", port))
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(string(text))
}

func medianMilliseconds(times []time.Duration) float64 {
	slices.Sort(times)
	return 1000 * times[len(times)/2].Seconds()
}
