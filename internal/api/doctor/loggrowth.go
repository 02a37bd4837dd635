package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

const (
	// logGrowthPeriod is the least time over which the growth of logs is compared.
	logGrowthPeriod = 5 * time.Minute
	// minLogGrowth is the number of bytes below which a log does not explain a lack of space.
	minLogGrowth = 256 << 10
)

// LogGrowth finds the logs that fill a disk. The zero value is ready to use. It is not safe for concurrent use.
type LogGrowth struct {
	// older and newer are samples of the bytes that were sent to each log, by path. Growth counts from older.
	older, newer map[string]uint64
	sampled      time.Time
}

// NameFastest adds the fastest growing log of its file system to each problem that [Disks] has found.
func (g *LogGrowth) NameFastest(disks []Problem, all []supervisor.Counted, now time.Time) {
	written, writers := map[string]uint64{}, map[string]process.Namespec{}
	for i := range all {
		p := &all[i]
		for stream, path := range []string{child.Stdout: p.Info.StdoutLog, child.Stderr: p.Info.StderrLog} {
			if bytes := p.Counts.Logs[stream].Bytes; path != "" && bytes > 0 {
				written[path] += bytes
				writers[path] = p.Info.Namespec()
			}
		}
	}
	if len(disks) == 0 { // The samples stay during a problem, so that a flood is still named after its end.
		if now.Sub(g.sampled) >= logGrowthPeriod {
			g.older, g.newer, g.sampled = g.newer, written, now
		}
		return
	}
	isNamed := make([]bool, len(disks))
	for _, path := range g.rankLogs(written) {
		q := querySpace(path, statSpace)
		if awaitQueries([]*spaceQuery{q}) == 0 {
			return
		}
		i := slices.IndexFunc(disks, func(p Problem) bool { return p.Instance == q.instance() })
		if i >= 0 && !isNamed[i] {
			isNamed[i] = true
			disks[i].Problem += fmt.Sprintf("; its fastest growing log is %s of %s", secret.RedactIndented(path), writers[path])
		}
	}
}

// rankLogs returns the paths of the logs that have grown notably, the fastest first.
func (g *LogGrowth) rankLogs(written map[string]uint64) []string {
	growth := map[string]uint64{}
	for path, bytes := range written {
		if bytes >= g.older[path] { // A process that was replaced counts from zero.
			bytes -= g.older[path]
		}
		if bytes >= minLogGrowth {
			growth[path] = bytes
		}
	}
	return slices.SortedFunc(maps.Keys(growth), func(a, b string) int {
		return cmp.Or(cmp.Compare(growth[b], growth[a]), cmp.Compare(a, b))
	})
}
