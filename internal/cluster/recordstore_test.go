package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// newRestoringConfig returns the configuration of n1, which has restore_state and a stored stop of shop:web.
func newRestoringConfig(t *testing.T) Config {
	t.Helper()
	set, problems := rules.Parse("rules.xml", []byte(`<root><application name="shop"><programs>
		<program name="restore"><start_sequence>1</start_sequence><wait_exit>true</wait_exit></program>
		</programs></application></root>`))
	if len(problems) > 0 {
		t.Fatal(problems)
	}
	cfg := Config{
		Self:          "n1:1",
		Instances:     []Identity{{Identifier: "n1:1", Nick: "n1"}, {Identifier: "n2:1", Nick: "n2"}},
		Rules:         set,
		RestoresState: true,
		Records: StoredRecords{
			Records: []Record{{Name: process.ParseNamespec("shop:web"), Intent: IntentStop, Clock: 5, Node: "n2:1"}},
			Peers:   []string{"n2:1", "n3:1"},
		},
	}
	for _, name := range []string{"shop:restore", "shop:tool", "shop:web", "plain:web"} {
		ns := process.ParseNamespec(name)
		cfg.Processes = append(cfg.Processes, ProcessInfo{Group: ns.Group, Name: ns.Process, Program: ns.Process})
	}
	return cfg
}

// stepAndListSaved applies an event, and describes the records of the SaveRecords effect that follows.
func stepAndListSaved(c *Core, ev Event) (saved []string, isSaved bool) {
	for _, e := range c.Step(c.now, ev) {
		if save, ok := e.(SaveRecords); ok {
			isSaved = true
			saved = nil
			for _, r := range matching(save.Stored.Records, func(r Record) bool { return r.Name.Process != "" }) {
				saved = append(saved, string(r.Intent)+" "+r.Name.String()+r.Args)
			}
		}
	}
	return saved, isSaved
}

func TestLoadRecords(t *testing.T) {
	tests := []struct {
		name   string
		change func(*Config)
		want   []string
	}{
		{name: "the same cluster", change: func(*Config) {}, want: []string{"stop shop:web"}},
		{name: "another cluster", change: func(cfg *Config) { cfg.Records.Peers = []string{"other:1"} }},
		{
			name:   "a deferred start",
			change: func(cfg *Config) { cfg.Records.Records[0].Intent = IntentDeferred },
			want:   []string{"run shop:web"},
		},
		{
			name: "the local starts that release 0.5 has stored",
			change: func(cfg *Config) {
				cfg.LocalStarts = map[process.Namespec]string{}
				for _, info := range cfg.Processes {
					cfg.LocalStarts[info.Namespec()] = " -v"
				}
			},
			want: []string{"run shop:tool -v", "stop shop:web"},
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			cfg := newRestoringConfig(t)
			tt.change(&cfg)
			got, isSaved := stepAndListSaved(New(time.Unix(1, 0), cfg), LocalTick{Tick: Tick{Counter: 1}})
			if !isSaved || !slices.Equal(got, tt.want) {
				t.Errorf("got the records %q (saved: %t), want %q", got, isSaved, tt.want)
			}
		})
	}
}

func TestLeavingClearsStoredRecords(t *testing.T) {
	c := New(time.Unix(1, 0), newRestoringConfig(t))
	c.Step(c.now, LocalTick{Tick: Tick{Counter: 1}})
	if got, isSaved := stepAndListSaved(c, LocalAvailability{Availability: Withdrawn}); !isSaved || len(got) > 0 {
		t.Errorf("got the records %q (saved: %t), want an empty file", got, isSaved)
	}
}
