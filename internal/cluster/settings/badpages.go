package settings

import (
	"strconv"
	"strings"
)

// A PageProblem is the value of a BadPage record.
type PageProblem struct {
	// Finding describes the response for users.
	Finding string
	// MayBeAPI is true if the page did not serve before the command either, and the program had no HTTP ready_check.
	MayBeAPI bool
}

// BadPageKey returns the key of the BadPage record of a program.
func BadPageKey(app, program string) Key { return Key{Application: app, Kind: BadPage, Name: program} }

// Record returns the record that stores the problem for a program.
func (p PageProblem) Record(app, program string) Record {
	return Record{Key: BadPageKey(app, program), Value: strconv.FormatBool(p.MayBeAPI) + " " + p.Finding}
}

// PageProblem returns the value of a BadPage record.
func (r Record) PageProblem() PageProblem {
	mayBeAPI, finding, _ := strings.Cut(r.Value, " ")
	return PageProblem{Finding: finding, MayBeAPI: mayBeAPI == "true"}
}
