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
	// HasNeverServed is true if the page has failed ever since it was new. It is false in the records that
	// release 0.6 has stored.
	HasNeverServed bool
	// IsUnavailable is true if the response had status 503. It is false in the records that release 0.6 has stored, so
	// readers use HasStatus503.
	IsUnavailable bool
}

// These marks store IsUnavailable and HasNeverServed, in this order, at the end of a record's value.
const (
	unavailableMark = " (unavailable)"
	neverServedMark = " (never served)"
)

// HasStatus503 reports whether the page has failed with the status of maintenance mode.
func (p PageProblem) HasStatus503() bool { return p.IsUnavailable || isLegacyFindingOf503(p.Finding) }

// BadPageKey returns the key of the BadPage record of a program.
func BadPageKey(app, program string) Key { return Key{Application: app, Kind: BadPage, Name: program} }

// Record returns the record that stores the problem for a program.
func (p PageProblem) Record(app, program string) Record {
	value := strconv.FormatBool(p.MayBeAPI) + " " + p.Finding
	if p.IsUnavailable {
		value += unavailableMark
	}
	if p.HasNeverServed {
		value += neverServedMark
	}
	return Record{Key: BadPageKey(app, program), Value: value}
}

// PageProblem returns the value of a BadPage record.
func (r Record) PageProblem() PageProblem {
	mayBeAPI, finding, _ := strings.Cut(r.Value, " ")
	finding, hasNeverServed := strings.CutSuffix(finding, neverServedMark)
	finding, isUnavailable := strings.CutSuffix(finding, unavailableMark)
	return PageProblem{
		Finding:        finding,
		MayBeAPI:       mayBeAPI == "true",
		HasNeverServed: hasNeverServed,
		IsUnavailable:  isUnavailable,
	}
}
