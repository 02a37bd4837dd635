package node_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/rpc"
)

// stopResults says where a program runs after a command on its host n1, and then an event. "other" is n2 or n3, and
// "-" is nowhere. A job counts as running where it is started on schedule. stopEvents explains the columns.
const stopResults = `
kind           command     nothing   powerCut  reboot    shutdown  rebootAll readd     update
plain          none        n1        n1        n1        -         n1        n1        n1
plain          stop-NAME   -         n1        n1        -         n1        n1        n1
plain          stop-G:*    -         n1        n1        -         n1        n1        n1
plain          stop-all    -         n1        n1        -         n1        n1        n1

plainJob       none        n1        n1        n1        -         n1        n1        n1
plainJob       stop-NAME   -         -         -         -         -         n1        n1
plainJob       stop-G:*    -         -         -         -         -         n1        n1
plainJob       stop-all    -         n1        n1        -         n1        n1        n1

ruled          none        n1        other     other     other     n1        n1        n1
ruled          stop-NAME   -         -         -         -         n1        -         -
ruled          stop-G:*    -         -         -         -         n1        -         n1
ruled          stop-all    -         other     other     other     n1        -         -

replica        none        n1        other     other     other     n1        n1        n1
replica        stop-NAME   -         -         -         -         -         -         -
replica        stop-G:*    -         -         -         -         -         -         -
replica        stop-all    -         other     other     other     n1        -         n1

replicatedJob  none        n1+n2+n3  n1+n2+n3  n1+n2+n3  n2+n3     n1+n2+n3  n1+n2+n3  n1+n2+n3
replicatedJob  stop-NAME   -         -         -         -         -         -         -
replicatedJob  stop-G:*    -         -         -         -         -         -         -
replicatedJob  stop-all    n2+n3     n1+n2+n3  n1+n2+n3  n2+n3     n1+n2+n3  n2+n3     n1+n2+n3
`

// restoredStopResults is like stopResults, with restore_state=true.
const restoredStopResults = `
kind           command     powerCut  reboot    shutdown  rebootAll
plain          stop-NAME   -         -         -         -
plain          stop-all    -         -         -         -
plainJob       stop-NAME   -         -         -         -
plainJob       stop-all    -         -         -         -
ruled          stop-NAME   -         -         -         -
ruled          stop-all    -         -         -         -
replica        stop-NAME   -         -         -         -
replica        stop-all    -         -         -         -
replicatedJob  stop-NAME   -         -         -         -
replicatedJob  stop-all    n2+n3     n2+n3     n2+n3     n2+n3
`

// stopKinds lists the groups of stopSite. The only program of each has the group's name and the suffix "1".
// Only n1 has the plain ones. The replicated job has replicas=all, because a job with replicas=1 needs a lease, as a
// QUORUM job does, and leases follow the kernel's clock.
var stopKinds = []string{"plain", "plainJob", "ruled", "replica", "replicatedJob"}

var stopSite = siteConfig{
	firstPrograms: `
[group:plain]
programs=plain1
[program:plain1]
command=/bin/plain

[group:plainJob]
programs=plainJob1
[program:plainJob1]
command=/bin/plainJob brief
schedule=*/10 * * * * *
`,
	programs: `
[group:ruled]
programs=ruled1
[program:ruled1]
command=/bin/ruled
autostart=false

[group:replica]
programs=replica1
[program:replica1]
command=/bin/replica
replicas=1

[group:replicatedJob]
programs=replicatedJob1
[program:replicatedJob1]
command=/bin/replicatedJob brief
schedule=*/10 * * * * *
replicas=all
`,
	rules: `<root><application name="ruled"><start_sequence>1</start_sequence><programs><program name="ruled1">
<start_sequence>1</start_sequence><running_failure_strategy>RESTART_PROCESS</running_failure_strategy>
</program></programs></application></root>`,
}

// stopCommands has the names that each command stops for a kind. The command "none" shows what the event alone does.
var stopCommands = map[string]func(kind string) []string{
	"none":      func(string) []string { return nil },
	"stop-NAME": func(kind string) []string { return []string{kind + ":" + kind + "1"} },
	"stop-G:*":  func(kind string) []string { return []string{kind + ":*"} },
	"stop-all":  func(string) []string { return []string{"all"} },
}

// settleTime is enough for a failover, and longer than a stop can count as the first half of an update.
const settleTime = 40 * time.Second

