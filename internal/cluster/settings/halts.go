package settings

import (
	"fmt"
	"slices"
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
	if !exists {
		return h, false
	}
	_, err := fmt.Sscanf(r.Value, haltFormat, &h.From, &h.To, &h.FailsVisitors)
	return h, err == nil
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
