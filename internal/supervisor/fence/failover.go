package fence

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/address"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// FailoverCommand is the hidden subcommand that makes the daemon's binary run FailoverWatchdog.
const FailoverCommand = "failover-watchdog"

// A Failover names processes that another node would start if the daemon died.
type Failover struct {
	Group string `json:"group"`
	// Either Name names one process, or Program names all replicas of a program. The latter also covers the replicas
	// that start after the list was sent.
	Name    string `json:"name,omitempty"`
	Program string `json:"program,omitempty"`
	// EndsTree is true if a stop of the process also ends its descendants.
	EndsTree bool `json:"ends_tree,omitempty"`
}

func (f Failover) covers(c *leftover.Child) bool {
	return c.Hook == "" && f.Group == c.Group && (f.Name == c.Name || f.Name == "" && f.Program == c.Program)
}

// FailoverArgs returns the command line of this daemon's failover watchdog. children is the path of its leftover.File.
func FailoverArgs(children string) []string {
	return []string{"supvisors", FailoverCommand, strconv.Itoa(os.Getpid()), children}
}

// WriteFailovers sends a watchdog the list that replaces its earlier one.
func WriteFailovers(w io.Writer, list []Failover) error { return json.NewEncoder(w).Encode(list) }

const (
	// upgradeTimeout is how long a watchdog guards a daemon that has closed its pipe and lives on. That happens in an
	// in-place upgrade, after which the new binary starts its own watchdog.
	upgradeTimeout = 30 * time.Second
	// pollPeriod is the interval at which a watchdog looks for the end of its daemon, and then of the processes.
	pollPeriod = 20 * time.Millisecond
)

// FailoverWatchdog waits for the death of its parent, the daemon, and then stops the processes that would fail over.
// The daemon lists them on the standard input with WriteFailovers. args comes from FailoverArgs. The result is an exit
// status.
func FailoverWatchdog(args []string, stdin io.Reader, stderr io.Writer) int {
	daemon := 0
	if len(args) == 4 {
		daemon, _ = strconv.Atoi(args[2]) // An error leaves 0.
	}
	if daemon <= 0 {
		fmt.Fprintln(stderr, FailoverCommand, "is not a command for users")
		return 2
	}
	protectSelf()
	latest := readLastLine(stdin)
	// The pipe also closes at an exec, and shortly before a death is complete. Only a new parent proves the death.
	for deadline := time.Now().Add(upgradeTimeout); os.Getppid() == daemon; time.Sleep(pollPeriod) {
		if time.Now().After(deadline) {
			return 0
		}
	}
	var list []Failover
	if json.Unmarshal(latest, &list) != nil {
		return 0 // The daemon has died before it sent a list.
	}
	if err := stopFailovers(list, args[3], daemon); err != nil {
		fmt.Fprintln(stderr, err)
		return 1
	}
	return 0
}

// readLastLine reads to the end, and returns the last complete line.
func readLastLine(r io.Reader) (last []byte) {
	for lines := bufio.NewReader(r); ; {
		line, err := lines.ReadBytes('\n')
		if err != nil {
			return last
		}
		last = line
	}
}

// stopFailovers stops the listed children of a dead daemon, and returns when they have ended.
func stopFailovers(list []Failover, children string, daemon int) error {
	file, err := leftover.OpenAbandoned(children, daemon)
	if err != nil {
		return err
	}
	defer file.Close()
	var stops []*stop
	var staying []process.Address
	for _, c := range file.Children {
		if i := slices.IndexFunc(list, func(f Failover) bool { return f.covers(&c) }); i >= 0 {
			s := &stop{child: c, endsTree: list[i].EndsTree}
			s.drainOutput()
			stops = append(stops, s)
		} else {
			staying = append(staying, c.Addresses...)
		}
	}
	findDescendants(stops)
	begun := make([]leftover.BegunStop, len(stops))
	for i, s := range stops {
		begun[i] = leftover.BegunStop{PID: s.child.PID, EndsTree: s.endsTree, Descendants: s.descendants}
	}
	_ = file.Record(begun) // After an error, the next daemon repeats the stop signals.
	for _, s := range stops {
		s.begin()
	}
	for {
		began := time.Now()
		stops = advanceStops(stops)
		used := slices.Clone(staying)
		for _, s := range stops {
			used = append(used, s.child.Addresses...)
		}
		err = errors.Join(err, removeUnusedAddresses(file, used))
		if len(stops) == 0 {
			return err
		}
		time.Sleep(max(pollPeriod, time.Since(began))) // Leave the processor to the processes that are stopping.
	}
}

// removeUnusedAddresses removes the dead daemon's floating addresses, except for those in used. A process on another node
// cannot start while this host has its address. Once a new daemon runs, that daemon owns the addresses.
func removeUnusedAddresses(file *leftover.Abandoned, used []process.Address) (err error) {
	var kept []process.Address
	for _, added := range file.Addresses {
		if slices.ContainsFunc(used, func(a process.Address) bool { return a.IP == added.IP }) {
			kept = append(kept, added)
		} else if !file.IsTakenOver() {
			err = errors.Join(err, address.Remove(added))
		}
	}
	file.Addresses = kept
	return err
}

// advanceStops sends the signals that are due, and returns the stops that have not ended.
func advanceStops(stops []*stop) []*stop {
	// A census must be newer than the exits that it explains, so all stops look before any of them acts.
	var due []*stop
	for _, s := range stops {
		if s.needsAction() {
			due = append(due, s)
		}
	}
	if len(due) > 0 {
		census := leftover.TakeCensus()
		for _, s := range due {
			s.advance(census)
		}
	}
	return slices.DeleteFunc(stops, func(s *stop) bool { return s.isOver })
}
