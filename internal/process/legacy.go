package process

import (
	"encoding/json"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/legacy"
)

// Earlier releases stored and sent texts without their kinds. This file derives the kinds from those texts. Its
// strings are frozen copies of what those releases wrote: do not update them when a message changes.

// fillLegacyKinds completes the state that an earlier release has handed over in an upgrade.
func (m *Snapshot) fillLegacyKinds() {
	if m.SpawnErrKind == "" {
		m.SpawnErrKind = LegacySpawnErrKind(m.SpawnErr)
	}
	if m.ShellStatus == 0 {
		m.ShellStatus = legacy.ShellStatus(m.ExitText)
	}
	if m.MissingKind == "" {
		m.MissingKind, m.MissingNames = LegacyWaitKind(m.Missing)
	}
}

// LegacySpawnErrKind returns the kind of a SpawnErr that an earlier release has written.
func LegacySpawnErrKind(text string) SpawnErrKind {
	switch {
	case text == "":
		return ""
	case strings.HasPrefix(text, "Bad exit code "):
		return SpawnErrBadExit
	case strings.HasPrefix(text, "time_limit: "):
		return SpawnErrTimeLimit
	case strings.HasPrefix(text, "restart_limit: "):
		return SpawnErrRestartLimit
	case strings.HasPrefix(text, "Supervisor ") && strings.HasSuffix(text, " lost"):
		return SpawnErrNodeLost
	}
	return SpawnErrOther
}

// LegacyWaitKind parses the free text with which earlier releases described why a start is waiting, and returns
// the matching WaitKind. If the text lists dependencies, as in "db (BACKOFF), cache (unknown)", it also returns
// their names.
func LegacyWaitKind(text string) (WaitKind, NameList) {
	var names []string
	for item := range strings.SplitSeq(text, ", ") {
		if end := strings.LastIndex(item, " ("); end > 0 {
			names = append(names, strings.TrimSuffix(item[:end], "(exited)"))
		}
	}
	switch {
	case strings.HasPrefix(text, "the lease"):
		return WaitForLease, ""
	case text == "a majority of the voters":
		return WaitForMajority, ""
	case strings.HasPrefix(text, "the end of earlier leases"):
		return WaitForEarlierLeases, ""
	case strings.Contains(text, ", in use by "):
		return WaitForAddress, ""
	case len(names) > 0:
		return WaitForDependencies, NewNameList(names...)
	}
	return "", ""
}

// UnmarshalJSON decodes a cause, and derives its kind if an earlier release has written it.
func (c *Cause) UnmarshalJSON(data []byte) error {
	type plain Cause
	if err := json.Unmarshal(data, (*plain)(c)); err != nil {
		return err
	}
	if c.Kind == "" {
		c.Kind = legacy.ReasonKind(c.Why)
	}
	return nil
}
