package usage

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
	"github.com/supvisors/supvisors/internal/testutil/slowtest"
)

// node simulates a daemon whose programs have the usage that the test specifies.
type node struct {
	*Recorder
	t    *testing.T
	log  bytes.Buffer
	work map[string]float64 // work is the number of cores that each program uses.
	stop func()
}

const memory = 100 << 20 // Every simulated program uses this many bytes.

// start starts a simulated daemon with its state in dir. It must run in a synctest bubble.
func start(t *testing.T, dir string) *node {
	n := &node{t: t, work: map[string]float64{}}
	n.Recorder = New(Config{
		Path:        filepath.Join(dir, "usage.jsonl"),
		Claim:       func() error { return os.MkdirAll(dir, 0o700) },
		Measure:     n.measured,
		MeasureHost: measureHost,
		Logger:      slog.New(slog.NewTextHandler(&n.log, nil)),
	})
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		n.Run(ctx)
	}()
	n.stop = func() { cancel(); <-ended }
	return n
}

func measureHost() (stats.HostUsage, error) {
	return stats.HostUsage{CPU: 37.5, Memory: 60, Disks: map[string]float64{"/": 80, "/var/my data": 0}}, nil
}

func (n *node) measured() (map[string]stats.Usage, error) {
	uses := map[string]stats.Usage{}
	for name, load := range n.work {
		uses[name] = stats.Usage{CPU: load * 100, Memory: memory}
	}
	return uses, nil
}

// advance lets time pass and sends the tick events that a process manager would.
func (n *node) advance(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		next := time.Now().Truncate(time.Minute).Add(time.Minute)
		if next.After(end) {
			time.Sleep(time.Until(end))
			return
		}
		time.Sleep(time.Until(next))
		n.HandleEvent(event.Tick{Period: event.Every60, When: next})
		synctest.Wait()
	}
}

func (n *node) ends() {
	n.t.Helper()
	n.stop()
	if err := n.Close(); err != nil {
		n.t.Error(err)
	}
}

func (n *node) is(name string, state process.State) {
	ns := process.ParseNamespec(name)
	n.HandleEvent(event.StateChanged{Change: process.Change{Info: process.Info{
		Group:    ns.Group,
		Name:     ns.Process,
		State:    state,
		Expected: state != process.Exited,
	}}})
}

func (n *node) read(during time.Duration, names ...string) History {
	n.t.Helper()
	h, err := n.Read(n.t.Context(), names, during)
	if err != nil {
		n.t.Fatal(err)
	}
	return h
}

func sum(seconds []float64) (total float64) {
	for _, s := range seconds {
		total += s
	}
	return math.Round(total*1000) / 1000
}

// TestExpected checks that the time between a job's runs is never downtime, and that the time of an unhealthy
// program is.
func TestExpected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := start(t, t.TempDir())
		defer n.ends()
		becomes := func(name string, state process.State, change func(*process.Info)) {
			i := process.Info{Group: name, Name: name, State: state}
			if change != nil {
				change(&i)
			}
			n.HandleEvent(event.StateChanged{Change: process.Change{Info: i}})
			time.Sleep(10 * time.Second)
		}
		planned := func(i *process.Info) { i.NextRun = time.Now().Add(time.Hour) }
		becomes("job", process.Running, planned)
		becomes("job", process.Exited, planned)
		becomes("job", process.Fatal, planned)
		becomes("job", process.Backoff, planned)
		becomes("job", process.Running, planned)
		becomes("web", process.Running, nil)
		sick := process.Info{
			Group:     "web",
			Name:      "web",
			State:     process.Running,
			Unhealthy: process.Unhealthy{Reason: "no answer"},
		}
		n.HandleEvent(event.HealthChanged{Info: sick})
		time.Sleep(10 * time.Second)
		sick.Unhealthy = process.Unhealthy{}
		n.HandleEvent(event.HealthChanged{Info: sick})
		time.Sleep(10 * time.Second)
		h := n.read(time.Hour, "job", "web")
		for name, want := range map[string][2]float64{"job": {50, 10}, "web": {20, 10}} {
			if s := h.Programs[name]; sum(s.Up) != want[0] || sum(s.Missed) != want[1] {
				t.Errorf("%s was up for %v s and missed for %v s, want %v", name, sum(s.Up), sum(s.Missed), want)
			}
		}
	})
}

