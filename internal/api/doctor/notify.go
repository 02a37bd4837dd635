package doctor

import (
	"fmt"

	"github.com/supvisors/supvisors/internal/lib/shellword"
)

// FailedReceiver returns the problem for a failed delivery to the receiver [notify:name]. isLost is true if the
// daemon will not retry the message. err must not contain secrets.
func FailedReceiver(name string, err error, isLost bool) Problem {
	what := "does not accept messages"
	if isLost {
		what = "refused a message, which is lost"
	}
	return Problem{
		Severity: Error,
		Check:    Notify,
		Problem:  fmt.Sprintf("[notify:%s] %s: %v", name, what, err),
		Hint: "correct the section or repair the receiver, then run supervisorctl notify-test " +
			shellword.Quote(name),
		Impact:   "notifications do not arrive",
		Command:  "supervisorctl notify-test " + shellword.Quote(name),
		Instance: name,
	}
}
