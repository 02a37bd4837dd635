//go:build !race

package child

// withRaceOptions returns env unchanged, because this build has no race detector.
func withRaceOptions(env []string) []string { return env }