// TestAvailability checks that uptime and downtime are exact to the millisecond at every resolution.
func TestAvailability(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(123456 * time.Millisecond)
		n := start(t, t.TempDir())
		for _, step := range []struct {
			state process.State
			lasts time.Duration
		}{
			{process.Starting, time.Second}, // A requested start is not downtime.
			{process.Running, 25*time.Minute + 340*time.Millisecond},
			{process.Exited, 7 * time.Millisecond}, // The process exits unexpectedly.
			{process.Starting, 2 * time.Second},
			{process.Backoff, 3 * time.Second},
			{process.Starting, 1993 * time.Millisecond},
			{process.Running, time.Hour},
			{process.Stopping, 5 * time.Second},
			{process.Stopped, 10 * time.Minute},
			{process.Starting, time.Second},
			{process.Fatal, time.Minute},
		} {
			n.is("shop:web", step.state)
			n.advance(step.lasts)
		}
		n.is("loose", process.Stopped)
		for _, during := range []time.Duration{6 * time.Hour, 24 * time.Hour, 7 * 24 * time.Hour} {
			h := n.read(during, "shop:web", "loose", "other")
			web := h.Programs["shop:web"]
			if up, missed := sum(web.Up), sum(web.Missed); up != 5100.34 || missed != 67 || len(h.Programs) != 1 {
				t.Errorf("%v: up for %v s, missed for %v s, %d programs", during, up, missed, len(h.Programs))
			}
			steps, now := int(during.Seconds()/h.Step), float64(time.Now().Unix())
			if begin := h.From + h.Step*float64(steps-1); len(h.Known) != steps || len(web.Up) != steps ||
				begin > now || begin+h.Step <= now {
				t.Errorf("%v: %d steps of %v s from %v", during, len(web.Up), h.Step, h.From)
			}
		}
		// After the group is removed, its processes accumulate no more downtime.
		n.HandleEvent(event.GroupRemoved{Group: "shop"})
		n.advance(time.Hour)
		if missed := sum(n.read(24*time.Hour, "shop:web").Programs["shop:web"].Missed); missed != 67 {
			t.Errorf("after its group was removed, it is missed for %v s", missed)
		}
		n.ends()
	})
}

// TestRestart checks that measurements survive a restart at every resolution and are merged with those of the
// next daemon.
func TestRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "state")
		n := start(t, dir)
		n.work["web"] = 0.125
		n.is("web", process.Running)
		n.advance(3*time.Hour + 5*time.Minute + time.Second)
		n.ends()
		time.Sleep(30 * time.Second)
		n = start(t, dir)
		n.work["web"] = 1.5
		n.is("web", process.Running)
		n.advance(4 * time.Minute)
		for _, during := range []time.Duration{6 * time.Hour, 24 * time.Hour} {
			h := n.read(during, "web")
			web := h.Programs["web"]
			if up, known := sum(web.Up), sum(h.Known); up != 3*3600+9*60+1 || known != up {
				t.Errorf("%v: the daemon was there for %v s, the program up for %v s", during, known, up)
			}
			first := slices.IndexFunc(web.CPU, func(v float64) bool { return v >= 0 })
			if web.CPU[first] != 12.5 || web.Memory[first] != 100 {
				t.Errorf("%v: at first %v %%, %v MB", during, web.CPU[first], web.Memory[first])
			}
			if most := slices.Max(web.CPU); during == 6*time.Hour && most != 150 ||
				during > 6*time.Hour && (most <= 12.5 || most >= 150) {
				t.Errorf("%v: at most %v %%", during, most)
			}
		}
		n.ends()
	})
}

var update = flag.Bool("update", false, "write the sample of the format anew; one that was released must not change")

// TestFormat opens files written by earlier releases. Their data starts on 1 January 2000, as the synctest
// clock does.
func TestFormat(t *testing.T) {
	const sample = "testdata/usage.jsonl"
	if *update {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			n := start(t, dir)
			n.work["shop:web"], n.work["mail"] = 0.5, 0.0123
			n.is("shop:web", process.Running)
			n.is("mail", process.Running)
			n.advance(100 * time.Minute)
			n.is("mail", process.Fatal)
			n.advance(20*time.Minute + 1500*time.Millisecond)
			n.ends()
			data, err := os.ReadFile(filepath.Join(dir, "usage.jsonl"))
			if err == nil {
				err = os.WriteFile(sample, data, 0o644)
			}
			if err != nil {
				t.Fatal(err)
			}
		})
	}
	// The file usage.db was written by commit acf45e1.
	for _, name := range []string{"usage.jsonl", "usage.db"} {
		t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { opens(t, name) }) })
	}
}

