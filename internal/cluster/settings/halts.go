package settings

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// haltFormat is the format of the value of a HaltedRestart record.
const haltFormat = "%d %d %t"

// A Halt says that a program has failed in a restart that brought it changed secrets.
type Halt struct {
	// From is the SecretsClock that the program had before, and To is the one with which it has failed.
	From, To int64
	// FailsVisitors is true if the process ran well, and only its responses were bad.
	FailsVisitors bool
}

// HaltKey returns the key of the HaltedRestart record of a program.
func HaltKey(app, program string) Key {
	return Key{Application: app, Kind: HaltedRestart, Name: program}
}

// Record returns the record that stores the halt, without its clock.
func (h Halt) Record(app, program string) Record {
	return Record{Key: HaltKey(app, program), Value: fmt.Sprintf(haltFormat, h.From, h.To, h.FailsVisitors)}
}

// Halt returns the halt of a program, and whether it has one.
func (s Set) Halt(app, program string) (h Halt, exists bool) {
	r, exists := s.Get(HaltKey(app, program))
	fields := strings.Fields(r.Value)
	if !exists || len(fields) < 3 {
		return Halt{}, false
	}
	from, fromErr := strconv.ParseInt(fields[0], 10, 64)
	to, toErr := strconv.ParseInt(fields[1], 10, 64)
	return Halt{From: from, To: to, FailsVisitors: fields[2] == "true"}, fromErr == nil && toErr == nil
}

// RejectedSecrets returns the changes of secrets with which a restart of a program has halted, and that still apply.
func (s Set) RejectedSecrets(app, program string) []Record {
	h, exists := s.Halt(app, program)
	if !exists {
		return nil
	}
	return slices.DeleteFunc(s.SecretChanges(app), func(r Record) bool {
		return r.Clock <= h.From || r.Clock > h.To || r.IsOfUndeploy()
	})
}
