package node_test

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
)

var (
	raceSeeds     = flag.Uint64("seeds", 80, "number of races")
	firstRaceSeed = flag.Uint64("first", 1, "the first seed of them")
	isStrict      = flag.Bool("strict", false, "let the known violations fail the races too")
)

// knownViolations lists the ways in which the product still fails the races. The list may only shrink.
// Remove an entry when go test -v -run LastCommandWins -seeds 2000 no longer logs it.
var knownViolations = []struct {
	name    string
	matches func(violation) bool
}{
	{name: "all starts a program with rules that another node has just started", matches: func(v violation) bool {
		isStartOfAll := func(c *command) bool { return c.verb != ops.Stop && c.name == "all" }
		return v.copies > 1 && v.subject.group == "shop" && slices.ContainsFunc(v.others, isStartOfAll)
	}},
	{name: "the start of a group skips a program with rules that is still stopping", matches: func(v violation) bool {
		isStopping := func(c *command) bool { return c.verb == ops.Stop && c.endedAt > v.last.at }
		return v.last != nil && v.last.verb == ops.Start && v.last.name == "shop:*" &&
			slices.ContainsFunc(v.others, isStopping)
	}},
}

// raceSite has a plain group on every host, an application with rules, and a program with replicas. A member of each
// stops slowly. The application's programs begin on different hosts.
var raceSite = siteConfig{
	programs: `
[group:local]
programs=agent,cache
[program:agent]
command=/bin/agent
[program:cache]
command=/bin/cache slow

[group:shop]
programs=db,web
[program:db]
command=/bin/db slow
autostart=false
[program:web]
command=/bin/web
autostart=false

[group:pool]
programs=worker
[program:worker]
command=/bin/worker slow
replicas=1
`,
	rules: `<root><application name="shop"><start_sequence>1</start_sequence><programs>
<program name="db"><start_sequence>1</start_sequence><identifiers>n1,n2,n3</identifiers></program>
<program name="web"><start_sequence>2</start_sequence><identifiers>n2,n3,n1</identifiers></program>
</programs></application></root>`,
}

// A subject is a process whose final state is checked. host is "" for one that the cluster places.
type subject struct{ group, program, host string }

var raceSubjects = []subject{
	{"local", "agent", "n1"}, {"local", "agent", "n2"}, {"local", "agent", "n3"},
	{"local", "cache", "n1"}, {"local", "cache", "n2"}, {"local", "cache", "n3"},
	{"shop", "db", ""}, {"shop", "web", ""}, {"pool", "worker", ""},
}

// A command is one call of supervisorctl.
type command struct {
	at   time.Duration
	verb ops.Verb
	name string
	// server is the index of the host that the client talks to. node is the argument of --nodes, or "".
	server int
	node   string
	// isForApplication selects start_application, stop_application or restart_application.
	isForApplication bool

	// endedAt and err are set when the command has ended.
	endedAt time.Duration
	err     error
}

func (c *command) String() string {
	text := string(c.verb)
	if c.isForApplication {
		text += "_application"
	}
	if c.node != "" {
		text += " --nodes " + c.node
	}
	return fmt.Sprintf("%s %s (at n%d)", text, c.name, c.server+1)
}

// host returns the host whose plain programs the command means.
func (c *command) host() string { return cmp.Or(c.node, fmt.Sprint("n", c.server+1)) }

// generateCommands returns commands in the order in which they begin. Most of them concern the same group and host.
func generateCommands(random *rand.Rand) (commands []*command) {
	names := [][]string{
		{"local:agent", "local:cache", "local:*", "all"},
		{"shop:db", "shop:web", "shop:*", "shop", "shop", "all"},
		{"pool:worker", "pool:worker", "pool:*", "all"},
	}[[]int{0, 1, 1, 2}[random.IntN(4)]]
	focus := fmt.Sprint("n", 1+random.IntN(3))
	var at time.Duration
	count := 2 + random.IntN(3)
	for i := range count {
		c := &command{
			at:     at,
			verb:   []ops.Verb{ops.Start, ops.Stop, ops.Restart}[random.IntN(3)],
			name:   names[random.IntN(len(names))],
			server: random.IntN(3),
		}
		// A restart that a stop overtakes is the most fruitful race.
		if isTypical := random.IntN(2) == 0; isTypical && i == 0 {
			c.verb = ops.Restart
		} else if isTypical && i == count-1 {
			c.verb = ops.Stop
		}
		if (c.name == "all" || strings.HasPrefix(c.name, "local:")) && c.host() != focus {
			c.node = focus
		}
		c.isForApplication = c.name == "shop" && random.IntN(2) == 0
		commands = append(commands, c)
		longestPause := []time.Duration{10 * latency, slowStop / 2, slowStop, 2 * slowStop}[random.IntN(4)]
		at += time.Duration(random.Int64N(int64(longestPause)))
	}
	return commands
}

func (c *command) send(server *host) error {
	switch {
	case c.isForApplication && c.verb == ops.Stop:
		return server.call("supvisors.stop_application", nil, c.name, true)
	case c.isForApplication:
		return server.call("supvisors."+string(c.verb)+"_application", nil, "CONFIG", c.name, true)
	}
	return server.control(c.verb, strings.Fields(c.node), c.name)
}