// opens starts a daemon on the named file from testdata and checks the data.
func opens(t *testing.T, name string) {
	data, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	time.Sleep(3 * time.Hour)
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, name), data, 0o600); err != nil {
		t.Fatal(err)
	}
	n := start(t, dir)
	for _, during := range []time.Duration{6 * time.Hour, 24 * time.Hour} {
		h := n.read(during, "shop:web", "mail")
		web, mail := h.Programs["shop:web"], h.Programs["mail"]
		if sum(h.Known) != 7201.5 || sum(web.Up) != 7201.5 || sum(mail.Up) != 6000 || sum(mail.Missed) != 1201.5 ||
			slices.Max(web.CPU) != 50 || slices.Max(mail.CPU) != 1.23 ||
			slices.Max(mail.Memory) != 100 {
			t.Errorf("%v: known for %v s, shop:web up for %v s, mail for %v s and missed for %v s, %v %% and %v %%",
				during, sum(h.Known), sum(web.Up), sum(mail.Up),
				sum(mail.Missed), slices.Max(web.CPU), slices.Max(mail.CPU))
		}
	}
	n.ends()
}

var lived = flag.String("past", "", "what a daemon lives through up to now, in JSON, for the tests of the pages")

// TestPast generates the usage file that an earlier run of a daemon would have left.
func TestPast(t *testing.T) {
	if *lived == "" {
		t.Skip("for make test-system ONLY=browser")
	}
	var told struct {
		Dir    string
		Phases []struct {
			Seconds int
			// Load is the CPU use of each running program, in cores.
			Load   map[string]float64
			States map[string]string
		}
	}
	if err := json.Unmarshal([]byte(*lived), &told); err != nil {
		t.Fatal(err)
	}
	begin := time.Now()
	for _, p := range told.Phases {
		begin = begin.Add(-time.Duration(p.Seconds) * time.Second)
	}
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(begin))
		n := start(t, told.Dir)
		for _, p := range told.Phases {
			n.work = p.Load
			for name, text := range p.States {
				state, err := process.ParseState(text)
				if err != nil {
					t.Fatal(err)
				}
				n.is(name, state)
			}
			n.advance(time.Duration(p.Seconds) * time.Second)
		}
		n.ends()
	})
}

// TestPlace checks that a short-lived daemon creates no file, and that a daemon without a usable directory
// keeps its data in memory.
func TestPlace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "state")
		n := start(t, dir)
		n.is("web", process.Running)
		n.advance(50 * time.Second)
		if up := sum(n.read(time.Hour, "web").Programs["web"].Up); up != 50 {
			t.Errorf("up for %v s", up)
		}
		n.stop()
		if err := n.Close(); err != nil {
			t.Error(err)
		}
		if _, err := os.Stat(dir); !os.IsNotExist(err) {
			t.Errorf("it has left %s: %v", dir, err)
		}
		n = start(t, "/dev/null/state") // Not even root can create this folder.
		n.is("web", process.Running)
		n.advance(130 * time.Minute)
		if up := sum(n.read(24*time.Hour, "web").Programs["web"].Up); up != 130*60 {
			t.Errorf("without a place: up for %v s", up)
		}
		n.ends()
	})
}

