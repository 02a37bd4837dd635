package legacy

import (
	"fmt"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/posix"
)

// shellSignalBase is added to a signal number to form the exit status that a shell reports for a killed process.
const shellSignalBase = 128

// ShellStatus returns the exit status that a shell would report for a text such as "exit status 3" or "terminated by
// SIGKILL". It returns 0 for other texts.
func ShellStatus(text string) int {
	code := 0
	if name, ok := strings.CutPrefix(text, "terminated by "); ok {
		name, _, _ = strings.Cut(name, ",")
		name, _, _ = strings.Cut(name, " (")
		if _, err := fmt.Sscanf(name, "signal %d", &code); err != nil {
			code = int(posix.SignalNum(name))
		}
		return shellSignalBase + code
	}
	_, _ = fmt.Sscanf(text, "exit status %d", &code) // Other texts have no status.
	return code
}

// ReasonKind classifies the reason that an earlier release gave for a start or a stop.
func ReasonKind(reason string) caller.ReasonKind {
	switch reason {
	case "":
		return ""
	case "supervisord ends":
		return caller.ReasonDaemonEnds
	case "started by its schedule":
		return caller.ReasonSchedule
	case "the cluster's sequence", "the cluster has back what has failed", "the cluster ends a conflict",
		"its node is being drained":
		return caller.ReasonCluster
	}
	if strings.HasPrefix(reason, "it was not alive: ") {
		return caller.ReasonNotAlive
	}
	return caller.ReasonOther
}

// Login returns the login in a text such as "alice from 10.0.0.7", which is how earlier releases name a caller.
func Login(by string) string {
	if login, _, found := strings.Cut(by, " from "); found {
		return login
	}
	return ""
}

// IsAlreadyStarted reports whether a peer of an earlier release refused an order because the process already runs.
func IsAlreadyStarted(refusal string) bool { return strings.HasSuffix(refusal, "already started") }

// IsNotRunning reports whether a node refused a stop because the process does not run. That refusal has no kind.
func IsNotRunning(refusal string) bool { return strings.HasSuffix(refusal, "not running") }

// RefusingState returns the cluster state that a BAD_SUPVISORS_STATE fault names in Supvisors' wording, or "". Supvisors
// and all releases use that wording for the check that comes before a method does anything.
func RefusingState(fault string) string {
	rest, hasPrefix := strings.CutPrefix(fault, "BAD_SUPVISORS_STATE: invalid Supvisors state=")
	state, _, hasList := strings.Cut(rest, " - state expected in ")
	if !hasPrefix || !hasList {
		return ""
	}
	return state
}