// covers reports whether the command may mean the subject, and whether it surely does.
func (c *command) covers(p subject) (may, surely bool) {
	isNamed := c.name == p.group+":"+p.program || c.name == p.group+":*" || c.name == p.group
	if p.host != "" {
		surely = (isNamed || c.name == "all") && c.host() == p.host
		return surely, surely
	}
	// Which managed processes "all" covers depends on where they run at that moment.
	return isNamed || c.name == "all", isNamed
}

// clearlyLater is how much later than another a command must begin to count as the later one.
const clearlyLater = 200 * time.Millisecond

// A violation is a final state that the commands do not explain.
type violation struct {
	subject subject
	// copies is the number of the subject's processes.
	copies int
	// last is the command that should have won. It is nil for a second copy, and if no command means the subject.
	last *command
	// others has the other commands that may mean the subject.
	others []*command
}

func (v violation) String() string {
	text := fmt.Sprintf("%s has %d copies", strings.TrimSpace(v.subject.program+" "+v.subject.host), v.copies)
	if v.last != nil {
		text += " after " + v.last.String()
	}
	return text
}

// judge returns the violation for a subject that has ended with the given number of copies, or nil. The last command
// that surely means the subject and has succeeded decides, unless one that is not clearly earlier may have undone it.
func judge(p subject, copies int, commands []*command) *violation {
	v := &violation{subject: p, copies: copies}
	var covering []*command
	for _, c := range commands {
		may, surely := c.covers(p)
		if may {
			covering = append(covering, c)
		}
		if surely && c.err == nil {
			v.last = c
		}
	}
	if copies > 1 {
		return &violation{subject: p, copies: copies, others: covering}
	}
	if v.last == nil {
		if len(covering) == 0 && copies == 0 {
			return v
		}
		return nil
	}
	for _, c := range covering {
		mayStop := c.verb == ops.Stop || c.verb == ops.Restart && c.err != nil
		mayExplain := copies == 0 && mayStop || copies == 1 && c.verb != ops.Stop
		if mayExplain && c.at > v.last.at-clearlyLater {
			return nil
		}
		if c != v.last {
			v.others = append(v.others, c)
		}
	}
	return v
}

// playRace lets the commands of a seed race, and returns them with the violations.
func playRace(s *site, seed uint64) (commands []*command, violations []violation) {
	random := rand.New(rand.NewPCG(seed, 0))
	commands = generateCommands(random)
	for _, h := range s.hosts {
		h.boot()
	}
	time.Sleep(20 * time.Second)
	// The hosts share a wall clock, but one may stamp its commands as if its own were an hour ahead.
	if i := random.IntN(2 * len(s.hosts)); i < len(s.hosts) {
		s.hosts[i].logf("its commands are an hour ahead")
		s.hosts[i].daemon.cluster.CommandClock().Observe(time.Now().Add(time.Hour).UnixMicro())
	}
	begin := time.Now()
	var clients sync.WaitGroup
	for _, c := range commands {
		clients.Go(func() {
			time.Sleep(c.at)
			server := s.hosts[c.server]
			server.logf("%s begins", c)
			c.err = c.send(server)
			c.endedAt = time.Since(begin)
			server.logf("%s ends with the error %v", c, c.err)
		})
	}
	clients.Wait()
	time.Sleep(settleTime)
	for _, p := range raceSubjects {
		isElsewhere := func(nick string) bool { return p.host != "" && nick != p.host }
		hosts := slices.DeleteFunc(s.processes.hostsOf(p.program, time.Now()), isElsewhere)
		if v := judge(p, len(hosts), commands); v != nil {
			violations = append(violations, *v)
		}
	}
	return commands, violations
}

// findKnownViolation returns the name of the matching entry of knownViolations, or "".
func findKnownViolation(v violation) string {
	for _, known := range knownViolations {
		if known.matches(v) {
			return known.name
		}
	}
	return ""
}

// TestLastCommandWins lets clients on several hosts start, stop and restart at random moments, on a sound network.
func TestLastCommandWins(t *testing.T) {
	for i := range *raceSeeds {
		seed := *firstRaceSeed + i
		t.Run(fmt.Sprint(seed), func(t *testing.T) { checkRace(t, seed) })
	}
}

// In this race, a stop reaches only the cluster, because two restarts have taken the process down.
func TestStopOvertakesTwoRestarts(t *testing.T) { checkRace(t, 675) }

func checkRace(t *testing.T, seed uint64) {
	simulate(t, raceSite, func(s *site) {
		commands, violations := playRace(s, seed)
		var story strings.Builder
		for _, c := range commands {
			fmt.Fprintf(&story, "\n%6.3f to %6.3f: %s, error: %v", c.at.Seconds(), c.endedAt.Seconds(), c, c.err)
		}
		for _, v := range violations {
			if name := findKnownViolation(v); name != "" && !*isStrict {
				s.t.Logf("seed %d: %s, because %s", seed, v, name)
			} else {
				s.t.Errorf("-seeds 1 -first %d -transcripts: %s%s", seed, v, &story)
			}
		}
		if *showsTranscripts {
			s.t.Log("\n" + s.readTranscript())
		}
	})
}
