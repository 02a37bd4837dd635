package storytest

import (
	"flag"
	"testing"
)

var brief = flag.Bool("brief", false, "stop at the first story that fails, and do not shrink it")

// IsBrief reports whether a simulation is to stop at its first failure, without shrinking the story.
func IsBrief() bool { return *brief }

// ParseFlags parses the command line for TestMain. With -short, it reduces seeds, which is the value of the flag
// -seeds, to a tenth, unless that flag was given.
func ParseFlags(seeds *int) {
	flag.Parse()
	isGiven := false
	flag.Visit(func(f *flag.Flag) { isGiven = isGiven || f.Name == "seeds" })
	if !isGiven {
		*seeds = Count(*seeds)
	}
}

// Count returns how many of n random stories a test plays: a tenth with -short, and otherwise all.
func Count(n int) int {
	if testing.Short() {
		return (n + 9) / 10
	}
	return n
}
