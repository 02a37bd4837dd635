package progress

import (
	"fmt"
	"slices"
	"strings"
)

// A Failure says why a roll-out has failed. Its parts are separate, so that each screen can choose what it shows.
type Failure struct {
	// Cause says what has failed. It has several lines if several things have failed.
	Cause string `json:"cause" xmlrpc:"cause"`
	// Output holds the last lines that the program has written, with their indentation. A line such as "[pre_start]"
	// introduces the output of a hook or a check. The output of prepare is not included, because only users who may
	// deploy can read it.
	Output []string `json:"output,omitempty" xmlrpc:"output"`
	// Advice holds the next steps for which there is evidence, one in each element.
	Advice []string `json:"advice,omitempty" xmlrpc:"advice"`
	// HasUnknownDependency is true if the process that has failed waits for a dependency that matches no process.
	HasUnknownDependency bool `json:"unknown_dependency,omitempty" xmlrpc:"unknown_dependency,omitempty"`
}

// QuoteMargin begins each line of output within a text, so that output cannot pass for a message of the daemon.
const QuoteMargin = "| "

// String returns the failure as a terminal shows it.
func (f Failure) String() string {
	lines := []string{f.Cause}
	for _, line := range f.Output {
		lines = append(lines, QuoteMargin+line)
	}
	return strings.Join(append(lines, f.Advice...), "\n")
}

// A FailureError is an error whose message consists of the parts of a Failure.
type FailureError struct {
	// Err has the complete text, which scripts read.
	Err     error
	Failure Failure
}

func (e *FailureError) Error() string { return e.Err.Error() }

func (e *FailureError) Unwrap() error { return e.Err }

// FailureOf returns the parts of an error. It collects the output and the advice of each FailureError that err wraps or
// joins. The rest of the message is the cause.
func FailureOf(err error) Failure {
	f := Failure{Cause: err.Error()}
	f.collect(err)
	return f
}

func (f *Failure) collect(err error) {
	switch e := err.(type) {
	case *FailureError:
		f.Cause = strings.Replace(f.Cause, e.Error(), e.Failure.Cause, 1)
		f.Output = slices.Concat(f.Output, e.Failure.Output)
		f.Advice = slices.Concat(f.Advice, e.Failure.Advice)
		f.HasUnknownDependency = f.HasUnknownDependency || e.Failure.HasUnknownDependency
	case interface{ Unwrap() error }:
		f.collect(e.Unwrap())
	case interface{ Unwrap() []error }:
		for _, joined := range e.Unwrap() {
			f.collect(joined)
		}
	}
}

// WithAdvice returns an error with a further line of advice. It returns err itself if advice is empty.
func WithAdvice(err error, advice string) error {
	if advice == "" {
		return err
	}
	f := FailureOf(err)
	f.Advice = append(f.Advice, advice)
	return &FailureError{Err: fmt.Errorf("%w\n%s", err, advice), Failure: f}
}
