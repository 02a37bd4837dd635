package bench

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// cost is what the nodes of a cluster have used so far.
type cost struct {
	cpu     time.Duration
	written int
}

func costOf(b *testing.B, nodes []clusterNode) (c cost) {
	for _, n := range nodes {
		io, _ := os.ReadFile(fmt.Sprintf("/proc/%d/io", n.pid))
		_, rest, _ := strings.Cut(string(io), "wchar:")
		var bytes int
		if _, err := fmt.Sscan(rest, &bytes); err != nil {
			b.Fatal(err)
		}
		c = cost{c.cpu + processorTime(b, n.pid), c.written + bytes}
	}
	return c
}

// BenchmarkLeases measures what one of three voters costs at rest, with one process under each policy. The two clusters run side by side.
// An iteration is a second.
func BenchmarkLeases(b *testing.B) {
	clusters := map[string][]clusterNode{}
	for _, policy := range []string{"KEEP", "QUORUM"} {
		rules := filepath.Join(b.TempDir(), "rules.xml")
		text := `<root><application name="radar"><partition_policy>` + policy + `</partition_policy></application></root>`
		if err := os.WriteFile(rules, []byte(text), 0o600); err != nil {
			b.Fatal(err)
		}
		clusters[policy] = startCluster(b, 3, func(int) string { return "rules_files=" + rules + "\n[program:radar]\ncommand=cat\nautostart=false\n" })
		if err := clusters[policy][0].client.Call(b.Context(), "supvisors.start_process", nil, "CONFIG", "radar"); err != nil {
			b.Fatal(err)
		}
	}
	<-time.After(4 * time.Second) // until the start is over
	before := map[string]cost{}
	for policy, nodes := range clusters {
		before[policy] = costOf(b, nodes)
	}
	for b.Loop() {
		<-time.After(time.Second)
	}
	for policy, nodes := range clusters {
		c, each := costOf(b, nodes), b.Elapsed().Seconds()*float64(len(nodes))
		b.ReportMetric((c.cpu-before[policy].cpu).Seconds()*1000/each, policy+"-cpu-ms/s")
		b.ReportMetric(float64(c.written-before[policy].written)/each, policy+"-B/s")
	}
}
