package bench

import (
	"fmt"
	"io"
	"net/http"
	"sync"
	"testing"
	"time"
)

// BenchmarkSteadyChecks measures the daemon's CPU time for 50 replicas, each of which gets an HTTP check every second.
// A round lasts a second.
//
//	make build && go test -run '^$' -bench SteadyChecks -benchtime 15x ./test/bench
func BenchmarkSteadyChecks(b *testing.B) {
	site := startEmptySite(b, "")
	site.deploy(1, "soak=0\n"+checkedService(b, 50)+"alive_period=1\n")
	defer meterCPU(b, site.node.pid, "daemon")()
	for b.Loop() {
		<-time.After(time.Second)
	}
}

// BenchmarkSteadyAccessLog measures the CPU time for requests with an access log. A round spreads 1,000 requests over
// a second.
//
//	make build && go test -run '^$' -bench SteadyAccessLog -benchtime 15x ./test/bench
func BenchmarkSteadyAccessLog(b *testing.B) {
	const connections, requests = 10, 100
	site := startSite(b, "access_log=access.log\n")
	defer meterCPU(b, site.node.pid, "daemon")()
	defer meterCPU(b, site.findChild("ingress"), "ingress")()
	for b.Loop() {
		began := time.Now()
		var clients sync.WaitGroup
		for i := range connections {
			clients.Go(func() {
				fetchPages(b, http.MethodGet, site.port, func(n int) bool {
					<-time.After(time.Duration(n*connections+i)*time.Millisecond - time.Since(began))
					return n < requests
				})
			})
		}
		clients.Wait()
	}
}

// BenchmarkSteadyScrape measures the daemon's CPU time for a scrape of 1,000 programs, compressed as for Prometheus.
//
//	make build && go test -run '^$' -bench SteadyScrape -benchtime 15x ./test/bench
func BenchmarkSteadyScrape(b *testing.B) {
	const programs = 1000
	node := startCluster(b, 1, func(int) string {
		return fmt.Sprintf("[program:p]\ncommand=sleep 3600\nnumprocs=%d\nprocess_name=p%%(process_num)d\n", programs)
	})[0]
	running(b, node.url, programs)
	defer meterCPU(b, node.pid, "daemon")()
	for b.Loop() {
		response, err := http.Get("http://127.0.0.1:" + node.daemon.Port + "/metrics")
		if err != nil {
			b.Fatal(err)
		}
		_, err = io.Copy(io.Discard, response.Body)
		response.Body.Close()
		if err != nil || response.StatusCode != http.StatusOK {
			b.Fatalf("the scrape got %s, %v", response.Status, err)
		}
	}
}

// meterCPU returns a function that reports the CPU time that a process has used in the meantime, for each round.
func meterCPU(b *testing.B, pid int, name string) (report func()) {
	before := processorTime(b, pid)
	return func() {
		b.ReportMetric(1000*(processorTime(b, pid)-before).Seconds()/float64(b.N), name+"-CPU-ms/op")
	}
}
