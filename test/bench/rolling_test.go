package bench

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/porttest"
)

// rolls is how often the web server is restarted, and visitors how many ask it meanwhile without pause.
const rolls, visitors = 100, 40

// BenchmarkRolling restarts the web server of examples/rolling again and again under load. Nobody may be refused, nor be cut off.
//
//	make build && go test -run '^$' -bench Rolling -benchtime 1x ./test/bench
func BenchmarkRolling(b *testing.B) {
	ports := porttest.Free(b, 2)
	text, err := os.ReadFile("../../examples/rolling/etc/supervisord.conf")
	if err != nil {
		b.Fatal(err)
	}
	bin, err := filepath.Abs("../../bin")
	if err != nil {
		b.Fatal(err)
	}
	h := newHost(b, builtDaemon)
	changed := strings.NewReplacer("61711", ports[0], "61712", ports[1], "%(here)s/../../../bin", bin, "%(here)s/../run", h.Dir).Replace(string(text))
	defer startSilently(h, changed).Stop()
	running(b, "http://127.0.0.1:"+ports[0], 2)

	restart := fmt.Sprintf("for i in $(seq %d); do %s/supervisorctl -c %s restart --rolling all; done", rolls, bin, h.Path("conf"))
	for b.Loop() {
		out, err := exec.Command(bin+"/plant", "visit", "http://127.0.0.1:"+ports[1]+"/", fmt.Sprint(visitors), "sh", "-ec", restart).CombinedOutput()
		result := regexp.MustCompile(`\n(\d+) refused, (\d+) reset, (\d+) failed\n(\d+) answered, after (\S+) at most\n$`).FindStringSubmatch(string(out))
		if started := strings.Count(string(out), ": started\n"); err != nil || result == nil || started != 2*rolls {
			b.Fatalf("%d starts, %v\n%s", started, err, out)
		}
		longest, err := time.ParseDuration(result[5])
		if err != nil {
			b.Fatal(err)
		}
		b.Logf("%s refused, %s reset, %s failed, %s answered", result[1], result[2], result[3], result[4])
		b.ReportMetric(longest.Seconds()*1000, "longest-ms")
	}
}
