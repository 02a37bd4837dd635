package bench

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// BenchmarkLeases measures what one of three voters costs at rest, with one process under each policy. An iteration is a second.
func BenchmarkLeases(b *testing.B) {
	for _, policy := range []string{"KEEP", "QUORUM"} {
		b.Run(policy, func(b *testing.B) {
			rules := filepath.Join(b.TempDir(), "rules.xml")
			text := `<root><application name="radar"><partition_policy>` + policy + `</partition_policy></application></root>`
			if err := os.WriteFile(rules, []byte(text), 0o600); err != nil {
				b.Fatal(err)
			}
			nodes := startCluster(b, 3, func(int) string { return "rules_files=" + rules + "\n[program:radar]\ncommand=cat\nautostart=false\n" })
			if err := nodes[0].client.Call(b.Context(), "supvisors.start_process", nil, "CONFIG", "radar"); err != nil {
				b.Fatal(err)
			}
			used := func() (cpu time.Duration, written int) {
				for _, n := range nodes {
					io, _ := os.ReadFile(fmt.Sprintf("/proc/%d/io", n.pid))
					_, rest, _ := strings.Cut(string(io), "wchar:")
					var bytes int
					if _, err := fmt.Sscan(rest, &bytes); err != nil {
						b.Fatal(err)
					}
					cpu, written = cpu+processorTime(b, n.pid), written+bytes
				}
				return cpu, written
			}
			<-time.After(3 * time.Second) // until the start is over
			cpuBefore, writtenBefore := used()
			for b.Loop() {
				<-time.After(time.Second)
			}
			cpu, written := used()
			each := b.Elapsed().Seconds() * float64(len(nodes))
			b.ReportMetric((cpu-cpuBefore).Seconds()*1000/each, "cpu-ms/s")
			b.ReportMetric(float64(written-writtenBefore)/each, "written-B/s")
		})
	}
}
