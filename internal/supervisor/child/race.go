//go:build race

package child

import (
	"os"
	"slices"
)

// withRaceOptions adds the daemon's options for the race detector to the environment of a child that runs the daemon's
// binary. Such children inherit no variables and their stderr is mostly discarded, so their reports would be lost.
func withRaceOptions(env []string) []string {
	options := os.Getenv("GORACE")
	if options == "" {
		return env
	}
	return append(slices.Clip(env), "GORACE="+options)
}
