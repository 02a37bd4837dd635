package supvisors_test

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api/apitest"
	"github.com/supvisors/supvisors/internal/api/supvisors"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// crowd is a Subscribers implementation that records the published messages.
type crowd struct {
	t *testing.T
	// wants lists the headers of the wanted messages. It is "" for all messages.
	wants string
	told  []message
}

type message struct {
	header string
	body   map[string]any
}

func (c *crowd) Wants(header string) bool { return c.wants == "" || strings.Contains(c.wants, header) }

func (c *crowd) Publish(header string, body []byte) {
	m := message{header: header}
	if err := json.Unmarshal(body, &m.body); err != nil {
		c.t.Errorf("%s %s: %v", header, body, err)
	}
	c.told = append(c.told, m)
}

// take returns some members of the messages with a header, and forgets all messages.
func (c *crowd) take(header string, members ...string) []string {
	all := []string{}
	for _, m := range c.told {
		if m.header == header {
			var values []string
			for _, name := range members {
				values = append(values, fmt.Sprint(m.body[name]))
			}
			all = append(all, strings.Join(values, " "))
		}
	}
	return all
}

func newFedCluster(t *testing.T) (*apitest.Cluster, *crowd) {
	f := apitest.NewCluster(t, apitest.Options(t), apitest.SamplePrograms)
	c := &crowd{t: t}
	f.Seen = supvisors.NewFeed(f, slog.New(slog.DiscardHandler), c).PublishChanges
	return f.Operate(), c
}

func same(t *testing.T, what string, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s: %q\nwant %q", what, got, want)
	}
}

func TestFeedOfStart(t *testing.T) {
	f, c := newFedCluster(t)
	c.told = nil
	f.Set("n2", "app:one", process.Starting, process.Running)
	same(t, "events", c.take("event", "nick_identifier", "group", "name", "state", "pid", "expected"),
		"n2 app one 10 0 true", "n2 app one 20 1000 true")
	same(t, "process", c.take("process", "process_name", "statename", "identifiers"), "one STARTING [n2.test:60002]",
		"one RUNNING [n2.test:60002]")
	same(t, "application", c.take("application", "application_name", "statename", "managed"), "app STARTING true",
		"app RUNNING true")
	same(t, "instance", c.take("instance", "nick_identifier", "loading"), "n2 10")
	same(t, "supvisors", c.take("supvisors"))
	var order []string
	for _, m := range c.told {
		order = append(order, m.header)
	}
	same(t, "order", order, "event", "process", "application", "instance", "event", "process", "application")
	wanted := []string{"disabled", "event_mtime", "expected", "extra_args", "group", "identifier", "name",
		"nick_identifier", "now", "now_monotonic", "pid",
		"spawnerr", "state"}
	if got := slices.Sorted(maps.Keys(c.told[0].body)); !slices.Equal(got, wanted) {
		t.Errorf("an event has %q", got)
	}
	c.told = nil
	f.Set("n2", "app:one", process.Stopping, process.Stopped)
	same(t, "events", c.take("event", "state", "pid"), "40 1000", "0 1000")
	same(t, "process", c.take("process", "statecode", "identifiers"), "40 [n2.test:60002]", "0 []")
	same(t, "application", c.take("application", "statecode"), "3", "0")
}

// The PID of a child that has exited appears in exactly one event.
func TestFeedOfEnds(t *testing.T) {
	f, c := newFedCluster(t)
	c.told = nil
	f.Set("n3", "plain", process.Starting, process.Backoff, process.Fatal)
	f.Set("n3", "plain", process.Starting, process.Running, process.Exited)
	same(t, "events", c.take("event", "state", "pid"), "10 0", "30 1000", "200 0", "10 0", "20 1000", "100 1000")
	info := f.Process("n3", "plain")
	info.Disabled = true
	c.told = nil
	f.Step("n3", cluster.LocalProcess{Info: *info})
	same(t, "events", c.take("event", "state", "pid", "disabled"), "100 0 true")
}

// A detail that no event shows does not repeat the last event, but another failed start does.
func TestFeedOfDetails(t *testing.T) {
	f, c := newFedCluster(t)
	f.Set("n3", "plain", process.Starting, process.Backoff, process.Fatal)
	info := f.Process("n3", "plain")
	report := func() {
		c.told = nil
		f.Step("n3", cluster.LocalProcess{Info: *info})
	}
	info.Job = true
	info.NextRun++
	report()
	same(t, "events", c.take("event", "state"))
	same(t, "process", c.take("process", "statename"))
	info.Start++
	report()
	same(t, "events", c.take("event", "state"), "200")
}

