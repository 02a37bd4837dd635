package bench

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/supvisors/supvisors/internal/testutil/porttest"
)

// offeringNode is a node of three with a DNS server and a program that offers a service.
type offeringNode struct {
	clusterNode
	dns string
}

func startOffering(b *testing.B) (nodes []offeringNode) {
	ports := porttest.Free(b, 3)
	for i, n := range startCluster(b, 3, func(i int) string {
		return "[dns_server]\nport=127.0.0.1:" + ports[i] + "\n[program:web]\ncommand=/bin/cat\nautostart=false\nstartsecs=0\nservice=web:80\n" +
			"[program:each]\ncommand=/bin/cat\nservice=each:80\n"
	}) {
		nodes = append(nodes, offeringNode{n, "127.0.0.1:" + ports[i]})
	}
	for _, n := range nodes {
		n.await(b, "each", 3)
	}
	return nodes
}

// await asks until a service has so many endpoints.
func (n offeringNode) await(b *testing.B, service string, endpoints int) {
	ctx, cancel := context.WithTimeout(b.Context(), time.Minute)
	defer cancel()
	for ctx.Err() == nil {
		if reply, err := dns.ExchangeContext(ctx, question(service), n.dns); err == nil && len(reply.Answer) == endpoints {
			return
		}
	}
	b.Fatalf("%s does not come to %d endpoints", service, endpoints)
}

func question(service string) *dns.Msg {
	return new(dns.Msg).SetQuestion(service+".service.supvisors.", dns.TypeSRV)
}

// BenchmarkEndpoint measures from the request to start a program until all three nodes answer with it, so with its spawn.
func BenchmarkEndpoint(b *testing.B) {
	nodes := startOffering(b)
	var times []time.Duration
	for b.Loop() {
		for endpoints, method := range []string{"supervisor.stopProcess", "supervisor.startProcess"} {
			began := time.Now()
			if err := nodes[0].client.Call(b.Context(), method, nil, "web"); err != nil && len(times)+endpoints > 0 {
				b.Fatal(err)
			}
			for _, n := range nodes {
				n.await(b, "web", endpoints)
			}
			if endpoints > 0 {
				times = append(times, time.Since(began))
			}
		}
	}
	slices.Sort(times)
	b.ReportMetric(times[len(times)/2].Seconds()*1000, "p50-ms")
	b.ReportMetric(times[len(times)*99/100].Seconds()*1000, "p99-ms")
}

// BenchmarkLookups has 16 clients ask for three SRV records over UDP, and tells how many answers a second of the daemon's processor time gives.
func BenchmarkLookups(b *testing.B) {
	n := startOffering(b)[0]
	const askers = 16
	before := processorTime(b, n.pid)
	b.ResetTimer()
	var work sync.WaitGroup
	for range askers {
		work.Go(func() {
			conn, err := dns.Dial("udp", n.dns)
			for i := 0; err == nil && i <= b.N/askers; i++ {
				_, _, err = new(dns.Client).ExchangeWithConn(question("each"), conn)
			}
			if err != nil {
				b.Error(err)
				return
			}
			conn.Close()
		})
	}
	work.Wait()
	b.ReportMetric(float64(b.N)/(processorTime(b, n.pid)-before).Seconds(), "lookups/cpu-s")
}
