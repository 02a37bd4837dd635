package settings

import (
	"slices"
	"strconv"
	"strings"
)

// Each node stores the restarts of a program that it accepts under a key of its own. After a partition, the restarts of
// both sides therefore still apply, and withdrawing one restart cannot undo a restart that another node accepted.

// restartSeparator separates the program and the nick in the name of a restart. Program names cannot contain a slash.
const restartSeparator = "/@"

// BeginRestart returns the Restarting record of a program, without its clock.
func BeginRestart(application, program, nick string) Record {
	return Record{Key: Key{Application: application, Kind: Restarting, Name: program + restartSeparator + nick}}
}

// Restarts returns the restarts of a program that are in force: the completed ones, and then those under way.
func (s Set) Restarts(application, program string) []Record {
	all := append(s.List(application, Restarted), s.List(application, Restarting)...)
	return slices.DeleteFunc(all, func(r Record) bool { return r.RestartProgram() != program })
}

// LastRestartAttempt returns the clock of the latest restart of a program, even if it was withdrawn, or 0.
func (s Set) LastRestartAttempt(application, program string) (clock int64) {
	for _, r := range s.byApplication[application] {
		if r.Kind == Restarting && r.RestartProgram() == program {
			clock = max(clock, r.Clock)
		}
	}
	return clock
}

// RestartProgram returns the name of the program that a restart concerns.
func (r Record) RestartProgram() string {
	program, _, _ := strings.Cut(r.Name, restartSeparator)
	return program
}

// RestartNick returns the nick of the node that has accepted a restart.
func (r Record) RestartNick() string {
	_, nick, _ := strings.Cut(r.Name, restartSeparator)
	return nick
}

// RestartClock returns the timestamp of the command that began a restart.
func (r Record) RestartClock() int64 {
	if clock, err := strconv.ParseInt(r.Value, 10, 64); err == nil {
		return clock
	}
	return r.Clock
}

// RestartID identifies a restart. All records of one restart have the same ID, which contains no white space.
func (r Record) RestartID() string {
	return strconv.FormatInt(r.RestartClock(), 10) + "@" + strings.Join(strings.Fields(r.RestartNick()), "_")
}

// IsAbandoned reports whether r is a restart under way whose node has stopped carrying it out.
func (r Record) IsAbandoned() bool { return r.Kind == Restarting && r.Value != "" }

// Abandoned returns the record that leaves a restart under way to the Master. It still needs a later clock.
func (r Record) Abandoned() Record {
	r.Value = strconv.FormatInt(r.RestartClock(), 10)
	return r
}

// Completed returns the record that keeps a restart in force after its end. It still needs a later clock.
func (r Record) Completed() Record {
	r.Value = strconv.FormatInt(r.RestartClock(), 10)
	r.Kind = Restarted
	return r
}