// stopEvents has what may follow the command.
var stopEvents = map[string]func(s *site, n1 *host){
	"nothing": func(*site, *host) {},
	// n1 loses its power, and is back at once.
	"powerCut": func(_ *site, n1 *host) {
		time.Sleep(settleTime)
		n1.cutPower()
		n1.boot()
	},
	// n1 is off for long enough that the others take over.
	"reboot": func(_ *site, n1 *host) {
		time.Sleep(settleTime)
		n1.shutDown()
		time.Sleep(settleTime)
		n1.boot()
	},
	// n1 stays off.
	"shutdown": func(_ *site, n1 *host) {
		time.Sleep(settleTime)
		n1.shutDown()
	},
	// All hosts are off at the same time, and n1 returns first.
	"rebootAll": func(s *site, _ *host) {
		time.Sleep(settleTime)
		s.shutDown()
		bootFirstHostFirst(s)
	},
	// "remove" and "add" on n1 follow much later.
	"readd": func(_ *site, n1 *host) {
		time.Sleep(settleTime)
		removeAndAdd(n1)
	},
	// "remove" and "add" on n1 follow at once, as in the command "update" of Supervisor's client.
	"update": func(_ *site, n1 *host) { removeAndAdd(n1) },
}

// bootFirstHostFirst boots the site so that n1 is the Master, and gets all programs.
func bootFirstHostFirst(s *site) {
	s.hosts[0].boot()
	time.Sleep(settleTime)
	s.hosts[1].boot()
	s.hosts[2].boot()
	time.Sleep(15 * time.Second)
}

func removeAndAdd(h *host) {
	for _, kind := range stopKinds {
		err := h.call("supervisor.removeProcessGroup", nil, kind)
		if err != nil && rpc.AsFault(err).Code == rpc.StillRunning {
			continue
		}
		h.site.must(err)
		h.site.must(h.call("supervisor.addProcessGroup", nil, kind))
	}
}

// locateKinds watches the site for a period of the jobs, and returns the cell of each kind.
func locateKinds(s *site) map[string]string {
	since := time.Now()
	time.Sleep(11 * time.Second)
	cells := map[string]string{}
	for _, kind := range stopKinds {
		hosts := slices.Compact(s.processes.hostsOf(kind, since))
		if len(hosts) == 1 && hosts[0] != "n1" {
			hosts[0] = "other"
		}
		cells[kind] = cmp.Or(strings.Join(hosts, "+"), "-")
	}
	return cells
}

// playStop gives one command for all kinds, lets the event happen, and returns the cell of each kind.
func playStop(t *testing.T, cfg siteConfig, command, event string) (cells map[string]string) {
	simulate(t, cfg, func(s *site) {
		n1 := s.hosts[0]
		bootFirstHostFirst(s)
		for kind, cell := range locateKinds(s) {
			if !strings.HasPrefix(cell, "n1") {
				s.t.Errorf("before the command, the place of %s is %q, want n1", kind, cell)
			}
		}
		var names []string
		for _, kind := range stopKinds {
			names = append(names, stopCommands[command](kind)...)
		}
		if len(names) > 0 {
			s.must(n1.control(ops.Stop, nil, slices.Compact(names)...))
		}
		stopEvents[event](s, n1)
		time.Sleep(settleTime)
		cells = locateKinds(s)
		if *showsTranscripts {
			s.t.Logf("%s, then %s:\n%s", command, event, s.readTranscript())
		}
	})
	return cells
}

func checkStopResults(t *testing.T, cfg siteConfig, table string) {
	lines := strings.Split(strings.TrimSpace(table), "\n")
	events := strings.Fields(lines[0])[2:]
	played := map[[2]string]map[string]string{}
	for _, line := range lines[1:] {
		want := strings.Fields(line)
		if len(want) == 0 {
			continue
		}
		kind, command := want[0], want[1]
		got := fmt.Sprintf("%-14s %-11s", kind, command)
		for _, event := range events {
			story := [2]string{command, event}
			if played[story] == nil {
				played[story] = playStop(t, cfg, command, event)
			}
			got += fmt.Sprintf(" %-9s", played[story][kind])
		}
		if !slices.Equal(strings.Fields(got), want) {
			t.Errorf("a row differs; -transcripts shows why:\n     %s\ngot  %s\nwant %s", lines[0], got, line)
		}
	}
}

func TestHowLongStopsLast(t *testing.T) { checkStopResults(t, stopSite, stopResults) }

func TestHowLongStopsLastWithRestoreState(t *testing.T) {
	cfg := stopSite
	cfg.restoresState = true
	checkStopResults(t, cfg, restoredStopResults)
}
