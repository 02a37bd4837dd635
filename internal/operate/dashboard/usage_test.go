package dashboard

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history/usage"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
)

// newUsage returns a Recorder that has no file yet.
func newUsage(t *testing.T) *usage.Recorder {
	return usage.New(usage.Config{
		Path:    filepath.Join(t.TempDir(), "usage.jsonl"),
		Claim:   func() error { return nil },
		Logger:  slog.New(slog.DiscardHandler),
		Measure: func() (map[string]stats.Usage, error) { return nil, nil },
	})
}

func total(seconds []float64) (sum float64) {
	for _, s := range seconds {
		sum += s
	}
	return sum
}

// A program counts as down from its failure until it runs again on any node.
func TestUsage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, "", "shop:db", "loose")
		ask := func(query string) (status int, u Usage, text string) {
			w := httptest.NewRecorder()
			l.ServeHTTP(w, httptest.NewRequest("GET", "/ui/api/usage?"+query, nil))
			text = w.Body.String()
			if err := json.Unmarshal(w.Body.Bytes(), &u); err != nil {
				t.Fatalf("%s: %v", text, err)
			}
			return w.Code, u, text
		}
		const hour = "process=shop:db,loose&seconds=3600"
		if status, _, text := ask(hour); status != 404 || !strings.Contains(text, "history=false") {
			t.Errorf("without a history: %d %s", status, text)
		}
		l.cfg.Usage = newUsage(t)
		for _, step := range []struct {
			state process.State
			lasts time.Duration
		}{
			{process.Running, 90 * time.Second},
			{process.Backoff, 5 * time.Second},
			{process.Running, 25 * time.Second},
			{process.Fatal, 10 * time.Second},
		} {
			l.cfg.Usage.SetState(process.Info{Group: "shop", Name: "db", State: step.state})
			time.Sleep(step.lasts)
		}
		l.process("n2", "shop:db", process.Starting, process.Running)
		time.Sleep(time.Minute)
		status, u, text := ask(hour)
		db := u.Programs["shop:db"]
		if status != 200 || len(u.Programs) != 1 || u.Step != 60 || len(u.Known) != 60 || u.Cores != 1 ||
			total(u.Known) != 190 || total(db.Up) != 115 || total(db.Missed) != 15 {
			t.Errorf("%d %s", status, text)
		}
		if _, u, _ := ask("process=shop:db&seconds=99999999999"); len(u.Known) != 7*144 {
			t.Errorf("of all time there are %d steps", len(u.Known))
		}
		for query, want := range map[string]string{
			"process=loose":                    `seconds: "" is not`,
			"process=loose&seconds=-1":         `seconds: "-1" is not`,
			"process=loose&seconds=60&node=n9": "no node n9",
			"seconds=60&process=" + strings.Repeat("a,", maxCompared) + "a": fmt.Sprint("no more than ", maxCompared),
		} {
			if status, _, text := ask(query); status/100 != 4 ||
				!strings.Contains(text, strings.ReplaceAll(want, `"`, `\"`)) {
				t.Errorf("%s: %d %s", query, status, text)
			}
		}
	})
}

// The name of an app or a program finds the usage of processes that no longer exist, as far as the user may see them.
func TestUsageOfFormerReplicas(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, "", "loose")
		l.cfg.Usage = newUsage(t)
		for _, name := range []string{"web_0", "web_1", "web_admin_0"} {
			l.cfg.Usage.SetState(process.Info{Group: "shop", Name: name, State: process.Backoff})
		}
		time.Sleep(time.Minute)
		for _, c := range []struct{ name, programs, want string }{
			{name: "shop", want: "shop:web_0 shop:web_1 shop:web_admin_0"},
			{name: "shop:*", want: "shop:web_0 shop:web_1 shop:web_admin_0"},
			{name: "shop:web", want: "shop:web_0 shop:web_1"},
			{name: "shop:web_1", want: "shop:web_1"},
			{name: "shop", programs: "shop:*,!shop:web_admin*", want: "shop:web_0 shop:web_1"},
		} {
			w := httptest.NewRecorder()
			ctx := caller.With(t.Context(), caller.Caller{Programs: c.programs})
			l.ServeHTTP(w, httptest.NewRequestWithContext(ctx, "GET", "/ui/api/usage?seconds=3600&process="+c.name, nil))
			var u Usage
			err := json.Unmarshal(w.Body.Bytes(), &u)
			if got := strings.Join(slices.Sorted(maps.Keys(u.Programs)), " "); err != nil || got != c.want {
				t.Errorf("%+v: got %q, %v", c, got, err)
			}
		}
	})
}

// The usage history of a node can be read through any other node.
func TestUsageElsewhere(t *testing.T) {
	desks := newNodes(t, "[program:one]\ncommand=PLAY idle\nautostart=false\n")
	desks[1].cfg.Usage.SetState(process.Info{Group: "one", Name: "one", State: process.Running})
	supervisortest.Until(t, "some time has passed there", func() bool {
		var here, there Usage
		desks[0].get("/ui/api/usage?process=one&seconds=3600", &here)
		desks[0].get("/ui/api/usage?process=one&seconds=3600&node=n2", &there)
		return len(here.Programs) == 0 && slices.Max(append(there.Programs["one"].Up, 0)) > 0
	})
}
