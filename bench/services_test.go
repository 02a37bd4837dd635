package bench

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/supvisors/supvisors/internal/testing/porttest"
	"github.com/supvisors/supvisors/rpc"
)

// offeringNode is a node of three with a DNS server and a program that offers a service.
type offeringNode struct {
	client *rpc.Client
	dns    string
	pid    int
}

func startOffering(b *testing.B) (nodes []offeringNode) {
	if _, err := os.Stat("../bin/supvisors"); err != nil {
		b.Skip("bin/supvisors is missing: make build first")
	}
	dir, ports := b.TempDir(), porttest.Free(b, 6)
	for i := range 3 {
		conf := filepath.Join(dir, fmt.Sprint(i))
		text := fmt.Sprintf("[supervisord]\nlogfile=%[1]s.log\npidfile=%[1]s.pid\nchildlogdir=%[2]s\n[inet_http_server]\nport=127.0.0.1:%[3]s\n[dns_server]\nport=127.0.0.1:%[4]s\n"+
			"[rpcinterface:supvisors]\nsupvisors_list=127.0.0.1:%[5]s,127.0.0.1:%[6]s,127.0.0.1:%[7]s\nevent_link=NONE\n"+
			"[program:web]\ncommand=/bin/cat\nautostart=false\nstartsecs=0\nservice=web:80\n[program:each]\ncommand=/bin/cat\nservice=each:80\n",
			conf, dir, ports[i], ports[3+i], ports[0], ports[1], ports[2])
		cmd := exec.Command("../bin/supvisors", "-n", "-s", "-c", conf)
		client, err := rpc.NewClient(rpc.ClientConfig{URL: "http://127.0.0.1:" + ports[i]})
		if err != nil || os.WriteFile(conf, []byte(text), 0o600) != nil || cmd.Start() != nil {
			b.Fatal("the node cannot be started: ", err)
		}
		b.Cleanup(func() {
			cmd.Process.Signal(os.Interrupt)
			cmd.Wait()
		})
		nodes = append(nodes, offeringNode{client, "127.0.0.1:" + ports[3+i], cmd.Process.Pid})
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
