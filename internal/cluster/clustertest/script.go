package clustertest

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/rules"
)

// A scriptRunner drives a small cluster from a text script. Lines that start with "> " are commands, and lines that
// start with # are comments. Indented lines are the output of the preceding command, which [RunScript]
// regenerates. The commands are:
//
//	nodes n1 n2 n3                    lists the nodes, in the order of supvisors_list
//	machine host n1 n2                puts these nodes on the same machine
//	stereotype blue n2 n3             gives these nodes a stereotype
//	option synchro_options STRICT     sets an option of [rpcinterface:supvisors]; "option n3 …" sets it for one node
//	rules                             reads the elements of a rules file, up to the next empty line
//	program shop:db startsecs=2 …     adds a program; other keys: on=n1,n2 exits=5s code=1 fails takes=1s count=3
//	start n1 n2                       powers the nodes on; all nodes are down at first
//	up n1 n2                          powers the nodes on and waits for OPERATION, without output
//	run 20s                           advances the simulated time
//	kill n1, freeze n1, thaw n1       cuts the power, or sends SIGSTOP or SIGCONT to the daemon
//	take n1 DRAINING                  changes the availability of a node
//	partition n1 | n2 n3, heal        partitions or repairs the network
//	deaf n1 n3                        prevents n1 from opening the stream of n3, while gossip still works
//	list n1 n1 n2                     sets the supvisors_list of n1, starting with its next boot
//	clock n1 50m                      sets the wall clock of a node forward, or backward with -50m
//	crash n2 shop:db                  crashes a process
//	local n2 start shop:db            starts or stops a process locally, without the cluster
//	ask n1 start_application CONFIG shop wait    sends a client request to a node
//	show, show nodes, show shop       prints the states, the Master and the process locations that the nodes see
type scriptRunner struct {
	cfg Config
	// world is nil until the first command that is not a setup command.
	world *World
	names *strings.Replacer
}

// RunScript runs a script, and returns the script's text with the output of each command inserted below the
// command.
func RunScript(script string) (string, error) {
	s := &scriptRunner{cfg: Config{
		Seed:        1,
		Overrides:   map[string]*cluster.Config{},
		Machines:    map[string]string{},
		Stereotypes: map[string][]string{},
		Core:        cluster.Config{Strict: true, SyncTimeout: 15 * time.Second, Conciliation: rules.ConciliationUser},
	}}
	var out strings.Builder
	lines := strings.Split(strings.TrimRight(script, "\n"), "\n")
	for i := 0; i < len(lines); i++ {
		line := lines[i]
		command, ok := strings.CutPrefix(line, "> ")
		if !ok {
			if !strings.HasPrefix(line, indent) {
				fmt.Fprintln(&out, line)
			}
			continue
		}
		fmt.Fprintln(&out, line)
		body := 0
		if command == "rules" {
			for i+body+1 < len(lines) && lines[i+body+1] != "" {
				body++
				fmt.Fprintln(&out, lines[i+body])
			}
		}
		shown, err := s.runCommand(strings.Fields(command), strings.Join(lines[i+1:i+1+body], "\n"))
		if err != nil {
			return "", fmt.Errorf("line %d: %s: %w", i+1, command, err)
		}
		out.WriteString(shown)
		i += body
	}
	return out.String(), nil
}

const indent = "    "

// runCommand runs one script command and returns its output.
func (s *scriptRunner) runCommand(words []string, body string) (string, error) {
	name, args := words[0], words[1:]
	if setup, ok := setupCommands[name]; ok {
		if s.world != nil {
			return "", fmt.Errorf("too late: a node was started")
		}
		return "", setup(s, args, body)
	}
	act, ok := actionCommands[name]
	if !ok {
		return "", fmt.Errorf("unknown command")
	}
	if s.world == nil {
		s.createWorld()
	}
	if name == "show" {
		return s.show(args)
	}
	if err := act(s.world, args); err != nil {
		return "", err
	}
	if v := s.world.Violation; v != "" {
		return "", fmt.Errorf("violation %s", v)
	}
	return s.formatLines(s.world.Lines()), nil
}

// createWorld creates the simulated cluster, with all nodes down.
func (s *scriptRunner) createWorld() {
	for _, own := range s.cfg.Overrides {
		own.Rules = s.cfg.Core.Rules
	}
	s.world = New(s.cfg)
	s.world.isScripted = true
	var pairs []string
	for _, n := range s.world.nodes {
		pairs = append(pairs, fmt.Sprintf("<%s>%s", n.id.Nick, n.id.Identifier), n.id.Nick, n.id.Identifier, n.id.Nick)
	}
	s.names = strings.NewReplacer(pairs...)
}

// mergeWindow is the maximum time between identical log messages of different nodes that are merged into one
// line.
const mergeWindow = 4 * time.Second

// formatLines formats log lines as script output. Identical messages from several nodes are merged into one
// line, provided that the messages of each node stay in order.
func (s *scriptRunner) formatLines(lines []Line) string {
	type said struct {
		Line
		by []string
	}
	var all []*said
	// latest holds the index in all of each node's most recent entry.
	latest := map[string]int{}
	for _, l := range lines {
		l.Text = s.names.Replace(l.Text)
		if l.Node == "" || isNoise(l) {
			continue
		}
		from := latest[l.Node]
		i := slices.IndexFunc(all[from:], func(e *said) bool {
			return e.Text == l.Text && l.At-e.At < mergeWindow && !slices.Contains(e.by, l.Node)
		})
		if i >= 0 {
			latest[l.Node] = from + i
			all[from+i].by = append(all[from+i].by, l.Node)
			continue
		}
		latest[l.Node] = len(all)
		all = append(all, &said{Line: l, by: []string{l.Node}})
	}
	var b strings.Builder
	for _, e := range all {
		slices.Sort(e.by)
		fmt.Fprintf(&b, "%s%6.1f  %s: %s\n", indent, e.At.Seconds(), strings.Join(e.by, " "), e.Text)
	}
	return b.String()
}

// isNoise reports whether a log line is routine and can be omitted from the output. Examples are handshake
// steps, a node that detects itself, and transient process states.
func isNoise(l Line) bool {
	for _, end := range []string{" is CHECKING", " is CHECKED", " is FAILED", " is STARTING", " is STOPPING",
		" is BACKOFF"} {
		if strings.HasSuffix(l.Text, end) {
			return true
		}
	}
	return l.Text == "instance "+l.Node+" is RUNNING" || strings.HasPrefix(l.Text, "is asked ") || l.Text == "starts"
}