// TestSize records two weeks of constantly changing usage and checks the size of the file.
func TestSize(t *testing.T) {
	slowtest.SkipIfShort(t)
	const programs, most = 20, 1 << 20
	chance := rand.New(rand.NewPCG(1, 2))
	file := filepath.Join(t.TempDir(), "usage.jsonl")
	s := &store{cfg: Config{Path: file, Claim: func() error { return nil }, Logger: slog.New(slog.DiscardHandler)}}
	for part, week := int64(0), int64(7*24*60/periodSteps); part < 2*week; part += 6 {
		recent := map[int64]periodData{}
		for at := part; at < part+6; at++ {
			recent[at] = periodData{}
			for i := range programs {
				var steps [periodSteps]slot
				for j := range steps {
					steps[j] = slot{cpu: chance.Uint32N(10_000), memory: chance.Uint32N(1 << 20), up: minute}
				}
				recent[at][fmt.Sprint("shop:web_", i)] = &steps
			}
		}
		if err := s.write(recent, time.Unix((part+6)*periodSteps*60, 0)); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.close(); err != nil {
		t.Error(err)
	}
	info, err := os.Stat(file)
	if err != nil || info.Size() > most {
		t.Fatalf("%v, %v", info, err)
	}
	t.Logf("%d programs take %d bytes", programs, info.Size())
}

// TestDamage checks that a damaged file is preserved next to a new one, whether the damage is found at startup
// or later.
func TestDamage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		file := filepath.Join(dir, "usage.jsonl")
		harm := func() {
			if err := os.WriteFile(file, bytes.Repeat([]byte("nonsense"), 5000), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		harm()
		n := start(t, dir)
		n.is("web", process.Running)
		n.advance(time.Hour)
		if up := sum(n.read(6*time.Hour, "web").Programs["web"].Up); up != 3600 {
			t.Errorf("up for %v s", up)
		}
		n.ends()
		if kept, _ := filepath.Glob(file + ".damaged-*"); len(kept) != 1 ||
			bytes.Count(n.log.Bytes(), []byte("level=WARN")) != 1 {
			t.Errorf("%q, %s", kept, &n.log)
		}
	})
}

// TestClock covers a clock that is wrong at startup, as on a host without a real-time clock, and one that is
// temporarily far ahead.
func TestClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &store{cfg: Config{
			Path:   filepath.Join(t.TempDir(), "usage.jsonl"),
			Claim:  func() error { return nil },
			Logger: slog.New(slog.DiscardHandler),
		}}
		write := func(from time.Time, periods int64) {
			t.Helper()
			recent, first := map[int64]periodData{}, from.Unix()/60/periodSteps
			for i := range periods {
				recent[first+i] = periodData{"web": {{up: 1}}}
			}
			if err := s.write(recent, from.Add(time.Duration(periods-1)*periodSteps*time.Minute)); err != nil {
				t.Fatal(err)
			}
		}
		week := func() (n int) {
			now := time.Now().Unix() / 60 / periodSteps
			steps := s.read(1, now-7*144+1, now, selectSeries([]string{"web"}), nil)
			for _, step := range steps["web"] {
				n += int(step.up)
			}
			return n
		}
		write(time.Now().Add(-8*24*time.Hour), 8*144+1)
		write(time.Unix(0, 0), 6)
		if n := week(); n != 7*144 {
			t.Errorf("after a start in 1970: %d steps", n)
		}
		write(time.Now().AddDate(70, 0, 0), 6)
		write(time.Now(), 1)
		if n := week(); n < 7*144-slots {
			t.Errorf("after an hour in another century: %d steps", n)
		}
		for year := range 200 {
			write(time.Now().AddDate(200-year, 0, 0), 1)
		}
		if all := len(s.readEncoded(func(blockID) bool { return false })); all > 100 {
			t.Errorf("%d blocks", all)
		}
		if err := s.close(); err != nil {
			t.Error(err)
		}
	})
}

func TestBlocks(t *testing.T) {
	b := block{}
	for i, name := range []string{"", "shop:web", "a b\n\"c\""} {
		for j := range slots {
			b.stepsFor(name)[j] = slot{
				cpu:    uint32(i * j * 99999),
				memory: math.MaxUint32 - uint32(j*i),
				up:     uint32(j),
				missed: uint32(1000 - j),
			}
		}
	}
	data, err := b.encode()
	if err != nil {
		t.Fatal(err)
	}
	all, err := decode(data, func(string) bool { return true })
	if err != nil || !maps.EqualFunc(all, b, func(x, y *[slots]slot) bool { return *x == *y }) {
		t.Fatalf("%v, %v", all, err)
	}
	if one, err := decode(data, func(name string) bool { return name == "shop:web" }); err != nil || len(one) != 1 ||
		*one["shop:web"] != *b["shop:web"] {
		t.Errorf("%v, %v", one, err)
	}
	for _, data := range []string{"", "x", "\x00\x01\x02"} {
		if b, err := decode([]byte(data), func(string) bool { return true }); err == nil {
			t.Errorf("%q is read as %v", data, b)
		}
	}
}