// Each state change on a node publishes the process and its application, even if the process stays RUNNING on
// another node.
func TestFeedOfSecondInstance(t *testing.T) {
	f, c := newFedCluster(t)
	f.Set("n2", "plain", process.Starting, process.Running)
	c.told = nil
	f.Set("n3", "plain", process.Starting, process.Running, process.Stopping, process.Stopped)
	same(t, "events", c.take("event", "nick_identifier", "state"), "n3 10", "n3 20", "n3 40", "n3 0")
	both, item := "RUNNING [n2.test:60002 n3.test:60003]", "RUNNING [n2.test:60002]"
	same(t, "process", c.take("process", "statename", "identifiers"), both, both, both, item)
	same(t, "application", c.take("application", "application_name", "statename"),
		slices.Repeat([]string{"plain RUNNING"}, 4)...)
}

// A removed process is published as DELETED. Disabling a process publishes no process status.
func TestFeedOfConfiguration(t *testing.T) {
	f, c := newFedCluster(t)
	info := f.Process("n2", "app:three")
	c.told = nil
	info.Disabled = true
	f.Step("n2", cluster.LocalProcess{Info: *info})
	same(t, "event", c.take("event", "name", "disabled"), "three true")
	same(t, "process", c.take("process"))

	c.told = nil
	for _, nick := range []string{"n1", "n2", "n3"} {
		f.Step(nick, cluster.LocalRemoved{Namespec: process.ParseNamespec("app:three")})
	}
	same(t, "event", c.take("event", "nick_identifier", "name", "state"), "n1 three -1", "n2 three -1", "n3 three -1")
	same(t, "process", c.take("process", "process_name", "statecode", "statename"), "three -1 DELETED")
}

// The cluster state includes the starts and stops in progress on other nodes. An unchanged state is not
// published again.
func TestFeedOfState(t *testing.T) {
	f, c := newFedCluster(t)
	c.told = nil
	if _, err := f.Ask(t.Context(), cluster.StartApplication{Name: "app", Wait: true}); err != nil {
		t.Fatal(err)
	}
	same(t, "supvisors", c.take("supvisors", "fsm_statename", "starting_jobs"), "OPERATION [n1.test:60001]",
		"OPERATION []")
	c.told = nil
	f.Tick()
	same(t, "supvisors", c.take("supvisors"))
	same(t, "instance", c.take("instance", "nick_identifier", "statename"), "n1 RUNNING", "n2 RUNNING", "n3 RUNNING")
}

// A start that no node can accept is published as in Supvisors, and each process message is followed by an
// application message.
func TestFeedOfNoResource(t *testing.T) {
	f, c := newFedCluster(t)
	for range 2 {
		c.told = nil
		if _, err := f.Ask(t.Context(), cluster.StartProcesses{Strategy: rules.Local, Namespec: "only2"}); err == nil {
			t.Error("only2 was started")
		}
		same(t, "events", c.take("event", "identifier", "name", "state", "spawnerr", "pid", "expected"),
			" only2 200 No resource available 0 false")
		same(t, "process", c.take("process", "process_name", "statename"), "only2 FATAL")
		same(t, "application", c.take("application", "application_name", "statename"), "only2 STOPPED")
		f.Tick()
	}
}

func TestFeedOfRepeatedSpawnError(t *testing.T) {
	f, c := newFedCluster(t)
	for range 2 {
		f.Tick()
		c.told = nil
		f.Set("n3", "plain", process.Fatal)
		same(t, "events", c.take("event", "name", "state"), "plain 200")
		same(t, "process", c.take("process", "process_name", "statename"), "plain FATAL")
		same(t, "application", c.take("application", "application_name"), "plain")
	}
}

// A message that no subscriber wants is not published.
func TestFeedForFewEars(t *testing.T) {
	f, c := newFedCluster(t)
	c.told, c.wants = nil, "process"
	f.Set("n2", "app:one", process.Starting, process.Running)
	for _, m := range c.told {
		if m.header != "process" {
			t.Errorf("told of %s", m.header)
		}
	}
	if len(c.told) != 2 {
		t.Errorf("%d messages", len(c.told))
	}
}

// The first messages show the cluster going from startup to the OPERATION state.
func TestFeedOfBeginning(t *testing.T) {
	_, c := newFedCluster(t)
	states := slices.Compact(c.take("supvisors", "fsm_statename"))
	// The DISTRIBUTION state is skipped, because there is nothing to start.
	same(t, "states", states, "SYNCHRONIZATION", "ELECTION", "OPERATION")
	// No process has changed, so there are no events.
	same(t, "events", c.take("event"))
}
